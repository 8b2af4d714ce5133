"""From a rollup.json to a running cluster, without a limit that the user has typed."""
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import ROOT, rpc
from rig.hosts import ENVIRONMENT, run_tool
from rig.namespaces import require
from rig.plugin_hosts import PluginHostsTest
from rig.rpc_proxy import RpcProxy

ROLLUP = {"genesis": {"l1": {"hash": "0x" + "1" * 64, "number": 7}, "l2": {"hash": "0x" + "aB" * 32, "number": 0}, "l2_time": 1790000000,
                      "system_config": {"gasLimit": 30000000}},
          "block_time": 2, "l1_chain_id": 1, "l2_chain_id": 424242, "canyon_time": 0, "jovian_time": None, "next_fork_time": 1800000000,
          "launch_time": "soon", "vendor": {"block_time": "9"}}
COMMAND = re.search(r"```text\nsudo conductorctl (profile create .*)\n```", (ROOT / "docs/networks.md").read_text())[1]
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

    def test_the_file_of_the_manual_makes_a_built_in_network_stricter(self):
        policy = re.search(r"```toml\n(# \S+/op-mainnet.toml\n.*?)```", (ROOT / "docs/networks.md").read_text(), re.S)[1]
        before, after = self.shown("", "op-mainnet"), self.shown(policy, "op-mainnet")
        self.assertEqual(before[f"policy.{UNSAFE}"], "12")
        self.assertEqual(after, before | {f"policy.{UNSAFE}": "8", "policy.healthcheck.min-peer-count": "2"})

    def test_rollup_config_alone_gives_the_limits_that_are_not_set(self):
        hosts = self.without_limits(self.prepare(1, block_ms=2000, PEERS_RPC="", ROLLUP_CONFIG=str(self.folder / "rollup.json")))
        host = hosts[1]
        (self.folder / "rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
        host.set(HEALTHCHECK_INTERVAL="3")
        host.start()
        options = host.call("conductor_config")["options"]
        self.assertEqual(options[UNSAFE], {"value": "12", "from": "profile", "derivedFrom": "the block time 2s of rollup.config"})
        self.assertEqual(options["healthcheck.interval"], {"value": "3", "from": "variable"})

    def assert_corrected_facts_wait_for_a_restart(self, host, write):
        write(5)
        host.start()
        for chain_id, pending in ((901, ["facts.chain_id"]), (5, [])):
            write(chain_id)
            self.reload(host, "")
            self.assertEqual(host.call("conductor_status").get("restartPending", []), pending)

    def test_corrected_facts_of_a_profile_wait_for_a_restart(self):
        host = self.prepare(1, PEERS_RPC="", NETWORK="our-chain")[1]
        profile = self.folder / "conductord/networks.d/our-chain.toml"
        profile.parent.mkdir(parents=True)
        host.wrapper = [*require("--mount"), "sh", "-c", 'mount --bind "$0" /usr/share && exec "$1"', self.folder]
        self.assert_corrected_facts_wait_for_a_restart(host, lambda chain_id: profile.write_text(f"[facts]\nchain_id = {chain_id}\n"))

    def test_corrected_facts_of_rollup_config_wait_for_a_restart(self):
        file = self.folder / "rollup.json"
        host = self.prepare(1, PEERS_RPC="", ROLLUP_CONFIG=str(file))[1]
        self.assert_corrected_facts_wait_for_a_restart(host, lambda chain_id: file.write_text(json.dumps(ROLLUP | {"l2_chain_id": chain_id})))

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

    def check_config(self, host, *flags, **variables):
        done = subprocess.run([host.program, "--check-config", *flags], env=ENVIRONMENT | host.variables | variables,
                              capture_output=True, text=True, timeout=60, check=False)
        return done.returncode, done.stdout

    def test_a_source_that_is_not_quite_the_file_gets_its_cause(self):
        host = self.without_limits(self.prepare(1, PEERS_RPC="", ROLLUP_CONFIG=str(self.folder / "source")))[1]
        for text, cause in ((json.dumps({"config": {"chainId": 10}, "alloc": {}}), "genesis.json"), ("<!DOCTYPE html>", "web page"),
                            ('name = "Ink"\nchain_id = 57073\n', "it is TOML"), ('{"jsonrpc":"2.0","error":{"message":"no"}}', "with an error")):
            (self.folder / "source").write_text(text)
            self.assert_prints(run_tool("profile create ours source --to networks.d", 1, cwd=self.folder), cause)
            self.assertIn(cause, self.check_config(host)[1])
        (self.folder / "source").write_text(json.dumps({"jsonrpc": "2.0", "result": ROLLUP}))
        self.assertIn("whole RPC response", self.check_config(host)[1])
        self.assert_prints(run_tool("profile create ours http://127.0.0.1:1/chains/rollup.json?raw=1", 1), "Download the file")
        self.assert_prints(self.create(ROLLUP | {f"fork{n:040}_time": n for n in range(6000)}, 1), "256 KiB")
        self.assertFalse(self.file.parent.exists())

    def test_the_name_that_kona_gives_for_the_id_is_left_out(self):
        self.assert_prints(self.create(ROLLUP | {"l2_chain_id": "ink"}), "as kona-node writes it")
        self.assertNotIn("\nchain_id", self.file.read_text())

    def test_another_time_of_a_fork_only_warns_and_names_the_file(self):
        host = self.prepare(1, self.tables, PEERS_RPC="", NETWORK="op-mainnet")[1]
        self.assertEqual(self.shown("[facts.forks]\nfjord = 1900000000\n", "op-mainnet")["facts.forks.fjord"], "1900000000")
        code, output = self.check_config(host)
        self.assertEqual(code, 0, output)
        self.assertRegex(output, re.escape(str(self.file.with_stem("op-mainnet"))) + " says that forks.fjord is 1900000000.*event=fork_time_differs")

    def test_all_times_up_to_genesis_are_equal(self):
        hosts = self.prepare(3, self.tables, NETWORK="our-chain")
        self.shown("[facts]\nchain_id = 901\nforks.canyon = 1600000000\n")
        self.assertIn("and match our-chain", hosts.bootstrap()[1].ctl("doctor", None).text)
        self.shown("[facts.forks]\ncanyon = 1600000000\n", "ink-sepolia")
        code, output = self.check_config(hosts[1], "--network=ink-sepolia")
        self.assertEqual((code, "fork_time_differs" in output), (0, False), output)

    def test_a_number_that_toml_cannot_hold_gives_a_profile(self):
        for never in 2**63, 2**64 - 1:
            done = self.create(ROLLUP | {"jovian_time": never, "seq_window_size": never})
            self.assertIn(f"jovian = {2**63 - 1}\n", self.file.read_text())
            self.assert_prints(done, f"seq_window_l1_blocks is {never}, which a profile cannot hold")
        self.assert_prints(self.create(ROLLUP | {"jovian_time": 2**64}, 1), "jovian_time must be at most")

    def test_a_fork_that_never_comes_is_not_scheduled(self):
        hosts = self.prepare(3, self.tables, ROLLUP_CONFIG=str(self.folder / "rollup.json"))
        rollup = rpc(hosts[1].node_url, "optimism_rollupConfig")
        self.shown(f"[facts]\nchain_id = 901\nforks.interop = {2**63 - 1}\n")
        hosts[3].set(NETWORK="our-chain", ROLLUP_CONFIG="")
        (self.folder / "rollup.json").write_text(json.dumps(rollup | {"interop_time": 2**64 - 1}))
        for host, never in ((hosts[2], 2**63), (hosts[3], 2**64 - 1)):
            node = RpcProxy(self, host.node_url, optimism_rollupConfig={"result": rollup | {"interop_time": never}})
            host.set(NODE_RPC=node.url)

        def network_findings():
            return [row["text"] for row in json.loads(hosts[1].ctl("doctor -o json", None).stdout)["findings"] if row["check"] == "network"]
        hosts.bootstrap()
        self.assertEqual(network_findings(), [f"node and engine are on chain 901 and match {name}" for name in ("rollup.config", "rollup.config", "our-chain")])

        hosts[3].stop()
        node.replies["optimism_rollupConfig"]["result"]["interop_time"] = 4000000000
        hosts[3].start()
        self.assertRegex("\n".join(network_findings()), r"(?s)seq-3 does not match our-chain.*The nodes differ in forks\.interop")

    def test_any_override_of_a_fork_is_accepted(self):
        host = self.prepare(1, "override.limb = 5\n", PEERS_RPC="")[1]
        code, output = self.check_config(host, "--override.arsia", "7", "--override.keep-gas", "--override.skadi=8", OP_CONDUCTOR_OVERRIDE_NEXT_FORK="9")
        self.assertEqual((code, re.findall(r"fork=(\w+)", output)), (0, ["arsia", "keepgas", "limb", "nextfork", "skadi"]), output)
        code, output = self.check_config(host, "--override.arsia=soon")
        self.assertEqual((code, "-override.arsia: expected a time" in output), (1, True), output)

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
