"""A hard fork changes the payload, and no conductor is upgraded."""
# ctest: COST 100
import json
import unittest

from rig.hard_fork import height, pass_fork, schedule_fork, withhold_blocks
from rig.harness import reserve_port
from rig.hosts import HostsTest, eventually

SNAPSHOTS = {"RAFT_SNAPSHOT_INTERVAL": "200ms", "RAFT_SNAPSHOT_THRESHOLD": "1", "RAFT_TRAILING_LOGS": "1"}


def codes(host):
    return [problem["code"] for problem in json.loads(host.ctl("status --output json", None).stdout)["problems"]]


def checks(host, result):
    return host.metric(f'payload_checks_total{{result="{result}"}}')


class HardForkTest(HostsTest):
    def cluster(self, **options):
        hosts = self.make_hosts(**options)
        port = reserve_port(hosts.resources.enter_context)
        for host in hosts.all:
            host.set(METRICS_PORT=str(port))
        return hosts.bootstrap()

    def await_soundness(self):
        self.assert_one_growing_chain()
        eventually(lambda: not codes(self.hosts[1]))

    def bring_back(self, host):
        host.sim("stall", False)
        host.start()
        self.hosts.heal()
        self.await_soundness()

    def lose_the_leader_before_gossip(self):
        leader = withhold_blocks(self.hosts)
        leader.crash()
        standbys = [host for host in self.hosts.all if host is not leader]
        for host in standbys:
            host.call("conductor_resume")
        self.await_block_from(*standbys)
        self.bring_back(leader)

    def feed_a_standby(self):
        _, standby, _ = self.hosts.roles()
        self.hosts.cut_gossip(standby)
        cut_at = height(standby)
        eventually(lambda: height(standby) > cut_at + 8)
        self.hosts.heal()

    def restart_all_members(self):
        """A snapshot covers the head by then, and only the log has its block."""
        leader = withhold_blocks(self.hosts)
        self.assert_stays(lambda: len(self.hosts.active()) == 1, 1)
        for host in self.hosts.all:
            host.kill()
        leader.restart_node(lost=2)
        leader.sim("stall", False)
        for host in self.hosts.all:
            host.start()
        for host in self.hosts.all:
            host.call("conductor_resume")
        self.assert_one_growing_chain()
        self.hosts.heal()
        self.await_soundness()

    def replace_a_member(self):
        _, new, _ = self.hosts.roles()
        new.kill()
        new.wipe()
        new.start()
        self.await_soundness()
        self.hosts.cut_gossip(new)
        cut_at = height(new)
        eventually(lambda: height(new) > cut_at + 8)
        self.hosts.heal()

    def reorganise(self):
        number = min(map(height, self.hosts.all)) - 2
        dropped = self.hosts[1].sim("payload", number)["executionPayload"]["blockHash"]
        self.hosts.ledger.drop_by_l1(dropped)
        for host in self.hosts.all:
            host.sim("dropByL1", dropped, "now")
        eventually(lambda: any(block["number"] == number and block["hash"] != dropped for block in self.hosts.published()))
        self.await_soundness()

    def override(self, meanwhile=lambda: None):
        leader, other, survivor = self.hosts.roles()
        leader.sim("stall", True)
        eventually(lambda: not leader.sim("status")["committing"] and height(survivor) == height(leader))
        for host in (leader, other):
            host.crash()
        leader.sim("stall", False)
        survivor.ctl("override on")
        meanwhile()
        self.await_block_from(survivor)
        for host in (leader, other):
            host.start()
        eventually(lambda: survivor.ctl("override off", None).returncode == 0)
        self.await_block_from(leader, other)
        survivor.restart_node()
        survivor.ctl("undrain")
        self.await_soundness()


class NewFields(HardForkTest):
    def test_a_cluster_passes_through_the_fork_and_then_through_each_event(self):
        hosts = self.cluster(**SNAPSHOTS)
        pass_fork(hosts)
        self.lose_the_leader_before_gossip()
        self.feed_a_standby()
        self.restart_all_members()
        self.replace_a_member()
        self.reorganise()
        self.override()
        eventually(lambda: hosts.leader().call("conductor_status")["unknownKeys"] == ["blockAccessList", "slotNumber"])
        eventually(lambda: checks(hosts.leader(), "not_checked") > 0)
        for host in hosts.all:
            self.assertNotIn("event=wrong_hash", host.log())

    def test_the_engine_need_not_show_the_new_fields(self):
        pass_fork(self.cluster(COMMIT_CHECK_HASH="sync"), "hidden-fields")
        self.reorganise()
        self.override()

    def test_the_fork_may_come_during_an_override(self):
        hosts = self.cluster()
        self.override(lambda: pass_fork(hosts))

    def test_a_member_that_has_only_a_snapshot_of_the_head_is_named(self):
        hosts = self.cluster(block_ms=100, HEALTHCHECK_UNSAFE_INTERVAL="600", **SNAPSHOTS)
        pass_fork(hosts)
        leader, new, _ = hosts.roles()
        eventually(lambda: height(leader) > 80)  # the log keeps 64 blocks in any case
        leader.sim("stall", True)
        self.assert_stays(lambda: leader.call("conductor_leader"), 2)
        new.kill()
        new.wipe()
        new.start()
        self.assertEqual(self.problem(leader, "new_fields_missing")["member"], new.id)
        leader.sim("stall", False)
        self.await_soundness()


class WhatCannotWork(HardForkTest):
    def test_a_binary_commit_of_a_new_layout_is_the_first_problem(self):
        hosts = self.cluster(node_flags=["--binary-commit=true"])
        leader = hosts.leader()
        schedule_fork(hosts)
        problem = self.problem(leader, "unknown_layout")
        self.assertEqual((problem["severity"], codes(leader)[0]), ("critical", "unknown_layout"))
        self.assertIn("commit in JSON", problem["fix"])
        self.assertGreater(checks(leader, "unknown_layout"), 0)
        self.assertIn("event=payload_refused", leader.log())
        for host in hosts.all:
            host.sim("hardFork", 1_000_000)
            host.restart_node()
        self.await_soundness()

    def test_a_wrong_hash_with_known_keys_is_critical_on_every_member(self):
        hosts = self.cluster()
        pass_fork(hosts, "hash")
        self.assertEqual(self.problem(hosts[1], "wrong_hash")["severity"], "critical")
        eventually(lambda: all(checks(host, "wrong_hash") > 0 for host in hosts.all))
        for host in hosts.all:
            host.sim("hardFork", 1_000_000)
        self.await_soundness()

    def test_doctor_names_a_fork_that_this_release_does_not_know(self):
        hosts = self.cluster()
        schedule_fork(hosts, blocks_ahead=1_000_000)
        self.assertRegex(hosts[1].ctl("doctor", None).text, r"The fork rehearsal is scheduled for 20\S+ \S+ UTC, and this release does not\s+know it")


if __name__ == "__main__":
    unittest.main()
