#!/usr/bin/env python3
"""docs/metrics.md lists the metrics of the catalogue. CONDUCTOR_REWRITE=1 writes its table again."""
import os
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/metrics.md"
HEADING = "| Metric | Type | Meaning |\n|---|---|---|\n"


class MetricsPage(unittest.TestCase):
    def test_the_page_lists_every_metric(self):
        catalogue = (ROOT / "core/conductor/metrics/catalogue.hpp").read_text()
        found = re.findall(r'(Gauge|Counter|Histogram)s \w+\{\s*registry,\s*"(\w+)",((?:\s*"[^"]*")+)', catalogue)
        self.assertEqual(len(found), len(re.findall(r"\{\s*registry,", catalogue)))
        rows = sorted((name.removeprefix("op_conductor_"), kind.lower(), "".join(re.findall(r'"([^"]*)"', text))) for kind, name, text in found)
        wanted = PAGE.read_text().split(HEADING)[0] + HEADING + "".join(f"| `{name}` | {kind} | {text} |\n" for name, kind, text in rows)
        if os.environ.get("CONDUCTOR_REWRITE"):
            PAGE.write_text(wanted)
        self.assertEqual(PAGE.read_text(), wanted)


if __name__ == "__main__":
    unittest.main()
