"""The alerts and the dashboard's first row during each event of events.py, at each scrape interval and on each way to Prometheus.
Each cell gets one of four phases of the scrapes, and with CONDUCTOR_SLOW=1 all four."""
# ctest: COST 150
import functools
import itertools
import os
import unittest
from collections import defaultdict

from events import END_S, EVENTS, FAULT_S, MEMBERS, REPAIR_S
from rig.dashboard import FIRST_ROW, queries
from rig.prometheus import EVALUATION_S, INTERVALS_S, allowed_s
from rig.promtool import ask, series

WAYS = ("direct", "agents", "late", "federation")
BY_AGENT = ("agents", "late")
DOWNTIME = range(FAULT_S, FAULT_S + 60)
# What each tile shows once the event has reached Prometheus: a range of values, or the labels of its rows.
SOUND = {"Blocks per minute": (24, 36), "Age of the newest block": (0, 2), "Leader": {"seq-a"}, "Voters that may still fail": (1, 1),
         "Commit time, p99": (0.01, 0.02), "Open problems": {"ok"}}
DEGRADED = SOUND | {"Leader": {"seq-b"}, "Voters that may still fail": (0, 0), "Open problems": {"unreachable seq-a warning"}}
TILES = {"sound cluster": SOUND, "dead leader": DEGRADED, "isolated member": DEGRADED,
         "op-conductor leads": {title: shown for title, shown in SOUND.items() if title != "Commit time, p99"},
         "lost majority": {"Blocks per minute": (0, 0), "Age of the newest block": (60, 300), "Leader": {"No leader"},
                           "Voters that may still fail": (-1, -1), "Open problems": {"no_quorum critical"}},
         "all hosts dead": {panel["title"]: set() for panel in FIRST_ROW}}


def phases_at(interval, turn):
    """All just after the fault, all just before it, spread evenly, and two together."""
    shifts = [(1, 1, 1), (-1, -1, -1), (0, interval // 3, 2 * interval // 3), (interval // 2, 2, 3)]
    chosen = shifts if os.environ.get("CONDUCTOR_SLOW") else [shifts[turn % len(shifts)]]
    return [tuple((FAULT_S + shift) % interval for shift in each) for each in chosen]


@functools.cache
def page_of(name, member, now):
    return EVENTS[name].pages(member, now)


def scrapes(job, name, way, interval, phases):
    event = EVENTS[name]
    if event.prometheus_restarts:
        yield series("prometheus_down", {"job": job}, {DOWNTIME.start: 1, DOWNTIME.stop: 0})
    for member, phase in zip(MEMBERS, phases, strict=True):
        samples, before = defaultdict(dict), {}
        for now in range(phase, END_S, interval):
            page = page_of(name, member, now)
            by_agent = way in BY_AGENT
            if (by_agent and event.hosts_die and not page) or (not by_agent and event.prometheus_restarts and now in DOWNTIME):
                continue
            for key, value in ((dict.fromkeys(before, "stale") if way == "direct" else {}) | page | {("up", ()): int(bool(page))}).items():
                samples[key][now] = value
            before = page
        for (metric, labels), values in samples.items():
            yield series(metric, {"job": job, "instance": member, **dict(labels)}, values)


class Table(unittest.TestCase):
    def assert_right(self, way, lag, intervals=INTERVALS_S):
        cells = {f"j{number}": cell for number, cell in enumerate(
            (name, interval, phases) for (turn, name), interval in itertools.product(enumerate(EVENTS), intervals)
            for phases in phases_at(interval, turn + INTERVALS_S.index(interval) + WAYS.index(way)))}
        # promtool lets a query read only 10,000 samples, so each job has its own.
        questions = [(spans_of(job), END_S) for job in cells]
        tiles = [(job, title, now) for job, (name, _, _) in cells.items()
                 for title in TILES.get(name, ()) for now in range(REPAIR_S - 60, REPAIR_S - 3, 17)]
        questions += [(queries(title, job, "1h")[0], now) for job, title, now in tiles]
        answers = ask((each for job, (name, *rest) in cells.items() for each in scrapes(job, name, way, *rest)), questions, lag)
        faults = []
        for (name, interval, phases), spans in zip(cells.values(), answers, strict=False):
            agents_die = way in BY_AGENT and EVENTS[name].hosts_die
            limit = allowed_s(interval, way == "direct" and EVENTS[name].diagnosed)
            # Prometheus forgets the target of a dead agent after five minutes, and the other members' warning then takes over.
            spans = [row for row in spans if not (agents_die and row[0].get("alertname") == "ClusterWarning" and row[1] >= FAULT_S + 300)]
            faults += [f"{name}, every {interval} s at {phases}: {fault}" for fault in judge(EVENTS[name], limit, spans)]
        for (job, title, now), answer in zip(tiles, answers[len(cells):], strict=True):
            wanted = TILES[cells[job][0]][title]
            if not ({" ".join(labels.values()) for labels, _ in answer} == wanted if isinstance(wanted, set)
                    else len(answer) == 1 and wanted[0] <= answer[0][1] <= wanted[1]):
                faults.append(f"{cells[job]}: at {now} s the tile '{title}' shows {answer}")
        self.assertFalse(faults, f"{len(faults)} faults in {len(cells)} cells")

    def test_direct(self):
        self.assert_right("direct", 0)

    def test_an_agent_on_each_host(self):
        self.assert_right("agents", 0)

    def test_late_samples(self):
        self.assert_right("late", 45)

    def test_federation(self):
        for interval in INTERVALS_S:  # at worst, a sample waits for a whole interval
            with self.subTest(interval=interval):
                self.assert_right("federation", interval, [interval])


def spans_of(job):
    """The first and the last time of each alert, and the number of evaluations with any page."""
    def over_time(function, inner):
        return f'label_replace({function}_over_time(({inner})[{END_S}s:{EVALUATION_S}s]), "is", "{function}", "", "")'
    times = f'time() * group by (alertname, severity) (ALERTS{{job="{job}", alertstate="firing"}})'
    return " or ".join([over_time("min", times), over_time("max", times),
                        over_time("count", f'group(ALERTS{{job="{job}", alertstate="firing", severity="critical"}})')])


def judge(event, limit, spans):
    found = {(labels["is"], labels.get("severity"), labels.get("alertname")): value for labels, value in spans}
    pages, warnings = ({name: (first, found["max", severity, name]) for (what, kind, name), first in found.items() if (what, kind) == ("min", severity)}
                       for severity in ("critical", "warning"))
    # A member in a crash loop may or may not miss its scrapes for more than a minute.
    if set(warnings) - ({"ConductorDown"} if event.flickers else set()) != set(event.warnings):
        yield f"the warnings are {warnings}"
    if set(pages) - set(event.page) or bool(pages) != bool(event.page):
        yield f"the pages are {pages}"
    elif pages:
        first, last = min(span[0] for span in pages.values()), max(span[1] for span in pages.values())
        if not FAULT_S < first <= FAULT_S + limit:
            yield f"it pages after {first - FAULT_S} s"
        if not REPAIR_S - EVALUATION_S <= last < REPAIR_S + limit:
            yield f"the page ends after {last - REPAIR_S} s"
        if EVALUATION_S * found["count", None, None] != last - first + EVALUATION_S:
            yield "the page has a gap"


if __name__ == "__main__":
    unittest.main()
