"""Runs the calls of docs/rpc.md in a shell, as they are written, and compares the page's methods with the daemon's."""
import re
import subprocess
import unittest

from rig.harness import ROOT, fetch, reserve_port
from rig.hosts import ENVIRONMENT, HostsTest, eventually

PAGE = (ROOT / "docs/rpc.md").read_text()


def section(title):
    return PAGE.split(f"\n## {title}\n")[1].split("\n## ")[0]


def response_pattern(shown):
    return re.escape(shown).replace("…", ".*?").replace("HASH", "(?P<hash>0x[0-9a-f]{64})")


class RpcPage(HostsTest):
    def setUp(self):
        super().setUp()
        self.procedures = dict(re.findall(r"^### ([^\n]+)\n.*?```console\n(.*?)```", section("Runbook"), re.M | re.S))
        self.hash = ""

    def follow(self, title, tasks=None, **urls):
        """`tasks` has a function for each comment, which is a step that no call can take. `urls` become shell variables."""
        tasks = dict(tasks or {})
        lines = iter(self.hosts[1].localize(self.procedures.pop(title)).splitlines())
        for line in lines:
            if line.startswith("# "):
                tasks.pop(line[2:])()
            else:
                self.execute(line.removeprefix("$ ").replace("HASH", self.hash), next(lines), urls)
        self.assertEqual(list(tasks), [], "the page lacks these steps")
        self.assert_one_growing_chain()

    def execute(self, command, shown, urls):
        definitions = self.hosts[1].localize(re.findall(r"```sh\n(.*?)```", section("Make a call"), re.S)[0])
        responses = []

        def attempt():
            done = subprocess.run(["sh", "-uc", definitions + command], env=ENVIRONMENT | urls, capture_output=True, text=True,
                                  timeout=60, check=False)
            responses.append((done.stdout + done.stderr).strip())
            return re.fullmatch(response_pattern(shown), responses[-1])

        try:
            found = eventually(attempt) if command.endswith("# wait") else attempt()
        except AssertionError:
            found = None
        self.assertTrue(found, f"\n{command}\nthe page shows: {shown}\nthe response:   {responses[-1]}")
        self.hash = found.groupdict().get("hash", self.hash)

    def redeploy(self, host):
        host.stop()
        host.restart_node()
        host.start()

    def lose_the_majority(self):
        """Leaves seq-3 with a stopped node that has the newest block, as the page requires."""
        hosts = self.hosts
        for host in hosts.all:
            host.sim("stall", True)

        def all_have_one_head():
            reports = [host.call("conductor_status") for host in hosts.all]
            return all(report["head"] == report["storedHead"] == reports[0]["head"] for report in reports)

        eventually(all_have_one_head)
        hosts[1].crash()
        hosts[2].crash()
        eventually(lambda: not hosts[3].call("conductor_status")["leaderId"] and not hosts.active())
        for host in hosts.all:
            host.sim("stall", False)

    def bring_the_others_back(self):
        *others, survivor = self.hosts.all
        for host in others:
            host.start()
        self.hosts.await_contact()
        number = survivor.sim("status")["head"]["number"]
        eventually(lambda: all(host.sim("status")["head"]["number"] >= number for host in others))

    def restart_the_survivors_node(self):
        """A restart can take long, so the chain must not wait for it."""
        *others, survivor = self.hosts.all
        self.await_block_from(*others)
        survivor.restart_node()

    def test_the_runbook_leaves_one_growing_chain(self):
        hosts = self.make_hosts(PAUSED="true")
        hosts[1].set(RAFT_BOOTSTRAP="true")
        self.follow("Bootstrap", {"Start the three conductors.": lambda: [host.start() for host in hosts.all],
                                  "Set OP_CONDUCTOR_RAFT_BOOTSTRAP=false on seq-1.": lambda: hosts[1].set(RAFT_BOOTSTRAP="false")})
        hosts.await_readiness()

        leader = hosts.leader()
        self.follow("Redeploy", {"Restart the member's node and its conductor.": lambda: self.redeploy(leader)}, MEMBER=leader.url)
        hosts.await_readiness()

        self.lose_the_majority()
        self.follow("Disaster", NODE3=hosts[3].node_url)
        self.follow("After the disaster", {"Start seq-1 and seq-2, and let their nodes catch up.": self.bring_the_others_back,
                                           "Restart op-node on seq-3.": self.restart_the_survivors_node}, NODE3=hosts[3].node_url)
        self.assertEqual(list(self.procedures), [], "the test does not follow these procedures")
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        self.assert_one_growing_chain()

    def test_each_method_of_the_daemon_has_one_row(self):
        port = reserve_port(self.enterContext)
        host = self.make_hosts(1, RPC_ENABLE_ADMIN="true", METRICS_ENABLED="true", METRICS_PORT=str(port))[1]
        host.start()
        # The counter of each method exists before its first call.
        served = set(re.findall(r'rpc_server_requests_total{method="(\w+_\w+)"', fetch(f"http://{host.ip}:{port}", "/metrics")))
        first_cells = " ".join(re.findall(r"^\| ([^|]+) \|", section("Methods"), re.M))
        self.assertIn("conductor_leader", served)
        self.assertCountEqual(re.findall(r"`(\w+_\w+)`", first_cells), served)


if __name__ == "__main__":
    unittest.main()
