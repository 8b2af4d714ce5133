"""Simulated hosts: each has its own loopback address, a real conductord and a simnode.

A host is configured as the manual says, from the packaged conductord.env, as for a network without a profile. Host.localize
maps the manual's addresses, ports and paths to those of the test.

CONDUCTOR_PRODUCT_BIN names another folder for conductord and conductorctl, to see a test fail with older programs.
"""
import contextlib
import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from rig.background import Background, kill_after_step
from rig.harness import BIN, ROOT, SANITIZERS, install, reserve_port, rpc, scrape, until
from rig.ledger import Ledger
from rig.namespaces import Router
from rig.steadiness import SteadyCase

PRODUCT = Path(os.environ.get("CONDUCTOR_PRODUCT_BIN", BIN)).resolve()
ENVIRONMENT = {
    "PATH": f"{PRODUCT}:{os.environ['PATH']}",
    "OP_CONDUCTOR_CONFIG": "",
    "CONDUCTORCTL_ENV_FILE": "/dev/null",
    **SANITIZERS,
}


def eventually(condition):
    """A daemon that does not listen yet counts as false. One that hangs fails the test."""
    return until(condition, 60, ConnectionError)


def run_tool(line, code=0, env=None, cwd=None, programs=None):
    """Runs conductorctl and checks its exit code, unless `code` is None."""
    done = subprocess.run([(programs or PRODUCT) / "conductorctl", *shlex.split(line)], env={**ENVIRONMENT, **(env or {})}, cwd=cwd,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200, check=False)
    done.text = done.stdout + done.stderr
    if code is not None and done.returncode != code:
        raise AssertionError(f"conductorctl {line}: exit code {done.returncode}, expected {code}\n{done.text}")
    return done


def assignments(text):
    return dict(re.findall(r"^#?(OP_CONDUCTOR_\w+)=(.*)$", text, re.M))


PATIENT = assignments((ROOT / "tests/support/patient.env").read_text())


class Machine:
    """A place from which an operator runs conductorctl."""

    def __init__(self, hosts, number, tool_variables):
        self.hosts = hosts
        self.ip = f"{hosts.subnet}{number}"
        self.tool_variables = tool_variables
        self.inside = hosts.router.attach(self.ip) if hosts.router else contextlib.nullcontext

    def ctl(self, line, code=0, programs=None):
        """Runs conductorctl on this host."""
        with self.inside():
            return run_tool(line, code, self.tool_variables, self.hosts.folder, programs)

    def launch_tool(self, line, **streams):
        with self.inside():
            process = subprocess.Popen([PRODUCT / "conductorctl", *shlex.split(line)], cwd=self.hosts.folder,
                                       env={**ENVIRONMENT, **self.tool_variables}, stdin=subprocess.DEVNULL, **streams)
        self.hosts.resources.callback(process.wait)
        self.hosts.resources.callback(process.kill)
        return process

    def spawn(self, line):
        """Runs conductorctl in the background."""
        return Background(self.launch_tool, line)

    def kill_after(self, line, steps):
        """Kills conductorctl between two steps of its plan. False if it ended before."""
        return kill_after_step(self.launch_tool, line, steps)


class Host(Machine):
    def __init__(self, hosts, number):
        self.id = f"seq-{number}"
        self.folder = hosts.folder / self.id
        self.env_file = self.folder / "conductord.env"
        super().__init__(hosts, number, {"CONDUCTORCTL_ENV_FILE": str(self.env_file)})
        self.raft = f"{self.ip}:{hosts.raft_port}"
        self.url = f"http://{self.ip}:{hosts.rpc_port}"
        self.folder.mkdir()
        self.data = self.folder / "data" / self.id
        self.program = PRODUCT / "conductord"
        self.wrapper = []  # a command that runs the daemon
        self.daemon = None
        self.node = subprocess.Popen([BIN / "simnode", f"--conductor={self.url}", f"--name={self.id}", f"--salt={number}",
                                      *hosts.node_flags],
                                     stdout=subprocess.PIPE, text=True, process_group=hosts.process_group)
        urls = dict(re.findall(r"(\w+)=(\S+)", self.node.stdout.readline()))
        self.node_url, self.engine_url, self.control_url = urls["cl"], urls["el"], urls["control"]
        self.flashblocks_url = urls.get("flashblocks")
        self.variables, self.environment = {}, {}
        self.configure((ROOT / "packaging/etc/conductord.env").read_text())
        del self.variables["OP_CONDUCTOR_NETWORK"]
        self.set(NODE_RPC=self.node_url, EXECUTION_RPC=self.engine_url, METRICS_ADDR=self.ip, METRICS_PORT="0")

    def localize(self, text):
        places = {"10.0.0.": self.hosts.subnet, "0.0.0.0": self.ip, "50050": self.hosts.raft_port,
                  "8547": self.hosts.rpc_port, "/var/lib/conductord": self.folder / "data",
                  "/etc/conductord": self.folder}
        return re.sub("|".join(map(re.escape, places)), lambda match: str(places[match[0]]), text)

    def configure(self, text):
        """Takes over the variables that are written for seq-1."""
        self.variables.update(assignments(self.localize(text)))
        self.set(RAFT_SERVER_ID=self.id, CONSENSUS_ADVERTISED=self.raft)

    def set(self, **variables):
        self.variables.update({f"OP_CONDUCTOR_{name}": value for name, value in variables.items()})
        self.env_file.write_text("".join(f"{name}={value}\n" for name, value in self.variables.items()))

    def become_witness(self):
        self.node.kill()
        for name in [name for name in self.variables if re.search("NODE_RPC|EXECUTION|HEALTHCHECK|CONTROL", name)]:
            del self.variables[name]
        self.hosts.witnesses.append(self)
        self.set(WITNESS="true")
        self.hosts.connect_nodes()

    def preload(self, library, variable, folder=""):
        """Loads a library of tests/support into the daemon. Returns the file that controls it."""
        control = self.folder / library
        copy = install(BIN.parent / "tests/integration" / folder / f"lib{library}.so", self.folder)  # LD_PRELOAD cannot name a path with a space
        self.environment |= {"LD_PRELOAD": str(copy), variable: str(control),
                             "ASAN_OPTIONS": SANITIZERS.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        return control

    def launch(self):
        with open(self.folder / "log", "a", encoding="utf-8") as log, self.inside():
            self.daemon = subprocess.Popen([*self.wrapper, self.program], env={**ENVIRONMENT, **self.environment, **self.variables},
                                           stdout=log, stderr=log, process_group=self.hosts.process_group)

    def start(self, refused=False):
        """With `refused` the start must fail, and its log is returned."""
        earlier = len(self.log())
        self.launch()
        if refused:
            assert self.daemon.wait(30) > 0, self.log()
            return self.log()[earlier:]
        # As under systemd, the start ends when the log has been read. The RPC port may respond earlier.
        eventually(lambda: self.daemon.poll() is not None or "OpConductor started" in self.log()[earlier:])
        assert self.daemon.poll() is None, self.log()
        return None

    def stop(self):
        self.daemon.terminate()
        assert self.daemon.wait(30) == 0, self.log()

    def runs(self):
        return self.daemon is not None and self.daemon.poll() is None

    def kill(self):
        """Only the conductor dies."""
        self.daemon.kill()
        self.daemon.wait()

    def freeze(self):
        self.daemon.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.daemon.send_signal(signal.SIGCONT)

    def crash(self, active=False, lost=0):
        """The conductor dies, and the node restarts."""
        self.kill()
        self.restart_node(active, lost)

    def restart_node(self, active=False, lost=0):
        """The node comes back without its override and its `lost` newest blocks, and sequences if `active`."""
        self.sim("restart", 0, active, lost)

    def restart_node_between_blocks(self):
        """A restart during a commit leaves the node without a stored block, and a paused conductor posts it none."""
        self.sim("stall", True)
        eventually(lambda: not self.sim("status")["committing"])
        self.restart_node()
        self.sim("stall", False)

    def fail_stop(self, times=1):
        """With 0, every stop fails until the node's faults are cleared."""
        self.sim("fault", "cl", {"method": "admin_stopSequencer", "kind": "nonsense", "status": 503, "times": times})

    def hide_the_nodes_name(self):
        """The driver then takes the node for op-node."""
        self.sim("fault", "cl", {"method": "opp2p_self", "kind": "error", "code": -32601, "text": "Method not found"})

    def copy_data(self):
        """Copies the directory as a snapshot of the volume would. Returns the path of the copy."""
        copy = Path(tempfile.mkdtemp(dir=self.hosts.folder)) / "copy"
        if running := self.runs():
            self.freeze()
        try:
            subprocess.run(["cp", "-a", "--sparse=always", self.data, copy], check=True)
        finally:
            if running:
                self.thaw()
        return copy

    def restore_data(self, copy):
        self.wipe()
        self.data.parent.mkdir(exist_ok=True)
        subprocess.run(["cp", "-a", "--sparse=always", copy, self.data], check=True)

    def wipe(self):
        assert not self.runs()
        if self.data.exists():
            shutil.rmtree(self.data)

    def call(self, method, *params):
        return rpc(self.url, method, *params)

    def sim(self, method, *params):
        return rpc(self.control_url, f"sim_{method}", *params)

    def log(self):
        return (self.folder / "log").read_text() if self.daemon else ""

    def await_log(self, text):
        eventually(lambda: not self.runs() or text in self.log())
        assert text in self.log(), self.log()[-3000:]
        return self

    def metric(self, name):
        """It needs a METRICS_PORT."""
        address = "http://{OP_CONDUCTOR_METRICS_ADDR}:{OP_CONDUCTOR_METRICS_PORT}".format(**self.variables)
        return scrape(address, "op_conductor_").get(name, 0)


class Hosts:
    """hosts[1] is seq-1. No daemon is started yet.

    With `network`, each host and the laptop have a network namespace, so that cut() can part them. The test and the
    nodes then reach every host, but no host reaches the test's 127.0.0.1.
    `place` is the subnet, the Raft port and the RPC port, if they must not be random.
    With `patient`, the members have the timeouts of tests/support/patient.env.
    """

    process_group: int | None = None  # of the daemons and nodes, as for Popen

    def __init__(self, count=3, block_ms=250, network=False, node="op-node", genesis_seed=7, node_flags=(), place=None,
                 patient=False, **variables):
        self.router = Router() if network else None
        self.resources = contextlib.ExitStack()
        self.folder = Path(self.resources.enter_context(tempfile.TemporaryDirectory(prefix="conductorctl-")))
        self.subnet = f"{10 if network else 127}.{random.randint(1, 254)}.{random.randint(1, 254)}."
        self.ledger = Ledger(self.folder / "published")
        self.gossip_cuts = set()
        self.witnesses = []
        self.raft_port, self.rpc_port = (reserve_port(self.resources.enter_context) for _ in range(2))
        if place:
            self.subnet, self.raft_port, self.rpc_port = place
        self.node_flags = [f"--block-time-ms={block_ms}", f"--genesis-seed={genesis_seed}", f"--like={node}",
                           f"--genesis-time={int(time.time()) - 3600}", f"--journal={self.ledger.path}", *node_flags]
        if network:
            self.resources.callback(self.router.close)
            self.router.listen(f"{self.subnet}254")
            self.node_flags.append(f"--address={self.subnet}254")
        self.all = [Host(self, number) for number in range(1, count + 1)]
        for host in self.all:
            host.variables |= PATIENT if patient else {}
            host.set(**variables)
        self.connect_nodes()
        self.laptop = Machine(self, 200, {"CONDUCTORCTL_RPC": ",".join(host.url for host in self.all[:3])})

    def __getitem__(self, number):
        return self.all[number - 1]

    def bootstrap(self, borrowed_name=False):
        """With `borrowed_name` the members' profile is that of another chain than the nodes have."""
        for host in self.all[:3]:
            host.start()
        self[1].ctl("bootstrap --force" if borrowed_name else "bootstrap")
        return self

    def cluster_file(self, members=(1, 2, 3), urls=None, nonvoters=(), more=""):
        """Writes a file as op-conductor-ops has it. `more` goes into the last member's table."""
        text = f"[networks.test]\nsequencers = {json.dumps([self[n].id for n in members])}\n"
        for n in members:
            text += (f'[sequencers.{self[n].id}]\nraft_addr = "{self[n].raft}"\nnode_rpc_url = "{self[n].node_url}"\n'
                     f'conductor_rpc_url = "{(urls or {}).get(n, self[n].url)}"\nvoting = {json.dumps(n not in nonvoters)}\n')
        path = self.folder / "config.toml"
        path.write_text(text + more)
        return path

    def published(self):
        return sorted(self.ledger.blocks(), key=lambda block: block["number"])

    def with_nodes(self):
        return [host for host in self.all if host not in self.witnesses]

    def active(self):
        """The hosts whose node sequences."""
        return [host for host in self.with_nodes() if host.node.poll() is None and host.sim("status")["active"]]

    def leader(self):
        """Waits until exactly one running conductor leads without an override. None may be frozen."""
        def only_leader():
            found = [host for host in self.all if host.runs() and host.call("conductor_leader")
                     and not host.call("conductor_leaderOverridden")]
            return len(found) == 1 and found[0]
        return eventually(only_leader)

    def roles(self):
        """The leader, and then the other members."""
        leader = self.leader()
        return leader, *(host for host in self.all if host is not leader)

    def await_contact(self):
        """Waits until each running member knows a leader, and has a result of its health checks."""
        eventually(lambda: all(host.call("conductor_status")["leaderId"] and host.call("conductor_peerStatus")["health"] in ("healthy", "unhealthy")
                               for host in self.all if host.runs()))

    def await_readiness(self):
        """Waits until each running member knows that all its peers can take over."""
        eventually(lambda: all(peer["health"] == "healthy" and peer["paused"] is False and peer["continues"] == "ready"
                               for host in self.all if host.runs() for peer in host.call("conductor_peers")))

    def pairs(self, one, other):
        """Each side is a machine or a list. The other side defaults to all other hosts."""
        one = one if isinstance(one, (list, tuple)) else [one]
        other = other or [host for host in self.all if host not in one]
        return [(a, b) for a in one for b in (other if isinstance(other, (list, tuple)) else [other])]

    def cut(self, one, other=None, ports="all"):
        """Silently drops the packets between two sides. Gossip goes on."""
        assert self.router, "cut() needs network=True"
        port = {"all": None, "raft": self.raft_port, "rpc": self.rpc_port}[ports]
        self.router.cut([(a.ip, b.ip) for a, b in self.pairs(one, other)], port)

    def cut_gossip(self, one, other=None):
        """The nodes keep their number of peers, as if they had others that do not relay."""
        self.gossip_cuts |= {frozenset(pair) for pair in self.pairs(one, other)}
        for host in self.all:
            host.sim("peerCount", len(self.all) - 1)
        self.connect_nodes()

    def heal(self):
        if self.router:
            self.router.heal()
        if self.gossip_cuts:
            self.gossip_cuts.clear()
            self.connect_nodes()

    def connect_nodes(self):
        for host in self.with_nodes():
            host.sim("peers", [other.control_url for other in self.with_nodes()
                               if other is not host and frozenset((host, other)) not in self.gossip_cuts])

    def close(self):
        for host in self.all:
            for process in filter(None, (host.daemon, host.node)):
                process.kill()
                process.communicate()
        self.resources.close()


class HostsTest(SteadyCase):
    hosts = None

    def make_hosts(self, *args, patient=True, **variables):
        """A test that is about timing sets patient=False, and gets the timeouts of the product."""
        # With the default, each start fills 192 MiB of segments, and the flushes of all other tests wait for that.
        variables = {"STORAGE_RETAIN_BYTES": "8MiB"} | variables
        self.hosts = Hosts(*args, patient=patient, **variables)
        self.addCleanup(self.hosts.close)
        self.addCleanup(self.keep_log, "ledger", self.hosts.ledger.path)
        for host in reversed(self.hosts.all):
            self.addCleanup(self.keep_log, host.id, host.folder / "log")
        return self.hosts

    def elections_won(self):
        """A split vote is ordinary, so terms do not count. The logs tell the number also if the ports are locked."""
        return sum(host.log().count("event=leader_gained") for host in self.hosts.all)

    def block_times(self):
        return [block["unix_ms"] / 1000 for host in self.hosts.with_nodes() for block in host.sim("produced", 0)]

    def lease_s(self):
        number, unit = re.fullmatch(r"(\d+)(m?s)", self.hosts[1].variables.get("OP_CONDUCTOR_RAFT_LEASE_TIMEOUT", "500ms")).groups()
        return int(number) / (1000 if unit == "ms" else 1)

    def await_block_from(self, *producers):
        """Waits until one of these hosts has published a new block."""
        count, ids = len(self.hosts.published()), [host.id for host in producers]
        eventually(lambda: any(block["node"] in ids for block in self.hosts.ledger.blocks()[count:]))

    def problem(self, host, code):
        """Waits until `status` on that host has a problem with this code, and returns it."""
        return eventually(lambda: next((found for found in json.loads(host.ctl("status --output json", None).stdout)["problems"]
                                        if found["code"] == code), None))

    def assert_stays(self, condition, seconds=3):
        """For something that must not happen. A slow machine makes this check weaker, but cannot fail it."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertTrue(condition())
            time.sleep(0.05)

    def assert_prints(self, done, *parts):
        for part in parts:
            if part not in done.text:
                self.fail(f"{part!r} is missing in:\n{done.text}")

    def assert_one_chain(self, hosts=None):
        """The ledger accepts every block that was ever published."""
        if violations := (hosts or self.hosts).ledger.violations():
            self.fail("\n".join(violations))

    def assert_one_growing_chain(self, hosts=None):
        """New blocks appear, one sequencer is left active, and the ledger accepts every block."""
        hosts = hosts or self.hosts
        count = len(hosts.published())
        try:
            eventually(lambda: len(hosts.published()) > count + 1)
            eventually(lambda: len(hosts.active()) == 1)
        finally:
            self.assert_one_chain(hosts)

    def assert_shape(self, name, done):
        """Compares the keys of a JSON output with the table in the manual, and returns the document."""
        document = json.loads(done.stdout)
        table = (ROOT / "docs/formats/conductorctl.md").read_text().split("\n## JSON")[1].split("\n## ")[0]
        rows = re.findall(rf"^\| `{name}((?:\.[^`]+)?)` \|(.*)\|$", table, re.M)
        self.assertTrue(rows)
        for path, keys in rows:
            values = [document]
            for key in path.split(".")[1:]:
                values = [value[key.removesuffix("[]")] for value in values]
                values = sum(values, []) if key.endswith("[]") else list(filter(None, values))
            for value in values:
                self.assertEqual(list(value), re.findall(r"`(\w+)`", keys), name + path)
        return document
