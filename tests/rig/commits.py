"""A client that commits blocks in place of a node, so that the test chooses the size and the moment of each."""
import contextlib
import http.client
import math
import os
import struct
import time

from rig.hosts import Host


class Committer:
    """Commits a chain of blocks that have one large transaction and made-up hashes, which costs little processor time."""

    def __init__(self, host: Host):
        self.connection = http.client.HTTPConnection(host.url.removeprefix("http://"), timeout=30)
        self.number = 1 << 32
        self.noise = b""
        self.host, self.linked = host, False
        host.hosts.resources.callback(self.connection.close)

    def next_block(self, size: int) -> bytes:
        """An envelope of version 4 (docs/formats/payloads.md)."""
        self.number += 1
        if len(self.noise) < size:
            self.noise = b"\x02" + os.urandom(size)
        fixed = bytearray(b"\x5b" * 592)
        for offset, value in ((32, self.number - 1), (436, self.number), (460, int(time.time())), (504, self.number)):
            struct.pack_into("<Q", fixed, offset, value)
        for offset, value in ((468, 560), (536, 560), (540, size - 32)):
            struct.pack_into("<I", fixed, offset, value)
        return b"".join((fixed, struct.pack("<I", 4), memoryview(self.noise)[:size - 596]))

    def commit(self, size: int) -> float:
        """Returns the seconds until the acknowledgement, or infinity."""
        block = self.next_block(size)
        if not self.linked:  # the conductor asks its node for the parent of a block that does not follow a stored one
            parent = {"number": hex(self.number - 1), "hash": "0x" + block[32:64].hex(), "parentHash": "0x" + "0" * 64, "timestamp": "0x1"}
            with contextlib.suppress(OSError):
                self.host.sim("claimBlock", parent["number"], parent)
        began = time.monotonic()
        with contextlib.suppress(OSError, http.client.HTTPException):
            self.connection.request("POST", "/commit-unsafe-payload", block, {"Content-Type": "application/octet-stream"})
            reply = self.connection.getresponse()
            reply.read()
            if reply.status // 100 == 2:
                self.linked = True
                return time.monotonic() - began
        self.connection.close()
        self.linked = False
        return math.inf
