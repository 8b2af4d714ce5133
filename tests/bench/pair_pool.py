"""Plays the runs of `./dev bench faults --pairs`, many at once and each in its own process."""
import collections
import hashlib
import json
import os
import resource
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

from pair_cluster import NoResult
from pair_events import BACKGROUNDS, BLOCK_S, Cell
from pair_results import OURS, Results
from pair_run import play

ATTEMPTS = 3  # of a run that gives no result
LONGEST_RUN_S = 300
START_PAUSE_S = 0.5  # a cluster's start is its busiest time
ENDING = (signal.SIGINT, signal.SIGTERM, signal.SIGALRM)
Job = tuple[str, Cell]


def build_of(program: Path) -> str:
    return hashlib.sha256(program.read_bytes()).hexdigest()[:12]


def end_by_signal(number: int, _: object) -> None:
    """The exception unwinds the stack, which ends all processes and removes their data."""
    for other in ENDING:
        signal.signal(other, signal.SIG_IGN)
    raise SystemExit(f"ended by {signal.Signals(number).name}")


def play_and_exit(cell: Cell, program: Path, logs: Path) -> None:
    """The body of a forked process. It leaves the run, or the reason why there is none, in `logs`."""
    os.setpgid(0, 0)
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, ENDING)
        signal.alarm(LONGEST_RUN_S)
        began = time.monotonic()
        run = play(cell, program, logs)
        used = (resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        run |= {"seconds": round(time.monotonic() - began), "cpu_seconds": round(sum(part.ru_utime + part.ru_stime for part in used), 2)}
        (logs / "run.json").write_text(json.dumps(run))
    except BaseException as error:
        (logs / "error").write_text(f"{error}\n" if isinstance(error, NoResult) else traceback.format_exc())
    finally:
        os.killpg(os.getpid(), signal.SIGKILL)  # this process, and the nodes of a cluster that was only half built


class Pool:
    def __init__(self, results: Results, programs: dict[str, Path], size: int, keep_logs: bool):
        self.results, self.programs, self.size, self.keep_logs = results, programs, size, keep_logs
        self.builds = {side: build_of(program) for side, program in programs.items()}
        self.waiting: collections.deque[Job] = collections.deque()
        self.running: dict[int, tuple[Job, Path]] = {}
        self.failures: collections.Counter[Job] = collections.Counter()

    def play(self, cells: list[Cell]) -> None:
        # Long runs go first. The tables are mixed, because fast blocks need more processor time.
        cells = sorted(cells, key=lambda cell: (-BACKGROUNDS[cell.background].lead_blocks(BLOCK_S["2s"]), cell.background, cell.fault))
        self.waiting.extend((side, cell) for cell in cells for side in self.programs if self.results.needs_run(side, cell))
        self.results.folder.mkdir(parents=True, exist_ok=True)
        for number in ENDING:
            signal.signal(number, end_by_signal)
        # The data directories are beside the results, because the usual folder may be in memory.
        with tempfile.TemporaryDirectory(prefix="data-", dir=self.results.folder) as tempfile.tempdir:
            try:
                while self.waiting or self.running:
                    self.step()
            finally:
                for child in self.running:
                    os.kill(child, signal.SIGTERM)
                for child in self.running:
                    os.waitpid(child, 0)
        tempfile.tempdir = None

    def step(self) -> None:
        for child in list(self.running):
            if os.waitpid(child, os.WNOHANG)[0]:
                self.collect(*self.running.pop(child))
        while self.waiting and len(self.running) < self.size:
            job = self.waiting.popleft()
            if self.results.needs_run(*job) and all(job != other for other, _ in self.running.values()):
                self.start(job)
                break
        time.sleep(START_PAUSE_S)

    def start(self, job: Job) -> None:
        side, cell = job
        logs = self.results.path(side, cell, f".logs-{len(self.results.runs(side, cell)) + 1}")
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        sys.stdout.flush()
        signal.pthread_sigmask(signal.SIG_BLOCK, ENDING)
        if (child := os.fork()) == 0:
            play_and_exit(cell, self.programs[side], logs)
        self.running[child] = job, logs
        signal.pthread_sigmask(signal.SIG_UNBLOCK, ENDING)

    def collect(self, job: Job, logs: Path) -> None:
        side, cell = job
        left = f"[{len(self.waiting) + len(self.running)} left]"
        if not (logs / "run.json").exists():
            why = (logs / "error").read_text().splitlines()[-1] if (logs / "error").exists() else "its process was killed"
            print(f"{left} {side} {cell}: no result: {why}", flush=True)
            self.failures[job] += 1
            if self.failures[job] < ATTEMPTS:
                self.waiting.append(job)
            return
        run = json.loads((logs / "run.json").read_text()) | {"build": self.builds[side]}
        self.results.add(side, cell, run)
        verdict = self.results.verdict(cell)
        worse = f"; {verdict.word}: {verdict.why}" if verdict.word in ("once", "FAILED") else ""
        print(f"{left} {side} {cell}: gap {run['gap']} s, lag {run['lag']} s, {run['replaced']} replaced, {run['elections']} elections{worse}",
              flush=True)
        if not self.keep_logs and not (side == OURS and worse):
            shutil.rmtree(logs)
        if verdict.word == "once" and OURS in self.programs:
            self.waiting.appendleft((OURS, cell))
