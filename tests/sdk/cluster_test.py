"""Three conductors beside nodes that have none of op-node's methods, with a third party's plugin of each kind.

The driver is the only way to such a node. Each step is judged at the nodes, and fails if a node got any other call.
"""
# ctest: LABELS cluster COST 70
import json
import shutil
import tempfile
import unittest

from lab_node import LabNode
from rig.hosts import HostsTest, eventually
from rig.outside import build_plugins

DEVNET_CHAIN = 424242  # sdk/examples/devnet.cpp
# Against the order of the ids, which the bundled strategies follow.
SUCCESSORS = {"seq-1": ["seq-3", "seq-2"], "seq-3": ["seq-2", "seq-1"], "seq-2": ["seq-1", "seq-3"]}
# The checks take the names of the default ones, and so replace them.
CONFIGURATION = """
network.profile = "example-devnet"
plugins = {{ directories = ["{plugins}"], trust = "user", profiles = ["org.example.devnet"] }}
driver = {{ plugin = "org.example.lab-driver" }}
transfer = {{ plugin = "org.example.preferred", options = {{ order = {successors} }} }}
health = [
  {{ name = "op-node-sync", plugin = "org.example.lab-check", options = {{ part = "engine" }} }},
  {{ name = "op-node-peers", plugin = "org.example.lab-check", options = {{ part = "radio" }} }},
]
"""


def active(member):
    return member.lab.sim("status")["active"]


def height(member):
    return member.lab.lab_block()["height"]


class ForeignNodes(HostsTest):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.built = build_plugins(folder, ["devnet.cpp", "preferred.cpp"], ["lab_driver.cpp", "lab_check.cpp"])

    def setUp(self):
        plugins = shutil.copytree(self.built, self.work / "plugins")
        self.members = self.make_hosts().all
        for member in self.members:
            member.lab = LabNode(self, member, DEVNET_CHAIN)
            file = self.work / f"{member.id}.toml"
            file.write_text(CONFIGURATION.format(plugins=plugins, successors=json.dumps(SUCCESSORS[member.id])))
            member.set(CONFIG=str(file), NODE_RPC=member.lab.url, EXECUTION_RPC=member.lab.url)
            member.tool_variables["OP_CONDUCTOR_CONFIG"] = str(file)
            for limit in ("INTERVAL", "UNSAFE_INTERVAL", "MIN_PEER_COUNT"):  # required, so the profile must supply them
                del member.variables[f"OP_CONDUCTOR_HEALTHCHECK_{limit}"]
            member.set()

    def ctl(self, member, line, codes=(0,)):
        done = member.ctl(line, None)
        self.assertIn(done.returncode, codes, f"conductorctl {line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def assert_sequences_alone(self, member):
        """The member adds blocks, no other node is active, and the ledger finds one chain."""
        count = len(member.lab.sim("produced", 0))
        eventually(lambda: len(member.lab.sim("produced", 0)) > count + 1)
        self.assertEqual([other.id for other in self.members if active(other)], [member.id])
        self.assert_one_chain()

    def break_and_repair(self, leader, part, successor):
        eventually(lambda: all(peer["health"] == "healthy" and not peer["paused"] for peer in leader.call("conductor_peers")))
        leader.lab.vitals[part] = False
        eventually(lambda: not active(leader))
        self.assert_sequences_alone(successor)
        self.assertIn(f"the {part} of the lab node is broken", self.ctl(leader, f"health {leader.id}", range(5)))
        leader.lab.vitals[part] = True

    def bootstrap(self, first, _second, _third):
        for member in self.members:
            member.start()
        self.ctl(first, "bootstrap")
        self.assert_sequences_alone(first)

    def compare_the_chain_with_the_profile(self, first, second, third):
        second.lab.chain = 7
        eventually(lambda: "event=network_mismatch" in second.log())
        self.assertRegex(second.log(), rf"{DEVNET_CHAIN}.*event=network_mismatch")
        for member in (first, third):
            self.assertTrue(member.lab.calls["lab_chain"])
            self.assertNotIn("event=network_", member.log())
        self.assertIn(str(DEVNET_CHAIN), self.ctl(first, "doctor", range(5)))
        # It has the blocks of the Raft log, so it does not stay foreign.
        eventually(lambda: second.call("conductor_status")["nodeChain"]["chainId"] == "7" and second.call("conductor_status")["chainProven"])
        self.assertFalse(second.call("conductor_status")["foreignNode"])
        second.lab.chain = DEVNET_CHAIN
        eventually(lambda: second.call("conductor_status")["nodeChain"]["chainId"] != "7" and second.call("conductor_status")["chainProven"])

    def report_heads(self, first, _second, _third):
        reached = height(first)
        eventually(lambda: all((peer["head"] or {}).get("number", 0) >= reached for peer in first.call("conductor_peers")))

    def fail_over(self, first, second, third):
        self.break_and_repair(first, "engine", third)
        self.break_and_repair(third, "radio", second)

    def repair_a_lagging_node(self, first, second, _third):
        first.lab.sim("sync", False)
        first.lab.sim("lag", True)
        imported = first.lab.calls["lab_import"]
        eventually(lambda: height(second) >= height(first) + 2)
        self.ctl(second, "transfer --to seq-1 --force")
        self.assert_sequences_alone(first)
        self.assertGreaterEqual(first.lab.calls["lab_import"], imported + 2)
        first.lab.sim("clearFaults")

    def move_the_sequencer_by_hand(self, first, second, _third):
        self.ctl(first, "pause --all")
        self.ctl(first, "sequencer stop")
        self.assertFalse(any(map(active, self.members)))
        self.ctl(first, "sequencer start")
        self.assert_sequences_alone(first)
        self.ctl(first, "sequencer move seq-2")
        self.assert_sequences_alone(second)
        self.ctl(first, "resume --all")

    def override_until_it_expires(self, first, second, survivor):
        for member in (first, second):
            member.kill()
            member.lab.sim("restart", 0)
        self.ctl(survivor, "override on --for 1h")
        self.assert_sequences_alone(survivor)
        self.ctl(survivor, "override on --for 8s")  # the command must end within that time
        eventually(lambda: not survivor.call("conductor_leaderOverridden"))
        self.assertFalse(active(survivor))

    def override_until_the_others_return(self, first, second, survivor):
        self.ctl(survivor, "override on")
        self.assert_sequences_alone(survivor)
        first.start()
        second.start()
        self.hosts.await_contact()
        self.ctl(survivor, "override off seq-3")
        survivor.lab.sim("restart", 0)
        self.ctl(survivor, "undrain seq-3")
        self.assert_sequences_alone(eventually(lambda: next(filter(active, self.members), None)))
        # The blocks of the override are in no log, so the new leader had to read one back from its node.
        self.assertTrue(any(member.lab.calls["lab_export"] for member in self.members))

    def test_the_cluster_is_operated_through_the_plugins_alone(self):
        for step in (self.bootstrap, self.compare_the_chain_with_the_profile, self.report_heads, self.fail_over,
                     self.repair_a_lagging_node, self.move_the_sequencer_by_hand, self.override_until_it_expires,
                     self.override_until_the_others_return):
            try:
                step(*self.members)
                for member in self.members:
                    self.assertEqual(member.lab.foreign, [], f"calls past the driver of {member.id}")
            except Exception as error:
                for member in self.members:
                    error.add_note(f"{step.__name__}: {member.id}: foreign calls {set(member.lab.foreign)}\n{member.log()[-2500:]}")
                raise


if __name__ == "__main__":
    unittest.main()
