"""Other users can read nothing in the data directory, whatever the umask is. The group can."""
import os
import stat
import subprocess
import unittest

from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest


def mode_of(path):
    return stat.S_IMODE(path.stat().st_mode)


class FileModes(PluginHostsTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))

    def assert_modes(self, host, *names):
        paths = [host.data.parent, *host.data.parent.rglob("*")]
        self.assertLessEqual(set(names), {path.name for path in paths})
        self.assertEqual({str(path): oct(mode_of(path)) for path in paths
                          if mode_of(path) != (0o750 if path.is_dir() else 0o640)}, {})

    def test_the_daemon_and_the_tool_give_others_no_rights(self):
        host = self.prepare(1, PEERS_RPC="", PAUSED_PERSIST="true")[1]
        host.sim("peerCount", 1)
        os.umask(0)
        host.start()
        host.ctl("bootstrap --force")
        host.call("conductor_pause")
        host.stop()
        self.assert_modes(host, "vote", "history", "paused", "segments", "CURRENT")
        host.ctl("recover --i-fenced-the-others")
        self.assert_modes(host, "vote")
        host.start()
        host.stop()
        host.ctl("revert")
        self.assertFalse((host.data / "vote").exists())
        self.assert_modes(host, "raft-log.db")
        host.start()
        host.await_log("takeover_done")
        host.stop()
        self.assert_modes(host, "vote")

    def test_a_start_closes_an_open_directory_and_keeps_the_rights_of_its_group(self):
        host = self.alone()
        host.stop()
        subprocess.run(["chmod", "-R", "g+w,o+rX", host.data.parent], check=True)
        host.data.chmod(0o2775)  # as fsGroup leaves it
        host.start()
        self.assertEqual(oct(mode_of(host.data)), "0o2770")
        self.assertEqual(oct(mode_of(host.data.parent)), "0o775", "other members and programs may share it")
        self.await_block_from(host)

    def test_a_script_keeps_the_umask_of_the_service(self):
        host = self.alone()
        self.reload(host, '[[health]]\nname = "mask"\nplugin = "io.conductord.exec"\nrole = "advice"\n'
                    'options = { command = ["/bin/sh", "-c", "umask; exit 1"] }\n')
        eventually(lambda: self.check(host, "mask")["detail"] == "0022")


if __name__ == "__main__":
    unittest.main()
