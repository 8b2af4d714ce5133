"""No secret of the configuration leaves in a plugin's text. Every secret here contains Zq9, after four other bytes."""
import json
import unittest

from rig.harness import fetch
from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest, build_faulty, faulty, webhook
from rig.servers import Server

MARK = "Zq9"
L1_URL = "https://l1.example.org:8443/v2/pathZq9key41?id=findZq9key42"


def script(name, text, arguments=(), environment=(), observer=False):
    head = ('[[observers]]\nplugin = "io.conductord.program"' if observer else
            '[[health]]\nplugin = "io.conductord.exec"\nrole = "advice"\ninterval = "500ms"\ntimeout = "20s"')
    return (f'{head}\nname = "{name}"\noptions = {{ command = {json.dumps(["/bin/sh", "-c", text, "sh", *arguments])}, '
            f"environment = {json.dumps(environment)} }}\n")


class PluginSecrets(PluginHostsTest):
    def detail(self, host, name):
        """The detail of the result, or the error in its place."""
        return eventually(lambda: next((text for text in self.check(host, name).values() if "got" in str(text)), None))

    def assert_clean(self, source, text):
        self.assertTrue(text, source)
        self.assertEqual([line[:300] for line in text.splitlines() if MARK in line][:3], [], source)

    def assert_all_clean(self, host):
        for method in ("status", "peerStatus", "healthReport", "plugins", "clusterStatus"):
            self.assert_clean(method, json.dumps(host.call(f"conductor_{method}")))
        for line in ("status", "health", "doctor", "config"):
            self.assert_clean(line, host.ctl(line, None).text)
        self.assert_clean("/status", str(fetch(host.url, "/status")))
        self.assert_clean("/metrics", self.metrics(host))
        self.assert_clean("log", host.log())

    def test_a_script_shows_neither_its_variables_nor_its_arguments(self):
        host, chat = self.alone(), Server(self)
        variables = [f"L1_URL={L1_URL}", "OTHER=bareZq9key43", "DB_PASSWORD=passZq9"]
        checks = {"url": 'echo "got $L1_URL: 404" >&2; exit 2',
                  "parts": 'echo "got ${L1_URL##*=} ${L1_URL##*v2/} $OTHER $DB_PASSWORD"; exit 1',
                  "arguments": 'echo "got $*"; exit 3',
                  "cut-detail": 'printf "got %4085s%s" . $OTHER; exit 2',
                  "cut-error": 'printf "got %973s%s" . $OTHER; exit 9'}
        arguments = ["--token", "wordZq9", "-H", "Authorization: Bearer headZq9key44", "loneZq9key45"]
        self.reload(host, "".join(script(name, text, arguments, variables) for name, text in checks.items())
                    + script("hook", 'echo "hook got $OTHER"; exit 1', environment=variables, observer=True)
                    + webhook("chat", chat.url).replace('"resumed"', '"problem_began"'))
        self.assertEqual(self.detail(host, "url"), "got https://l1.example.org:8443/xxxxx?xxxxx: 404")
        self.assertEqual(self.detail(host, "arguments"), "got --token *** -H Authorization: Bearer *** ***")
        for name in ("cut-detail", "cut-error"):
            self.assertTrue(self.detail(host, name).endswith(" .***"), self.detail(host, name)[-20:])
        eventually(lambda: "l1.example.org" in json.dumps(chat.accepted()))
        host.await_log("hook got")
        self.assert_clean("notifications", json.dumps(chat.accepted()))
        self.assert_all_clean(host)
        for name in (*checks, "hook"):
            tried = host.ctl(f"plugin try {name}", None)
            self.assert_prints(tried, "got")
            self.assert_clean(name, tried.text)

    def test_a_script_shows_no_secret_of_the_daemon_or_of_another_plugin(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        files = {"auth": "admin operator authZq9token0123456789", "token": "fileZq9token46", "node": "nodeZq9key47 hookZq9key48"}
        for name, content in files.items():
            (host.folder / name).write_text(content + "\n")
            (host.folder / name).chmod(0o600)
        host.set(AUTH_FILE=str(host.folder / "auth"), AUTH_MODE="warn", NODE_RPC=host.node_url.replace("//", "//me:nodeZq9key47@"))
        (host.folder / "conf.d/own.toml").write_text(
            f'[endpoints.l1]\nurl = "http://127.0.0.1:1/hookZq9key48"\ntoken_file = "{host.folder}/token"\n'
            + script("files", f"cd {host.folder}; echo got; cat auth token node; exit 2"))
        host.start()
        self.assertEqual(self.detail(host, "files"), "got admin operator *** *** *** ***")
        self.assert_clean("plugin try", host.ctl("plugin try files", 3).text)

        (host.folder / "token").write_text("nextZq9token49\n")
        self.reload(host, script("later", f"echo got; cat {host.folder}/token; exit 2"))
        self.assertEqual(self.detail(host, "later"), "got ***")

    def test_the_output_of_a_plugins_process_has_no_secret(self):
        host = self.alone()
        self.install(build_faulty(self.hosts.folder) / "faulty.so")
        (host.folder / "token").write_text("lineZq9one50\nlineZq9two51\n")
        self.reload(host, faulty("print", options=f', token = {{ file = "{host.folder}/token" }}'))
        eventually(lambda: host.log().count("output of a plugin") > 2)
        self.assertIn("my token is ***", host.log())
        self.assert_clean("log", host.log())

    def test_ordinary_values_stay_readable(self):
        host = self.alone()
        values = {"LANG": "C", "RETRIES": "3", "PATH": "/usr/bin:/bin", "NODE": "http://node.example.org:8545",
                  "NETWORK": "op-mainnet", "KEY_FILE": str(host.folder / "key")}
        self.reload(host, script("plain", "echo got " + " ".join(f"${name}" for name in values) + " $*; exit 2",
                                 ["--array", "md0"], [f"{name}={value}" for name, value in values.items()]))
        self.assertEqual(self.detail(host, "plain"), f"got {' '.join(values.values())} --array md0")


if __name__ == "__main__":
    unittest.main()
