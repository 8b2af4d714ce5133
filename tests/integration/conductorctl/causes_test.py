"""The tool names the true cause, and reports no success that did not happen."""
# ctest: COST 70
import json
import unittest

from rig.harness import fetch, local
from rig.hosts import eventually
from rig.locked import LockedTest


def words(done):
    return " ".join(done.text.split())


class Causes(LockedTest):
    def test_a_failed_start_is_named_until_a_start_works(self):
        hosts = self.make_hosts(CONTROL_BLOCK_TIMEOUT="3s").bootstrap()
        broken = hosts.roles()[1]
        for fault in (("conductor", local(self.port())),
                      ("fault", "cl", {"method": "admin_startSequencer", "kind": "hang", "ms": 60000, "times": 0})):
            broken.sim(*fault)
            hosts.await_readiness()
            earlier = broken.log().count("event=leader_lost")
            hosts.leader().call("conductor_transferLeaderToServer", broken.id, broken.raft)
            eventually(lambda earlier=earlier: broken.log().count("event=leader_lost") > earlier)
            self.assertIn("failed to start sequencer", words(broken.ctl("log")))
            self.assertIn("OP_NODE_CONDUCTOR_RPC", words(broken.ctl("doctor", None)))
            broken.sim("conductor", broken.url)
            broken.sim("clearFaults")
            hosts.await_readiness()
            broken.ctl(f"transfer --to {broken.id}")
            self.assertNotIn("OP_NODE_CONDUCTOR_RPC", words(broken.ctl("doctor", None)))
            broken.ctl("transfer")

    def test_hanging_disks_are_named_with_the_code_of_each_problem(self):
        hosts = self.make_hosts(STORAGE_STALL_TIMEOUT="2s")
        disks = [host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS") for host in hosts.all]
        hosts.bootstrap()
        for disk in disks:
            disk.write_text("hold")
            self.addCleanup(disk.unlink)
        eventually(lambda: "Check their volumes" in words(hosts[1].ctl("status", None)))
        shown = hosts[1].ctl("status", None).stdout
        self.assertRegex(shown, r"\n +-> Check their volumes.*\n +Code: no_leader\n")
        self.assertIn("Code: no_leader", fetch(hosts[1].url, "/status"))
        self.assert_stays(lambda: "Restart op-node" not in hosts[1].ctl("status", None).stdout, 6)

    def test_a_stop_that_has_failed_is_not_advised_again(self):
        leader, standby, _ = self.make_hosts().bootstrap().roles()
        leader.fail_stop(0)
        leader.call("conductor_transferLeaderToServer", standby.id, standby.raft)
        eventually(lambda: f"-> Restart op-node on {leader.id}. Its conductor has failed" in standby.ctl("status", None).stdout)
        refusal = json.loads(standby.ctl(f"sequencer stop {leader.id} --wait 2s -o json", 1).stdout)
        self.assertIn(f"Restart op-node on {leader.id}", refusal["fix"])
        leader.sim("clearFaults")
        eventually(lambda: not leader.call("conductor_status")["stopFailed"])

    def test_a_dead_engine_is_named(self):
        leader, standby, _ = self.make_hosts().bootstrap().roles()
        standby.sim("program", "el", "dead")
        eventually(lambda: not standby.call("conductor_sequencerHealthy"))
        self.assertIn(f"The execution client of {standby.id} does not respond", words(leader.ctl("status", None)))

    def test_a_certificate_near_its_end_is_named_and_a_short_lived_one_is_not(self):
        hosts = self.prepare(3)
        self.install(hosts[2], self.authority.member("seq-2", [hosts[2].ip], days=1, starts_in=-364))
        self.install(hosts[3], self.authority.member("seq-3", [hosts[3].ip], days=1, starts_in=0))
        for host in hosts.all:
            self.modes(host, "prefer", "off")
        hosts.bootstrap()
        problems = json.loads(hosts[1].ctl("status --output json", None).stdout)["problems"]
        self.assertEqual([problem["member"] for problem in problems if problem["code"] == "certificate_expiring"], ["seq-2"])

    def test_a_reload_that_keeps_the_old_check_fails(self):
        host = self.prepare(1)[1]
        table = '[[health]]\nname = "script"\nplugin = "io.conductord.exec"\noptions = {{ command = ["{}"] }}\n'
        self.write(host, "conf.d/script.toml", table.format("/bin/true"))
        host.start()
        self.write(host, "conf.d/script.toml", table.format("true"))
        self.assertNotIn("Done", host.ctl("reload", 1).text)
        self.assertEqual(json.loads(host.ctl("reload --output json", 1).stdout)["kept"], ["script"])

    def test_a_typo_replaces_no_member(self):
        hosts = self.make_hosts(4).bootstrap()
        hosts[4].start()
        hosts[1].ctl(f"member add seq-4 {hosts[4].raft} --nonvoter")
        done = hosts[1].ctl(f"member replace seq3 seq-4 {hosts[4].raft}")
        self.assert_prints(done, "seq-4 is a nonvoter, and no member has the id seq3")
        self.assertNotIn("Disable", done.text)


if __name__ == "__main__":
    unittest.main()
