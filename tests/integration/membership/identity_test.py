#!/usr/bin/env python3
"""Copied and restored directories, reused addresses, members left behind by recover, and several founders."""
# ctest: COST 200
import fcntl
import re
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from rig.harness import RpcError
from rig.hosts import HostsTest, eventually


def members(host):
    return [(server["id"], server["addr"]) for server in host.call("conductor_clusterMembership")["servers"] or []]


def status(host):
    return host.call("conductor_status")


def stored_id(host):
    found = re.search(r"^cluster (.*)$", (host.data / "identity").read_text(), re.M)
    return found and found[1]


def move_raft_port(host, address):
    host.raft = address
    ip, port = address.split(":")
    host.set(CONSENSUS_ADDR=ip, CONSENSUS_PORT=port, CONSENSUS_ADVERTISED=address)


def follower(hosts):
    leader = hosts.leader()
    return next(host for host in reversed(hosts.all) if host is not leader)


class IdentityTest(HostsTest):
    def test_the_directory_of_another_member_refuses_the_start(self):
        hosts = self.make_hosts().bootstrap()
        hosts[3].stop()
        hosts[3].restore_data(hosts[2].copy_data())
        log = hosts[3].start(refused=True)
        self.assertRegex(log, "data directory of member seq-2, not of seq-3.*move it away")
        self.assert_prints(hosts[3].ctl("recover --i-fenced-the-others", 1), "data directory of member seq-2")
        hosts[3].wipe()
        hosts[3].start()
        eventually(lambda: stored_id(hosts[3]) == stored_id(hosts[1]))
        self.assert_one_growing_chain()

    def test_directories_without_an_identity_gain_one_id_when_all_members_are_there(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.crash()
            (host.data / "identity").unlink()
        hosts[1].start()
        hosts[2].start()
        self.assert_one_growing_chain()
        self.assertEqual([stored_id(hosts[1]), stored_id(hosts[2])], [None, None])
        hosts[3].start()
        eventually(lambda: all(stored_id(host) for host in hosts.all))
        self.assertEqual({stored_id(host) for host in hosts.all}, {status(hosts[1])["clusterId"]})

    def test_a_reused_address_does_not_join_two_clusters_with_equal_member_ids(self):
        ours, theirs = self.make_hosts().bootstrap(), self.make_hosts(genesis_seed=8).bootstrap()
        for _ in range(2):
            theirs[1].ctl("transfer")  # their term is the higher one
        for hosts in (ours, theirs):
            if hosts.leader() is hosts[3]:
                hosts[1].ctl("transfer --to seq-1")
        stranger, own_address = ours[3], ours[3].raft
        before = (members(stranger), status(stranger)["term"])
        theirs[3].kill()
        stranger.stop()
        move_raft_port(stranger, theirs[3].raft)
        stranger.start()
        leader = theirs.leader()
        eventually(lambda: "leader_refused" in stranger.log() or members(stranger) != before[0])
        self.assertEqual(members(stranger), before[0])
        self.assertLess(status(stranger)["term"], status(leader)["term"])
        self.assertEqual(status(stranger)["refusedLeader"], f"{leader.id} at {leader.raft}")
        eventually(lambda: "member_stranger" in leader.log())

        # Its answers give the other cluster no majority.
        next(host for host in theirs.all[:2] if host is not leader).kill()
        eventually(lambda: not leader.call("conductor_leader"))
        self.assert_stays(lambda: not leader.call("conductor_leader"))
        self.assertEqual(stranger.log().count("event=leader_refused"), 1)

        stranger.stop()
        move_raft_port(stranger, own_address)
        stranger.start()
        ours.leader().crash()
        self.assert_one_growing_chain(ours)

    def test_a_conductor_of_another_cluster_is_unknown_to_the_peer_table(self):
        ours, theirs = self.make_hosts().bootstrap(), self.make_hosts(genesis_seed=8).bootstrap()
        host = follower(ours)
        other = next(peer for peer in ours.all if peer is not host)
        other.stop()  # or its Raft port would give the right report
        host.stop()
        pairs = zip(ours.all, theirs.all, strict=True)
        host.set(PEERS_RPC=",".join(f"{a.id}={(b if a is other else a).url}" for a, b in pairs))
        host.start()

        def paused():
            return {peer["id"]: peer["paused"] for peer in host.call("conductor_peers")}
        eventually(lambda: False in paused().values())
        self.assert_stays(lambda: paused()[other.id] is None, 2)

    def restore_the_founder(self, hosts):
        """Leaves a running cluster whose founder is down and has its directory from the founding."""
        for host in hosts.all:
            host.start()
        hosts[1].call("conductor_bootstrap")
        eventually(lambda: hosts[1].call("conductor_leader"))
        copy = hosts[1].copy_data()
        (copy / "paused").unlink(missing_ok=True)
        hosts[1].ctl("bootstrap")
        hosts[1].crash()
        self.assert_one_growing_chain()

        hosts[1].restore_data(copy)
        return hosts

    def test_a_copy_from_the_founding_that_reaches_no_peer_does_not_lead(self):
        hosts = self.restore_the_founder(self.make_hosts(network=True))
        hosts.cut(hosts[1])
        hosts[1].start()
        eventually(lambda: "sole_voter_waits" in hosts[1].log() or hosts[1] in hosts.active())
        self.assert_one_growing_chain()
        self.assertFalse(hosts[1].call("conductor_leader"))
        self.assert_prints(hosts[1].ctl("status", 4), "does not lead until it has heard from seq-2, seq-3")
        self.assert_prints(hosts[1].ctl("waive-peer-check", 1), "gets new blocks")
        hosts.heal()
        eventually(lambda: "empty its data directory" in status(hosts[1])["notReady"])
        self.assert_one_growing_chain()

    def test_a_founder_without_its_peers_needs_a_waiver_only_after_a_restart(self):
        hosts = self.make_hosts(RAFT_BOOTSTRAP="true")
        hosts[1].start()
        eventually(lambda: hosts[1].call("conductor_leader"))
        hosts[1].ctl("resume seq-1")
        self.assert_one_growing_chain()
        eventually(lambda: len(hosts.published()) > 4)
        hosts.cut_gossip(hosts[1])
        hosts[1].crash(lost=3)
        hosts[1].start()
        eventually(lambda: "sole_voter_waits" in hosts[1].log())
        self.assert_prints(hosts[1].ctl("status", 4), "conductorctl waive-peer-check")
        self.assert_prints(hosts[1].ctl("waive-peer-check"), "forks the chain if a sequencer runs on seq-2 or seq-3")
        self.assert_one_growing_chain()

    def test_a_survivor_restarts_without_the_members_that_were_fenced(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.call("conductor_pause")
        for host in hosts.all:
            host.crash()
        hosts[3].ctl("recover --i-fenced-the-others")
        hosts[3].start()
        eventually(lambda: hosts[3].call("conductor_leader"))
        hosts[3].call("conductor_resume")
        self.assert_one_growing_chain()
        hosts[3].crash()
        hosts[3].start()
        self.assert_one_growing_chain()

    def test_a_copy_from_the_founding_does_not_lead(self):
        hosts = self.restore_the_founder(self.make_hosts())
        hosts[1].start()
        self.assert_stays(lambda: not hosts[1].call("conductor_leader"))
        eventually(lambda: "empty its data directory" in status(hosts[1])["notReady"])
        self.assert_one_growing_chain()

        # After a waiver it leads while the others are silent, and gives way when they return.
        hosts[1].stop()
        (hosts[1].data / "displaced").unlink(missing_ok=True)  # the copy as it was before a leader called
        hosts[1].set(PAUSED="true")
        for host in hosts.all[1:]:
            host.freeze()
        hosts[1].start()
        eventually(lambda: status(hosts[1])["awaitedPeers"])
        hosts[1].call("conductor_waivePeerCheck")
        eventually(lambda: hosts[1].call("conductor_leader"))
        for host in hosts.all[1:]:
            host.thaw()
        eventually(lambda: not hosts[1].call("conductor_leader"))
        self.assert_one_growing_chain()

    def test_after_recover_the_old_members_are_strangers_until_they_are_emptied(self):
        hosts = self.make_hosts().bootstrap()
        survivor, old = hosts[3], hosts.all[:2]
        for host in hosts.all:
            host.call("conductor_pause")
        for host in old:
            host.crash()
            host.set(PAUSED="true")
        survivor.crash()
        survivor.ctl("recover --i-fenced-the-others")
        for host in old:
            host.start()
        old_leader = hosts.leader()
        survivor.start()
        eventually(lambda: survivor.call("conductor_leader") or len(members(survivor)) > 1)
        self.assert_stays(lambda: members(survivor) == [(survivor.id, survivor.raft)])
        self.assertLess(max(status(host)["term"] for host in old), 1000)
        self.assertIn("leader_refused", survivor.log())
        with self.assertRaisesRegex(Exception, "has the data of another cluster"):
            survivor.call("conductor_addServerAsVoter", old_leader.id, old_leader.raft, 0)
        survivor.call("conductor_resume")
        self.assert_one_growing_chain()

        copy = survivor.copy_data()
        for host in old:
            host.kill()
            host.wipe()
            host.set(PAUSED="false")
        for host in old:
            host.start()
            survivor.ctl(f"member add {host.id} {host.raft}")
        eventually(lambda: not any(status(host)["notReady"] for host in old))
        survivor.crash()
        self.assert_one_growing_chain()
        survivor.restore_data(copy)
        survivor.start()
        self.assert_stays(lambda: not survivor.call("conductor_leader"))
        self.assert_one_growing_chain()

    def test_recover_refuses_while_blocks_arrive(self):
        hosts = self.make_hosts(network=True).bootstrap()
        host = follower(hosts)
        hosts.cut(host)
        host.stop()
        self.assert_prints(host.ctl("recover --i-fenced-the-others --force", 1), "still gets new blocks")
        hosts.heal()
        host.start()
        self.assertEqual(len(members(host)), 3)

    def test_members_that_have_not_read_their_logs_allow_no_second_cluster(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.stop()
        hosts[3].wipe()
        # A locked directory delays the start as a slow disk does.
        with open(hosts[1].data / "lock", "a") as first, open(hosts[2].data / "lock", "a") as second:
            for host, lock in (hosts[1], first), (hosts[2], second):
                fcntl.lockf(lock, fcntl.LOCK_EX)
                host.launch()
                eventually(lambda host=host: host.call("health_status"))
            hosts[3].start()
            with self.assertRaisesRegex(RpcError, "does not respond: seq-1 seq-2"):
                hosts[3].call("conductor_bootstrap")
            with self.assertRaisesRegex(RpcError, "has not read its log"):
                members(hosts[1])
        self.assert_one_growing_chain()
        eventually(lambda: stored_id(hosts[3]) == stored_id(hosts[1]))

    def test_no_cluster_is_founded_while_a_listed_conductor_has_another_id(self):
        hosts = self.make_hosts()
        hosts[3].set(RAFT_SERVER_ID="seq-9")
        for host in hosts.all:
            host.start()
        self.assertRaisesRegex(RpcError, "responds under another id: seq-3", hosts[1].call, "conductor_bootstrap")
        self.assertEqual(members(hosts[1]), [])

    def test_bootstrap_on_all_hosts_at_once_founds_one_cluster(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        with ThreadPoolExecutor(2) as pool:
            hosts[3].freeze()  # both founders have asked each other by the time it answers
            calls = [pool.submit(host.call, "conductor_bootstrap") for host in hosts.all[:2]]
            time.sleep(0.3)
            hosts[3].thaw()
        if all(call.exception() for call in calls):  # it answered too late
            hosts[1].call("conductor_bootstrap")
        self.assertTrue(any(call.exception() for call in calls))
        eventually(lambda: any(members(host) for host in hosts.all))
        self.assertEqual(sum(len(members(host)) for host in hosts.all), 1)


if __name__ == "__main__":
    unittest.main()
