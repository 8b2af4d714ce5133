"""systemd_test.py DIRECTORY: three containers with real systemd and the debs get checks with bugs, and their corrections.

It needs root and systemd-nspawn. The nodes and the chat run outside the containers, in the test's private network.
"""
# ctest: STAGE packages
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from rig.containers import PLAIN, Container
from rig.harness import ROOT, rpc
from rig.hosts import eventually
from rig.languages import GO, RUST, l1_block, l1_tables
from rig.outside import run
from rig.plugin_hosts import CHAT, PluginHostsTest, build_faulty, faulty
from rig.rest_node import DRIVER, RestNode
from rig.servers import Server

PACKAGES = Path(sys.argv.pop(1)).resolve()
LIBRARY = "/usr/local/lib/conductord/plugins/mine.so"


class UnderSystemd(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.template = root = folder / "root"
        run(ROOT / "tests/packaging/bare-debian", "12", root)
        for file in (*PACKAGES.glob("conductor[dc]*.deb"), *build_faulty(folder).iterdir()):
            shutil.copy(file, root / "srv")
        run("chroot", root, *PLAIN, "sh", "-ec", "apt-get update; apt-get install -y --no-install-recommends systemd /srv/*.deb")
        cls.write_checks(folder / "author")

    @classmethod
    def write_checks(cls, root):
        """An author's machine has Debian's compilers, the packages, and this host's Go and Rust. The members get the libraries in /srv."""
        run("cp", "-a", cls.template, root)
        shutil.copy(next(PACKAGES.glob("conductor-sdk*.deb")), root / "srv")
        for name, command in (("go", "go env GOROOT"), ("rust", "rustc --print sysroot")):
            toolchain = subprocess.check_output(command.split(), text=True).strip()
            run("cp", "-a", "--no-target-directory", Path(toolchain).resolve(), root / "opt" / name)
        inside = ["unshare", "--mount", "--pid", "--fork", f"--root={root}", "--mount-proc", *PLAIN, "HOME=/root",
                  "PATH=/opt/go/bin:/opt/rust/bin:/usr/sbin:/usr/bin", "CC=gcc", "CGO_ENABLED=1", "bash", "-ec"]
        run(*inside, "apt-get install -y --no-install-recommends g++ make cmake /srv/conductor-sdk*.deb")
        for language in (GO, RUST):
            for name, commands in ((language.name, language.commands()), (f"{language.name}-bugs", language.commands_with_bugs())):
                run(*inside, f"mkdir /srv/{name}; cd /srv/{name}\n{commands}")
                shutil.copy(root / "srv" / name / language.library, cls.template / f"srv/{name}.so")
        page = (ROOT / "sdk/README.md").read_text().split("\n## Package it\n")[1]
        of_source, of_library = re.findall(r"```cmake\n(.*?)```", page, re.S)[:2]
        shutil.copytree(root / "usr/share/conductor-sdk/examples", root / "srv/driver")
        (root / "srv/driver/CMakeLists.txt").write_text(of_source.replace("wallet.cpp", "rest_driver.cpp").replace("wallet", "rest"))
        (root / "srv/Go/CMakeLists.txt").write_text(of_library.replace("l1-age.so", "l1-age.so CONFIG l1.toml"))
        (root / "srv/Go/l1.toml").write_text(l1_tables(GO.plugin, "http://127.0.0.1:9", "advice"))
        (cls.template / "srv/own").mkdir()
        for name in ("driver", "Go"):
            run(*inside, f"cd /srv/{name}\n" + re.search(r"```shell\n(.*?)```", page, re.S)[1])
            shutil.copy(next(root.glob(f"srv/{name}/build/*.deb")), cls.template / f"srv/own/{name}.deb")
        shutil.rmtree(root)

    def start_members(self):
        """Takes the README's steps, for a chain that has no built-in profile."""
        commands = re.findall(r"^sudo ((?:conductorctl|systemctl) [^#\n]*)", (ROOT / "README.md").read_text(), re.M)
        create, enable, bootstrap = (next(line for line in commands if word in line) for word in ("profile create", "enable", "bootstrap"))
        hosts = self.make_hosts(block_ms=2000, network=True, patient=False)
        members = []
        for host in hosts.all:
            members.append(member := Container(host, self.template))
            self.addCleanup(member.close)
            self.use_first_block_only(host)
            host.set(NETWORK="our-chain", RAFT_STORAGE_DIR="/var/lib/conductord")
            (member.root / "srv/rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig"), indent=2))
            shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
            member.shell(f"until systemctl is-active multi-user.target; do sleep 0.2; done; cd /srv; {create}; {enable}")
        members[0].shell(bootstrap)
        return hosts, members

    def test_the_steps_of_the_readme_give_a_producing_cluster_without_a_typed_limit(self):
        hosts, members = self.start_members()
        self.assertNotIn("HEALTHCHECK", hosts[1].env_file.read_text())
        self.assert_one_growing_chain()
        self.assertRegex(members[0].shell("conductorctl config"), r"healthcheck.unsafe-interval +all +profile +12 +\(from the block time 2s")
        self.assertIn("survives the loss of 1", members[1].shell("conductorctl status"))
        rpm = next(PACKAGES.glob("*/conductord-[0-9]*.rpm"))
        before_removal = subprocess.check_output(["rpm", "-qp", "--queryformat", "%{PREUN}", rpm], text=True)
        for remaining, state in ((1, "enabled"), (0, "disabled")):
            self.assertEqual(members[2].shell(f"set -- {remaining}\n{before_removal}\nsystemctl is-enabled conductord || true"), state + "\n")

    def test_a_packaged_driver_runs_a_rest_node_and_removed_advice_prevents_no_boot(self):
        hosts = self.make_hosts(block_ms=1000, network=True, patient=False)
        booted = "until systemctl is-active multi-user.target; do sleep 0.2; done"
        members = []
        for host in hosts.all:
            members.append(member := Container(host, self.template))
            self.addCleanup(member.close)
            for name in ("NODE_RPC", "EXECUTION_RPC", "HEALTHCHECK_MIN_PEER_COUNT"):
                del host.variables[f"OP_CONDUCTOR_{name}"]
            host.set(RAFT_STORAGE_DIR="/var/lib/conductord")
            shutil.copyfile(host.env_file, member.root / "etc/conductord/conductord.env")
            (member.root / "etc/conductord/conductord.toml").write_text(DRIVER.format(url=RestNode(self, host, hosts.router.address).url))
            member.shell(f"{booted}; dpkg -i /srv/own/driver.deb; conductorctl plugin try driver")
        self.assertRegex(members[0].shell("conductorctl plugin try driver --rehearse --yes"), "ok +a replayed block arrives")
        for member in members:
            member.shell("systemctl enable --now conductord")
        members[0].shell("conductorctl bootstrap")
        findings = members[0].shell("conductorctl doctor || [ $? = 3 ]")
        self.assertIn("not checked", findings)
        # The daemon cannot tell where the node of this driver calls from.
        self.assertEqual(set(re.findall(r"^\[\d+\] (?:.*, because )?(.*)", findings, re.M)), {"the address of the node is unknown."})
        stalled = hosts.active()[0]
        stalled.sim("stall", True)
        self.await_block_from(*(host for host in hosts.all if host is not stalled))
        stalled.sim("clearFaults")

        for member in members:
            self.assertIn("l1-age", member.shell("dpkg -i /srv/own/Go.deb >&2; systemctl reload conductord; conductorctl health || true"))
            member.shell("cd /etc/conductord/conf.d; echo '# edited' >> l1.toml; apt-get remove -y l1-age; systemctl reload conductord")
            self.assertNotIn("l1-age", member.shell("conductorctl plugin list"))
            member.shell("dpkg -i /srv/own/Go.deb; cd /etc/conductord/conf.d; grep edited l1.toml; mv l1.toml ours.toml; systemctl reload conductord")
            member.shell("apt-get remove -y l1-age")
        self.assertIn("would lack a plugin", self.problem(hosts.laptop, "plugin_missing")["text"])
        for member, host in zip(members, hosts.all, strict=True):
            member.close()
            host.restart_node()
        for member in members:
            member.boot()
            member.shell(booted)
        self.assert_one_growing_chain()
        self.assertIn("runs without a plugin", self.problem(hosts.laptop, "plugin_missing")["text"])

    def test_checks_in_go_and_rust_panic_and_leak_without_an_empty_slot(self):
        hosts, members = self.start_members()
        l1 = Server(self, l1_block(time.time()), address=hosts.router.address)
        self.expect_steady(elections=None, gap_s=4)

        def drop_in(name, plugin):
            for member in members:
                member.shell(f"install -D /srv/{name}.so {LIBRARY}; mkdir -p /etc/conductord/conf.d")
                (member.root / "etc/conductord/conf.d/l1.toml").write_text(l1_tables(plugin, l1.url))
                member.shell("systemctl reload conductord")

        def await_healthy():
            eventually(lambda: all(self.check(host, "l1-age")["verdict"] == "healthy" for host in hosts.all))
            eventually(lambda: all(member.shell("grep -lsx sleep /proc/*/comm | wc -l") == "0\n" for member in members))

        for language in (GO, RUST):
            drop_in(language.name, language.plugin)
            self.assertIn("as user conductord", members[0].shell("conductorctl plugin try l1-age 2>&1"))
            await_healthy()
            drop_in(f"{language.name}-bugs", language.plugin)
            for member in members:
                def journal(member=member, language=language):
                    return member.shell(f"journalctl -u conductord | grep -F {language.plugin} || true")
                eventually(lambda: "its process had more than" in journal())  # their descriptors count too
                self.assertRegex(journal(), rf"panic.*{language.source}:\d+")
            drop_in(language.name, language.plugin)
            await_healthy()
        self.assertEqual([member.shell("systemctl show -P NRestarts conductord") for member in members], ["0\n"] * 3)

    def test_a_null_pointer_and_its_correction_cost_no_block(self):
        hosts, members = self.start_members()
        chat = Server(self, address=hosts.router.address)
        self.expect_steady(elections=None, gap_s=4)

        def told(kind):
            return [post["text"] for post in chat.accepted() if (post["kind"], post.get("code")) == (kind, "plugin_crashed")]

        for member in members:
            member.shell(f"install -D /srv/faulty.so {LIBRARY}; conductorctl plugin try org.example.faulty; mkdir -p /etc/conductord/conf.d")
            (member.root / "etc/conductord/conf.d/mine.toml").write_text(faulty("crash", "gate") + CHAT.replace("https://chat.example.org", chat.url))
            member.shell("systemctl reload conductord")
        eventually(lambda: told("problem_began"))
        for shown in (told("problem_began")[0], members[0].shell("journalctl -u conductord -p warning")):
            self.assertRegex(shown, "org.example.faulty.*segmentation fault")

        members[0].shell("dpkg -i /srv/*.deb")  # replaces the executable of the running daemon
        for member in members:
            member.shell(f"cp /srv/corrected.so {LIBRARY}; systemctl reload conductord")
        eventually(lambda: told("problem_ended"))
        for member in members:
            self.assertRegex(member.shell("conductorctl plugin list"), r"org.example.faulty +health-check +2\.0 .* healthy")
            self.assertEqual(member.shell("systemctl show -P NRestarts conductord; grep -ls conductor-child /proc/*/comm | wc -l"), "0\n1\n")
        print(*(post["text"] for post in chat.accepted()), sep="\n")

        # The unit hides other processes, and the daemon must still see those of its plugins.
        (members[0].root / "etc/conductord/conf.d/mine.toml").write_text(faulty("descriptors"))
        members[0].shell(f"cp /srv/faulty.so {LIBRARY}; systemctl reload conductord")
        self.assertIn("open descriptors", self.problem(hosts.laptop, "plugin_crashed")["text"])


if __name__ == "__main__":
    unittest.main()
