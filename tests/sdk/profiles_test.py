"""Network profile plugins of a third party in conductord and conductorctl (docs/networks.md#profile-plugins)."""
import json
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rig.harness import BIN, SANITIZERS, until
from rig.hosts import HostsTest
from rig.outside import build_plugins

DEVNET, WAYWARD = "org.example.devnet", "org.example.wayward"
LIMITS = ("INTERVAL", "UNSAFE_INTERVAL", "MIN_PEER_COUNT")
POLICY = "[policy]\nhealthcheck.interval = 1\nhealthcheck.unsafe-interval = 77\nhealthcheck.min-peer-count = 1\n"


def wayward(**options):
    written = ", ".join(f"{key} = {json.dumps(value)}" for key, value in options.items())
    return f'[[plugins.profiles]]\nplugin = "{WAYWARD}"\noptions = {{ {written} }}\n'


class Profiles(HostsTest):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-profiles-"))
        cls.plugins = build_plugins(folder, ["devnet.cpp"], ["wayward_profile.cpp"])

    def setUp(self):
        self.file = self.work / "conductord.toml"
        self.member = self.make_hosts(1, CONFIG=str(self.file), PEERS_RPC="", RAFT_BOOTSTRAP="true")[1]
        for limit in LIMITS:  # only a profile can supply them
            del self.member.variables[f"OP_CONDUCTOR_HEALTHCHECK_{limit}"]

    def configure(self, network, rest, trust="user"):
        self.file.write_text(f'network.profile = "{network}"\n[plugins]\ndirectories = ["{self.plugins}"]\ntrust = "{trust}"\n{rest}\n')

    def program(self, name, *words, **variables):
        environment = SANITIZERS | self.member.variables | {"CONDUCTORCTL_ENV_FILE": "/dev/null"} | variables
        return subprocess.run([BIN / name, *words], env=environment, capture_output=True, text=True, timeout=120, check=False)

    def expect(self, done, code, *parts):
        text = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, f"{done.args}: {text[-2000:]}")
        for part in parts:
            self.assertIn(part, text.replace('\\"', '"'), done.args)

    def refused(self, *parts):
        self.expect(self.program("conductord", "--check-config"), 1, *parts)

    def test_the_health_limits_of_a_daemon_come_from_the_example(self):
        self.configure("example-devnet", f'profiles = ["{DEVNET}"]')
        self.member.start()
        ages = until(lambda: [check["detail"] for check in self.member.call("conductor_healthReport")["checks"] if " s old" in (check["detail"] or "")])
        self.assertRegex(ages[0], r"is \d+ s old, at most 8 s allowed$")
        self.assertNotIn("devnet.so", Path(f"/proc/{self.member.daemon.pid}/maps").read_text())

    def test_help_check_config_and_conductorctl_see_the_network(self):
        self.configure("example-devnet", "")
        self.refused('invalid network: "example-devnet"')
        self.expect(self.program("conductord", "--check-config", f"--plugins.profiles={DEVNET}"), 0, "is valid")
        self.expect(self.program("conductord", "--check-config", OP_CONDUCTOR_PLUGINS_PROFILES=DEVNET), 0, "is valid")
        self.configure("example-devnt", f'profiles = ["{DEVNET}", "{WAYWARD}"]')
        self.refused('did you mean "example-devnet"?')
        self.expect(self.program("conductord", "--help"), 0, "example-devnet,", "op-mainnet")
        listed = json.loads(self.program("conductorctl", "profile", "list", "-o", "json").stdout)
        self.assertIn({"network": "example-devnet", "provider": DEVNET}, listed)
        shown = json.loads(self.program("conductorctl", "profile", "show", "example-devnet", "-o", "json").stdout)
        self.assertEqual((shown["facts.chain_id"], shown["policy.healthcheck.unsafe-interval"]), ("424242", "8"))
        self.expect(self.program("conductorctl", "profile", "diff", "op-mainnet", "example-devnet"), 0, "424242")

    def test_a_plugin_overrides_the_policy_of_a_bundled_network_but_not_its_facts(self):
        self.configure("op-mainnet", wayward(lists="op-mainnet", knows="op-mainnet", text=POLICY))
        shown = json.loads(self.program("conductorctl", "profile", "show", "op-mainnet", "-o", "json").stdout)
        self.assertEqual((shown["facts.chain_id"], shown["policy.healthcheck.unsafe-interval"]), ("10", "77"))
        self.configure("op-mainnet", wayward(lists="op-mainnet", knows="op-mainnet", text="facts.chain_id = 11"))
        self.refused(WAYWARD, "facts cannot be overridden")

    def test_the_rules_for_every_plugin_apply(self):
        for rest, error in (
            ('profiles = ["org.example.devnt"]', f'is not installed; did you mean "{DEVNET}"?'),
            (f'profiles = ["{DEVNET}"]\nallow = ["com.*"]', "is not in plugins.allow"),
            (f'profiles = ["{DEVNET}", "{DEVNET}"]', "is listed twice"),
            ('profiles = ["io.conductord.disk"]', 'needs a "conductor.network-profile/1"'),
            (f'profiles = [{{plugin = "{DEVNET}", sha256 = "{"0" * 64}"}}]', "has a wrong checksum"),
            (wayward(txt="x"), f'conductord.toml:7:13: plugin "{WAYWARD}": unknown option "txt"'),
        ):
            with self.subTest(error):
                self.configure("example-devnet", rest)
                self.refused("conductord.toml:", error, "1 problem\n")
        self.configure("example-devnet", f'profiles = ["{DEVNET}"]', trust="root")
        self.refused(f'plugin "{DEVNET}" is not trusted')

    def test_nonsense_is_refused_with_the_name_of_the_plugin(self):
        for options, error in (
            ({"text": "<html>"}, "returned an invalid profile: profile of lab:1:1"),
            ({"text": 'policy.plugins.trust = "user"'}, "a profile cannot set plugins.trust"),
            ({"text": f'policy.plugins.profiles = "{DEVNET}"'}, "a profile cannot set plugins.profiles"),
            ({"text": POLICY + 'raft.transfer-timeout = "-1s"'}, "raft.transfer-timeout"),
            ({"lists": "404 Not Found"}, 'lists "404 Not Found"'),
            ({"knows": "other"}, 'lists the network "lab" but has no profile of it'),
        ):
            with self.subTest(error):
                self.configure("lab", wayward(**options))
                self.refused(WAYWARD, error)

    def test_a_hang_or_a_crash_is_an_error_that_names_the_plugin_and_the_call(self):
        self.configure("lab", wayward(text=POLICY))
        commands = (("conductord",), ("conductord", "--check-config"), ("conductord", "--help"), ("conductorctl", "profile", "show", "lab"))
        faults = {f"crash:{step}": f"failed in {step}: died of SIGABRT" for step in ("create", "list", "resolve")}
        faults |= {f"hang:{step}": f"failed in {step}: " for step in ("create", "list", "resolve")}
        faults |= {"crash:load": "failed in its constructors or describe(): died of SIGABRT",
                   "hang:load": "cannot be loaded: its constructors or describe() did not return",
                   "exit:list": "failed in list: ended the process with code 0",
                   "throw:resolve": "failed in resolve: the registry is on fire"}
        with ThreadPoolExecutor(8) as pool:  # the hangs wait side by side
            runs = {(fault, command): pool.submit(self.program, *command, WAYWARD=fault) for fault in faults for command in commands}
        for (fault, command), run in runs.items():
            with self.subTest(fault=fault, command=command):
                if "--help" in command:
                    self.expect(run.result(), 0, "op-mainnet")
                self.expect(run.result(), 0 if "--help" in command else 1, f'plugin "{WAYWARD}" {faults[fault]}')

    def test_a_reload_keeps_the_answers_of_the_start(self):
        self.configure("lab", wayward(text=POLICY, lists="lab\nlab-2"))
        self.member.set(RPC_ENABLE_ADMIN="true")
        self.member.start()
        report = self.member.call("conductor_reload")
        self.assertFalse(any(report.values()), report)

        self.configure("lab", wayward(text="<html>", lists="lab\nlab-2") + f'[[plugins.profiles]]\nplugin = "{DEVNET}"')
        report = self.member.call("conductor_reload")
        self.assertEqual(report["needsRestart"], [DEVNET, WAYWARD])
        self.assertEqual(report["options"], ["plugins.profiles"])

        self.configure("lab-2", wayward(text=POLICY, lists="lab\nlab-2"))
        self.expect(self.program("conductorctl", "reload"), 1, WAYWARD, "restart conductord")
        self.configure("lab", 'profiles = ["org.example.absent"]')
        self.expect(self.program("conductorctl", "reload"), 1, '"org.example.absent" is not installed')
        self.member.stop()


if __name__ == "__main__":
    unittest.main()
