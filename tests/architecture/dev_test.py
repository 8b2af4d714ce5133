"""What ./dev installs, chooses and prints on other systems. Scripts that note their arguments stand in for the system's tools."""
import os
import shutil
import subprocess
import unittest

from rig.case import Case
from rig.harness import ROOT

NOISE = 'for i in $(seq 200); do echo "[$i/200] noise"; done'
TOOLS = {"dpkg-query": "exit 1", "apt-get": "echo noise", "id": "echo 0", "getconf": "echo glibc 2.36", "sudo": "exit 1",
         "cmake": '[ "$1" != --version ] || exec echo cmake version 4.4.0; mkdir -p build/quick; touch build/quick/build.ninja; '
                  f'echo "prefix=$CMAKE_PREFIX_PATH" >> calls; [ "$1" != --build ] || {NOISE}',
         "c++": "echo 16.1.0", "g++": "echo 16.1.0", "python3.15": "echo Python 3.15.0", "clang++-22": "", "ld.lld-22": "", "clang++": "",
         "go": "echo go version go1.26.8 linux/amd64", "rustc": "echo rustc 1.99.0", "node": "echo v20.1.0", "ctest": "", "micromamba": ""}
MAKES_TOOLS = {"micromamba": 'mkdir -p "$7/bin" "$7/lib/gcc/a/16"; echo "%{!static:-rpath $7/lib}" > "$7/lib/gcc/a/16/specs"; '
                             'for name in "$(uname -m)-conda-linux-gnu-c++" cmake; do ln -s "$PWD/new" "$7/bin/$name" || exit; done',
               "new": "echo 16.2.0; " + TOOLS["cmake"], "c++": "echo 12.2.0", "cmake": "echo 3.25.1"}


class Dev(Case):
    def dev(self, line="build quick", code=0, tools=None, **variables):
        """Returns the output and the calls."""
        (self.work / "packaging").mkdir(exist_ok=True)
        for name in ("dev", "CMakePresets.json", ".python-version", "packaging/tools.sh", "packaging/clang.cmake", "packaging/arm64.cmake"):
            shutil.copy(ROOT / name, self.work / name)
        variables = {"CONDUCTOR_TOOLS": str(self.work / "tools")} | variables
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
        self.assertRegex(calls, r"(?s)apt-get install.*--toolchain .*clang.cmake")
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
        self.assertNotRegex(calls, "apt-get|clang.cmake")

    def test_each_old_tool_is_named_with_both_versions_and_the_cure_before_anything_is_installed(self):
        old = {"c++": "echo 12.2.0", "cmake": "echo cmake version 3.25.1", "python3.15": "exit 127", "python3": "echo Python 3.11.2"}
        shown, calls = self.dev("demo", 1, old)
        for needed, found in (("GCC 16", "12.2.0"), ("CMake 4.4", "3.25.1"), ("Python 3.15", "3.11.2")):
            self.assertRegex(shown, f"{needed}.*{found}.*./dev tools\n")
        self.assertNotRegex(calls, "apt-get|--preset")
        self.assertRegex(self.dev(code=1, tools={"g++": "echo 14.2.0"}, CXX="g++")[0], "GCC 16.*14.2.0.*unset CXX")
        self.assertRegex(self.dev(code=1, tools={"clang++": "echo clang 19.1.7"}, CXX="clang++")[0], "clang 22.*19.1.7")

    def test_a_verb_checks_only_the_tools_that_it_uses(self):
        self.dev(tools={"python3.15": "exit 127"})
        log = self.work / "build/quick/Testing/Temporary/LastTest.log"
        log.parent.mkdir(parents=True)
        log.touch()
        self.assertNotRegex(self.dev("test")[1], "(?m)^(go|rustc|node) |pip")
        shown, calls = self.dev("test all", 1)
        self.assertRegex(shown, "(?s)Go 1.27.*1.26.8.*tools go.*Rust 1.100.*1.99.0.*tools rust")
        self.assertNotIn("--build", calls)
        self.assertRegex(self.dev("lint", 1)[0], "Node.js 26.*20.1.0.*tools node")

    def test_the_cure_pins_the_compiler_and_later_commands_use_it(self):
        self.assertIn("micromamba", self.dev("tools", 1, MAMBA_EXE="/nonexistent")[0])
        self.assertRegex(self.dev("tools", tools=MAKES_TOOLS)[1], r"--no-deps gcc_impl\S+=16\.\d+\.\d+=")
        self.assertIn("new --build", self.dev(tools=MAKES_TOOLS)[1])
        self.dev(tools=MAKES_TOOLS, PATH=f"{self.work}:{os.defpath}:{self.work}/tools/bin")

    def test_a_repeated_cure_keeps_what_is_installed_and_repairs_the_rest(self):
        self.dev("tools gcc", tools=MAKES_TOOLS)
        self.dev("tools", 1, MAKES_TOOLS | {"micromamba": MAKES_TOOLS["micromamba"] + "; exit 1"})
        calls = self.dev("tools", tools=MAKES_TOOLS)[1]
        self.assertRegex(calls, "(?s)cmake>=.*python=")
        self.assertNotIn("gcc_impl", calls)
        self.assertNotIn("micromamba", self.dev("tools", tools=MAKES_TOOLS)[1])
        shutil.rmtree(self.work / "tools/bin")
        self.assertNotIn("micromamba", self.dev("tools", tools=MAKES_TOOLS)[1])
        self.assertIn("new --build", self.dev(tools=MAKES_TOOLS)[1])

    def test_the_cure_leaves_a_folder_with_other_files_alone(self):
        (self.work / "tools/bin").mkdir(parents=True)
        shown, calls = self.dev("tools", 1, MAKES_TOOLS)
        self.assertIn("has other files", shown)
        self.assertNotIn("micromamba", calls)

    def test_a_case_runs_in_the_build_that_was_tested_last(self):
        (self.work / "tests").mkdir()
        (self.work / "a_test.py").touch()
        (self.work / ".ci").mkdir()
        (self.work / ".ci/requirements.txt").touch()
        (self.work / "build/python").mkdir(parents=True)
        (self.work / "build/python/requirements.txt").touch()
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
