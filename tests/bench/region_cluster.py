"""A cluster whose members are far apart."""
import functools
import re
import time
from collections.abc import Sequence
from pathlib import Path

from pair_cluster import Cluster, NoResult, wait_for
from rig.certificates import Authority
from rig.hosts import Host
from rig.links import Links

UPLINK_MBIT = 1000


@functools.cache
def has_wal(program: Path) -> bool:
    return b"raft.storage.backend" in program.read_bytes()


class Regions(Cluster):
    """The first host has the program `leader`, and the two others have `standbys`. Nodes gossip with half a round trip of delay."""

    def __init__(self, leader: Path, standbys: Path, round_trip: float, block_s: float, block_bytes: int = 0):
        super().__init__(block_s, True, ["--binary-commit=true", f"--payload-bytes={block_bytes}"])
        self.links = Links(self, round_trip=round_trip, mbit=UPLINK_MBIT)
        for host in self.all:
            host.program = leader if host is self[1] else standbys
            host.sim("gossipDelay", round(500 * round_trip))
            if host.program.name == "op-conductor" and has_wal(host.program):
                host.set(RAFT_STORAGE_BACKEND="wal")

    def use_tls(self) -> None:
        """With `prefer`, the members use TLS among themselves, and the node does not."""
        authority = Authority(self.folder / "certificates")
        for host in self.all:
            own, settings = authority.member(host.id), host.folder / "security.toml"
            settings.write_text(f'[tls]\nmode = "prefer"\nca = "{authority.cert}"\ncert = "{own.cert}"\nkey = "{own.key}"\n')
            host.set(CONFIG=str(settings))

    def accept_old_blocks(self) -> None:
        """The nodes stay healthy although they build nothing."""
        for host in self.all:
            host.set(HEALTHCHECK_UNSAFE_INTERVAL="1000000")

    def produced(self, hosts: Sequence[Host] = ()) -> list[float]:
        """The times at which these nodes, or all nodes, have published blocks."""
        return sorted(block["unix_ms"] / 1000 for host in hosts or self.all for block in host.sim("produced", 0))

    def failed_commits(self) -> int:
        return sum(host.sim("status")["commits_failed"] for host in self.all)

    def term(self) -> int:
        """The newest term that had a leader. hashicorp/raft logs the tally of a won election."""
        return max(int(term) for host in self.all for term in re.findall(r"term=(\d+) (?:tally=|event=leader_gained)", host.log()))

    def await_block(self) -> None:
        """Then the nodes skip the missed slots, which would take long to build on long links."""
        count = len(self.ledger.blocks())
        wait_for("the next block", lambda: len(self.ledger.blocks()) > count)
        if (late := time.time() - self.slot(self.ledger.blocks()[-1]["number"] + 1)) > self.block_s:
            self.first_slot += late
            for host in self.all:
                host.sim("slots", round(1000 * self.first_slot))

    def await_health(self) -> None:
        wait_for("the recovery", lambda: all(host.call("conductor_sequencerHealthy") and host.call("conductor_leaderWithID")["id"]
                                             for host in self.all if host.runs()))

    def return_leadership(self) -> None:
        """In a mixed cluster it matters which member leads."""
        first = self[1]
        if first.program != self[2].program and (leader := self.current_leader()) is not first:
            wait_for("a transfer", lambda: first.call("conductor_leader") or leader.call("conductor_transferLeaderToServer", first.id, first.raft))
            time.sleep(3)

    def silence(self, host: Host) -> None:
        """As in a power cut, nothing tells the other hosts."""
        self.links.outage(host)
        host.kill()
        host.sim("program", "cl", "dead")

    def revive(self, host: Host) -> None:
        host.sim("program", "cl", "running")
        host.set(PAUSED="false", RAFT_BOOTSTRAP="false")
        self.links.outage(host, 0)
        host.launch()
        self.await_health()

    def check(self) -> None:
        if violations := self.ledger.violations():
            raise NoResult(f"THE CHAIN HAS FORKED: {violations[0]}")
