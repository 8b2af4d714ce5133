"""The verdicts of `./dev bench faults --pairs`, on invented runs."""
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import pair_results
from pair_events import Cell
from pair_results import OURS, THEIRS, Results, judge, undocumented_exceptions

SLOW, FAST = Cell("2s", "pauses", "transfer"), Cell("200ms", "pauses", "transfer")


def run(gap=2.0, lag=0.0, replaced=0, violations=()):
    return {"gap": gap, "lag": lag, "replaced": replaced, "violations": list(violations)}


class Verdicts(unittest.TestCase):
    def test_the_margin_is_two_block_times_and_at_least_a_second(self):
        for cell, margin in ((SLOW, 4), (FAST, 1)):
            self.assertEqual(judge(cell, [run(2 + margin, margin)], run()).word, "passed")
            self.assertEqual(judge(cell, [run(gap=2.1 + margin)], run()).word, "once")
            self.assertEqual(judge(cell, [run(lag=0.1 + margin)], run()).word, "once")

    def test_a_cell_fails_only_if_both_runs_are_worse(self):
        self.assertEqual(judge(SLOW, [run(9), run()], run()).word, "passed")
        self.assertEqual(judge(SLOW, [run(9), run(replaced=1)], run()).word, "FAILED")

    def test_a_violation_fails_at_once(self):
        self.assertEqual(judge(SLOW, [run(violations=["two blocks"])], None).word, "FAILED")

    def test_the_limits_of_the_quiet_chain_hold_whatever_op_conductor_needs(self):
        for fault, limit in (("engine-killed", 4), ("node-frozen", 6)):
            cell = Cell("2s", "quiet", fault)
            self.assertEqual(judge(cell, [run(limit)], run(20)).word, "passed")
            self.assertEqual(judge(cell, [run(limit + 0.1)] * 2, run(20)).word, "FAILED")

    def test_an_exception_needs_its_reason_and_excuses_no_replaced_block(self):
        self.assertEqual(undocumented_exceptions(), [])
        with mock.patch.dict(pair_results.EXCEPTIONS, {"2s/pauses/*": "a reason that no page has"}):
            self.assertEqual(undocumented_exceptions(), ["2s/pauses/*"])
            self.assertEqual(judge(SLOW, [run(9)], run()).word, "excepted")
            self.assertEqual(judge(SLOW, [run(9, replaced=1)] * 2, run()).word, "FAILED")

    def test_a_late_result_of_op_conductor_can_call_for_a_second_run(self):
        results = Results(Path(self.enterContext(tempfile.TemporaryDirectory())))
        results.add(OURS, SLOW, run(9))
        self.assertEqual(results.verdict(SLOW).word, "missing")
        self.assertFalse(results.needs_run(OURS, SLOW))
        results.add(THEIRS, SLOW, run())
        self.assertTrue(results.needs_run(OURS, SLOW))
        self.assertFalse(results.needs_run(THEIRS, SLOW))


if __name__ == "__main__":
    unittest.main()
