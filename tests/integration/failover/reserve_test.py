"""Standbys that could not take over, and what `status` knows after a restart."""
# ctest: COST 90
import json
import unittest

from rig.hosts import HostsTest, eventually


class Reserve(HostsTest):
    def status(self):
        return json.loads(self.hosts.laptop.ctl("status -o json", None).stdout)

    def await_ok(self):
        eventually(lambda: not self.status()["problems"])

    def test_a_node_that_has_lost_its_conductor_flags_is_not_ready_and_never_started(self):
        hosts = self.make_hosts().bootstrap()
        leader, *standbys = hosts.roles()
        for host in standbys:
            host.sim("conductorFlags", False)
            host.restart_node()
            eventually(lambda host=host: "no conductor enabled" in host.call("conductor_status")["notReady"])
        self.assertIn("OP_NODE_CONDUCTOR_ENABLED", self.problem(leader, "not_ready")["fix"])
        leader.stop()
        self.assert_stays(lambda: not set(hosts.active()) & set(standbys), 6)
        standbys[0].sim("conductorFlags", True)
        standbys[0].restart_node()
        self.await_block_from(standbys[0])
        self.assert_one_growing_chain()

    def test_a_node_that_polling_disturbs_is_asked_after_its_absence(self):
        leader, standby, _ = self.make_hosts(node="base").bootstrap().roles()
        standby.sim("conductorFlags", False)
        standby.sim("restart", 2500)
        self.assertEqual(self.problem(leader, "not_ready")["member"], standby.id)

    def test_such_a_node_is_still_stopped_if_it_comes_back_sequencing(self):
        hosts = self.make_hosts().bootstrap()
        leader, standby, _ = hosts.roles()
        standby.sim("conductorEnabled", False)
        self.problem(leader, "not_ready")
        standby.restart_node(active=True)
        eventually(lambda: hosts.active() == [leader])

    def test_a_node_that_gives_an_error_has_not_said_no(self):
        standby = self.make_hosts().bootstrap().roles()[1]
        standby.sim("restart", 2000)
        self.assert_stays(lambda: not standby.call("conductor_status")["notReady"], 4)

    def test_a_disk_that_stays_slow_is_a_warning_that_ends_by_itself(self):
        hosts = self.make_hosts()
        disks = {host: host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS") for host in hosts.all}
        leader, standby, _ = hosts.bootstrap().roles()
        disks[standby].write_text("slow 450")
        self.assertEqual(self.problem(leader, "disk_slow")["member"], standby.id)
        disks[standby].unlink()
        self.await_ok()

    def test_a_volume_that_is_almost_full_is_a_warning_that_refuses_no_drain(self):
        hosts = self.make_hosts()
        hosts[2].preload("small_volume", "CONDUCTOR_VOLUME", "volume")
        hosts[2].environment |= {"CONDUCTOR_VOLUME": str(hosts[2].folder), "CONDUCTOR_VOLUME_BYTES": str(100 << 20)}
        hosts.bootstrap()
        self.assertEqual(self.problem(hosts[1], "disk_full")["member"], "seq-2")
        hosts[3].ctl("drain")

    def test_a_wrong_clock_is_a_warning_that_ends_by_itself(self):
        hosts = self.make_hosts()
        clock = hosts[3].preload("wall_clock", "CONDUCTOR_WALL_CLOCK")
        hosts.bootstrap()
        for seconds in ("5", "-5"):
            clock.write_text(seconds)
            self.assertEqual(self.problem(hosts[1], "clock_skew")["member"], "seq-3")
            clock.write_text("0")
            self.await_ok()

    def test_doctor_warns_of_an_emergency_option_that_has_stayed(self):
        hosts = self.make_hosts().bootstrap()
        standby = hosts.roles()[1]
        standby.stop()
        standby.set(RAFT_JOIN="new", STORAGE_GIVE_UP_UNREADABLE="true")
        standby.start()
        self.await_ok()
        findings = json.loads(standby.ctl("doctor -o json", None).stdout)["findings"]
        warned = " ".join(one["text"] for one in findings if one["result"] == "warning" and one["member"] == standby.id)
        self.assertIn("raft.join", warned)
        self.assertIn("storage.give-up-unreadable", warned)

    def test_a_preferred_member_that_cannot_dial_out_gets_no_leadership(self):
        hosts = self.make_hosts(network=True).bootstrap()
        leader, preferred, other = hosts.roles()
        preferred.stop()
        for port in (hosts.raft_port, hosts.rpc_port):
            hosts.router.drop([(preferred.ip, leader.ip), (preferred.ip, other.ip)], f"ipproto tcp dport {port}")
        preferred.set(PRIORITY="10")
        preferred.start()
        self.problem(leader, "peer_unreachable")
        self.assertEqual(preferred.call("conductor_status")["priority"], 0)
        hosts.heal()
        eventually(lambda: preferred.call("conductor_status")["priority"] == 10)

    def test_after_a_restart_of_all_conductors_a_halted_chain_does_not_produce(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.sim("stall", True)
        eventually(lambda: self.status()["chain"] == "stopped")
        for host in hosts.all:
            host.kill()
        for host in hosts.all:
            host.start()
        hosts.leader()
        self.assert_stays(lambda: self.status()["chain"] != "running", 4)


if __name__ == "__main__":
    unittest.main()
