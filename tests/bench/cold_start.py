"""The start of a sole member after a reboot: the time until it leads, and its disk reads (README.md#a-start-after-a-reboot).

It needs root, a loop device and the kernel's I/O controller. The exit code is 1 if a goal is missed.
"""
import argparse
import contextlib
import math
import os
import statistics
import subprocess
import time
from pathlib import Path

from pair_cluster import ADDRESSES, VARIABLES
from rig.commits import Committer
from rig.hosts import PRODUCT, Host, Hosts, eventually
from rig.volumes import make_mounts_private, volume

BEFORE_SNAPSHOT, AFTER_SNAPSHOT, BLOCK_BYTES = 8192, 4096, 20_000
MOST_READS = 1000


class Disk:
    """The loop device under a host's data. A control group of its own limits the daemon's requests."""

    def __init__(self, host: Host):
        self.folder = host.data.parent
        resources = host.hosts.resources
        resources.enter_context(volume(self.folder, "ext4", 4096))
        device = self.folder.stat().st_dev
        self.number = f"{os.major(device)}:{os.minor(device)}"
        self.block = Path("/sys/dev/block", self.number)
        # Cloud volumes count a larger request as several.
        for name, kib in (("max_sectors_kb", 256), ("read_ahead_kb", 128)):
            setting = self.block / "queue" / name
            resources.callback(setting.write_text, setting.read_text())
            setting.write_text(str(kib))
        old_controller = Path("/sys/fs/cgroup/blkio")
        self.group = (old_controller if old_controller.is_dir() else old_controller.parent) / f"conductor-bench-{os.getpid()}-{device}"
        self.group.mkdir()
        resources.callback(self.group.rmdir)
        host.wrapper = ["sh", "-c", f'echo $$ > {self.group}/cgroup.procs && exec "$0"']

    def limit(self, iops: int) -> None:
        if (self.group / "io.max").exists():
            (self.group / "io.max").write_text(f"{self.number} riops={iops} wiops={iops}")
            return
        for kind in ("read", "write"):
            (self.group / f"blkio.throttle.{kind}_iops_device").write_text(f"{self.number} {iops}")

    def drop_cache(self) -> None:
        """A new mount has cached neither data nor metadata. The open descriptor keeps the loop device attached."""
        device = Path("/dev", self.block.resolve().name)
        with device.open("rb") as file:
            subprocess.run(["umount", self.folder], check=True)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            subprocess.run(["mount", device, self.folder], check=True)

    def reads(self) -> int:
        return int((self.block / "stat").read_text().split()[0])


def seconds_until_it_leads(host: Host) -> float:
    began = time.monotonic()
    host.launch()
    while host.runs() and time.monotonic() < began + 120:
        with contextlib.suppress(OSError):
            if host.call("conductor_leader"):
                return time.monotonic() - began
        time.sleep(0.02)
    raise SystemExit(f"{host.program} does not lead:\n{host.log()[-2000:]}")


def fill_log(host: Host) -> None:
    """As on a real chain, the first snapshot comes after raft.snapshot-threshold entries."""
    host.set(RAFT_BOOTSTRAP="true", RAFT_SNAPSHOT_INTERVAL="1s")
    seconds_until_it_leads(host)
    client = Committer(host)
    eventually(lambda: client.commit(BLOCK_BYTES) < math.inf)
    for count in (BEFORE_SNAPSHOT - 1, AFTER_SNAPSHOT):
        if any(client.commit(BLOCK_BYTES) == math.inf for _ in range(count)):
            raise SystemExit(f"{host.program} has refused a block:\n{host.log()[-2000:]}")
        time.sleep(2.5)
    host.kill()
    host.set(RAFT_BOOTSTRAP="false", RAFT_SNAPSHOT_INTERVAL="120s")


def measure(name: str, program: Path, options: argparse.Namespace) -> list[tuple[float, float]]:
    """The median seconds and reads for each limit."""
    with contextlib.closing(Hosts(1)) as hosts:
        host, medians = hosts[1], []
        host.program = program
        host.variables = {key: value for key, value in host.variables.items() if key.removeprefix("OP_CONDUCTOR_") in ADDRESSES}
        host.set(**VARIABLES | {"STORAGE_RETAIN_BYTES": "1GiB"})
        if name == "op-conductor":
            has_wal = b"raft.storage.backend" in program.read_bytes()
            host.set(RAFT_STORAGE_BACKEND="wal")
            name += " (WAL)" if has_wal else " (BoltDB)"
        disk = Disk(host)
        fill_log(host)
        for iops in options.iops:
            disk.limit(iops)
            times, reads = [], []
            for _ in range(options.repetitions):
                disk.drop_cache()
                before = disk.reads()
                times.append(seconds_until_it_leads(host))
                reads.append(disk.reads() - before)
                host.kill()
            medians.append((statistics.median(times), statistics.median(reads)))
            print(f"{name:22} {iops:6} IOPS: {medians[-1][0]:5.1f} s ({min(times):.1f} to {max(times):.1f}), "
                  f"{medians[-1][1]:6.0f} reads ({min(reads)} to {max(reads)})", flush=True)
        return medians


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="./dev bench faults --reboot", description=__doc__)
    parser.add_argument("--programs", default=os.environ.get("CONDUCTOR_PROGRAMS"), help="the folder with op-conductor")
    parser.add_argument("--against", help="the folder with another build of conductord")
    parser.add_argument("--iops", type=int, nargs="+", default=[3000, 500])
    parser.add_argument("--repetitions", type=int, default=5)
    options = parser.parse_args(arguments)
    if os.geteuid() != 0:
        raise SystemExit("--reboot needs root, to mount a loop device and to limit its requests")
    make_mounts_private()
    ours = measure("conductord", PRODUCT / "conductord", options)
    missed = any(reads > MOST_READS for _, reads in ours)
    if options.programs:
        theirs = measure("op-conductor", Path(options.programs, "op-conductor").resolve(), options)
        missed |= any(own[0] >= other[0] for own, other in zip(ours, theirs, strict=True))
    if options.against:
        measure("the other build", Path(options.against, "conductord").resolve(), options)
    return int(missed)
