"""Executes the commands of the manual as they are written, each on the host of its prompt.

A line without a prompt must appear in the output of the command above it. Each of three hosts runs a block of `sh`, and a line with the
prompt `member$`. The test plays systemd.
"""
# ctest: COST 200
import json
import re
import shlex
import signal
import subprocess
import textwrap
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import ENVIRONMENT, HostsTest, assignments, eventually, run_tool

PAGES = ("install.md", "cluster.md", "everyday.md", "recovery.md")
RECOVERY = (ROOT / "docs/recovery.md").read_text()
NOT_EXECUTED = ("text", "systemd", "output")


def sections(page):
    """The code blocks of each heading, as (language, text)."""
    parts = re.split(r"^#{2,} (.*)\n", (ROOT / "docs" / page).read_text(), flags=re.M)
    return {title: re.findall(r"```(\w*)\n(.*?)```", body, re.S) for title, body in zip(parts[1::2], parts[2::2])}


class Runbook(HostsTest):
    def follow(self, title):
        """Returns the number of commands."""
        (blocks,) = [sections(page)[title] for page in PAGES if title in sections(page)]
        commands = 0
        for language, text in blocks:
            if language == "ini":
                for host in self.hosts.all:
                    host.configure(text)
            elif language == "toml":
                (self.hosts.folder / "cluster.toml").write_text(self.hosts[1].localize(text))
            elif language == "sh":
                for host in self.hosts.all[:3]:
                    for line in text.splitlines():
                        self.execute(host, line)
            elif language not in NOT_EXECUTED:
                for line in textwrap.dedent(text).strip().splitlines():
                    if line.startswith("member$ "):
                        for host in self.hosts.all[:3]:
                            self.execute(host, line.removeprefix("member$ ").replace("seq-1", host.id))
                    elif prompt := re.fullmatch(r"(?:seq-(\d)|laptop)\$ (.*?)(?: +# exits with (\d))?", line):
                        self.last = self.execute(prompt[1] and self.hosts[int(prompt[1])], prompt[2], int(prompt[3] or 0))
                        commands += 1
                    else:
                        self.assert_prints(self.last, self.hosts[1].localize(line))
        return commands

    def execute(self, host, line, code=0):
        match shlex.split((host or self.hosts[1]).localize(line)):
            case ["conductorctl", *words]:
                return run_tool(shlex.join(words), code, cwd=self.hosts.folder)
            case ["sudo", "conductorctl", *words]:
                if words == ["status"]:  # no operator types faster than a new member runs its first checks
                    eventually(lambda: "Code: check_pending" not in host.ctl("status", None).text)
                return host.ctl(shlex.join(words), code)
            case ["sudo", "systemctl", "start" | "enable", *_, "conductord"]:
                host.start()
            case ["sudo", "systemctl", "stop" | "disable", *_, "conductord"]:
                if host.runs():
                    host.stop()
            case ["sudo", "systemctl", "restart", "conductord"]:
                host.stop()
                host.start()
            case ["sudo", "systemctl", "reload", "conductord"]:
                host.daemon.send_signal(signal.SIGHUP)
                eventually(lambda: "SIGHUP" in host.log())
            case ["sudo", "systemctl", "restart", "op-node"]:
                host.sim("restart", 300)
            case ["systemctl", "status", "conductord"]:
                self.assertIsNone(host.daemon.poll())
            case ["sudo", "rm" | "mv" as program, *words] if Path(words[-1]).is_relative_to(host.folder):
                subprocess.run([program, *words], check=True)
            case ["sudo", "sed", "-i", script, path] if Path(path) == host.env_file:
                subprocess.run(["sed", "-i", script, path], check=True)
                host.variables = assignments(host.env_file.read_text())
            case _:
                self.fail(f"the test cannot execute: {line}")
        return None

    def install(self):
        self.follow("Configure")
        self.follow("Start")
        self.follow("Bootstrap")

    def status(self, host):
        return json.loads(host.ctl("status -o json", None).stdout)

    def test_every_section_with_commands_is_followed(self):
        # Of the blocks of text, tests/packaging installs the packages, and own_chain_test.py creates a profile.
        # samples_test.py compares the blocks of output, and tests/packaging/chains_test.py follows "Several chains" under systemd.
        written = {title for page in PAGES for title, blocks in sections(page).items()
                   if any(language not in NOT_EXECUTED for language, _ in blocks)}
        self.assertEqual(written - {"Add a chain", "Drain a host", "Give an instance its own user", "Remove a chain"}, set(re.findall(r'self\.follow\("([^"]+)"\)', Path(__file__).read_text())))

    def test_the_table_of_emergencies_leads_to_sections_that_put_their_conditions_first(self):
        table, *parts = re.split(r"^## (.*)\n", RECOVERY.split("\n## What to back up")[0], flags=re.M)
        order = r"\s*\*\*Use this if.*\*\*Do not use it if.*\n\*\*You (can )?lose.*\n1\. .*\n\*\*It has worked when"
        for title, body in zip(parts[::2], parts[1::2], strict=True):
            self.assertIn(f"(#{title.lower().replace(' ', '-')})", table)
            self.assertTrue(re.match(order, body.split("\n### ")[0], re.S), title)
        problems = (ROOT / "docs/troubleshooting.md").read_text().split("\n## Problems")[1].split("\n## ")[0]
        for code in re.findall(r"`([a-z_]+)`", table):
            self.assertIn(f"`{code}`", problems)

    def test_three_empty_hosts_become_a_cluster_that_survives_the_death_of_each(self):
        hosts = self.make_hosts()
        self.follow("Configure")
        self.follow("Start")
        self.follow("From a file")
        self.follow("From a file")
        self.assert_prints(self.last, "Nothing to do")
        for host in hosts.all:
            host.ctl(f"transfer --to {host.id}")
            host.crash()
            self.assert_one_growing_chain()
            self.assert_prints(host.ctl("status", 3), f"{host.id} does not respond", f"member replace {host.id}")
            host.start()
            host.ctl("undrain")

    def test_members_change_while_blocks_flow(self):
        hosts = self.make_hosts(5, PAUSED="true")
        hosts[1].set(RAFT_BOOTSTRAP="true")
        self.install()
        self.follow("Add a member")
        self.assertFalse(hosts[4].call("conductor_paused"))
        self.follow("Demote, promote and remove a member")
        remove, add = re.findall(r"`(sudo conductorctl member \w+ seq-2.*?)`", RECOVERY)
        self.execute(hosts[1], remove)
        self.follow("A member has lost its data")
        self.execute(hosts[1], add)
        self.follow("Replace a member")
        self.assertEqual(sorted(hosts[5].ctl("members --ids").stdout.split()), ["seq-2", "seq-3", "seq-5"])
        self.assert_one_growing_chain()

    def test_everyday_commands_and_a_rolling_restart_without_a_failover(self):
        hosts = self.make_hosts(RPC_ENABLE_ADMIN="true")
        self.install()
        self.follow("Look at the cluster")
        self.follow("Move the running sequencer")
        before = self.status(hosts[1])
        self.assertEqual(before["leader"], "seq-1")
        steady = self.expect_steady(elections=2)
        self.follow("Rolling restart")
        # Two transfers, from seq-1 to seq-2 and back, and no other election.
        self.assertEqual(self.status(hosts[1])["members"][0]["term"], before["members"][0]["term"] + 2)
        steady.end()
        self.follow("Pause and resume")
        self.follow("Control the sequencer by hand")
        self.follow("Reload")
        self.assert_one_growing_chain()

    def lose_the_majority(self, count):
        hosts = self.make_hosts(count).bootstrap()
        hosts[1].sim("stall", True)  # a block in flight is the page's separate case
        eventually(lambda: all(m["head"] == m["storedHead"] for m in self.status(hosts[3])["members"]))
        hosts[2].crash()
        hosts[1].crash()
        hosts[1].sim("stall", False)
        eventually(lambda: hosts[3].ctl("status", None).returncode == 4)
        return hosts

    def test_after_an_override_status_advises_a_restart_of_op_node(self):
        hosts = self.lose_the_majority(3)
        hosts[3].ctl("override on")
        hosts[1].start()
        hosts[2].start()
        hosts.await_contact()
        advice = "Restart op-node on seq-3 first"
        for done in (hosts[3].ctl("override off"), hosts[1].ctl("status", 3), hosts[1].ctl("transfer --to seq-3", 1),
                     hosts[1].ctl("drain", 1)):
            self.assert_prints(done, advice, "conductorctl undrain seq-3")
            self.assertNotIn("conductorctl resume", done.text)
        self.assert_prints(hosts[3].ctl("resume --dry-run"), advice)
        self.execute(hosts[3], "sudo systemctl restart op-node")
        hosts[3].ctl("undrain")
        self.assert_prints(hosts[3].ctl("pause"), "conductorctl resume seq-3")

    def test_after_an_expired_override_recover_advises_a_restart_of_op_node(self):
        survivor = self.lose_the_majority(3)[3]
        survivor.ctl("override on")
        survivor.ctl("override on --for 2s")
        eventually(lambda: not survivor.call("conductor_leaderOverridden") and not any(survivor.folder.rglob("override")))
        survivor.stop()
        done = survivor.ctl("recover --i-fenced-the-others")
        self.assert_prints(done, "restart the node", "conductorctl undrain")
        self.assertNotIn("override off", done.text)

    def test_the_disaster_drill_takes_five_commands(self):
        hosts = self.lose_the_majority(3)
        self.assert_prints(hosts[3].ctl("status", 4), "1 of 3 voters", "conductorctl override on seq-3", "conductorctl recover")
        self.assert_prints(hosts[3].ctl("transfer", 4), "no leader")
        commands = self.follow("A majority is down")
        self.assert_prints(hosts[3].ctl("resume", 1), "override off seq-3")
        self.assert_one_growing_chain()
        hosts[1].start()
        hosts[2].start()
        hosts.await_contact()
        commands += self.follow("When the others are back")
        self.assertLessEqual(commands, 5)
        hosts[3].ctl("status")
        self.assert_one_growing_chain()

    def test_one_survivor_recovers_without_losing_a_block(self):
        hosts = self.lose_the_majority(5)
        newest = hosts.published()[-1]
        self.assert_prints(hosts[3].ctl("recover --i-fenced-the-others", 1), "systemctl stop conductord")
        hosts[3].stop()
        hosts[2].start()
        self.assert_prints(hosts[3].ctl("recover --i-fenced-the-others --force", 1), f"still respond: seq-2 at {hosts[2].raft}")
        hosts[2].crash()
        self.assert_prints(hosts[3].ctl("recover", 1), hosts[1].raft, hosts[2].raft, "--i-fenced-the-others")
        plan = self.assert_shape("recover", hosts[3].ctl("recover -n -o json"))
        self.assertEqual(plan["head"]["hash"], newest["hash"])
        self.follow("A majority is permanently lost")
        self.assert_one_growing_chain()
        self.follow("Grow the cluster again")
        hosts[3].crash()
        self.assert_one_growing_chain()

    def assert_ok(self):
        eventually(lambda: self.hosts[1].ctl("status", None).returncode == 0)
        self.assert_one_growing_chain()

    def test_a_member_and_then_a_majority_lose_their_data(self):
        hosts = self.make_hosts().bootstrap()
        hosts[2].set(RAFT_BOOTSTRAP="true")
        self.follow("A member has lost its data")
        self.assertNotIn("BOOTSTRAP", hosts[2].env_file.read_text())
        self.assert_ok()
        for host in hosts.all[:2]:
            host.crash()
        for host in hosts.all[:2]:
            host.wipe()
            host.start()
        self.problem(hosts[3], "vote_held")
        self.follow("A majority has lost its data")
        self.assertNotIn("JOIN", hosts[1].env_file.read_text())
        self.assert_ok()
        hosts[3].crash()
        self.assert_one_growing_chain()

    def test_the_last_copy_of_the_log_is_damaged(self):
        hosts = self.lose_the_majority(3)
        for host in hosts.all[:2]:
            host.wipe()
            host.start()
        hosts[3].stop()
        (hosts[3].data / "vote").write_bytes(b"?" * 8192)
        hosts[3].start(refused=True)
        self.assert_prints(hosts[3].ctl("recover --i-fenced-the-others --force", 1), str(hosts[3].data / "vote"))
        self.follow("Every member has lost its data")
        self.assert_ok()

    def fork_in_a_partition(self):
        hosts = self.make_hosts(network=True).bootstrap()
        hosts.cut(hosts[3])
        eventually(lambda: "gets new blocks" in hosts[3].ctl("status", None).text)
        self.follow("A partition")
        hosts.cut_gossip(hosts[3])
        hosts.ledger.accept_risk("i-fenced-the-others")
        hosts[3].ctl("override on --i-fenced-the-others")
        hosts.heal()
        eventually(lambda: self.status(hosts[3])["leader"] == "seq-1")
        # A member judges its node by its own log, which may catch up seconds after the first heartbeat.
        stored = hosts[1].call("conductor_status")["storedHead"]["number"]
        eventually(lambda: hosts[3].call("conductor_status")["storedHead"]["number"] >= stored)
        return hosts

    def assert_repaired(self):
        self.hosts.ledger.end_risk()
        eventually(lambda: self.hosts[1].ctl("status", None).returncode == 0)
        self.hosts.leader().crash()
        self.assert_one_growing_chain()

    def test_a_fork_is_repaired_in_favour_of_the_replicated_branch(self):
        hosts = self.fork_in_a_partition()
        self.follow("Keep the replicated branch")
        hosts[3].restart_node(lost=1000)
        hosts[3].ctl("undrain seq-3")
        self.assert_repaired()

    def test_a_fork_is_repaired_in_favour_of_the_other_branch(self):
        hosts = self.fork_in_a_partition()
        self.follow("Keep the other branch")
        self.assertEqual(hosts.active(), [hosts[3]])
        for host in hosts.all[:2]:
            host.restart_node(lost=1000)
            host.sim("peers", [hosts[3].control_url])
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        hosts.connect_nodes()
        self.assert_repaired()

    def test_a_leader_that_does_not_start_is_unblocked(self):
        hosts = self.make_hosts(RPC_ENABLE_ADMIN="true", HEALTHCHECK_UNSAFE_INTERVAL="7200")
        for host in hosts.all:
            host.start()
        hosts[1].ctl("bootstrap --standby")
        self.assert_prints(hosts[1].ctl("bootstrap --standby"), "Nothing to do")
        self.assert_prints(hosts[1].ctl("status", 3), "All members are paused", "conductorctl resume --all")
        hosts[3].crash()
        eventually(lambda: hosts[1].call("conductor_peers")[1]["paused"] is None)
        self.assert_prints(hosts[1].ctl("resume seq-1 --wait 1s", 1), "gave up after 1s", "seq-1 does not sequence")
        self.assertEqual(hosts.published(), [])
        self.follow("It waits for other voters")
        self.assert_one_growing_chain()

        hosts[3].start()
        hosts[1].ctl("pause --all")
        hosts[1].ctl("sequencer stop")
        for host in hosts.all:
            host.sim("sync", False)
        hosts[1].sim("fork", 2, 1)
        self.assert_prints(hosts[1].ctl("reset-head", 1), "would be discarded")
        self.follow("Unsafe head mismatch")
        leader = self.status(hosts[1])["members"][0]
        self.assertEqual(leader["storedHead"], leader["head"])


if __name__ == "__main__":
    unittest.main()
