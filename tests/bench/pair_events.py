"""The backgrounds and the faults of `./dev bench faults --pairs`. README.md describes each of them.

When a background begins, the first host leads. A fault strikes the host that leads at that moment.
"""
import contextlib
import itertools
from collections.abc import Callable, Iterator
from typing import NamedTuple

from rig.harness import RpcError
from rig.hosts import Host
from rig.links import Links
from pair_cluster import Cluster

HEAVY_EVERY = 6
PAUSE_S, PAUSE_PERIOD_S = 5, 14
# A background with several steps yields the time of the next one, in seconds after its beginning.
Steps = Iterator[float] | None


def after(seconds: float) -> Callable[[float], int]:
    return lambda block_s: round(seconds / block_s)


class Background(NamedTuple):
    begin: Callable[[Cluster], Steps]
    # Both take the block time.
    lead_blocks: Callable[[float], int] = after(4)  # from the beginning to the fault
    period_s: Callable[[float], float] = lambda block_s: block_s  # after which it repeats
    routed: bool = False


def slow(port: str, ms: int, hosts: slice) -> Background:
    def begin(cluster: Cluster) -> None:
        for host in cluster.all[hosts]:
            host.sim("latency", port, ms)
            if port == "el":
                # An engine that needed the whole latency for each block could not keep pace, and the chain would not be sound.
                work_ms = min(ms, round(1000 * cluster.block_s / 4))
                host.sim("buildTime", work_ms)
                host.sim("importTime", work_ms)
    return Background(begin, after(6))


def heavy_blocks(cluster: Cluster) -> None:
    for host in cluster.all:
        host.sim("heavyBlocks", HEAVY_EVERY, round(3000 * cluster.block_s))


def pauses(silent: bool) -> Background:
    def begin(cluster: Cluster) -> Steps:
        for count in itertools.count(1):
            for host in cluster.all:
                host.sim("pause", 1000 * PAUSE_S, silent)
            yield count * PAUSE_PERIOD_S
    return Background(begin, after(PAUSE_PERIOD_S + 2), lambda _: PAUSE_PERIOD_S)


def restarts(cluster: Cluster) -> Steps:
    """Two rounds without a drain. Each op-node is down for 3 s, if possible while it sequences."""
    for round_s in (0, 25):
        waiting = list(cluster.all)
        for down_s in (round_s, round_s + 6, round_s + 12):
            yield down_s
            leader = cluster.current_leader()
            host = leader if leader in waiting else waiting[0]
            waiting.remove(host)
            host.sim("program", "cl", "dead")
            yield down_s + 3
            host.sim("program", "cl", "running")


def distance(cluster: Cluster) -> None:
    Links(cluster, round_trip=0.04)
    for host in cluster.all:
        host.sim("gossipDelay", 20)


PLACES = {"leader": slice(0, 1), "standbys": slice(1, 3), "all": slice(0, 3)}
BACKGROUNDS = {
    "quiet": Background(lambda _: None, lambda _: 1),
    **{f"{program}-{ms}ms-{place}": slow(port, ms, hosts)
       for program, port in (("node", "cl"), ("engine", "el")) for ms in (200, 1500) for place, hosts in PLACES.items()},
    "heavy-blocks": Background(heavy_blocks, lambda _: 2 * HEAVY_EVERY - 1, lambda block_s: HEAVY_EVERY * block_s),
    "pauses": pauses(silent=False),
    "silent-pauses": pauses(silent=True),
    "standby-without-peers": Background(lambda cluster: cluster.remove_peers(cluster[2])),
    "standby-lags": Background(lambda cluster: cluster[2].sim("gossipDelay", round(3000 * cluster.block_s)), after(6)),
    "standby-node-down": Background(lambda cluster: cluster[2].sim("program", "cl", "dead")),
    "restarts": Background(restarts, after(44)),
    "distance": Background(distance, routed=True),
}


def stop(state: str, *parts: str) -> Callable[[Cluster, Host], None]:
    def strike(_: Cluster, leader: Host) -> None:
        for part in parts:
            if part != "conductor":
                leader.sim("program", part, state)
            elif state == "dead":
                leader.kill()
            else:
                leader.freeze()
    return strike


def transfer(_: Cluster, leader: Host) -> None:
    with contextlib.suppress(RpcError, TimeoutError):  # a refusal is the program's answer, and only the chain is judged
        leader.call("conductor_transferLeader")


PARTS = {"conductor": ("conductor",), "node": ("cl",), "engine": ("el",), "host": ("conductor", "cl", "el")}
NO_FAULT = "none"
FAULTS: dict[str, Callable[[Cluster, Host], None]] = {
    NO_FAULT: lambda *_: None,
    **{f"{name}-{word}": stop(state, *parts) for name, parts in PARTS.items() for word, state in (("killed", "dead"), ("frozen", "frozen"))},
    "peers-lost": Cluster.remove_peers,
    "transfer": transfer,
}


class Cell(NamedTuple):
    table: str
    background: str
    fault: str

    def __str__(self) -> str:
        return "/".join(self)


BLOCK_S = {"2s": 2.0, "200ms": 0.2}
CELLS = [Cell(*names) for names in itertools.product(BLOCK_S, BACKGROUNDS, FAULTS)]
