"""The stage `outages`: a cluster must recover by itself within 60 s after a neighbour has returned.

A case is NEIGHBOUR-WAY-PLACE-SECONDS. The place is the leader, all members, or all members during their start.
"""
import argparse
import concurrent.futures
import fnmatch
import itertools
import subprocess
import sys
import tempfile
import threading
import time
import unittest

from neighbours import NEIGHBOURS
from rig.outside import build_plugins
from rig.plugin_hosts import PluginHostsTest

RECOVERY_S = 60
RESTART_S = 5  # as the systemd unit
CASES = [f"{neighbour}-{way}-{place}-{seconds}"
         for seconds, place, way, neighbour in itertools.product((360, 90), ("leader", "all", "start"), ("hang", "refusal"), NEIGHBOURS)
         if neighbour != "library" or (way, place) == ("hang", "start")]


class Outage(PluginHostsTest):
    def __init__(self, name):
        setattr(self, name, lambda: self.play(*name.split("-")))
        super().__init__(name)

    @classmethod
    def setUpClass(cls):
        cls.built = build_plugins(cls.enterClassContext(tempfile.TemporaryDirectory()), own=["late.cpp"])

    def supervise(self, seconds, done=lambda: False):
        """Restarts each daemon that exits. Returns whether `done` has become true in time."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for host in self.hosts.all:
                if host.runs():
                    self.last_ran[host] = time.monotonic()
                elif time.monotonic() > self.last_ran.get(host, 0) + RESTART_S:
                    host.launch()
            if done():
                return True
            time.sleep(1)
        return False

    def play(self, neighbour, way, place, seconds):
        hosts, self.last_ran = self.prepare(3, block_ms=2000, network=neighbour == "peers"), {}
        switches = {host: NEIGHBOURS[neighbour](self, host) for host in hosts.all}
        hosts.bootstrap().await_readiness()
        struck = [hosts.leader()] if place == "leader" else hosts.all
        for host in struck if place == "start" else ():
            host.kill()
        for host in struck:
            switches[host](way)
        self.supervise(int(seconds))
        for host in struck:
            switches[host]("")
        returned, blocks = time.monotonic(), len(hosts.published())
        if not self.supervise(RECOVERY_S, lambda: len(hosts.published()) > blocks + 1 and hosts[1].ctl("status", None).returncode == 0):
            self.fail(f"{len(hosts.published()) - blocks} blocks since the return\n{hosts[1].ctl('status', None).text}")
        print(f"recovered in {time.monotonic() - returned:.0f} s")
        for host in reversed(hosts.roles()):
            host.ctl(f"transfer --to {host.id}")
            self.await_block_from(host)
        self.assert_one_growing_chain()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", default=["*"], help="such as 'node-*-90'")
    parser.add_argument("--jobs", type=int, default=28, help="clusters side by side")
    options = parser.parse_args()
    cases = [name for name in CASES if any(fnmatch.fnmatch(name, pattern) for pattern in options.patterns)]
    if not cases:
        parser.error("no case matches")
    if len(cases) == 1:
        result = unittest.TextTestRunner().run(unittest.TestSuite([Outage(cases[0])]))
        return 0 if result.wasSuccessful() and not result.skipped else 1
    Outage.setUpClass()
    Outage.doClassCleanups()
    starting = threading.Lock()

    def passes(name):
        with starting:  # only a start needs much processor time
            time.sleep(2)
        done = subprocess.run([sys.executable, "-Bu", __file__, name], capture_output=True, text=True, timeout=1200, check=False)
        print(f"{name}: " + (f"FAILED\n{done.stdout or done.stderr}" if done.returncode else done.stdout.strip()))
        return done.returncode == 0

    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        passed = sum(pool.map(passes, cases))
    print(f"{passed} passed, {len(cases) - passed} failed")
    return 0 if passed == len(cases) else 1


if __name__ == "__main__":
    sys.exit(main())
