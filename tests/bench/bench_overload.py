"""Commits of 1.3 MB beside each overload, against a quiet port (docs/performance.md). `--short` only tries it.

The daemon is a sole voter whose node produces blocks. A second client repeats a block on a kept connection, and its
times are shown. The troublesome clients run at the lowest priority, because real ones have processors of their own.
"""
import json
import multiprocessing
import os
import socket
import sys
import time

from rig import overloads
from rig.hosts import Hosts
from rig.overloads import COMMIT, MIB, Crowd, call, exchange, request

SECONDS = 1 if "--short" in sys.argv else 8
BLOCK_MS = 500
MUST, AIM, MEMORY_AIM = 3, 1.5, 256
CASES = [overloads.announced_bodies, overloads.one_byte_each, overloads.idle_connections, overloads.large_answers,
         overloads.many_keys, overloads.false_commits]


def trouble(engine_url, orders):
    os.nice(19)
    with Crowd() as resources:
        orders.send(overloads.serve_blocks(engine_url, resources))
        overload, address = orders.recv()
        while orders.recv():
            with Crowd() as crowd:
                overload(address, crowd)
                orders.send("begun")
                orders.recv()
            orders.send("ended")


def commit_times(host, connection, seconds):
    times, data = [], b""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if len(times) % 20 == 0:  # the daemon refuses an old block once its log has dropped it
            parent = host.sim("status")["head"]["number"] - 1  # a repeat of the head would not reach the disk
            data = request(call(COMMIT, host.sim("payload", parent)))
        began = time.monotonic()
        status, text = exchange(connection, data)
        times.append(1000 * (time.monotonic() - began))
        if status != 200 or "result" not in json.loads(text):
            raise SystemExit(f"a commit failed: {status} {text}")
        time.sleep(0.015)
    return times


def p99(times):
    return sorted(times)[len(times) * 99 // 100]


def measure(overload):
    """Quiet and loaded periods alternate, so that a change of the disk's speed affects both."""
    hosts = Hosts(1, block_ms=BLOCK_MS, node_flags=["--payload-bytes=1300000"])
    host = hosts[1]
    orders, theirs = multiprocessing.Pipe()
    clients = multiprocessing.Process(target=trouble, args=(host.variables["OP_CONDUCTOR_EXECUTION_RPC"], theirs))
    clients.start()
    try:
        address = overloads.start_sole_voter(host, 1024 if overload is overloads.idle_connections else None,
                                             EXECUTION_RPC=orders.recv(), STORAGE_RETAIN_BYTES="128MiB")
        orders.send((overload, address))
        quiet, loaded = [], []
        with socket.create_connection(address, 30) as connection:
            commit_times(host, connection, SECONDS / 8)
            earlier = len(host.sim("produced", 0))
            for _ in range(2):
                quiet += commit_times(host, connection, SECONDS / 2)
                orders.send(True)
                orders.recv()
                loaded += commit_times(host, connection, SECONDS / 2)
                orders.send(False)
                orders.recv()
                time.sleep(SECONDS / 8)  # the daemon finishes the calls that it has begun
        sealed = [block["unix_ms"] for block in host.sim("produced", earlier - 1)] + [1000 * time.time()]
        missing = sum(max(0, int(later - first) // BLOCK_MS - 1) for first, later in zip(sealed, sealed[1:], strict=False))
        return p99(quiet), p99(loaded), missing + host.sim("status")["commits_failed"], overloads.memory(host, "VmHWM") // MIB
    finally:
        clients.kill()
        clients.join()
        hosts.close()


def main():
    print(f"{'overload':18} {'quiet p99':>10} {'p99':>10} {'ratio':>6} {'missing':>8} {'memory':>9}")
    failed = False
    for overload in CASES:
        quiet, loaded, missing, peak = measure(overload)
        missed = loaded > MUST * quiet or missing > 0
        verdict = "MISSED" if missed else "aim met" if loaded <= AIM * quiet and peak <= MEMORY_AIM else "met"
        print(f"{overload.__name__:18} {quiet:7.1f} ms {loaded:7.1f} ms {loaded / quiet:6.2f} {missing:8} {peak:5} MiB  {verdict}", flush=True)
        failed |= missed
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
