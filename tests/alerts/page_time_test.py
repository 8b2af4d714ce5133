"""With the manual's prometheus.yml and the packaged rules as they stand, a halt pages within a minute, and a failover does not.
That also holds where Prometheus gets no stale marker. It prints the times."""
# ctest: STAGE slow
import json
import random
import signal
import time
import unittest
from urllib.parse import quote

from rig.dashboard import queries
from rig.harness import fetch, until
from rig.prometheus import AGENT, CONFIG, RULES, SCRAPE_S, AlertsTest

JOB = "our-chain"
LIMIT_S = 60


class PageTime(AlertsTest):
    def scraper(self, hosts, **more):
        targets = [f"{host.ip}:{self.metrics_port}" for host in hosts]
        return json.dumps({"scrape_configs": [{"job_name": JOB, "scrape_interval": f"{SCRAPE_S}s", "static_configs": [{"targets": targets}]}], **more})

    def start_central(self):
        self.central = self.launch("prometheus", self.prometheus_port, self.config, "--web.enable-remote-write-receiver")

    def watch(self, setup):
        """Returns the leader and the two followers."""
        hosts = self.prepare(3, block_ms=2000, patient=False).bootstrap()
        self.prometheus_port, self.agents = self.port(), {}
        if setup == "central":
            self.config = CONFIG.replace("/usr/share/doc/conductord/examples", str(RULES.parent)).replace(":7300", f":{self.metrics_port}")
            self.config = self.config.replace("10.0.0.", hosts.subnet)
        elif setup == "agents":
            self.config = json.dumps({"rule_files": [str(RULES)]})
            receiver = {"url": f"http://127.0.0.1:{self.prometheus_port}/api/v1/write"}
            self.agents = {host.id: self.launch(f"agent-{host.id}", self.port(), self.scraper([host], remote_write=[receiver]), AGENT) for host in hosts.all}
        else:
            port = self.port()
            self.launch("federated", port, self.scraper(hosts.all))
            self.config = json.dumps({"rule_files": [str(RULES)], "scrape_configs": [{
                "job_name": "federate", "scrape_interval": f"{SCRAPE_S}s", "honor_labels": True, "metrics_path": "/federate",
                "params": {"match[]": [f'{{job="{JOB}"}}']}, "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}]})
        self.start_central()
        self.await_targets(3)
        self.assert_stays(lambda: not self.alerts("critical"), SCRAPE_S * (1 + random.random()))
        return hosts.roles()

    def lose(self, *hosts):
        for host in hosts:
            host.kill()
            if self.agents:
                self.agents[host.id].child.kill()

    def ask(self, query):
        return self.query(quote(query))

    def assert_pages(self):
        alerts = until(lambda: self.alerts("critical"), 150)
        took = time.time() - max(self.block_times())
        print(f"{self._testMethodName}: {alerts} fired {took:.0f} s after the last block")
        self.assertLess(took, LIMIT_S)

    def assert_no_page(self):
        self.assert_stays(lambda: not self.alerts("critical"), LIMIT_S + SCRAPE_S)
        self.assertEqual(self.ask('last_over_time(ALERTS{alertstate="firing", severity="critical"}[1h])'), [])
        rules = json.loads(fetch(self.prometheus_port, "/api/v1/rules"))["data"]["groups"][0]["rules"]
        self.assertEqual([rule["name"] for rule in rules if rule["health"] != "ok"], [])

    def restart_central(self, after_s):
        self.central.stop()
        time.sleep(after_s)
        self.start_central()
        until(lambda: self.query("up"), 90, (OSError, ValueError))

    def assert_only_the_halt_pages(self, setup):
        leader, *others = self.watch(setup)
        self.lose(leader)
        self.assert_no_page()
        self.assertIn("ConductorDown", self.alerts("warning"))
        self.lose(self.hosts.leader())
        self.assert_pages()
        self.assert_stays(lambda: self.alerts("critical"), SCRAPE_S)
        self.assertEqual(self.ask(queries("Leader", JOB, "1m")[0]), [{"member": "No leader"}])
        self.assertIn("no_quorum", [row.get("code") for row in self.ask(queries("Open problems", JOB, "1m")[0])])
        for host in (leader, *others):
            host.kill()
            host.start()
        until(lambda: not self.alerts("critical"), 150)

    def test_a_majority_is_down(self):
        self.lose(*self.watch("central")[:2])
        self.assert_pages()

    def test_no_node_builds_blocks(self):
        for host in self.watch("central"):
            host.sim("stall", True)
        self.assert_pages()

    def test_agents_die_with_their_hosts(self):
        self.assert_only_the_halt_pages("agents")

    def test_federation(self):
        self.assert_only_the_halt_pages("federation")

    def test_remote_write_pauses_and_prometheus_restarts(self):
        self.watch("agents")
        for sent, wait_s in ((signal.SIGSTOP, 15), (signal.SIGCONT, 30)):
            for agent in self.agents.values():
                agent.child.send_signal(sent)
            time.sleep(wait_s)
        self.restart_central(30)
        self.assert_no_page()

    def test_targets_vanish_while_prometheus_restarts(self):
        leader, _, _ = self.watch("central")
        self.central.stop()
        self.lose(leader)
        self.config = self.config.replace(f"{leader.ip}:", f"{self.hosts.leader().ip}:")
        self.restart_central(30)
        self.assert_no_page()
        self.central.stop()
        self.lose(self.hosts.leader())
        self.restart_central(0)
        self.assert_pages()


if __name__ == "__main__":
    unittest.main()
