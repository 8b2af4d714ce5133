"""Hosts with a plugin folder and a conf.d, and the manual's sources and settings as they stand."""
import contextlib
import glob
import re
import signal
from pathlib import Path

from rig.harness import ROOT, fetch, install, reserve_port
from rig.hosts import HostsTest, assignments, eventually
from rig.outside import SOURCES, build_plugins

TUTORIALS = {name: (source, toml) for source, name, toml in
             re.findall(r"```cpp\n(// (\w+)\.cpp\n.*?)```\n```toml\n(.*?)```", (ROOT / "sdk/README.md").read_text(), re.S)}
NETWORK_FILES = {name: (ROOT / "config/two-networks" / name).read_text() for name in ("mainnet.toml", "testnet.toml", "conf.d/disk.toml")}
CHAT = re.search(r"```toml\n(\[endpoints\.chat\].*?)```", (ROOT / "docs/plugins.md").read_text(), re.S)[1]
QUICK = 'interval = "100ms"\ntimeout = "2s"'
FIRST_BLOCK = assignments((ROOT / "packaging/etc/conductord.env").read_text().split("# ---- ")[1])


def balance(ether):
    return {"jsonrpc": "2.0", "id": 1, "result": hex(ether * 10**18)}


def webhook(name, url, more=""):
    return (f'[endpoints.{name}]\nurl = "{url}"\n[[observers]]\nname = "{name}"\nplugin = "io.conductord.webhook"\n{more}\n'
            f'options = {{ endpoint = "{name}", events = ["paused", "resumed"] }}\n')


def build_faulty(folder):
    """Returns the directory of faulty.so, and of corrected.so, which is its version 2.0."""
    corrected = Path(folder, "corrected.cpp")
    corrected.write_text((SOURCES / "faulty.cpp").read_text().replace('"1.0"', '"2.0"').replace("calls_left_-- > 0", "true"))
    return build_plugins(folder, own=["faulty.cpp", corrected])


def faulty(bug, role="advice", keys="", options="", name="mine", plugin="org.example.faulty"):
    """A table for plugins/faulty.cpp. `role` may also be "observer"."""
    head = f'[[observers]]\nplugin = "{plugin}-observer"' if role == "observer" else f'[[health]]\nplugin = "{plugin}"\nrole = "{role}"'
    return f'{head}\nname = "{name}"\n{keys}\noptions = {{ bug = "{bug}"{options} }}\n'


def below(pid):
    """The folders in /proc of the children of this process."""
    found = []
    for listing in map(Path, glob.glob(f"/proc/{pid}/task/*/children")):  # Path.glob() fails if the process ends meanwhile
        with contextlib.suppress(OSError):
            found += [Path("/proc", child) for child in listing.read_text().split()]
    return found


def descendants(pid):
    return [process for child in below(pid) for process in (child, *descendants(child.name))]


def children(host):
    """The processes in which its daemon runs plugins. Each is the first child of a conductor-init."""
    return [child for init in below(host.daemon.pid) for child in below(init.name)[:1]]


def has_ended(process):
    try:
        return ") Z " in (process / "stat").read_text()
    except OSError:
        return True


class PluginHostsTest(HostsTest):
    def prepare(self, count, tables="", **variables):
        hosts = self.make_hosts(count, **variables)
        self.libraries = hosts.folder / "plugins"
        self.libraries.mkdir()
        self.metrics_port = reserve_port(self.enterContext)
        for host in hosts.all:
            (host.folder / "conf.d").mkdir()
            (host.folder / "conductord.toml").write_text(f'plugins.trust = "user"\nplugins.directories = ["{self.libraries}"]\n{tables}')
            host.set(CONFIG=str(host.folder / "conductord.toml"), METRICS_PORT=str(self.metrics_port), LOG_FORMAT="logfmt")
            host.tool_variables["OP_CONDUCTOR_CONFIG"] = host.variables["OP_CONDUCTOR_CONFIG"]
        return hosts

    def alone(self, **environment):
        host = self.prepare(1, PEERS_RPC="")[1]
        host.environment |= environment
        host.sim("peerCount", 1)
        host.start()
        host.ctl("bootstrap --force")
        return host

    def use_first_block_only(self, host):
        host.variables = {name: value for name, value in host.variables.items() if name in FIRST_BLOCK or "HEALTHCHECK" not in name
                          and "CONTROL" not in name}
        host.set()

    def install(self, library, name=None):
        (self.libraries / (name or library.name)).unlink(missing_ok=True)
        install(library, self.libraries / (name or library.name))

    def reload(self, host, tables, outcome="event=reloaded"):
        """Returns what the daemon has logged about it."""
        (host.folder / "conf.d/drop-in.toml").write_text(host.localize(tables))
        earlier = len(host.log())
        host.daemon.send_signal(signal.SIGHUP)
        eventually(lambda: re.search("event=reload(ed|_refused)", host.log()[earlier:]))
        self.assertIn(outcome, host.log()[earlier:])
        return host.log()[earlier:]

    def instances(self, host):
        return {row["instance"]: row["state"] for row in host.call("conductor_plugins")}

    def check(self, host, name):
        return next(check for check in host.call("conductor_healthReport")["checks"] if check["instance"] == name)

    def metrics(self, host):
        return fetch(f"http://{host.ip}:{self.metrics_port}", "/metrics")

    def runs(self, host, name="mine"):
        return int((re.findall(rf'plugin_runs\w*{{plugin="{name}"}} (\d+)', self.metrics(host)) or [0])[0])

    def await_runs(self, host, name="mine"):
        before = self.runs(host, name)
        eventually(lambda: self.runs(host, name) > before + 2)

    def lost(self, host, observer):
        return int(re.search(rf'observer_events_total{{observer="{observer}",result="lost"}} (\d+)', self.metrics(host))[1])

    def assert_problem_stays_due(self, host, observer):
        """For an observer that skips problems: the member's report lets the others post them."""
        def told():
            return next((state["open"] for state in host.call("conductor_status")["observers"] if state["name"] == observer), [])
        host.call("conductor_pause")
        self.assertTrue(all(problem.get("filtered") for problem in eventually(told)), told())

    def options(self, host):
        return [(row["option"], row["value"], row["source"], row["profile"], row["differs"], row["pending"], row["members"])
                for row in self.assert_shape("config", host.ctl("config -o json"))["options"]]
