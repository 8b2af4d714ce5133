"""Builds the Containerfile with buildah, on a base image from bare-debian. It pulls nothing, and needs no container engine."""
import json
import subprocess
import tempfile
from pathlib import Path

from rig.harness import ROOT


def build_image(packages, root):
    """Puts the image's files at `root`. Returns its OCI configuration, with keys such as Entrypoint, Env and User."""
    with tempfile.TemporaryDirectory(dir=root.parent) as work:
        def buildah(*words):
            done = subprocess.run(["buildah", "--storage-driver=vfs", f"--root={work}/images", f"--runroot={work}/run", *words],
                                  capture_output=True, text=True, timeout=1200, check=False)
            assert done.returncode == 0, done.stdout + done.stderr
            return done.stdout.strip()

        base = buildah("from", "scratch")
        subprocess.run([ROOT / "tests/packaging/bare-debian", "12", buildah("mount", base)], check=True)
        buildah("config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", base)
        buildah("commit", "--rm", base, "localhost/bare")
        buildah("build", "--isolation=chroot", "--pull-never", "--build-arg=BASE=localhost/bare", "-t", "localhost/conductord",
                "-f", ROOT / "packaging/container/Containerfile", packages)
        Path(buildah("mount", buildah("from", "--pull-never", "localhost/conductord"))).rename(root)
        return json.loads(buildah("inspect", "--type=image", "localhost/conductord"))["OCIv1"]["config"]
