"""Joins each sentence that we write to the advice that core/tools/cluster_view/sentences.cpp derives from it.

Released versions of conductorctl search for the same words. A test that fails here has found a rewording that changes their advice.
The sentence about L1 takes minutes, so the test of the plugin health-op-node joins it.
"""
# ctest: COST 40
import unittest

from rig.certificates import Authority
from rig.doubles import serve
from rig.harness import local, post
from rig.hosts import eventually, run_tool
from rig.locked import LockedTest


class Sentences(LockedTest):
    def test_an_old_safe_head_points_to_the_batcher_and_is_no_halt(self):
        hosts = self.make_hosts(block_ms=3000, HEALTHCHECK_SAFE_ENABLED="true").bootstrap()
        for host in hosts.all:
            host.sim("skew", 0, 1800)
        self.assertIn("check op-batcher", self.problem(hosts[1], "unhealthy")["fix"])

    def test_a_member_that_waits_for_its_node(self):
        hosts = self.make_hosts()
        hosts[3].sim("fault", "cl", {"method": "*", "kind": "nonsense", "status": 503, "times": 0})
        for host in hosts.all:
            host.start()
        self.assert_prints(hosts[1].ctl("bootstrap --wait 3s", 1), "seq-3 is starting: it waits for its node")
        hosts[3].sim("clearFaults")
        hosts[3].sim("conductorEnabled", False)
        eventually(lambda: "OP_NODE_CONDUCTOR_ENABLED" in hosts[1].ctl("bootstrap --dry-run", None).text)

    def test_transfers_that_fail(self):
        hosts = self.make_hosts().bootstrap()

        def transfer_first(request):
            if request["method"] == "conductor_transferLeaderToServer":
                hosts[1].ctl("transfer --to seq-3")
            return post(hosts[1].url, request)
        self.assert_prints(run_tool(f"-c {hosts.cluster_file(urls={1: serve(self, transfer_first)})} transfer --to seq-2", 1), "came first")
        for line in ("pause seq-2", "transfer --to seq-2 --force --wait 1s"):  # a paused target declines once
            self.assertNotIn("not eligible", hosts[1].ctl(line, None).text)

        hosts[1].sim("conductor", local(self.port()))
        hosts[1].ctl("resume --all")
        eventually(lambda: hosts[1].ctl("transfer --to seq-1 --wait 3s", None) and "failed to start" in hosts[1].ctl("log").text)
        self.assert_prints(hosts[1].ctl("doctor", None), "OP_NODE_CONDUCTOR_RPC")

    def test_certificates_and_secrets(self):
        host = self.prepare(1)[1]
        self.modes(host, "require", "off")
        (host.folder / "member.key").chmod(0o644)
        host.start()
        self.doctor("locks seq-1 .*Every user on the host", absent=[".*chmod o="])
        remote = f"members --rpc {host.url.replace('http', 'https')} --cert "
        other = Authority(self.work, "other")
        stranger = other.client("operator")
        self.assert_prints(run_tool(remote + str(other.cert), 1), "current CA with --cert")
        self.assert_prints(run_tool(f"{remote}{self.authority.cert} --client-cert {stranger.cert} --client-key {stranger.key}", 1),
                           "Give --client-cert a current certificate")
        self.install(host, self.authority.member(host.id, ["elsewhere.example.org"]))
        self.reload(host)
        self.assert_prints(run_tool(remote + str(self.authority.cert), 1), "Use a host name or address")


if __name__ == "__main__":
    unittest.main()
