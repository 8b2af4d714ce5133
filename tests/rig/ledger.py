"""The journal that all simnodes of a chain append to. The program `ledger` judges it, as it judges the simulator."""
import subprocess
from pathlib import Path

from rig.harness import BIN


class Ledger:
    def __init__(self, path: Path):
        self.path = path
        path.touch()

    def text(self) -> str:
        """Leaves out a line that is just being written."""
        text = self.path.read_text()
        return text[:text.rfind("\n") + 1]

    def blocks(self) -> list[dict]:
        """In the order of publication."""
        lines = (line.split() for line in self.text().splitlines() if line.startswith("published "))
        return [{"node": node, "number": int(number), "hash": own, "parent": parent} for _, node, number, own, parent in lines]

    def violations(self) -> list[str]:
        done = subprocess.run([BIN / "ledger"], input=self.text(), capture_output=True, text=True, timeout=60, check=False)
        found = [line for line in done.stdout.splitlines() if line.startswith("violation")]
        assert done.returncode == (1 if found else 0), done.stdout + done.stderr
        return found

    def accept_risk(self, kind: str = "force") -> None:
        """The operator has accepted a warning: force, reset-head-hash, i-fenced-the-others or override-unseen."""
        self.append(f"risk {kind}")

    def drop_by_l1(self, block_hash: str) -> None:
        """The simulated L1 has made this block and its descendants invalid."""
        self.append(f"dropped-by-l1 {block_hash}")

    def end_risk(self) -> None:
        """From here on the chain is the ancestry of the newest block, and the rule is strict again."""
        self.append("risk-over")

    def append(self, line: str) -> None:
        with self.path.open("a", encoding="utf-8") as file:
            file.write(line + "\n")
