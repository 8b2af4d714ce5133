"""One run of `./dev bench faults --pairs`: a program meets a fault on a background, and the node outside is watched.

All times follow from the chain's slots, so both programs meet the same events at the same phase.
"""
import contextlib
import itertools
import math
import statistics
import threading
import time
from pathlib import Path
from typing import NamedTuple

from pair_cluster import Cluster, NoResult
from pair_events import BACKGROUNDS, BLOCK_S, FAULTS, HEAVY_EVERY, NO_FAULT, Cell

PHASE = 0.75  # of a block time; events come late in a slot, when most of the work on a block is done
SHORTEST_WATCH_S = 15  # longer than healthcheck.unsafe-interval, so that a late reaction is seen
LONGEST_WATCH_S = 45
CALM_S = 4
LONGEST_STALL_S = 0.4


class Figures(NamedTuple):
    replaced: int
    gap: float
    lag: float


class Head(NamedTuple):
    time: float
    number: int


def figures(heads: list[Head], cluster: Cluster, began: float, ended: float, period_s: float) -> Figures:
    """The lag is the least one of the last period, so it does not depend on the phase at which the run ends."""
    earlier = [head for head in heads if head.time <= began][-1:]
    times = [head.time for head in earlier + [head for head in heads if began < head.time <= ended]] + [ended]
    lags = [head.time - cluster.slot(head.number) for head in heads if head.time >= ended - period_s]
    lag = max(0.0, min([*lags, ended - cluster.slot(heads[-1].number + 1)]))
    return Figures(cluster.outside("status")["replaced"], round(max(b - a for a, b in itertools.pairwise(times)), 2), round(lag, 2))


class StallWatch(threading.Thread):
    """Measures how long the machine leaves a waiting thread without the processor."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.delays = [0.0]

    def run(self) -> None:
        while True:
            before = time.monotonic()
            time.sleep(0.2)
            self.delays.append(time.monotonic() - before - 0.2)

    def check(self, block_s: float) -> float:
        """Returns the mean delay. A block waits about six times for the processor, which must cost only a part of its slot."""
        longest, mean = max(self.delays), statistics.fmean(self.delays)
        if longest > LONGEST_STALL_S or mean > block_s / 30:
            raise NoResult(f"the machine was too busy: a thread waited {1000 * mean:.0f} ms on average, and once {1000 * longest:.0f} ms")
        return mean


class Run:
    def __init__(self, cell: Cell, cluster: Cluster):
        self.cell, self.cluster, self.background = cell, cluster, BACKGROUNDS[cell.background]
        self.period_s = self.background.period_s(cluster.block_s)
        self.heads: list[Head] = []
        self.seen = 0
        self.events: list[tuple[float, str]] = []
        self.victim = None
        # The chain has run for 4.5 s and six blocks by then, and the newest block has the number of a heavy one.
        self.onset = cluster.slot(HEAVY_EVERY * math.ceil(4.5 / cluster.block_s / HEAVY_EVERY) + PHASE)
        self.steps, self.next_step = iter(()), math.inf

    def sleep_until(self, moment: float) -> None:
        """Performs the background's steps meanwhile."""
        while self.next_step <= moment:
            time.sleep(max(0, self.next_step - time.time()))
            self.events.append((time.time(), "step of the background"))
            self.next_step = self.onset + next(self.steps, math.inf)
        time.sleep(max(0, moment - time.time()))

    def read_heads(self) -> None:
        """A block that only replaces another one is no progress for a user."""
        for entry in self.cluster.outside("imported", self.seen):
            self.seen = entry["seq"]
            if not self.heads or entry["number"] > self.heads[-1].number:
                self.heads.append(Head(entry["unix_ms"] / 1000, entry["number"]))

    def in_step(self, head: Head) -> bool:
        return head.time - self.cluster.slot(head.number) < max(self.cluster.block_s / 2, 0.3)

    def begin_background(self) -> None:
        cluster = self.cluster
        self.sleep_until(self.onset - 0.1)
        self.read_heads()
        if not (self.heads and self.in_step(Head(time.time() - cluster.block_s, self.heads[-1].number))):
            raise NoResult("the chain was behind the clock before the background began")
        if cluster.active() != [cluster[1]] or cluster.elections() != 1:
            raise NoResult("the founder lost its leadership before the background began")
        self.sleep_until(self.onset)
        self.events.append((time.time(), f"background {self.cell.background}"))
        self.steps = self.background.begin(cluster) or self.steps
        self.next_step = self.onset + next(self.steps, math.inf)

    def planned_strike(self) -> float:
        block_s = self.cluster.block_s
        return self.onset + self.background.lead_blocks(block_s) * block_s

    def strike(self) -> float:
        """If the machine is too busy to hit the planned moment, the same phase of a later period is used."""
        for attempt in range(5):
            moment = self.planned_strike() + attempt * self.period_s
            self.sleep_until(moment - 0.05)
            leader = self.cluster.current_leader()
            self.sleep_until(moment)
            if time.time() - moment < max(0.04, self.cluster.block_s / 20):
                self.events.append((time.time(), f"fault {self.cell.fault} on {leader.id}"))
                self.victim = leader
                FAULTS[self.cell.fault](self.cluster, leader)
                return moment
        raise NoResult("the machine was too busy to strike at the planned phase")

    def has_recovered(self, struck: float) -> bool:
        """The chain is in step now, and was so a calm period ago."""
        now, block_s = time.time(), self.cluster.block_s
        good = [head.time for head in self.heads if head.time > struck + block_s and self.in_step(head)]
        return bool(good) and good[0] <= now - max(CALM_S, self.period_s) and good[-1] >= now - block_s - 0.3

    def play(self) -> dict:
        self.begin_background()
        stalls = StallWatch()
        stalls.start()
        struck = self.strike()
        for seconds in range(SHORTEST_WATCH_S, LONGEST_WATCH_S + 1):
            self.sleep_until(struck + seconds)
            self.read_heads()
            if self.has_recovered(struck):
                break
        began, ended = self.onset if self.cell.fault == NO_FAULT else struck, time.time()
        found = figures(self.heads, self.cluster, began, ended, self.period_s)
        delay = stalls.check(self.cluster.block_s)
        if any(host.node.poll() is not None for host in self.cluster.all):
            raise NoResult("a simnode has exited")
        killed = self.victim if self.cell.fault in ("conductor-killed", "host-killed") else None
        exits = [f"the conductor of {host.id} has exited" for host in self.cluster.all if host is not killed and not host.runs()]
        return found._asdict() | {"elections": self.cluster.elections() - 1, "watched": round(ended - began), "delay_ms": round(1000 * delay, 1),
                                  "violations": self.cluster.ledger.violations()[:3] + exits}

    def timeline(self) -> str:
        heads = [(head.time, f"block {head.number}, {head.time - self.cluster.slot(head.number):.2f} s late") for head in self.heads]
        return "".join(f"{time.strftime('%H:%M:%S', time.localtime(moment))}.{int(moment % 1 * 1000):03} {text}\n"
                       for moment, text in sorted(self.events + heads))


def play(cell: Cell, program: Path, logs: Path) -> dict:
    """Needs a process of its own, because it leaves the real network. Raises NoResult."""
    with contextlib.closing(Cluster(BLOCK_S[cell.table], BACKGROUNDS[cell.background].routed)) as cluster, contextlib.ExitStack() as end:
        end.callback(cluster.copy_logs, logs)
        cluster.start(program)
        run = Run(cell, cluster)
        end.callback(lambda: (logs / "timeline").write_text(run.timeline()))
        return run.play()
