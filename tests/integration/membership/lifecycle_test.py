"""A cluster lives through a restart, a reload and a stop. .ci/run names a daemon with TSan in CONDUCTOR_DAEMON."""
import os
import unittest

from rig.hosts import eventually
from rig.locked import LockedTest


class Lifecycle(LockedTest):
    def test_restart_reload_and_stop(self):
        hosts = self.prepare(3)
        for host in hosts.all:
            host.program = os.environ.get("CONDUCTOR_DAEMON", host.program)
        hosts.bootstrap()
        for end in ("kill", "stop"):  # after the kill, its node commits to a member that still reads its log
            leader = hosts.leader()
            getattr(leader, end)()
            leader.start()
            self.assert_one_growing_chain()
        for host in hosts.all:
            (host.folder / "conf.d/check.toml").write_text('[[health]]\nname = "mine"\nplugin = "io.conductord.exec"\noptions.command = ["/bin/true"]\n')
        self.switch(hosts.all, "prefer", "warn")
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        self.assert_one_growing_chain()
        for host in hosts.all:
            host.stop()
            self.assertNotIn("Sanitizer", host.log())


if __name__ == "__main__":
    unittest.main()
