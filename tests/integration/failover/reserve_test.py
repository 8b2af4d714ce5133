"""A standby counts as a reserve only if it could take over, and `status` names what it lacks."""
# ctest: COST 200
import json
import time
import unittest

from rig.harness import until
from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest


class Reserve(PluginHostsTest):
    def problems(self):
        return json.loads(self.hosts.laptop.ctl("status -o json", None).stdout)["problems"]

    def test_drain_avoids_a_standby_that_derives_nothing(self):
        hosts = self.make_hosts(block_ms=1000).bootstrap()
        leader, stuck, sound = hosts.roles()
        stuck.sim("stopDeriving")
        time.sleep(30)
        for host in (leader, sound):  # then all are degraded, half a minute after the first
            host.sim("stopDeriving")
        [problem] = until(self.problems, 110)
        self.assertEqual((problem["member"], problem["code"]), (stuck.id, "unhealthy"))
        self.assertIn("beacon and L1 endpoints", problem["fix"])
        leader.ctl("drain")
        self.assertIs(hosts.leader(), sound)
        leader.ctl("undrain")

        until(lambda: sum("derived from no L1 block" in problem["text"] for problem in self.problems()) == 3, 60)
        elections = self.elections_won()
        self.assert_stays(lambda: self.elections_won() == elections, 12)
        self.assert_one_growing_chain()

    def restart_with_hanging_check(self, host, role="gate"):
        """Returns the file for which the check waits."""
        signer = host.folder / "signer"
        command = ["/bin/sh", "-c", f"until [ -e '{signer}' ]; do sleep 0.1; done"]
        (host.folder / "conf.d/signer.toml").write_text(
            f'[[health]]\nname = "signer"\nplugin = "io.conductord.exec"\nrole = "{role}"\ninterval = "100s"\ntimeout = "90s"\n'
            f"options = {{ command = {json.dumps(command)} }}\n")
        host.stop()
        host.start()
        eventually(lambda: host.call("conductor_status")["health"] in ("healthy", "stalled"))
        return signer

    def test_a_member_is_in_service_only_when_its_gates_have_had_a_result(self):
        hosts = self.prepare(3).bootstrap()
        leader, pending, advised = hosts.roles()
        self.restart_with_hanging_check(advised, role="advice")
        eventually(lambda: not self.problems())

        pending.ctl("drain")
        signer = self.restart_with_hanging_check(pending)
        self.assertIn("the check signer", pending.ctl("undrain --wait 3s", 1).text)
        pending.ctl("resume")
        eventually(lambda: [(one["code"], one["member"]) for one in self.problems()] == [("check_pending", pending.id)])
        self.assertIn("the check signer", leader.ctl(f"transfer --to {pending.id}", 1).text)
        signer.touch()
        eventually(lambda: not self.problems())
        leader.ctl(f"transfer --to {pending.id}")

    def test_a_gate_without_a_result_delays_no_failover_and_no_restart_of_the_chain(self):
        hosts = self.prepare(3).bootstrap()
        leader, pending, dead = hosts.roles()
        pending.ctl("drain")
        self.restart_with_hanging_check(pending)
        for host in (dead, leader):
            host.sim("program", "cl", "dead")
        eventually(lambda: any(problem["text"].startswith("The chain has stopped") for problem in self.problems()))
        pending.ctl("undrain")
        self.await_block_from(pending)
        self.assertEqual([check["name"] for check in pending.call("conductor_status")["checks"] if not check["verdict"]], ["signer"])

    def test_status_names_the_flag_that_a_node_lacks(self):
        _, standby, _ = self.make_hosts().bootstrap().roles()
        for method in ("admin_sequencerActive", "admin_conductorEnabled"):
            standby.sim("fault", "cl", {"method": method, "kind": "error", "code": -32601, "times": 0,
                                        "text": f"the method {method} does not exist/is not available"})
        [problem] = eventually(self.problems)
        self.assertEqual(problem["member"], standby.id)
        self.assertIn("--rpc.enable-admin", problem["fix"])
        standby.sim("clearFaults")
        eventually(lambda: not self.problems())


if __name__ == "__main__":
    unittest.main()
