"""The longest time between two published blocks under each single fault (docs/performance.md#single-faults).

Each fault gets a new cluster in a private network, with the packaged settings and blocks of 200 ms. Only the rows that name
control.block-timeout set it. The times come from the nodes, not from the conductors.
"""
import argparse
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import cold_start
import common_faults
import pair_faults
import plugin_faults
from rig.case import save_logs
from rig.hosts import Hosts, eventually

BLOCK_MS = 200
# Must and aim, in seconds. A silent node counts as dead after 2 s. An idle one answers, so only
# healthcheck.unsafe-interval, which is 12 s, tells it from a slow one.
LIMITS = {"conductor": (2, 1), "node": (2, 1.4), "silent": (4, 3), "import": (4, 3), "idle": (16, 14), "timeout": (2, 1.4), "gossip": (2, 2)}
WITH_BLOCK_TIMEOUT = ("timeout", "gossip")


class Scene:
    """A running cluster, and the faults that can hit it."""

    def __init__(self, op_conductor=None, block_bytes=20_000, **variables):
        self.hosts = Hosts(block_ms=BLOCK_MS, network=True, node_flags=[f"--payload-bytes={block_bytes}"],
                           STORAGE_RETAIN_BYTES="128MiB", **variables)
        self.leader, self.follower, self.third = self.hosts.all
        self.others = [self.follower, self.third]
        self.op_conductor = op_conductor
        self.disks = {} if op_conductor else {host: host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS") for host in self.hosts.all}

    def __enter__(self):
        try:
            common_faults.bootstrap(self.hosts, self.op_conductor)
            eventually(lambda: len(self.hosts.published()) > 20)
            if self.hosts.active() != [self.leader]:
                self.leader = self.hosts.leader()
                self.follower, self.third = self.others = [host for host in self.hosts.all if host is not self.leader]
        except BaseException:
            self.hosts.close()
            raise
        return self

    def __exit__(self, *_):
        self.hosts.close()

    def drop(self, outward, selector=""):
        pairs = [(self.leader.ip, host.ip) for host in self.others]
        self.hosts.router.drop(pairs if outward else [pair[::-1] for pair in pairs], selector)

    def disk(self, host, state):
        self.disks[host].write_text(state)

    def node_fault(self, **fault):
        self.leader.sim("fault", "cl", {"method": "*", "times": 0} | fault)

    def stall(self):
        self.leader.sim("stall", True)

    def hang_import(self):
        self.leader.sim("ownImportTime", 60_000)

    def misdirect_commits(self):
        self.leader.sim("conductor", f"http://{self.hosts.subnet}254:1")

    def flap(self):
        for count in (0, 2) * 2:
            self.leader.sim("peerCount", count)
            time.sleep(1.1)

    def blocks(self, hosts):
        """The times of publication, in seconds."""
        return sorted(block["unix_ms"] / 1000 for host in hosts for block in host.sim("produced", 0))


def lose_disk(host):
    host.kill()
    host.wipe()


FAULTS = [
    ("conductor", "none", lambda s: None),
    ("conductor", "leader's conductor killed", lambda s: s.leader.kill()),
    ("conductor", "leader's conductor gets SIGTERM", lambda s: s.leader.daemon.terminate()),
    ("conductor", "leader's conductor frozen", lambda s: s.leader.freeze()),
    ("conductor", "leader cut off", lambda s: s.hosts.cut(s.leader)),
    ("conductor", "nothing leaves the leader", lambda s: s.drop(True)),
    ("conductor", "nothing reaches the leader", lambda s: s.drop(False)),
    ("conductor", "the leader's own connections are dead", lambda s: s.drop(True, f"ipproto tcp dport {s.hosts.raft_port}")),
    ("conductor", "link to one follower cut", lambda s: s.hosts.cut(s.leader, s.follower)),
    ("conductor", "leader's large packets lost", lambda s: s.hosts.router.drop_large(s.leader.ip, [h.ip for h in s.others])),
    ("conductor", "leader's disk takes 0.5 s", lambda s: s.disk(s.leader, "slow 500")),
    ("conductor", "leader's disk takes 1.5 s", lambda s: s.disk(s.leader, "slow 1500")),
    ("conductor", "leader's disk hangs", lambda s: s.disk(s.leader, "hold")),
    ("conductor", "leader's disk fails", lambda s: s.disk(s.leader, "fail")),
    ("conductor", "leader's data lost", lambda s: lose_disk(s.leader)),
    ("conductor", "follower's disk hangs", lambda s: s.disk(s.follower, "hold")),
    ("conductor", "follower frozen", lambda s: s.follower.freeze()),
    ("conductor", "follower's data lost", lambda s: lose_disk(s.follower)),
    ("node", "node dies", lambda s: s.leader.sim("restart", 24_000)),
    ("node", "node restarts, stopped", lambda s: s.leader.restart_node()),
    ("node", "node refuses its conductor, but builds", lambda s: s.leader.sim("listener", "cl", False)),
    ("node", "node does not answer, but builds", lambda s: s.node_fault(kind="hang", ms=24_000)),
    ("node", "node's RPC takes 3 s", lambda s: s.node_fault(kind="hang", ms=3000)),
    ("node", "node's health flaps", Scene.flap),
    ("silent", "node frozen", lambda s: s.leader.node.send_signal(signal.SIGSTOP)),
    ("import", "engine hangs in an import", Scene.hang_import),
    ("idle", "node builds nothing", Scene.stall),
    ("timeout", "node builds nothing, control.block-timeout=1s", Scene.stall),
    ("idle", "node cannot reach its conductor", Scene.misdirect_commits),
    ("timeout", "node cannot reach its conductor, control.block-timeout=1s", Scene.misdirect_commits),
    ("gossip", "leader's gossip reaches no other node, control.block-timeout=1s", lambda s: s.hosts.cut_gossip(s.leader)),
]


def measure(kind, name, fault, op_conductor=None):
    """The gap in seconds. It watches for 4 s, and then until a block has come, but for 25 s at most."""
    if op_conductor and "disk" in name:
        return None  # a preloaded library cannot reach the system calls of a Go program
    if op_conductor and kind == "timeout":
        return None  # it has no such option, and the row before shows its figure
    with Scene(op_conductor, **({"CONTROL_BLOCK_TIMEOUT": "1s"} if kind in WITH_BLOCK_TIMEOUT else {})) as scene:
        producers = scene.others if kind == "gossip" else scene.hosts.all
        began = scene.blocks([scene.leader])[-1]
        fault(scene)
        time.sleep(4)
        while time.time() < began + 25:
            count = len(scene.hosts.published())
            time.sleep(2 * BLOCK_MS / 1000)
            if any(block["node"] in [host.id for host in producers] for block in scene.hosts.ledger.blocks()[count:]):
                break
        ended = time.time()
        scene.leader.node.send_signal(signal.SIGCONT)
        times = [began, *(moment for moment in scene.blocks(producers) if began < moment < ended), ended]
        gap = max(later - first for first, later in zip(times, times[1:], strict=False))
        if op_conductor:
            return gap
        violations = scene.hosts.ledger.violations()
        if violations or gap > LIMITS[kind][0]:
            logs = {host.id: host.log() for host in scene.hosts.all} | {"ledger": scene.hosts.ledger.text()}
            print(f"{name}: the logs are in {save_logs(f'faults-{began:.3f}', logs)}", file=sys.stderr)
        if violations:
            raise SystemExit(f"{name}: {violations[0]}")
        return gap


def gap_text(gap):
    return "-" if gap is None else "none" if gap >= 24.5 else f"{gap:.2f}"


def table(only, program):
    print(f"{'fault':64} {'conductord':>10} {'must':>5} {'aim':>5} {'':7} {'op-conductor':>12}")
    failed = False
    for kind, name, fault in FAULTS:
        if only not in name:
            continue
        gap, (must, aim) = measure(kind, name, fault), LIMITS[kind]
        theirs = measure(kind, name, fault, program) if program else None
        verdict = "MISSED" if gap > must else "aim met" if gap <= aim else "met"
        print(f"{name:64} {gap_text(gap):>10} {must:5} {aim:5} {verdict:7} {gap_text(theirs):>12}", flush=True)
        failed |= gap > must
    return failed


def soak(options):
    """No fault: every further start of a sequencer is a needless transfer. A second cluster shows the price of a short lease."""
    with Scene(block_bytes=options.block_bytes) as scene, \
            common_faults.cluster(None, node_flags=[f"--payload-bytes={options.block_bytes}"], **common_faults.SHORT_LEASE) as short:
        def starts():
            return sum(host.sim("status")["cl_calls"].get("admin_startSequencer", 0) for host in scene.hosts.all)
        before, blocks = starts(), len(scene.hosts.published())
        terms = [common_faults.term(hosts) for hosts in (scene.hosts, short)]
        load = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(options.load)]
        try:
            time.sleep(60 * options.minutes)
        finally:
            for process in load:
                process.kill()
                process.wait()
        needless = starts() - before
        print(f"needless transfers in {options.minutes:g} minutes: {needless} (must 0); "
              f"{len(scene.hosts.published()) - blocks} blocks of {options.block_bytes} bytes")
        print(f"needless elections: {common_faults.term(scene.hosts) - terms[0]}; with a lease of 200 ms: {common_faults.term(short) - terms[1]}")
        for host in scene.hosts.all + short.all:
            print(*(line for line in host.log().splitlines(True) if ", transferring leadership" in line or "event=stepped_down" in line), sep="", end="")
        return needless > 0 or bool(scene.hosts.ledger.violations())


def main():
    if "--pairs" in sys.argv:
        return pair_faults.main([word for word in sys.argv[1:] if word != "--pairs"])
    if "--reboot" in sys.argv:
        return cold_start.main([word for word in sys.argv[1:] if word != "--reboot"])
    parser = argparse.ArgumentParser(prog="./dev bench faults", description=__doc__)
    parser.add_argument("--programs", default=os.environ.get("CONDUCTOR_PROGRAMS"), help="the folder with op-conductor")
    parser.add_argument("--pairs", action="store_true", help="plays every fault on every background instead; see --pairs --help")
    parser.add_argument("--reboot", action="store_true", help="measures the start with an empty page cache instead; see --reboot --help")
    parser.add_argument("--only", default="", help="only the faults with this text in their name")
    parser.add_argument("--minutes", type=float, default=30, help="of the run without a fault; 0: none")
    parser.add_argument("--block-bytes", type=int, default=500_000, help="in that run")
    parser.add_argument("--load", type=int, default=os.cpu_count(), help="processes that keep the machine busy in that run")
    options = parser.parse_args()
    program = Path(options.programs, "op-conductor") if options.programs else None
    if program and not program.is_file():
        raise SystemExit(f"--programs: {program} is missing")
    missed = table(options.only, program) | common_faults.table(options.only, program)
    missed |= common_faults.table(options.only, None, plugin_faults.ROWS)
    return int((options.minutes > 0 and soak(options)) or missed)


if __name__ == "__main__":
    sys.exit(main())
