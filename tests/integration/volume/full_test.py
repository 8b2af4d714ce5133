"""A member restarts on a volume that another program has filled. CONDUCTOR_SLOW=1 adds ext4 and xfs, on loop devices."""
import contextlib
import math
import os
import shutil
import unittest

from rig.commits import Committer
from rig.harness import SLOW
from rig.hosts import HostsTest, eventually
from rig.volumes import make_mounts_private, volume


def setUpModule():
    make_mounts_private()


def fill(folder):
    """Takes every free block. A file system may refuse a large piece and still grant a small one."""
    with open(folder / "filler", "ab", buffering=0) as file:
        for piece in (1 << 20, 4096):
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, piece)
        os.fsync(file.fileno())


class FullVolume(HostsTest):
    def restart_on(self, kind, mib):
        host = self.make_hosts(1, PEERS_RPC="", RAFT_BOOTSTRAP="true", STORAGE_RETAIN_BYTES="64MiB")[1]
        self.enterContext(volume(host.data.parent, kind, mib))
        host.start()
        client = Committer(host)

        def commit_two_segments():
            eventually(lambda: host.call("conductor_leader"))
            for _ in range(60):
                self.assertLess(client.commit(300_000), math.inf)
            client.connection.close()

        # xfs keeps a directory of a few names in its inode, and then a rename can need a new block.
        for _ in range(4):
            commit_two_segments()
        eventually(lambda: len(list(host.data.glob("segments/*.spare"))) >= 2)
        # The other program would take the space of a deleted index at once.
        shutil.copytree(host.data / "index", host.data.parent / "links", copy_function=os.link)
        for end in (host.stop, host.kill):
            end()
            fill(host.data.parent)
            host.start()
            fill(host.data.parent)
            commit_two_segments()

    def test_a_new_member_starts_once_other_data_is_deleted(self):
        host = self.make_hosts(1, PEERS_RPC="", RAFT_BOOTSTRAP="true")[1]
        self.enterContext(volume(host.data.parent, "tmpfs", 160))
        fill(host.data.parent)
        self.assertIn("No space left on device", host.start(refused=True))
        (host.data.parent / "filler").unlink()
        host.start()
        self.hosts.leader()
        self.assertLess(Committer(host).commit(300_000), math.inf)

    def test_tmpfs(self):
        self.restart_on("tmpfs", 160)

    if SLOW:
        def test_ext4(self):
            self.restart_on("ext4", 160)

        def test_xfs(self):
            self.restart_on("xfs", 300)


if __name__ == "__main__":
    unittest.main()
