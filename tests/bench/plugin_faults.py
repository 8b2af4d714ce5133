"""A dropped-in plugin with a bug on all three members, and the cost of its process (README.md#faults-of-plugins)."""
import atexit
import contextlib
import functools
import itertools
import re
import shutil
import signal
import statistics
import tempfile
import time
from pathlib import Path

from common_faults import TRIES, Figure, cluster, failover, first_block, term
from rig.harness import ROOT, fetch
from rig.languages import GO, RUST
from rig.outside import build_plugins, run
from rig.plugin_hosts import children, faulty

BUGS = ("crash", "spin", "hang", "exit", "memory", "descriptors", "zombies", "strays", "fat-helpers")
COPIES = [f"org.example.fault{number}" for number in range(4)]


@functools.cache
def libraries():
    folder = tempfile.mkdtemp(prefix="conductor-bench-")
    atexit.register(shutil.rmtree, folder)
    built = build_plugins(folder, own=["faulty.cpp"])
    for plugin in COPIES:
        (built / f"{plugin}.so").write_bytes((built / "faulty.so").read_bytes().replace(b"org.example.faulty", plugin.encode()))
    return built


def configure(host, tables=""):
    path = host.folder / "conductord.toml"
    path.write_text(f'plugins.trust = "user"\nplugins.directories = ["{libraries()}"]\n{tables}')
    host.set(CONFIG=str(path), LOG_FORMAT="logfmt")


def beside_a_gate(_):
    return with_bug("advice", "crash", _, faulty("none", "gate", name="gate") + faulty("crash"))


def in_language(language, _):
    """Advice that panics and leaks processes."""
    with tempfile.TemporaryDirectory() as folder:
        run("bash", "-ec", f"cd {folder}\n" + language.commands_with_bugs().replace("/usr/share/conductor-sdk", str(ROOT / "sdk")))
        shutil.copy(Path(folder, language.library), libraries())
    return with_bug("advice", "panic", _, f'[[health]]\nname = "mine"\nplugin = "{language.plugin}"\nrole = "advice"\noptions = {{ l1 = "execution" }}\n')


def with_bug(role, bug, _, tables=None):
    with cluster(None, configure, block_s=1) as hosts:
        before, began = term(hosts), time.time()
        for host in hosts.all:
            configure(host, tables or faulty(bug, role))
            host.daemon.send_signal(signal.SIGHUP)
            time.sleep(1.3)  # as an operator goes from host to host
        while time.time() < began + 64:
            for host, method in itertools.product(hosts.all if role == "observer" else [], ("conductor_pause", "conductor_resume")):
                host.call(method)
            time.sleep(2)
        if not all("event=plugin_crashed" in host.log() for host in hosts.all):
            raise SystemExit(f"the bug {bug} has not struck on every member")
        produced = (block["unix_ms"] / 1000 for host in hosts.all for block in host.sim("produced", 0))
        times = sorted([began, *(moment for moment in produced if moment > began), time.time()])
        figures = [Figure("empty slots", sum(max(int(later - first) - 1, 0) for first, later in itertools.pairwise(times)), 0, 0),
                   Figure("elections", term(hosts) - before, 2 if role == "gate" else 0, 0),
                   Figure("daemons ended", sum(not host.runs() for host in hosts.all), 0, 0)]
        if role == "gate":
            first_block(hosts, lambda: None)
            figures.append(Figure("s after the leader's death", first_block(hosts, hosts.leader().kill), 2, 2))
        return figures


def totals(host, histogram, labels=""):
    page = fetch(re.findall(r'started metrics server" endpoint=(\S+)', host.log())[-1], "/metrics")
    return [sum(map(float, re.findall(rf"\nop_conductor_{histogram}_{part}{labels}\S* (\S+)", page))) for part in ("sum", "count")]


def typical(members, histogram, labels=""):
    """For each member, the median of a histogram's means in 60 windows of 1 s."""
    samples = []
    for _ in range(61):
        samples.append([totals(host, histogram, labels) for host in members])
        time.sleep(1)
    return [statistics.median((later[0] - first[0]) / (later[1] - first[1]) for first, later in itertools.pairwise(own) if later != first)
            for own in zip(*samples, strict=True)]


@contextlib.contextmanager
def two_clusters(*tables):
    with cluster(None, lambda host: configure(host, tables[0])) as one, cluster(None, lambda host: configure(host, tables[1])) as other:
        yield one, other


def beside_children(_):
    with two_clusters("", "".join(faulty("none", "gate", name=plugin[-6:], plugin=plugin) for plugin in COPIES)) as both:
        plain, beside = typical([hosts.leader() for hosts in both], "commit_duration_seconds")
        without, with_them = map(statistics.median, zip(*([failover(hosts) for hosts in both] for _ in range(2 * TRIES)), strict=True))
        return [Figure(f"times a commit of {plain * 1000:.2f} ms", beside / plain, 1.05, 1.05),
                Figure(f"times a failover of {without:.3f} s", with_them / without, 1.05, 1.05)]


def cost_of_a_child(_):
    """The same check stays in the daemon if its library's strategy is in use."""
    check = faulty("none", keys='interval = "200ms"')
    with two_clusters(check + '[transfer]\nplugin = "org.example.faulty-strategy"\n', check) as both:
        inside, outside = typical([hosts[1] for hosts in both], "health_check_duration_seconds", '{check="mine"')
        for host in both[0].all + both[1].all[1:]:
            host.kill()  # on a real host, only one daemon shares the child's pages
        time.sleep(1)
        child, = children(both[1][1])
        kib = int(re.search(r"Pss: +(\d+)", Path(child, "smaps_rollup").read_text())[1])
        return [Figure("MB of PSS", kib * 1024 / 1e6, 8, 8), Figure("ms more for one run", 1000 * (outside - inside), 1, 1)]


ROWS = [*((f"plugin as {role}: {bug}", functools.partial(with_bug, role, bug)) for role in ("advice", "observer", "gate") for bug in BUGS),
        ("plugin as advice: crash beside a gate", beside_a_gate),
        *((f"plugin in {language.name}: panic and leak", functools.partial(in_language, language)) for language in (GO, RUST)),
        ("plugins in four children", beside_children), ("plugin's own process", cost_of_a_child)]
