"""A real Prometheus with the packaged alert rules and the manual's intervals. A test shortens them, and the waits of the warnings, by one factor."""
import json
import os
import re
import shutil
from pathlib import Path
from typing import Any

from rig.case import Program
from rig.harness import ROOT, fetch, until
from rig.hosts import Host, eventually
from rig.plugin_hosts import PluginHostsTest

RULES = Path(os.environ.get("CONDUCTOR_RULES", ROOT / "packaging/dashboards/conductord.rules.yml"))
CONFIG = (ROOT / "docs/monitoring.md").read_text().split("```yaml\n")[1].split("```")[0]


def seconds(key: str, text: str, default: int) -> int:
    found = re.search(rf"^ *{key}: (\d+)([smh])$", text, re.M)
    return int(found[1]) * UNITS[found[2]] if found else default


UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}
# The defaults are those of Prometheus.
SCRAPE_S = seconds("scrape_interval", CONFIG, 60)
SCRAPE_TIMEOUT_S = seconds("scrape_timeout", CONFIG, 10)
EVALUATION_S = seconds("interval", RULES.read_text().split("- name: conductord\n")[1], seconds("evaluation_interval", CONFIG, 60))
INTERVALS_S = (5, 15, 30, 60)
AGENT = "--enable-feature=agent"
OF_THE_PAST = ("CommitsSlow",)  # it looks back for minutes, so no repair ends it within a test


def allowed_s(interval_s: int, diagnosed_and_direct: bool) -> int:
    """Until a page begins or ends."""
    return 2 * interval_s + 35 if diagnosed_and_direct else 260


class AlertsTest(PluginHostsTest):
    def start_prometheus(self, faster: int = 10) -> None:
        targets = [f"{host.ip}:{self.metrics_port}" for host in self.hosts.all]
        self.scrape({"ours": [{"targets": targets}]}, faster)

    def scrape(self, jobs: dict[str, list[dict[str, Any]]], faster: int, **settings: Any) -> None:
        def short(time_s: int) -> str:
            return f"{1000 * time_s // faster}ms"
        rules = re.sub(r"(for: |interval: |has_leader offset )(\d+)([smh])", lambda wait: wait[1] + short(int(wait[2]) * UNITS[wait[3]]), RULES.read_text())
        (self.work / "rules.yml").write_text(rules.replace("} > 60", f"}} > {60 / faster}").replace("[2m]", f"[{short(120)}]"))
        self.run_prometheus(json.dumps({
            "global": {"scrape_interval": short(SCRAPE_S), "scrape_timeout": short(SCRAPE_TIMEOUT_S), "evaluation_interval": short(EVALUATION_S)},
            "rule_files": ["rules.yml"], "scrape_configs": [{"job_name": job, "static_configs": groups} for job, groups in jobs.items()], **settings}),
            sum(len(group["targets"]) for groups in jobs.values() for group in groups))

    def launch(self, name: str, port: int, config: str, *flags: str) -> Program:
        """A Prometheus, which finds the data of an earlier one with that name."""
        (self.work / f"{name}.yml").write_text(config)
        storage = "agent" if AGENT in flags else "tsdb"
        return Program(self, name, shutil.which("prometheus"), f"--config.file={self.work}/{name}.yml",
                       f"--storage.{storage}.path={self.work}/{name}-series", f"--web.listen-address=127.0.0.1:{port}", *flags)

    def run_prometheus(self, config: str, targets: int) -> None:
        self.prometheus_port = self.port()
        self.launch("prometheus", self.prometheus_port, config)
        self.await_targets(targets)

    def await_targets(self, targets: int) -> None:
        until(lambda: len(self.query("op_conductor_up")) == targets, 90, (OSError, ValueError))
        self.await_quiet()

    def query(self, name: str) -> list[dict[str, Any]]:
        return [series["metric"] for series in json.loads(fetch(self.prometheus_port, f"/api/v1/query?query={name}"))["data"]["result"]]

    def alerts(self, severity: str = "", state: str = "firing") -> list[str]:
        return sorted(alert["alertname"] for alert in self.query("ALERTS") if state in ("", alert["alertstate"])
                      and severity in ("", alert["severity"]) and alert["alertname"] not in OF_THE_PAST)

    def await_quiet(self) -> None:
        eventually(lambda: self.hosts[1].ctl("status", None).returncode == 0 and not self.alerts(state=""))

    def assert_fires(self, asked: Host, severity: str, *codes: str) -> list[str]:
        """`status` shows one of these problems, and an alert of that severity fires. Returns the alerts of that severity."""
        def shown() -> bool:
            problems = json.loads(asked.ctl("status --output json", None).stdout)["problems"]
            return any(problem["code"] in codes and problem["severity"] == severity for problem in problems)
        eventually(shown)
        return list(eventually(lambda: self.alerts(severity)))

    def try_single_faults(self) -> None:
        leader, first, second = self.hosts.roles()
        first.kill()
        self.assert_fires(leader, "warning", "unreachable")
        eventually(lambda: self.alerts() == ["ConductorDown"])
        first.start()
        self.await_quiet()

        leader, first, second = self.hosts.roles()
        for host in (first, second):
            host.sim("program", "cl", "dead")
        self.assert_fires(leader, "warning", "unhealthy", "node_silent")
        for host in (first, second):
            host.sim("program", "cl", "running")
        self.await_quiet()

        leader, first, _ = self.hosts.roles()
        first.call("conductor_pause")
        self.assertEqual(self.assert_fires(leader, "warning", "paused"), ["ClusterWarning"])
        first.call("conductor_resume")
        self.await_quiet()

        for host in self.hosts.all:
            host.sim("stall", True)
        self.assertEqual(self.assert_fires(leader, "critical", "chain_stalled"), ["NoActiveSequencer"])
        for host in self.hosts.all:
            host.sim("stall", False)
        self.await_quiet()
