"""Calls as scripts and tools for op-conductor make them."""
import fcntl
import unittest

from rig.harness import RpcError, rpc
from rig.hosts import HostsTest, eventually


class Scripts(HostsTest):
    def test_the_founder_leads_until_its_first_resume(self):
        founder, *others = self.make_hosts().all
        founder.set(RAFT_BOOTSTRAP="true")
        for host in self.hosts.all:
            host.start()
        eventually(lambda: founder.call("conductor_leader"))
        self.expect_steady()
        for host in others:
            founder.call("conductor_addServerAsVoter", host.id, host.raft, 0)
            self.assert_stays(lambda: founder.call("conductor_leader"))  # it learns meanwhile that this member is ready
        rpc(founder.node_url, "admin_startSequencer", founder.sim("status")["head"]["hash"])
        founder.call("conductor_resume")
        self.await_block_from(founder)
        self.assert_one_growing_chain()

    def test_the_recovery_procedure_needs_no_pause_between_its_calls(self):
        hosts = self.make_hosts().bootstrap()
        for _ in range(3):
            hosts.await_readiness()
            leader, target, _ = hosts.roles()
            self.await_block_from(leader)
            for host in hosts.all:
                host.call("conductor_pause")
            last = rpc(leader.node_url, "admin_stopSequencer")
            leader.call("conductor_transferLeaderToServer", target.id, target.raft)
            eventually(lambda target=target, last=last: target.sim("status")["head"]["hash"] == last)
            rpc(target.node_url, "admin_startSequencer", last)
            for host in hosts.all:
                host.call("conductor_resume")
            self.assert_stays(lambda target=target: target.call("conductor_leader"), 4)
        self.assert_one_growing_chain()

    def test_a_paused_target_keeps_leadership_if_it_is_resumed_and_otherwise_passes_it_on(self):
        hosts = self.make_hosts().bootstrap()
        leader, target, other = hosts.roles()
        target.call("conductor_pause")
        leader.call("conductor_transferLeaderToServer", target.id, target.raft)
        target.call("conductor_resume")
        self.await_block_from(target)
        other.call("conductor_pause")
        target.call("conductor_transferLeaderToServer", other.id, other.raft)
        self.await_block_from(leader, target)

    def test_an_unnamed_transfer_does_not_insist_on_a_standby_that_was_just_paused(self):
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        leader, *standbys = hosts.roles()
        paused = next((host for host in standbys if host.id > leader.id), standbys[0])  # the leader's first choice
        paused.call("conductor_pause")
        leader.call("conductor_transferLeader")
        self.assertIs(hosts.leader(), next(host for host in standbys if host is not paused))

    def test_a_standby_may_be_stopped_right_after_the_end_of_its_override(self):
        hosts = self.make_hosts().bootstrap()
        leader, standby, other = hosts.roles()
        standby.call("conductor_overrideLeader", True)
        eventually(lambda: all(host.call("conductor_status")["heldOverrides"] for host in (leader, other)))
        standby.call("conductor_overrideLeader", False)
        standby.stop()
        leader.call("conductor_transferLeaderToServer", other.id, other.raft)
        self.await_block_from(other)

    def test_a_saved_pause_shows_before_the_log_is_open(self):
        leader, standby, _ = self.make_hosts().bootstrap().roles()
        leader.ctl(f"pause {standby.id}")
        standby.stop()
        with next((standby.folder / "data").rglob("lock")).open("r+b") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            standby.launch()
            self.assertEqual(eventually(lambda: [standby.call("conductor_paused")]), [True])
            standby.call("conductor_resume")
            self.assertFalse(standby.call("conductor_paused"))
        eventually(lambda: standby.log().count("OpConductor started") == 2)
        self.assertFalse(standby.call("conductor_paused"))

    def test_status_warns_of_an_overridden_member_that_has_crashed(self):
        leader, standby, _ = self.make_hosts().bootstrap().roles()
        standby.call("conductor_overrideLeader", True)
        eventually(lambda: leader.call("conductor_status")["heldOverrides"])
        standby.kill()
        self.assertIn("the next leader will not start", self.problem(leader, "override_held")["text"])

    def test_a_transfer_does_not_wait_for_the_next_block(self):
        hosts = self.make_hosts(block_ms=2000).bootstrap()
        eventually(lambda: len(hosts.published()) > 6)
        leader = hosts.leader()
        self.await_block_from(leader)
        sealed = leader.sim("status")["sealed"]
        leader.call("conductor_transferLeader")
        self.assert_one_growing_chain()
        self.assertEqual(leader.sim("status")["sealed"], sealed)

    def test_kona_is_stopped_before_a_transfer_and_started_again_if_that_fails(self):
        hosts = self.make_hosts(node="kona")
        config = hosts.folder / "conductord.toml"
        config.write_text('[driver]\nplugin = "io.conductord.kona"\n[control]\nstop-soft-timeout = "10s"\n')
        for host in hosts.all:
            host.set(CONFIG=str(config))
        leader = hosts.bootstrap().leader()
        self.assertRaises(RpcError, leader.call, "conductor_transferLeaderToServer", "nobody", "")
        self.await_block_from(leader)
        leader.sim("fault", "cl", {"method": "admin_stopSequencer", "kind": "hang", "ms": 700})
        leader.call("conductor_transferLeader")
        self.assert_one_growing_chain()
        self.assertEqual(leader.sim("status")["commits_failed"], 0)


if __name__ == "__main__":
    unittest.main()
