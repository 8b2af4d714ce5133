"""Which pauses survive a restart if the members lack paused.persist."""
import unittest

from rig.hosts import HostsTest, eventually


class LastingPause(HostsTest):
    def setUp(self):
        self.leader, self.standby, self.other = self.make_hosts(PAUSED_PERSIST="false").bootstrap().roles()

    def is_paused_after_restart(self, host):
        host.kill()
        host.start()
        return host.call("conductor_paused")

    def test_a_halt_lasts_until_the_resume(self):
        self.standby.call("conductor_pause")
        self.leader.ctl("pause --all")
        self.leader.ctl(f"sequencer stop {self.leader.id}")
        self.other.call("conductor_pause")
        count = len(self.hosts.published())
        for host in self.hosts.all * 2:
            self.assertTrue(self.is_paused_after_restart(host))
        self.hosts.leader()
        self.assert_stays(lambda: len(self.hosts.published()) == count)
        self.leader.ctl("resume --all")
        self.assert_one_growing_chain()
        self.assertFalse(self.is_paused_after_restart(self.standby))

    def test_a_drain_lasts_and_a_pause_does_not_erase_it(self):
        self.leader.ctl(f"drain {self.standby.id}")
        self.leader.ctl(f"pause {self.standby.id}")
        self.assertTrue(self.is_paused_after_restart(self.standby))
        self.assertTrue(eventually(lambda: self.standby.call("conductor_status")["pause"])["drained"])

    def test_a_plain_call_ends_at_the_restart(self):
        self.standby.call("conductor_pause")
        self.assertFalse(self.is_paused_after_restart(self.standby))


if __name__ == "__main__":
    unittest.main()
