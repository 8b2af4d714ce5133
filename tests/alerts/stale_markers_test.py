"""The rules and the dashboard in a Prometheus that gets no stale marker, second by second with promtool."""
# ctest: COST 60
import re
import unittest

from alerts_test import RulesTest
from rig.dashboard import FIRST_ROW, PANELS, queries
from rig.prometheus import EVALUATION_S, RULES, SCRAPE_S
from timing_test import END_S, FAULT_S, STAGGERED, TOGETHER, begins, check, halts, page, pages, scrapes, tile

MOMENTS = range(FAULT_S, FAULT_S + SCRAPE_S, 4)


def unmarked(job, cluster, phases, silent=True):
    """An agent is `silent` once its host is dead. Federation goes on with `up` at 0."""
    for each in scrapes(job, cluster, phases):
        ended = ("stale", "0") if silent and each["series"].startswith("up{") else ("stale",)
        yield each | {"values": " ".join("_" if value in ended else value for value in each["values"].split())}


def firing(job, now, any_page):
    return check(f'group(ALERTS{{job="{job}", alertstate="firing", severity="critical"}})', now, ["{}"] * any_page)


class StaleMarkers(RulesTest):
    def run_cases(self, series, checks):
        self.evaluate({"interval": "1s", "input_series": series, "promql_expr_test": checks})

    def test_a_failover_only_warns(self):
        def failover(at):
            return begins(at, lambda member, now: {} if member == "a" else page(member, now, "b", term=3) if now > at + 3 else page(
                member, now, None, at, problem="no_leader"))
        series, checks = [], []
        for at in range(FAULT_S, FAULT_S + SCRAPE_S, 2):
            for phases, silent in ((TOGETHER, False), (STAGGERED, True)):
                job = f"at {at}, {phases}"
                series += unmarked(job, failover(at), phases, silent)
                checks += [pages(job, END_S, []), check(tile("Leader", job), at + 31, ['{member="seq-b"}']),
                           check(tile("Open problems", job), at + 35, ['{severity="ok"}']),
                           check(f'group by (member) (ALERTS{{job="{job}", alertname="ConductorDown", alertstate="firing"}})', at + 70, ['{member="seq-a"}'])]
        self.run_cases(series, checks)

    def test_each_halt_pages_within_a_minute_and_stays(self):
        for at in MOMENTS:
            series, checks = [], []
            for name, (_, cluster) in halts(at).items():
                job = f"{name} at {at}"
                series += unmarked(job, begins(at, cluster), STAGGERED)
                checks += [pages(job, at, []), *(firing(job, now, True) for now in range(at + 60 - EVALUATION_S, END_S, EVALUATION_S))]
                if name == "all down":
                    checks += [check(tile(panel["title"], job), at + 31, []) for panel in FIRST_ROW]
                if name == "majority down":
                    checks += [check(tile("Leader", job), at + 45, ['{member="No leader"}'], 0),
                               check(tile("Open problems", job), at + 45, ['{code="no_quorum",severity="critical"}'])]
            self.run_cases(series, checks)

    def test_a_problem_of_one_scrape_pages_nobody(self):
        series, checks = [], []
        for code in ("blocks_unpublished", "no_sequencer", "two_sequencers"):
            series += unmarked(code, lambda member, now, code=code: page(member, now, problem=code if now == FAULT_S else None), STAGGERED)
            checks.append(pages(code, END_S, []))
        self.run_cases(series, checks)

    def test_a_lost_batch_pages_nobody(self):
        """It has the first scrape that lacks the problem."""
        def cluster(member, now):
            return {} if now == FAULT_S + SCRAPE_S else page(member, now, problem="no_sequencer" if now == FAULT_S else None)
        self.run_cases(list(unmarked("lost", cluster, STAGGERED)), [pages("lost", END_S, [])])

    def test_the_records_from_before_a_restart_neither_page_nor_hide_a_halt(self):
        """The rules of this Prometheus have not written these series, so they mark none of them."""
        def left(job, at, *records):
            return [{"series": f'{name}{{job="{job}"{comma}{labels}}}', "values": f"_x{at} 1"} for each in records for name, comma, labels in [each.partition(",")]]
        halt = begins(FAULT_S, halts(FAULT_S)["no start"][1])
        self.run_cases([
            *unmarked("sound", page, STAGGERED), *unmarked("halt", halt, STAGGERED),
            *left("sound", 52, 'cluster:op_conductor_problem:max,code="blocks_unpublished",severity="critical"', 'cluster:op_conductor_labels:group,env="old"',
                  'instance:op_conductor_member_info:last,instance="a",member="a"'),
            *left("halt", FAULT_S + 2, "cluster:op_conductor_mixed:group", 'ALERTS,alertname="NoLeader",alertstate="firing"')],
            [pages("sound", END_S, []), check('group(ALERTS{job="halt", alertstate="firing", alertname="NoActiveSequencer"})', FAULT_S + 60, ["{}"])])

    def test_a_crash_loop_stays_paged_until_blocks_come(self):
        crash_s, end_s = 44, 180  # no scrape has seen the last blocks

        def cluster(member, now):
            if now <= crash_s or now >= end_s:
                return page(member, now)
            started = page(member, now, last_block=crash_s)
            del started["unsafe_head_age_seconds"]  # the check has not run yet
            return {7: started | {'unsafe_head_number,source="raft"': 0}, 8: started, 10: started}.get(now // SCRAPE_S, {})
        self.run_cases([*scrapes("marked", cluster, STAGGERED), *unmarked("unmarked", cluster, STAGGERED)],
                       [firing(job, now, now < end_s) for job in ("marked", "unmarked")
                        for now in (*range(crash_s + 55, end_s, EVALUATION_S), end_s + SCRAPE_S)])

    def test_every_gauge_is_read_in_a_window_and_every_record_ends_itself(self):
        rules = re.findall(r"- (alert|record): (\S+)\n(.*?)(?=\n +- |\Z)", re.sub(r"(?m)^ *#.*\n", "", RULES.read_text()), re.S)
        for name, text in [*((name, text) for _, name, text in rules), *((title, query) for title in PANELS for query in queries(title, "x", "1m"))]:
            plain = set(re.findall(r"(?<![:\w])(op_conductor_\w+|ALERTS)\b(?!(?:\{[^}]*\})?(?:\[| offset))(?=[^:])", text)) - {"op_conductor_member_info"}
            windows = set(re.findall(r"last_over_time\((\w+)(?:\{[^}]*\})?\[30s\]", text))
            # These two match all their gauges with the leader's, by instance.
            if name not in ("PausedLeaderNotSequencing", "WitnessLeads") or not windows:
                self.assertEqual(plain - windows, set(), name)
        # These may linger: the first is a memory of 7 days, and only the changes of the second count.
        self.assertEqual([name for kind, name, text in rules if kind == "record" and f"or 0 * ({name} == 1)" not in text],
                         ["instance:op_conductor_target:group", "cluster:op_conductor_raft_term:max"])

    def test_a_tile_without_data_stays_legible(self):
        """Grafana shrinks the text until it fits into one line."""
        self.assertEqual([title for title, panel in PANELS.items() if panel["type"] == "stat" and len(panel["fieldConfig"]["defaults"]["noValue"]) > 20], [])


if __name__ == "__main__":
    unittest.main()
