"""What each alert says and where it goes, with promtool. table_test.py has the times."""
# ctest: COST 30
import json
import re
import unittest
from collections import defaultdict

from events import END_S, FAULT_S, MEMBERS, REPAIR_S, Problem, all_dead, lost_majority, page, stall
from rig.dashboard import DASHBOARD, FIRST_ROW, PANELS, ROWS, queries
from rig.harness import ROOT
from rig.prometheus import RULES, SCRAPE_S
from rig.promtool import ask, series

LATER_S = FAULT_S + 200
EXPRESSIONS = re.sub(r"(?m)^ *(#|annotations:).*\n", "", RULES.read_text())


def scrapes(job, cluster, labels=None, end_s=END_S, interval_s=SCRAPE_S, phases=(0, 0, 0), begin_s=0):
    """Without stale markers. `labels` are those of each member's target."""
    for member, phase in zip(MEMBERS, phases, strict=True):
        samples = defaultdict(dict)
        for now in range(begin_s + phase, end_s, interval_s):
            found = cluster(member, now)
            for key, value in (found | {("up", ()): int(bool(found))}).items():
                samples[key][now] = value
        for (name, own), values in samples.items():
            yield series(name, {"job": job, "instance": member, **(labels or {}).get(member, {}), **dict(own)}, values)


def with_more(name, value, **labels):
    """A sound cluster, whose leader also exports this. `value` is a function of the time."""
    return lambda member, now: page(member, now) | ({(f"op_conductor_{name}", tuple(labels.items())): value(now)} if member == "a" else {})


def firing(samples, now=LATER_S):
    """The labels of each alert, by job."""
    out = defaultdict(list)
    for labels, _ in ask(samples, [('ALERTS{alertstate="firing"}', now)])[0]:
        del labels["alertstate"]
        out[labels.pop("job")].append(labels)
    return out


def ever_firing(samples, *jobs):
    """The labels of each alert that has fired at any time, by job."""
    answers = ask(samples, [(f'max_over_time(ALERTS{{job="{job}", alertstate="firing"}}[1h])', END_S) for job in jobs])
    return {job: [{key: value for key, value in labels.items() if key not in ("job", "alertstate")} for labels, _ in answer]
            for job, answer in zip(jobs, answers, strict=True)}


def on_all(**labels):
    return dict.fromkeys(MEMBERS, labels)


class Targets(unittest.TestCase):
    def test_two_series_of_one_member_raise_nothing(self):
        moved = {member: {"instance": f"new-{member}"} for member in MEMBERS}
        found = ever_firing([*scrapes("label", page, end_s=FAULT_S), *scrapes("label", page, on_all(team="ours"), begin_s=FAULT_S),
                             *scrapes("pair", page, on_all(replica="1")), *scrapes("pair", page, on_all(replica="2"), phases=(7, 7, 7)),
                             *scrapes("address", page, end_s=FAULT_S), *scrapes("address", page, moved, begin_s=FAULT_S)], "label", "pair", "address")
        self.assertEqual(found, {"label": [], "pair": [], "address": []})

    def test_a_halt_pages_once_behind_a_pair_and_at_new_addresses(self):
        moved = {member: {"instance": f"new-{member}", "team": "ours"} for member in MEMBERS}
        found = ever_firing([*scrapes("pair", stall, on_all(replica="1")), *scrapes("pair", stall, on_all(replica="2"), phases=(7, 7, 7)),
                             *scrapes("address", page, on_all(team="ours"), 100), *scrapes("address", stall, moved, begin_s=100)], "pair", "address")
        halt = {"alertname": "NoActiveSequencer", "severity": "critical"}
        self.assertEqual(found, {"pair": [halt], "address": [halt | {"team": "ours"}]})

    def test_a_job_without_targets_keeps_their_network_and_not_the_daemons(self):
        found = firing(scrapes("gone", page, on_all(network="routed"), FAULT_S), END_S)
        self.assertEqual(found, {"gone": [{"alertname": "NoLeader", "severity": "critical", "network": "routed"}]})

    def test_members_in_different_kubernetes_clusters_page_once_also_after_their_agents_died(self):
        def survivor(member, now):
            return lost_majority(member, min(now, REPAIR_S - 10))
        labels = {member: {"cluster": member, "team": "ours"} for member in MEMBERS}
        samples = [*(one for one in scrapes("ours", survivor, labels) if 'instance="c"' in one["series"]),
                   *(one for one in scrapes("ours", page, labels, FAULT_S) if 'instance="c"' not in one["series"])]
        self.assertEqual([alert for alert in ever_firing(samples, "ours")["ours"] if alert["severity"] == "critical"],
                         [{"alertname": "NoLeader", "severity": "critical", "team": "ours"}])

    def test_an_alarm_that_has_ended_does_not_return_when_all_members_die(self):
        def cluster(member, now):
            return {} if now > REPAIR_S + 40 else lost_majority(member, now)
        [pages] = ask(scrapes("ours", cluster), [('ALERTS{alertname="NoLeader"}', REPAIR_S + 80)])
        self.assertEqual(pages, [])

    def test_an_agent_that_dies_alone_is_a_warning(self):
        samples = [*(one for one in scrapes("ours", page) if 'instance="c"' not in one["series"]),
                   *(one for one in scrapes("ours", page, end_s=FAULT_S) if 'instance="c"' in one["series"])]
        self.assertEqual([(alert["alertname"], alert["member"]) for alert in ever_firing(samples, "ours")["ours"]], [("ConductorDown", "seq-c")])

    def test_a_rollback_of_all_members_to_op_conductor_raises_nothing(self):
        def rolled_back(member, now):
            return page(member, now) if now < FAULT_S else {("op_conductor_up", ()): 1}
        self.assertEqual(ever_firing(scrapes("ours", rolled_back), "ours"), {"ours": []})

    def test_no_page_waits_behind_a_long_look_back(self):
        self.assertNotRegex(EXPRESSIONS.split("- name: conductord\n")[1], r"\[\d+[hd]\]")


class Alerts(unittest.TestCase):
    def test_each_code_of_the_catalogue_reaches_one_alert_of_its_severity(self):
        catalogue = (ROOT / "core/tools/cluster_view/catalogue.hpp").read_text()
        kinds = re.findall(r'ROW\(\w+, +"(\w+)", +(\w+)', catalogue)
        self.assertEqual(len(kinds), catalogue.count("    ROW("))
        wanted = {f"{code}/{severity}": Problem(code, 0, severity=severity) for code, allowed in kinds
                  for severity in ("warning", "critical") if allowed in (severity, "both")}
        needed = ("up{", "op_conductor_member_info", "op_conductor_alarm", "op_conductor_diagnosis")
        found = firing([each for job, one in wanted.items() for each in scrapes(job, lambda member, now, one=one: page(member, now, problems=(one,)), end_s=100)
                        if each["series"].startswith(needed)], 90)
        self.assertEqual({job: [alert["severity"] for alert in alerts] for job, alerts in found.items()}, {job: [one.severity] for job, one in wanted.items()})

    def test_an_alert_of_a_cluster_keeps_exactly_the_shared_labels(self):
        def forked(member, now):
            return page(member, now, problems=(Problem("forked", FAULT_S, member="a"),))
        labels = {member: {"team": "ours", "zone": member, "namespace": "xy"[member == "b"], **({"env": "e"} if member != "c" else {})} for member in MEMBERS}
        found = firing([*scrapes("dead", all_dead, labels), *scrapes("gone", page, labels, FAULT_S), *scrapes("stall", stall, labels),
                        *scrapes("forked", forked, labels), *scrapes("sound", page)])
        shared = {"severity": "critical", "team": "ours"}
        self.assertEqual({job: [alert for alert in alerts if alert["severity"] == "critical"] for job, alerts in found.items()}, {
            "dead": [shared | {"alertname": "NoLeader"}], "gone": [shared | {"alertname": "NoLeader"}], "stall": [shared | {"alertname": "NoActiveSequencer"}],
            "forked": [shared | {"alertname": "CriticalProblem", "code": "forked", "member": "seq-a"}]})
        self.assertIn({"alertname": "ConductorDown", "severity": "warning", "instance": "a", "member": "seq-a", **labels["a"]}, found["dead"])

    def test_other_programs_in_the_job_neither_hide_nor_raise_an_alert(self):
        def other(job, value):
            return series("up", {"job": job, "instance": "other"}, dict.fromkeys(range(0, END_S, SCRAPE_S), value))

        def rolled_back(member, now):
            return page(member, now) if now < FAULT_S else {("op_conductor_up", ()): 1}
        found = firing([*scrapes("dead", all_dead), other("dead", 1), *scrapes("sound", page), other("sound", 0), *scrapes("rolled back", rolled_back),
                        *scrapes("op-conductor", lambda member, now: {} if now > FAULT_S else {("op_conductor_up", ()): 1})])
        self.assertEqual({job: {alert["alertname"] for alert in alerts} for job, alerts in found.items()}, {"dead": {"NoLeader", "ConductorDown"}})

    def test_a_member_that_returns_without_a_leader_does_not_end_the_page(self):
        def cluster(member, now):
            return page(member, now, None, last_block=FAULT_S) if member == "a" and now > FAULT_S + 60 else lost_majority(member, now)
        moments = range(FAULT_S + 25, FAULT_S + 120, 5)
        answers = ask(scrapes("ours", cluster, end_s=moments.stop, interval_s=60, phases=(25, 25, 40)), [('ALERTS{alertname="NoLeader"}', now) for now in moments])
        self.assertEqual([now for now, answer in zip(moments, answers, strict=True) if not answer], [])

    def test_a_retired_job_falls_silent_within_a_day(self):
        """A day of evaluations would take too long, so this checks that no rule looks back further."""
        self.assertEqual([window for window in re.findall(r"\[(\d+)([hd])\]", EXPRESSIONS) if window[1] == "d" or int(window[0]) > 23], [])

    def test_what_no_problem_covers_is_a_warning(self):
        def slow_commits(member, now):
            return {(name, tuple((key, {"0.02": "0.5"}.get(value, value)) for key, value in labels)): value for (name, labels), value in page(member, now).items()}

        def reorganised(member, now):
            return (with_more("reorganisations_total", lambda now: int(now > FAULT_S), cause="dropped")(member, now)
                    | with_more("reorganisation_depth", lambda _: 4)(member, now))

        def outdated(member, now):
            return {(name, (("state", "outdated"),) if name == "op_conductor_diagnosis" and member == "a" else labels): value
                    for (name, labels), value in page(member, now).items()}
        cases = {"CommitsSlow": slow_commits, "ChainReorganised": reorganised, "DiagnosisOutdated": outdated,
                 "ObserverLosesEvents": with_more("observer_events_total", lambda now: int(now > FAULT_S), observer="chat", result="lost"),
                 "LeaderForwardsNothing": with_more("ws_messages_total", lambda now: min(now, FAULT_S), result="forwarded"),
                 "sound": with_more("ws_messages_total", lambda now: now, result="forwarded")}
        found = firing([each for job, cluster in cases.items() for each in scrapes(job, cluster, interval_s=60)], 480)
        self.assertEqual({job: [(alert["alertname"], alert["severity"]) for alert in alerts] for job, alerts in found.items()},
                         {job: [(job, "warning")] for job in cases if job != "sound"})

    def test_modes_may_differ_only_during_a_change(self):
        def modes(member, now):
            return {("op_conductor_member_info", ()): 1, ("op_conductor_lock_mode", (("option", "auth.mode"), ("mode", "warn" if member == "a" else "enforce"))): 1}
        early, late = ask(scrapes("ours", modes, end_s=3700, interval_s=60), [('ALERTS{alertstate="firing"}', now) for now in (3000, 3660)])
        self.assertEqual((early, [labels["alertname"] for labels, _ in late]), ([], ["LockModesDiffer"]))

    def test_each_summary_begins_with_the_chain(self):
        self.assertEqual(RULES.read_text().count("summary: '{{ $labels.job }}"), RULES.read_text().count("- alert:"))

    def test_each_page_says_what_to_do(self):
        pages = re.findall(r"severity: critical}\n.*summary: '(.*?)', manual", RULES.read_text())
        self.assertEqual((len(pages), [summary for summary in pages if "; run conductorctl" not in summary]), (6, []))

    def test_no_rule_reads_an_alert_or_its_own_result(self):
        self.assertNotIn("ALERTS", EXPRESSIONS)
        for name in re.findall(r"- record: (\S+)", EXPRESSIONS):
            before, own = EXPRESSIONS.split(f"- record: {name}\n")
            self.assertNotRegex(before + own.split("      - ")[0], rf"{name}\b")

    def test_no_rule_and_no_panel_adds_up_two_clusters(self):
        self.assertEqual(re.findall(r"\b(?:sum|count|min|max|avg|group|topk)(?:\(| by \((?!job\b)).*", EXPRESSIONS), [])
        job = next(variable for variable in DASHBOARD["templating"]["list"] if variable["name"] == "job")
        self.assertEqual((job["multi"], job["includeAll"]), (False, False))
        for expression in (target["expr"] for panel in PANELS.values() for target in panel["targets"]):
            self.assertEqual(len(re.findall(r"op_conductor_|\bup\b", expression)), expression.count('{job=~"$job"'), expression)

    def test_the_dashboard_begins_with_a_short_row_that_has_the_open_problems(self):
        self.assertEqual(DASHBOARD["panels"], FIRST_ROW + ROWS)
        self.assertLessEqual(len(FIRST_ROW), 8)
        self.assertIn(PANELS["Open problems"], FIRST_ROW)
        self.assertTrue(all(row["collapsed"] for row in ROWS))
        self.assertEqual(len(PANELS), len(FIRST_ROW) + sum(len(row["panels"]) for row in ROWS))
        self.assertEqual([title for title, panel in PANELS.items() if not panel["description"]], [])
        self.assertEqual([panel["title"] for panel in FIRST_ROW if "$__" in str(panel["targets"])], [], "the time range must not matter")

    def test_the_dashboard_is_calm_only_with_data(self):
        for panel in PANELS.values():
            no_value = panel["fieldConfig"]["defaults"]["noValue"]
            self.assertIn("No data", no_value)
            # That text takes the place of the value, which these modes hide.
            self.assertNotIn(panel.get("options", {}).get("textMode"), ("name", "none"))
            self.assertNotIn("{{instance}}", json.dumps(panel))
            if panel["type"] == "stat":
                self.assertTrue(panel["targets"][0]["instant"], "over a range, it would keep showing the last value before a gap")
                self.assertLessEqual(len(no_value), 20, "Grafana shrinks the text until it fits into one line")
            if panel["type"] == "state-timeline":
                self.assertEqual([sorted(state) for state in panel["fieldConfig"]["defaults"]["mappings"][0]["options"].values()], [["color", "text"]] * 2)
        asked = [query for title in PANELS for query in queries(title, "ours", "1m")]
        leader, *answers = ask(scrapes("ours", all_dead), [(f"max by (member) ({queries('Leadership', 'ours', '1m')[0]}) == 1", FAULT_S - 1),
                                                           *((query, LATER_S) for query in asked)])
        self.assertEqual(leader, [({"member": "seq-a"}, 1)])
        self.assertEqual([query for query, answer in zip(asked, answers, strict=True) if answer], [])


if __name__ == "__main__":
    unittest.main()
