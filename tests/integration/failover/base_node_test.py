"""Base's node, as simnode plays it, beside conductors that have no setting for it (docs/nodes.md#set-up-bases-node)."""
# ctest: COST 110
import json
import time
import unittest

from rig.harness import fetch, reserve_port, rpc
from rig.hosts import HostsTest, eventually


def calls(host, method):
    return host.sim("status")["cl_calls"].get(method, 0)


class BaseNode(HostsTest):
    def cluster(self, **options):
        hosts = self.make_hosts(node="base", METRICS_PORT=str(reserve_port(self.enterContext)), **options).bootstrap()
        hosts.await_readiness()
        return hosts

    def test_a_long_first_reset_runs_once_while_everyone_keeps_asking(self):
        """One standby restarts with its conductor. The other one comes back with its sequencer active."""
        leader, rebooted, active = self.cluster().roles()
        for host in (rebooted, active):
            host.sim("resetTime", 30_000)
        rebooted.stop()
        rebooted.restart_node()
        rebooted.start()
        active.restart_node(active=True)
        published = len(active.sim("produced", 0))
        self.assertIn("first reset", self.problem(leader, "node_stuck")["text"])

        def resets_have_ended():
            leader.ctl("status", None)
            for host in (rebooted, active):
                fetch(host.url, "/status")
                host.metric("healthy")
                host.call("conductor_callNode", "admin_sequencerActive")
                self.assertEqual(host.sim("status")["resets"], 1)
            time.sleep(0.5)
            return not any(host.sim("status")["resetting"] for host in (rebooted, active))
        eventually(resets_have_ended)
        self.assert_one_growing_chain()
        self.assertEqual((self.hosts.active(), len(active.sim("produced", 0))), ([leader], published))
        leader.ctl(f"transfer --to {rebooted.id}")
        self.await_block_from(rebooted)

    def test_a_short_stall_of_the_leading_conductor_moves_nothing(self):
        hosts = self.cluster(patient=False)
        leader = hosts.leader()
        eventually(lambda: all(host.call("conductor_status")["node"] for host in hosts.all))
        time.sleep(1)  # the next poll of the other members
        self.expect_steady()
        for _ in range(3):
            leader.freeze()
            time.sleep(0.7)
            leader.thaw()
            self.await_block_from(*hosts.all)

    def test_a_stuck_node_is_not_started_and_its_restart_frees_it(self):
        hosts = self.cluster()
        stuck, *others = hosts.roles()
        stuck.sim("stall", True)  # a commit that the kill interrupts may be stored, and its block is no rival
        eventually(lambda: not stuck.sim("status")["committing"])
        stuck.kill()
        stuck.sim("stall", False)
        eventually(lambda: stuck.sim("status")["commits_failed"] > 0)
        self.await_block_from(*others)
        stuck.start()
        self.assertIn(f"Restart base-consensus on {stuck.id}", self.problem(stuck, "offers_rival")["fix"])
        eventually(lambda: stuck.call("conductor_status")["sequencing"] is False)

        # As the only voter it leads, and nobody can take over.
        starts = calls(stuck, "admin_startSequencer")
        for host in others:
            host.sim("stall", True)
        for _ in others:
            leader = eventually(lambda: next((host for host in hosts.all if host.call("conductor_leader")), None))
            voters = [server["id"] for server in leader.call("conductor_status")["servers"] if server["voter"] and server["id"] != stuck.id]
            leader.call("conductor_demoteVoter", min(voters, key=lambda name, leader=leader: name == leader.id), 0)
        eventually(lambda: stuck.call("conductor_leader"))
        self.assert_stays(lambda: calls(stuck, "admin_startSequencer") == starts)
        stuck.restart_node()
        self.await_block_from(stuck)
        self.assert_one_growing_chain()

    def test_nothing_proposes_an_override(self):
        *lost, survivor = self.cluster().roles()
        self.assert_prints(survivor.ctl("status", None), "Nodes: base-consensus")
        self.assert_prints(survivor.ctl("plugin try driver"), "base-consensus; it cannot handle a rejected commit")
        for host in lost:
            host.crash()
        eventually(lambda: "conductorctl recover" in self.problem(survivor, "no_quorum")["fix"])
        self.assertNotIn("override", self.problem(survivor, "no_quorum")["fix"])
        self.assert_prints(survivor.ctl(f"override on {survivor.id} --yes", 1), "refused: base-consensus", "conductorctl recover")
        self.assertFalse(survivor.call("conductor_paused"))

    def test_a_nested_fork_counts(self):
        hosts, tomorrow = self.make_hosts(node="base"), int(time.time()) + 86400
        for host in hosts.all[:2]:
            host.sim("nestedFork", tomorrow)
        rollup = hosts.folder / "rollup.json"
        rollup.write_text(json.dumps(rpc(hosts[1].node_url, "optimism_rollupConfig")))
        hosts[3].set(ROLLUP_CONFIG=str(rollup))
        hosts.bootstrap()
        hosts[3].await_log("forks.azul")
        findings = [row["text"] for row in json.loads(hosts[1].ctl("doctor -o json", 3).stdout)["findings"]]
        self.assertIn(f"forks.azul differs: not set on seq-3; {tomorrow} on seq-1, seq-2", "\n".join(findings))
        hosts[1].ctl(f"profile create ours {rollup} --to {hosts[1].folder}")
        self.assertIn(f"azul = {tomorrow}", (hosts[1].folder / "ours.toml").read_text())


if __name__ == "__main__":
    unittest.main()
