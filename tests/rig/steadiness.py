"""The one way in which a test forbids an election or a gap between blocks.

A machine that stands still looks to a cluster like a dead leader, so the election that follows is no bug. The rig repeats
a case for that reason alone, and only if it has measured a stall that is long enough to explain what happened.
"""
import collections
import contextlib
import functools
import hashlib
import itertools
import os
import threading
import time
import unittest
from typing import NamedTuple

from rig.case import Case

REPEATS = 2
NODE_TIMEOUT_S = 1  # the node then gives a commit up and waits another second, which empties a slot of 2 s
PERIOD_S = 0.05
WORK_S = 0.03  # about what the handshakes of a member take


class Stall(NamedTuple):
    part: str
    ended: float
    seconds: float


class Elections(NamedTuple):
    times: list
    allowed: int

    def __str__(self):
        return f"there were {len(self.times)} elections, and the test allows {self.allowed}"

    def cause(self, stalls, lease_s):
        """Each election beyond the allowed ones needs a stall shortly before it.

        That stall must end the lease. Half of it can, since it runs from the last heartbeat and a probe misses a stall's start.
        The election then follows within two election timeouts, which are at most four leases, and the time for the votes.
        """
        def before(moment):
            return next((stall for stall in stalls if stall.seconds >= lease_s / 2
                         and stall.ended - stall.seconds + lease_s / 2 <= moment <= stall.ended + 4 * lease_s + 1), None)
        causes = list(filter(None, map(before, self.times)))
        return causes[0] if len(causes) >= len(self.times) - self.allowed else None


class Gap(NamedTuple):
    began: float
    ended: float
    limit_s: float

    def __str__(self):
        return f"no block came for {self.ended - self.began:.2f} s, and the test allows less than {self.limit_s} s"

    def cause(self, stalls, lease_s):
        """The stalls within the gap must be able to end a lease or a commit, and must cover all that exceeds the limit."""
        timeout = min(lease_s, NODE_TIMEOUT_S)
        lost = collections.Counter()  # for each part, because one stall can show in all of them
        for stall in stalls:
            within = min(stall.ended, self.ended) - max(stall.ended - stall.seconds, self.began)
            if within >= timeout / 4:  # a commit takes several steps, and each can meet a stall
                lost[stall.part] += within
        needed = max(timeout / 2, self.ended - self.began - self.limit_s)
        return next((Stall(part, self.ended, seconds) for part, seconds in lost.most_common(1) if seconds >= needed), None)


def explain(disturbances, stalls, lease_s):
    """Names the cause of each disturbance. Empty if one of them has none."""
    causes = [(found, found.cause(stalls, lease_s)) for found in disturbances]
    if not all(cause for _, cause in causes):
        return ""
    return "; ".join(f"{found}, but the {cause.part} stalled for {cause.seconds:.2f} s" for found, cause in causes)


class StallMeter:
    """Measures how late a thread wakes, how long 30 ms of computing wait for a core, and how long the flush of a byte takes."""

    def __init__(self, folder, poll):
        """Calls `poll` five times a second."""
        self.poll = poll
        self.stalls = []
        self.over = threading.Event()
        self.file = os.open(folder / "stall-meter", os.O_WRONLY | os.O_CREAT)
        self.threads = [threading.Thread(target=target) for target in (self.sleep, self.compute, self.flush, self.keep_polling)]
        for thread in self.threads:
            thread.start()

    def note(self, part, seconds):
        if seconds >= PERIOD_S:
            self.stalls.append(Stall(part, time.time(), seconds))

    def keep_polling(self):
        while not self.over.wait(4 * PERIOD_S):
            self.poll()

    def sleep(self):
        last = time.monotonic()
        while not self.over.wait(PERIOD_S):
            now = time.monotonic()
            self.note("machine", now - last - PERIOD_S)
            last = now

    def compute(self):
        """The scheduler favours a thread that mostly sleeps, so that one does not notice a shortage of cores."""
        data = bytes(1 << 20)  # other threads run while so much is hashed
        while not self.over.wait(1):
            began, used = time.monotonic(), time.thread_time()
            while time.thread_time() < used + WORK_S:
                hashlib.sha256(data)
            self.note("processor", time.monotonic() - began - WORK_S)

    def flush(self):
        while not self.over.wait(4 * PERIOD_S):
            began = time.monotonic()
            os.pwrite(self.file, b"x", 0)
            os.fsync(self.file)
            self.note("disk", time.monotonic() - began)

    def stop(self):
        """Returns the stalls."""
        if not self.over.is_set():
            self.over.set()
            for thread in self.threads:
                thread.join()
            os.close(self.file)
        return self.stalls


class Watch:
    """What SteadyCase.expect_steady returns."""

    def __init__(self, case, elections, gap_s):
        self.case, self.elections, self.gap_s = case, elections, gap_s
        self.began = time.time()
        self.earlier = None if elections is None else case.elections_won()
        self.election_times = {}  # by number; the logs have only whole seconds
        self.meter = StallMeter(case.work, self.note_elections)
        case.addCleanup(self.meter.stop)

    def note_elections(self):
        if self.elections is not None:
            with contextlib.suppress(UnicodeDecodeError):  # a line that is half written
                for number in range(self.earlier, self.case.elections_won()):
                    self.election_times.setdefault(number, time.time())

    def disturbances(self):
        self.note_elections()
        if len(self.election_times) > (self.elections or 0):
            yield Elections(list(self.election_times.values()), self.elections)
        if self.gap_s is not None:
            times = sorted([self.began, time.time(), *(moment for moment in self.case.block_times() if moment > self.began)])
            yield from (Gap(first, later, self.gap_s) for first, later in itertools.pairwise(times) if later - first >= self.gap_s)

    def check(self):
        """Waits for new blocks first, so that an election or a gap that is under way counts."""
        self.case.assert_one_growing_chain()
        if found := "; ".join(map(str, self.disturbances())):
            longest = max((stall.seconds for stall in self.meter.stalls), default=0)
            self.case.fail(f"{found}; the longest stall took {longest:.2f} s")

    def end(self):
        self.check()
        self.meter.stop()
        self.case.steady = None


class SteadyCase(Case):
    """A subclass supplies elections_won(), block_times(), lease_s(), assert_one_chain() and assert_one_growing_chain()."""

    steady = None

    def expect_steady(self, elections=0, gap_s=None):
        """From now on the cluster may have so many elections (None: any number), and no gap of `gap_s` between two blocks.

        That holds until end() is called on the result, or else until the case ends.
        """
        assert not self.steady, "end the earlier watch first"
        self.steady = Watch(self, elections, gap_s)
        return self.steady

    def run(self, result):
        method = getattr(self, self._testMethodName)
        setattr(self, self._testMethodName, functools.wraps(method)(lambda: self.run_beside_stalls(method)))
        return super().run(result)

    def run_beside_stalls(self, method):
        for repeats_left in range(REPEATS, -1, -1):
            try:
                method()
                if self.steady:
                    self.steady.end()
                return
            except unittest.SkipTest:
                raise
            except Exception:
                if not (repeats_left and (excuse := self.excuse())):
                    raise
            print(f"\nrepeated: {self._testMethodName}: {excuse}", flush=True)
            self.steady = None
            self.tearDown()
            self.doCleanups()
            self.setUp()

    def excuse(self):
        """The stalls that explain the failure of the case, if there are any."""
        if not self.steady:
            return None
        stalls = self.steady.meter.stop()
        self.assert_one_chain()  # no stall excuses a fork or a lost block
        if stalls:
            with contextlib.suppress(OSError):  # a node that the case has ended cannot tell its blocks
                return explain(self.steady.disturbances(), stalls, self.lease_s())
        return None
