import unittest

from levels import ALLOWANCES, is_level


class Levels(unittest.TestCase):
    def test_growth_during_the_warm_up_is_level(self):
        self.assertTrue(is_level([min(20 + 3 * minute, 60) for minute in range(60)], ALLOWANCES["memory MiB"]))

    def test_a_saw_tooth_is_level(self):
        self.assertTrue(is_level([140 + 64 * (minute % 3) / 2 for minute in range(60)], ALLOWANCES["disk MiB"]))

    def test_a_descriptor_for_each_failover_is_a_leak(self):
        self.assertFalse(is_level([40 + minute for minute in range(60)], ALLOWANCES["descriptors"]))

    def test_eight_bytes_for_each_block_are_a_leak(self):
        self.assertFalse(is_level([60 + 8 * 50_000 * minute / 2**20 for minute in range(60)], ALLOWANCES["memory MiB"]))

    def test_a_few_samples_prove_nothing(self):
        self.assertFalse(is_level([1, 1, 1], ALLOWANCES["threads"]))


if __name__ == "__main__":
    unittest.main()
