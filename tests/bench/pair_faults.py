"""Every fault on every ordinary background, for conductord and for op-conductor (tests/bench/README.md#pairs).

Results are kept. A call plays only the missing and the failed cells, also after a change of conductord, and then judges all.
"""
import argparse
import collections
import os
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import PRODUCT
from pair_events import CELLS, Cell
from pair_pool import Pool, build_of
from pair_results import OURS, SIDES, THEIRS, Results, matches, undocumented_exceptions

FAR_BEHIND_S = 10
MARKS = {"passed": "", "excepted": "*", "once": "?", "FAILED": "!", "missing": ""}


def run_text(runs: list[dict]) -> str:
    if not runs:
        return "-"
    run = runs[-1]
    return f"{run['gap']:.1f}" + (f"+{run['lag']:.0f}" if run["lag"] >= 1 else "") + (f"r{run['replaced']}" if run["replaced"] else "")


def print_table(results: Results, cells: list[Cell]) -> None:
    texts = {(cell.background, cell.fault): "/".join(run_text(results.runs(side, cell)) for side in SIDES) + MARKS[results.verdict(cell).word]
             for cell in cells}
    faults = list(dict.fromkeys(cell.fault for cell in cells))
    rows = [[f"blocks of {cells[0].table}", *faults]]
    rows += [[name, *(texts.get((name, fault), "") for fault in faults)] for name in dict.fromkeys(cell.background for cell in cells)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    print()
    for row in rows:
        print("  ".join(text.ljust(width) for text, width in zip(row, widths, strict=True)).rstrip())


def report(results: Results, cells: list[Cell]) -> bool:
    """True if every cell has passed or is an exception."""
    for table in dict.fromkeys(cell.table for cell in cells):
        print_table(results, [cell for cell in cells if cell.table == table])
    print(f"\n{OURS}/{THEIRS}: the longest time without a block in s; +N: N s behind the clock at the end; rN: N blocks replaced")
    print("!: failed; ?: worse in its only run; *: an exception\n")
    verdicts = {cell: results.verdict(cell) for cell in cells}
    for cell, verdict in verdicts.items():
        if MARKS[verdict.word]:
            print(f"{verdict.word} {cell}: {verdict.why}")
        elif verdict.word == "passed" and (run := results.runs(OURS, cell)[-1])["lag"] > FAR_BEHIND_S:
            print(f"passed {cell}: but both chains end far behind the clock, that of {OURS} by {run['lag']:.0f} s")
    counts = collections.Counter(verdict.word for verdict in verdicts.values())
    print(", ".join(f"{counts[word]} {word}" for word in MARKS if counts[word]))
    if (PRODUCT / OURS).is_file():
        build = build_of(PRODUCT / OURS)
        if older := sum(any(run["build"] != build for run in results.runs(OURS, cell)) for cell in cells):
            print(f"{older} cells were played with another build of {OURS}; --again plays them anew")
    return counts["passed"] + counts["excepted"] == len(cells)


def parse(arguments: list[str]) -> tuple[argparse.Namespace, list[Cell], dict[str, Path]]:
    parser = argparse.ArgumentParser(prog="./dev bench faults --pairs", description=__doc__)
    parser.add_argument("--programs", default=os.environ.get("CONDUCTOR_PROGRAMS"), help="the folder with op-conductor")
    parser.add_argument("--cell", default="*", metavar="A,B", help="only these cells, each TABLE/BACKGROUND/FAULT; a name may contain *")
    parser.add_argument("--side", choices=SIDES, help="plays only this program")
    parser.add_argument("--again", action="store_true", help="also plays the cells that have a result")
    parser.add_argument("--table", action="store_true", help="plays nothing, and judges the kept results")
    parser.add_argument("--results", type=Path, default=ROOT / "build/pairs", help="the folder of the results; default build/pairs")
    parser.add_argument("--keep-logs", action="store_true", help="of every run, and not only of those that were worse")
    parser.add_argument("--jobs", type=int, default=32, help="the number of clusters that run at once; default 32")
    options = parser.parse_args(arguments)
    patterns = options.cell.split(",")
    for pattern in patterns:
        if not any(matches(cell, pattern) for cell in CELLS):
            parser.error(f"--cell: no cell matches {pattern}; --table shows all names")
    if options.jobs < 1:
        parser.error("--jobs: at least 1")
    if undocumented := undocumented_exceptions():
        parser.error(f"docs/design/differences.md lacks the reason for the exception {undocumented[0]}")
    sides = [] if options.table else [options.side] if options.side else [THEIRS, OURS]
    if THEIRS in sides and not options.programs:
        parser.error(f"--programs must name the folder with {THEIRS}, unless --side {OURS} or --table is given")
    programs = {side: Path(PRODUCT if side == OURS else options.programs, side).resolve() for side in sides}
    for program in programs.values():
        if not program.is_file():
            parser.error(f"{program} is missing")
    return options, [cell for cell in CELLS if any(matches(cell, pattern) for pattern in patterns)], programs


def main(arguments: list[str]) -> int:
    options, cells, programs = parse(arguments)
    results = Results(options.results.resolve())
    for cell in cells:
        for side in programs:
            if options.again or (side == OURS and results.verdict(cell).word == "FAILED"):
                results.forget(side, cell)
    if programs:
        Pool(results, programs, options.jobs, options.keep_logs).play(cells)
    passed = report(results, cells)
    if options.side == THEIRS:
        passed = all(results.runs(THEIRS, cell) for cell in cells)
    return int(not passed)
