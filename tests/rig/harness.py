"""Common parts of the tests in Python: paths, JSON-RPC, polling and ports. CONDUCTOR_BIN names the folder of the programs."""
import contextlib
import http.client
import json
import os
import random
import shutil
import socket
import time
from pathlib import Path
from urllib.parse import urlsplit

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(os.environ.get("CONDUCTOR_BIN", ROOT / "build/release/bin")).resolve()
SANITIZERS = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
SLOW = bool(os.environ.get("CONDUCTOR_SLOW"))  # the long stage `slow`, which also runs the tag [slow] of the tests in C++
LIMIT = 30  # seconds; ends a hang and does not measure speed

os.umask(0o022)  # the daemon trusts no library, script or folder that others may write


class RpcError(Exception):
    pass


def until(condition, seconds=LIMIT, ignored=OSError):
    """Returns the first true value of `condition`. An `ignored` error, such as a refused connection, counts as false."""
    began = time.monotonic()
    while (waited := time.monotonic() - began) < seconds:
        with contextlib.suppress(ignored):
            if value := condition():
                return value
        time.sleep(min(0.02 + waited / 20, 0.2))  # a long wait must not take the processor from the programs
    raise AssertionError(f"the condition did not hold within {seconds} s")


def reserve_port(keep, count=1):
    """Reserves `count` consecutive ports in the same way as port.cpp, and returns the first. `keep` closes the sockets after the test."""
    def attempt():
        first = random.randint(10_000, 32_000)
        with contextlib.ExitStack() as holders:
            for port in range(first, first + count):
                holder = holders.enter_context(socket.socket())
                holder.bind(("127.0.0.1", port))
                holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            keep(holders.pop_all())
        return first

    return until(attempt)


def install(file, target):
    """Copies a file of the build, whose mode depends on the umask of the user, to a file or into a folder."""
    copy = Path(shutil.copy(file, target))
    copy.chmod(0o755)
    return copy


def local(port):
    return f"http://127.0.0.1:{port}"


def fetch(server, path, body=None):
    """GET, or POST if there is a body. `server` is a URL or a port on 127.0.0.1."""
    url = local(server) if isinstance(server, int) else server
    with contextlib.closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=40)) as connection:
        connection.request("POST" if body else "GET", path, body, {"Content-Type": "application/json"} if body else {})
        reply = connection.getresponse()
        if reply.status != 200:
            raise OSError(f"{url}{path}: HTTP status {reply.status}")
        return reply.read().decode()


def scrape(server, prefix):
    series = (line.rsplit(" ", 1) for line in fetch(server, "/metrics").splitlines() if line.startswith(prefix))
    return {name.removeprefix(prefix): float(value) for name, value in series}


def post(server, request):
    return json.loads(fetch(server, "/", json.dumps(request)))


def response(server, method, *params):
    return post(server, {"jsonrpc": "2.0", "id": 1, "method": method, "params": params})


def rpc(server, method, *params):
    reply = response(server, method, *params)
    if "error" in reply:
        raise RpcError(reply["error"]["message"])
    return reply["result"]
