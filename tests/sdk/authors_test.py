"""What the author and the operator of a plugin learn before production does: trials, missing libraries, and two networks."""
import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import ENVIRONMENT, PRODUCT, eventually, run_tool
from rig.outside import build_plugins
from rig.plugin_hosts import NETWORK_FILES, TUTORIALS, PluginHostsTest, balance
from rig.servers import Server

STUCK = '[[health]]\nname = "mine"\nplugin = "org.example.stuck"\ninterval = "100ms"\nrole = "{role}"\noptions = {{ {options} }}\n'


class Authors(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-authors-")))
        for name in ("wallet", "role_file"):
            (folder / f"{name}.cpp").write_text(TUTORIALS[name][0])
        cls.built = build_plugins(folder, own=["forgetful.cpp", folder / "wallet.cpp", folder / "role_file.cpp"])

    def check_config(self, host):
        return subprocess.run([PRODUCT / "conductord", "--check-config"], env=ENVIRONMENT | host.variables, capture_output=True, text=True,
                              timeout=60, check=False)

    def missing(self, host):
        return [found["text"] for found in json.loads(host.ctl("status -o json", None).stdout)["problems"] if found["code"] == "plugin_missing"]

    def test_a_trial_repeats_a_check_with_the_variables_of_the_service(self):
        host = self.prepare(1)[1]
        self.install(self.built / "forgetful.so")
        (host.folder / "conf.d/mine.toml").write_text(STUCK.format(role="gate", options='key = { env = "ACME_KEY" }'))
        host.variables |= {"ACME_KEY": "c2Vj+cmV0/a2V5==", "ACME_ERROR": "?apikey=c2Vj%2BcmV0%2Fa2V5%3D%3D&", "KONA_NODE_P2P_PRIV_RAW": "0x1234"}
        host.set()
        host.ctl("plugin try mine")
        rows = self.assert_shape("plugin try", host.ctl("plugin try mine --repeat 3 -o json", 3))["checks"]
        self.assertEqual([(row["verdict"], row["detail"]) for row in rows], [("healthy", None)] * 2 + [("unhealthy", "?apikey=***& unset")])
        self.assert_prints(host.ctl("plugin try mine --repeat 0", 2), "--repeat")
        self.assert_prints(host.ctl("plugin try mine --rehearse", 2), "is for a driver")
        self.assert_prints(host.ctl(f"plugin try mine --set key={host.folder}/absent", 1), "absent cannot be read: no such file")
        self.assert_prints(host.ctl(f"plugin try mine --set key={host.folder}", 1), "cannot be read: is a directory")

    def test_validate_refuses_the_profiles_that_the_daemon_refuses(self):
        rows = json.loads(run_tool(f"plugin validate {self.built}/forgetful.so -o json", 1).stdout)["checks"]
        failed = {row["plugin"]: row["detail"] for row in rows if row["result"] != "ok"}
        self.assertEqual(list(failed), ["org.example.inventory", "org.example.hollow"])
        host = self.prepare(1)[1]
        self.install(self.built / "forgetful.so")
        for plugin, reason in failed.items():
            host.set(NETWORK="ours", PLUGINS_PROFILES=plugin)
            self.assertIn(reason.replace('"', '\\"'), host.start(refused=True))

    def test_a_member_starts_without_the_library_of_advice_or_of_an_observer(self):
        host = self.alone()
        for name in ("wallet", "role_file"):
            self.install(self.built / f"{name}.so")
        tables = TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", Server(self, balance(25)).url) + TUTORIALS["role_file"][1]
        self.reload(host, tables)
        self.assertEqual(self.missing(host), [])
        eventually(lambda: host.metric('plugin_wallet_ether{plugin="wallet"}') == 25)
        for library in self.libraries.iterdir():
            library.unlink()
        eventually(lambda: "would lack a plugin after its next start" in str(self.missing(host)))
        checked = self.check_config(host)
        self.assertEqual((checked.returncode, "is not installed" in checked.stdout), (1, True))

        host.stop()
        host.start()
        self.await_block_from(host)
        self.assertRegex(" ".join(self.missing(host)), "runs without a plugin.*org.example.role-file.*org.example.wallet")
        eventually(lambda: 'instance_failing{plugin="wallet"} 1' in self.metrics(host))
        self.reload(host, tables + '[[health]]\nname = "typo"\nplugin = "org.example.walet"\nrole = "advice"\n', "event=reload_refused")
        self.install(self.built / "wallet.so")
        self.assertIn("added=wallet", self.reload(host, tables))
        self.assertEqual(len(self.missing(host)), 1)

    def test_status_warns_as_soon_as_a_gate_would_prevent_the_start(self):
        host = self.alone()
        self.install(self.built / "wallet.so")
        self.reload(host, TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", Server(self, balance(25)).url).replace('"advice"', '"gate"'))
        for harm, cause in ((Path.unlink, "is not installed"), (lambda file: file.chmod(0o666), "is not trusted")):
            harm(self.libraries / "wallet.so")
            eventually(lambda cause=cause: re.search(f"would fail at its next start.*{cause}", str(self.missing(host))))
            self.install(self.built / "wallet.so")
            eventually(lambda: not self.missing(host))
        (self.libraries / "wallet.so").unlink()
        host.stop()
        self.assertIn("is not installed", host.start(refused=True))

    def test_a_packaged_plugin_is_not_called_bundled(self):
        (self.work / "bin").mkdir()
        (folder := self.work / "lib/conductord/plugins").mkdir(parents=True)
        shutil.copy(self.built / "wallet.so", folder)
        listed = subprocess.run([shutil.copy(PRODUCT / "conductorctl", self.work / "bin"), "plugin", "list", "--rpc", f"http://127.0.0.1:{self.port()}"],
                                env=ENVIRONMENT, capture_output=True, text=True, timeout=60, check=True).stdout
        self.assertRegex(listed, f"org.example.wallet .* {folder} ")

    def test_a_library_that_another_with_its_id_hides_is_named(self):
        host = self.alone()
        first, second = (shutil.copy(self.built / "wallet.so", self.libraries / name) for name in ("first.so", "second.so"))
        self.reload(host, TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", Server(self, balance(25)).url))
        self.assertRegex(host.log(), f"{second}.*event=plugin_hidden")
        self.assertEqual(host.ctl("plugin list").stdout.count(f"hidden by {first}"), 1)
        self.assertIn(f"{second} is hidden by {first}", host.ctl("plugin try wallet").text)
        second.unlink()
        second.symlink_to(first)
        self.assertNotIn("hidden", host.ctl("plugin list").text + host.ctl("plugin try wallet").text)

    def test_the_packaged_chat_example_posts_only_problems(self):
        host, chat = self.alone(), Server(self)
        example = (ROOT / "packaging/etc/conductord.toml").read_text().split("when it ends.\n")[1]
        self.reload(host, re.sub("(?m)^#", "", example).replace("https://chat.example.org", chat.url))
        host.ctl("pause --force")
        eventually(chat.accepted)
        self.assertEqual({post["kind"] for post in chat.accepted()}, {"problem_began"})

    def test_the_files_of_the_manual_give_two_networks_their_own_checks(self):
        hosts, l1 = self.prepare(2), Server(self, balance(5))
        self.install(self.built / "wallet.so")
        for host, network in zip(hosts.all, ("mainnet", "testnet"), strict=True):
            for name, text in NETWORK_FILES.items():
                (host.folder / name).write_text(re.sub(r"http://\S+8545", l1.url, host.localize(text)))
            (host.folder / "conductord.toml").rename(host.folder / "conf.d/trust.toml")
            self.use_first_block_only(host)
            host.set(CONFIG=f"{host.folder}/{network}.toml", PEERS_RPC="")
            host.start()
        mainnet, testnet = hosts.all
        eventually(lambda: (self.check(mainnet, "wallet")["verdict"], self.check(testnet, "wallet")["verdict"]) == ("unhealthy", "healthy"))
        self.assertEqual([sorted(set(self.instances(host)) & {"data-disk", "el-peers"}) for host in hosts.all], [["data-disk", "el-peers"], ["data-disk"]])
        self.assertEqual([host.call("conductor_status")["settings"]["healthcheck.unsafe-interval"] for host in hosts.all], ["12s", "30s"])


if __name__ == "__main__":
    unittest.main()
