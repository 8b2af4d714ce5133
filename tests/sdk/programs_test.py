"""Plugins that start programs, and advice beside gates: the limits count everything, and advice harms nothing else."""
# ctest: COST 60
import contextlib
import os
import re
import shutil
import signal
import tempfile
import unittest

from rig import namespaces
from rig.harness import BIN, ROOT
from rig.hosts import eventually
from rig.outside import run
from rig.plugin_hosts import QUICK, PluginHostsTest, below, build_faulty, children, descendants, faulty, has_ended
from rig.servers import Server


def command_of(process):
    with contextlib.suppress(OSError):
        return (process / "cmdline").read_bytes()
    return b""


def script(host, name, text, role="advice", timeout="2s"):
    """A table for health-exec."""
    path = host.folder / name
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return (f'[[health]]\nname = "{name}"\nplugin = "io.conductord.exec"\nrole = "{role}"\ninterval = "100ms"\n'
            f'timeout = "{timeout}"\noptions = {{ command = ["{path}"] }}\n')


class Programs(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = build_faulty(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-programs-")))

    def with_faulty(self):
        host = self.alone()
        self.install(self.built / "faulty.so")
        return host

    def started_by(self, host):
        """Waits until a plugin has started programs. They are killed after the test in any case."""
        found = eventually(lambda: len(processes := descendants(host.daemon.pid)) > 10 and processes)
        self.addCleanup(lambda: [os.kill(int(process.name), signal.SIGKILL) for process in found if not has_ended(process)])
        return found

    def test_the_limits_count_all_that_a_plugin_starts(self):
        host = self.with_faulty()
        for bug, cause in (("zombies", "more than 256 threads and processes"), ("fat-helpers", "more than 256 MiB")):
            self.reload(host, faulty(bug, keys=QUICK), 'kept=""')
            self.assertIn(cause, self.problem(host, "plugin_crashed")["text"])
        self.assert_one_growing_chain()

    def test_programs_that_have_left_their_session_end_with_the_plugin(self):
        host = self.with_faulty()
        slow = faulty("strays", keys='interval = "1h"\ntimeout = "10s"', options=", from = 1")
        for end in (lambda: os.kill(int(children(host)[0].name), signal.SIGSEGV), lambda: self.reload(host, ""), host.kill):
            self.reload(host, "")
            eventually(lambda: not descendants(host.daemon.pid))
            self.reload(host, slow)
            strays = self.started_by(host)
            end()
            eventually(lambda strays=strays: all(map(has_ended, strays)))

    def test_the_programs_that_a_script_leaves_are_counted_and_ended(self):
        host = self.alone()
        self.reload(host, script(host, "leaky", "for i in $(seq 50); do setsid sleep 600 & done; sleep 0.1", timeout="20s"))
        strays = self.started_by(host)
        self.assertRegex(self.problem(host, "plugin_crashed")["text"], "leaky.*more than 1024 threads and processes")
        eventually(lambda: all(map(has_ended, strays)))

    def test_programs_start_with_ordinary_signals(self):
        host = self.with_faulty()
        # TSan runs no signal handler in the fork of a process that has threads.
        for bug in ("terminate",) if "TSAN_OPTIONS" in os.environ else ("terminate", "fork"):
            self.reload(host, faulty(bug, keys=QUICK), 'kept=""')
            for _ in range(3):
                self.await_runs(host)
            self.assertEqual(self.check(host, "mine")["verdict"], "healthy")
            self.reload(host, "")
        self.assertNotIn("plugin_crashed", host.log())
        host.ctl(f"plugin try {self.libraries}/faulty.so --set bug=terminate --set from=1")

    def test_a_signal_to_the_whole_service_leaves_the_process_running(self):
        host = self.with_faulty()
        self.reload(host, faulty("none", keys=QUICK))
        for process in descendants(host.daemon.pid):
            for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
                os.kill(int(process.name), number)
        self.await_runs(host)
        self.assertNotIn("plugin_crashed", host.log())

    def test_process_1_leaves_no_zombies(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        (host.folder / "conf.d/drop-in.toml").write_text(script(host, "slow", "sleep 600 | cat | cat", timeout="100ms"))
        # The orphan stands for one of `kubectl exec`.
        host.wrapper = [*namespaces.require("--pid", "--mount-proc", "--kill-child"), "sh", "-c", '(sleep 1 &); exec "$0"']
        host.start()
        daemon, = below(host.daemon.pid)
        host.await_log("did not end in time")
        eventually(lambda: not any(b"sleep\x001\x00" == command_of(process) for process in descendants(daemon.name)))
        zombies = [process for process in descendants(daemon.name) if has_ended(process)]
        eventually(lambda: not any(process.exists() for process in zombies))

    def test_the_size_of_the_library_does_not_count(self):
        host = self.alone()
        source = host.folder / "large.c"
        source.write_text((ROOT / "sdk/examples/load.c").read_text() + """
            static const volatile char table[300 << 20] __attribute__((section(".rodata.table"))) = {1};
            __attribute__((constructor)) static void read_table(void) { for (size_t i = 0; i < sizeof table; i += 4096) (void)table[i]; }""")
        run("cc", "-shared", "-fPIC", f"-I{ROOT}/sdk/include", source, "-o", self.libraries / "large.so")
        self.reload(host, f'[[health]]\nname = "mine"\nplugin = "org.example.load"\nrole = "advice"\n{QUICK}\n')
        eventually(lambda: self.check(host, "mine")["verdict"])
        self.assert_stays(lambda: "plugin_crashed" not in host.log(), 1)

    def test_advice_does_not_fail_a_gate_of_its_library(self):
        hosts = self.prepare(3).bootstrap()
        leader, gate = hosts.leader(), faulty("none", "gate", QUICK + '\non_unknown = "unhealthy"', name="gate")
        self.install(self.built / "faulty.so")
        self.expect_steady()
        self.reload(leader, gate + faulty("crash", keys=QUICK) + faulty("crash", "observer", options=", from = 1", name="told"))
        eventually(lambda: "pause=1s" in leader.log())
        self.assertRegex(self.instances(leader)["gate"], "^healthy")

    def test_advice_does_not_end_the_daemon_that_runs_its_library(self):
        host = self.prepare(1, '[transfer]\nplugin = "org.example.faulty-strategy"\n' + faulty("crash", keys=QUICK), PEERS_RPC="")[1]
        self.install(self.built / "faulty.so")
        host.start()
        eventually(lambda: "event=plugin_crashed" in host.log() or not host.runs())
        self.assertTrue(host.runs())

    def test_advice_does_not_use_up_the_lookups_of_a_gate(self):
        host, server = self.prepare(1, PEERS_RPC="")[1], Server(self)
        host.preload("name_server", "CONDUCTOR_NAME_SERVER").write_text("slow")

        def check(name, role, address):
            return (f'[endpoints.{name}]\nurl = "http://{address}:{server.server_port}"\n[[health]]\nname = "{name}"\n'
                    f'plugin = "io.conductord.http"\nrole = "{role}"\n{QUICK}\noptions = {{ endpoint = "{name}" }}\n')

        advice = "".join(check(f"slow{n}", "advice", f"{n}.test") for n in range(20))
        (host.folder / "conf.d/drop-in.toml").write_text(advice)
        host.start()
        host.await_log("too many lookups under way")
        self.reload(host, advice + check("gate", "gate", "localhost"))
        self.assertEqual(eventually(lambda: self.check(host, "gate")["verdict"]), "healthy")

    def test_only_an_error_in_the_configuration_ends_a_start(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        self.install(self.built / "faulty.so")
        self.install(next(BIN.parent.rglob("misses-symbol.so")))
        missing = re.search(rb"\nid=(\S+)", (self.libraries / "misses-symbol.so").read_bytes())[1].decode()
        (host.folder / "conf.d/drop-in.toml").write_text(
            faulty("unreachable", keys=QUICK, options=f', from = 0, file = "{host.folder}/up"') + faulty("none", keys=QUICK, name="other")
            + f'[[health]]\nname = "unlinked"\nplugin = "{missing}"\nrole = "advice"\n')
        host.start()
        eventually(lambda: "it cannot start: my server is down" in (self.check(host, "mine").get("error") or ""))
        self.await_runs(host, "other")
        self.assertIn("undefined symbol", self.instances(host)["unlinked"])
        (host.folder / "up").touch()
        eventually(lambda: self.check(host, "mine")["verdict"] == "healthy")
        self.assertRegex(self.instances(host)["other"], "^healthy")
        host.stop()
        (host.folder / "conf.d/drop-in.toml").write_text(faulty("no-such-bug", "gate"))
        self.assertIn("no-such-bug", host.start(refused=True))

    def test_a_reload_takes_a_changed_library_beside_a_plugin(self):
        host = self.prepare(1, PEERS_RPC="")[1]

        def write_beside(word):
            source = host.folder / "beside.c"
            source.write_text(f'#include <stdio.h>\n__attribute__((constructor)) void hello(void) {{ puts("beside is {word}"); }}')
            run("cc", "-shared", "-fPIC", source, "-o", host.folder / "libbeside.so")
            run("install", host.folder / "libbeside.so", self.libraries)

        write_beside("old")
        shutil.copy(self.built / "faulty.so", self.libraries)
        run("patchelf", "--add-needed", "libbeside.so", self.libraries / "faulty.so")
        run("patchelf", "--set-rpath", "$ORIGIN", self.libraries / "faulty.so")
        tables = '[transfer]\nplugin = "org.example.faulty-strategy"\n' + faulty("none")
        (host.folder / "conf.d/drop-in.toml").write_text(tables)
        host.start()
        self.reload(host, tables, 'reloaded="" kept="" needs_restart=""')
        write_beside("new")
        self.reload(host, tables, 'reloaded=mine kept="" needs_restart=transfer')
        eventually(lambda: "beside is new" in host.log())


if __name__ == "__main__":
    unittest.main()
