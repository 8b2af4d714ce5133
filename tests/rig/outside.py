"""Builds plugins as a third party does: in a folder outside the tree, with nothing but the installed SDK."""
import os
import shutil
import subprocess
from pathlib import Path

from rig.harness import BIN, ROOT

SOURCES = ROOT / "tests/sdk/plugins"
CMAKE = os.environ.get("CMAKE", "cmake")


def run(*command, env=None):
    done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def cached_below(folder):
    """An environment in which CMake uses ccache, with keys that depend neither on the folder's name nor on the age of its files."""
    if not shutil.which("ccache"):
        return os.environ
    return os.environ | {"CMAKE_CXX_COMPILER_LAUNCHER": "ccache", "CCACHE_BASEDIR": str(folder), "CCACHE_NOHASHDIR": "1",
                         "CCACHE_SLOPPINESS": "include_file_ctime,include_file_mtime"}


def build_plugins(folder, examples=(), own=()):
    """Builds sources of the SDK's examples, and of tests/sdk/plugins or with absolute paths, and returns the directory of the libraries."""
    folder = Path(folder).resolve()
    sdk, project, build, prefix = (folder / name for name in ("sdk", "project", "build", "prefix"))
    run(CMAKE, "--install", BIN.parent, "--component", "sdk", "--prefix", sdk)
    project.mkdir()
    lines = ["cmake_minimum_required(VERSION 3.16)", "project(outside LANGUAGES CXX)", "find_package(Conductor REQUIRED)"]
    for source in [sdk / "share/conductor-sdk/examples" / name for name in examples] + [SOURCES / name for name in own]:
        shutil.copy(source, project)
        lines.append(f"conductor_add_plugin({source.stem} SOURCES {source.name})")
    (project / "CMakeLists.txt").write_text("\n".join(lines) + "\n")
    run(CMAKE, "-S", project, "-B", build, f"-DCMAKE_PREFIX_PATH={sdk}", "-DCMAKE_CXX_FLAGS=-O0 -g1", env=cached_below(folder))
    run(CMAKE, "--build", build, env=cached_below(folder))
    run(CMAKE, "--install", build, "--component", "plugins", "--prefix", prefix)
    return prefix / "lib/conductord/plugins"
