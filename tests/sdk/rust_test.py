"""Checks and observers in Rust, built outside the tree without a registry, in real daemons."""
# ctest: COMPILES COST 150
import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import eventually, run_tool
from rig.plugin_hosts import PluginHostsTest
from rig.servers import Server

CARGO = os.environ.get("CARGO", "cargo")
CRATE = ROOT / "sdk/rust"
EXAMPLE = (CRATE / "examples/l1-age/src/lib.rs").read_text()
PROBE = (CRATE / "tests/probe/lib.rs").read_text()


def probe(does, options="", keys=""):
    return f'[[health]]\nname = "mine"\nplugin = "org.example.probe"\nrole = "advice"\n{keys}\noptions = {{ does = "{does}"{options} }}\n'


def endpoint(name, server):
    return f'[endpoints.{name}]\nurl = "{server.url}"\n'


def result(value):
    return {"jsonrpc": "2.0", "id": 1, "result": value}


@unittest.skipUnless(shutil.which("cargo"), "Rust is not installed")
class Rust(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-rust-")))
        cls.sdk = shutil.copytree(CRATE, cls.folder / "usr/share/conductor-sdk/rust", ignore=shutil.ignore_patterns("target"))
        cls.example = cls.build("example", EXAMPLE)
        cls.probe = cls.build("probe", PROBE)

    @classmethod
    def cargo(cls, folder, *arguments):
        # A home of its own keeps git checkouts out of the user's, and shows that no registry is needed.
        variables = {"CARGO_HOME": str(cls.folder / "home"), "CARGO_TARGET_DIR": str(cls.folder / "target")}
        return subprocess.run([CARGO, *arguments], cwd=folder, env=os.environ | variables, text=True, timeout=600, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    @classmethod
    def project(cls, name, source, sdk=None, profile="", edition=2024):
        folder = cls.folder / name
        (folder / "src").mkdir(parents=True, exist_ok=True)
        (folder / "src/lib.rs").write_text(source)
        sdk = sdk or f'path = "{cls.sdk}"'
        (folder / "Cargo.toml").write_text(f'[package]\nname = "{name}"\nversion = "1.0.0"\nedition = "{edition}"\n'
                                           f'[lib]\ncrate-type = ["cdylib"]\n[dependencies]\nconductor-sdk = {{ {sdk} }}\n'
                                           f'[profile.release]\n{profile}\n')
        return folder

    @classmethod
    def build(cls, name, source, **manifest):
        # cargo counts a repository as the network, even a local one.
        offline = [] if "sdk" in manifest else ["--offline"]
        done = cls.cargo(cls.project(name, source, **manifest), "build", "--release", *offline)
        assert done.returncode == 0 and "warning" not in done.stdout, done.stdout
        return cls.folder / f"target/release/lib{name}.so"

    def with_library(self, library, **environment):
        host = self.alone(**environment)
        self.install(library)
        return host

    def await_check(self, host, text):
        eventually(lambda: text in " ".join(map(str, self.check(host, "mine").values())))
        return self.check(host, "mine")

    def await_log(self, host, pattern):
        return eventually(lambda: re.search(pattern, host.log()))

    def test_the_structures_match_the_headers_and_the_documented_code_compiles(self):
        done = self.cargo(CRATE, "test", "--offline", "--locked", "--lib")
        self.assertIn("ok. 6 passed", done.stdout)
        done = self.cargo(CRATE, "test", "--offline", "--locked", "--doc")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_the_libraries_conform(self):
        self.assertLessEqual(len(EXAMPLE.splitlines()), 40)
        self.assertIn("org.example.l1-age-rust", run_tool(f"plugin validate {self.example}").stdout)
        self.assertRegex(run_tool(f"plugin validate {self.probe}").stdout, "(?s)org.example.probe.*org.example.teller")

    def test_a_stripped_library_from_a_git_url_conforms(self):
        repository = self.folder / "repository"
        shutil.copytree(self.sdk, repository / "sdk/rust")
        for command in ("init -q", "add .", "-c user.name=test -c user.email=test@example.org commit -qm sdk"):
            subprocess.run(["git", "-C", repository, *command.split()], check=True, timeout=60)
        library = self.build("small", "#![forbid(unsafe_code)]\n" + EXAMPLE, sdk=f'git = "{repository.as_uri()}"',
                             profile="lto = true\nstrip = true\ncodegen-units = 1", edition=2021)  # a plugin may keep its edition
        self.assertIn("org.example.l1-age-rust", run_tool(f"plugin validate {library}").stdout)

    def test_mistakes_do_not_compile(self):
        for right, wrong, message in (
                ('"l1.old"', '"L1 is old"', "a reason has 1 to 64 characters"),
                ('"age_seconds"', '"age seconds"', "the name of a metric"),
                ('"max_age"', '"l1"', "declared twice"),
                ('"1.0"', '"1\\nid=other"', "must be one line"),
                ('"1.0"', f'"{"1" * 200}"', "too long for the ELF note"),
                ('.default("1m")', ".secret()", "secret() is for strings"),
                ("Opt<Duration>", "Opt<i64>", "mismatched types"),
                ("host.set(Self::AGE, age.as_secs_f64())", "host.add(Self::AGE, 1)", "E0277"),
                ("unhealthy(Self::OLD", 'unhealthy("l1.old"', "mismatched types"),
                ("    HealthCheck for", "    Observer for", "Observer"),
                ("let made", "std::thread::spawn(move || call.check()); let made", "borrowed data escapes")):
            with self.subTest(wrong):
                done = self.cargo(self.project("wrong", EXAMPLE.replace(right, wrong)), "check", "--offline")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stdout)
        done = self.cargo(self.project("wrong", EXAMPLE, profile='panic = "abort"'), "check", "--offline", "--release")
        self.assertIn("a panic must fail only one call", done.stdout)

    def test_the_example_judges_the_age_of_a_block(self):
        host, l1 = self.with_library(self.example), Server(self, result({"timestamp": hex(int(time.time()) + 3600)}))
        self.reload(host, endpoint("l1", l1) + '[[health]]\nname = "mine"\nplugin = "org.example.l1-age-rust"\nrole = "advice"\n'
                    'interval = "100ms"\ntimeout = "2s"\n')
        eventually(lambda: l1.requests and self.check(host, "mine")["verdict"] == "healthy")
        self.assertEqual((l1.requests[0][0]["method"], l1.requests[0][0]["params"]), ("eth_getBlockByNumber", ["latest", False]))
        l1.answer = result({"timestamp": hex(int(time.time()) - 100)})
        self.assertEqual(self.await_check(host, "l1.old")["verdict"], "unhealthy")
        self.assertRegex(self.metrics(host), r'age_seconds{plugin="mine"} 1\d\d')
        l1.answer = result(None)
        self.await_log(host, "gave no result.*/timestamp.* is missing")

    def test_options_log_metrics_and_role(self):
        host = self.with_library(self.probe, MY_TOKEN="very-secret")
        self.reload(host, probe("options"))
        self.await_check(host, "false (1, 0.5) (1s, Bytes(1024)) red [] Leader")
        self.reload(host, probe("options", ', flag = true, count = -5, share = 2, pause = "90s", size = "1MiB", colour = "green", '
                                'ports = [1, 2], token = { env = "MY_TOKEN" }'))
        found = self.await_check(host, "true (-5, 2.0) (90s, Bytes(1048576)) green [1, 2] Leader")
        self.assertEqual((found["verdict"], found["reason"]), ("degraded", "probe.seen"))
        self.await_log(host, r"lvl=warn.*options read.*token=\W*\*\*\*")
        self.assertRegex(self.metrics(host), r'runs\w*{[^}]*does="options"[^}]*} [1-9]')
        for options, message in (("count = 6", "between -5 and 5"), ('pause = "2h"', "between 0s and 3600s"),
                                 ('colour = "blue"', "not a valid choice"), ('token = "x"', "a secret must not be written here")):
            self.assertIn(message, self.reload(host, probe("options", ", " + options), "reload_refused"))
        self.assertIn("is required", self.reload(host, '[[observers]]\nname = "teller"\nplugin = "org.example.teller"\n', "reload_refused"))

    def test_requests_and_their_errors(self):
        host = self.with_library(self.probe)
        server = Server(self, result({"b": True, "i": -3, "f": 0.25, "wei": hex(10**30), "lists": [['a,"]\\', "b"], []], "empty": []}))
        self.reload(host, endpoint("server", server) + probe("ask", ', server = "server"'))
        self.await_check(host, f'(true, -3, 0.25, {10**30}) ' r'([["a,\"]\\", "b"], []], []) None Err(RemoteError) 200')
        self.assertEqual((server.requests[0][0]["params"], server.paths[0]), (['a"\\\né'], "/page"))
        server.answer = {"jsonrpc": "2.0", "id": 1, "error": {"code": -32000, "message": "not now"}}
        self.await_check(host, "RemoteError Some(-32000) server: not now")
        server.answer = None
        self.await_check(host, "TimedOut None")

    def test_a_panic_gives_no_result_and_a_trace_and_no_restart(self):
        host = self.with_library(self.probe)
        line = PROBE[:PROBE.index('panic!("a bug')].count("\n") + 1
        self.reload(host, probe("panic-judge"))
        trace = self.await_log(host, rf"lvl=error.*panicked at src/lib.rs:{line}:\d+: a bug in judge.*trace=(.*)")[1]
        self.assertRegex(trace, '^"probe::faulty_function.* < .*judge')
        # The daemon's frames would make the process load the daemon's debug information.
        self.assertNotRegex(trace, "conductor::|start_thread|clone")
        self.await_log(host, "gave no result.*a bug in judge")
        eventually(lambda: host.log().count("trace=") > 3)

        self.reload(host, probe("panic-thread"))
        self.await_log(host, "(?s)a thread panicked at .*a bug in mine.*trace: .*probe::faulty_function")
        self.reload(host, probe("panic-drop"))
        self.reload(host, "")
        self.await_log(host, "a bug in drop.*trace=.*faulty_function")
        for place in ("new", "start"):
            self.reload(host, probe(f"panic-{place}"), f"a bug in {place}")
            self.await_log(host, f"a bug in {place}.*trace=.*faulty_function")
        self.assertNotIn("plugin_crashed", host.log())

    def test_only_the_author_makes_an_error_of_the_constructor_one_of_the_configuration(self):
        host = self.with_library(self.probe)
        host.stop()
        drop_in = host.folder / "conf.d/drop-in.toml"
        drop_in.write_text(probe("refuse").replace('"advice"', '"gate"'))  # the daemon would start without an advisory check
        host.launch()
        self.assertNotEqual(host.daemon.wait(60), 0)
        self.assertIn("the author refuses", host.log())
        drop_in.write_text(probe("fail").replace('"advice"', '"gate"'))
        host.start()
        self.await_log(host, "invalid digit found in string")

    def test_a_deadline_and_a_stop_end_a_wait_and_a_kept_host_is_harmless(self):
        host = self.with_library(self.probe)
        # Beside compilers, the plugin's process can starve for seconds, and a call that is a second late counts as a hang.
        self.reload(host, probe("sleep", keys='timeout = "5s"'))
        self.await_log(host, "sleep: TimedOut")
        # The second instance keeps the process, and with it the library's statics, across reloads.
        other = probe("nothing").replace("mine", "other")
        self.reload(host, probe("keep") + other)
        self.await_log(host, "(?s)thread: Cancelled.*dropped")
        self.reload(host, probe("use-kept") + other)
        self.await_check(host, "Unknown Err(Cancelled)")
        self.assertNotIn("from a freed host", host.log())
        begun = host.log().count("sleep: begins")
        self.reload(host, probe("sleep", keys='timeout = "1m"'))
        eventually(lambda: host.log().count("sleep: begins") > begun)
        earlier = len(host.log())
        self.reload(host, other)
        eventually(lambda: "sleep: Cancelled" in host.log()[earlier:])
        self.assertNotIn("plugin_crashed", host.log())

    def test_an_observer_gets_an_event_again_after_a_temporary_error_only(self):
        host, chat = self.with_library(self.probe), Server(self, 503)
        self.reload(host, endpoint("chat", chat) + '[[observers]]\nname = "teller"\nplugin = "org.example.teller"\n'
                    'options = { to = "chat" }\n')
        host.call("conductor_pause")
        eventually(lambda: chat.requests)
        chat.answer = 200
        post, = eventually(chat.accepted)
        self.assertEqual((post["member"], post["all"]["kind"], chat.requests[0]), ("seq-1", "paused", (post, 503)))
        host.call("conductor_resume")
        self.await_log(host, "a bug in resumed.*trace=.*faulty_function")
        eventually(lambda: self.lost(host, "teller") == 1)
        chat.answer = 400
        host.call("conductor_pause")
        eventually(lambda: self.lost(host, "teller") == 2)
        chat.answer = 200
        self.assert_problem_stays_due(host, "teller")
        self.assertEqual(self.lost(host, "teller"), 2)
        self.assertNotIn("plugin_crashed", host.log())


if __name__ == "__main__":
    unittest.main()
