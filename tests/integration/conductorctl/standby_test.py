"""doctor tries the settings that only a leader uses (docs/design/doctor.md#the-probe-of-the-node)."""
# ctest: COST 60
import json
import threading
import unittest

from rig.hosts import eventually
from rig.locked import TOKENS, LockedTest


class Standby(LockedTest):
    def findings(self, options=""):
        """The worst finding of each member."""
        order = ["skipped", "ok", "warning", "error"]
        found = json.loads(self.hosts[1].ctl(f"doctor -o json {options}", None).stdout)["findings"]
        return {one["member"]: one for one in sorted(found, key=lambda one: order.index(one["result"])) if one["check"] == "standby"}

    def assert_advice(self, host, pattern, options=""):
        finding = self.findings(options)[host.id]
        self.assertRegex(f'{finding["result"]}: {finding["text"]} {finding["fix"]}', pattern)

    def test_each_wrong_url_gets_its_remedy(self):
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        leader, one, two = hosts.roles()
        self.assertEqual({member: found["result"] for member, found in self.findings().items()}, {one.id: "ok", two.id: "ok"})
        one.sim("conductor", f"http://{one.ip}:1")
        self.assert_advice(one, "error.*does not reach a conductor.*OP_NODE_CONDUCTOR_RPC")
        self.assertNotIn("every voter could take over", leader.ctl("doctor", 3).text)
        one.sim("conductor", leader.url)
        self.assert_advice(one, "error.*another member's conductor")
        one.sim("conductor", two.url)
        two.sim("conductor", one.url)
        self.assertEqual([found["result"] for found in self.findings().values()], ["error", "error"])
        self.assertEqual(hosts.active(), [leader])

    def test_a_monitor_is_not_taken_for_the_node(self):
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        _, one, two = hosts.roles()
        one.sim("conductor", two.url)
        done = threading.Event()

        def ask():
            while not done.is_set():
                one.call("conductor_leader")
        monitor = threading.Thread(target=ask)
        monitor.start()
        self.addCleanup(monitor.join)
        self.addCleanup(done.set)
        self.assertNotEqual(self.findings()[one.id]["result"], "ok")

    def test_a_token_needs_no_transfer(self):
        hosts = self.prepare(3).bootstrap()
        hosts.await_readiness()
        leader, standby, _ = hosts.roles()
        self.write(leader, "token", TOKENS["operator"])
        options = f"--token-file {leader.folder}/token"
        self.switch([standby], "off", "enforce")
        for user, pattern in (("", "error.*role node"), (f'u:{TOKENS["monitor"]}@', "error.*role node"), (f'u:{TOKENS["node"]}@', "^ok")):
            standby.sim("conductor", standby.url.replace("//", "//" + user))
            self.assert_advice(standby, pattern, options)

    def test_a_node_that_ignores_the_hash_is_not_probed(self):
        hosts = self.make_hosts(node="kona").bootstrap()
        leader, one, two = hosts.roles()
        two.hide_the_nodes_name()
        two.stop()
        two.start()
        for host in (one, two):
            self.assert_advice(host, "skipped.*not probed")
            self.assertNotIn("admin_startSequencer", host.sim("status")["cl_calls"])
        self.assertEqual(hosts.active(), [leader])

    def test_the_probe_does_not_disturb_a_failover(self):
        hosts = self.make_hosts().bootstrap()
        hosts.await_readiness()
        leader, *others = hosts.roles()
        results, done = set(), threading.Event()

        def probe(host):
            while not done.is_set():
                results.add(host.call("conductor_probeNode")["result"])
        threads = [threading.Thread(target=probe, args=(host,)) for host in others]
        for thread in threads:
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(done.set)
        eventually(lambda: "ok" in results)
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()
        self.assertLessEqual(results, {"ok", "inconclusive", "not_probed"})

    def test_engines_that_differ_in_the_miner_api(self):
        hosts = self.make_hosts().bootstrap()
        lacks_it = {"method": "miner_setMaxDASize", "kind": "error", "code": -32601, "text": "Method not found", "times": 0}
        hosts[2].sim("fault", "el", lacks_it)
        self.assert_advice(hosts[2], "warning.*lacks the miner API")
        for host in (hosts[1], hosts[3]):
            host.sim("fault", "el", lacks_it)
        eventually(lambda: "miner" not in hosts[1].ctl("doctor", None).text)


if __name__ == "__main__":
    unittest.main()
