"""Links between the hosts of a test that delay, drop and limit packets, so that the kernel's TCP meets what it meets between regions.

    links = Links(hosts, round_trip=0.07, mbit=1000)    # hosts has network=True
    links.set(leader, loss=0.01)                        # between that host and all others, also while they run
    links.set(one, other, largest=1400)
    links.outage(leader, 0.15)

The router passes the packets through the program `links` (links.cpp). Each host stays near its node and the test.
"""
import dataclasses
import fcntl
import itertools
import os
import struct
import subprocess
import unittest
from pathlib import Path
from typing import NamedTuple

from rig.harness import BIN
from rig.hosts import Host, Hosts
from rig.namespaces import ip

TUNSETIFF, IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x400454CA, 0x0001, 0x1000, 0x4000
FOR_GOOD = 1e6  # seconds


@dataclasses.dataclass(frozen=True)
class Link:
    round_trip: float = 0  # seconds
    loss: float = 0  # the share of the packets that is lost at random, in each direction
    mbit: float = 0  # the rate in each direction; 0: no limit
    shared: bool = True  # a host's links share that rate, as on one uplink
    queue: float = 0.1  # seconds; a packet that would leave later than this is dropped
    largest: int = 0  # bytes; larger packets vanish without an ICMP message. 0: no limit


class Count(NamedTuple):
    packets: int
    bytes: int
    dropped: int
    most_in_flight: int  # packets that were on the way at the same time


class Links:
    """Joins all hosts until they are closed. `settings` are those of Link. The faults of the router act on top."""

    def __init__(self, hosts: Hosts, **settings: float):
        assert hosts.router, "Links needs network=True"
        self.hosts = hosts
        try:
            tunnel = open("/dev/net/tun", "r+b", buffering=0)
        except OSError as error:
            raise unittest.SkipTest(f"no tunnel device: {error}") from error
        with tunnel:
            fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", b"links", IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
            self.program = subprocess.Popen([BIN / "links", str(tunnel.fileno())], pass_fds=[tunnel.fileno()],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        hosts.resources.callback(self.program.communicate)
        self.settings = {pair: Link() for pair in itertools.permutations(hosts.all, 2)}
        self.set(**settings)
        for device in ("all", "links"):
            Path(f"/proc/sys/net/ipv4/conf/{device}/rp_filter").write_text("0")
        # These rules come after those of the router's faults.
        rules = [f"pref 32765 iif v{a.ip} to {b.ip} lookup 101" for a, b in self.settings]
        ip("link set links txqueuelen 10000 up", "route add default dev links table 101", *(f"rule add {rule}" for rule in rules))
        hosts.resources.callback(ip, *(f"rule delete {rule}" for rule in rules))

    def directions(self, *ends: Host | None) -> list[tuple[Host, Host]]:
        return [pair for pair in self.settings if all(end in pair for end in ends if end)]

    def send(self, verb: str, source: Host, target: Host, *numbers: float) -> Count:
        os.write(self.program.stdin.fileno(), " ".join([verb, source.ip, target.ip, *map(str, numbers)]).encode() + b"\n")
        return Count(*map(int, self.program.stdout.readline().split()))

    def set(self, one: Host | None = None, other: Host | None = None, **changes: float) -> None:
        """Changes both directions of all links, of one host's links, or of the link between two hosts."""
        for pair in self.directions(one, other):
            link = self.settings[pair] = dataclasses.replace(self.settings[pair], **changes)
            self.send("set", *pair, round(link.round_trip * 5e5), link.loss, link.mbit * 1e6, round(link.queue * 1e6), int(link.shared), link.largest)

    def outage(self, host: Host, seconds: float = FOR_GOOD) -> None:
        """The host's links accept no packet for that time; 0 ends an outage. It returns at once."""
        for pair in self.directions(host):
            self.send("outage", *pair, round(seconds * 1e6))

    def count(self, source: Host, target: Host) -> Count:
        """Counts since the last call for that direction."""
        return self.send("count", source, target)
