"""chains_test.py DIRECTORY: three containers with real systemd run one chain in the plain unit, and two more as the manual says.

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
CREATE, START, SECURE, DRAIN_HOST, OWN_USER, REMOVE = re.findall(r"```sh\n(.*?)```", SECTION, re.S)
LONG = "Bolt.a-customer-with-a-very-long-name"
# As the manual of 0.13 has made an instance, with its data on another volume.
CREATE_OLD = f"""install -D -m 640 -g conductord -t /etc/conductord/{LONG} /usr/share/conductord/conductord.env /usr/share/conductord/conductord.toml
install -d -o conductord -g conductord -m 750 /mnt/raft
mkdir /etc/systemd/system/conductord@{LONG}.service.d
printf '[Service]\\nReadWritePaths=/mnt/raft\\n' > /etc/systemd/system/conductord@{LONG}.service.d/override.conf
"""
# It runs as a check of one chain, and prints what it could do to the chain of its arguments.
PROBE = """#!/bin/sh
try() { if sh -c "$1" >/dev/null 2>&1; then echo "ALLOWED: $1"; fi; }
for file in "$1/security/auth" "$1/security/member.key" "$1/conductord.env" "$2/vote" "/proc/$3/root$2/vote" "/proc/$3/environ"; do try "cat $file"; done
try "kill -0 $3"
try "test -w /proc/$3/root$2/vote"
try "conductorctl --env-file $1/conductord.env pause --dry-run"
echo probed
"""
SCRIPT = """[[health]]
name = "script"
plugin = "io.conductord.exec"
role = "advice"
timeout = "20s"
options = { command = ["/usr/bin/node", "-e", "let sum = 0; for (let i = 0; i < 1e7; i++) sum += i; console.log('summed', sum)"] }
"""


class SeveralChains(PluginHostsTest):
    def start_first_chain(self):
        template = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", template)
        for file in PACKAGES.glob("conductor[dc]*.deb"):
            shutil.copy(file, template / "srv")
        run("chroot", template, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd dbus nodejs /srv/*.deb")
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

    def add_chain(self, name, prefix, offset, create, **more):
        hosts, nodes = self.hosts, []
        peers = ",".join(f"{prefix}-{number}=http://{host.ip}:{8600 + offset}" for number, host in enumerate(hosts.all, 1))
        flags = [flag for flag in hosts.node_flags if not flag.startswith(("--journal", "--genesis-seed"))]
        for number, (host, member) in enumerate(zip(hosts.all, self.members, strict=True), 1):
            node = self.enterContext(subprocess.Popen([BIN / "simnode", f"--conductor=http://{host.ip}:{8600 + offset}", f"--name={prefix}-{number}",
                                                       f"--salt={number}", f"--genesis-seed={offset}", *flags], stdout=subprocess.PIPE, text=True))
            self.addCleanup(node.kill)
            nodes.append(urls := dict(re.findall(r"(\w+)=(\S+)", node.stdout.readline())))
            (member.root / "srv/rollup.json").write_text(json.dumps(rpc(urls["cl"], "optimism_rollupConfig")))
            member.shell(f"{create}conductorctl profile create {prefix} /srv/rollup.json")
            own = {"NETWORK": prefix, "RAFT_SERVER_ID": f"{prefix}-{number}", "CONSENSUS_ADVERTISED": f"{host.ip}:{9000 + offset}",
                   "CONSENSUS_PORT": 9000 + offset, "PEERS_RPC": peers, "RPC_PORT": 8600 + offset, "METRICS_PORT": 7400 + offset,
                   "NODE_RPC": urls["cl"], "EXECUTION_RPC": urls["el"], **more}
            file = member.root / f"etc/conductord/{name}/conductord.env"
            file.write_text(file.read_text().split("# ---- Only")[0].replace("#OP_", "OP_") + "".join(f"OP_CONDUCTOR_{k}={v}\n" for k, v in own.items()))
        for urls in nodes:
            rpc(urls["control"], "sim_peers", [other["control"] for other in nodes if other is not urls])
        check, enable, bootstrap = START.replace("acme", name).splitlines()
        self.on_all(f"{check}; {enable}")
        self.assertIn(f"Network: {prefix}\nDone", self.members[0].shell(f"CONDUCTORCTL_RPC={hosts[1].url} {bootstrap}"))
        return nodes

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

    def install_locks(self, command, folder, prefix):
        """Follows what `secure init` prints."""
        first = self.members[0]
        steps = "\n".join(re.findall(r"^  sudo (.*)", first.shell(f"cd /srv; {command}"), re.M)).replace("sudo ", "")
        for number, member in enumerate(self.members, 1):
            shutil.copytree(first.root / f"srv/{folder}/hosts/{prefix}-{number}", member.root / "srv/new", dirs_exist_ok=True)
            member.shell(f"cd /srv/new\n{steps}")

    def secure(self, name, prefix, nodes, port):
        self.install_locks(SECURE.replace("acme-locks", f"{prefix}-locks").replace("--network acme", f"--network {name}"), f"{prefix}-locks", prefix)
        token = (self.members[0].root / f"srv/{prefix}-locks/tokens/node").read_text().strip()
        for host, urls in zip(self.hosts.all, nodes, strict=True):
            rpc(urls["control"], "sim_conductor", f"http://node:{token}@{host.ip}:{port}")
        self.on_all(f"sed -i s/warn/enforce/ /etc/conductord/{name}/conf.d/security.toml; systemctl reload conductord@{name}")
        self.assertIn("enforce", self.members[0].shell(f"conductorctl --network {name} config | grep auth.mode"))

    def refusal(self, script):
        return self.members[0].shell(f"if {script} 2>&1; then exit 1; fi")

    def give_the_old_instance_its_user(self):
        first, create = self.members[0], f"conductorctl instance create {LONG}"
        self.assertIn(create, self.refusal(f"conductorctl --network {LONG} doctor"))
        self.assertIn("is running", self.refusal(create))
        drain, stop, _, start, undrain = OWN_USER.replace("acme", LONG).splitlines()
        ca = f"/etc/conductord/{LONG}/security/ca.pem"
        move_ca = f"sed -i 's|%s|%s|' /etc/conductord/{LONG}/conf.d/security.toml"
        first.shell(f"{drain}; {stop}; cp -p {ca} /etc/conductord/ca.pem; " + move_ca % (ca, "/etc/conductord/ca.pem"))
        self.assertIn("/etc/conductord/ca.pem", self.refusal(create))
        first.shell(f"{start}; systemctl reload conductord@{LONG}; {undrain}; " + move_ca % ("/etc/conductord/ca.pem", ca))
        self.on_all(OWN_USER.replace("acme", LONG))
        self.assertIn("Nothing to do", first.shell(create))
        self.assertNotIn(create, first.shell(f"conductorctl --network {LONG} doctor || true"))

    def assert_chains_are_apart(self):
        first = self.members[0]
        (first.root / "usr/local/bin/probe").write_text(PROBE)
        (first.root / "usr/local/bin/probe").chmod(0o755)
        chains = {"conductord": ("/etc/conductord", "/var/lib/conductord/seq-1"),
                  "conductord@acme": ("/etc/conductord/acme", "/var/lib/conductord/acme/acme-1"),
                  f"conductord@{LONG}": (f"/etc/conductord/{LONG}", "/mnt/raft/bolt-1")}
        processes = {unit: first.shell(f"systemctl show -P MainPID {unit}").strip() for unit in chains}
        for unit, process in processes.items():
            user = first.shell(f"systemctl show -P User {unit}").strip()
            for other, (configuration, data) in chains.items():
                found = first.shell(f"nsenter -t {process} -m setpriv --reuid {user} --regid {user} --init-groups "
                                    f"/usr/local/bin/probe {configuration} {data} {processes[other]}")
                self.assertEqual(found == "probed\n", unit != other, f"{unit} on {other}: {found}")

    def check_names_mistakes(self):
        first, typo = self.members[0], self.members[0].root / "etc/conductord/acme/conf.d/typo.toml"
        self.assertIn("No chain has a problem", first.shell("conductorctl check --all-networks"))
        typo.write_text("[tls]\nmoed = 'off'\n")
        self.assertIn("moed", self.refusal("conductorctl --network acme check"))
        typo.write_text("")
        typo.chmod(0o600)
        self.assertIn("chgrp -R conductord-acme", self.refusal("conductorctl --network acme check"))
        typo.unlink()
        first.shell("conductorctl instance create copy; sed 's|conductord/acme|conductord/copy|' /etc/conductord/acme/conductord.env > /etc/conductord/copy/conductord.env")
        found = self.refusal("conductorctl --network copy check")
        self.assertRegex(found, r"(?s)consensus.port has port 9008, which conductord@acme .*node.rpc has port")
        self.assertIn("--yes", self.refusal("conductorctl instance remove copy"))
        first.shell("conductorctl instance remove copy --yes; test -e /etc/conductord/networks.d/acme.toml")

    def use_the_offline_commands(self):
        first = self.members[0]
        (first.root / "etc/conductord/acme/conf.d/script.toml").write_text(SCRIPT)
        first.shell("systemctl reload conductord@acme")
        health = "conductorctl --network acme health acme-1 | grep script || true"
        eventually(lambda: re.search("healthy|crash|signal", first.shell(health)))
        self.assertRegex(first.shell(health), r"script .* healthy ")
        self.assertIn("user conductord-acme", first.shell("conductorctl --network acme plugin try script 2>&1"))
        self.assertIn("conductord@acme[", first.shell("journalctl -u conductord@acme"))

        first.shell("conductorctl --network acme drain; systemctl stop conductord@acme")
        self.assertRegex(first.shell("conductorctl status || true"), r"(?s)Other chains on this host have problems.*\nacme ")
        self.assertIn("conductord@acme is stopped", first.shell("conductorctl drain --all-networks --dry-run 2>&1"))
        self.assertIn("Dry run", first.shell("conductorctl --network acme revert --dry-run"))
        self.assertRegex(self.refusal("conductorctl --network acme recover --dry-run"), "still respond: acme-2")
        first.shell("systemctl start conductord@acme; conductorctl --network acme undrain")

    def reboot_a_drained_host(self):
        member = self.members[2]
        drain, _, undrain = DRAIN_HOST.splitlines()
        member.shell(f"conductorctl --network acme drain; conductorctl --network acme undrain; conductorctl --network acme pause; {drain}; {drain}")
        member.close()
        member.boot()
        member.shell(f"until systemctl is-active multi-user.target; do sleep 0.2; done; {undrain}")
        rows = json.loads(member.shell("conductorctl status --all-networks -o json || true"))["networks"]
        self.assertEqual({row["name"]: [(one["id"], one["drained"]) for one in row["status"]["members"] if one["paused"]] for row in rows},
                         {"first": [], "acme": [("acme-3", False)], LONG: []})
        member.shell("conductorctl --network acme resume")

    def test_nothing_that_is_done_to_one_chain_costs_another_a_block(self):
        self.start_first_chain()
        first = self.members[0]
        processes = self.on_all("systemctl show -P MainPID conductord")
        times, elections = self.watch_blocks(), self.on_all("journalctl -u conductord | grep -c leader_gained || true")
        self.install_locks("conductorctl secure init locks", "locks", "seq")
        self.secure("acme", "acme", self.add_chain("acme", "acme", 8, CREATE), 8608)
        self.secure(LONG, "bolt", self.add_chain(LONG, "bolt", 9, CREATE_OLD, RAFT_STORAGE_DIR="/mnt/raft"), 8609)
        self.assertNotIn("enforce", first.shell("conductorctl config | grep auth.mode"))
        for member in self.members:
            self.assertIn("systemctl restart conductord@acme\n", member.shell("dpkg -i /srv/*.deb"))
        self.give_the_old_instance_its_user()
        self.assert_chains_are_apart()
        self.check_names_mistakes()
        self.use_the_offline_commands()

        first.shell("cd /srv; rm acme-locks/tokens/batcher acme-locks/hosts/*/auth")
        self.install_locks("conductorctl secure init acme-locks", "acme-locks", "acme")
        first.shell("cmp /srv/acme-locks/hosts/acme-1/auth /etc/conductord/acme/security/auth; cmp /srv/locks/hosts/seq-1/auth /etc/conductord/security/auth")
        self.assertEqual(self.on_all("systemctl show -P MainPID conductord"), processes)
        self.assertEqual(self.on_all("journalctl -u conductord | grep -c leader_gained || true"), elections)

        self.reboot_a_drained_host()
        self.assertIn("is running", self.refusal(f"conductorctl instance remove {LONG} --yes"))
        self.on_all(REMOVE.replace("acme", LONG).strip() + " --yes; systemctl reload conductord conductord@acme")
        self.assertEqual(first.shell("find /etc /var/lib/conductord /mnt -iname '*bolt*'; grep -i bolt /etc/passwd /etc/group || true"), "")
        self.assert_one_growing_chain()
        self.assertLess(max(later - earlier for earlier, later in zip(times, times[1:], strict=False)), 4)

        first.shell("systemctl stop conductord; systemctl reload conductord@acme; systemctl start conductord; conductorctl --network acme plugin try script")
        rpm = next(PACKAGES.glob("*/conductord-[0-9]*.rpm"))
        before_removal = subprocess.check_output(["rpm", "-qp", "--queryformat", "%{PREUN}", rpm], text=True)
        state = "systemctl show -P ActiveState conductord@acme; ls /etc/systemd/system/multi-user.target.wants | grep -c conductord || true"
        self.assertEqual(first.shell(f"set -- 0\n{before_removal}\n{state}"), "inactive\n0\n")
        first.shell("systemctl enable --now conductord@acme; apt-get purge -y conductord")
        self.assertEqual(first.shell(f"{state}; grep -lsx conductord /proc/*/comm || true; find /etc/systemd -name 'conductord*'; ls /etc/conductord/acme"), "inactive\n0\nconf.d\nsecurity\n")


if __name__ == "__main__":
    unittest.main()
