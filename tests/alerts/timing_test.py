"""When a critical alert fires, second by second, with promtool and the manual's intervals. Each case is a job of its own."""
import math
import re
import unittest

from alerts_test import RulesTest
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
            self.run_cases(series, checks)

    def test_no_wait_ends_before_the_next_scrape(self):
        """Otherwise one scrape in the middle of a transfer would fire the alert."""
        for number, unit in re.findall(r"for: (\d+)([smh])", RULES.read_text()):
            self.assertGreaterEqual(int(number) * UNITS[unit], SCRAPE_S + EVALUATION_S)

    def test_nothing_pages_while_the_first_scrape_of_the_leader_is_still_to_come(self):
        """Prometheus evaluates the rules from its start, but begins to scrape some seconds later."""
        self.run_cases(list(scrapes("start", page, (SCRAPE_S + 10, 0, 0))), [pages("start", END_S, [])])


if __name__ == "__main__":
    unittest.main()
