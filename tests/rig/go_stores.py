"""Directories of op-conductor, written and checked by hashicorp's own libraries."""
import json
import os
import shutil
import subprocess
import unittest

from rig.harness import ROOT
from rig.prebuilt import built_once

MODULE = ROOT / "tests/integration/interop/gopeer"
BLOCK = ROOT / "tests/data/commit/base-jovian-ssz-000155-9b2811.ssz"


def build_stores():
    """Returns a function that runs gopeer/stores on a directory, with flags, and returns its description."""
    if not shutil.which("go"):
        raise unittest.SkipTest("Go is not installed")

    def build(folder):
        subprocess.run(["go", "build", "-mod=readonly", "-buildvcs=false", "-o", folder, "./stores"], cwd=MODULE,
                       env=os.environ | {"GOTOOLCHAIN": "local"}, check=True)
        return folder

    program = built_once([(MODULE / name).read_text() for name in ("go.mod", "stores/main.go")], build) / "stores"

    def stores(directory, flags=""):
        done = subprocess.run([program, "-dir", directory, "-payload", BLOCK, *flags.split()], capture_output=True, text=True,
                              timeout=600, check=False)
        if done.returncode != 0:
            raise OSError(done.stderr)
        return json.loads(done.stdout)

    return stores
