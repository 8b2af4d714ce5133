"""Mistakes in the declarations of a C++ plugin do not compile, and each correct spelling does."""
# ctest: COMPILES
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import ROOT

COMPILERS = [path for path in (shutil.which("g++"), shutil.which("clang++-22") or shutil.which("clang++")) if path]
TABLE = "static constexpr std::array"
MISTAKES = {
    "has a nullptr before its last reason": f'{TABLE}<const char*, 3> reasons{{"a", nullptr, "b"}};',
    "a reason must have 1 to 64": f'{TABLE} reasons{{"Too Low"}};',
    "`reasons` must be a public static": f'{TABLE}<std::string_view, 1> reasons{{"a"}};',
    "`reason` must be named": f'{TABLE} reason{{"a"}};',
    "two options have the same key": f'{TABLE} options{{consensus_node, execution_layer, consensus_node}};',
    "an option has no key": f"{TABLE}<conductor_option, 2> options{{consensus_node}};",
    "has no choices": f'{TABLE} options{{option_choice("a", nullptr, "", "")}};',
    "does not fit its type": f'{TABLE} options{{option_duration("a", "60", 0, 99, "")}};',
    "`options` must be a public static": f"private: {TABLE} options{{consensus_node}};",
    "`option` must be named": f"{TABLE} option{{consensus_node}};",
    "two metrics have the same name": f'{TABLE} metrics{{gauge("a", ""), counter("a", "")}};',
    "a metric has no name": f'{TABLE} metrics{{gauge("", "")}};',
    "`metrics` must be a public static": 'std::array<conductor_metric, 1> metrics{gauge("a", "")};',
    "the id must look like": 'static constexpr About about{"My check", "org.example.a", "1.0", ""};',
    "the version must be one line": 'static constexpr About about{"org.example.a", "A", "", ""};',
    "too long for the ELF note": f'static constexpr About about{{"{"a" * 220}", "A", "1.0", ""}};',
    "does not override each": "virtual void other() = 0;",
    "have the same id": 'static constexpr About about{"org.example.p0", "A", "1.0", ""};',
}
# Each has the reasons a and b.
CORRECT = [
    f'{TABLE} reasons{{"a", "b"}}; {TABLE} after{{"c", "d"}};',
    f'{TABLE}<const char*, 3> reasons{{"a", "b", nullptr}}; int option = 0; std::string reason;',
    f'{TABLE}<const char*, 9> reasons{{"a", "b"}};',
    'static constexpr const char* reasons[]{"a", "b"}; static constexpr conductor_option options[]{consensus_node};',
    'static inline const std::array<const char*, 3> reasons{"a", "b"}; static inline const std::array options{consensus_node};',
    f'{TABLE} reasons{{"a", "b"}}; {TABLE} options{{option_choice("a", "y", "x|y", ""), option_integer("b", "-1", -1, 1, ""), '
    'option_bool("c", "false", ""), option_duration("d", "1m30s", 1, 0, ""), option_integer("e", nullptr, 1, 0, "")};',
]
PRINT_REASONS = """
#include <cstdio>
int main() {
    for (unsigned i = 0; const auto* plugin = conductor_plugin_v1.describe(i); ++i, std::puts(""))
        for (const auto* reason = plugin->reasons; *reason != nullptr; ++reason) std::fputs(*reason, stdout);
}
"""


def library(bodies):
    """One source with a check for each body, because each run of a compiler takes a second."""
    text = "#include <conductor/cpp/health_check.hpp>\nusing namespace conductor;\n"
    for number, body in enumerate(bodies):
        about = "" if "About" in body else f'static constexpr About about{{"org.example.p{number}", "P", "1.0", ""}};'
        text += (f"struct P{number} : HealthCheck {{ {about} explicit P{number}(Host) {{}}\n"
                 f"Finding judge(const conductor_call&) override {{ return {{}}; }}\n{body} }};\n")
    return text + f"CONDUCTOR_EXPORT_PLUGINS({', '.join(f'P{number}' for number in range(len(bodies)))})\n"


def compile_with(compiler, source, *flags):
    return subprocess.run([compiler, "-std=c++17", "-I", ROOT / "sdk/include", *flags, "-x", "c++", "-"], input=source,
                          capture_output=True, text=True, timeout=300, check=False)


class Declarations(unittest.TestCase):
    def test_each_mistake_is_named(self):
        for compiler in COMPILERS:
            no_limit = ["-ferror-limit=0"] if "clang" in compiler else []
            errors = compile_with(compiler, library(MISTAKES.values()), "-fsyntax-only", *no_limit).stderr.splitlines()
            for message in MISTAKES:
                with self.subTest(compiler=compiler, message=message):
                    self.assertTrue(any("static assertion failed" in line and message in line for line in errors))

    def test_each_correct_spelling_gives_its_reasons(self):
        program = Path(self.enterContext(tempfile.TemporaryDirectory()), "reasons")
        for compiler in COMPILERS:
            with self.subTest(compiler=compiler):
                built = compile_with(compiler, library([*CORRECT, ""]) + PRINT_REASONS, "-Wall", "-Wextra", "-Werror", "-o", program)
                self.assertEqual(built.returncode, 0, built.stderr)
                self.assertEqual(subprocess.check_output([program], text=True), "ab\n" * len(CORRECT) + "\n")


if __name__ == "__main__":
    unittest.main()
