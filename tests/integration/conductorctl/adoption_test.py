"""A chain that runs on a sequencer without a conductor: the commands of docs/adoption.md, and what is refused beside it."""
# ctest: COST 200
import json
import re
import shlex
import subprocess
import threading
import time
import unittest

from rig.harness import rpc
from rig.hosts import ENVIRONMENT, HostsTest, eventually
from runbook_test import sections


def head(host):
    return host.sim("status")["head"]


def drop_conductor(host):
    """An overridden node asks no conductor, as one that has none."""
    host.sim("conductor", "")
    rpc(host.node_url, "admin_overrideLeader")


def start_alone(host):
    drop_conductor(host)
    rpc(host.node_url, "admin_startSequencer", head(host)["hash"])


class AdoptionTest(HostsTest):
    def running_chain(self, old=4, **options):
        """No conductor runs yet. The members are the first three hosts."""
        hosts = self.make_hosts(max(old, 3), **options)
        self.old, self.members = hosts[old], hosts.all[:3]
        start_alone(self.old)
        eventually(lambda: all(head(host)["number"] > 0 for host in self.members))
        return hosts

    def start_conductors(self):
        for host in self.hosts.all[:3]:
            host.start()

    def stop_old(self):
        rpc(self.old.node_url, "admin_stopSequencer")

    def assert_refused(self, lines, *parts):
        """The commands run at once, because each one watches for seconds."""
        def state():
            reports = [host.call("conductor_status") for host in self.hosts.all if host.runs()]
            return self.hosts.active(), [(report["paused"], report["overridden"], len(report["servers"])) for report in reports]
        before = state()
        tools = [self.hosts[1].launch_tool(f"{line} --wait 10s", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                 for line in lines]
        for line, tool in zip(lines, tools, strict=True):
            tool.text = f"{line}\n{tool.communicate(timeout=100)[0]}"
            self.assert_prints(tool, "refused", *parts)
            self.assertEqual(tool.returncode, 1)
        self.assertEqual(state(), before)


class Page(AdoptionTest):
    last_hash = "HASH"

    def follow(self, title, blocks=slice(None)):
        """A line without a prompt must appear in the output of the command above it."""
        for text in [text for language, text in sections("adoption.md")[title] if language == "console"][blocks]:
            for name, line, code, expected in re.findall(r"^(\S+)\$ (.*?)(?: +# exits with (\d))?\n([^$\n]*\n)?", text, re.M):
                host = self.old if name == "old" else self.hosts[int(name[-1])]
                output = self.execute(host, line.replace("HASH", self.last_hash), int(code or 0))
                if "admin_stopSequencer" in line:
                    self.last_hash = json.loads(output)["result"]
                self.assertIn(expected.strip().replace("HASH", self.last_hash), output)

    def execute(self, host, line, code):
        def shell():
            command = line.removeprefix("sudo ").replace("localhost:9545", host.node_url)
            return subprocess.run(["sh", "-c", command], env=ENVIRONMENT | host.tool_variables, capture_output=True,
                                  text=True, timeout=60, check=False).stdout
        match shlex.split(line):
            case ["curl", *_] if "admin_sequencerActive" in line:
                return eventually(lambda: '"result"' in (answer := shell()) and answer)
            case ["curl", *_]:
                return shell()
            case ["sudo", "conductorctl", *_, "|", "grep", "-o", _]:
                return eventually(shell)
            case ["sudo", "conductorctl", *words]:
                if words == ["status"]:  # an operator needs longer to type it than the chain for a block
                    eventually(lambda: host.call("conductor_status")["receivesBlocks"])
                return host.ctl(shlex.join(words), code).text
            case ["sudo", "systemctl", "enable", "--now", "conductord"]:
                host.start()
            case ["sudo", "systemctl", "disable", "--now", "conductord"]:
                host.stop()
            case ["sudo", "systemctl", "restart", "op-node"]:
                if host in self.members:
                    host.sim("conductor", host.url)
                host.sim("restart", 300)
            case _:
                self.fail(f"the test cannot execute: {line}")
        return ""

    def go_back(self):
        self.follow("Roll back", slice(1))
        drop_conductor(self.old)
        eventually(lambda: head(self.old)["hash"] == self.last_hash)
        self.follow("Roll back", slice(1, None))
        self.assert_one_growing_chain()
        self.assertEqual(self.hosts.active(), [self.old])

    def test_every_section_with_commands_is_followed(self):
        self.assertEqual([title for title, blocks in sections("adoption.md").items() if blocks],
                         ["Three new hosts take over", "The sequencer becomes the first member", "Roll back"])

    def test_three_new_hosts_take_over_and_give_the_chain_back(self):
        hosts = self.running_chain()
        self.follow("Three new hosts take over")
        self.assertEqual(hosts.active(), [hosts.leader()])
        self.go_back()

    def test_the_sequencer_becomes_the_first_member_and_leaves_again(self):
        hosts = self.running_chain(old=1)
        self.follow("The sequencer becomes the first member")
        self.assertEqual(hosts.active(), [self.old])
        hosts[1].ctl("transfer")
        self.go_back()


class Refusals(AdoptionTest):
    def test_no_command_starts_beside_the_old_sequencer(self):
        hosts = self.running_chain(block_ms=200)
        self.start_conductors()
        self.assert_refused(["bootstrap", "bootstrap --dry-run", "override on seq-1"], "gets new blocks", "bootstrap --standby")
        hosts[1].ctl("bootstrap --standby")
        hosts.cut_gossip(hosts.all[:2])  # only the node of seq-3 shows the old sequencer now
        self.assert_refused(["sequencer start", "sequencer move seq-3", "resume --all", "resume seq-2", "undrain seq-3"],
                            "seq-3 gets new blocks", "Stop the sequencer outside")
        self.assert_one_growing_chain()

    def test_a_stored_head_does_not_hide_the_old_sequencer(self):
        hosts = self.make_hosts(4).bootstrap()
        hosts[1].ctl("pause --all")
        hosts[1].ctl("sequencer stop")
        eventually(lambda: head(hosts[4]) == head(hosts[1]))
        start_alone(hosts[4])
        eventually(lambda: hosts[1].call("conductor_status")["receivesBlocks"])
        self.assert_refused(["sequencer start", "sequencer move seq-2", "resume --all"], "gets new blocks")
        self.assert_one_growing_chain()

    def test_new_conductors_wait_for_the_next_block_of_a_slow_chain(self):
        self.running_chain(block_ms=12_000)
        self.start_conductors()
        self.assert_refused(["bootstrap"], "gets new blocks")

    def test_a_member_that_sequences_does_not_explain_the_blocks_of_another_branch(self):
        hosts = self.running_chain()
        hosts.cut_gossip(hosts[1])
        hosts[1].sim("lag", True)
        start_alone(hosts[1])
        # Until both sequencers have built a block, all nodes are on one branch.
        common = head(hosts[1])["number"]
        eventually(lambda: all(head(host)["number"] > common for host in self.members))
        self.start_conductors()
        self.assert_refused(["bootstrap"], "gets new blocks")

    def test_nodes_that_sync_from_peers_or_from_l1_are_told_to_wait(self):
        self.running_chain()
        for host in self.members:
            host.sim("skew", 3000, 3000)
        self.start_conductors()
        self.assert_refused(["bootstrap"], "still syncing", "Wait until")
        self.stop_old()
        eventually(lambda: all(head(host) == head(self.old) for host in self.members))
        for host in self.members:
            host.sim("behindL1", True)
            host.sim("derive", head(host)["number"], 3)
        self.assert_refused(["bootstrap"], "still syncing", "Wait until")

    def test_status_advises_no_rewind_while_two_sequencers_run(self):
        hosts = self.running_chain()
        self.start_conductors()
        hosts[1].ctl("bootstrap --standby")
        hosts.cut_gossip(hosts[1])
        eventually(lambda: min(head(hosts[2])["number"], head(hosts[3])["number"]) > head(hosts[1])["number"] + 2)
        hosts[1].ctl("sequencer start --force")
        eventually(lambda: all(host.call("conductor_status")["branch"] == "forked" for host in self.members[1:]))
        status = hosts[1].ctl("status", 3)
        self.assertNotIn("rewind", status.text)
        self.assert_prints(status, "two sequencers may run")
        self.stop_old()
        eventually(lambda: self.problem(hosts[1], "forked")["advice"]["action"] == "resync_node")


class LookAlikes(AdoptionTest):
    def test_the_last_blocks_of_a_stopped_sequencer_are_awaited(self):
        hosts = self.running_chain()
        self.start_conductors()
        for host in self.members:
            host.sim("gossipDelay", 1500)
        eventually(lambda: head(self.old)["number"] > head(hosts[1])["number"] + 3)
        self.stop_old()
        hosts[1].ctl("bootstrap")
        self.assert_one_growing_chain()

    def test_a_member_that_is_the_running_sequencer_founds_the_cluster(self):
        hosts = self.running_chain(old=2)
        self.start_conductors()
        self.assert_prints(hosts[1].ctl("bootstrap --dry-run"), "create the cluster on seq-2")

    def test_blocks_that_are_derived_in_a_halt_prevent_no_start(self):
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("pause --all")
        hosts[1].ctl("sequencer stop")
        eventually(lambda: head(hosts[1]) == head(hosts[2]) == head(hosts[3]))
        ended = threading.Event()

        def derive():
            while not ended.is_set():
                for host in hosts.all:
                    host.sim("derive", head(host)["number"], 1)
                time.sleep(0.5)
        deriving = threading.Thread(target=derive)
        deriving.start()
        try:
            hosts[1].ctl("sequencer start --dry-run")
            for host in hosts.all[1:]:
                host.kill()
            eventually(lambda: not hosts[1].call("conductor_status")["leaderId"])
            hosts[1].ctl("override on --dry-run")
        finally:
            ended.set()
            deriving.join()


if __name__ == "__main__":
    unittest.main()
