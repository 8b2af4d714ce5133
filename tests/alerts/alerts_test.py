#!/usr/bin/python3
"""Evaluates the packaged alert rules with promtool. Each case changes the scrapes of a healthy cluster at minute 5
and lists all alerts that fire afterwards."""
# ctest: COST 100
import json
import re
import subprocess
import tempfile
import unittest

from rig.dashboard import DASHBOARD, FIRST_ROW, PANELS, ROWS
from rig.prometheus import EVALUATION_S, RULES, SCRAPE_S

FOLLOWER = {"up": 1, "ready": 1, "leader": 0, "active": 0, "healthy": 1, "paused": 0, "overridden": 0,
            "unstored_publishing": 0, "storage_free_bytes": 10**10, "storage_log_bytes": 10**9}
LEADS = {"leader": 1, "active": 1}
DEAD = dict.fromkeys(FOLLOWER)  # a failed scrape marks every series of the target as stale


def series(name, instance, before, after, labels="", job="pods"):
    later = "stale" if after is None else f"{after}x120"
    return {"series": f'{name}{{job="{job}",instance="{instance}"{labels}}}', "values": f"{before}x19 {later}"}


def diagnosis(states):
    """`states` has the members whose diagnosis is not complete after the change."""
    return [series("op_conductor_member_info", member, 1, None if states.get(member) == "down" else 1, f',member="seq-{member}"') for member in "abc"] + [
        series("op_conductor_diagnosis", member, 1, None if member in states else 1, ',state="complete"') for member in "abc"] + [
        begins("op_conductor_diagnosis", member, f',state="{state}"') for member, state in states.items() if state != "down"]


def begins(name, instance, labels):
    return series(name, instance, 0, 0, labels) | {"values": "_x20 1x120"}


def problem(code, severity="warning", member="", seen_by="a"):
    return begins("op_conductor_problem", seen_by, f',code="{code}",severity="{severity}",member="{member}"')


class RulesTest(unittest.TestCase):
    def expect(self, changes, alerts, minutes=(6, 30), extra=(), texts=()):
        """`alerts` are names, with `@instance` if the alert has one. Member a leads at first.
        `texts` are entries of promtool's `alert_rule_test`."""
        scrapes = [series("up", "another-program", 1, 0), *extra]
        for member, before in {"a": FOLLOWER | LEADS, "b": FOLLOWER, "c": FOLLOWER}.items():
            after = before | changes.get(member, {})
            scrapes.append(series("up", member, 1, int(after != DEAD)))
            scrapes += [series(f"op_conductor_{name}", member, before[name], after[name]) for name in before]
        firing = [{"labels": f'{{alertname="{name}"' + (f',instance="{member}"}}' if member else "}"), "value": 1}
                  for name, _, member in (alert.partition("@") for alert in alerts)]
        checks = [{"expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})', "eval_time": f"{round(60 * minute)}s",
                   "exp_samples": firing if minute > 5 else []} for minute in (4, *minutes)]
        self.evaluate({"input_series": scrapes, "promql_expr_test": checks, "alert_rule_test": list(texts)})

    def evaluate(self, case):
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [str(RULES)], "evaluation_interval": f"{EVALUATION_S}s", "tests": [{"interval": f"{SCRAPE_S}s", **case}]}, file)
            file.flush()
            done = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Alerts(RulesTest):
    def test_a_second_cluster_neither_hides_nor_raises_an_alert(self):
        def testnet(before, after):
            return [series(name, member, value, after.get(name, value), job="testnet")
                    for member, values in before.items() for name, value in values.items()]
        prefixed = {member: {f"op_conductor_{name}": value for name, value in values.items()}
                    for member, values in {"x": FOLLOWER | LEADS | {"unsafe_head_age_seconds": 1}, "y": FOLLOWER}.items()}
        sound = testnet(prefixed, {})
        modes = [series("op_conductor_lock_mode", member, 1, 1, f',option="tls.mode",mode="{mode}"', job) | {"values": "1x300"}
                 for member, mode, job in (("a", "require", "pods"), ("x", "off", "testnet"))]
        self.expect({}, [], extra=sound)
        self.expect({}, ["NoLeader", "NoActiveSequencer"], minutes=[61], extra=modes)  # the other series have ended by then
        self.expect(dict.fromkeys("abc", DEAD), ["NoLeader", "NoActiveSequencer", *(f"ConductorDown@{m}" for m in "abc")], extra=sound)
        self.expect(dict.fromkeys("bc", {"paused": 1}), ["NoStandby"], minutes=[11], extra=sound)
        self.expect({}, ["UnsafeHeadOld"], extra=[*sound, series("op_conductor_unsafe_head_age_seconds", "a", 1, 60)])

    def test_no_rule_and_no_panel_adds_up_two_clusters(self):
        self.assertEqual(re.findall(r"\b(?:sum|count|min|max|avg)(?:\(| by \((?!job\b)).*", RULES.read_text()), [])
        job = next(variable for variable in DASHBOARD["templating"]["list"] if variable["name"] == "job")
        self.assertEqual((job["multi"], job["includeAll"]), (False, False))
        for expression in (target["expr"] for panel in PANELS.values() for target in panel["targets"]):
            self.assertEqual(expression.count("op_conductor_"), expression.count('{job=~"$job"'), expression)

    def test_each_code_of_the_catalogue_reaches_one_alert_of_its_severity_without_any_other_gauge(self):
        catalogue = (RULES.parents[2] / "core/tools/cluster_view/catalogue.hpp").read_text()
        kinds = re.findall(r'{Code::\w+,\s+"(\w+)",\s+Severities::(\w+)', catalogue)
        self.assertEqual(len(kinds), catalogue.count("{Code::"))
        wanted = sorted({(code, severity) for code, allowed in kinds for severity in ("warning", "critical") if allowed in (severity, "both")})
        scrapes = [series(f"op_conductor_{name}", "a", 1, 1, job=f"{code}/{severity}") for code, severity in wanted for name in ("up", "leader", "active")]
        scrapes += [series("op_conductor_problem", "a", 1, 1, f',code="{code}",severity="{severity}"', f"{code}/{severity}") for code, severity in wanted]
        firing = [{"labels": f'{{job="{code}/{severity}",severity="{severity}"}}', "value": 1} for code, severity in wanted]
        self.evaluate({"input_series": scrapes, "promql_expr_test": [
            {"expr": 'count by (job, severity) (ALERTS{alertstate="firing"})', "eval_time": "1m15s", "exp_samples": firing}]})

    def test_a_problem_pages_only_if_no_other_alert_says_the_same(self):
        sick = [*diagnosis({}), problem("unhealthy", member="seq-b")]
        self.expect({"b": {"healthy": 0}}, ["SequencerUnhealthy@b"], minutes=[7], extra=sick)
        self.expect({"c": {"healthy": 0}}, ["SequencerUnhealthy@c", "ClusterWarning"], minutes=[7], extra=sick)
        self.expect({"c": DEAD}, ["ConductorDown@c"], minutes=[7, 30], extra=[*diagnosis({"c": "down"}), problem("unreachable", member="seq-c")])
        for code in ("no_quorum", "no_leader"):
            self.expect({"a": FOLLOWER}, ["NoLeader", "NoActiveSequencer"], minutes=[5.75, 7], extra=[problem(code, "critical")])

    def test_a_chain_on_which_the_members_take_turns_has_stopped(self):
        turns = [problem("chain_stalled", "critical", member) | {"values": "_x20" + values * 60} for member, values in (("seq-a", " 1 stale"), ("seq-b", " stale 1"))]
        self.expect({}, ["UnsafeHeadOld"], extra=turns)

    def test_a_member_that_is_cut_off_counts_only_if_no_member_reaches_a_leader(self):
        lost = problem("no_quorum", "critical", seen_by="c")
        self.expect({}, [], minutes=[7], extra=[*diagnosis({"c": "partial"}), lost])
        self.expect({}, ["CriticalProblem"], minutes=[7], extra=[*diagnosis(dict.fromkeys("abc", "partial")), lost])
        self.expect({}, ["DiagnosisOutdated@c"], minutes=[8], extra=diagnosis({"c": "outdated"}))

    def test_a_drained_member_may_be_down_while_its_maintenance_lasts(self):
        down = [*diagnosis({"c": "down"}), problem("unreachable", member="seq-c"),
                series("op_conductor_raft_last_contact_seconds", "a", 0, "1+15", ',peer="seq-c"'), series("op_conductor_peer_rpc_known", "a", 1, 0, ',peer="seq-c"'),
                series("op_conductor_maintenance", "a", 0, 0, ',member="seq-c"') | {"values": "_x20 1x39 stale"}]
        self.expect({"c": DEAD}, [], minutes=[6, 14], extra=down)
        self.expect({"c": DEAD}, ["ConductorDown@c", "MemberUnreachable@a"], minutes=[17], extra=down)

    def test_a_stuck_node_is_no_standby(self):
        self.expect({}, ["NoStandby"], minutes=[11], extra=[series("op_conductor_can_lead", member, 1, 0) for member in "bc"])

    def test_the_dashboard_begins_with_a_short_row_that_has_the_open_problems(self):
        self.assertEqual(DASHBOARD["panels"], FIRST_ROW + ROWS)
        self.assertLessEqual(len(FIRST_ROW), 8)
        self.assertIn(PANELS["Open problems"], FIRST_ROW)
        self.assertTrue(all(row["collapsed"] for row in ROWS))
        self.assertEqual(len(PANELS), len(FIRST_ROW) + sum(len(row["panels"]) for row in ROWS))
        self.assertEqual([title for title, panel in PANELS.items() if not panel["description"]], [])

    def test_a_dead_member_is_named_within_a_minute(self):
        self.expect({"c": DEAD}, ["ConductorDown@c"])

    def test_a_failover_raises_no_critical_alert(self):
        self.expect({"a": DEAD, "b": LEADS}, ["ConductorDown@a"])

    def test_critical_alerts_outlast_the_last_conductor(self):
        self.expect(dict.fromkeys("abc", DEAD), ["NoLeader", "NoActiveSequencer", *(f"ConductorDown@{m}" for m in "abc")])

    def test_a_dead_node_of_the_old_leader_is_no_second_sequencer(self):
        self.expect({"a": {"leader": 0, "active": 0, "healthy": 0}, "b": LEADS}, ["SequencerUnhealthy@a"])

    def test_two_active_sequencers(self):
        self.expect({"b": {"active": 1}}, ["TwoActiveSequencers"])

    def test_a_paused_leader_without_a_sequencer(self):
        self.expect({"a": {"paused": 1, "active": 0}}, ["PausedLeaderNotSequencing@a", "NoActiveSequencer"])

    def test_new_members_that_stay_paused(self):
        self.expect(dict.fromkeys("bc", {"paused": 1}), ["NoStandby"], minutes=[11])

    def test_a_witness_is_no_standby_and_must_not_lead(self):
        witness = [series("op_conductor_witness", member, int(member == "c"), int(member == "c")) for member in "abc"]
        self.expect({}, [], extra=witness)
        self.expect({"b": {"paused": 1}}, ["NoStandby"], minutes=[11], extra=witness)
        self.expect({"a": {"leader": 0, "active": 0}, "c": {"leader": 1}}, ["WitnessLeads@c", "NoActiveSequencer"], extra=witness)

    def test_blocks_that_are_not_stored(self):
        self.expect({"a": {"unstored_publishing": 1}}, ["BlocksNotStored@a"])

    def test_unpublished_blocks_page_once_and_at_once(self):
        self.expect({}, ["BlocksNotPublished"], (5.5, 30), [*diagnosis({}), problem("blocks_unpublished", "critical", "seq-a")])

    def test_only_a_payload_that_cannot_work_raises_an_alert(self):
        for result, alerts in (("unknown_layout", ["PayloadLayoutUnknown@a"]), ("wrong_hash", ["BlockHashWrong@a"]), ("not_checked", [])):
            self.expect({}, alerts, minutes=[6], extra=[series("op_conductor_payload_checks_total", "a", 0, 1, f',result="{result}"')])

    def test_a_head_that_no_node_has(self):
        self.expect({}, ["ReplicatedHeadLost@a"], extra=[series("op_conductor_stranded", m, 0, int(m == "a")) for m in "abc"])

    def test_a_reorganisation_is_named_with_depth_and_cause_for_ten_minutes(self):
        followed = [series("op_conductor_reorganisation_depth", member, 0, 4 * (member == "a")) for member in "abc"]
        followed += [series("op_conductor_reorganisations_total", member, 0, int((member, cause) == ("a", "dropped")), f',cause="{cause}"')
                     for member in "abc" for cause in ("dropped", "replaced")]
        alert = {"exp_labels": {"severity": "warning", "job": "pods", "instance": "a", "member": "a", "cause": "dropped"},
                 "exp_annotations": {"summary": "L1 has dropped stored blocks, and a has given up 4 of them; run conductorctl log",
                                     "manual": "docs/recovery.md#a-reorganisation-of-l1"}}
        self.expect({}, ["ChainReorganised@a"], minutes=[6, 14], extra=followed,
                    texts=[{"eval_time": "6m", "alertname": "ChainReorganised", "exp_alerts": [alert]}])
        self.expect({}, [], minutes=[16], extra=followed)

    def test_commits_are_slow_sooner_if_blocks_are_fast(self):
        def commits_of_150_ms(per_scrape):
            name, rising = "op_conductor_commit_duration_seconds", f"0+{per_scrape}x140"
            return [{"series": f'{name}_bucket{{job="pods",le="0.1"}}', "values": "0x140"},
                    *({"series": f'{name}_bucket{{job="pods",le="{limit}"}}', "values": rising} for limit in ("0.25", "+Inf"))]
        self.expect({}, [], extra=commits_of_150_ms(7))
        self.expect({}, ["CommitsSlow"], minutes=[12], extra=commits_of_150_ms(75))

    def test_a_full_volume(self):
        self.expect({"b": {"storage_free_bytes": 5 * 10**7}}, ["StorageAlmostFull@b"])

    def test_a_member_that_is_not_ready(self):
        self.expect({"b": {"ready": 0}}, ["ConductorNotReady@b"], minutes=[8])

    def test_a_member_that_only_the_leader_misses(self):
        contact = series("op_conductor_raft_last_contact_seconds", "a", 0, "1+15", ',peer="c"')
        self.expect({}, ["MemberUnreachable@a"], extra=[contact])

    def test_only_a_leader_must_forward_flashblocks(self):
        forwarded = [series("op_conductor_ws_messages_total", member, before, after, ',result="forwarded"')
                     for member, before, after in (("a", "0+75", 1425), ("b", 0, 0))]
        self.expect({}, ["LeaderForwardsNothing@a"], minutes=[9], extra=forwarded)

    def test_a_certificate_is_named_weeks_before_it_expires(self):
        day = 86400
        expiries = [series("op_conductor_tls_certificate_expiry_timestamp_seconds", member, 365 * day, days * day, ',certificate="member"')
                    for member, days in (("a", 31), ("b", 29), ("c", 6), ("d", 6))]
        modes = [series("op_conductor_lock_mode", member, 1, 1, f',option="tls.mode",mode="{mode}"')
                 for member, mode in (("a", "require"), ("b", "require"), ("c", "require"), ("d", "prefer"))]
        self.expect({}, [*(f"CertificateExpiresSoon@{m}" for m in "bcd"), "CertificateStopsMember@c"], extra=[*expiries, *modes, *(series(name, "d", 1, 1) for name in ("up", "op_conductor_up"))])

    def test_a_short_life_shortens_the_notice(self):
        hour, kind = 3600, ',certificate="member"'
        facts = [found for member, hours in (("a", 23), ("b", 5), ("c", 2)) for found in (
            series("op_conductor_tls_certificate_expiry_timestamp_seconds", member, 24 * hour, hours * hour, kind),
            series("op_conductor_tls_certificate_lifetime_seconds", member, 24 * hour, 24 * hour, kind),
            series("op_conductor_lock_mode", member, 1, 1, ',option="tls.mode",mode="require"'))]
        self.expect({}, ["CertificateExpiresSoon@b", "CertificateExpiresSoon@c", "CertificateStopsMember@c"], extra=facts)

    def test_a_failing_advice_check_is_named(self):
        self.expect({}, ["AdviceCheckFails@a"], extra=[series("op_conductor_health_check_ok", "a", 1, 0, ',check="wallet"')])

    def test_a_failing_plugin_is_named(self):
        self.expect({}, ["PluginFails@a"], extra=[series("op_conductor_instance_failing", "a", 0, 1, ',plugin="wallet"')])

    def test_lost_events_are_named(self):
        counts = [series("op_conductor_observer_events_total", member, 0, 3, f',observer="chat",result="{result}"')
                  for member, result in (("a", "handled"), ("b", "lost"))]
        self.expect({}, ["ObserverLosesEvents@b"], minutes=[6], extra=counts)

    def test_changes_that_have_not_taken_effect_are_named(self):
        self.expect({}, ["ReloadRefused@a"], minutes=[8], extra=[series("op_conductor_reload_refused", "a", 0, 1)])
        pending = {"series": 'op_conductor_restart_pending{job="pods",instance="b"}', "values": "1x300"}
        self.expect({}, ["RestartPending@b"], minutes=[31], extra=[pending])

    def test_modes_may_differ_only_during_a_change(self):
        def modes(*values):
            return [{"series": f'op_conductor_lock_mode{{job="pods",instance="{member}",option="{option}",mode="{mode}"}}', "values": "1x300"}
                    for member, value in zip("abc", values, strict=True) for option, mode in (("tls.mode", "require"), ("auth.mode", value))]
        # The other series end after 35 minutes.
        gone = ["NoLeader", "NoActiveSequencer"]
        self.expect({}, [], minutes=[30], extra=modes("warn", "warn", "enforce"))
        self.expect({}, gone, minutes=[61], extra=modes("warn", "warn", "warn"))
        self.expect({}, [*gone, "LockModesDiffer"], minutes=[61], extra=modes("warn", "warn", "enforce"))


if __name__ == "__main__":
    unittest.main()
