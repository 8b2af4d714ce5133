"""A week of 200 ms blocks in an hour: three daemons commit blocks of 2 KB as fast as their nodes can make them.

Each minute has scrapes, a reload of every member and a failover. No daemon restarts, because that would hide a leak. The members take snapshots,
use TLS among themselves, and run a dropped-in check. All figures come from /proc, the disk and the nodes.
"""
import argparse
import collections
import contextlib
import itertools
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from rig.certificates import Authority
from rig.harness import BIN, fetch, reserve_port
from rig.hosts import Host, Hosts, eventually
from levels import ALLOWANCES, is_level, thirds
from rig.outside import build_plugins
from rig.plugin_hosts import descendants, faulty

SCRAPE_INTERVAL_S = 5


def transfer(leader: Host) -> None:
    leader.call("conductor_transferLeader")


def freeze(leader: Host) -> None:
    leader.freeze()
    time.sleep(1.5)
    leader.thaw()


def lose_node(leader: Host) -> None:
    leader.sim("restart", 3000)


def lose_peers(leader: Host) -> None:
    leader.sim("peerCount", 0)


def resources(host: Host) -> dict[str, float]:
    """Of the daemon and its children together."""
    used: dict[str, float] = collections.defaultdict(float)
    for process in (Path("/proc", str(host.daemon.pid)), *descendants(host.daemon.pid)):
        status = dict(re.findall(r"(\w+):\s+(\d+)", (process / "status").read_text()))
        used["memory MiB"] += int(status["VmRSS"]) / 1024
        used["threads"] += int(status["Threads"])
        used["descriptors"] += len(list((process / "fd").iterdir()))
    for path in host.data.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            used["disk MiB"] += path.stat().st_blocks / 2048
    return used


class Soak:
    def __init__(self, hosts: Hosts):
        self.hosts = hosts
        self.samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
        self.metrics_port = reserve_port(hosts.resources.enter_context)
        libraries, authority = build_plugins(hosts.folder, own=["faulty.cpp"]), Authority(hosts.folder)
        for host in hosts.all:
            own = authority.member(host.id, [host.ip])
            (host.folder / "conf.d").mkdir()
            # simnode speaks no TLS, so the RPC port must also take plain calls.
            (host.folder / "conductord.toml").write_text(
                f'plugins.trust = "user"\nplugins.directories = ["{libraries}"]\n'
                f'[tls]\nmode = "prefer"\nca = "{authority.cert}"\ncert = "{own.cert}"\nkey = "{own.key}"\n')
            host.set(CONFIG=str(host.folder / "conductord.toml"), METRICS_PORT=str(self.metrics_port), LOG_FORMAT="logfmt")
            self.drop_in(host, 0)

    def drop_in(self, host: Host, number: int) -> None:
        """The check's name changes, so that a reload has to replace it."""
        (host.folder / "conf.d/check.toml").write_text(faulty("none", "gate", 'interval = "200ms"', name=f"mine-{number % 2}"))

    def blocks(self) -> int:
        return sum(host.sim("status")["sealed"] for host in self.hosts.all)

    def scrape(self, host: Host) -> str:
        return fetch(f"http://{host.ip}:{self.metrics_port}", "/metrics")

    def watch(self, until: float) -> None:
        while (left := until - time.monotonic()) > 0:
            for host in self.hosts.all:
                self.scrape(host)
                fetch(host.url, "/status")
            time.sleep(min(left, SCRAPE_INTERVAL_S))

    def reload(self, host: Host, number: int) -> None:
        self.drop_in(host, number)
        host.daemon.send_signal(signal.SIGHUP)
        eventually(lambda: any(row["instance"] == f"mine-{number % 2}" for row in host.call("conductor_plugins")))

    def fail_over(self, number: int) -> None:
        leader = self.hosts.leader()
        others = [host for host in self.hosts.all if host is not leader]
        sealed = [host.sim("status")["sealed"] for host in others]
        (transfer, freeze, lose_node, lose_peers)[number % 4](leader)
        eventually(lambda: [host.sim("status")["sealed"] for host in others] != sealed)
        leader.sim("clearFaults")

    def sample(self) -> str:
        commits = sorted(block["commit_us"] for block in self.hosts.leader().sim("produced", 0))
        taken = {("leader", "commit p99 ms"): commits[len(commits) * 99 // 100] / 1000}
        taken |= {(host.id, name): value for host in self.hosts.all for name, value in resources(host).items()}
        for key, value in taken.items():
            self.samples[key].append(value)
        return "; ".join(name + "".join(f" {value:.1f}" for (_, kind), value in taken.items() if kind == name) for name in ALLOWANCES)

    def run(self, blocks: int, minutes: float, round_s: int) -> None:
        self.hosts.bootstrap()
        began = time.monotonic()
        for number in itertools.count(1):
            self.watch(began + number * round_s)
            print(f"round {number}: {self.blocks()} blocks; {self.sample()}", flush=True)
            if self.blocks() >= blocks or number * round_s >= 60 * minutes:
                return
            for host in self.hosts.all:
                self.reload(host, number)
            # The members would slow down more frequent failovers.
            if number * round_s % 60 == 0:
                self.fail_over(number * round_s // 60)

    def failures(self) -> list[str]:
        found = []
        for (who, name), samples in self.samples.items():
            print(f"{who:7} {name:14} median of each third: " + " ".join(f"{value:7.1f}" for value in thirds(samples)))
            if not is_level(samples, ALLOWANCES[name]):
                found.append(f"{who}: {name} has not levelled off")
        for host in self.hosts.all:
            if re.search(r'access_refusals_total{[^}]*port="raft"', self.scrape(host)):
                found.append(f"{host.id} has accepted Raft without TLS")
        for host in self.hosts.all:
            host.stop()
        with self.hosts.ledger.path.open() as journal:
            if subprocess.run([BIN / "ledger"], stdin=journal, check=False).returncode != 0:
                found.append("the ledger has not found one chain")
        return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--blocks", type=int, default=3_000_000)
    parser.add_argument("--minutes", type=float, default=60, help="ends the run earlier")
    parser.add_argument("--round-s", type=int, default=60, choices=(1, 2, 5, 10, 30, 60), help="shorter rounds give more reloads")
    options = parser.parse_args()
    # The interval shrinks with the block time, so that as many blocks lie between two snapshots as on a real chain.
    with contextlib.closing(Hosts(block_ms=1, node_flags=["--payload-bytes=1200"], RAFT_SNAPSHOT_INTERVAL="600ms")) as hosts:
        soak = Soak(hosts)
        try:
            soak.run(options.blocks, options.minutes, options.round_s)
        except Exception:
            for host in hosts.all:
                print(*(f"{host.id}: {line[:300]}" for line in host.log().splitlines()[-40:]), sep="\n")
            raise
        failures = soak.failures()
    print(*failures or ["all figures have levelled off"], sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
