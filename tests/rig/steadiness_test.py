"""Faults that are planted in a real cluster fail a case, and only a measured stall makes the rig repeat it."""
# ctest: COST 70
import contextlib
import io
import os
import shutil
import signal
import subprocess
import unittest

from rig.harness import BIN, rpc
from rig.hosts import HostsTest
from rig.steadiness import Elections, Gap, Stall, explain


def stall_this_process(seconds=1.2):
    subprocess.run(["sh", "-c", f"kill -{signal.SIGSTOP:d} {os.getpid()}; sleep {seconds}; kill -{signal.SIGCONT:d} {os.getpid()}"], check=True)


def elect(case):
    leader, *others = case.hosts.roles()
    leader.ctl("transfer")
    case.await_block_from(*others)


def lose_a_block(case):
    """The leader's node goes back by two blocks, and publishes others in their place."""
    leader = case.hosts.leader()
    case.await_block_from(leader)
    leader.ctl("pause --all")
    leader.ctl("sequencer stop")
    leader.sim("sync", False)
    leader.sim("fork", 2, 0)
    rpc(leader.node_url, "admin_overrideLeader")
    rpc(leader.node_url, "admin_startSequencer", leader.sim("status")["head"]["hash"])
    case.await_block_from(leader)


class Explanations(unittest.TestCase):
    def test_an_election_needs_one_stall_of_half_the_lease(self):
        for lease_s, short, long in ((0.5, 0.2, 0.3), (2, 0.9, 1.1)):
            self.assertFalse(explain([Elections([2], 0)], [Stall("machine", ended, short) for ended in range(10)], lease_s))
            self.assertTrue(explain([Elections([2], 0)], [Stall("machine", 1, long)], lease_s))

    def test_each_needless_election_needs_a_stall_shortly_before_it(self):
        for times, allowed, explained in (([101], 0, True), ([97], 0, False), ([120], 0, False), ([101, 120], 0, False), ([101, 120], 1, True)):
            with self.subTest(times):
                self.assertEqual(bool(explain([Elections(times, allowed)], [Stall("disk", 100, 2)], 2)), explained)

    def test_a_gap_needs_stalls_that_cover_its_excess(self):
        for name, stalls, explained in (
                ("too short", [Stall("disk", 105, 5)], False),
                ("long enough", [Stall("disk", 108, 6)], True),
                ("two in a row", [Stall("disk", 104, 3), Stall("disk", 108, 3)], True),
                ("one that two probes have seen", [Stall("disk", 104, 3), Stall("machine", 104, 3)], False),
                ("ordinary flushes", [Stall("disk", 100 + tenth / 10, 0.09) for tenth in range(100)], False),
                ("mostly before the gap", [Stall("disk", 101, 20)], False),
                ("after the gap", [Stall("disk", 130, 20)], False)):
            with self.subTest(name):
                self.assertEqual(bool(explain([Gap(100, 110, 4)], stalls, 2)), explained)

    def test_a_gap_at_the_limit_needs_a_stall_that_can_end_a_commit(self):
        self.assertFalse(explain([Gap(100, 104, 4)], [Stall("disk", 103, 0.3)], 2))
        self.assertTrue(explain([Gap(100, 104, 4)], [Stall("disk", 103, 0.6)], 2))

    def test_each_disturbance_needs_a_cause_and_no_other_failure_has_one(self):
        stalls = [Stall("machine", 103, 2)]
        self.assertTrue(explain([Elections([104], 0), Gap(100, 105, 4)], stalls, 2))
        self.assertFalse(explain([Elections([104], 0), Gap(100, 105, 4), Gap(200, 204, 4)], stalls, 2))
        self.assertFalse(explain([], stalls, 2))


class Steadiness(unittest.TestCase):
    def outcome(self, plant, **limits):
        """Runs a case that calls plant(case, attempt). Returns its failure or "", what the rig has printed, and the number of attempts."""
        attempts = []

        class Planted(HostsTest):
            def runTest(self):
                self.make_hosts().bootstrap()
                self.assert_one_growing_chain()
                self.expect_steady(**limits)
                attempts.append(self)
                plant(self, len(attempts))

        result, printed = unittest.TestResult(), io.StringIO()
        self.addCleanup(shutil.rmtree, BIN.parent / "logs/Planted.runTest", ignore_errors=True)
        with contextlib.redirect_stdout(printed):
            Planted().run(result)
        self.assertFalse(result.errors, "".join(text for _, text in result.errors))
        return "".join(text for _, text in result.failures), printed.getvalue(), len(attempts)

    def test_a_needless_election_fails_and_leaves_the_logs(self):
        failure, printed, attempts = self.outcome(lambda case, _: elect(case))
        self.assertRegex(failure, r"there were \d elections, and the test allows 0")
        self.assertEqual(printed.count(" stalled for "), attempts - 1)  # this machine may really stall
        self.assertIn("event=leader_gained", (BIN.parent / "logs/Planted.runTest/seq-1.log").read_text())

    def test_a_gap_fails(self):
        def pause(case, _):
            case.hosts.leader().sim("pause", 1500)
        self.assertRegex(self.outcome(pause, elections=None, gap_s=1)[0], r"no block came for [\d.]+ s")

    def test_a_gap_during_a_stall_is_repeated(self):
        def plant(case, attempt):
            if attempt == 1:
                case.hosts.leader().sim("pause", 2500)
                stall_this_process(2.5)
        failure, printed, _ = self.outcome(plant, elections=None, gap_s=2)
        self.assertEqual(failure, "")
        self.assertRegex(printed, r"repeated: runTest: no block came for .* stalled for ")

    def test_an_election_beside_a_stall_is_repeated_and_reported(self):
        def plant(case, attempt):
            if attempt == 1:
                stall_this_process()
                elect(case)
        failure, printed, attempts = self.outcome(plant)
        self.assertEqual(failure, "")
        self.assertGreater(attempts, 1)
        self.assertRegex(printed, r"repeated: runTest: there were \d elections.*, but the (machine|processor|disk) stalled for [\d.]+ s")

    def test_no_stall_excuses_a_lost_block(self):
        def plant(case, _):
            stall_this_process()
            elect(case)
            lose_a_block(case)
        failure, _, attempts = self.outcome(plant)
        self.assertIn("violation", failure)
        self.assertEqual(attempts, 1)


if __name__ == "__main__":
    unittest.main()
