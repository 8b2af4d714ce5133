"""Two clusters and recorded op-conductors share a real Prometheus and Alertmanager. Each fault reaches its own team only."""
# ctest: COST 80
import gzip
import http.server
import json
import shutil
import threading
import unittest

from rig.case import Program
from rig.harness import ROOT, until
from rig.prometheus import SCRAPE_S, AlertsTest, allowed_s
from rig.servers import Server

FASTER = 2


class Recording(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        page = gzip.decompress((ROOT / f"tests/data/metrics{self.path}.txt.gz").read_bytes())
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\n" + page)


class Routes(AlertsTest):
    def op_conductors(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recording))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return [{"targets": [f"127.0.0.1:{server.server_port}"], "labels": {"__metrics_path__": f"/{name}", "instance": name}}
                for name in ("base-steady-leader", "base-steady-follower", "okx-steady-follower")]

    def start_alertmanager(self, routes):
        self.receivers, address = {name: Server(self) for name in ("default", *routes)}, f"127.0.0.1:{self.port()}"
        (self.work / "routes.yml").write_text(json.dumps({
            "route": {"receiver": "default", "group_by": ["..."], "group_wait": "0s",
                      "routes": [{"receiver": name, "match": labels} for name, labels in routes.items()]},
            "receivers": [{"name": name, "webhook_configs": [{"url": server.url, "send_resolved": False}]} for name, server in self.receivers.items()]}))
        Program(self, "alertmanager", shutil.which("prometheus-alertmanager"), f"--config.file={self.work}/routes.yml",
                f"--storage.path={self.work}/alerts", f"--web.listen-address={address}", "--cluster.listen-address=")
        return address

    def received(self, receiver, label="alertname"):
        return {alert["labels"].get(label) for post in self.receivers[receiver].accepted() for alert in post["alerts"]}

    def test_each_fault_reaches_its_own_team(self):
        routes, clusters, jobs = {"main": {"namespace": "main"}, "test": {"team": "test", "env": "staging"}}, {}, {"old": self.op_conductors()}
        for name, labels in routes.items():
            clusters[name] = self.prepare(3, block_ms=1000).bootstrap()
            jobs[name] = [{"targets": [f"{host.ip}:{self.metrics_port}"], "labels": labels | {"zone": host.id}} for host in clusters[name].all]
        self.scrape(jobs, FASTER, alerting={"alertmanagers": [{"static_configs": [{"targets": [self.start_alertmanager(routes)]}]}]})
        halt = {"NoLeader", "ConductorDown"}
        for name, lost in (("main", 2), ("test", 3)):
            self.assertFalse(self.received(name) & halt)
            for host in clusters[name].all[:lost]:
                host.crash()
            # Prometheus is new, so the rules may first need their minute to learn the members. The manual's limit covers that.
            until(lambda name=name: halt <= self.received(name), allowed_s(SCRAPE_S, False) / FASTER)
        self.assertEqual({name: self.received(name, "job") for name in self.receivers}, {"main": {"main"}, "test": {"test"}, "default": set()})


if __name__ == "__main__":
    unittest.main()
