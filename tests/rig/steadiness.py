"""The one way in which a test forbids an election or a gap between blocks.

A machine that stands still looks to a cluster like a dead leader, so the election that follows is no bug. The rig repeats
a case for that reason alone, and only if it has measured such a stall itself.
"""
import contextlib
import functools
import hashlib
import itertools
import os
import threading
import time
import unittest

from rig.case import Case

REPEATS = 2
NODE_TIMEOUT_S = 1  # the node then gives a commit up and waits another second, which empties a slot of 2 s
PERIOD_S = 0.05
WORK_S = 0.03  # about what the handshakes of a member take


class StallMeter:
    """Measures how late a thread wakes, how long 30 ms of computing wait for a core, and how long the flush of a byte takes."""

    def __init__(self, folder):
        self.longest = {"machine": 0.0, "disk": 0.0}
        self.over = threading.Event()
        self.file = os.open(folder / "stall-meter", os.O_WRONLY | os.O_CREAT)
        self.threads = [threading.Thread(target=target) for target in (self.sleep, self.compute, self.flush)]
        for thread in self.threads:
            thread.start()

    def note(self, part, seconds):
        self.longest[part] = max(self.longest[part], seconds)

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
            self.note("machine", time.monotonic() - began - WORK_S)

    def flush(self):
        while not self.over.wait(4 * PERIOD_S):
            began = time.monotonic()
            os.pwrite(self.file, b"x", 0)
            os.fsync(self.file)
            self.note("disk", time.monotonic() - began)

    def stop(self):
        """Returns the part that has stalled longest, and the seconds."""
        if not self.over.is_set():
            self.over.set()
            for thread in self.threads:
                thread.join()
            os.close(self.file)
        return max(self.longest.items(), key=lambda item: item[1])


class Watch:
    """What SteadyCase.expect_steady returns."""

    def __init__(self, case, elections, gap_s):
        self.case, self.elections, self.gap_s = case, elections, gap_s
        self.began = time.time()
        self.earlier = None if elections is None else case.elections_won()
        self.meter = StallMeter(case.work)
        case.addCleanup(self.meter.stop)

    def disturbance(self):
        if self.elections is not None and (count := self.case.elections_won() - self.earlier) > self.elections:
            return f"there were {count} elections, and the test allows {self.elections}"
        if self.gap_s is not None:
            times = sorted([self.began, time.time(), *(moment for moment in self.case.block_times() if moment > self.began)])
            if (gap := max(later - first for first, later in itertools.pairwise(times))) >= self.gap_s:
                return f"no block came for {gap:.2f} s, and the test allows less than {self.gap_s} s"
        return None

    def check(self):
        """Waits for new blocks first, so that an election or a gap that is under way counts."""
        self.case.assert_one_growing_chain()
        if disturbance := self.disturbance():
            self.case.fail(disturbance)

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
        """The stall that explains the failure of the case, if there is one."""
        if not self.steady:
            return None
        part, seconds = self.steady.meter.stop()
        self.assert_one_chain()  # no stall excuses a fork or a lost block
        # A commit takes several steps, and each can meet such a stall. So a quarter of the shortest limit is enough.
        limit = self.lease_s() if self.steady.gap_s is None else min(self.lease_s(), NODE_TIMEOUT_S)
        if seconds >= limit / 4:
            with contextlib.suppress(OSError):  # a node that the case has ended cannot tell its blocks
                if disturbance := self.steady.disturbance():
                    return f"{disturbance}, but the {part} stalled for {seconds:.2f} s"
        return None
