"""Each node gets what its driver says that it needs, whatever the network's name or the driver's id."""
# ctest: COST 60
import json
import unittest

from rig.harness import BIN, RpcError, rpc
from rig.hosts import eventually
from rig.plugin_hosts import PluginHostsTest


def node_of(host):
    return (host.call("conductor_status")["node"] or {}).get("name")


def stops_of(host):
    return host.sim("status")["cl_calls"].get("admin_stopSequencer", 0)


class Traits(PluginHostsTest):
    def is_guarded(self, host, name):
        eventually(lambda: node_of(host) == name)
        return host.call("conductor_status")["guardsCommits"]

    def test_the_node_decides_and_not_the_network(self):
        hosts = self.make_hosts()
        rollup = hosts.folder / "rollup.json"
        rollup.write_text(json.dumps(rpc(hosts[1].node_url, "optimism_rollupConfig")))
        hosts[1].set(NETWORK="base-mainnet")
        hosts[2].set(NETWORK="op-mainnet")
        hosts[3].set(ROLLUP_CONFIG=str(rollup))
        for host in hosts.all:
            host.start()
        for like, name in (("op-node", "op-node"), ("base", "base-consensus"), ("op-node", "op-node")):
            for host in hosts.all:
                host.sim("like", like)
            for host in hosts.all:
                eventually(lambda host=host, like=like, name=name: self.is_guarded(host, name) == (like == "base"))

    def test_doctor_names_the_setting_for_a_node_that_is_not_recognised(self):
        hosts = self.make_hosts(node="base")
        for host in hosts.all[:2]:
            host.hide_the_nodes_name()
        hosts[2].set(CONTROL_STOP_SOFT_TIMEOUT="10s")
        hosts.bootstrap()
        self.assertEqual([self.is_guarded(host, "op-node") for host in hosts.all[:2]], [False, True])
        found = {row["member"]: row for row in json.loads(hosts[1].ctl("doctor -o json", None).stdout)["findings"] if row["check"] == "node"}
        self.assertEqual([found[host.id]["result"] for host in hosts.all], ["warning", "ok", "ok"])
        self.assertIn("control.stop-soft-timeout=10s", found["seq-1"]["fix"])
        self.assertIn("base-consensus", found["seq-3"]["text"])

    def test_a_cluster_changes_its_nodes_one_host_at_a_time(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.ctl("drain")
            host.sim("program", "cl", "dead")
            host.sim("like", "base")
            host.sim("resetTime", 3000)
            eventually(lambda host=host: host.call("conductor_status")["sequencing"] is None)
            self.await_block_from(*(other for other in hosts.all if other is not host))
            host.sim("program", "cl", "running")
            eventually(lambda host=host: host.call("conductor_status").get("nodeObstacle") or not host.sim("status")["resetting"])
            host.ctl("undrain")
            self.assertEqual([host.sim("status")[key] for key in ("resets", "resetting")], [1, False])
            if host is hosts[1]:
                eventually(lambda: "Nodes: base-consensus on seq-1; op-node on seq-2, seq-3" in hosts[1].ctl("status", None).text)
        self.assert_one_growing_chain()

    def test_undrain_waits_until_the_conductor_knows_the_state_of_its_node(self):
        standby = self.make_hosts().bootstrap()[3]
        standby.ctl("drain")
        standby.sim("fault", "cl", {"method": "admin_sequencerActive", "kind": "nonsense", "status": 503})
        eventually(lambda: standby.call("conductor_status")["sequencing"] is None)
        self.assert_prints(standby.ctl("undrain --wait 3s", 1), "has not said whether it sequences")
        standby.sim("clearFaults")
        standby.ctl("undrain")

    def test_a_copy_of_the_kona_driver_under_another_id_protects_its_node(self):
        hosts = self.prepare(3, '[driver]\nplugin = "org.example.kona-2"\n', node="kona")
        original = (BIN.parent / "lib/conductord/plugins/driver-kona.so").read_bytes()
        (hosts.folder / "copy.so").write_bytes(original.replace(b"io.conductord.kona", b"org.example.kona-2"))
        self.install(hosts.folder / "copy.so")
        hosts[1].set(HEALTHCHECK_EXECUTION_P2P_RPC_URL=hosts[2].engine_url)
        hosts.bootstrap()
        self.assertRegex(json.dumps(hosts[1].call("conductor_status")["settings"]), 'execution_fallback of [^:]*: "execution-p2p"')
        leader = hosts.leader()
        self.assertTrue(self.is_guarded(leader, "kona-node"))
        earlier = len(leader.log())
        leader.call("conductor_transferLeader")
        self.assertRegex(leader.log()[earlier:], "(?s)event=seq_stop_ok.*event=leader_lost")
        self.assert_one_growing_chain()

    def test_a_transfer_that_is_refused_stops_nothing(self):
        hosts = self.make_hosts(4, node="base").bootstrap()
        leader = hosts.leader()
        self.assertTrue(self.is_guarded(leader, "base-consensus"))

        def assert_refused(method, *params):
            before = stops_of(leader)
            with self.assertRaises(RpcError):
                leader.call(method, *params)
            self.assertEqual(stops_of(leader), before)
        assert_refused("conductor_transferLeaderToServer", "seq-4", hosts[4].raft)
        for host in hosts.all[:3]:
            if host is not leader:
                leader.call("conductor_demoteVoter", host.id, 0)
                assert_refused("conductor_transferLeaderToServer", host.id, host.raft)
        assert_refused("conductor_transferLeader")
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
