"""Two sequencers and a voter without a node."""
import json
import unittest

from rig.harness import RpcError
from rig.hosts import HostsTest, eventually


class Witness(HostsTest):
    def test_the_cluster_survives_the_loss_of_each_member(self):
        hosts = self.make_hosts()
        hosts[1].become_witness()  # it has the smallest id, and must not be the founder
        hosts.bootstrap()
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        self.assertRegex(hosts[1].ctl("status").text, r"seq-1 +follower +witness")
        self.assertEqual([row["witness"] for row in json.loads(hosts[2].ctl("status --output json").stdout)["members"]].count(True), 1)
        self.assertNotRegex(hosts[1].log(), "lvl=(error|crit)")
        findings = json.loads(hosts[2].ctl("doctor --output json", None).stdout)["findings"]
        self.assertEqual([found["text"] for found in findings if found["result"] == "error" and found["check"] != "disk"], [])
        hosts[1].ctl("health")
        self.assertIs(hosts[1].call("miner_setMaxDASize", "0x1", "0x2"), True)
        self.assertRaisesRegex(RpcError, "non-leader", hosts[1].call, "admin_sequencerActive")
        for host in (hosts[2], hosts[3], hosts[1]):
            host.kill()
            self.await_block_from(*(other for other in hosts.with_nodes() if other is not host))
            host.start()
            host.ctl("undrain")
        self.assert_one_growing_chain()

    def test_an_elected_witness_hands_over_and_is_no_target_of_an_operator(self):
        hosts = self.make_hosts()
        hosts[3].become_witness()
        hosts.bootstrap()
        for line in ("transfer --to seq-3 --force", "override on seq-3 --force", "sequencer move seq-3 --force"):
            self.assert_prints(hosts[1].ctl(line, 1), "witness")
        self.assertRaisesRegex(RpcError, "witness", hosts[3].call, "conductor_overrideLeader", True)
        hosts[2].kill()
        hosts[1].crash()
        hosts[2].wipe()
        hosts[2].set(RAFT_JOIN="new")  # it votes, and the witness has the longer log
        hosts[2].start()
        self.await_block_from(hosts[2])
        self.assertIn("event=leader_gained", hosts[3].log())
        self.assert_one_growing_chain()

    def test_member_add_gives_two_sequencers_a_reserve(self):
        hosts = self.make_hosts()
        hosts[3].become_witness()
        for host in hosts.all:
            host.start()
        hosts[1].ctl(f"bootstrap {hosts.cluster_file((1, 2))}")
        self.assertIn("fewer than three voters", self.problem(hosts[1], "no_reserve")["text"])
        hosts[1].ctl(f"member add seq-3 {hosts[3].raft}")
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        hosts[1].ctl("drain seq-1")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
