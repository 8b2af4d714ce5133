"""A real file system of a chosen size. Only this process and its children see it, and it ends with them."""
import contextlib
import functools
import subprocess
import tempfile
from pathlib import Path

from rig.namespaces import checked, leave_the_real_network, libc

CLONE_NEWNS = 0x20000


@functools.cache
def make_mounts_private() -> None:
    """Call it before the first host or thread exists."""
    leave_the_real_network()  # it gives an ordinary user the right to mount a tmpfs
    checked(libc.unshare(CLONE_NEWNS), "unshare")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


@contextlib.contextmanager
def volume(folder: Path, kind: str, mib: int):
    """Every kind but tmpfs needs root, a loop device and its mkfs. The image is in memory."""
    folder.mkdir(exist_ok=True)
    with tempfile.NamedTemporaryFile(dir="/dev/shm") as image:
        source = ["-o", f"size={mib}m", "tmpfs"]
        if kind != "tmpfs":
            image.truncate(mib << 20)
            options = ["-b", "4096", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0"] if kind == "ext4" else []
            subprocess.run([f"/sbin/mkfs.{kind}", "-q", *options, image.name], check=True)
            source = ["-o", "loop", image.name]
        subprocess.run(["mount", "-t", kind, *source, folder], check=True)
        try:
            yield
        finally:
            subprocess.run(["umount", "--lazy", folder], check=True)
