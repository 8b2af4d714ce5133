#!/usr/bin/env python3
"""What the last release has offered, and what any release has stored, must keep working.

RECORD has the flags, TOML keys, RPC methods, metrics and log events of the last release, the commands and JSON keys of its conductorctl,
and the sources of its SDK. `data` has a data directory of each release, in which seq-1 is the sole voter and is paused."""
import json
import os
import re
import socket
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

from rig.outside import build_released_example

ROOT = Path(__file__).resolve().parents[2]
RECORD = ROOT / "tests/released/0.14"
HEADS = {"0.1-first": 15, "0.9": 10, "0.12": 12}  # the other data directories have block 11
BIN = Path(os.environ.get("CONDUCTOR_BIN", ROOT / "build/release/bin"))
SANITIZERS = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
EXAMPLES = ["disk_space.cpp", "node_peers.cpp", "load.c", "memory_driver.cpp", "preferred.cpp", "devnet.cpp"]


def recorded(name):
    return (RECORD / name).read_text().splitlines()


def run(*command, **variables):
    return subprocess.run(command, env={"PATH": os.environ["PATH"], **SANITIZERS, **variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=300)


def unpack(archive, folder):
    subprocess.run(["tar", "-xf", archive, "--no-same-owner", "-C", folder], check=True)


def json_keys(value, path=""):
    if isinstance(value, dict):
        for name, inner in value.items():
            yield f"{path}.{name}"
            yield from json_keys(inner, f"{path}.{name}")
    elif isinstance(value, list):
        for inner in value:
            yield from json_keys(inner, path + "[]")


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def fetch(port, path, body=None):
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return response.read().decode()


class Released(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        os.umask(0o022)  # the daemon refuses a library that other users may write
        (cls.work / "plugins").mkdir()
        for source in EXAMPLES:
            shutil.copy(build_released_example(source), cls.work / "plugins")

    def start(self, *command):
        process = subprocess.Popen([str(word) for word in command], env=SANITIZERS, stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def eventually(self, check):
        """Repeats the assertions of `check` until they hold, for 60 s at most."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            try:
                return check()
            except (OSError, AssertionError):
                time.sleep(0.1)
        return check()

    def test_flags_and_variables_accept_their_old_defaults(self):
        refusal = "not defined|Unknown env var|could not parse|invalid value"
        check = (BIN / "conductord", "--check-config", "--config=")
        self.assertRegex(run(*check, "--no-such-flag=1").stdout, refusal)
        self.assertRegex(run(*check, OP_CONDUCTOR_NO_SUCH_VARIABLE="1").stdout, refusal)
        for line in recorded("flags.txt"):
            flag, default, variable = re.fullmatch(r"(--[^ (]+)(?: value)?(?:\(default: (.*?)\))?(?:\(\$(\w+)\))?", line).groups()
            if flag in ("--check-config", "--config", "--help", "--version"):
                continue
            value = {"--pprof.type": "cpu"}.get(flag, "1") if default is None else default.strip('"')
            with self.subTest(flag):
                self.assertNotRegex(run(*check, f"{flag}={value}").stdout, refusal)
                if variable:
                    self.assertNotRegex(run(*check, **{variable: value}).stdout, refusal)

    def test_toml_keys_are_valid(self):
        done = run(BIN / "conductord", "--check-config", f"--config={RECORD}/keys.toml")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_log_events_are_in_the_code_and_in_the_manual(self):
        code = "".join(path.read_text() for folder in ("core", "plugins") for path in (ROOT / folder).rglob("*pp"))
        manual = (ROOT / "docs/log-events.md").read_text()
        self.assertEqual([event for event in recorded("events.txt") if f'"{event}"' not in code], [])
        events = {*recorded("events.txt"), *re.findall(r'\{"event",\s*"(\w+)"', code)}
        self.assertEqual(sorted(event for event in events if f"`{event}`" not in manual), [])

    def test_old_plugins_of_every_kind_pass_validation(self):
        for name in (Path(source).stem for source in EXAMPLES):
            options = ["--set", "path=/"] if name == "disk_space" else []
            done = run(BIN / "conductorctl", "plugin", "validate", self.work / f"plugins/{name}.so", *options)
            self.assertEqual(done.returncode, 0, done.stdout)

    def test_commands_and_their_options_exist(self):
        options = {}
        for line in recorded("commands.txt"):
            command, dashes, option = line.partition("--")
            options.setdefault(command.strip(), []).append(dashes + option)
        for command, names in options.items():
            done = run(BIN / "conductorctl", *command.split(), "--help")
            self.assertEqual(done.returncode, 0, done.stdout)
            self.assertEqual([text for text in [f"conductorctl {command}".strip(), *names] if text not in done.stdout], [])

    def test_the_data_of_every_release_opens_and_everything_is_served(self):
        archives = {path.name.removesuffix(".tar.gz"): path for path in RECORD.parent.glob("data/*")}
        self.assertGreaterEqual(len(archives), 15)
        for release, archive in archives.items():
            with self.subTest(release):
                self.check_daemon(archive, HEADS.get(release, 11), overridden=release != "0.1-first")

    def check_json_keys(self, rpc):
        """The keys below a null or an empty list cannot be checked."""
        wanted = [line.split() for line in recorded("json.txt")]
        for command in {command for command, _ in wanted}:
            printed = run(BIN / "conductorctl", command, "-o", "json", CONDUCTORCTL_RPC=f"http://127.0.0.1:{rpc}").stdout
            found = set(json_keys(json.loads(printed)))
            parents = {key.rpartition(".")[0] for key in found} | {""}
            self.assertEqual([key for name, key in wanted
                              if name == command and key not in found and key.rpartition(".")[0] in parents], [], command)

    def check_daemon(self, archive, head, overridden):
        data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        unpack(archive, data)
        rpc, raft, metrics, node, engine, control = free_ports(6)
        config = self.work / "conductord.toml"
        config.write_text(f'[plugins]\ntrust = "user"\ndirectories = ["{self.work}/plugins"]\n'
                          '[[health]]\nname = "disk"\nplugin = "org.example.disk-space"\n'
                          'options = { path = "/", min_free = "1MiB" }\n')
        self.start(BIN / "simnode", "--cl-port", node, "--el-port", engine, "--control-port", control,
                   "--conductor", f"http://127.0.0.1:{rpc}", "--genesis-time", 1780000000)
        daemon = self.start(
            BIN / "conductord", f"--config={config}", "--raft.server.id=seq-1", f"--raft.storage.dir={data}/d",
            "--paused.persist", "--rpc.addr=127.0.0.1", f"--rpc.port={rpc}", "--rpc.enable-admin", f"--consensus.port={raft}",
            f"--node.rpc=http://127.0.0.1:{node}", f"--execution.rpc=http://127.0.0.1:{engine}",
            "--healthcheck.interval=1", "--healthcheck.unsafe-interval=5", "--healthcheck.min-peer-count=1",
            "--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={metrics}")

        def call(method):
            return json.loads(fetch(rpc, "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method}).encode()))

        def missing_metrics():
            return set(recorded("metrics.txt")) - set(re.findall("# TYPE (.*)", fetch(metrics, "/metrics")))

        self.eventually(lambda: self.assertTrue(call("conductor_leader")["result"]))
        self.eventually(lambda: self.assertIn(f'unsafe_head_number{{source="fsm"}} {head}\n', fetch(metrics, "/metrics")))
        self.assertTrue(call("conductor_paused")["result"])
        self.assertEqual(call("conductor_leaderOverridden")["result"], overridden)
        self.eventually(lambda: self.assertIn(("org.example.disk-space", "healthy"), [
            (check["plugin"], check["verdict"]) for check in call("conductor_healthReport")["result"]["checks"]]))
        for command in ("plugin list", "profile list", "profile show op-mainnet", "profile diff op-mainnet", "reload"):
            done = run(BIN / "conductorctl", *command.split(), CONDUCTORCTL_RPC=f"http://127.0.0.1:{rpc}")
            self.assertEqual(done.returncode, 0, done.stdout)
        self.check_json_keys(rpc)
        for method in recorded("methods.txt"):
            if method != "conductor_stop":
                self.assertNotEqual(call(method).get("error", {}).get("code"), -32601, method)
        self.eventually(lambda: self.assertEqual(missing_metrics(), set()))
        call("conductor_stop")
        self.assertEqual(daemon.wait(60), 0)


if __name__ == "__main__":
    unittest.main()
