"""chains_test.py DIRECTORY: three containers with real systemd run one chain in the plain unit, and a second one as the manual says.

It needs root and systemd-nspawn.
"""
# ctest: STAGE packages
import json
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import BIN, ROOT, rpc
from rig.hosts import eventually
from rig.outside import run
from rig.plugin_hosts import PluginHostsTest

PACKAGES = Path(sys.argv.pop(1)).resolve()
SECTION = (ROOT / "docs/install.md").read_text().split("\n## Several chains\n")[1].split("\n## ")[0].replace("sudo ", "")
CREATE, START, SECURE, REMOVE = re.findall(r"```sh\n(.*?)```", SECTION, re.S)
SCRIPT = """[[health]]
name = "script"
plugin = "io.conductord.exec"
role = "advice"
timeout = "20s"
options = { command = ["/usr/bin/node", "-e", "let sum = 0; for (let i = 0; i < 1e7; i++) sum += i; console.log('summed', sum)"] }
"""


class TwoChains(PluginHostsTest):
    def start_first_chain(self):
        template = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", template)
        for file in PACKAGES.glob("conductor[dc]*.deb"):
            shutil.copy(file, template / "srv")
        run("chroot", template, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd nodejs /srv/*.deb")
        hosts = self.make_hosts(block_ms=2000, network=True, patient=False)
        self.members = []
        for host in hosts.all:
            self.members.append(member := Container(host, template))
            self.addCleanup(member.close)
            self.use_first_block_only(host)
            host.set(NETWORK="first", RAFT_STORAGE_DIR="/var/lib/conductord")
            shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
            (member.root / "srv/first.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
            member.shell("until systemctl is-active multi-user.target; do sleep 0.2; done; conductorctl profile create first /srv/first.json;"
                         "systemctl enable --now conductord")
        self.members[0].shell("conductorctl bootstrap")

    def add_acme(self):
        hosts, nodes = self.hosts, []
        peers = ",".join(f"acme-{number}=http://{host.ip}:8647" for number, host in enumerate(hosts.all, 1))
        flags = [flag for flag in hosts.node_flags if not flag.startswith(("--journal", "--genesis-seed"))]
        for number, (host, member) in enumerate(zip(hosts.all, self.members, strict=True), 1):
            node = self.enterContext(subprocess.Popen([BIN / "simnode", f"--conductor=http://{host.ip}:8647", f"--name=acme-{number}", f"--salt={number}",
                                                       "--genesis-seed=8", *flags], stdout=subprocess.PIPE, text=True))
            self.addCleanup(node.kill)
            nodes.append(urls := dict(re.findall(r"(\w+)=(\S+)", node.stdout.readline())))
            (member.root / "srv/acme.json").write_text(json.dumps(rpc(urls["cl"], "optimism_rollupConfig")))
            member.shell(CREATE + "conductorctl profile create acme /srv/acme.json")
            own = {"NETWORK": "acme", "RAFT_SERVER_ID": f"acme-{number}", "CONSENSUS_ADVERTISED": f"{host.ip}:9050", "CONSENSUS_PORT": 9050,
                   "PEERS_RPC": peers, "RPC_PORT": 8647, "METRICS_PORT": 7400, "NODE_RPC": urls["cl"], "EXECUTION_RPC": urls["el"]}
            file = member.root / "etc/conductord/acme/conductord.env"
            file.write_text(file.read_text().split("# ---- Only")[0].replace("#OP_", "OP_") + "".join(f"OP_CONDUCTOR_{k}={v}\n" for k, v in own.items()))
        for urls in nodes:
            rpc(urls["control"], "sim_peers", [other["control"] for other in nodes if other is not urls])
        enable, bootstrap = START.splitlines()
        self.on_all(enable)
        self.assertIn("Network: acme\nDone", self.members[0].shell(f"CONDUCTORCTL_RPC={hosts[1].url} {bootstrap}"))

    def on_all(self, script):
        return [member.shell(script) for member in self.members]

    def watch_blocks(self):
        """Returns a list that gets the time at which each new block of the first chain is seen."""
        times, ended = [time.monotonic()], threading.Event()

        def watch():
            count = len(self.hosts.published())
            while not ended.wait(0.1):
                if (now := len(self.hosts.published())) > count:
                    count = now
                    times.append(time.monotonic())

        watcher = threading.Thread(target=watch)
        watcher.start()
        self.addCleanup(watcher.join)
        self.addCleanup(ended.set)
        return times

    def secure_acme(self):
        first = self.members[0]
        steps = "\n".join(re.findall(r"^  sudo (.*)", first.shell(f"cd /srv; {SECURE}"), re.M)).replace("sudo ", "")
        for number, member in enumerate(self.members, 1):
            shutil.copytree(first.root / f"srv/acme-locks/hosts/acme-{number}", member.root / "srv/new")
            member.shell(f"cd /srv/new\n{steps}")
        self.on_all("sed -i s/warn/enforce/ /etc/conductord/acme/conf.d/security.toml; systemctl reload conductord@acme conductord")
        self.assertIn("enforce", first.shell("conductorctl --network acme config | grep auth.mode"))
        self.assertNotIn("enforce", first.shell("conductorctl config | grep auth.mode"))
        self.on_all("sed -i s/enforce/warn/ /etc/conductord/acme/conf.d/security.toml; systemctl reload conductord@acme")

    def test_nothing_that_is_done_to_one_chain_costs_the_other_a_block(self):
        self.start_first_chain()
        first, hosts = self.members[0], self.hosts
        processes = self.on_all("systemctl show -P MainPID conductord")
        times, elections = self.watch_blocks(), self.on_all("journalctl -u conductord | grep -c leader_gained || true")
        self.add_acme()
        self.secure_acme()

        (first.root / "etc/conductord/acme/conf.d/script.toml").write_text(SCRIPT)
        first.shell("systemctl reload conductord@acme")
        health = "conductorctl --network acme health acme-1 | grep script || true"
        eventually(lambda: re.search("healthy|crash|signal", first.shell(health)))
        self.assertRegex(first.shell(health), r"script .* healthy ")

        (first.root / "srv/all.toml").write_text("".join(
            f'[networks.{name}]\nsequencers = {json.dumps([f"{prefix}-{number}" for number in (1, 2, 3)])}\n'
            + "".join(f'[sequencers.{prefix}-{number}]\nconductor_rpc_url = "http://{hosts[number].ip}:{port}"\n' for number in (1, 2, 3))
            for name, prefix, port in (("first", "seq", hosts.rpc_port), ("acme", "acme", 8647))))
        self.assertRegex(first.shell("conductorctl status -c /srv/all.toml || true"), r"first +seq-\d +\d+.*\nacme +acme-\d +\d+")

        for member in self.members:
            self.assertIn("systemctl restart conductord@acme\n", member.shell("dpkg -i /srv/*.deb"))
            member.shell("conductorctl --network acme drain; systemctl restart conductord@acme; conductorctl --network acme undrain")
        for member in self.members[1:]:
            member.shell(REMOVE + "systemctl reload conductord")

        self.assert_one_growing_chain()
        self.assertLess(max(later - earlier for earlier, later in zip(times, times[1:], strict=False)), 4)
        self.assertEqual(self.on_all("systemctl show -P MainPID conductord"), processes)
        self.assertEqual(self.on_all("journalctl -u conductord | grep -c leader_gained || true"), elections)

        first.shell("systemctl stop conductord; systemctl reload conductord@acme; systemctl start conductord")
        rpm = next(PACKAGES.glob("*/conductord-[0-9]*.rpm"))
        before_removal = subprocess.check_output(["rpm", "-qp", "--queryformat", "%{PREUN}", rpm], text=True)
        state = "systemctl show -P ActiveState conductord@acme; ls /etc/systemd/system/multi-user.target.wants | grep -c conductord || true"
        self.assertEqual(first.shell(f"set -- 0\n{before_removal}\n{state}"), "inactive\n0\n")
        first.shell("systemctl enable --now conductord@acme; apt-get purge -y conductord")
        self.assertEqual(first.shell(f"{state}; grep -lsx conductord /proc/*/comm || true; ls /etc/conductord/acme"), "inactive\n0\nconf.d\nsecurity\n")


if __name__ == "__main__":
    unittest.main()
