"""Simulated hosts: each has its own loopback address, a real conductord and a simnode.

A host is configured as the manual says, from the first block of the packaged conductord.env. Host.localize
maps the manual's addresses, ports and paths to those of the test.
"""
import contextlib
import json
import os
import random
import re
import shlex
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from harness import BIN, ROOT, SANITIZERS, reserve_port, rpc, until

ENVIRONMENT = {
    "PATH": f"{BIN}:{os.environ['PATH']}",
    "OP_CONDUCTOR_CONFIG": "",
    "CONDUCTORCTL_ENV_FILE": "/nonexistent",
    **SANITIZERS,
}


def eventually(condition):
    """A daemon that does not listen yet counts as false. One that hangs fails the test."""
    return until(condition, 60, ConnectionError)


def run_tool(line, code=0, env=None, cwd=None):
    """Runs conductorctl and checks its exit code, unless `code` is None."""
    done = subprocess.run([BIN / "conductorctl", *shlex.split(line)], env={**ENVIRONMENT, **(env or {})}, cwd=cwd,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200, check=False)
    done.text = done.stdout + done.stderr
    if code is not None and done.returncode != code:
        raise AssertionError(f"conductorctl {line}: exit code {done.returncode}, expected {code}\n{done.text}")
    return done


def assignments(text):
    return dict(re.findall(r"^#?(OP_CONDUCTOR_\w+)=(.*)$", text, re.M))


class Host:
    def __init__(self, hosts, number):
        self.hosts = hosts
        self.id = f"seq-{number}"
        self.ip = f"{hosts.subnet}{number}"
        self.raft = f"{self.ip}:{hosts.raft_port}"
        self.url = f"http://{self.ip}:{hosts.rpc_port}"
        self.folder = hosts.folder / self.id
        self.folder.mkdir()
        self.env_file = self.folder / "conductord.env"
        self.program = BIN / "conductord"
        self.daemon = None
        self.node = subprocess.Popen([BIN / "simnode", f"--conductor={self.url}", *hosts.node_flags],
                                     stdout=subprocess.PIPE, text=True)
        self.node_url, engine_url, self.control_url = re.findall(r"http://\S+", self.node.stdout.readline())
        self.variables = {}
        self.configure((ROOT / "packaging/etc/conductord.env").read_text().split("# ---- All")[0])
        self.set(NODE_RPC=self.node_url, EXECUTION_RPC=engine_url, METRICS_ADDR=self.ip, METRICS_PORT="0")

    def localize(self, text):
        places = {"10.0.0.": self.hosts.subnet, "0.0.0.0": self.ip, "50050": self.hosts.raft_port,
                  "8547": self.hosts.rpc_port, "/var/lib/conductord": self.folder / "data",
                  "/etc/conductord": self.folder}
        return re.sub("|".join(map(re.escape, places)), lambda match: str(places[match[0]]), text)

    def configure(self, text):
        """Takes over the variables that are written for seq-1."""
        self.variables.update(assignments(self.localize(text)))
        self.set(RAFT_SERVER_ID=self.id, CONSENSUS_ADVERTISED=self.raft)

    def set(self, **variables):
        self.variables.update({f"OP_CONDUCTOR_{name}": value for name, value in variables.items()})
        self.env_file.write_text("".join(f"{name}={value}\n" for name, value in self.variables.items()))

    def start(self):
        with open(self.folder / "log", "a", encoding="utf-8") as log:
            self.daemon = subprocess.Popen([self.program], env={**ENVIRONMENT, **self.variables}, stdout=log, stderr=log)
        eventually(lambda: self.daemon.poll() is not None or self.call("health_status"))
        assert self.daemon.poll() is None, self.log()
        # As under systemd, the start ends when the Raft port is open.
        host, port = self.raft.split(":")
        eventually(lambda: socket.create_connection((host, int(port)), 5).close() is None)

    def stop(self):
        self.daemon.terminate()
        assert self.daemon.wait(30) == 0, self.log()

    def crash(self):
        """The conductor dies, and the node restarts with its sequencer stopped."""
        self.daemon.kill()
        self.daemon.wait()
        self.sim("restart", 0)

    def call(self, method, *params):
        return rpc(self.url, method, *params)

    def sim(self, method, *params):
        return rpc(self.control_url, f"sim_{method}", *params)

    def ctl(self, line, code=0):
        """Runs conductorctl on this host."""
        return run_tool(line, code, {"CONDUCTORCTL_ENV_FILE": str(self.env_file)}, self.hosts.folder)

    def log(self):
        return (self.folder / "log").read_text() if self.daemon else ""


class Hosts:
    """hosts[1] is seq-1. No daemon is started yet."""

    def __init__(self, count=3, block_ms=250, **variables):
        self.resources = contextlib.ExitStack()
        self.folder = Path(self.resources.enter_context(tempfile.TemporaryDirectory(prefix="conductorctl-")))
        self.subnet = f"127.{random.randint(1, 254)}.{random.randint(1, 254)}."
        self.raft_port, self.rpc_port = (reserve_port(self.resources.enter_context) for _ in range(2))
        self.node_flags = [f"--block-time-ms={block_ms}", "--genesis-seed=7", f"--genesis-time={int(time.time()) - 3600}"]
        self.all = [Host(self, number) for number in range(1, count + 1)]
        for host in self.all:
            host.set(**variables)
            host.sim("peers", [other.control_url for other in self.all if other is not host])

    def __getitem__(self, number):
        return self.all[number - 1]

    def bootstrap(self):
        for host in self.all[:3]:
            host.start()
        self[1].ctl("bootstrap")
        return self

    def cluster_file(self, members=(1, 2, 3), urls=None, nonvoters=(), more=""):
        """Writes a file as op-conductor-ops has it. `more` goes into the last member's table."""
        text = f"[networks.test]\nsequencers = {json.dumps([self[n].id for n in members])}\n"
        for n in members:
            text += (f'[sequencers.{self[n].id}]\nraft_addr = "{self[n].raft}"\nnode_rpc_url = "{self[n].node_url}"\n'
                     f'conductor_rpc_url = "{(urls or {}).get(n, self[n].url)}"\nvoting = {json.dumps(n not in nonvoters)}\n')
        path = self.folder / "config.toml"
        path.write_text(text + more)
        return path

    def published(self):
        return sorted((block for host in self.all for block in host.sim("produced", 0)), key=lambda b: b["number"])

    def close(self):
        for host in self.all:
            for process in filter(None, (host.daemon, host.node)):
                process.kill()
                process.communicate()
        self.resources.close()


class HostsTest(unittest.TestCase):
    def make_hosts(self, *args, **variables):
        self.hosts = Hosts(*args, **variables)
        self.addCleanup(self.hosts.close)
        return self.hosts

    def assert_prints(self, done, *parts):
        for part in parts:
            if part not in done.text:
                self.fail(f"{part!r} is missing in:\n{done.text}")

    def assert_one_growing_chain(self):
        """New blocks appear, and no number was published with two hashes."""
        count = len(self.hosts.published())
        eventually(lambda: len(self.hosts.published()) > count + 1)
        hashes = {}
        for block in self.hosts.published():
            self.assertEqual(hashes.setdefault(block["number"], block["hash"]), block["hash"])

    def assert_shape(self, name, done):
        """Compares the keys of a JSON output with the table in the manual, and returns the document."""
        document = json.loads(done.stdout)
        table = (ROOT / "docs/conductorctl.md").read_text().split("\n## JSON")[1].split("\n## ")[0]
        rows = re.findall(rf"^\| `{name}((?:\.[^`]+)?)` \|(.*)\|$", table, re.M)
        self.assertTrue(rows)
        for path, keys in rows:
            values = [document]
            for key in path.split(".")[1:]:
                values = [value[key.removesuffix("[]")] for value in values]
                values = sum(values, []) if key.endswith("[]") else list(filter(None, values))
            for value in values:
                self.assertEqual(list(value), re.findall(r"`(\w+)`", keys), name + path)
        return document
