"""`conductor_peerStatus` and `conductor_status` keep every key and meaning that the fixture has.

With `--record` and the last release in CONDUCTOR_PRODUCT_BIN, this script writes the fixture.
"""
import json
import sys
import time
import unittest

from rig.harness import ROOT
from rig.hosts import HostsTest, eventually

FIXTURE = ROOT / "tests/released/0.14/answers.json"
RECORDS = "--record" in sys.argv
AS_RECORDED = {"RAFT_HEARTBEAT_TIMEOUT": "5s", "RAFT_ELECTION_TIMEOUT": "5s", "RAFT_LEASE_TIMEOUT": "5s"}  # the answers name the lease
# Only the type of these is compared.
VARYING = {"version", "unixMs", "term", "address", "servers", "membershipVersion", "clusterId", "healthReason", "checks", "pause", "head",
           "storedHead", "contains", "watchedMs", "settings", "events", "contacts", "successors", "overrideSinceMs", "blockTimeMs",
           "headAgeMs", "storedHeadAgeMs", "nodeSeenMs", "freeBytes", "configuredPeers", "genesis", "nodeChain", "chain", "clocksBehindMs",
           "peersLackedGossipMs"}
ADDED = {"unheardMs", "failingGates", "failingMs", "hasPeers"}  # since that release


def answers(host):
    return {method: {key: type(value).__name__ if key in VARYING else value for key, value in host.call(method).items() if key not in ADDED}
            for method in ("conductor_peerStatus", "conductor_status")}


class Answers(HostsTest):
    maxDiff = None

    def compare(self, state, host):
        recorded = json.loads(FIXTURE.read_text()) if FIXTURE.exists() else {}
        if RECORDS:
            time.sleep(8)
            recorded[state] = answers(host)
            FIXTURE.write_text("{\n" + ",\n".join(f'"{name}": {json.dumps(value)}' for name, value in recorded.items()) + "\n}\n")
            return
        deadline = time.monotonic() + 30
        while (found := answers(host)) != recorded[state] and time.monotonic() < deadline:
            time.sleep(0.2)
        self.assertEqual(found, recorded[state], state)

    def test_in_each_state(self):
        hosts = self.make_hosts(HEALTHCHECK_UNSAFE_INTERVAL="7200", **AS_RECORDED)
        hosts[1].set(PRIORITY="7")
        hosts[3].become_witness()
        hosts.bootstrap()
        leader, standby, witness = hosts.all
        leader.sim("peerCount", 1)
        for state, host in (("leader", leader), ("standby", standby), ("witness", witness)):
            self.compare(state, host)
        standby.call("conductor_pause")
        self.compare("paused", standby)
        standby.call("conductor_resume")
        standby.sim("peerCount", 0)
        self.compare("unhealthy", standby)
        standby.sim("peerCount", None)
        standby.stop()
        standby.set(COMPAT="go")
        standby.start()
        self.compare("compat=go", standby)
        standby.sim("fork", 2, 2)
        self.compare("forked under compat=go", standby)
        standby.stop()
        standby.set(COMPAT="none")
        standby.start()
        self.compare("forked", standby)
        standby.node.kill()
        eventually(lambda: not standby.call("conductor_sequencerHealthy"))
        self.compare("node down", standby)
        standby.call("conductor_overrideLeader", True)
        self.compare("overridden", standby)


if __name__ == "__main__":
    unittest.main(argv=[word for word in sys.argv if word != "--record"])
