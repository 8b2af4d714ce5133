"""On a real Prometheus, the dashboard's first row and its panels about lag agree with the ledger."""
# ctest: COST 130
import json
import time
import unittest
from urllib.parse import quote

from rig.dashboard import FIRST_ROW, PANELS, queries
from rig.harness import fetch
from rig.hosts import eventually
from rig.prometheus import AlertsTest

BLOCK_S = 1
RATE_S = 6
# A value is as old as the last health check and the last scrape, and a timestamp has whole seconds.
LATE_S = 4
LATE_BLOCKS = LATE_S // BLOCK_S
ABOUT_LAG = ("Unsafe head", "Age of the heads", "Entries that each log lacks")


class Dashboard(AlertsTest):
    def shown(self, title, *labels):
        """The panel's values by these labels, as Grafana would get them now."""
        self.asked.add(title)
        query = queries(title, "ours", f"{RATE_S}s")[0].replace("[1m]", f"[{RATE_S}s]")
        query = query.replace("[30s]", f"[{RATE_S}s]")
        answer = json.loads(fetch(self.prometheus_port, "/api/v1/query?query=" + quote(query)))
        return {" ".join(series["metric"].get(label, "") for label in labels).strip(): float(series["value"][1]) for series in answer["data"]["result"]}

    def assert_near(self, title, labels, truth, tolerance):
        shown = self.shown(title, *labels)
        for key, value in truth.items():
            self.assertAlmostEqual(shown.get(key, float("inf")), value, delta=tolerance, msg=f"{title}: {shown} instead of {truth}")

    def assert_true_soon(self, leader, spare, problem, reporting, left_at):
        """`left_at` has the last block that each member without contact to the leader may have stored."""
        deadline = time.monotonic() + 60
        while True:
            try:
                return self.assert_true(leader, spare, problem, reporting, left_at)
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.5)

    def assert_true(self, leader, spare, problem, reporting, left_at):
        newest = self.hosts.ledger.blocks()[-1]
        ages = [time.time() - moment for moment in self.block_times()]
        self.assert_near("Blocks per minute", (), {"": sum(age < RATE_S for age in ages) * 60 / RATE_S}, 20 if leader else 0)
        for title in ("Age of the newest block", "Halts"):
            self.assert_near(title, (), {"": min(ages)}, LATE_S)
        self.assert_near("Age of the heads", ["member"], {host.id: min(ages) for host in reporting}, LATE_S)
        self.assertEqual(self.shown("Leader", "member"), {newest["node"]: 1} if leader else {"No leader": 0})
        self.assertEqual(self.shown("Voters that may still fail"), {"": spare})
        problems = self.shown("Open problems", "severity", "code", "member")
        self.assertIn(problem, problems)
        self.assertEqual(any(key.startswith("critical") for key in problems), not leader, problems)
        self.assertEqual("ok" in problems, problem == "ok", problems)

        stored = {host.id: left_at.get(host.id, newest["number"]) for host in self.hosts.all}
        self.assert_near("Unsafe head", ["member", "source"], {f"{host.id} raft": stored[host.id] for host in reporting}, LATE_BLOCKS)
        if leader:
            self.assertEqual(newest["node"], leader.id)
            self.assertTrue(0 < self.shown("Commit time, p99").get("", 0) < 2 * BLOCK_S)
            lacking = {member: newest["number"] - number for member, number in stored.items() if member != leader.id}
            self.assert_near("Entries that each log lacks", ["peer"], lacking, LATE_BLOCKS)
        else:
            self.assertEqual((self.shown("Commit time, p99"), self.shown("Entries that each log lacks")), ({}, {}))

    def newest(self):
        return self.hosts.ledger.blocks()[-1]["number"]

    def await_blocks_since(self, number):
        """So many that a panel which shows no lag is outside the tolerance."""
        eventually(lambda: self.newest() > number + 3 * LATE_BLOCKS)

    def test_the_panels_follow_a_failover_a_cut_and_two_halts(self):
        self.asked = set()
        hosts = self.prepare(3, block_ms=1000 * BLOCK_S, network=True).bootstrap()
        self.start_prometheus()
        first = hosts.leader()
        self.assert_true_soon(first, 1, "ok", hosts.all, {})

        first.kill()
        others, left = [host for host in hosts.all if host is not first], self.newest()
        self.await_blocks_since(left)
        self.assert_true_soon(hosts.leader(), 0, f"warning unreachable {first.id}", others, {first.id: left})
        first.start()
        self.await_quiet()

        leader, standby, parted = hosts.roles()
        hosts.cut(parted)
        left = self.newest()
        self.await_blocks_since(left)
        self.assert_true_soon(leader, 0, f"warning unreachable {parted.id}", hosts.all, {parted.id: left})

        standby.kill()
        time.sleep(2 * LATE_S)
        self.assert_true_soon(None, -1, "critical no_quorum", [leader, parted], {parted.id: left})

        for host in (leader, parted):
            host.kill()
        eventually(lambda: not self.query("op_conductor_up"))
        self.assertEqual(self.asked, {*(panel["title"] for panel in FIRST_ROW), *ABOUT_LAG})
        for title in sorted(self.asked):
            self.assertEqual(self.shown(title), {}, title)
            self.assertIn("No data", PANELS[title]["fieldConfig"]["defaults"]["noValue"])

        # The status page's timeline begins with the halt, although no process has seen the last block.
        halted_at, left = max(self.block_times()), self.newest()
        hosts.heal()
        for host in hosts.all:
            host.start()
        eventually(lambda: self.newest() > left)
        events = [event for host in hosts.all for event in host.call("conductor_status")["events"] if event["kind"] == "elected"]
        self.assertAlmostEqual(max(events, key=lambda event: event["term"])["lastBlockMs"] / 1000, halted_at, delta=LATE_S)
        self.assert_one_growing_chain()

    def test_a_leader_that_is_not_scraped_is_no_halt_but_the_drill_pages(self):
        self.asked = set()
        hosts = self.prepare(3, block_ms=1000 * BLOCK_S, network=True).bootstrap()
        self.start_prometheus(5)

        def block(*blocked):
            hosts.router.cut([(hosts.router.address, host.ip) for host in blocked], self.metrics_port)

        block(hosts.leader())
        eventually(lambda: "ConductorDown" in self.alerts())
        self.assert_stays(lambda: not self.alerts("critical"), RATE_S)
        eventually(lambda: self.shown("Leader", "member") == {hosts.leader().id: 1})
        eventually(lambda: abs(self.shown("Blocks per minute")[""] - 60 / BLOCK_S) <= 20)

        block(*hosts.all)
        eventually(lambda: self.alerts("critical") == ["NoLeader"])
        hosts.heal()
        self.await_quiet()


if __name__ == "__main__":
    unittest.main()
