"""Keeps slow builds away from running clusters, in which a compiler can cause an election.

A test builds in setUpClass, through built_once(). Before any cluster starts, ctest runs `prebuilt.py FILE` as a fixture. That
calls only the file's setUpClass, so the test later finds the results in the build directory.
"""
import contextlib
import fcntl
import hashlib
import runpy
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from rig.harness import BIN, ROOT


def built_once(inputs, build):
    """Returns a lasting copy of the folder that build(empty_folder) returns. Other `inputs` or another SDK build it again."""
    key = hashlib.sha256(repr(inputs).encode())
    for file in sorted((ROOT / "sdk").rglob("*")):
        if file.is_file() and "target" not in file.relative_to(ROOT).parts:
            key.update(file.read_bytes())
    kept = BIN.parent / "prebuilt" / key.hexdigest()[:16]
    kept.parent.mkdir(exist_ok=True)
    with kept.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept.exists():
            with tempfile.TemporaryDirectory(prefix="conductor-build-") as folder:
                shutil.copytree(build(Path(folder).resolve()), kept.with_suffix(".new"), dirs_exist_ok=True).rename(kept)
    return kept


def set_up_classes(script):
    sys.path[0] = str(Path(script).parent)
    for case in runpy.run_path(script).values():
        if isinstance(case, type) and issubclass(case, unittest.TestCase) and not getattr(case, "__unittest_skip__", False):
            with contextlib.suppress(unittest.SkipTest):
                case.setUpClass()
            case.doClassCleanups()


if __name__ == "__main__":
    set_up_classes(sys.argv[1])
