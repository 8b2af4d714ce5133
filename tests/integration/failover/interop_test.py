"""With interop the protocol replaces a block that was safe already, and L1 stays as it is."""
import json
import unittest

from rig.hosts import HostsTest, eventually


def head(host):
    return host.sim("status")["own_head"]


class Invalidation(HostsTest):
    def invalidate(self):
        """The standbys derive the replacement, and their engines go back to the leader's branch. Returns all roles."""
        hosts = self.make_hosts().bootstrap()
        eventually(lambda: min(head(host)["number"] for host in hosts.all) >= 16)
        leader, *standbys = hosts.roles()
        leader.sim("stall", True)
        eventually(lambda: not leader.sim("status")["committing"] and all(head(host) == head(leader) for host in standbys))
        self.old_head = head(leader)
        self.parent = self.old_head["number"] - 10
        self.invalid = leader.sim("payload", self.parent + 1)["executionPayload"]["blockHash"]
        hosts.ledger.drop_by_l1(self.invalid)
        for host in standbys:
            host.sim("engineShows", self.old_head["hash"])
            self.replacement = host.sim("derive", self.parent, 2)
        return leader, *standbys

    def await_new_branch(self):
        eventually(lambda: any(block["parent"] == self.replacement for block in self.hosts.published()))
        self.assert_one_growing_chain()

    def resets(self):
        return sum(host.log().count("event=reorganisation\n") for host in self.hosts.all)

    def late_standbys(self):
        """After the reset, the source of both standbys calls the invalid block safe again."""
        leader, *_ = self.invalidate()
        leader.sim("derive", self.parent, 2)
        leader.sim("stall", False)
        self.await_new_branch()
        leader, *standbys = self.hosts.roles()
        for host in standbys:
            host.sim("followSource", self.invalid)
        eventually(lambda: all(host.call("conductor_status")["left"] for host in standbys))
        return leader, *standbys

    def test_the_standbys_go_on_without_the_leader(self):
        self.invalidate()[0].crash()
        self.await_new_branch()

    def test_two_late_standbys_do_not_turn_the_log_back(self):
        leader, *standbys = self.late_standbys()
        self.assert_stays(lambda: self.resets() == 1, 6)
        self.await_block_from(leader)

        leader.crash()
        eventually(lambda: "a branch that the Raft log has discarded" in self.advice(standbys[0]))
        self.assertEqual(self.resets(), 1)
        leader.start()
        self.await_block_from(leader)
        self.assert_one_chain()

    def advice(self, host):
        fixes = " ".join(problem["fix"] for problem in json.loads(host.ctl("status --output json", None).stdout)["problems"])
        self.assertNotIn("reset-head", fixes)
        return fixes

    def test_the_log_goes_back_if_every_node_derives_that_branch(self):
        leader, *_ = self.late_standbys()
        leader.sim("stall", True)
        eventually(lambda: not leader.sim("status")["committing"])
        leader.sim("followSource", self.invalid)
        leader.sim("stall", False)
        count = len(self.hosts.ledger.blocks())
        eventually(lambda: any(block["parent"] == self.invalid for block in self.hosts.ledger.blocks()[count:]))
        self.assertEqual(self.resets(), 2)


if __name__ == "__main__":
    unittest.main()
