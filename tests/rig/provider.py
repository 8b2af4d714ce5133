"""A provider's hosts: containers with real systemd and the debs, which run each chain as an instance. It needs root and systemd-nspawn."""
import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import BIN, ROOT, rpc
from rig.hosts import HostsTest
from rig.ledger import Ledger
from rig.outside import run

BOOTED = "until systemctl is-active multi-user.target; do sleep 0.2; done"


def make_template(root, packages):
    run(ROOT / "tests/packaging/bare-debian", "12", root)
    for file in packages.glob("conductor[dc]*.deb"):
        shutil.copy(file, root / "srv")
    run("chroot", root, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd dbus /srv/*.deb")


class Chain:
    """The nodes of a chain, and the folder of each member. The member NAME-N runs on host N."""

    def __init__(self, test, name, numbers):
        self.test, self.name, self.nodes = test, name, {}
        self.offset = len(test.chains) + 1
        self.ledger = Ledger(test.hosts.folder / f"{name}.published")
        self.locks = test.hosts.folder / f"{name}-locks"
        for number in numbers:
            self.add_node(number)
        (test.machines[1].root / "srv/rollup.json").write_text(json.dumps(rpc(self.nodes[1]["cl"], "optimism_rollupConfig")))
        self.profile = test.on(1, f"conductorctl profile create {name} /srv/rollup.json --to /srv >&2; cat /srv/{name}.toml")

    def add_node(self, number):
        hosts = self.test.hosts
        flags = [flag for flag in hosts.node_flags if not flag.startswith(("--journal", "--genesis-seed"))]
        node = self.test.enterContext(subprocess.Popen(
            [BIN / "simnode", f"--conductor=http://{self.rpc_address(number)}", f"--name={self.name}-{number}", f"--salt={number}",
             f"--genesis-seed={100 + self.offset}", f"--journal={self.ledger.path}", *flags], stdout=subprocess.PIPE, text=True))
        self.test.addCleanup(node.kill)
        self.nodes[number] = dict(re.findall(r"(\w+)=(\S+)", node.stdout.readline()))
        for urls in self.nodes.values():
            rpc(urls["control"], "sim_peers", [other["control"] for other in self.nodes.values() if other is not urls])
            rpc(urls["control"], "sim_peerCount", 2)

    def rpc_address(self, number):
        return f"{self.test.hosts[number].ip}:{8600 + self.offset}"

    def give_node_its_token(self, number):
        token = (self.locks / "tokens/node").read_text().strip()
        rpc(self.nodes[number]["control"], "sim_conductor", f"http://node:{token}@{self.rpc_address(number)}")

    def provide_folder(self, number, members):
        """Puts the operator's files for that member into /srv/NAME on its host, beside those of `secure init`."""
        folder = self.test.machines[number].root / "srv" / self.name
        folder.mkdir(exist_ok=True)
        variables = {"NETWORK": self.name, "RAFT_SERVER_ID": f"{self.name}-{number}", "CONSENSUS_ADDR": "0.0.0.0", "RPC_ADDR": "0.0.0.0",
                     "CONSENSUS_ADVERTISED": f"{self.test.hosts[number].ip}:{9000 + self.offset}", "CONSENSUS_PORT": 9000 + self.offset,
                     "PEERS_RPC": ",".join(f"{self.name}-{n}=http://{self.rpc_address(n)}" for n in members), "RPC_PORT": 8600 + self.offset,
                     "NODE_RPC": self.nodes[number]["cl"], "EXECUTION_RPC": self.nodes[number]["el"], "HEALTHCHECK_MIN_PEER_COUNT": 1}
        (folder / "conductord.env").write_text("".join(f"OP_CONDUCTOR_{key}={value}\n" for key, value in variables.items()))
        (folder / f"{self.name}.toml").write_text(self.profile)
        if self.locks.exists():
            shutil.copytree(self.locks / f"hosts/{self.name}-{number}", folder, dirs_exist_ok=True)
        return folder

    def make_locks(self, numbers, replaces=None):
        members = " ".join(f"{self.name}-{n}={self.test.hosts[n].ip}" for n in numbers)
        inside = self.test.machines[1].root / "srv" / self.locks.name
        if self.locks.exists():
            shutil.rmtree(inside, ignore_errors=True)
            shutil.copytree(self.locks, inside)
        self.test.on(1, f"cd /srv; conductorctl --network {self.name} secure init {self.locks.name} {members}"
                        + (f" --replaces {replaces.name}" if replaces else ""))
        shutil.copytree(inside, self.locks, dirs_exist_ok=True)

    def install(self, number, flags=""):
        return json.loads(self.test.on(number, f"conductorctl instance create {self.name} --from /srv/{self.name} -o json {flags}"))["result"]

    def ctl(self, number, line):
        return self.test.on(number, f"conductorctl --network {self.name} {line}")

    def members(self, number=1):
        return {one["id"]: one for one in json.loads(self.ctl(number, "status -o json || true"))["members"]}

    def paused(self, number=1):
        return sorted(name for name, one in self.members(number).items() if one["paused"])

    def blocks(self):
        return len(self.ledger.blocks())


class ProviderTest(HostsTest):
    packages = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.template = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "root"
        make_template(cls.template, cls.packages)

    def start_hosts(self, count):
        self.make_hosts(count=4, block_ms=1000, network=True, patient=False)
        self.machines, self.chains = {}, []
        for number in range(1, count + 1):
            self.start_host(number)

    def start_host(self, number):
        self.machines[number] = machine = Container(self.hosts[number], self.template)
        self.addCleanup(machine.close)
        machine.shell(BOOTED)

    def reboot(self, number):
        self.machines[number].close()
        self.machines[number].boot()
        self.on(number, BOOTED)

    def on(self, number, script):
        return self.machines[number].shell(script)

    def refusal(self, number, script):
        return self.on(number, f"if {script} 2>&1; then exit 1; fi")

    def onboard(self, name, numbers=(1, 2, 3), secured=False):
        self.chains.append(chain := Chain(self, name, numbers))
        if secured:
            self.on(1, f"conductorctl instance create {name}")
            chain.make_locks(numbers)
        for number in numbers:
            chain.provide_folder(number, numbers)
            self.assertEqual(chain.install(number), "ready to start")
            self.on(number, f"systemctl enable --now conductord@{name}")
        chain.ctl(1, "bootstrap" if len(numbers) > 1 else "bootstrap --force")
        return chain
