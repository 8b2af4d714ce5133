"""Compares the takeover of 4 GB of op-conductor's log with a copy of that file (README.md#takeover).

Both begin with the file outside the page cache. It needs Go and 9 GB of disk, and exits with 1 if a goal is missed.
"""
import contextlib
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

from rig.go_stores import build_stores
from rig.harness import until
from rig.hosts import Hosts

ROUNDS, MOST_TIMES_A_COPY, MOST_MB = 3, 3, 200


def seconds_from_disk(log, work):
    os.sync()
    with log.open() as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    began = time.monotonic()
    work()
    return time.monotonic() - began


def measure(stores):
    with contextlib.closing(Hosts(1, PEERS_RPC="")) as hosts:
        host, copy = hosts[1], hosts.folder / "copy"
        log = host.data / "raft-log.db"
        stores(host.data, f"-address {host.raft} -other 127.0.0.1:{hosts.raft_port} -append 8001 -size 500000 -snapshot 2")
        copied = seconds_from_disk(log, lambda: subprocess.run(
            ["dd", f"if={log}", f"of={copy}", "bs=16MB", "count=250", "conv=fsync", "status=none"], check=True))
        copy.unlink()
        taken = seconds_from_disk(log, lambda: host.launch() or until(lambda: "OpConductor started" in host.log(), 900))
        peak_mb = int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{host.daemon.pid}/status").read_text())[1]) * 1024 / 1e6
        print(f"copy and flush {copied:.1f} s, start with the takeover {taken:.1f} s, resident at most {peak_mb:.0f} MB", flush=True)
        return taken / copied, peak_mb


if __name__ == "__main__":
    ratios, peaks = zip(*(measure(build_stores()) for _ in range(ROUNDS)), strict=True)
    print(f"median: {statistics.median(ratios):.2f} times a copy")
    sys.exit(statistics.median(ratios) > MOST_TIMES_A_COPY or max(peaks) >= MOST_MB)
