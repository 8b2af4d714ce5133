"""Commands as a playbook runs them: again and again, also after an operator's changes, and without a person."""
# ctest: COST 120
import json
import re
import unittest

from rig.doubles import Terminal, as_op_conductor, serve
from rig.hosts import HostsTest, eventually, run_tool

PAUSE = ["pause --all"]
STOP = [*PAUSE, "sequencer stop"]


class PlaybookTest(HostsTest):
    def state(self):
        """What the daemons and the nodes themselves say."""
        running = [host for host in self.hosts.all if host.runs()]
        reports = {host.id: host.call("conductor_status") for host in running}
        return {"paused": {name: report["pause"] or report["paused"] for name, report in reports.items()},
                "overridden": [name for name, report in reports.items() if report["overridden"]],
                "members": max((report["membershipVersion"], [(row["id"], row["voter"]) for row in report["servers"]]) for report in reports.values()),
                "active": [host.id for host in self.hosts.active()]}

    def assert_changes_nothing(self, line, *parts, code=0):
        before = self.state()
        done = self.hosts[1].ctl(line, code)
        self.assertEqual(self.state(), before, f"{line}\n{done.text}")
        self.assert_prints(done, *parts)
        return done


class Bootstrap(PlaybookTest):
    def test_it_undoes_no_decision_and_names_the_command(self):
        hosts = self.make_hosts().bootstrap()
        file = hosts.cluster_file()
        for decision, way_back in ((PAUSE, "resume --all"), (STOP, "resume --all"), (["pause seq-1"], "resume seq-1"),
                                   (["drain seq-3"], "undrain seq-3"), (["member demote seq-3"], "member promote seq-3"),
                                   (["member remove seq-3"], f"member add seq-3 {hosts[3].raft}")):
            for line in decision:
                hosts[1].ctl(line)
            self.assert_changes_nothing("bootstrap", "Nothing to do", f"conductorctl {way_back}")
            self.assert_changes_nothing("bootstrap --standby", "Nothing to do")
            if "member" not in way_back:
                self.assert_changes_nothing(f"bootstrap {file}", "Nothing to do", f"conductorctl {way_back}")
            hosts[1].ctl(way_back)
        self.assert_changes_nothing("bootstrap --standby", "conductorctl pause --all", "conductorctl sequencer stop seq-1")
        self.assert_one_growing_chain()

    def test_it_passes_beside_a_removed_member_that_is_down_and_under_an_override(self):
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("member remove seq-3")
        hosts[3].stop()
        self.assert_changes_nothing("bootstrap", "seq-3 is no member")
        hosts[3].start()
        hosts[1].ctl(f"bootstrap {hosts.cluster_file()}")
        self.assertEqual(self.state()["members"][1], [(host.id, True) for host in hosts.all])
        for host in hosts.all[1:]:
            host.crash()
        hosts[1].ctl("override on")
        self.assert_changes_nothing("bootstrap", "conductorctl override off seq-1")

    def test_an_empty_member_joins_a_stopped_chain_without_starting_it(self):
        hosts = self.make_hosts().bootstrap()
        for line in ("member remove seq-3", *STOP):
            hosts[1].ctl(line)
        hosts[3].stop()
        hosts[3].wipe()
        hosts[3].start()
        self.assert_prints(hosts[1].ctl("bootstrap"), "promote seq-3", "conductorctl resume --all")
        self.assertTrue(all(self.state()["paused"].values()))
        self.assert_stays(lambda: not hosts.active())

    def test_a_standby_cluster_is_formed(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        hosts[1].ctl("member demote seq-3")
        self.assert_changes_nothing("bootstrap --standby", "conductorctl member promote seq-3")
        self.assert_changes_nothing("bootstrap", "conductorctl resume --all")

    def test_a_founder_that_gives_no_reason_is_finished_once(self):
        hosts = self.make_hosts(PAUSED="true")
        hosts[1].set(RAFT_BOOTSTRAP="true")
        for host in hosts.all:
            host.start()
        tool = f"-c {hosts.cluster_file(urls={n: serve(self, as_op_conductor(hosts[n])) for n in (1, 2, 3)})}"
        eventually(lambda: hosts[1].call("conductor_leader"))
        self.assertTrue(hosts[1].kill_after(f"{tool} bootstrap", 4))
        hosts[1].ctl(f"{tool} bootstrap")
        self.assertFalse(any(self.state()["paused"].values()))
        for line in STOP:
            hosts[1].ctl(f"{tool} {line}")
        self.assert_changes_nothing(f"{tool} bootstrap", "conductorctl resume --all")


class Twice(PlaybookTest):
    def test_the_second_run_of_a_command_changes_nothing(self):
        """Each command runs in each state. If it is refused there, the second run must change nothing either."""
        hosts = self.make_hosts(RPC_ENABLE_ADMIN="true").bootstrap()
        file, third, modes = hosts.cluster_file(), hosts[3].raft, [{"execution_mode": "enabled"}]
        boost = serve(self, lambda request: modes.extend(request.get("params", [])) or {"result": modes[-1]})
        lines = ["bootstrap", "reload", "override off", "override on seq-2", "waive-peer-check", "reset-head", "transfer --to seq-2",
                 "sequencer start", "sequencer move seq-1", "sequencer stop", "drain seq-2", "undrain seq-2", "pause seq-2", "resume seq-2",
                 "member demote seq-3", "member promote seq-3", "member remove seq-3", f"member add seq-3 {third}",
                 f"member replace seq-4 seq-3 {third}", f"member sync {file}", f"rollup-boost-mode seq-1 dry_run --debug-rpc {boost}"]
        offline = ["recover --i-fenced-the-others", "revert"]
        for command in re.findall(r"^  ([a-z][a-z -]+?)  ", run_tool("--help").stdout, re.M):
            # tests/packaging/chains_test.py has the commands that change the host's own directories.
            if not command.startswith("instance") and "--dry-run" in run_tool(f"help {command}").stdout:
                self.assertTrue(any(line.startswith(command) for line in lines + offline), f"add {command} to this test")
        for decision in ([], PAUSE, STOP, ["drain seq-3"], ["member remove seq-3"]):
            for line in lines:
                with self.subTest(after=decision, line=line):
                    for step in decision:
                        hosts[1].ctl(step, None)
                    failed = hosts[1].ctl(line, None).returncode
                    self.assert_changes_nothing(line, code=None if failed else 0)
            for line in (f"member sync {file}", "resume --all"):
                hosts[1].ctl(line)
        self.assertEqual(len(modes), 2)
        self.assert_one_growing_chain()

        survivor, *others = hosts.roles()
        for host in others:
            host.crash()
        survivor.ctl("override on")
        self.assert_changes_nothing(f"override on {survivor.id} --rpc {survivor.url}")
        survivor.ctl("override off --force")
        survivor.restart_node()
        survivor.call("conductor_resume")
        survivor.stop()
        for line in offline:
            self.assert_prints(survivor.ctl(line), "Done")
            self.assert_prints(survivor.ctl(line), "Nothing to do")


class Unattended(PlaybookTest):
    def test_a_question_goes_to_a_terminal_or_fails_at_once(self):
        hosts = self.make_hosts().bootstrap()
        drain = f"conductorctl --rpc {hosts[1].url} drain seq-3"
        before = self.state()
        Terminal(self, f"""sh -c 'text=$({drain} 2>&1); echo "$text, code $?"'""").expect("--yes").expect("code 1")
        for redirection in ("| cat", "2>/dev/null"):
            Terminal(self, f"sh -c '{drain} {redirection}; echo ended'").expect("Proceed?").type("n\n").expect("ended")
        self.assertEqual(self.state(), before)

    def test_an_empty_option_does_not_take_the_next_word(self):
        hosts = self.make_hosts().bootstrap()
        for line in ("drain --to= seq-3", "drain --force= seq-3", "drain --wait= seq-3"):
            self.assert_changes_nothing(line, line.split()[1].removesuffix("="), code=2)
        for option, reason in (("--reason=", ""), ("--reason=a=", "a="), ("--reason b=", "b="), ("--reason --to=", "--to="),
                               ("--reason=--force", "--force"), ("--reason --all", "--all")):
            hosts[1].ctl(f"drain {option} seq-3")
            paused = self.state()["paused"]
            self.assertEqual((paused["seq-1"], paused["seq-3"]["reason"] or ""), (False, reason))
            hosts[1].ctl("undrain seq-3")


class Priority(HostsTest):
    def test_a_transfer_that_will_be_undone_names_drain(self):
        hosts = self.make_hosts()
        hosts[1].set(PRIORITY="1")
        hosts.bootstrap()
        self.assert_prints(hosts[1].ctl("transfer"), "higher priority", "conductorctl drain seq-1")
        self.assertNotIn("drain", hosts[1].ctl("transfer --to seq-1").text)


class FailedStart(HostsTest):
    HINT = "OP_NODE_CONDUCTOR_RPC"

    def test_a_node_that_keeps_failing_gets_the_hint_of_status(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        hosts[1].sim("conductor", f"http://{hosts[1].ip}:1")
        self.assertIn(self.HINT, json.loads(hosts[1].ctl("bootstrap --wait 8s -o json", 1).stdout)["fix"])
        hosts[1].ctl("bootstrap --standby")
        for line in ("sequencer start", "resume seq-1"):
            self.assert_prints(hosts[1].ctl(f"{line} --wait 8s", 1), self.HINT)

    def test_one_slow_start_and_a_dead_node_do_not(self):
        hosts = self.make_hosts().bootstrap()
        for line in STOP:
            hosts[1].ctl(line)
        hosts[1].sim("fault", "cl", {"method": "admin_startSequencer", "kind": "hang", "ms": 600_000, "times": 1})
        self.assertNotIn(self.HINT, hosts[1].ctl("sequencer start --wait 1s", 1).text)
        hosts[1].node.kill()
        self.assertNotIn(self.HINT, hosts[1].ctl("sequencer start --wait 3s", 1).text)


if __name__ == "__main__":
    unittest.main()
