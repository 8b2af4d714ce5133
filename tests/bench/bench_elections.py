"""Counts false elections: a block of 10 MB every 1.5 s on links of 200 Mbit/s, with disks on which every tenth flush takes 100 ms."""
import argparse
import contextlib
import math
import statistics
import sys
import time

from region_cluster import Regions
from rig.case import save_logs
from rig.commits import Committer
from rig.harness import BIN, install
from rig.hosts import PRODUCT


def run(cluster: Regions, minutes: float) -> bool:
    cluster.links.set(mbit=200, shared=False)
    cluster.accept_old_blocks()
    for host in cluster.all:
        del host.variables["OP_CONDUCTOR_STORAGE_RETAIN_BYTES"]
        host.environment = {"LD_PRELOAD": str(install(BIN.parent / "tests/bench/libslow_flush.so", host.folder)),
                            "CONDUCTOR_SLOW_FLUSH_EVERY": "10", "CONDUCTOR_SLOW_FLUSH_MS": "100"}
    cluster.found()
    cluster.sequence()  # gives all members the same election timeout
    for host in cluster.all:
        host.sim("stall", True)
    time.sleep(2)
    client, term, times = Committer(cluster.current_leader()), cluster.term(), []
    end = time.monotonic() + 60 * minutes
    while (began := time.monotonic()) < end:
        times.append(client.commit(10_000_000))
        time.sleep(max(0, began + 1.5 - time.monotonic()))
    cluster.await_health()
    terms, failed = cluster.term() - term, times.count(math.inf)
    print(f"{len(times)} commits of 10 MB, {failed} failed, median {1000 * statistics.median(times):.0f} ms, longest {1000 * max(times):.0f} ms; "
          f"{terms} new terms")
    return terms == failed == 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench elections", description=__doc__)
    parser.add_argument("--minutes", type=float, default=2)
    minutes = parser.parse_args().minutes
    with contextlib.closing(Regions(PRODUCT / "conductord", PRODUCT / "conductord", 0.002, 1)) as cluster:
        good = False
        try:
            good = run(cluster, minutes)
        finally:
            if not good:
                print("logs:", save_logs("elections", {host.id: host.log() for host in cluster.all}))
    return int(not good)


if __name__ == "__main__":
    sys.exit(main())
