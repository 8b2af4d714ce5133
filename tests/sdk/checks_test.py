"""No check is assumed to pass, mistakes show early, and ordinary values work."""
# ctest: COST 100
import json
import subprocess
import unittest

from rig import namespaces
from rig.hosts import ENVIRONMENT, PRODUCT, eventually, run_tool
from rig.plugin_hosts import PluginHostsTest
from rig.servers import Server


def check(plugin, options, keys=""):
    return f'[[health]]\nname = "mine"\nplugin = "io.conductord.{plugin}"\n{keys}\noptions = {{ {options} }}\n'


def shell(script, keys=""):
    return check("exec", f"command = {json.dumps(['/bin/sh', '-c', script])}", keys)


class Checks(PluginHostsTest):
    def script(self, name, text="#!/bin/sh\nexit 0\n", mode=0o755):
        path = self.hosts.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return path

    def output_of(self, command, variables, code):
        done = subprocess.run(command, env=ENVIRONMENT | variables, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def check_config(self, host, tables, code):
        (host.folder / "conf.d/drop-in.toml").write_text(tables)
        return self.output_of([host.program, "--check-config"], host.variables, code)

    def test_the_preferred_member_leads_only_after_its_gate_has_passed(self):
        hosts = self.prepare(3)
        hosts[3].set(PRIORITY="10")
        rare, hold = 'interval = "5m"\ntimeout = "4m"', self.script("hold")
        (hosts[3].folder / "conf.d/drop-in.toml").write_text(shell(f"while [ -e {hold} ]; do sleep 0.2; done; exit 2", rare))
        hosts.bootstrap()
        steady = self.expect_steady()
        self.assert_stays(lambda: not hosts[3].sim("produced", 0), 35)  # a preferred member gets leadership after 30 s
        steady.end()
        hold.unlink()
        eventually(lambda: not hosts[3].call("conductor_sequencerHealthy"))
        self.reload(hosts[3], shell("exit 0", rare))
        self.await_block_from(hosts[3])
        transfer, = (event for event in hosts[1].call("conductor_status")["events"] if event["kind"] == "transfer")
        self.assertTrue(transfer["planned"])

    def test_config_and_doctor_show_what_a_reload_has_changed(self):
        hosts = self.prepare(3).bootstrap()
        for host in hosts.all:
            self.reload(host, shell("exit 2 # KEY", 'role = "advice"'))
        leader = hosts.leader()
        self.reload(leader, shell("exit 2", 'interval = "2s"') + '[endpoints.l1]\nurl = "http://l1.example.org/KEY"\n', "reloaded=mine")
        self.await_block_from(*(host for host in hosts.all if host is not leader))
        self.assert_prints(leader.ctl("doctor", None), *(f'{key} of health "mine" differs' for key in ("role", "interval", "options.command")))
        rows = self.options(leader)
        self.assertIn(("health.mine.interval", "2s", "file", None, True, None, [leader.id]), rows)
        self.assertNotIn("KEY", str(rows))
        names = [row[0] for row in rows]
        self.assertLess(max(names.index("endpoints.l1.url"), names.index("rpc.port")), names.index("auth.mode"))

    def test_a_profile_takes_a_list_and_a_reloaded_limit_shows_in_doctor(self):
        hosts = self.prepare(3, NETWORK="ours")
        profile = self.script("networks/ours.toml", '[policy]\nhealthcheck = { interval = 1, unsafe-interval = 12, min-peer-count = 1 }\n'
                              'proxy.methods = ["eth_chainId", "eth_blockNumber"]\n', 0o644)
        for host in hosts.all:
            self.use_first_block_only(host)
            (host.folder / "conf.d/profile.toml").write_text(
                f'[[plugins.profiles]]\nplugin = "io.conductord.profile-files"\noptions = {{ directory = "{profile.parent}" }}\n')
        hosts.bootstrap()
        self.assertIn(("proxy.methods", "eth_chainId,eth_blockNumber", "profile"), [row[:3] for row in self.options(hosts[1])])
        self.reload(hosts[2], "healthcheck.unsafe-interval = 20\n")
        self.assert_prints(hosts[1].ctl("doctor", None), "healthcheck.unsafe-interval differs")

    def test_check_config_refuses_or_warns(self):
        host = self.prepare(1)[1]
        self.assertIn("absolute path", self.check_config(host, check("exec", 'command = ["true"]'), 1))
        self.assertIn("begins neither", self.check_config(host, check("http", 'endpoint = "node", path = "ready"'), 1))
        self.assertIn("event=gate_replaced", self.check_config(host, check("op-node-peers", "min = 5", 'role = "advice"'), 0))
        for program, warning in (("/no/such", "No such file"), (self.script("a", mode=0o644), "chmod a+x"),
                                 (self.script("b", mode=0o775), "chmod go-w"), (self.script("c", "#!/bin/sh\r\n"), "Windows"),
                                 (self.script("d", "#! /no/python -u\n"), "interpreter /no/python ")):
            table = f'[[observers]]\nname = "hook"\nplugin = "io.conductord.program"\noptions = {{ command = ["{program}"] }}\n'
            self.assertIn(warning, self.check_config(host, table, 0))

    def test_pasted_urls_a_long_timeout_and_an_own_path_work(self):
        host, server = self.prepare(1)[1], Server(self)
        for end, path, asked, delay in (("/", "/ready", "/ready", 6), ("?key=k", "/ready", "/ready?key=k", 0), ("/v1/", "", "/v1/", 0),
                                        ("/v1/?key=k#top", "/ready?all", "/v1/ready?key=k&all", 0)):
            server.delay = delay
            (host.folder / "conf.d/drop-in.toml").write_text(
                check("http", f'endpoint = "page", path = "{path}"', 'timeout = "30s"') + f'[endpoints.page]\nurl = "{server.url}{end}"\n')
            host.ctl("plugin try mine")
            self.assertEqual(server.paths[-1], asked)
        interpreter, script = self.script("bin/own"), self.script("script", "#!/usr/bin/env own\n")
        host.ctl(f"plugin try io.conductord.exec --set command={script} --set environment=PATH={interpreter.parent}")

    def test_a_script_in_a_config_map_runs(self):
        self.prepare(1)
        script = self.script("volume/check")
        script.parent.chmod(0o2777)
        trial = f"plugin try io.conductord.exec --set command={script}"
        self.assert_prints(run_tool(trial, 1), "chmod go-w")
        mounted = [*namespaces.require("--mount"), "sh", "-c", f"mount --bind -o ro {script.parent} {script.parent} && {PRODUCT}/conductorctl {trial}"]
        self.output_of(mounted, {}, 0)
        self.assertIn("chmod go-w", self.output_of(mounted, {"INVOCATION_ID": "under-systemd"}, 1))

    def test_plugin_try_says_what_to_set(self):
        run_tool("plugin try io.conductord.disk --set paths=/ --set min_free=1KiB")
        self.assert_prints(run_tool("plugin try io.conductord.op-node-peers", 1), "set OP_CONDUCTOR_NODE_RPC")


if __name__ == "__main__":
    unittest.main()
