"""Decides whether a series of samples has levelled off. The first third is the warm-up, in which logs and caches fill."""
import statistics
from collections.abc import Sequence
from typing import NamedTuple

FEWEST_SAMPLES = 6


class Allowance(NamedTuple):
    """By how much the median of the last third may exceed that of the middle one."""
    share: float
    amount: float


# Only snapshots keep the log from growing, and they remove segments of 64 MiB.
# A commit's p99 follows the disk, which other machines may share.
ALLOWANCES = {"memory MiB": Allowance(0.05, 2), "descriptors": Allowance(0, 3), "threads": Allowance(0, 1),
              "disk MiB": Allowance(0, 64), "commit p99 ms": Allowance(0.5, 0)}


def thirds(samples: Sequence[float]) -> list[float]:
    count = len(samples)
    return [statistics.median(samples[count * part // 3:count * (part + 1) // 3]) for part in range(3)]


def is_level(samples: Sequence[float], allowance: Allowance) -> bool:
    if len(samples) < FEWEST_SAMPLES:
        return False
    _, middle, last = thirds(samples)
    return last <= middle * (1 + allowance.share) + allowance.amount
