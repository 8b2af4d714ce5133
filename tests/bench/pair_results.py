"""The kept runs of `./dev bench faults --pairs`, and the verdict on each cell."""
import fnmatch
import json
import math
from pathlib import Path
from typing import NamedTuple

from rig.harness import ROOT
from pair_events import BLOCK_S, Cell

OURS, THEIRS = SIDES = ("conductord", "op-conductor")
# The cells in which conductord may have a longer gap or more lag than op-conductor: a pattern as for --cell, and the
# reason. docs/design/differences.md must have that reason word for word.
EXCEPTIONS: dict[str, str] = {
    "200ms/node-1500ms-standbys/peers-lost":
        "op-conductor is faster only if its health check comes before a second block is lost; otherwise its chain stops",
}
LONGEST_GAP_S = {Cell("2s", "quiet", f"{part}-{fault}"): seconds
                 for part in ("conductor", "node", "engine") for fault, seconds in (("killed", 4), ("frozen", 6))}


class Verdict(NamedTuple):
    word: str  # passed, excepted, FAILED, once (one run was worse, and the second is missing) or missing
    why: str = ""


def matches(cell: Cell, pattern: str) -> bool:
    return fnmatch.fnmatchcase(str(cell), pattern)


def undocumented_exceptions() -> list[str]:
    page = " ".join((ROOT / "docs/design/differences.md").read_text().split())
    return [pattern for pattern, reason in EXCEPTIONS.items() if not reason.strip() or " ".join(reason.split()) not in page]


def slower(cell: Cell, ours: dict, theirs: dict | None) -> list[str]:
    margin = max(2 * BLOCK_S[cell.table], 1)
    return [f"{name} {ours[name]:.1f} s against {theirs[name]:.1f} s" for name in ("gap", "lag")
            if theirs and ours[name] - theirs[name] > margin]


def shortfalls(cell: Cell, ours: dict, theirs: dict | None) -> list[str]:
    found = [] if any(matches(cell, pattern) for pattern in EXCEPTIONS) else slower(cell, ours, theirs)
    if theirs and ours["replaced"] > theirs["replaced"]:
        found.append(f"{ours['replaced']} blocks replaced against {theirs['replaced']}")
    if ours["gap"] > LONGEST_GAP_S.get(cell, math.inf):
        found.append(f"gap {ours['gap']:.2f} s, limit {LONGEST_GAP_S[cell]} s")
    return found


def judge(cell: Cell, ours: list[dict], theirs: dict | None) -> Verdict:
    """`ours` has conductord's first run, and its second one if the first was worse."""
    if violations := [text for run in ours for text in run["violations"]]:
        return Verdict("FAILED", violations[0])
    found = [shortfalls(cell, run, theirs) for run in ours]
    if found and all(found):
        return Verdict("FAILED" if len(found) > 1 else "once", "; then ".join(", ".join(texts) for texts in found))
    if not ours or not theirs:
        return Verdict("missing", f"no run of {THEIRS if ours else OURS}")
    if all(slower(cell, run, theirs) for run in ours):
        return Verdict("excepted", ", ".join(slower(cell, ours[-1], theirs)))
    return Verdict("passed")


class Results:
    """One file for each program and cell, with the list of its runs."""

    def __init__(self, folder: Path):
        self.folder = folder

    def path(self, side: str, cell: Cell, suffix: str = ".json") -> Path:
        return self.folder / side / f"{cell}{suffix}"

    def runs(self, side: str, cell: Cell) -> list[dict]:
        path = self.path(side, cell)
        return json.loads(path.read_text()) if path.exists() else []

    def add(self, side: str, cell: Cell, run: dict) -> None:
        draft = self.path(side, cell, ".new")
        draft.parent.mkdir(parents=True, exist_ok=True)
        draft.write_text(json.dumps([*self.runs(side, cell), run]) + "\n")
        draft.replace(self.path(side, cell))

    def forget(self, side: str, cell: Cell) -> None:
        self.path(side, cell).unlink(missing_ok=True)

    def verdict(self, cell: Cell) -> Verdict:
        return judge(cell, self.runs(OURS, cell), next(iter(self.runs(THEIRS, cell)), None))

    def needs_run(self, side: str, cell: Cell) -> bool:
        return not self.runs(side, cell) or (side == OURS and self.verdict(cell).word == "once")
