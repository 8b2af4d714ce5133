"""The cluster of one run of `./dev bench faults --pairs`: three hosts, and a node outside that only follows the chain.

Both programs get the same variables, and are founded by the same calls from op-conductor's runbook.
"""
import math
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from rig.harness import BIN, RpcError, rpc
from rig.hosts import Host, Hosts
from rig.namespaces import leave_the_real_network

ADDRESSES = ("RAFT_SERVER_ID", "RAFT_STORAGE_DIR", "CONSENSUS_ADDR", "CONSENSUS_PORT", "CONSENSUS_ADVERTISED", "RPC_ADDR", "RPC_PORT",
             "NODE_RPC", "EXECUTION_RPC")
VARIABLES = {"NETWORK": "op-mainnet", "HEALTHCHECK_INTERVAL": "1", "HEALTHCHECK_UNSAFE_INTERVAL": "12", "HEALTHCHECK_MIN_PEER_COUNT": "1",
             "PAUSED": "true", "LOG_FORMAT": "logfmt",
             # op-conductor ignores this one. It only makes conductord fill 16 MiB of spare files with zeros, and not 128 MiB.
             "STORAGE_RETAIN_BYTES": "16MiB"}


class NoResult(Exception):
    """The run could not be played as planned, so it says nothing about the program."""


def wait_for(what: str, condition: Callable[[], object]) -> None:
    """Polls seldom, because many clusters share the processor."""
    deadline, error = time.monotonic() + 30, None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except (OSError, RpcError) as failure:
            error = failure
        time.sleep(0.2)
    raise NoResult(f"{what} took over 30 s" + (f": {error}" if error else ""))


class Cluster(Hosts):
    """The process enters a network of its own. With `routed`, each host also has its own namespace."""

    def __init__(self, block_s: float, routed: bool, node_flags: Sequence[str] = ()):
        leave_the_real_network()
        self.block_s = block_s
        self.first_slot = math.nan
        self.outside_url = ""
        self.without_peers: set[Host] = set()
        super().__init__(block_ms=round(1000 * block_s), network=routed, node_flags=[f"--genesis-time={int(time.time())}", *node_flags])
        for host in self.all:
            host.variables = {name: value for name, value in host.variables.items() if name.removeprefix("OP_CONDUCTOR_") in ADDRESSES}
            host.set(**VARIABLES, RAFT_BOOTSTRAP=str(host is self[1]).lower())

    def start(self, program: Path) -> None:
        self.start_outside_node()
        for host in self.all:
            host.program = program
        self.found()
        self.sequence()

    def found(self) -> None:
        """Returns when the first host leads three voters. All conductors are paused."""
        founder = self[1]
        for host in self.all:
            host.launch()
        wait_for("the start", lambda: all(host.call("conductor_paused") for host in self.all) and founder.call("conductor_leader"))

        def add(host: Host) -> bool:
            if self[2].call("conductor_leader"):  # a stall has deposed the founder
                self[2].call("conductor_transferLeaderToServer", founder.id, founder.raft)
            return founder.call("conductor_addServerAsVoter", host.id, host.raft, 0) is None

        for host in self.all[1:]:
            wait_for("a new voter", lambda host=host: add(host))
        wait_for("three votes", lambda: [server["suffrage"] for server in founder.call("conductor_clusterMembership")["servers"]] == [0] * 3)

    def sequence(self) -> None:
        """Returns when the first host sequences and all conductors are resumed."""
        founder = self[1]
        # Health checks count whole seconds, so the slots begin on one.
        self.first_slot = math.ceil(time.time() + 0.2) - self.block_s
        for host in self.all:
            host.sim("slots", round(1000 * self.first_slot))
        rpc(founder.node_url, "admin_startSequencer", founder.sim("status")["head"]["hash"])
        time.sleep(3)  # every health check has then seen a new block
        for host in self.all:
            host.call("conductor_resume")

    def start_outside_node(self) -> None:
        node = subprocess.Popen([BIN / "simnode", *self.node_flags], stdout=subprocess.PIPE, text=True)
        self.resources.callback(node.communicate)
        self.resources.callback(node.kill)
        self.outside_url = re.findall(r"control=(\S+)", node.stdout.readline())[0]
        self.outside("followForks", True)
        self.connect_nodes()

    def outside(self, method: str, *params: object):
        return rpc(self.outside_url, f"sim_{method}", *params)

    def connect_nodes(self) -> None:
        if not self.outside_url:
            super().connect_nodes()
            return
        connected = [host.control_url for host in self.all if host not in self.without_peers]
        self.outside("peers", connected)
        for host in self.all:
            others = [url for url in (*connected, self.outside_url) if url != host.control_url]
            host.sim("peers", [] if host in self.without_peers else others)

    def remove_peers(self, host: Host) -> None:
        self.without_peers.add(host)
        self.connect_nodes()

    def slot(self, number: float) -> float:
        """The time at which that block is due."""
        return self.first_slot + number * self.block_s

    def current_leader(self) -> Host:
        """During an election it is the host that has built the newest block."""
        leaders = [host for host in self.all if host.runs() and host.call("conductor_leader")]
        return leaders[0] if len(leaders) == 1 else next(host for host in self.all if host.id == self.ledger.blocks()[-1]["node"])

    def elections(self) -> int:
        return sum(len(re.findall(r"entering leader state|event=leader_gained", host.log())) for host in self.all)

    def copy_logs(self, folder: Path) -> None:
        shutil.copy(self.ledger.path, folder / "published")
        for host in self.all:
            (folder / f"{host.id}.log").write_text(host.log())
