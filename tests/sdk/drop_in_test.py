"""Checks and observers come and go on running clusters. Sources and settings are taken from the manual as they stand."""
# ctest: COST 100
import html
import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import BIN, ROOT, fetch, local, reserve_port
from rig.hosts import eventually, run_tool
from rig.outside import build_plugins
from rig.plugin_hosts import CHAT, FIRST_BLOCK, TUTORIALS, PluginHostsTest, balance, webhook
from rig.servers import Server

PROFILE = (ROOT / "config/our-chain.toml").read_text()
SAMPLES = BIN.parent / "tests/unit/plugin/libraries"
NASTY = "\"; $(touch pwned) `id` \\ </b> \u00fc --help <!channel> @all [x](https://www.example.org) &"


class DropIn(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-drop-in-")))
        for name, (source, _) in TUTORIALS.items():
            (folder / f"{name}.cpp").write_text(source)
        cls.built = build_plugins(folder, own=[*folder.glob("*.cpp"), "stuck_observer.cpp"])

    def test_a_check_and_a_webhook_come_and_go_without_an_empty_slot(self):
        hosts = self.prepare(3, block_ms=2000, patient=False).bootstrap()
        l1, chat = Server(self, balance(25)), Server(self)
        self.expect_steady(elections=None, gap_s=4)
        wallet = TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", l1.url)
        self.install(self.built / "wallet.so")
        (hosts[1].folder / "conf.d/drop-in.toml").write_text(wallet.split("[[health]]")[0])
        trial = "plugin try org.example.wallet --set address=0x01 --set min_ether="
        self.assert_prints(hosts[1].ctl(trial + "24.9"), "healthy")
        self.assert_prints(hosts[1].ctl(trial + "25.1", 3), "unhealthy", "wallet.low: 25.000000 ether left")
        self.assert_prints(hosts[1].ctl(trial + "1 --set l1=node", 1), "no result", "eth_getBalance")
        self.assert_prints(hosts[1].ctl(trial + "1 --set adress=1", 1), 'did you mean "address"?')

        for host in hosts.all:
            self.reload(host, wallet + CHAT.replace("https://chat.example.org", chat.url), "added=wallet,chat")
            eventually(lambda host=host: self.check(host, "wallet")["verdict"] == "healthy")
        l1.answer = balance(2)
        eventually(lambda: self.check(hosts[1], "wallet")["verdict"] == "unhealthy")  # another member can notice it first
        self.assertIn("wallet fails on seq-1", self.problem(hosts[1], "advice_failing")["text"])
        eventually(lambda: "2.000000 ether left" in fetch(hosts[2].url, "/status"))
        follower = hosts[3].launch_tool("log --follow --last 1 -o json", stdout=subprocess.PIPE, text=True)
        self.enterContext(follower.stdout).readline()

        killed = hosts.leader()
        killed.kill()
        told, = eventually(lambda: [post for post in chat.accepted() if "code" not in post])
        leader = hosts.leader()
        self.assertEqual((told["kind"], told["member"], told["planned"]), ("elected", leader.id, False))
        self.assertEqual(told["text"], f"{leader.id} was elected: took over from {killed.id}")
        self.assertEqual(next(event for event in map(json.loads, follower.stdout) if event["kind"] == "sequencer_started")["member"], leader.id)
        killed.start()
        for host in hosts.all:
            self.reload(host, "", "removed=wallet,chat")
            self.assertFalse({"wallet", "chat"} & set(self.instances(host)))
            eventually(lambda host=host: 'health_check_ok{check="wallet"}' not in self.metrics(host))
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)

    def test_a_new_gate_moves_no_leadership_before_its_first_result(self):
        hosts = self.prepare(3).bootstrap()
        l1, leader = Server(self, b"nonsense\r\n\r\n"), hosts.leader()
        self.install(self.built / "wallet.so")
        self.reload(leader, TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", l1.url).replace('"advice"', '"gate"'))
        self.assertIn("no result: ", self.problem(leader, "advice_failing")["text"])
        broken = self.check(leader, "wallet")
        self.assertEqual((broken["verdict"], leader.call("conductor_sequencerHealthy")), ("unhealthy", True))
        self.assertIn(broken["error"], leader.ctl("health").stdout)
        self.assertAlmostEqual(broken["errorSinceUnixMs"], broken["sinceUnixMs"], delta=2)
        self.assertRegex(leader.ctl("doctor", None).stdout, "list of checks differs: .*org.example.wallet")
        l1.answer = balance(0)
        self.await_block_from(*(host for host in hosts.all if host is not leader))

    def test_a_library_that_fails_leaves_everything_as_it_was(self):
        host, chat = self.alone(CONDUCTOR_TEST_CRASH="1"), Server(self)
        self.reload(host, webhook("chat", chat.url))
        before = set(self.instances(host))
        for library, plugin, options, error in (
                ("crash-in-constructor", "unborn", "", "crashed in its constructors"), ("hangs-in-describe", "raw.hangs_in_describe", "", "hung"),
                ("misses-symbol", "raw.misses_symbol", "", "undefined symbol"), ("sample", "sample", 'mode = "throw-in-start"', "cannot be started")):
            self.install(SAMPLES / f"{library}.so", "new.so")
            table = f'[[health]]\nname = "new"\nplugin = "org.example.{plugin}"\noptions = {{ {options} }}\n'
            self.assertIn(error, self.reload(host, table + webhook("other", chat.url) + '[endpoints.chat]\nurl = "http://127.0.0.1:1"\n',
                                             "event=reload_refused"))
            self.assertEqual(set(self.instances(host)), before)
        host.call("conductor_pause")
        self.assertEqual([event["kind"] for event in eventually(chat.accepted)], ["paused"])
        self.assertFalse((host.folder / "data/plugin-crashes").exists())

        self.install(self.built / "wallet.so", "new.so")
        (self.libraries / "new.so").chmod(0o666)
        wallet = TUTORIALS["wallet"][1].replace("http://l1.example.org:8545", Server(self, balance(25)).url)
        self.reload(host, wallet, "is not trusted")
        (self.libraries / "new.so").chmod(0o644)
        self.reload(host, wallet, "added=wallet removed=chat")
        eventually(lambda: self.check(host, "wallet")["verdict"] == "healthy")
        self.assert_one_growing_chain()

    def test_a_webhook_gets_every_event_in_order_once_its_server_works(self):
        host, port = self.alone(), reserve_port(self.enterContext)
        self.reload(host, webhook("chat", local(port) + "/hooks/SECRET-PATH", 'timeout = "300ms"'))
        for reason in ("one", "two"):
            host.call("conductor_pause", {"reason": reason})
            host.call("conductor_resume")
        eventually(lambda: re.search("waiting events: 4.*refused", self.instances(host)["chat"]))
        chat = Server(self, None, port)
        for answer in (b"\x00 nonsense\r\n\r\n", 503, 200):
            count = len(chat.requests)
            eventually(lambda count=count: len(chat.requests) > count)
            chat.answer = answer
        eventually(lambda: len(chat.accepted()) == 4)
        self.assertEqual([(event["kind"], event["reason"]) for event in chat.accepted()],
                         [("paused", "one"), ("resumed", ""), ("paused", "two"), ("resumed", "")])
        self.assertEqual(self.lost(host, "chat"), 0)
        chat.answer = 404
        host.call("conductor_pause")
        eventually(lambda: self.lost(host, "chat") == 1)
        self.assertNotIn("SECRET-PATH", host.log() + host.ctl("plugin list").text + host.ctl("config").text)

        other = Server(self)
        self.reload(host, webhook("chat", other.url, 'timeout = "300ms"'), "applied=endpoints.chat")
        host.call("conductor_resume")
        eventually(other.accepted)

    def test_text_stays_text(self):
        host, chat = self.alone(), Server(self)
        script, record = self.hosts.folder / "hook", self.hosts.folder / "arguments"
        script.write_text(f'#!/bin/sh\n[ -e {record}.once ] || {{ touch {record}.once; exit 75; }}\nprintf "%s\\n" "$@" > {record}.new\nmv {record}.new {record}\n')
        script.chmod(0o755)
        self.reload(host, webhook("chat", chat.url) + f'[[observers]]\nname = "hook"\nplugin = "io.conductord.program"\n'
                    f'options = {{ command = ["{script}", "own"], events = ["paused"] }}\n')
        host.call("conductor_pause", {"reason": NASTY})
        told, = eventually(chat.accepted)
        self.assertEqual(told["reason"], NASTY)
        self.assertNotRegex(told["text"], r"[<>]|@all|://|\]\(|www\.")
        shown = html.unescape(told["text"]).replace("\u200b", "")
        self.assertEqual(shown, f"seq-1 was paused: {NASTY} (by {told['by']})")
        own, kind, line, document = eventually(lambda: record.exists() and record.read_text().splitlines())
        self.assertEqual((own, kind, line, json.loads(document)), ("own", "paused", shown, told))

    def test_observers_that_hang_lose_events_and_delay_nothing(self):
        hosts = self.prepare(3, block_ms=2000, patient=False).bootstrap()
        self.install(self.built / "stuck_observer.so")
        silent, steady = Server(self, None), self.expect_steady(elections=None, gap_s=4)
        for host in hosts.all:
            self.reload(host, webhook("chat", silent.url) + '[[observers]]\nname = "stuck"\nplugin = "org.example.stuck"\n')
        leader = hosts.leader()
        standby = next(host for host in hosts.all if host is not leader)
        for _ in range(150):
            standby.call("conductor_pause")
            standby.call("conductor_resume")
        eventually(lambda: min(self.lost(standby, "chat"), self.lost(standby, "stuck")) >= 300 - 256)
        leader.kill()
        self.await_block_from(*(host for host in hosts.all if host is not leader))
        self.reload(standby, "", "removed=chat,stuck")
        leader.start()
        steady.end()
        for host in hosts.all:
            host.stop()

    def test_a_cluster_runs_with_the_values_of_its_own_profile(self):
        networks = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (networks / "our-chain.toml").write_text(PROFILE.replace("= 20", "= 30") + 'control.block-timeout = "6s"\n')
        hosts = self.prepare(3, f'plugins.profiles = [{{ plugin = "io.conductord.profile-files", options = {{ directory = "{networks}" }} }}]\n',
                             NETWORK=FIRST_BLOCK["OP_CONDUCTOR_NETWORK"])
        for host in hosts.all:
            self.use_first_block_only(host)
        hosts[3].set(HEALTHCHECK_MIN_PEER_COUNT="2")
        hosts.bootstrap(borrowed_name=True)
        self.assertRegex(hosts[3].log(), "option=OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT profile=1 event=profile_overridden")
        self.assertNotIn("profile_overridden", hosts[1].log())
        self.reload(hosts[2], 'raft.snapshot-interval = "3m"\nhealthcheck.safe-interval = 77\n')
        options, everyone = self.options(hosts[1]), ["seq-1", "seq-2", "seq-3"]
        for row in (("healthcheck.unsafe-interval", "30", "profile", None, False, None, everyone),
                    ("control.block-timeout", "6s", "profile", None, False, None, everyone),
                    ("healthcheck.min-peer-count", "2", "variable", "1", True, None, ["seq-3"]),
                    ("healthcheck.safe-interval", "77", "file", None, True, None, ["seq-2"]),
                    ("raft.snapshot-interval", "2m0s", "default", None, False, "3m0s", ["seq-2"])):
            self.assertIn(row, [option for option in options if option[0] == row[0]])
        self.assert_prints(hosts[1].ctl("config"), "(overrides the profile's 1; differs)", "(3m0s after a restart)")
        self.assert_prints(hosts[1].ctl("status", 3), "Network: our-chain")
        eventually(lambda: "Network our-chain" in fetch(hosts[1].url, "/status"))

    def test_the_driver_the_profile_and_the_observer_of_the_tutorials_run_a_cluster(self):
        hosts = self.prepare(3)
        for name in TUTORIALS:
            self.install(self.built / f"{name}.so")
            run_tool(f"plugin validate {self.libraries}/{name}.so")
        for host in hosts.all:
            self.use_first_block_only(host)
            for name in ("fleet", "small_driver", "role_file"):
                (host.folder / f"conf.d/{name}.toml").write_text(host.localize(TUTORIALS[name][1]))
        hosts.bootstrap()
        self.assertIn(("healthcheck.unsafe-interval", "30", "profile"), [option[:3] for option in self.options(hosts[1])])
        self.assertIn("org.example.small-driver", hosts[1].ctl("plugin list").stdout)
        hosts[1].ctl("transfer --to seq-3")
        for number, role in ((1, "follower"), (3, "leader")):
            eventually(lambda number=number, role=role: (hosts[number].folder / "data/role").read_text().startswith(role))
        hosts[3].crash()
        self.await_block_from(hosts[1], hosts[2])
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
