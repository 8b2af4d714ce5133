"""Real conductord and simnode processes on loopback, for tests in Python."""
import os
import re
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from harness import BIN, LIMIT, SANITIZERS, fetch, local, reserve_port, rpc, until


def scrape(port, prefix):
    series = (line.rsplit(" ", 1) for line in fetch(port, "/metrics").splitlines() if line.startswith(prefix))
    return {name.removeprefix(prefix): float(value) for name, value in series}


class Case(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="conductor-test-")))

    def port(self):
        return reserve_port(self.enterContext)

    def certificate(self, name, days=90):
        """A PEM file with a key and a self-signed certificate for 127.0.0.1."""
        path = self.work / f"{name}.pem"
        command = f"openssl req -x509 -newkey ed25519 -nodes -keyout - -subj /CN={name} -days {days} -addext subjectAltName=IP:127.0.0.1"
        path.write_bytes(subprocess.run(command.split(), check=True, capture_output=True).stdout)
        return path


class Process:
    def __init__(self, case, name, *command):
        self.command, self.environment = [str(word) for word in command], {}
        self.output, self.child = case.work / f"{name}.log", None
        case.addCleanup(self.kill)

    def launch(self):
        with self.output.open("w") as output:
            self.child = subprocess.Popen(self.command, env=SANITIZERS | self.environment, stdout=output, stderr=output)
        return self

    def log(self):
        return self.output.read_text(errors="replace")

    def await_log(self, text):
        until(lambda: self.child.poll() is not None or text in self.log())
        assert text in self.log(), self.log()[-3000:]
        return self

    def stop(self):
        self.child.terminate()
        return self.child.wait(LIMIT)

    def kill(self):
        if self.child:
            self.child.kill()
            self.child.wait()

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.child.pid}/fd"))

    def peak_mib(self):
        return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.child.pid}/status").read_text())[1]) / 1024


class Node(Process):
    def __init__(self, case, *flags):
        self.cl, self.el, self.control, self.stream = (case.port() for _ in range(4))
        super().__init__(case, f"node-{self.cl}", BIN / "simnode", "--cl-port", self.cl, "--el-port", self.el,
                         "--control-port", self.control, "--flashblocks-port", self.stream, *flags)
        self.launch().await_log("simnode cl=")

    def status(self):
        return rpc(self.control, "sim_status")


class Conductor(Process):
    """Options are variables without their prefix: websocket_max_clients=2."""

    def __init__(self, case, name="seq-1", **options):
        super().__init__(case, name, BIN / "conductord")
        self.id, self.node = name, None
        self.rpc, self.raft, self.metrics, self.ws, unused = (case.port() for _ in range(5))
        self.set(consensus_addr="127.0.0.1", consensus_port=self.raft, rpc_addr="127.0.0.1", rpc_port=self.rpc,
                 metrics_enabled=True, metrics_addr="127.0.0.1", metrics_port=self.metrics, websocket_server_port=self.ws,
                 raft_server_id=name, raft_storage_dir=case.work / "data", raft_bootstrap=True, log_format="logfmt",
                 node_rpc=local(unused), execution_rpc=local(unused),
                 healthcheck_interval=1, healthcheck_unsafe_interval=600, healthcheck_min_peer_count=1)
        self.set(**options)

    def set(self, **options):
        self.environment |= {"OP_CONDUCTOR_" + name.upper(): str(value) for name, value in options.items()}
        return self

    def start(self):
        return self.launch().await_log("OpConductor started")

    def call(self, method, *params):
        return rpc(self.rpc, "conductor_" + method, *params)

    def metric(self, name):
        return scrape(self.metrics, "op_conductor_").get(name, 0)


def three_members(case, *node_flags, **options):
    """Three conductors that have not started yet, each beside a running node."""
    members = [Conductor(case, f"seq-{n}", raft_bootstrap=n == 1, **options) for n in (1, 2, 3)]
    genesis = int(time.time()) - 10
    for member in members:
        member.node = Node(case, "--genesis-time", genesis, "--conductor", local(member.rpc), *node_flags)
        member.set(node_rpc=local(member.node.cl), execution_rpc=local(member.node.el),
                   peers_rpc=",".join(f"{peer.id}={local(peer.rpc)}" for peer in members))
    for member in members:
        rpc(member.node.control, "sim_peers", [local(peer.node.control) for peer in members if peer is not member])
    return members


def form_cluster(members):
    """Starts the members and waits until the first one produces blocks."""
    first = members[0]
    for member in reversed(members):
        member.set(paused=True).start().set(paused=False)
    until(lambda: first.call("leader") and first.call("paused"))
    for member in members[1:]:
        first.call("addServerAsVoter", member.id, f"127.0.0.1:{member.raft}", 0)
    for member in members:
        member.call("resume")
    until(lambda: first.node.status()["sealed"] > 0)
