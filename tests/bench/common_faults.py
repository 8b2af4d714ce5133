"""Faults that hit several members at once, stalls, and planned transfers (README.md#faults-that-hit-several-members).

Each row gets a new cluster with the packaged settings and blocks of 200 ms. The blocks come from the nodes'
journal, and the elections from the Raft term. Each function of a row takes the path of op-conductor, or None for conductord.
"""
import contextlib
import http.server
import itertools
import json
import math
import re
import socket
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from rig.harness import reserve_port
from rig.hosts import Host, Hosts, eventually
from rig.namespaces import leave_the_real_network

BLOCK_S = 0.2
TRIES = 20
PATIENCE_S = 60
SHORT_LEASE = {"RAFT_LEASE_TIMEOUT": "200ms"}


class Figure(NamedTuple):
    unit: str
    value: float
    must: float
    aim: float


def bootstrap(hosts: Hosts, op_conductor: Path | None) -> None:
    if not op_conductor:
        hosts.bootstrap()
        return
    for host in hosts.all:
        host.program = op_conductor
        host.set(NETWORK="op-mainnet", PAUSED="true", RAFT_BOOTSTRAP=str(host is hosts[1]).lower(), METRICS_ENABLED="false")
        host.start()
        host.set(PAUSED="false", RAFT_BOOTSTRAP="false")  # for a restart
    hosts.leader().ctl(f"bootstrap {hosts.cluster_file()}")


@contextlib.contextmanager
def cluster(op_conductor: Path | None, prepare: Callable[[Host], None] = lambda _: None, block_s: float = BLOCK_S,
            **more: Any) -> Iterator[Hosts]:
    settings = {"STORAGE_RETAIN_BYTES": "128MiB"} | more
    with contextlib.closing(Hosts(block_ms=round(1000 * block_s), **settings)) as hosts:
        for host in hosts.all:
            prepare(host)
        bootstrap(hosts, op_conductor)
        eventually(lambda: len(hosts.published()) > 10)
        yield hosts
        if not op_conductor and (violations := hosts.ledger.violations()):
            raise SystemExit(violations[0])


def standbys(hosts: Hosts) -> list[Host]:
    leader = hosts.leader()
    return [host for host in hosts.all if host is not leader]


def term(hosts: Hosts) -> int:
    if hosts[1].program.name == "op-conductor":  # it tells the term only in its log
        return max(int(won) for host in hosts.all for won in re.findall(r"election won\W+term=(\d+)", host.log()))
    return max(host.call("conductor_status")["term"] for host in hosts.all)


def first_block(hosts: Hosts, event: Callable[[], object]) -> float:
    """The seconds from the beginning of `event` to the next published block; infinite if none comes in time."""
    count, began = len(hosts.published()), time.monotonic()
    event()
    while len(hosts.published()) == count:
        if time.monotonic() > began + PATIENCE_S:
            return math.inf
        time.sleep(0.01)
    return time.monotonic() - began


def for_a_minute(hosts: Hosts, fault: Callable[[], object]) -> list[Figure]:
    before, began = term(hosts), time.time()
    fault()
    time.sleep(60)
    ended = time.time()
    produced = (block["unix_ms"] / 1000 for host in hosts.all for block in host.sim("produced", 0))
    times = [began, *sorted(moment for moment in produced if began < moment < ended), ended]
    lost = sum(max(int((later - first) / BLOCK_S) - 1, 0) for first, later in itertools.pairwise(times))
    return [Figure("slots lost", lost, 0, 0), Figure("elections", term(hosts) - before, 1, 0)]


def power_failure(op_conductor: Path | None) -> list[Figure]:
    with cluster(op_conductor) as hosts:
        eventually(lambda: len(hosts.published()) > 110)
        gone, survivors = hosts.leader(), standbys(hosts)
        gone.node.kill()
        for host in hosts.all:
            host.kill()
        for host in survivors:
            host.sim("sync", False)
        for host in survivors:
            host.restart_node(lost=100)
        return [Figure("s", first_block(hosts, lambda: [host.start() for host in survivors]), 10, 3)]


def outage(op_conductor: Path | None) -> list[Figure]:
    with cluster(op_conductor) as hosts:
        for host in hosts.all:
            host.sim("stall", True)
        time.sleep(30)
        return [Figure("s", first_block(hosts, lambda: standbys(hosts)[-1].sim("stall", False)), 30, 5)]


def builders_down(op_conductor: Path | None) -> list[Figure]:
    down = threading.Event()

    class RollupBoost(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = json.dumps({"rollup_boost_health": "PartialContent" if down.is_set() else "Healthy"}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), RollupBoost) as server, contextlib.ExitStack() as stack:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}/healthz"
        with cluster(op_conductor, ROLLUP_BOOST_NEXT_ENABLED="true", ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=url) as hosts:
            return for_a_minute(hosts, down.set)


def standbys_import_nothing(op_conductor: Path | None) -> list[Figure]:
    def block_imports() -> None:
        for host in standbys(hosts):
            host.sim("insertDelay", 600_000)
            host.sim("sync", False)
            host.sim("lag", True)

    with cluster(op_conductor) as hosts:
        return for_a_minute(hosts, block_imports)


def stalls(op_conductor: Path | None, seconds: float, only_leader: bool = False) -> list[Figure]:
    with cluster(op_conductor) as hosts:
        before = term(hosts)
        for attempt in range(TRIES):
            time.sleep(1.5 + attempt * 0.037)  # so that the stalls hit every phase of blocks and heartbeats
            victims = [hosts.leader()] if only_leader else hosts.all
            for host in victims:
                host.freeze()
            time.sleep(seconds)
            for host in victims:
                host.thaw()
        time.sleep(2)
        return [Figure(f"elections in {TRIES}", term(hosts) - before, 1, 0)]


def read_flashblocks(host: Host, port: int, seen: list[tuple[str, int]]) -> None:
    """Appends the member and the block number of each message of its relay, until the member ends."""
    with contextlib.suppress(OSError), socket.create_connection((host.ip, port), 60) as link, link.makefile("rb") as stream:
        link.sendall(b"GET /ws HTTP/1.1\r\nHost: relay\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                     b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n")
        while stream.readline().strip():
            pass
        while len(header := stream.read(2)) == 2:
            body = stream.read(header[1] if header[1] < 126 else int.from_bytes(stream.read(2)))
            if header[0] == 0x81:
                seen.append((host.id, json.loads(body)["metadata"]["block_number"]))


def planned_transfers(op_conductor: Path | None) -> list[Figure]:
    def relay(host: Host) -> None:
        host.set(ROLLUPBOOST_WS_URL=host.flashblocks_url, WEBSOCKET_ADDR=host.ip, WEBSOCKET_SERVER_PORT=str(ports[host.id]))

    seen: list[tuple[str, int]] = []
    with contextlib.ExitStack() as stack:
        # op-conductor's relay listens on all addresses. So the network is private, and each host has its own port.
        leave_the_real_network()
        ports = {f"seq-{number}": reserve_port(stack.enter_context) for number in (1, 2, 3)}
        flags = ["--flashblocks-port=0", "--flashblock-ms=50"]
        hosts = stack.enter_context(cluster(op_conductor, relay, 0.5, node_flags=flags))
        for host in hosts.all:
            threading.Thread(target=read_flashblocks, args=(host, ports[host.id], seen), daemon=True).start()
        for attempt in range(TRIES):
            time.sleep(attempt * 0.025)
            hosts.leader().ctl("transfer")
        messages = list(seen)
        eventually(lambda: hosts.published()[-1]["number"] >= max(number for _, number in messages))
        chain = {(block["node"], block["number"]) for block in hosts.published()}
        if len({member for member, _ in messages}) < 2:
            raise SystemExit("the clients have not followed the transfers")
        return [Figure(f"of {len(messages)} lost", sum(message not in chain for message in messages), 0, 0)]


def failover(hosts: Hosts) -> float:
    intended = ("observer_failing", "leader_flaps")  # one row has such observers, and each kills many leaders
    eventually(lambda: all(problem["code"] in intended for problem in json.loads(hosts[1].ctl("status -o json", None).stdout)["problems"]))
    leader = hosts.leader()
    waited = first_block(hosts, lambda: None)  # so that each kill hits the same phase of a block
    took = first_block(hosts, leader.kill)
    if math.isinf(waited + took):
        raise SystemExit("the chain has stopped before or after a failover")
    leader.start()
    return took


def failover_beside_observers(op_conductor: Path | None) -> list[Figure]:
    """Two clusters lose their leaders in turn. One has webhooks whose servers are silent and down, and a program that hangs."""
    def observe(host: Host) -> None:
        tables = "".join(f'[endpoints.{name}]\nurl = "http://127.0.0.1:{port}"\n[[observers]]\nname = "{name}"\n'
                         f'plugin = "io.conductord.webhook"\noptions = {{ endpoint = "{name}" }}\n' for name, port in ports.items())
        tables += '[[observers]]\nname = "hangs"\nplugin = "io.conductord.program"\noptions = { command = ["/bin/sh", "-c", "sleep 9"] }\n'
        (host.folder / "conductord.toml").write_text(tables)
        host.set(CONFIG=str(host.folder / "conductord.toml"))

    if op_conductor:
        return []  # it has no observers
    with socket.create_server(("127.0.0.1", 0), backlog=1024) as silent, contextlib.ExitStack() as stack:
        ports = {"silent": silent.getsockname()[1], "down": reserve_port(stack.enter_context)}
        plain, observed = stack.enter_context(cluster(None)), stack.enter_context(cluster(None, observe))
        without, beside = map(statistics.median, zip(*((failover(plain), failover(observed)) for _ in range(2 * TRIES)), strict=True))
        return [Figure(f"times {without:.3f} s", beside / without, 1.05, 1.05)]


def short_lease(op_conductor: Path | None) -> list[Figure]:
    """Two clusters lose their leaders in turn. bench_faults.soak() measures the price."""
    if op_conductor:
        return []  # its elections wait for the heartbeat timeout, whatever the lease
    with cluster(None) as usual, cluster(None, **SHORT_LEASE) as short:
        slow, fast = map(statistics.median, zip(*((failover(usual), failover(short)) for _ in range(30)), strict=True))
        return [Figure(f"s; {slow:.2f} s with the default lease", fast, 0.35, 0.25)]


def catching_up(op_conductor: Path | None) -> list[Figure]:
    """A standby lacks 300 blocks and gets no gossip. Each call to its node takes 50 ms."""
    if op_conductor:
        return []  # it feeds no standby
    with cluster(None) as hosts:
        standby = next(host for host in hosts.all if host is not hosts.leader())

        def deficit() -> int:
            return len(hosts.published()) - standby.sim("status")["head"]["number"]

        standby.call("conductor_pause")
        standby.sim("lag", True)
        for port in ("cl", "el"):
            standby.sim("latency", port, 50)
        time.sleep(300 * BLOCK_S)
        before, began = deficit(), time.monotonic()
        standby.call("conductor_resume")
        time.sleep(15)
        gain = (before - deficit()) / (time.monotonic() - began)
        return [Figure(f"s to gain a block; {gain:.1f} blocks a second", 1 / gain if gain > 0 else math.inf, 0.1, 0.01)]


Rows = list[tuple[str, Callable[[Path | None], list[Figure]]]]
def firewall(op_conductor: Path | None) -> list[Figure]:
    """Each member leads once, so that all connections are open. Later the leader dies, and the followers' connections count."""
    gaps, failovers = [], []
    for run in range(6):
        with cluster(op_conductor, network=True) as hosts:
            # The founder has never asked for a vote. In every other run it does, and then has that connection too.
            for host in [*standbys(hosts), hosts.leader()][:2 + run % 2]:
                hosts.leader().call("conductor_transferLeaderToServer", host.id, host.raft)
                time.sleep(2 + run / 12)
            began = time.time()
            hosts.router.forget_connections(hosts.raft_port)
            time.sleep(10)
            times = sorted(block["unix_ms"] / 1000 for host in hosts.all for block in host.sim("produced", 0))
            gaps.append(max(later - first for first, later in itertools.pairwise([*times, time.time()]) if later > began))
            failovers.append(first_block(hosts, hosts.leader().kill))
    return [Figure("s without a block, median", statistics.median(gaps), 3, 2), Figure("s without a block, maximum", max(gaps), 3.5, 2.5),
            Figure("s for a failover 10 s later, maximum", max(failovers), 2, 1)]


ROWS: Rows = [
    ("power failure, nodes 100 blocks short", power_failure),
    ("no node builds for 30 s, then a standby", outage),
    ("all builders down", builders_down),
    ("both standbys import nothing", standbys_import_nothing),
    ("a standby catches up", catching_up),
    ("all conductors stall for 0.55 s", lambda program: stalls(program, 0.55)),
    ("all conductors stall for 2 s", lambda program: stalls(program, 2)),
    ("the leader stalls for 0.4 s", lambda program: stalls(program, 0.4, only_leader=True)),
    ("a firewall forgets all connections", firewall),
    ("flashblocks in planned transfers", planned_transfers),
    ("failover beside failing observers", failover_beside_observers),
    ("leader killed, with a lease of 200 ms", short_lease),
]


def table(only: str, op_conductor: Path | None, rows: Rows = ROWS) -> bool:
    """Prints the rows whose name contains `only`. True if one has missed its limit."""
    failed = False
    for name, measure in rows:
        if only not in name:
            continue
        for unit, value, must, aim in measure(None):
            verdict = "MISSED" if value > must else "aim met" if value <= aim else "met"
            print(f"{name:40} {value:10.3g} {must:5} {aim:5} {verdict:7} {unit}", flush=True)
            failed |= value > must
        for theirs in measure(op_conductor) if op_conductor else []:
            print(f"{name:40} {'':30} {theirs.value:12.3g} {theirs.unit}", flush=True)
    return failed
