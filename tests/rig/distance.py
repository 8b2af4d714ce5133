"""Distance between the hosts of a test: the router passes their packets through a tunnel that delays each one.

Unlike a relay, this also delays the setup of a TCP connection. The tunnel exists only in the test's own namespace.
"""
import collections
import fcntl
import itertools
import os
import select
import struct
import threading
import time
import unittest
from pathlib import Path

from rig.hosts import Hosts
from rig.namespaces import ip

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def delay_packets(tunnel: int, delay: float, ended: threading.Event) -> None:
    held: collections.deque[tuple[float, bytes]] = collections.deque()
    while not ended.is_set():
        if select.select([tunnel], [], [], max(0, held[0][0] - time.monotonic()) if held else 0.1)[0]:
            held.append((time.monotonic() + delay, os.read(tunnel, 65536)))
        while held and held[0][0] <= time.monotonic():
            os.write(tunnel, held.popleft()[1])


def move_apart(hosts: Hosts, round_trip: float) -> None:
    """Puts `round_trip` seconds between any two hosts until they are closed. Each host stays near its node."""
    try:
        tunnel = os.open("/dev/net/tun", os.O_RDWR)
    except OSError as error:
        raise unittest.SkipTest(f"no tunnel device: {error}") from error
    hosts.resources.callback(os.close, tunnel)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", b"distance", IFF_TUN | IFF_NO_PI))
    for link in ("all", "distance"):
        Path(f"/proc/sys/net/ipv4/conf/{link}/rp_filter").write_text("0")
    ip("link set distance up", "route add default dev distance table 101")
    hosts.router.add_rules({f"iif v{a.ip} to {b.ip} lookup 101" for a, b in itertools.permutations(hosts.all, 2)})
    ended = threading.Event()
    thread = threading.Thread(target=delay_packets, args=(tunnel, round_trip / 2, ended))
    thread.start()
    hosts.resources.callback(thread.join)
    hosts.resources.callback(ended.set)
