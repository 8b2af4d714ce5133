"""Builds plugins as a third party does: in a folder outside the tree, with nothing but the installed SDK."""
import os
import shutil
import subprocess
from pathlib import Path

from rig.harness import BIN, ROOT
from rig.prebuilt import built_once

SOURCES = ROOT / "tests/sdk/plugins"
CMAKE = os.environ.get("CMAKE", "cmake")


def run(*command, env=None, cwd=None):
    done = subprocess.run(command, env=env, cwd=cwd, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def cached_below(folder):
    """An environment in which CMake uses ccache, with keys that depend neither on the folder's name nor on the age of its files."""
    if not shutil.which("ccache"):
        return os.environ
    return os.environ | {"CMAKE_CXX_COMPILER_LAUNCHER": "ccache", "CCACHE_BASEDIR": str(folder), "CCACHE_NOHASHDIR": "1",
                         "CCACHE_SLOPPINESS": "include_file_ctime,include_file_mtime"}


def build_plugins(folder, examples=(), own=()):
    """Builds sources of the SDK's examples, and of tests/sdk/plugins or with absolute paths, and returns the directory of the libraries."""
    inputs = examples, sorted((Path(name).name, (SOURCES / name).read_text()) for name in own)
    built = built_once(inputs, lambda empty: compile_plugins(empty, examples, own))
    return shutil.copytree(built, Path(folder).resolve() / "prefix/lib/conductord/plugins")


def install_sdk(prefix):
    run(CMAKE, "--install", BIN.parent, "--component", "sdk", "--prefix", prefix)
    return prefix / "share/conductor-sdk"


def compile_plugins(folder, examples, own):
    sdk, project, build, prefix = (folder / name for name in ("sdk", "project", "build", "prefix"))
    install_sdk(sdk)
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


def build_released_example(source):
    """Builds an example with the SDK of the last release, and returns the library."""
    archive, library = ROOT / "tests/released/0.14/sdk-sources.tar.gz", f"{Path(source).stem}.so"

    def build(folder):
        run("tar", "xf", archive, cwd=folder)
        (folder / "out").mkdir()
        compiler = ["gcc"] if source.endswith(".c") else ["g++", "-std=c++17", "-fno-gnu-unique"]
        run(shutil.which("ccache") or "env", *compiler, "-c", "-fPIC", "-fvisibility=hidden", "-Iinclude", f"examples/{source}", "-o", "plugin.o",
            cwd=folder, env=cached_below(folder))
        run(*compiler, "-shared", "plugin.o", "-Wl,-z,now,-z,relro,-z,nodelete,--version-script=plugin.map", "-o", f"out/{library}", cwd=folder)
        return folder / "out"
    return built_once((archive.read_bytes(), source), build) / library
