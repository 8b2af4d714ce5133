"""Installs the build tree, and follows every relative link of the installed pages."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import BIN


class InstalledPages(unittest.TestCase):
    def test_every_link_leads_to_an_installed_file(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for component in ("daemon", "plugins", "sdk"):
            subprocess.run(["cmake", "--install", BIN.parent, "--prefix", root, "--component", component],
                           check=True, stdout=subprocess.DEVNULL)
        links = [(page, target) for page in (root / "share/doc").rglob("*.md")
                 for target in re.findall(r"\]\(([\w./-]+)(?:#[^)]*)?\)", re.sub(r"```.*?```", "", page.read_text(), flags=re.S))]
        self.assertGreater(len(links), 100)
        self.assertEqual([f"{page.relative_to(root)}: {target}" for page, target in links if not (page.parent / target).exists()], [])


if __name__ == "__main__":
    unittest.main()
