"""A stall of the leader's conductor extends the block timeout by about its own length."""
import signal
import time
import unittest

from rig.hosts import HostsTest


def pause(processes, seconds):
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    for process in processes:
        process.send_signal(signal.SIGCONT)


class Stalls(HostsTest):
    def setUp(self):
        self.leader, *self.others = self.make_hosts(CONTROL_BLOCK_TIMEOUT="10s", HEALTHCHECK_UNSAFE_INTERVAL="600").bootstrap().roles()
        self.hosts.await_readiness()

    def test_leadership_stays_if_all_hosts_pause_late_in_a_heavy_block(self):
        """Without the extension, the timeout ends a second after the pause. If it ended within the pause, the leader would
        stay for another reason: it has not heard of a successor yet."""
        self.expect_steady()
        self.leader.sim("stall", True)  # the block needs 9 s of work
        time.sleep(7)
        pause([process for host in self.hosts.all for process in (host.daemon, host.node)], 2)
        time.sleep(2)
        self.leader.sim("stall", False)
        self.await_block_from(*self.hosts.all)
        self.assertNotIn("event=block_overdue", self.leader.log())
        self.assertIn("event=conductor_stalled", self.leader.log())

    def test_a_short_pause_does_not_restart_the_timeout(self):
        self.expect_steady(elections=None, gap_s=18)
        self.leader.sim("stall", True)
        time.sleep(8)
        pause([self.leader.daemon], 1.2)
        self.await_block_from(*self.others)


if __name__ == "__main__":
    unittest.main()
