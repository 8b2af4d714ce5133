"""A real Prometheus scrapes one real cluster through many jobs at once, with the packaged rules as they stand. It prints the times."""
# ctest: STAGE slow
import contextlib
import http.client
import http.server
import json
import queue
import threading
import time
import unittest
from urllib.parse import quote

from rig.dashboard import queries
from rig.harness import fetch, until
from rig.prometheus import AGENT, INTERVALS_S, RULES, AlertsTest, allowed_s

LATE_S = 40  # an agent holds its samples back for up to 5 s more
JOBS = [f"{way}-{interval}" for interval in INTERVALS_S for way in ("direct", "agents", "late", "federation")]


def limit_of(job, diagnosed):
    way, interval = job.split("-")
    return allowed_s(int(interval), diagnosed and way == "direct")


class SlowLink(http.server.BaseHTTPRequestHandler):
    """Accepts each remote write at once, and queues it."""

    def do_POST(self):
        self.server.writes.put((time.monotonic() + LATE_S, dict(self.headers), self.rfile.read(int(self.headers["Content-Length"]))))
        self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")


def pass_on(writes, port):
    while write := writes.get():
        due, headers, body = write
        time.sleep(max(due - time.monotonic(), 0))
        for _ in range(60):  # Prometheus may be restarting
            with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as link:
                link.request("POST", "/api/v1/write", body, headers)
                with link.getresponse() as response:
                    if response.status < 500:
                        break
            time.sleep(1)


class PageTime(AlertsTest):
    def jobs(self, way, hosts):
        return [{"job_name": f"{way}-{interval}", "scrape_interval": f"{interval}s", "scrape_timeout": "4s",
                 "static_configs": [{"targets": [f"{host.ip}:{self.metrics_port}" for host in hosts]}]} for interval in INTERVALS_S]

    def start_slow_link(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), SlowLink))
        server.writes = queue.Queue()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        threading.Thread(target=pass_on, args=(server.writes, self.prometheus_port), daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.server_port

    def start_agent(self, host):
        writes = [{"url": f"http://127.0.0.1:{port}/api/v1/write", "write_relabel_configs": [{"source_labels": ["job"], "regex": f"{way}-.*", "action": "keep"}]}
                  for way, port in (("agents", self.prometheus_port), ("late", self.slow_port))]
        config = json.dumps({"scrape_configs": self.jobs("agents", [host]) + self.jobs("late", [host]), "remote_write": writes})
        self.agents[host.id] = self.launch(f"agent-{host.id}", self.port(), config, AGENT)

    def start_central(self):
        federation = [{"job_name": f"from-{interval}", "scrape_interval": f"{interval}s", "scrape_timeout": "4s", "honor_labels": True, "metrics_path": "/federate",
                       "params": {"match[]": [f'{{job="federation-{interval}"}}']}, "static_configs": [{"targets": [f"127.0.0.1:{self.federated_port}"]}]}
                      for interval in INTERVALS_S]
        config = json.dumps({"rule_files": [str(RULES)], "scrape_configs": self.jobs("direct", self.hosts.all) + federation})
        self.central = self.launch("prometheus", self.prometheus_port, config, "--web.enable-remote-write-receiver")

    def lose(self, *hosts):
        for host in hosts:
            host.kill()
            self.agents[host.id].child.kill()

    def bring_back(self, *hosts):
        for host in hosts:
            host.start()
            self.start_agent(host)

    def pages(self, query='ALERTS{alertstate="firing", severity="critical"}'):
        return {(alert["job"], alert["alertname"]) for alert in self.query(quote(query))}

    def watch(self, event, paged, diagnosed=True):
        """Each job must reach this state within its limit, and keep it until the slowest one has."""
        began, took, faults = time.monotonic(), {}, set()
        while (now := time.monotonic() - began) < max(limit_of(job, diagnosed) for job in JOBS if job not in took or len(took) == len(JOBS)):
            pages = self.pages()
            faults |= {f"{job} fires {name}" for job, name in pages if name != "NoLeader"}
            for job in JOBS:
                if any(paging == job for paging, _ in pages) == paged:
                    took.setdefault(job, round(now))
                elif job in took or now > limit_of(job, diagnosed):
                    faults.add(f"{job} {'changes its mind' if job in took else 'is late'}")
            if len(took) == len(JOBS) and now > max(took.values()) + 10:
                break
            time.sleep(1)
        print(f"{event}: {dict(sorted(took.items()))}")
        with self.subTest(event):
            self.assertEqual((sorted(faults), sorted(took)), ([], sorted(JOBS)))

    def test_only_a_halt_pages_and_only_while_it_lasts(self):
        hosts = self.prepare(3, block_ms=2000).bootstrap()
        self.prometheus_port, self.federated_port, self.agents = self.port(), self.port(), {}
        self.slow_port = self.start_slow_link()
        self.launch("federated", self.federated_port, json.dumps({"scrape_configs": self.jobs("federation", hosts.all)}))
        self.start_central()
        for host in hosts.all:
            self.start_agent(host)
        until(lambda: len(self.query(quote("count_over_time(op_conductor_up[5m]) > 1"))) == 3 * len(JOBS), 240, (OSError, ValueError))

        for host in hosts.all:
            host.ctl(f"transfer --to {host.id}")
            time.sleep(10)
        self.central.stop()
        time.sleep(30)
        self.start_central()
        first = hosts.leader()
        self.lose(first)
        time.sleep(180)
        with self.subTest("transfers, a restart of Prometheus, and a dead leader"):
            self.assertEqual(self.pages('last_over_time(ALERTS{alertstate="firing", severity="critical"}[1h])'), set())
            self.assertEqual({job: self.query(quote(queries("Leader", job, "1m")[0])) for job in JOBS}, dict.fromkeys(JOBS, [{"member": hosts.leader().id}]))

        second = hosts.leader()
        self.lose(second)
        self.watch("two hosts die", True)
        self.bring_back(first, second)
        self.watch("they return", False)
        self.lose(*hosts.all)
        self.watch("all hosts die", True, diagnosed=False)
        rules = [rule for group in json.loads(fetch(self.prometheus_port, "/api/v1/rules"))["data"]["groups"] for rule in group["rules"]]
        self.assertEqual([rule["name"] for rule in rules if rule["health"] != "ok"], [])


if __name__ == "__main__":
    unittest.main()
