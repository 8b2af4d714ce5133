"""The limits of the Raft port under floods of up to 1.8 GB. It runs alone, because they would slow the commits of other tests."""
# Its floods would cost the clusters of other tests their leaders.
# ctest: RUN_SERIAL ON
import contextlib
import re
import resource
import threading
import unittest
from pathlib import Path

from rig.harness import SANITIZERS
from rig.hosts import eventually
from raft_tls_test import MIB, RaftPortTest, announcement, is_answered, is_closed, old_append, request, send_zeros


class Limits(RaftPortTest):
    def test_connections_that_claim_a_members_address_cannot_starve_the_leader(self):
        largest = 257 * MIB
        # The leader itself reopens a connection if a commit takes two block times. Under TSan a flood delays one by over 0.5 s.
        block_ms = 1000 if "TSAN_OPTIONS" in SANITIZERS else 250
        self.start_cluster("off", "off", "off", block_ms=block_ms, RAFT_MAX_MESSAGE_SIZE="257MiB")
        target, other = self.followers
        other.stop()  # from here on every commit needs the target
        self.expect_steady()

        def memory(kind):
            return int(re.search(rf"{kind}:\s+(\d+) kB", Path(f"/proc/{target.daemon.pid}/status").read_text())[1]) << 10
        # A sanitizer keeps freed memory, and reserves terabytes of address space.
        capped = memory("VmSize") < 1 << 40
        before = memory("VmRSS")
        if capped:
            resource.prlimit(target.daemon.pid, resource.RLIMIT_AS, (memory("VmSize") + 700 * MIB,) * 2)

        def claim(size):
            connection = self.connect(target)
            with contextlib.suppress(ConnectionError):
                connection.sendall(announcement(self.leader, 200 * MIB))
                send_zeros(connection, size)
            return connection

        with self.subTest("beside the largest message, 60 MiB fit and 65 do not"):
            claims = [claim(MIB - 4096) for _ in range(60)]
            self.assert_undisturbed()
            self.assertFalse(any(map(is_closed, claims)))
            claims += [claim(MIB - 4096) for _ in range(6)]
            eventually(lambda: any(map(is_closed, claims)))
            self.assert_logs(target, "raft_overloaded", "too much memory")

        senders = [threading.Thread(target=claim, args=(190 * MIB,)) for _ in range(8)]
        for sender in senders:
            sender.start()
        for sender in senders:
            sender.join()
        self.assert_undisturbed()

        with self.subTest("one message of the largest size still fits"):
            connection, end = self.connect(target), old_append(other)[1]
            padding = largest - len(announcement(other, 0)) - len(end)
            connection.sendall(announcement(other, padding))
            send_zeros(connection, padding)
            self.assertTrue(is_answered(connection, end))
        if capped:
            self.assertLess(memory("VmHWM") - before, largest + 128 * MIB)

        with self.subTest("connections"):
            idle = []
            for _ in range(260):
                idle.append(self.connect(target))
                self.assertTrue(is_answered(idle[-1], request(self.leader)))
            eventually(lambda: sum(not is_closed(connection) for connection in idle) < 256)
            self.assert_logs(target, "raft_overloaded", "too many connections")
        self.assert_undisturbed()
        self.assertNotRegex(self.leader.log(), f"does not answer.*id={target.id}.*(closed|reset|pipe)")


if __name__ == "__main__":
    unittest.main()
