"""compose_test.py PACKAGES DOCKER: the commands of docs/container.md and the Compose migration, under a real Docker engine.

It needs root. DOCKER is a folder from get-docker. The migration needs op-conductor in CONDUCTOR_PROGRAMS.
"""
# ctest: STAGE compose
import contextlib
import json
import os
import re
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

from rig.case import Program
from rig.containers import PLAIN
from rig.docker import Engine
from rig.harness import BIN, ROOT, RpcError, install, rpc, until
from rig.hosts import PATIENT, HostsTest, eventually
from rig.ledger import Ledger
from rig.namespaces import ip
from rig.outside import build_plugins, run
from rig.steadiness import SteadyCase

PACKAGES, DOCKER = (Path(sys.argv.pop(1)).resolve() for _ in range(2))
OP_CONDUCTOR = Path(os.environ.get("CONDUCTOR_PROGRAMS", "/nonexistent")) / "op-conductor"
MEMBERS = (1, 2, 3)
REPLICA = "10.9.0.1"
NODE_PACKAGES = "iproute2 socat libssl3 libprometheus-cpp-core1.0"
engine: Engine
library: Path


def blocks(page, language, section=None):
    text = (ROOT / page).read_text()
    if section:
        text = text.split(f"\n## {section}\n")[1].split("\n## ")[0]
    return re.findall(rf"```{language}\n(.*?)```", text, re.S)


def commands(section):
    return blocks("docs/container.md", "sh", section)[0].replace("\\\n", "")


def make_base(root):
    """Stands in for debian:12-slim. The engine has no way out, so apt's cache gets all that a build will install."""
    run(ROOT / "tests/packaging/bare-debian", "12", root)
    for file in PACKAGES.glob("conductor[dc]*.deb"):
        shutil.copy(file, root / "srv")
    wanted = re.search(r"--no-install-recommends (.*) /packages/", (ROOT / "packaging/container/Containerfile").read_text())[1]
    run("chroot", root, *PLAIN, "sh", "-ec",
        f"apt-get update; apt-get install -y --download-only --no-install-recommends {wanted} {NODE_PACKAGES} /srv/*.deb; rm /srv/*.deb")


def build_on_base(name, program, step, libraries=()):
    with tempfile.TemporaryDirectory() as context:
        install(program, context)
        Path(context, "lib").mkdir()
        for file in libraries:
            shutil.copy(file, Path(context, "lib"))
        Path(context, "Dockerfile").write_text(f"FROM debian:12-slim\n{step}\nCOPY {program.name} /usr/local/bin/\n"
                                               "COPY lib /usr/local/lib/\nRUN ldconfig\n")
        engine.shell(f"docker build -t {name} {context}")


def setUpModule():
    global engine, library
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="conductor-docker-")))
    (folder / "health-synced.cpp").write_text(blocks("README.md", "cpp")[0])
    library = build_plugins(folder, own=[folder / "health-synced.cpp"]) / "health-synced.so"
    make_base(folder / "base")
    engine = Engine(DOCKER, folder)
    unittest.addModuleCleanup(engine.close)
    engine.await_start()
    ip(f"address add {REPLICA}/32 dev lo")
    print(engine.shell("docker version -f 'Docker {{.Server.Version}}'; docker compose version"))
    engine.shell("tar -C base -c . | docker import - debian:12-slim; rm -r base", folder)
    build = blocks("docs/container.md", "text", "Build the image")[0].splitlines()[1]
    engine.shell(build.replace("build/packages", str(PACKAGES)), ROOT)
    # simnode is in no package, so it gets the compiler's libraries here.
    of_compiler = re.findall(r"^CONDUCTOR_LIB(?:STDCXX|GCC_S):\w+=(.*)", (BIN.parent / "CMakeCache.txt").read_text(), re.M)
    build_on_base("simnode", BIN / "simnode", f"RUN apt-get install -y --no-install-recommends {NODE_PACKAGES}", of_compiler)


class Project(SteadyCase):
    """A Compose project with the conductors seq-N and the simulated nodes node-N, whose addresses the test chooses."""

    def setUp(self):
        self.folder = self.work / "project"
        self.folder.mkdir()
        self.ledger = Ledger(self.folder / "published")
        self.addresses = {n: f"10.8.0.1{n}" for n in MEMBERS}
        self.chain = f"--address=0.0.0.0 --cl-port=9545 --el-port=8545 --control-port=7000 --genesis-time={int(time.time()) - 3600}"
        # A simnode has no disk. It gets its blocks again from this node, which outlives the containers.
        Program(self, "replica", BIN / "simnode", *self.chain.split())
        (self.folder / "etc").mkdir()
        (self.folder / "etc/rollup.json").write_text(json.dumps(eventually(lambda: rpc(f"http://{REPLICA}:9545", "optimism_rollupConfig"))))
        self.addCleanup(self.shell, "docker compose down -v -t 0")
        self.addCleanup(self.keep_logs)

    def keep_logs(self):
        self.keep_log("ledger", self.ledger.path)
        for service in self.shell("docker compose config --services").split():
            self.logs[service] = self.shell(f"docker compose logs {service}")

    def shell(self, script, code=0):
        return engine.shell(script.replace("/srv/conductord", str(self.folder)), self.folder, code)

    def node_service(self, n):
        """simnode looks up no names, so socat does that for each call to the conductor."""
        peers = " ".join(f"--peer=http://{address}:7000" for address in (REPLICA, *self.addresses.values()) if address != self.addresses[n])
        script = (f"socat TCP-LISTEN:8547,fork,reuseaddr TCP:seq-{n}:8547 & "
                  f"exec simnode {self.chain} {peers} --conductor=http://127.0.0.1:8547 --name=node-{n} --salt={n} --journal=/published")
        return {"image": "simnode", "init": True, "command": ["sh", "-c", script], "volumes": ["./published:/published"],
                "networks": {"default": {"ipv4_address": self.addresses[n], "aliases": [f"engine-{n}"]}}}

    def write_override(self, conductor):
        services = {f"node-{n}": self.node_service(n) for n in MEMBERS} | {f"seq-{n}": conductor for n in MEMBERS}
        network = {"ipam": {"config": [{"subnet": "10.8.0.0/24", "ip_range": "10.8.0.128/25"}]}}
        (self.folder / "compose.override.yaml").write_text(json.dumps({"services": services, "networks": {"default": network}}))

    def inspect(self, service, field):
        return self.shell(f"docker inspect -f '{field}' $(docker compose ps -aq {service})").strip()

    def address(self, service):
        return self.inspect(service, "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}")

    def sim(self, n, method, *params):
        return rpc(f"http://{self.addresses[n]}:7000", f"sim_{method}", *params)

    def active(self):
        return [n for n in MEMBERS if self.sim(n, "status")["active"]]

    def await_block_from(self, *producers):
        count, names = len(self.ledger.blocks()), [f"node-{n}" for n in producers]
        eventually(lambda: any(block["node"] in names for block in self.ledger.blocks()[count:]))

    def elections_won(self):
        return self.shell("docker compose logs").count("event=leader_gained")

    def block_times(self):
        return [block["unix_ms"] / 1000 for n in MEMBERS for block in self.sim(n, "produced", 0)]

    def lease_s(self):
        return 2

    def assert_one_chain(self):
        self.assertEqual(self.ledger.violations(), [])

    def assert_one_growing_chain(self):
        try:
            self.await_block_from(*MEMBERS)
            self.await_block_from(*MEMBERS)
            eventually(lambda: len(self.active()) == 1)
        finally:
            self.assert_one_chain()


class ShippedFile(Project):
    def setUp(self):
        super().setUp()
        shutil.copy(ROOT / "config/compose.yaml", self.folder)
        (self.folder / ".env").write_text(blocks("docs/container.md", "dotenv")[0])
        self.settings = PATIENT | {"OP_CONDUCTOR_STORAGE_RETAIN_BYTES": "8MiB"}
        self.write_override({"environment": self.settings})
        self.shell(commands("Profile"))
        self.assertIn("Done: the cluster of 3 produces blocks", self.shell(commands("Three members with Compose")))

    def ctl(self, n, line, code=0):
        return self.shell(f"docker compose exec seq-{n} conductorctl {line}", code)

    def await_order(self):
        eventually(lambda: re.search("^OK ", self.ctl(1, "status", None), re.M))
        eventually(lambda: self.shell("docker compose ps").count("(healthy)") == 3)
        self.assert_one_growing_chain()

    def test_failover(self):
        for victim in ("seq", "node"):
            leader, = self.active()
            self.shell(f"docker compose kill {victim}-{leader}")
            self.await_block_from(*(n for n in MEMBERS if n != leader))
            self.shell("docker compose up -d")
            self.await_order()

    def test_rolling_restart(self):
        self.write_override({"environment": self.settings | {"OP_CONDUCTOR_PRIORITY": "1"}})
        began = time.time()
        watch = self.expect_steady(elections=None, gap_s=4)
        self.shell(commands("Rolling restart"))
        watch.end()
        times = sorted(moment for moment in self.block_times() if moment > began)
        print(f"longest gap: {max(b - a for a, b in zip(times, times[1:], strict=False)):.1f} s")
        for n in MEMBERS:
            self.assertIn("OP_CONDUCTOR_PRIORITY=1", self.inspect(f"seq-{n}", "{{.Config.Env}}"))
        self.await_order()

    def callers(self, n):
        """The addresses that have a connection to the RPC ports of node-N."""
        table = self.shell(f"docker compose exec node-{n} ss -Htn state established '( sport = :9545 or sport = :8545 )'")
        return {re.findall(r"[\d.]{7,}", line)[-1] for line in table.splitlines()}

    def test_nodes_are_recreated_and_swap_addresses(self):
        leader, = self.active()
        first, second = (n for n in MEMBERS if n != leader)
        self.shell(f"docker compose rm -sf node-{first} node-{second}")
        self.addresses[first], self.addresses[second] = self.addresses[second], self.addresses[first]
        self.write_override({"environment": self.settings})
        self.shell(f"docker compose up -d node-{first}")
        # The second node has no name now, and its last address leads to the first one. A call that the removal cut off ends after 10 s.
        time.sleep(15)
        self.shell(f"docker compose up -d node-{second}")
        self.await_order()

        def stops():
            return self.sim(first, "status")["cl_calls"].get("admin_stopSequencer", 0)

        earlier = stops()
        transfer = self.ctl(leader, f"transfer --to seq-{first}", None)
        time.sleep(10)
        self.assertEqual({"stops": stops() - earlier} | {n: self.callers(n) for n in MEMBERS},
                         {"stops": 0} | {n: {self.address(f"seq-{n}")} for n in MEMBERS})
        self.assertEqual(self.active(), [first], transfer)
        self.await_order()

    def test_down_and_up_keep_the_chain_and_a_drain(self):
        self.ctl(3, "drain seq-3")
        self.shell("docker compose stop")
        self.assertEqual([self.inspect(f"seq-{n}", "{{.State.ExitCode}}") for n in MEMBERS], ["0"] * 3)
        self.shell("docker compose down; docker compose up -d")
        self.await_block_from(1, 2)
        eventually(lambda: self.inspect("bootstrap", "{{.State.Status}} {{.State.ExitCode}}") == "exited 0")
        self.assertTrue(rpc(f"http://{self.address('seq-3')}:8547", "conductor_paused"))
        self.ctl(3, "undrain seq-3")
        self.await_order()


@unittest.skipUnless(OP_CONDUCTOR.exists(), "CONDUCTOR_PROGRAMS has no op-conductor")
class Migration(Project):
    def write_file(self, images, founding=False):
        def service(n):
            variables = {"RAFT_SERVER_ID": f"seq-{n}", "RAFT_STORAGE_DIR": "/data", "CONSENSUS_ADDR": "0.0.0.0", "CONSENSUS_ADVERTISED": f"seq-{n}:50050",
                         "CONSENSUS_PORT": 50050, "RPC_PORT": 8547, "NODE_RPC": f"http://node-{n}:9545",
                         "EXECUTION_RPC": f"http://engine-{n}:8545", "ROLLUP_CONFIG": "/rollup.json",
                         "HEALTHCHECK_INTERVAL": 1, "HEALTHCHECK_UNSAFE_INTERVAL": 12, "HEALTHCHECK_MIN_PEER_COUNT": 1, "HEALTHCHECK_SAFE_INTERVAL": 1200,
                         "PAUSED": founding, "RAFT_BOOTSTRAP": founding and n == 1}
            return {"image": images[n], "command": "op-conductor", "volumes": [f"seq-{n}:/data", "./etc/rollup.json:/rollup.json:ro"],
                    "depends_on": [f"node-{n}"], "environment": {f"OP_CONDUCTOR_{name}": str(value).lower() for name, value in variables.items()}}
        (self.folder / "compose.yaml").write_text(json.dumps({"services": {f"seq-{n}": service(n) for n in MEMBERS},
                                                              "volumes": {f"seq-{n}": {} for n in MEMBERS}}))

    def call(self, n, method, *params):
        return rpc(f"http://{self.address(f'seq-{n}')}:8547", f"conductor_{method}", *params)

    def form_cluster(self):
        """Takes the steps of op-conductor's runbook."""
        eventually(lambda: self.call(1, "leader"))
        for n in MEMBERS[1:]:
            eventually(lambda n=n: self.call(n, "paused"))
            self.call(1, "addServerAsVoter", f"seq-{n}", f"seq-{n}:50050", 0)
        rpc(f"http://{self.addresses[1]}:9545", "admin_startSequencer", self.sim(1, "status")["head"]["hash"])
        eventually(lambda: all(self.call(n, "sequencerHealthy") for n in MEMBERS) and len(self.ledger.blocks()) > 3)
        for n in MEMBERS:
            self.call(n, "resume")

    def let_lead(self, n):
        def leads():
            for other in set(MEMBERS) - {n}:
                with contextlib.suppress(RpcError):  # from a follower, or while the member's log is behind
                    self.call(other, "transferLeaderToServer", f"seq-{n}", f"seq-{n}:50050")
            return self.call(n, "leader")
        until(lambda: self.call(n, "sequencerHealthy"), 60, (ConnectionError, RpcError))
        eventually(leads)
        self.await_block_from(n)

    def test_there_and_back(self):
        there, back = blocks("docs/migration.md", "text", "Compose")
        build_on_base("op-conductor", OP_CONDUCTOR, "")
        images = dict.fromkeys(MEMBERS, "op-conductor")
        self.write_file(images, founding=True)
        self.write_override({})
        self.shell("docker compose up -d")
        self.form_cluster()

        def follow(lines, n):
            return self.shell(re.sub(r"(?<= )conductor\b", f"seq-{n}", lines))

        for n in reversed(MEMBERS):
            self.write_file(images := images | {n: "conductord"})
            follow(there, n)
            self.let_lead(n)
            self.assertIn("takeover_done", self.shell(f"docker compose logs seq-{n}"))
        for n in reversed(MEMBERS):
            self.assertIn("Done: op-conductor can start", follow(back, n))
            self.write_file(images := images | {n: "op-conductor"})
            self.shell(f"docker compose up -d seq-{n}")
            self.let_lead(n)
        self.assert_one_growing_chain()


class DockerRun(HostsTest):
    """One member for each host. The containers use the host's network, which is the test's."""

    START = commands("Start").strip().removesuffix(" conductord")

    def type(self, host, lines, code=0):
        return engine.shell(re.sub(r"(?<= )conductor(?= )", host.id, lines.replace("/srv/conductord", str(host.folder))), host.folder, code)

    def start(self, host, arguments):
        self.type(host, f"{self.START} {arguments}")
        host.environment, host.wrapper, host.program = engine.environment, ["docker", "logs", "-f"], host.id
        host.start()

    def refusal(self, host, arguments):
        return self.type(host, f"{self.START.replace('-d', '--rm', 1).replace('--restart always', '')} {arguments}", 1)

    def setUp(self):
        for host in self.make_hosts(block_ms=1000, RAFT_STORAGE_DIR="/var/lib/conductord", NETWORK="our-chain").all:
            self.type(host, commands("Volume"))
            (host.folder / "etc/rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
            self.type(host, commands("Profile"))
        self.addCleanup(engine.shell, "docker ps -aq | xargs -r docker rm -fv")

    def test_members_in_the_forms_of_op_conductor_produce_blocks_and_fail_over(self):
        forms = ("--entrypoint op-conductor conductord --priority=1", "conductord op-conductor --priority=1",
                 "--entrypoint sh conductord -c 'exec /usr/local/bin/op-conductor --priority=1'")
        for host, form in zip(self.hosts.all, forms, strict=True):
            self.start(host, form)
            self.assertNotIn("unexpected argument", host.log())
            self.assertRegex(self.type(host, "docker exec conductor ps -o uid,comm 1"), "65532 tini")
        self.type(self.hosts[1], commands("Form the cluster"))
        leader, *others = self.hosts.roles()
        self.assertIn(f"{leader.id} leads", self.type(leader, "docker run --network host --env-file conductord.env conductord conductorctl status"))
        for check in (f"nc -z {leader.ip} {self.hosts.rpc_port}", f"curl -f {leader.url}/livez", f"wget -qO- {leader.url}/livez"):
            self.type(leader, f"docker exec conductor {check}")
        self.assertRegex(self.type(leader, "docker exec conductor conductorctl reload", 1), "kill -HUP 1")
        shutil.copy(library, leader.folder)
        (leader.folder / "synced.toml").write_text(blocks("README.md", "toml")[0])
        self.type(leader, commands("Add a plugin and reload"))
        eventually(lambda: re.search("synced +gate +healthy", self.type(leader, "docker exec conductor conductorctl health", None)))
        engine.shell(f"docker kill {leader.id}")
        self.await_block_from(*others)
        self.assert_one_chain()

    def test_no_arguments_and_bare_flags_start_the_daemon_and_a_typo_does_not(self):
        self.start(self.hosts[1], "conductord")
        self.start(self.hosts[2], "conductord --paused")
        self.assertTrue(self.hosts[2].call("conductor_paused"))
        self.assertIn("conductorclt", self.type(self.hosts[3], "docker run --rm conductord conductorclt status", 127))
        self.assertEqual(engine.shell("docker stop seq-1; docker wait seq-1").split(), ["seq-1", "0"])

    def test_a_volume_of_root_gets_remedies_that_work(self):
        for host in self.hosts.all[:2]:
            self.type(host, "chown 0:0 data")
        refusal = self.refusal(self.hosts[1], "conductord")
        self.assertNotIn("systemctl", refusal)
        self.type(self.hosts[1], re.search(r"uid 65532 .*(chown -R \S+) .*fsGroup: 65532", refusal)[1] + " data")
        self.start(self.hosts[1], "conductord")
        self.start(self.hosts[2], "--user 0 conductord op-conductor")


if __name__ == "__main__":
    unittest.main()
