"""A private network for a test: the test's process is the router, and each host has a namespace behind it.

The process leaves its own network for good, so no address of the test can lead to another machine. This needs root or
unprivileged user namespaces, and the program `ip`.
"""
import contextlib
import ctypes
import functools
import os
import shutil
import subprocess
import unittest
from pathlib import Path

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
OWN_NAMESPACE = "/proc/thread-self/ns/net"
# The hosts have the TCP of Debian 12, whatever this machine has. A namespace may choose its congestion control only for a route.
TCP_SETTINGS = {"tcp_rmem": "4096 131072 6291456", "tcp_wmem": "4096 16384 4194304", "tcp_slow_start_after_idle": "1", "tcp_mtu_probing": "0"}
CUBIC = "congctl cubic"
libc = ctypes.CDLL(None, use_errno=True)


def checked(result: int, what: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"{what}: {os.strerror(ctypes.get_errno())}")


def ip(*commands: str) -> None:
    program = shutil.which("ip", path=f"{os.environ['PATH']}:/usr/sbin:/sbin")
    if not program:
        raise unittest.SkipTest("the program ip is missing: run ./dev deps test")
    subprocess.run([program, "-batch", "-"], input="".join(f"{line}\n" for line in commands), text=True, check=True)


def require(*flags: str) -> list[str]:
    """Skips the test unless `unshare` works with these flags. Returns that command, with a user namespace if it needs one."""
    for command in (["unshare", *flags], ["unshare", "--map-root-user", *flags]):
        done = subprocess.run([*command, "true"], capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return command
    raise unittest.SkipTest(f"it needs root or user namespaces ({done.stderr.strip()})")


@functools.cache
def leave_the_real_network() -> None:
    user, group = os.getuid(), os.getgid()
    if libc.unshare(CLONE_NEWNET) != 0:
        require("--net")
        checked(libc.unshare(CLONE_NEWUSER | CLONE_NEWNET), "unshare")
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            Path("/proc/self", name).write_text(text)
    ip("link set lo up")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


@contextlib.contextmanager
def returning():
    """The calling thread returns to its present namespace afterwards."""
    home = os.open(OWN_NAMESPACE, os.O_RDONLY)
    try:
        yield
    finally:
        checked(libc.setns(home, CLONE_NEWNET), "setns")
        os.close(home)


@contextlib.contextmanager
def inside(namespace: int):
    with returning():
        checked(libc.setns(namespace, CLONE_NEWNET), "setns")
        yield


class Router:
    def __init__(self):
        leave_the_real_network()
        self.address = ""
        self.namespaces: list[int] = []
        self.rules: set[str] = set()

    def listen(self, address: str) -> None:
        """Sets the address under which the hosts reach the test."""
        self.address = address
        ip(f"address add {address}/32 dev lo")

    def attach(self, address: str):
        """Adds a host. Returns a function for `with`: a process that is started in that block runs on the host."""
        with returning():
            checked(libc.unshare(CLONE_NEWNET), "unshare")
            namespace = os.open(OWN_NAMESPACE, os.O_RDONLY)
        self.namespaces.append(namespace)
        link = "v" + address
        ip(f"link add name {link} type veth peer name eth0 netns /proc/{os.getpid()}/fd/{namespace}",
           f"link set {link} up", f"route add {address}/32 dev {link} src {self.address} {CUBIC}")
        with inside(namespace):
            ip("link set lo up", f"address add {address}/32 dev eth0", "link set eth0 up",
               f"route add default via {self.address} dev eth0 onlink {CUBIC}")
            for name, value in TCP_SETTINGS.items():
                Path("/proc/sys/net/ipv4", name).write_text(value)
        return functools.partial(inside, namespace)

    def use_congestion_control(self, name: str) -> None:
        """It applies to the connections that the hosts open or accept from now on."""
        for namespace in self.namespaces:
            with inside(namespace):
                ip(f"route replace default via {self.address} dev eth0 onlink congctl {name}")

    def cut(self, pairs: list[tuple[str, str]], port: int | None) -> None:
        """Drops the packets between each pair in both directions; with `port`, only those of its connections."""
        selectors = [f"ipproto tcp {end} {port}" for end in ("sport", "dport")] if port else [""]
        self.add_rules({f"from {a} to {b} {selector} blackhole" for pair in pairs for a, b in (pair, pair[::-1]) for selector in selectors})

    def drop(self, pairs: list[tuple[str, str]], selector: str = "") -> None:
        """Drops the packets from the first address of each pair to the second."""
        self.add_rules({f"from {a} to {b} {selector} blackhole" for a, b in pairs})

    def connections(self, port: int) -> set[tuple[str, int]]:
        """The address and the port of the client's end of each open connection to `port`."""
        found = set()
        for namespace in self.namespaces:
            with inside(namespace):
                table = subprocess.check_output(["ss", "-Htn", "state", "established", f"dport = :{port}"], text=True)
            for line in table.splitlines():
                address, _, own_port = line.split()[2].rpartition(":")
                found.add((address, int(own_port)))
        return found

    def forget_connections(self, port: int) -> set[tuple[str, int]]:
        """Drops the packets of the open connections to `port`, as a restarted firewall does, and returns them. New ones work."""
        # A firewall forgets all at once. If one connection worked longer than another, the daemon would rightly keep it.
        everything = [f"ipproto tcp {end} {port} blackhole" for end in ("sport", "dport")]
        ip(*(f"rule add {rule}" for rule in everything))
        forgotten = self.connections(port)
        self.add_rules({f"{side} {address} ipproto tcp {end} {own_port} blackhole"
                        for address, own_port in forgotten for side, end in (("from", "sport"), ("to", "dport"))})
        ip(*(f"rule delete {rule}" for rule in everything))
        return forgotten

    def drop_large(self, source: str, targets: list[str]) -> None:
        """Drops full packets, and the ICMP messages from which the sender could learn of that."""
        ip(*(f"route replace {target}/32 dev v{target} mtu lock 1200 table 100" for target in targets))
        # The ICMP rule comes first. From one message the sender learns to use smaller packets, and the fault has no effect.
        self.add_rules({f"to {source} ipproto icmp blackhole"})
        self.add_rules({f"from {source} to {target} lookup 100" for target in targets})

    def add_rules(self, rules: set[str]) -> None:
        ip(*(f"rule add {rule}" for rule in sorted(rules - self.rules)))
        self.rules |= rules

    def heal(self) -> None:
        # A rule without a port would also match one with a port, so the narrow ones go first.
        ip(*(f"rule delete {rule}" for rule in sorted(self.rules, key=len, reverse=True)))
        self.rules.clear()

    def close(self) -> None:
        self.heal()
        for namespace in self.namespaces:
            os.close(namespace)
        ip(f"address delete {self.address}/32 dev lo")
