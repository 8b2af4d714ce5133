"""The critical alerts and the dashboard's first row second by second, with promtool and the manual's intervals. Each case is a job of its own."""
import math
import re
import unittest

from alerts_test import RulesTest
from rig.dashboard import FIRST_ROW, PANELS, queries
from rig.prometheus import EVALUATION_S, RULES, SCRAPE_S, UNITS

BLOCK_S = 2
SURVEY_S = 6  # between two runs of a member's diagnosis
FAULT_S, END_S = 90, 210
TOGETHER, STAGGERED = (0, 0, 0), (0, SCRAPE_S // 3, 2 * SCRAPE_S // 3)
OP_CONDUCTOR = {"up": 1}


def page(member, now, leader="a", last_block=math.inf, term=2, active=True, problem=None):
    """The metrics of a member, without their prefix."""
    newest = min(now // BLOCK_S * BLOCK_S, last_block)
    values = {"up": 1, "leader": int(member == leader), "active": int(member == leader and active), "raft_term": term,
              f'member_info,member="seq-{member}"': 1, 'unsafe_head_number,source="raft"': 1000 + math.ceil(newest / BLOCK_S),
              "unsafe_head_age_seconds": now - newest, f'diagnosis,state="{"partial" if problem == "no_quorum" else "complete"}"': 1}
    if member == leader:
        values |= {f'{name},peer="seq-{peer}"': 0 for peer in "abc" if peer != member for name in ("raft_last_contact_seconds", "raft_peer_next_index")}
    elif leader:
        values[f'raft_last_contact_seconds,peer="seq-{leader}"'] = 0
    return values | ({f'problem,code="{problem}",severity="critical"': 1} if problem else {})


def scrapes(job, cluster, phases):
    """`cluster(member, now)` returns a page, which is empty if the scrape fails."""
    for member, phase in zip("abc", phases, strict=True):
        pages = {now: {f"op_conductor_{key}": value for key, value in found.items()} | {"up": int(bool(found))}
                 for now in range(phase, END_S, SCRAPE_S) for found in [cluster(member, now)]}
        for key in sorted(set().union(*pages.values())):
            name, comma, labels = key.partition(",")
            yield {"series": f'{name}{{job="{job}",instance="{member}"{comma}{labels}}}',
                   "values": " ".join(str(pages[now].get(key, "stale")) if now in pages else "_" for now in range(END_S))}


def halts(at):
    """The alerts that each halt must fire, if its last block comes at this time. Each diagnosis is as late as it can be."""
    def halted(member, now, problem, after_s, **state):
        return page(member, now, last_block=at, problem=problem if now >= at + after_s + SURVEY_S else None, **state)
    both = ["NoLeader", "NoActiveSequencer"]
    return {
        "all down": (both, lambda member, now: {}),
        "majority down": (both, lambda member, now: halted(member, now, "no_quorum", 4, leader=None) if member == "c" else {}),
        "no start": (["NoActiveSequencer"], lambda member, now: halted(member, now, "no_sequencer", 4 * BLOCK_S, active=False)),
        "stall": (["UnsafeHeadOld"], lambda member, now: halted(member, now, "chain_stalled", 4 * BLOCK_S)),
        "no start, and the leader is not scraped": (["NoActiveSequencer"], lambda member, now: {} if member == "a" else halted(
            member, now, "no_sequencer", 4 * BLOCK_S, active=False)),
        "only an op-conductor beside one member": (["UnsafeHeadOld"], lambda member, now: {
            "a": {}, "b": OP_CONDUCTOR, "c": halted(member, now, "no_quorum", 4, leader=None)}[member])}


def begins(at, cluster):
    return lambda member, now: cluster(member, now) if now > at else page(member, now)


def check(expression, now, labels, value=1):
    return {"expr": expression, "eval_time": f"{now}s", "exp_samples": [{"labels": each, "value": value} for each in labels]}


def pages(job, now, names):
    """These critical alerts have fired until now, and no others."""
    return check(f'group by (alertname) (last_over_time(ALERTS{{job="{job}", alertstate="firing", severity="critical"}}[1h]))',
                 now, [f'{{alertname="{name}"}}' for name in names])


def tile(title, job):
    return queries(title, re.sub(r"\W", ".", job), "1h")[0]  # in the view of a long range, $__rate_interval is long too


class Timing(RulesTest):
    def run_cases(self, series, checks):
        self.evaluate({"interval": "1s", "input_series": series, "promql_expr_test": checks})

    def test_each_halt_pages_within_a_minute(self):
        # promtool evaluates right after a scrape, but Prometheus may do so one interval later.
        limit_s = 60 - EVALUATION_S
        for at in range(FAULT_S, FAULT_S + SCRAPE_S):
            series, checks = [], []
            for phases in (TOGETHER, STAGGERED):
                for name, (alerts, cluster) in halts(at).items():
                    job = f"{name} at {at}, {phases}"
                    series += scrapes(job, begins(at, cluster), phases)
                    checks += [pages(job, at, []), pages(job, at + limit_s, alerts)]
                    if name != "all down":
                        checks.append(check(tile("Blocks per minute", job), at + 45, ["{}"], 0))
                    if name == "majority down":
                        checks.append(check(tile("Leader", job), at + 30, ['{member="No leader"}'], 0))
            self.run_cases(series, checks)

    def test_the_followers_speak_for_a_leader_that_reports_nothing(self):
        def without_rpc(member, now):
            return {key.replace("complete", "partial"): value for key, value in page(member, now).items()}
        series, checks = [], []
        for job, leader, follower in (("not scraped", {}, page), ("neither scraped nor asked", {}, without_rpc), ("op-conductor", OP_CONDUCTOR, page)):
            series += scrapes(job, begins(FAULT_S, lambda member, now, leader=leader, follower=follower: leader if member == "a" else follower(member, now)), STAGGERED)
            checks += [pages(job, END_S, []), check(tile("Blocks per minute", job), END_S - 1, ["{}"], 60 / BLOCK_S)]
            for now in range(FAULT_S, END_S):
                checks += [check(tile("Leader", job), now, ['{member="seq-a"}']), check(f"({tile('Blocks per minute', job)}) > bool 0", now, ["{}"])]
        self.run_cases(series, checks)

    def test_a_planned_transfer_shows_one_leader_at_all_times(self):
        series, checks = [], []
        for at in range(FAULT_S, FAULT_S + SCRAPE_S):
            for target in "bc":
                job = f"to {target} at {at}"
                series += scrapes(job, lambda member, now, at=at, target=target: page(
                    member, now, "a" if now < at else None if now == at else target, term=2 + (now >= at)), STAGGERED)
                checks += [check(f"sum({tile('Leader', job)}) * count({tile('Leader', job)})", now, ["{}"]) for now in range(at, at + SCRAPE_S)]
                checks += [check(tile("Leader", job), at + SCRAPE_S, [f'{{member="seq-{target}"}}']), pages(job, END_S, []),
                           check(tile("Blocks per minute", job), at + 5, ["{}"], 60 / BLOCK_S)]
        self.run_cases(series, checks)

    def test_grafana_shows_each_tile_alike_in_every_time_range_and_without_data(self):
        self.assertEqual([panel["title"] for panel in FIRST_ROW if "$__" in str(panel["targets"])], [])
        # The text for no data takes the place of the value, which these modes hide.
        self.assertEqual([title for title, panel in PANELS.items() if panel.get("options", {}).get("textMode") in ("name", "none")], [])

    def test_no_wait_ends_before_the_next_scrape(self):
        """Otherwise one scrape in the middle of a transfer would fire the alert."""
        for number, unit in re.findall(r"for: (\d+)([smh])", RULES.read_text()):
            self.assertGreaterEqual(int(number) * UNITS[unit], SCRAPE_S + EVALUATION_S)

    def test_nothing_pages_while_the_first_scrape_of_the_leader_is_still_to_come(self):
        """Prometheus evaluates the rules from its start, but begins to scrape some seconds later."""
        self.run_cases(list(scrapes("start", page, (SCRAPE_S + 10, 0, 0))), [pages("start", END_S, [])])


if __name__ == "__main__":
    unittest.main()
