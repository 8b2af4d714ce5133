"""Compares the manual's blocks of `output` with what conductorctl prints on a real cluster.

In a sample, a line with only … stands for any lines.
"""
# ctest: COST 15
import re
import unittest

from rig.harness import ROOT
from rig.hosts import HostsTest, eventually

SAMPLES = {str(page.relative_to(ROOT)): blocks for page in (ROOT / "README.md", *(ROOT / "docs").glob("*.md"))
           if (blocks := re.findall(r"```output\n(.*?)```", page.read_text(), re.S))}
VARYING = {
    r"\d+\.\d+\.\d+\.(\d+):\d+": r"HOST_\1",
    r"\bv\d+\.\d+\.\d+\S*": "VERSION",
    r"\b\d+(\.\d+)? (ms|s)\b": "TIME",
    r"(?<=  )\d+(?=  |$)": "NUMBER",  # a cell of a table
    r"\[\d+\]": "[NUMBER]",  # a slow disk adds a finding
    r" +": " ",  # the columns are as wide as their cells
}


def masked(text):
    for pattern, mask in VARYING.items():
        text = re.sub(pattern, mask, text, flags=re.M)
    return text.strip() + "\n"


def matches(sample, printed):
    lines = ["(?:.*\n)*" if line == "…" else re.escape(line) + "\n" for line in masked(sample).splitlines()]
    return re.fullmatch("".join(lines), masked(printed))


class Samples(HostsTest):
    def assert_sample(self, page, output):
        """Calls `output` until its text matches, because the members need a moment to see a change."""
        (sample,) = self.unseen.pop(page)
        printed = []
        try:
            eventually(lambda: printed.append(output()) or matches(sample, printed[-1]))
        except AssertionError as error:
            self.fail(f"{error}\n{page} shows:\n{sample}\nconductorctl prints:\n{''.join(printed[-1:])}")

    def test_the_manual_shows_what_conductorctl_prints(self):
        self.unseen = dict(SAMPLES)
        hosts = self.make_hosts(block_ms=1000)
        hosts[3].set(HEALTHCHECK_UNSAFE_INTERVAL="30")
        for host in hosts.all:
            host.start()
        bootstrap = hosts[1].ctl("bootstrap").text
        self.assert_sample("docs/install.md", lambda: bootstrap)
        for page, command in (("docs/everyday.md", "status"), ("docs/doctor.md", "doctor")):
            self.assert_sample(page, lambda command=command: hosts[1].ctl(command, None).text)
        hosts[3].kill()
        self.assert_sample("README.md", lambda: hosts[1].ctl("status", None).text)
        self.assertEqual(self.unseen, {})


if __name__ == "__main__":
    unittest.main()
