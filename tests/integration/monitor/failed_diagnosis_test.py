"""An exception in the diagnosis does not end the daemon. No known input causes one, so gdb makes the function throw."""
import os
import unittest

from rig.case import Program
from rig.harness import fetch
from rig.hosts import HostsTest, eventually

THROW = """break *'conductor::cluster_view::diagnose(conductor::cluster_view::Cluster const&)'
commands
set $pc = &'std::__throw_bad_alloc()'
continue
end
continue
"""


@unittest.skipUnless(os.geteuid() == 0, "gdb needs root to attach")
class FailedDiagnosis(HostsTest):
    def test_the_daemon_logs_it_and_goes_on(self):
        host = self.make_hosts(1, PEERS_RPC="", RAFT_BOOTSTRAP="true")[1]
        host.start()
        (self.work / "throw").write_text(THROW)
        debugger = Program(self, "gdb", "gdb", "-nx", "-batch", "-readnever", "-p", str(host.daemon.pid), "-x", self.work / "throw")
        host.await_log("event=diagnosis_failed")
        self.assertIn("The diagnosis has failed", fetch(host.url, "/status"))
        debugger.stop()
        eventually(lambda: "seq-1" in fetch(host.url, "/status"))


if __name__ == "__main__":
    unittest.main()
