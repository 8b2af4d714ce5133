"""The chain's protocol drops stored blocks, or only seems to. The ledger learns of L1 from the test alone."""
# ctest: COST 150
import json
import re
import time
import unittest

from rig.harness import BIN, fetch, install, reserve_port
from rig.hosts import HostsTest, eventually

OLDER_DRIVER = BIN.parent / "tests/integration/failover/older-driver.so"


def head(host):
    return host.sim("status")["own_head"]


def hash_at(host, number):
    return host.sim("payload", number)["executionPayload"]["blockHash"]


class ReorganisationTest(HostsTest):
    def running(self, hosts=None, height=8):
        """Returns the leader and the two followers, once every node has that height."""
        hosts = (hosts or self.make_hosts()).bootstrap()
        eventually(lambda: min(head(host)["number"] for host in hosts.all) >= height)
        return hosts.roles()

    def recent_block(self, depth):
        """The number and hash of the lowest of the last `depth` blocks that all nodes have."""
        number = min(head(host)["number"] for host in self.hosts.all) - depth + 1
        return number, hash_at(self.hosts[1], number)

    def reorganise_l1(self, depth, notice="now", unaware=()):
        """Returns the number and hash of the first dropped block."""
        number, dropped = self.recent_block(depth)
        self.hosts.ledger.drop_by_l1(dropped)
        for host in self.hosts.all:
            host.sim("dropByL1", dropped, "later" if host in unaware else notice)
        return number, dropped

    def stall(self, leader):
        """Returns the height at which all nodes stand."""
        leader.sim("stall", True)
        eventually(lambda: not leader.sim("status")["committing"])
        eventually(lambda: all(head(host) == head(leader) for host in self.hosts.all))
        return head(leader)["number"]

    def await_new_branch(self, number, dropped):
        eventually(lambda: any(block["number"] == number and block["hash"] != dropped for block in self.hosts.published()))

    def resets(self):
        """The fields of every logged reorganisation."""
        return [dict(re.findall(r"(\w+)=(\S+)", line)) for host in self.hosts.all
                for line in host.log().splitlines() if re.search(r"event=reorganisation\b", line)]

    def assert_followed(self, *causes):
        self.assert_one_growing_chain()
        self.assertEqual([reset["cause"] for reset in self.resets()], list(causes))


class ByItself(ReorganisationTest):
    def test_the_leader_follows_a_shallow_and_a_deep_reorganisation_without_an_election(self):
        hosts = self.make_hosts()
        metrics_port = reserve_port(hosts.resources.enter_context)
        for host in hosts.all:
            host.set(METRICS_PORT=str(metrics_port))
        leader, *_ = self.running(hosts)
        self.expect_steady()
        old = head(leader)

        number, dropped = self.reorganise_l1(4)
        self.await_new_branch(number, dropped)
        self.assert_followed("dropped")
        reset, = self.resets()
        self.assertEqual((int(reset["number"]), reset["hash"]), (number - 1, hash_at(leader, number - 1)))
        self.assertEqual(int(reset["depth"]), max(self.branch_of(dropped)) - number + 1)
        metrics = fetch(f"http://{leader.ip}:{metrics_port}", "/metrics").splitlines()
        self.assertIn('op_conductor_reorganisations_total{cause="dropped"} 1', metrics)
        self.assertIn(f"op_conductor_reorganisation_depth {reset['depth']}", metrics)
        self.assertIn("reorganisation", [event["kind"] for event in leader.call("conductor_status")["events"]])

        # The new head stays older than healthcheck.unsafe-interval for some rounds of checks.
        eventually(lambda: time.time() > old["timestamp"] + 15)
        number, dropped = self.reorganise_l1(head(leader)["number"] - 3)
        self.await_new_branch(number, dropped)
        eventually(lambda: all(head(host)["timestamp"] > time.time() - 9 for host in hosts.all))
        self.assert_followed("dropped", "dropped")

    def branch_of(self, first):
        """The numbers of a published block and of its descendants."""
        numbers = {}
        for block in self.hosts.published():
            if block["hash"] == first or block["parent"] in numbers:
                numbers[block["hash"]] = block["number"]
        return numbers.values()

    def test_a_successor_gives_the_second_opinion_if_only_the_sequencer_notices(self):
        _, *followers = self.running()
        self.await_new_branch(*self.reorganise_l1(4, unaware=followers))
        self.assert_followed("dropped")

    def test_nodes_that_drop_the_posted_blocks_again_need_not_show_l1(self):
        for host in self.running():
            host.sim("hideL1", True)
        self.await_new_branch(*self.reorganise_l1(6))
        self.assert_followed("dropped")

    def test_a_reset_is_tried_again_if_the_node_cannot_give_its_head(self):
        for host in self.running():
            host.sim("fault", "el", {"method": "eth_getRawTransactionByBlockHashAndIndex", "kind": "nonsense", "status": 503, "times": 0})
        dropped = self.reorganise_l1(4)
        eventually(lambda: any("event=reorganisation_failed" in host.log() for host in self.hosts.all))
        for host in self.hosts.all:
            host.sim("clearFaults")
        self.await_new_branch(*dropped)
        self.assert_followed("dropped")

    def test_the_engines_go_back_too(self):
        self.running()
        number, dropped = self.reorganise_l1(4, "with-engine")
        self.await_new_branch(number, dropped)
        self.assert_followed("dropped")

    def test_two_members_follow_while_the_third_is_down(self):
        _, _, down = self.running()
        down.crash()
        self.await_new_branch(*self.reorganise_l1(4))
        self.assert_followed("dropped")

    def test_a_standby_leads_if_the_node_of_the_leader_cannot_follow(self):
        leader, *_ = self.running()
        self.stall(leader)
        dropped = self.reorganise_l1(4, unaware=[leader])
        leader.sim("stopSequencing")
        leader.sim("listener", "cl", False)
        self.await_new_branch(*dropped)
        self.assert_followed("dropped")

    def test_the_leader_fails_before_the_reset(self):
        leader, *_ = self.running()
        self.stall(leader)
        leader.crash()
        self.await_new_branch(*self.reorganise_l1(4))
        self.assert_followed("dropped")

    def test_the_leader_fails_while_the_new_branch_is_below_the_old_head(self):
        leader, *followers = self.running(height=14)
        old = head(leader)["number"]
        self.await_new_branch(*self.reorganise_l1(12))
        leader.crash()
        self.assertLess(head(leader)["number"], old)
        self.await_block_from(*followers)
        self.assert_followed("dropped")

    def test_derived_blocks_extend_or_replace_the_stored_ones(self):
        leader, *_ = self.running()
        causes = []
        for replaced, count in ((0, 2), (2, 1), (2, 6)):
            parent = self.stall(leader) - replaced
            if replaced:
                self.hosts.ledger.drop_by_l1(hash_at(leader, parent + 1))
                causes.append("replaced")
            derived, = {host.sim("derive", parent, count) for host in self.hosts.all}
            leader.sim("stall", False)
            eventually(lambda derived=derived: any(block["parent"] == derived for block in self.hosts.published()))
            self.assert_followed(*causes)
            leader = self.hosts.leader()


class NoEvidence(ReorganisationTest):
    def test_one_confused_node_causes_no_reset(self):
        leader, *followers = self.running()
        leader.sim("dropByL1", self.recent_block(4)[1], "now")
        self.await_block_from(*followers)
        self.assert_followed()

    def test_an_earlier_departure_confirms_no_later_one(self):
        leader, sound, early = self.running()
        early.call("conductor_pause")
        early.sim("lag", True)
        early.sim("dropByL1", self.recent_block(4)[1], "now")
        eventually(lambda: early.call("conductor_status")["left"])
        eventually(lambda: head(sound)["number"] > head(early)["number"] + 15)
        leader.sim("dropByL1", hash_at(sound, head(sound)["number"] - 2), "now")
        self.await_block_from(sound)
        self.assert_followed()

    def test_nodes_below_their_engines_get_the_blocks_posted(self):
        leader, *followers = self.running()
        for host in followers:
            host.call("conductor_pause")
            host.sim("engineAhead", True)
        eventually(lambda: all(head(host)["number"] + 8 < host.sim("status")["head"]["number"] for host in followers))
        leader.crash()
        for host in followers:
            host.call("conductor_resume")
        self.await_block_from(*followers)
        self.assert_followed()

    def test_nodes_that_have_lost_blocks_get_them_back(self):
        self.stall(self.running()[0])
        for host in self.hosts.all:
            host.restart_node(lost=6)
        for host in self.hosts.all:
            host.sim("stall", False)
        self.assert_followed()


class ByTheOperator(ReorganisationTest):
    def follow_the_advice(self, host):
        """The first problem of `status` names reset-head, and that command ends the halt."""
        def advice():
            problems = json.loads(host.ctl("status --output json", None).stdout)["problems"]
            time.sleep(0.2)
            return problems and re.search(r"conductorctl (reset-head 0x\w+)$", problems[0]["fix"])
        self.assertNotIn("Nothing to do", host.ctl(eventually(advice)[1]).text)
        self.assert_followed()

    def test_the_engines_go_back_too_and_l1_does_not_show(self):
        leader, *_ = self.running()
        for host in self.hosts.all:
            host.sim("hideL1", True)
        number, dropped = self.reorganise_l1(4, "with-engine")
        self.follow_the_advice(leader)
        self.await_new_branch(number, dropped)

    def test_every_engine_refuses_a_stored_block(self):
        leader, *_ = self.running()
        leader.sim("buildInvalid", True)
        self.follow_the_advice(leader)

    def test_an_older_driver_gives_no_evidence(self):
        hosts = self.make_hosts()
        plugins = hosts.folder / "plugins"
        plugins.mkdir(0o755)
        install(OLDER_DRIVER, plugins)
        config = hosts.folder / "conductord.toml"
        config.write_text(f'[plugins]\ntrust = "user"\ndirectories = [{json.dumps(str(plugins))}]\n'
                          '[driver]\nname = "older"\nplugin = "org.example.older-driver"\n')
        for host in hosts.all:
            host.set(CONFIG=str(config))
        leader, *_ = self.running(hosts)
        number, dropped = self.reorganise_l1(4)
        self.follow_the_advice(leader)
        self.await_new_branch(number, dropped)


if __name__ == "__main__":
    unittest.main()
