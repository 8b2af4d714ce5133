"""conductorctl monitor beside real, dead, hanging and faulty conductors."""
import re
import socket
import unittest

from rig.case import Program
from rig.harness import BIN, LIMIT, ROOT, fetch, local, scrape, until
from rig.hosts import HostsTest
from rig.rpc_proxy import UNKNOWN_METHOD, RpcProxy


class MonitorTest(HostsTest):
    def setUp(self):
        self.metrics = self.port()

    def launch(self, config):
        (self.work / "mon.yaml").write_text(config)
        return Program(self, "monitor", BIN / "conductorctl", "monitor", self.work / "mon.yaml")

    def lone_member(self, **variables):
        host = self.make_hosts(1, PEERS_RPC="", **variables)[1]
        host.start()
        return host

    def watch(self, more, **nodes):
        return self.launch(f"metrics: {{enabled: yes, host: 127.0.0.1, port: '{self.metrics}'}}\npoll_interval: 100ms\n{more}\nnodes:\n" +
                           "".join(f"  {name}: {{rpc_address: '{url}'}}\n" for name, url in nodes.items()))

    def expect(self, wanted):
        """Waits for a scrape with these values, and returns it. None: the series is absent."""
        def matching():
            found = scrape(self.metrics, "op_conductor_mon_")
            return all(found.get(name) == value for name, value in wanted.items()) and found
        return until(matching)

    def test_the_file_of_the_manual_shows_a_cluster_through_an_override_and_a_failover(self):
        members, healthz = self.make_hosts().bootstrap().all, self.port()
        config = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/exporter.md").read_text(), re.S)[1]
        changes = {"0.0.0.0": "127.0.0.1", "port: 7310": f"port: {self.metrics}", "port: 8080": f"port: {healthz}", "30s": "100ms"}
        for old, new in (changes | {f"http://{member.id}:8547": member.url for member in members}).items():
            self.assertIn(old, config)
            config = config.replace(old, new)
        monitor = self.launch(config)
        states = {"paused": 0, "stopped": 0, "active": 1, "healthy": 1, "leader": 1}
        found = self.expect({f'node_state{{node="seq-1",state="{state}"}}': value for state, value in states.items()} | {
            "leader_count": 1, 'node_leader{leader="seq-1",node="seq-2"}': 1, 'node_leader{leader="seq-3",node="seq-2"}': 0,
            'cluster_membership_count{node="seq-3"}': 3, 'cluster_voters_count{node="seq-3"}': 3})
        self.assertIn('rpc_latency{method="conductor.LeaderWithID",node="seq-1"}', found)
        self.assertEqual(fetch(healthz, "/healthz"), "OK")

        members[2].call("conductor_overrideLeader", True)
        self.assertNotIn("N/A", str(self.expect({"leader_count": 2, 'node_state{node="seq-3",state="overridden"}': 1})))
        members[2].call("conductor_overrideLeader", False)
        self.expect({"leader_count": 1})
        members[0].kill()
        self.expect({"leader_count": 1, 'node_up{node="seq-1"}': 0, 'node_state{node="seq-1",state="leader"}': None})
        self.assertEqual(monitor.stop(), 0)

    def test_a_hanging_node_expires_and_delays_neither_the_others_nor_the_exit(self):
        conductor = self.lone_member()
        slow = RpcProxy(self, conductor.url)
        monitor = self.watch("rpc_timeout: 1h\nnode_state_expiration: 500ms", a=slow.url, b=conductor.url)
        self.expect({'node_up{node="a"}': 1, 'node_state{node="b",state="paused"}': 0})
        slow.responds.clear()
        self.expect({'node_up{node="a"}': 0, 'node_state{node="a",state="paused"}': None})
        conductor.call("conductor_pause")
        self.expect({'node_state{node="b",state="paused"}': 1})
        self.assertEqual(monitor.stop(), 0)

    def test_a_failed_method_is_counted_and_the_other_values_stay(self):
        odd = RpcProxy(self, self.lone_member(RAFT_BOOTSTRAP="true").url, conductor_paused=UNKNOWN_METHOD, conductor_active={"result": "yes"},
                       conductor_leaderWithID={"result": {"id": 'a"\nb'}},
                       conductor_clusterMembership={"result": [{"id": "a", "suffrage": 0}, {"id": "b", "suffrage": 1}]})
        monitor = self.watch("pol_interval: 1s", odd=odd.url)
        found = self.expect({"leader_count": 1, 'node_up{node="odd"}': 0, 'node_state{node="odd",state="active"}': None,
                             r'node_leader{leader="a\"\nb",node="odd"}': 1,
                             'cluster_membership_count{node="odd"}': 2, 'cluster_voters_count{node="odd"}': 1})
        self.assertIn('errors_total{error="unexpected_result",method="conductor.Active",node="odd"}', found)
        self.assertIn('errors_total{error="the_method_does_not_existis_not_available",method="conductor.Paused",node="odd"}', found)
        self.assertIn("mon.yaml:3: pol_interval", monitor.log())

    def test_an_error_in_the_file_names_line_and_key(self):
        for config, text in [("", "1: no nodes configured"), ("- a", "1: the file must consist of"), ("\na: b: c", "2: invalid YAML"),
                             ("nodes:\n  x:", "2: node [x] rpc address is missing"), ("nodes:\n  x:\n  x:", "3: nodes.x appears twice"),
                             ("nodes:\n  x:\n    rpc_address: nonsense", "3: nodes.x.rpc_address"), ("&a {nodes: *a, <<: *a}", "1: node ["),
                             ("metrics: {enabled: true}", "1: metrics is enabled but host or port are missing"),
                             ("healthz: {enabled: true, host: 127.0.0.1, port: 70000}", "1: healthz.port"),
                             ("metrics: {enabled: maybe}", "1: metrics.enabled"), ("poll_interval: -1s", "1: poll_interval"),
                             ("rpc_timeout: [1s]", "1: rpc_timeout")]:
            monitor = self.launch(config)
            self.assertEqual(monitor.child.wait(LIMIT), 2, config)
            self.assertIn("mon.yaml:" + text, monitor.log())

    def test_an_unknown_log_level_is_only_a_warning(self):
        monitor = self.watch("log_level: warning", gone=f"http://127.0.0.1:{self.port()}")
        self.expect({"leader_count": 0})
        self.assertIn("mon.yaml:3: log_level", monitor.log())

    def test_a_taken_port_names_its_key(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        monitor = self.watch(f"healthz: {{enabled: true, host: 127.0.0.1, port: {taken}}}", a=local(self.port()))
        self.assertEqual(monitor.child.wait(LIMIT), 1)
        self.assertIn("healthz.port", monitor.log())


if __name__ == "__main__":
    unittest.main()
