"""One short storm. `./dev check full storm-1 storm-2` runs an hour of them."""
# ctest: COST 100
import unittest

from storm import Storm


class ShortStorm(unittest.TestCase):
    def test_faults_and_operators_leave_one_chain(self):
        Storm(seed=8, block_ms=250).run(range(1, 3))


if __name__ == "__main__":
    unittest.main()
