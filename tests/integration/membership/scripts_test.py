"""Calls as scripts and tools for op-conductor make them."""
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
