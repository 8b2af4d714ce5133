"""Measures conductord and op-conductor on links between regions (README.md#regions).

A cell is named PART/ROUND_TRIP/…/VARIANT. Many clusters run at once, each in a process of its own.
"""
import argparse
import contextlib
import fnmatch
import itertools
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path
from typing import NamedTuple

from pair_cluster import NoResult
from pair_pool import ENDING, end_by_signal
from region_cells import DEFAULT, PARTS, THEY_LEAD, TLS, WE_LEAD, Cell, Result, all_cells, blocks_of, cost, limit
from region_cluster import Regions, has_wal
from rig.harness import BIN
from rig.hosts import PRODUCT

OURS, THEIRS = "conductord", "op-conductor"
START_PAUSE_S = 0.5  # a cluster's start is its busiest time


class Job(NamedTuple):
    """One cluster, which measures its cells in turn."""
    side: str
    cells: list[Cell]
    seconds: float
    cores: float


def cell_of(side: str, cell: Cell) -> Cell:
    """op-conductor has no TLS, and is compared in a cluster of its own kind."""
    return cell._replace(variant="plain") if side == THEIRS else cell


def plan(cells: list[Cell], sides: list[str], scale: float) -> list[Job]:
    """The sizes of a commit share a cluster. Commits go last, because the nodes of the other parts would take the cores from them."""
    groups: dict[tuple[Cell, str], list[Cell]] = {}
    for side, cell in itertools.product(sides, all_cells()):
        if any(cell_of(side, wanted) == cell for wanted in cells):
            groups.setdefault((cell._replace(detail="") if cell.part == "commit" and cell.detail != "varying" else cell, side), []).append(cell)
    jobs = []
    for (cell, side), own in groups.items():
        seconds, megabytes = zip(*(cost(one, scale) for one in own), strict=True)
        per_megabyte = 0.05 if side == THEIRS or cell.variant in (WE_LEAD, THEY_LEAD) else 0.02
        jobs.append(Job(side, own, sum(seconds), 0.05 + per_megabyte * max(megabytes)))
    return sorted(jobs, key=lambda job: (job.cells[0].part == "commit", job.cells[0].part != "thin", -job.seconds, job.cells))


def play_and_exit(job: Job, programs: dict[str, Path], scale: float, logs: Path) -> None:
    """The body of a forked process. It leaves its results, or the reason why one is missing, in `logs`."""
    os.setpgid(0, 0)
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, ENDING)
        signal.alarm(round(120 + 4 * job.seconds))
        sys.stdout = (logs / "timeline").open("w", buffering=1)
        first, began = job.cells[0], time.monotonic()
        leader, standbys = (programs[THEIRS if first.variant == variant else job.side] for variant in (THEY_LEAD, WE_LEAD))
        with contextlib.closing(Regions(leader, standbys, first.round_trip_ms / 1000, *blocks_of(first))) as cluster, contextlib.ExitStack() as end:
            end.callback(cluster.copy_logs, logs)
            if first.variant == TLS:
                cluster.use_tls()
            results = {}
            for cell, result in PARTS[first.part][0](cluster, job.cells, scale):
                cluster.check()
                results[str(cell)] = result
                (logs / "results.json").write_text(json.dumps(results))
        print(f"the cluster has used {sum(os.times()[:4]) / (time.monotonic() - began):.2f} cores; the estimate was {job.cores:.2f}")
    except BaseException as error:
        (logs / "error").write_text(f"{error}\n" if isinstance(error, NoResult) else traceback.format_exc())
    finally:
        os.killpg(os.getpid(), signal.SIGKILL)  # this process, and the nodes of a cluster that was only half built


class Pool:
    def __init__(self, programs: dict[str, Path], options: argparse.Namespace):
        self.programs, self.options = programs, options
        self.running: dict[int, tuple[Job, Path]] = {}
        self.results: dict[tuple[str, str], Result] = {}

    def play(self, waiting: list[Job]) -> None:
        for number in ENDING:
            signal.signal(number, end_by_signal)
        try:
            while waiting or self.running:
                for child in list(self.running):
                    if os.waitpid(child, os.WNOHANG)[0]:
                        self.collect(*self.running.pop(child), len(waiting) + len(self.running))
                free = self.options.cores - sum(job.cores for job, _ in self.running.values())
                if waiting and (waiting[0].cores <= free or not self.running):
                    self.start(waiting.pop(0))
                time.sleep(START_PAUSE_S)
        finally:
            for child in self.running:
                os.kill(child, signal.SIGTERM)
            for child in self.running:
                os.waitpid(child, 0)

    def start(self, job: Job) -> None:
        logs = self.options.logs / job.side / str(job.cells[0])
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        signal.pthread_sigmask(signal.SIG_BLOCK, ENDING)
        if (child := os.fork()) == 0:
            play_and_exit(job, self.programs, self.options.scale, logs)
        self.running[child] = job, logs
        signal.pthread_sigmask(signal.SIG_UNBLOCK, ENDING)

    def collect(self, job: Job, logs: Path, left: int) -> None:
        found = json.loads((logs / "results.json").read_text()) if (logs / "results.json").exists() else {}
        for name, fields in found.items():
            result = self.results[job.side, name] = Result(*fields)
            samples = "; " + " ".join(f"{sample:.4g}" for sample in result.samples) if self.options.samples else ""
            print(f"[{left} left] {job.side} {name}: {result.text}{samples}")
        if len(found) < len(job.cells):
            why = (logs / "error").read_text().splitlines()[-1] if (logs / "error").exists() else "its process was killed"
            print(f"[{left} left] {job.side} {job.cells[len(found)]}: no result: {why}; see {logs}")
        elif not self.options.keep_logs:
            shutil.rmtree(logs)


def print_tables(cells: list[Cell], sides: list[str], results: dict[tuple[str, str], Result]) -> None:
    for part, own in itertools.groupby(cells, lambda cell: cell.part):
        rows = [[part, "limit", *sides]]
        rows += [[str(cell), limit(cell), *(results.get((side, str(cell_of(side, cell))), Result("no result", [])).text for side in sides)] for cell in own]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        rows.insert(1, ["-" * width for width in widths])
        print(f"\n{PARTS[part][1]}\n")
        for row in rows:
            print("|", " | ".join(map(str.ljust, row, widths, strict=True)), "|")


def select(patterns: str, everything: bool) -> list[Cell]:
    def matching(cells: list[Cell], pattern: str) -> list[Cell]:
        return [cell for cell in cells if fnmatch.fnmatchcase(str(cell), pattern) or fnmatch.fnmatchcase(str(cell), pattern + "/*")]

    cells = all_cells()
    usual = cells if everything else [cell for pattern in DEFAULT for cell in matching(cells, pattern)]
    chosen = set()
    for pattern in patterns.split(","):
        chosen.update(matching(usual, pattern) or matching(cells, pattern) or sys.exit(f"no cell matches {pattern}; see --list --all"))
    return [cell for cell in cells if cell in chosen]


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench regions", description=__doc__)
    parser.add_argument("--programs", type=Path, default=os.environ.get("CONDUCTOR_PROGRAMS"), metavar="DIR", help="the folder with op-conductor")
    parser.add_argument("--against", type=Path, action="append", default=[], metavar="OLD/bin", help="another build of conductord; repeatable")
    parser.add_argument("--side", action="append", help=f"runs only this column: {OURS}, {THEIRS}, or against-1 and so on; repeatable")
    parser.add_argument("--cell", default="*", metavar="A,B", help="names, their beginnings, or patterns with *. They select among the default "
                        "cells, and among all cells if no default cell matches")
    parser.add_argument("--all", action="store_true", help="selects among all cells")
    parser.add_argument("--list", action="store_true", help="prints the selected cells, and runs nothing")
    parser.add_argument("--scale", type=float, default=1, help="a factor for the numbers of samples and the durations")
    parser.add_argument("--cores", type=float, default=len(os.sched_getaffinity(0)) / 2, help="the estimated load of all clusters; default: half of the cores")
    parser.add_argument("--data", type=Path, default="/dev/shm", metavar="DIR", help="the folder for the members' data; default: %(default)s")
    parser.add_argument("--logs", type=Path, default=BIN.parent / "logs/regions", metavar="DIR", help="default: %(default)s")
    parser.add_argument("--keep-logs", action="store_true", help="also keeps the logs of the clusters that gave their results")
    parser.add_argument("--samples", action="store_true", help="prints every sample")
    return parser.parse_args()


def processor_times() -> tuple[int, int]:
    """The machine's idle ticks, and all its ticks."""
    ticks = list(map(int, Path("/proc/stat").read_text().split()[1:9]))
    return ticks[3] + ticks[4], sum(ticks)


def main() -> int:
    options = read_options()
    programs = {OURS: PRODUCT / OURS}
    programs |= {f"against-{number}": (path / OURS if path.is_dir() else path).resolve() for number, path in enumerate(options.against, 1)}
    if options.programs:
        programs[THEIRS] = options.programs.resolve() / THEIRS
    cells = [cell for cell in select(options.cell, options.all) if options.programs or cell.variant not in (WE_LEAD, THEY_LEAD)]
    sides = [side for side in programs if side in (options.side or programs)]
    if options.list:
        print(*cells, sep="\n")
        return 0
    if not cells or not sides:
        sys.exit("nothing to run: op-conductor and mixed clusters need --programs, and against-1 needs --against")
    for side in sides:
        print(f"{side} is {programs[side]}" + (f", with its {'WAL' if has_wal(programs[side]) else 'BoltDB'} store" if side == THEIRS else ""))
    jobs = plan(cells, sides, options.scale)
    began, before = time.monotonic(), processor_times()
    pool = Pool(programs, options)
    with tempfile.TemporaryDirectory(prefix="regions-", dir=options.data) as tempfile.tempdir:
        pool.play(list(jobs))
        idle, total = (now - then for now, then in zip(processor_times(), before, strict=True))
        print_tables(cells, sides, pool.results)
    print(f"\n{len(jobs)} clusters took {time.monotonic() - began:.0f} s, and the machine's cores were busy for {100 - 100 * idle / total:.0f} % of that time")
    return int(len(pool.results) < sum(len(job.cells) for job in jobs))


if __name__ == "__main__":
    sys.exit(main())
