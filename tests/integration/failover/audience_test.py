"""The leader stores blocks that no other node gets: a failed signer, a silent split, and a missed hard fork."""
# ctest: COST 350
import json
import re
import time
import unittest

from rig.harness import rpc, until
from rig.hosts import HostsTest, eventually


def head_of(host):
    return rpc(host.node_url, "optimism_syncStatus")["unsafe_l2"]


class Audience(HostsTest):
    def problems(self):
        return json.loads(self.hosts.laptop.ctl("status -o json", None).stdout)["problems"]

    def only_critical(self, code):
        critical = until(lambda: [one for one in self.problems() if one["severity"] == "critical" and one["code"] == code], 45)
        self.assertEqual([one["code"] for one in self.problems() if one["severity"] == "critical"], [code])
        return critical[0]

    def test_a_leader_whose_signer_fails_is_reported_and_then_replaced(self):
        leader, *standbys = self.make_hosts().bootstrap().roles()
        leader.sim("signerFails", True)
        problem = self.only_critical("blocks_unpublished")
        self.assertEqual(problem["member"], leader.id)
        self.assertIn("so check the signer", problem["fix"])
        self.assertTrue(leader.ctl("status", None).stdout.startswith("The leader's blocks reach no other"))
        until(lambda: "gossip_lost" in leader.log(), 60)
        self.await_block_from(*standbys)
        eventually(lambda: not self.problems())
        self.assert_one_growing_chain()

    def test_a_sound_leader_stays_beside_standbys_whose_packets_vanish(self):
        leader = self.make_hosts().bootstrap().leader()
        eventually(lambda: len(leader.call("conductor_status")["linkedPeers"]) == 2)
        leader.sim("link", "silent")
        self.assert_stays(lambda: "gossip_lost" not in leader.log(), 55)
        problem = self.only_critical("blocks_unpublished")
        self.assertTrue(problem["fix"].startswith("Check the peers"), problem["fix"])
        leader.ctl(problem["fix"].rpartition("conductorctl ")[2])
        self.assert_one_growing_chain()

    def set_peer_count(self, hosts, count):
        """Returns when the gate of each of those members has noticed."""
        for host in hosts:
            host.sim("peerCount", count)
        eventually(lambda: all("op-node-peers" in host.call("conductor_peerStatus").get("failingGates", []) for host in hosts))

    def fail_a_common_gate(self, prefer_first=False, **settings):
        """Returns the members' roles. The gates `fuse` and `signer` of a member fail while it has the files `blown` and `unsigned`."""
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="0s", **settings)
        for host in hosts.all:
            config = host.folder / "fuse.toml"
            config.write_text("".join(f'[[health]]\nname = "{gate}"\nplugin = "io.conductord.exec"\n'
                                      f'options.command = ["/bin/sh", "-c", "test ! -e {host.folder}/{file} || exit 2"]\n'
                                      for gate, file in (("fuse", "blown"), ("signer", "unsigned"))))
            host.set(CONFIG=str(config), PRIORITY=str(int(prefer_first and host is hosts[1])))
        hosts.bootstrap().await_readiness()
        leader, *standbys = hosts.roles()
        for host in standbys:
            (host.folder / "blown").touch()
        eventually(lambda: all(host.call("conductor_peerStatus").get("failingMs", 0) > 2000 for host in standbys))
        (leader.folder / "blown").touch()
        eventually(lambda: all(host.call("conductor_peerStatus").get("failingMs", 0) > 5000 for host in hosts.all[:3]))
        return hosts.roles()

    def test_a_leader_without_peers_gives_way_although_another_gate_fails_everywhere(self):
        leader, *standbys = self.fail_a_common_gate()
        leader.sim("link", "cut")
        leader.sim("peerCount", 0)
        until(lambda: any(host.call("conductor_leader") for host in standbys), 20)
        self.await_block_from(*standbys)
        self.assert_stays(lambda: not leader.call("conductor_leader"), 10)
        self.assert_one_growing_chain()

    def test_a_leader_stays_if_the_standbys_lose_their_peers_too(self):
        leader, *standbys = self.fail_a_common_gate()
        leader.sim("link", "cut")
        self.set_peer_count(standbys, 0)
        leader.sim("peerCount", 0)
        self.assert_stays(lambda: leader.call("conductor_leader"), 12)

    def test_a_leader_without_peers_gives_way_although_all_have_too_few(self):
        leader, *standbys = self.make_hosts(CONTROL_BLOCK_TIMEOUT="0s", HEALTHCHECK_MIN_PEER_COUNT="2").bootstrap().roles()
        self.set_peer_count(standbys, 1)
        self.set_peer_count([leader], 1)
        self.assert_stays(lambda: leader.call("conductor_leader"), 6)
        leader.sim("link", "cut")
        leader.sim("peerCount", 0)
        until(lambda: any(host.call("conductor_leader") for host in standbys), 15)
        self.await_block_from(*standbys)
        self.assert_stays(lambda: not leader.call("conductor_leader"), 10)

    def test_leadership_returns_from_a_standby_that_was_cut_off_unnoticed(self):
        leader, standby, drained = self.fail_a_common_gate(HEALTHCHECK_MIN_PEER_COUNT="2")
        drained.ctl("drain")
        leader.sim("link", "silent")
        leader.sim("peerCount", 1)
        until(lambda: standby.call("conductor_leader"), 20)
        self.await_block_from(standby)
        standby.sim("peerCount", 0)
        until(lambda: leader.call("conductor_leader"), 20)
        self.assert_stays(lambda: leader.call("conductor_leader"), 10)
        self.assert_one_growing_chain()

    def test_a_priority_takes_leadership_to_no_member_without_peers(self):
        self.fail_a_common_gate(prefer_first=True)
        leader, *standbys = self.hosts.all
        eventually(lambda: leader.call("conductor_leader"))
        self.await_block_from(leader)
        leader.sim("link", "cut")
        leader.sim("peerCount", 0)
        until(lambda: any(host.call("conductor_leader") for host in standbys), 20)
        terms = leader.log().count("event=leader_gained")
        self.assert_stays(lambda: leader.log().count("event=leader_gained") == terms, 40)

    def test_a_successor_with_a_dead_signer_gives_way_again(self):
        leader, unsigned, other = self.fail_a_common_gate()
        unsigned.sim("signerFails", True)
        (unsigned.folder / "unsigned").touch()
        eventually(lambda: all(host.call("conductor_peerStatus").get("unheardMs", 9999) < 1000 for host in (unsigned, other))
                   and unsigned.call("conductor_peerStatus")["failingMs"] in range(4000, 5000))
        leader.ctl(f"drain --to {unsigned.id} --force --wait 5s", None)
        eventually(lambda: "event=leader_gained" in unsigned.log())
        until(lambda: other.call("conductor_leader"), 20)

    def test_a_leader_whose_common_gate_flaps_stays_beside_standbys_that_are_cut_off(self):
        leader, *_ = self.fail_a_common_gate()
        leader.sim("link", "silent")
        (leader.folder / "blown").unlink()
        eventually(lambda: "failingMs" not in leader.call("conductor_peerStatus"))
        (leader.folder / "blown").touch()
        self.assert_stays(lambda: leader.call("conductor_leader"), 12)

    def test_the_peers_of_another_program_are_no_evidence(self):
        leader = self.make_hosts(node="kona").bootstrap().leader()
        eventually(lambda: all(host.call("conductor_status")["peerId"] for host in self.hosts.all))
        self.assert_stays(lambda: not leader.call("conductor_status")["linkedPeers"], 12)

    def test_a_fork_that_only_the_profile_has_is_reported(self):
        hosts = self.make_hosts()
        rollup = hosts.folder / "rollup.json"
        rollup.write_text(json.dumps(rpc(hosts[1].node_url, "optimism_rollupConfig") | {"karst_time": int(time.time()) + 1800}))
        for host in hosts.all:
            host.set(ROLLUP_CONFIG=str(rollup))
        hosts.bootstrap()
        self.assertIn("on the profile of", self.only_critical("forks_differ")["text"])

    def test_an_engine_with_another_first_block_than_its_node_is_reported(self):
        _, standby, _ = self.make_hosts().bootstrap().roles()
        standby.sim("claimBlock", "0x0", rpc(standby.engine_url, "eth_getBlockByNumber", "0x0", False) | {"hash": "0x" + "ab" * 32})
        eventually(lambda: any((one["code"], one["member"]) == ("wrong_chain", standby.id) and "and the engine 0xabab" in one["text"]
                               for one in self.problems()))

    def test_a_rolling_upgrade_adds_a_fork(self):
        hosts = self.make_hosts().bootstrap()
        leader, *standbys = hosts.roles()
        at = int(time.time()) + 1800
        for host in (*standbys, leader):
            if host is leader:
                self.assertIn(f"not set on {leader.id}", self.only_critical("forks_differ")["text"])
            host.ctl("drain")
            host.sim("forkTime", "karst", at)
            host.restart_node_between_blocks()
            host.ctl("undrain")
        eventually(lambda: not self.problems())

    def test_the_advice_leads_back_from_a_missed_fork(self):
        hosts = self.make_hosts().bootstrap()
        leader, *standbys = hosts.roles()
        at = int(time.time()) + 3
        for host in standbys:
            host.sim("forkTime", "karst", at)
        problem = self.only_critical("blocks_unpublished")
        self.assertIn("forks.karst", problem["text"])
        self.assertEqual(hosts.active(), [leader])
        self.assertIn(f"Stop op-node and its engine on {leader.id}", problem["fix"])
        for program in ("cl", "el"):
            leader.sim("program", program, "dead")
        before = head_of(standbys[0])["number"]
        for command in ("drain", "reset-head"):
            leader.ctl(eventually(lambda command=command: re.search(f"conductorctl ({command} .*)", self.problems()[0]["fix"]))[1])
        eventually(lambda: all(head_of(host)["number"] > before for host in standbys))


if __name__ == "__main__":
    unittest.main()
