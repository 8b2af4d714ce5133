"""What ./dev installs, chooses and prints on other systems. Scripts that note their arguments stand in for the system's tools."""
import os
import shutil
import subprocess
import unittest

from rig.case import Case
from rig.harness import ROOT

NOISE = 'for i in $(seq 200); do echo "[$i/200] noise"; done'
TOOLS = {"dpkg-query": "exit 1", "apt-get": "echo noise", "id": "echo 0", "getconf": "echo glibc 2.36", "sudo": "exit 1",
         "cmake": f'mkdir -p build/quick; touch build/quick/build.ninja; echo "prefix=$CMAKE_PREFIX_PATH" >> calls; [ "$1" != --build ] || {NOISE}',
         "clang++-19": "", "clang++": ""}


class Dev(Case):
    def dev(self, line="build quick", code=0, tools=None, **variables):
        """Returns the output and the calls."""
        for name in ("dev", "CMakePresets.json"):
            shutil.copy(ROOT / name, self.work)
        for name, body in (TOOLS | (tools or {})).items():
            (self.work / name).write_text(f'#!/bin/sh\necho "{name} $*" >> calls\n{body}\n')
            (self.work / name).chmod(0o755)
        (self.work / "calls").write_text("")
        done = subprocess.run([self.work / "dev", *line.split()], env={"PATH": f"{self.work}:{os.defpath}", **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout, (self.work / "calls").read_text()

    def test_debian_installs_and_builds_in_a_few_lines(self):
        shown, calls = self.dev(CONDA_PREFIX=str(self.work))  # an environment without the libraries
        self.assertRegex(calls, r"(?s)apt-get install.*CXX_COMPILER=clang\+\+-19")
        self.assertIn("120 of 200", shown)
        self.assertLess(len(shown.splitlines()), 15, shown)

    def test_a_failure_shows_all_output(self):
        shown, _ = self.dev(code=1, tools={"cmake": TOOLS["cmake"] + '; [ "$1" != --build ]', "apt-get": "echo no network; exit 100"})
        self.assertRegex(shown, r"(?s)no network.*\[1/200.*\[200/200")

    def test_without_root_cmake_decides(self):
        self.assertIn("cmake --build", self.dev(tools={"id": "echo 1000"})[1])
        self.dev("deps", 1, {"id": "echo 1000"})

    def test_an_old_distribution_gets_the_other_ways_and_no_package(self):
        shown, calls = self.dev(tools={"getconf": "echo glibc 2.35"})
        self.assertRegex(shown, "(?s)too old.*micromamba.*docker run")
        self.assertNotIn("apt-get", calls)

    def test_the_users_compiler_replaces_an_earlier_choice(self):
        self.dev()
        self.assertNotIn("--fresh", self.dev()[1])
        self.assertIn("cmake --preset quick --fresh\n", self.dev(CXX="g++")[1])

    def test_an_active_environment_supplies_everything(self):
        (self.work / "include/boost").mkdir(parents=True)
        (self.work / "include/boost/version.hpp").touch()
        _, calls = self.dev(CONDA_PREFIX=str(self.work))
        self.assertIn(f"prefix={self.work}\n", calls)
        self.assertNotRegex(calls, "apt-get|-19")

    def test_a_case_runs_in_the_build_that_was_tested_last(self):
        (self.work / "tests").mkdir()
        (self.work / "a_test.py").touch()
        run = {"tests/run": 'echo "$CONDUCTOR_BIN" >> calls'}
        for second, preset in enumerate(("quick", "release", "quick")):
            log = self.work / f"build/{preset}/Testing/Temporary/LastTest.log"
            log.parent.mkdir(parents=True, exist_ok=True)
            log.touch()
            os.utime(log, (second, second))
            _, calls = self.dev(f"case {self.work}/a_test.py", tools=run)
            self.assertRegex(calls, f"(?s)--build --preset {preset} .*build/{preset}/bin")

    def test_the_manual_needs_no_newer_curl_than_rhel_9_has(self):
        for page in (ROOT / "README.md", *(page for folder in ("docs", "plugins", "sdk") for page in (ROOT / folder).rglob("*.md"))):
            self.assertNotRegex(page.read_text(), r"curl .*--(json|url-query|variable)\b", page)


if __name__ == "__main__":
    unittest.main()
