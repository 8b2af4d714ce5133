"""From a rollup.json to a running cluster, without a limit that the user has typed."""
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import ROOT, rpc
from hosts import ENVIRONMENT, run_tool
from plugin_hosts import PluginHostsTest

ROLLUP = {"genesis": {"l1": {"hash": "0x" + "1" * 64, "number": 7}, "l2": {"hash": "0x" + "aB" * 32, "number": 0}, "l2_time": 1790000000,
                      "system_config": {"gasLimit": 30000000}},
          "block_time": 2, "l1_chain_id": 1, "l2_chain_id": 424242, "canyon_time": 0, "jovian_time": None, "next_fork_time": 1800000000,
          "launch_time": "soon", "vendor": {"block_time": "9"}}
COMMAND = re.search(r"```text\nsudo conductorctl (profile create .*)\n```", (ROOT / "docs/cluster.md").read_text())[1]
UNSAFE = "healthcheck.unsafe-interval"


class OwnChain(PluginHostsTest):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "networks.d/our-chain.toml"
        self.tables = f'plugins.profiles = [{{ plugin = "io.conductord.profile-files", options = {{ directory = "{self.file.parent}" }} }}]\n'

    def create(self, rollup, code=0, more="", name="our-chain"):
        (self.folder / "rollup.json").write_text(json.dumps(rollup, indent=2))
        return run_tool(f"{COMMAND.replace('our-chain', name)} --to networks.d {more}", code, cwd=self.folder)

    def shown(self, profile, name="our-chain"):
        self.file.parent.mkdir(exist_ok=True)
        self.file.with_stem(name).write_text(profile)
        (self.folder / "conductord.toml").write_text(self.tables)
        return json.loads(run_tool(f"profile show {name} -o json", env={"OP_CONDUCTOR_CONFIG": str(self.folder / "conductord.toml")}).stdout)

    def without_limits(self, hosts):
        for host in hosts.all:
            self.use_first_block_only(host)
        return hosts

    def test_a_cluster_runs_with_the_profile_of_its_node(self):
        hosts = self.without_limits(self.prepare(3, self.tables, block_ms=1000, NETWORK="our-chain"))
        run_tool(f"profile create Our-Chain {hosts[1].node_url} --to {self.file.parent}")
        hosts.bootstrap()
        self.assert_one_growing_chain()
        self.assertRegex(hosts[1].ctl("config").stdout, rf'{UNSAFE} +all +profile +8  \(from the block time 1s of profile "our-chain"\)')
        self.assertNotIn("network_mismatch", hosts[1].log())

    def test_rollup_config_alone_gives_the_limits_that_are_not_set(self):
        hosts = self.without_limits(self.prepare(1, block_ms=2000, PEERS_RPC="", ROLLUP_CONFIG=str(self.folder / "rollup.json")))
        host = hosts[1]
        (self.folder / "rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        host.set(HEALTHCHECK_INTERVAL="3")
        host.start()
        options = host.call("conductor_config")["options"]
        self.assertEqual(options[UNSAFE], {"value": "12", "from": "profile", "derivedFrom": "the block time 2s of rollup.config"})
        self.assertEqual(options["healthcheck.interval"], {"value": "3", "from": "variable"})

    def test_a_file_gives_its_facts_and_unknown_keys_do_no_harm(self):
        self.addCleanup(os.umask, os.umask(0o077))
        wanted = {"facts.block_time_s": "2", "facts.chain_id": "424242", "facts.forks.canyon": "0", "facts.forks.nextfork": "1800000000",
                  "facts.genesis_l1_number": "7", "facts.genesis_l2_hash": "0x" + "ab" * 32, "facts.genesis_l2_number": "0",
                  "facts.genesis_l2_time": "1790000000", "facts.l1_chain_id": "1", "policy.healthcheck.interval": "1",
                  "policy.healthcheck.min-peer-count": "1", f"policy.{UNSAFE}": "12"}
        for rollup in (ROLLUP, {"jsonrpc": "2.0", "id": 1, "result": ROLLUP}):
            self.assertEqual(json.loads(self.create(rollup, more="-o json").stdout)["profile"], wanted)
        self.assertEqual([path.stat().st_mode & 0o777 for path in (self.file, self.file.parent)], [0o644, 0o755])

    def test_a_wrong_file_is_named_with_its_key_and_line(self):
        for change, error in (({"block_time": "2s"}, "rollup.json:16:17: block_time must be"), ({"block_time": 0}, "16:17: block_time must be above 0"),
                              ({"canyon_time": -1}, "19:18: canyon_time must be"), ({"l2_chain_id": None}, "it has no l2_chain_id"),
                              ({"genesis": {"l2": {"hash": "0x12"}}}, "4:15: genesis.l2.hash must be 0x and 64")):
            self.assert_prints(self.create(ROLLUP | change, 1), error)
        self.assert_prints(self.create(ROLLUP, 1, name="op-mainnet"), "facts cannot be overridden")
        self.assert_prints(self.create(ROLLUP, 2, name="../up"), "only letters")
        self.assertFalse(self.file.parent.exists())

    def test_nothing_is_overwritten_unasked(self):
        self.create(ROLLUP)
        edited = self.file.read_text() + "[policy]\nhealthcheck.interval = 2\n"
        self.file.write_text(edited)
        self.assert_prints(self.create(ROLLUP, 1), "--force")
        self.assertEqual(self.file.read_text(), edited)
        self.create(ROLLUP, more="--force")
        self.assertNotIn("healthcheck", self.file.read_text())

    def test_facts_are_enough_in_either_spelling(self):
        for block_time, limit in (("0.2", "12"), ("1", "8"), ("1.1", "9"), ("12", "52")):
            shown = self.shown(f"[facts]\nl2_chain_id = 5\nblock_time = {block_time}\nfjord_time = 9\nlaunch_time = 3\n")
            self.assertEqual([shown[key] for key in ("facts.chain_id", "facts.forks.fjord", "facts.launch_time", f"policy.{UNSAFE}")],
                             ["5", "9", "3", limit])

    def test_base_has_fast_blocks_also_beside_a_file_that_says_2_s(self):
        shown = self.shown("[facts]\nblock_time_s = 2\n", "base-mainnet")
        self.assertEqual((shown["facts.block_time_s"], shown[f"policy.{UNSAFE}"]), ("0.2", "12"))

    def test_the_flags_of_base_are_accepted_unless_they_name_etcd(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        for implementation, code, text in (("hashicorp", 0, "option has no effect"), ("etcd", 1, "cannot join members that use etcd")):
            done = subprocess.run([host.program, "--check-config", f"--raft.implementation={implementation}", "--raft.log-store-no-sync"],
                                  env=ENVIRONMENT | host.variables, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual((done.returncode, text in done.stdout), (code, True), done.stdout)


if __name__ == "__main__":
    unittest.main()
