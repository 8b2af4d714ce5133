"""With its limit of tasks or descriptors exhausted, a daemon commits, hands over, saves its state and stops."""
import contextlib
import os
import random
import shutil
import tempfile
import unittest
from pathlib import Path

from rig.hosts import PRODUCT, eventually
from rig.outside import run
from rig.plugin_hosts import QUICK, PluginHostsTest, build_faulty, descendants, faulty
from programs_test import script


class Exhaustion(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.built = build_faulty(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-exhaustion-")))

    def cluster(self, count=3, tables="", **variables):
        """Root has no limit of tasks, so there each daemon runs as a user of its own."""
        hosts = self.prepare(count, tables, **variables)
        if os.getuid() == 0:
            shutil.copytree(PRODUCT.parent / "lib", hosts.folder / "lib")
            (hosts.folder / "bin").mkdir()
            program = shutil.copy(PRODUCT / "conductord", hosts.folder / "bin")
            hosts.folder.chmod(0o755)
            for host in hosts.all:
                user = random.randrange(50_000, 60_000)
                os.chown(host.folder, user, user)
                host.program, host.wrapper = program, ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
        return hosts

    def limit(self, host, resource, value):
        """Sets the soft limit."""
        run(*host.wrapper, "prlimit", f"--pid={host.daemon.pid}", f"--{resource}={value}:")

    def go_through_everything(self, hosts, limit, lift):
        for host in hosts.all:
            self.assertIn(f"limit of {limit}", self.problem(host, "limit_exhausted")["text"])
            self.reload(host, "", f"limit of {limit} is exhausted")
            host.ctl("doctor", None)
        for _ in range(3):
            leader = hosts.leader()
            successor = hosts.all[hosts.all.index(leader) - 1]
            leader.ctl(f"transfer --to {successor.id}")
            self.await_block_from(successor)
        leader = hosts.leader()
        segments = {path.name for path in (leader.data / "segments").iterdir()}
        eventually(lambda: len({path.name for path in (leader.data / "segments").iterdir()} - segments) > 3)

        leader.call("conductor_pause")
        leader.stop()
        self.await_block_from(*(host for host in hosts.all if host is not leader))
        leader.start()
        self.assertTrue(leader.call("conductor_paused"))
        leader.call("conductor_resume")
        for host in hosts.all:
            lift(host)
        eventually(lambda: "limit_exhausted" not in leader.ctl("status -o json", None).stdout)
        for host in hosts.all:
            self.reload(host, "")
        self.assert_one_growing_chain()

    def busy_cluster(self):
        return self.cluster(node_flags=["--payload-bytes=300000"], STORAGE_RETAIN_BYTES="2MiB").bootstrap()

    def test_no_task_is_left(self):
        hosts = self.busy_cluster()
        for host in hosts.all:
            self.limit(host, "nproc", 1)
        self.go_through_everything(hosts, "tasks", lambda host: self.limit(host, "nproc", 4000))

    def test_no_descriptor_is_left(self):
        hosts = self.busy_cluster()
        def exhaust(host):
            """A connection that ends just afterwards leaves room again, so this is repeated until the daemon gives up its spares."""
            with contextlib.suppress(FileNotFoundError):
                used = {int(path.name): os.readlink(path) for path in Path(f"/proc/{host.daemon.pid}/fd").iterdir()}
                if list(used.values()).count("/") == 48:
                    self.limit(host, "nofile", min(set(range(len(used) + 1)) - set(used)))
            return "event=limit_exhausted" in host.log()

        for host in hosts.all:
            eventually(lambda host=host: exhaust(host))
        self.go_through_everything(hosts, "descriptors", lambda host: self.limit(host, "nofile", 1024))

    def test_a_script_that_fails_without_free_tasks_has_no_result(self):
        host = self.cluster(1, PEERS_RPC="")[1]
        table = script(host, "gate", f"test ! -e {host.folder}/fails || exit 2", "gate")
        (host.folder / "conf.d/drop-in.toml").write_text(table.replace("options", 'hold_for = "1h"\noptions'))
        host.start()
        eventually(lambda: self.check(host, "gate")["verdict"] == "healthy")
        self.limit(host, "nproc", 1)
        (host.folder / "fails").touch()
        eventually(lambda: "task limit" in self.check(host, "gate").get("error", ""))
        self.assertEqual(self.check(host, "gate")["verdict"], "healthy")
        self.limit(host, "nproc", 4000)
        eventually(lambda: self.check(host, "gate")["verdict"] == "unhealthy")

    def test_the_start_outlasts_a_moment_without_free_tasks(self):
        host = self.cluster(1, PEERS_RPC="")[1]
        disk = host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        disk.write_text("hold")
        disk.chmod(0o644)
        host.launch()
        host.await_log("health monitor started")
        self.limit(host, "nproc", 1)
        disk.write_text("")
        self.assert_stays(host.runs, 2)
        self.limit(host, "nproc", 4000)
        host.await_log("OpConductor started")

    @unittest.skipIf(os.getuid() != 0, "it needs a user that has no other tasks")
    def test_advice_is_ended_before_it_takes_the_last_task_from_a_gate(self):
        host = self.cluster(1, PEERS_RPC="")[1]
        self.install(self.built / "faulty.so")
        host.wrapper = ["prlimit", "--nproc=150", *host.wrapper]
        (host.folder / "conf.d/drop-in.toml").write_text(
            faulty("zombies", keys=QUICK) + script(host, "gate", "true | true", "gate").replace("options", 'hold_for = "5s"\noptions'))
        host.start()
        eventually(lambda: "pause=4s" in host.log())
        self.assertNotIn("reports an unhealthy sequencer", host.log())
        self.assertRegex(host.log(), r"plugin=mine.*when the daemon's task limit \(TasksMax\) was reached")
        eventually(lambda: len(descendants(host.daemon.pid)) < 10)


if __name__ == "__main__":
    unittest.main()
