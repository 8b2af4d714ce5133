"""The packaged rules in a Prometheus that has other labels and other clusters, evaluated with promtool."""
import json
import unittest

from alerts_test import DEAD, FOLLOWER, LEADS, RulesTest, diagnosis, problem, series
from rig.dashboard import PANELS, queries


def cluster(changes, labels, gone=False):
    return [series(name, member, value, later, f',team="ours",zone="{member}"{labels.get(member, "")}')
            for member, before in {"a": FOLLOWER | LEADS, "b": FOLLOWER, "c": FOLLOWER}.items() for after in [before | changes.get(member, {})]
            for name, value, later in [("up", 1, None if gone else int(after != DEAD)), *((f"op_conductor_{key}", before[key], after[key]) for key in before)]]


class Shared(RulesTest):
    def assert_critical(self, scrapes, names, labels):
        wanted = [{"labels": f'{{alertname="{name}",job="pods",{labels}}}', "value": 1} for name in names]
        self.evaluate({"input_series": scrapes, "promql_expr_test": [
            {"expr": 'count without (alertstate, severity, code) (ALERTS{alertstate="firing", severity="critical"})', "eval_time": time, "exp_samples": samples}
            for time, samples in (("4m", []), ("7m", wanted), ("20m", wanted))]})

    def test_an_alert_of_a_cluster_keeps_exactly_the_shared_labels(self):
        for labels, shared in ((dict.fromkeys("abc", ',namespace="x"'), 'team="ours",namespace="x"'),
                               ({"a": ',namespace="x",env="e"', "b": ',namespace="y",env="e"'}, 'team="ours"')):
            for gone in (False, True):
                self.assert_critical(cluster(dict.fromkeys("abc", DEAD), labels, gone), ["NoLeader", "NoActiveSequencer"], shared)
            self.assert_critical(cluster({"b": {"active": 1}}, labels), ["TwoActiveSequencers"], shared)
            self.assert_critical([*cluster({}, labels), problem("forked", "critical"), problem("chain_stalled", "critical")],
                                 ["CriticalProblem", "UnsafeHeadOld"], shared)

    def test_series_that_linger_after_a_new_label_are_no_second_sequencer(self):
        self.expect({}, [], minutes=[6], extra=[series("op_conductor_active", "a", 1, 1, ',rack="new"')])

    def test_a_mixed_cluster_and_a_rollback_page_only_for_a_halt(self):
        replaced = DEAD | {"up": 1}
        self.expect({"a": replaced}, [])
        self.expect(dict.fromkeys("abc", replaced), [])
        self.expect({"a": replaced}, ["CriticalProblem"], minutes=[7], extra=[problem("no_quorum", "critical", seen_by="b")])

    def test_repeated_elections_warn_and_a_rolling_restart_does_not(self):
        def terms(*values):
            return [series("op_conductor_raft_term", member, 0, 0) | {"values": f"2x19 {later}"} for member, later in zip("abc", values, strict=True)]
        self.expect({}, ["LeadershipCircles"], minutes=[8], extra=terms(*["3+1x12"] * 3))
        self.expect({}, [], minutes=[8], extra=terms("3 0 3 4 4 4 5 5 6x9", "3 3 3 4 0 4 5 5 6x9", "3 3 3 4 4 4 5 0 6x9"))

    def test_an_old_head_does_not_page_beside_a_lost_quorum(self):
        self.expect({"a": FOLLOWER}, ["NoLeader", "NoActiveSequencer"], extra=[series("op_conductor_unsafe_head_age_seconds", "a", 1, 60)])

    def test_a_text_names_a_dead_member_by_its_id(self):
        alert = {"exp_labels": {"severity": "warning", "job": "pods", "instance": "c", "member": "seq-c"},
                 "exp_annotations": {"summary": "A conductor is not up: seq-c", "manual": "docs/troubleshooting.md#the-daemon-does-not-start"}}
        self.expect({"c": DEAD}, ["ConductorDown@c"], extra=diagnosis({"c": "down"}),
                    texts=[{"eval_time": "20m", "alertname": "ConductorDown", "exp_alerts": [alert]}])

    def test_the_dashboard_is_calm_only_with_data(self):
        for panel in PANELS.values():
            if panel["type"] == "stat":  # over a range, it would keep showing the last value before a gap
                self.assertTrue(panel["targets"][0]["instant"], panel["title"])
            self.assertIn("No data", panel["fieldConfig"]["defaults"]["noValue"])
            self.assertNotIn("{{instance}}", json.dumps(panel))
            if panel["type"] == "state-timeline":
                self.assertEqual([sorted(state) for state in panel["fieldConfig"]["defaults"]["mappings"][0]["options"].values()], [["color", "text"]] * 2)
        asked = {title: queries(title, "pods", "1m") for title in PANELS}
        self.evaluate({"input_series": [*cluster(dict.fromkeys("abc", DEAD), {}), *diagnosis(dict.fromkeys("abc", "down"))], "promql_expr_test": [
            {"expr": asked["Open problems"][0], "eval_time": "4m", "exp_samples": [{"labels": '{severity="ok"}', "value": 1}]},
            {"expr": f"max by (member) ({asked['Leadership'][0]}) == 1", "eval_time": "4m", "exp_samples": [{"labels": '{member="seq-a"}', "value": 1}]},
            *({"expr": query, "eval_time": "7m", "exp_samples": []} for panel in asked.values() for query in panel)]})


if __name__ == "__main__":
    unittest.main()
