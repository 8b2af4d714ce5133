"""The cells of `./dev bench regions`: their names, which of them run by default, and how each is measured."""
import itertools
import math
import os
import random
import statistics
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from pair_cluster import NoResult, wait_for
from region_cluster import UPLINK_MBIT, Regions
from rig.commits import Committer

ROUND_TRIPS = (2, 30, 70, 150)
PERIODS = {"250ms": 0.25, "2s": 2, "5s": 5}
SIZES = {"varying": [300_000, 50_000, 1_000_000, 100_000, 50_000, 2_000_000, 500_000],
         "50KB": [50_000], "300KB": [300_000], "1MB": [1_000_000], "2MB": [2_000_000]}
# The size of a block, and what the links become once the chain runs.
THIN = {"1.3MB-10Mbit": (1_300_000, {"mbit": 10, "shared": False}), "500KB-10Mbit": (500_000, {"mbit": 10, "shared": False}),
        "500KB-0.1%": (500_000, {"loss": 0.001}), "500KB-1%": (500_000, {"loss": 0.01}), "100KB-1%": (100_000, {"loss": 0.01}),
        "10KB-3%": (10_000, {"loss": 0.03}), "10KB-10%": (10_000, {"loss": 0.1}),
        **{f"100KB-{ms}ms": (100_000, {"round_trip": ms / 1000}) for ms in (300, 400, 500)}}


class History(NamedTuple):
    """What a connection goes through: the sizes of the blocks before the measurement and in it, and the links."""
    before: list[int]
    measured: list[int]
    loss: float = 0
    period: float = 2
    one_down: bool = False
    mbit: float = UPLINK_MBIT


def steady(size: int, loss: float, count: int = 40, period: float = 2, one_down: bool = False, mbit: float = UPLINK_MBIT) -> History:
    return History([size] * (count // 2), [size] * count, loss, period, one_down, mbit)


HISTORIES = {"clean": History([10_000] * 8, [1_000_000] * 5), "outage": History([10_000] * 8, [1_000_000] * 5),
             "0.1%": steady(500_000, 0.001), "1%": steady(500_000, 0.01), "0.1%-one-down": steady(500_000, 0.001, one_down=True),
             "0.1%-200ms": steady(100_000, 0.001, 400, 0.2), "0.3%-150KB": steady(150_000, 0.003), "0.05%-1.5MB": steady(1_500_000, 0.0005),
             "10Mbit": steady(500_000, 0, mbit=10)}
TLS, WE_LEAD, THEY_LEAD = "tls", "we-lead", "they-lead"
VARIANTS = ("plain", TLS, WE_LEAD, THEY_LEAD)
STANDBYS = ("all-up", "one-down")


class Cell(NamedTuple):
    part: str
    round_trip_ms: int
    variant: str
    setting: str = ""
    detail: str = ""

    def __str__(self) -> str:
        return "/".join(filter(None, (self.part, f"{self.round_trip_ms}ms", self.setting, self.detail, self.variant)))


class Result(NamedTuple):
    text: str
    samples: list[float]


Results = Iterator[tuple[Cell, Result]]


def all_cells() -> list[Cell]:
    parts = {"commit": (PERIODS, SIZES), "outage": (("150ms", "200ms", "280ms", "300ms"), STANDBYS), "loss": (("0.1%", "0.3%", "1%"), STANDBYS),
             "failover": (), "idle": (), "thin": (THIN,), "old": (("cubic", "bbr"), HISTORIES)}
    return [Cell(part, *rest) for part, axes in parts.items() for rest in itertools.product(ROUND_TRIPS, VARIANTS, *axes)]


DEFAULT = ("commit/*/2s/*/plain", "commit/*/250ms/50KB/plain", "commit/*/250ms/1MB/plain", "commit/70ms/250ms/2MB/plain",
           "commit/70ms/250ms/varying/plain", "commit/*0ms/5s/300KB/plain", "commit/*0ms/5s/2MB/plain",
           "commit/*/2s/300KB/tls", "commit/*/2s/2MB/tls", "commit/70ms/2s/300KB/*-lead", "commit/70ms/2s/2MB/*-lead",
           "outage/70ms/150ms/*/plain", "outage/2ms/300ms/*/plain", "outage/30ms/280ms/*/plain", "outage/150ms/200ms/*/plain",
           "outage/70ms/150ms/all-up/*", "loss/70ms/1%/*/plain", "loss/70ms/0.1%/one-down/plain", "loss/150ms/1%/one-down/plain",
           "failover/*/plain", "failover/70ms/*", "idle/2ms/plain", "idle/70ms/plain", "idle/70ms/tls",
           "thin/2ms/1.3MB-10Mbit/plain", "thin/70ms/500KB-1%/plain", "old/70ms/cubic/*/plain",
           "old/70ms/bbr/clean/plain", "old/70ms/bbr/outage/plain", "old/70ms/bbr/0.1%/plain", "old/150ms/cubic/0.1%/plain",
           "old/70ms/cubic/0.1%/tls", "old/70ms/cubic/0.1%/we-lead")


def flush_s(size: int) -> float:
    """The shortest of five writes and flushes, in the folder of the data."""
    data, times = os.urandom(size), []
    with tempfile.TemporaryFile() as file:
        for _ in range(5):
            began = time.monotonic()
            os.pwrite(file.fileno(), data, 0)
            os.fdatasync(file.fileno())
            times.append(time.monotonic() - began)
    return min(times)


def commit_limit_s(cell: Cell, size: int) -> float:
    return cell.round_trip_ms / 1000 + 2 * 8 * size / (UPLINK_MBIT * 1e6) + flush_s(size)


def limit(cell: Cell) -> str:
    """The physical limit of a commit, or the goal for another figure."""
    if cell.part == "commit":
        return f"{1000 * commit_limit_s(cell, statistics.median_low(SIZES[cell.detail])):.0f}"
    if cell.part == "old" and HISTORIES[cell.detail].mbit == UPLINK_MBIT:
        return f"{1000 * commit_limit_s(cell, HISTORIES[cell.detail].measured[0]):.0f}"
    return {"failover": f"{0.8 + 6 * cell.round_trip_ms / 1000:.2f}", "idle": "2.5"}.get(cell.part, "")


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.monotonic()))


def commit_counts(cell: Cell, scale: float) -> tuple[int, int]:
    """The numbers of blocks before the measurement, and in it."""
    warm_up, measured = {"250ms": (5, 15), "2s": (3, 7), "5s": (2, 5)}[cell.setting]
    sizes = len(SIZES[cell.detail])
    return warm_up, sizes * math.ceil(measured * scale * (2 if sizes > 1 else 1) / sizes)


def commit(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    cluster.accept_old_blocks()
    cluster.found()
    client, period = Committer(cluster[1]), PERIODS[cells[0].setting]
    due = time.monotonic() + 1 + random.uniform(0, min(period, 2))
    for cell in cells:
        limits = {size: commit_limit_s(cell, size) for size in SIZES[cell.detail]}
        warm_up, measured = commit_counts(cell, scale)
        samples = []
        for size in itertools.islice(itertools.cycle(SIZES[cell.detail]), warm_up + measured):
            sleep_until(due)
            samples.append((client.commit(size), limits[size]))
            # The jitter keeps two clusters from meeting on the cores at every block.
            due = max(due + period * random.uniform(0.95, 1.05), time.monotonic())
        times, ratios = [1000 * took for took, _ in samples[warm_up:]], [took / least for took, least in samples[warm_up:]]
        if math.inf in times:
            raise NoResult("a commit has failed")
        if "event=raft_tls_failed" in cluster[1].log():
            raise NoResult("the leader has fallen back from TLS to plain text")
        yield cell, Result(f"{statistics.median(times):.0f} ({statistics.median(ratios):.2f})", times)


def old(cluster: Regions, cells: list[Cell], _scale: float) -> Results:
    """TCP remembers a loss, so the blocks of a new connection say little about those of an old one."""
    cell = cells[0]
    cluster.router.use_congestion_control(cell.setting)
    cluster.accept_old_blocks()
    cluster.found()
    history, sent = HISTORIES[cell.detail], 0
    cluster.links.set(loss=history.loss, mbit=history.mbit, shared=history.mbit == UPLINK_MBIT)
    if history.one_down:
        cluster.silence(cluster[3])
    client, times, due = Committer(cluster[1]), [], time.monotonic() + random.uniform(1, 3)
    elections = cluster.elections()
    cluster.links.count(cluster[1], cluster[2])
    for number, size in enumerate(history.before + history.measured):
        sleep_until(due)
        if cell.detail == "outage" and number == 2:
            cluster.links.outage(cluster[1], 0.15)
        times.append(1000 * client.commit(size))
        sent += size
        due = max(due + history.period, time.monotonic())
    if math.inf in times or cluster.elections() > elections:
        raise NoResult("a commit has failed, or the leader has changed")
    time.sleep(1)
    times, traffic = times[len(history.before):], cluster.links.count(cluster[1], cluster[2]).bytes / sent
    yield cell, Result(f"{statistics.median(times):.0f} ({max(times):.0f}), {sum(took > 1000 for took in times)} of {len(times)}, {traffic:.2f}", times)


def start_chain(cluster: Regions, cell: Cell) -> None:
    cluster.found()
    cluster.sequence()
    cluster.await_health()
    time.sleep(2)
    if cell.detail == "one-down":
        cluster.silence(cluster[3])
        time.sleep(2)


def outage(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    start_chain(cluster, cells[0])
    deposed, failures = [], cluster.failed_commits()
    for _ in range(math.ceil(20 * scale)):
        cluster.return_leadership()
        leader, elections = cluster.current_leader(), cluster.elections()
        time.sleep(random.uniform(0, 0.5))
        cluster.links.outage(leader, int(cells[0].setting.removesuffix("ms")) / 1000)
        time.sleep(1.5)
        wait_for("an election", lambda: any(host.runs() and host.call("conductor_leader") for host in cluster.all))
        deposed.append(int(cluster.elections() > elections))
        if deposed[-1]:
            cluster.await_block()
    cluster.await_block()
    yield cells[0], Result(f"{sum(deposed)} of {len(deposed)}, {cluster.failed_commits() - failures} failed", deposed)


def loss(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    start_chain(cluster, cells[0])
    elections, failures = cluster.elections(), cluster.failed_commits()
    cluster.links.set(loss=float(cells[0].setting.removesuffix("%")) / 100)
    time.sleep(90 * scale)
    cluster.links.set(loss=0)
    cluster.await_block()
    yield cells[0], Result(f"{cluster.elections() - elections}, {cluster.failed_commits() - failures} failed", [])


def failover(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    start_chain(cluster, cells[0])
    gaps, terms, leader = [], [], None
    for _ in range(math.ceil(7 * scale)):
        if leader:
            cluster.revive(leader)
            time.sleep(3)
        cluster.return_leadership()
        cluster.await_block()
        leader, term = cluster.current_leader(), cluster.term()
        others = [host for host in cluster.all if host is not leader]
        time.sleep(random.uniform(0.5, 1.5))
        struck = time.time()
        cluster.silence(leader)
        print(f"{time.strftime('%H:%M:%S', time.localtime(struck))}.{int(struck % 1 * 1000):03} {leader.id} is silent")
        wait_for("the failover", lambda others=others, struck=struck: max(cluster.produced(others), default=0) > struck)
        first = min(moment for moment in cluster.produced(others) if moment > struck)
        gaps.append(first - max(moment for moment in cluster.produced() if moment < first))
        terms.append(cluster.term() - term)
        print(f"the gap was {gaps[-1]:.3f} s, and the election took {terms[-1]} terms")
    yield cells[0], Result(f"{statistics.median(gaps):.2f} ({max(gaps):.2f}), {sum(count > 1 for count in terms)} of {len(terms)}", gaps)


def idle(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    cluster.accept_old_blocks()
    start_chain(cluster, cells[0])
    cluster[1].sim("stall", True)
    time.sleep(2)

    def used_s() -> float:
        return sum(int(file.read_text().split()[0]) for file in Path(f"/proc/{cluster[1].daemon.pid}/task").glob("*/schedstat")) / 1e9

    before, began = used_s(), time.monotonic()
    time.sleep(20 * scale)
    share = (used_s() - before) / (time.monotonic() - began)
    if not cluster[1].call("conductor_leader"):
        raise NoResult("the founder has lost its leadership")
    yield cells[0], Result(f"{100 * share:.1f}", [])


def thin(cluster: Regions, cells: list[Cell], scale: float) -> Results:
    start_chain(cluster, cells[0])
    slots = math.ceil(15 * scale)
    first = math.ceil((time.time() - cluster.first_slot) / cluster.block_s)
    time.sleep(max(0, cluster.slot(first + 0.75) - time.time()))
    elections = cluster.elections()
    cluster.links.set(**THIN[cells[0].setting][1])
    time.sleep(slots * cluster.block_s)
    published = sum(first < block["number"] <= first + slots for block in cluster.ledger.blocks())
    yield cells[0], Result(f"{published} of {slots}, {cluster.elections() - elections}", [])


PARTS = {
    "commit": (commit, "median commit in ms (median ratio to the limit)"),
    "outage": (outage, "outages of the leader's links that led to an election, and failed commits"),
    "loss": (loss, "elections and failed commits under random loss on all links"),
    "failover": (failover, "median (longest) gap in s after the leader's host goes silent, and elections of more than one term"),
    "idle": (idle, "an idle leader's share of a core in %"),
    "thin": (thin, "blocks of 2 s that were published, and elections"),
    "old": (old, "median (longest) commit in ms on an old connection, commits beyond op-node's timeout of 1 s, and the traffic per byte of the blocks"),
}


def blocks_of(cell: Cell) -> tuple[float, int]:
    """The block time and the block size of the nodes. Frequent blocks would renew the lease, and so hide lost heartbeats."""
    if cell.part == "failover":
        return 0.25, 10_000
    return 2, THIN[cell.setting][0] if cell.part == "thin" else 10_000


def cost(cell: Cell, scale: float) -> tuple[float, float]:
    """A cell's rough seconds, and the megabytes of blocks in each of them."""
    if cell.part == "commit":
        period = PERIODS[cell.setting]
        return sum(commit_counts(cell, scale)) * period, statistics.fmean(SIZES[cell.detail]) / 1e6 / period
    if cell.part == "old":
        history = HISTORIES[cell.detail]
        return history.period * len(history.before + history.measured), history.measured[0] / 1e6 / history.period
    block_s, size = blocks_of(cell)
    return scale * {"outage": 45, "loss": 95, "failover": 70, "idle": 25, "thin": 35}[cell.part], 6 * size / 1e6 / block_s  # nodes hash and gossip
