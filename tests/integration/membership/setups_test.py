"""The cluster behaves as well with the README's settings, and with RPC ports that the members cannot guess or reach."""
# ctest: COST 60
import json
import socket
import unittest

from rig.harness import ROOT, fetch, reserve_port, response
from rig.hosts import HostsTest, assignments, eventually
from rig.raft_port import place_of, text

SECOND_BLOCK = assignments((ROOT / "packaging/etc/conductord.env").read_text().split("# ---- ")[2])


def knows_all(host):
    return all(row["health"] for row in host.call("conductor_peers"))


class WithoutPeersRpc(HostsTest):
    def with_different_ports(self, **variables):
        hosts = self.make_hosts(PEERS_RPC="", **variables)
        for host in hosts.all:
            port = reserve_port(self.enterContext)
            host.url = f"http://{host.ip}:{port}"
            host.set(RPC_PORT=str(port))
            host.sim("conductor", host.url)
            host.start()
        hosts[1].ctl(f"bootstrap --cluster {hosts.cluster_file()}")
        eventually(lambda: all(map(knows_all, hosts.all)))
        return hosts

    def test_the_tool_and_the_page_find_the_cluster_from_one_member(self):
        hosts = self.with_different_ports()
        eventually(lambda: hosts[2].ctl("status", None).returncode == 0)
        members = json.loads(hosts[2].ctl("status -o json").stdout)["members"]
        self.assertEqual([member["rpc"] for member in members], [host.url for host in hosts.all])
        self.assertIn("The cluster is healthy", fetch(hosts[3].url, "/status"))
        self.assertNotIn("cannot reach", hosts[2].ctl("doctor", None).text)

    def test_leadership_does_not_visit_a_dead_node(self):
        hosts = self.with_different_ports()
        for host in hosts.all:
            host.sim("peerCount", 1)
        hosts[2].node.kill()
        eventually(lambda: all(host.call("conductor_peers")[place]["continues"] == "cannot" for host, place in ((hosts[1], 0), (hosts[3], 1))))
        self.expect_steady(elections=3)
        for leader, successor in ((hosts[1], hosts[3]), (hosts[3], hosts[1])):
            leader.call("conductor_transferLeader")
            self.await_block_from(successor)
        hosts[1].node.kill()
        self.await_block_from(hosts[3])
        self.assertNotIn("elected", [event["kind"] for event in hosts[2].call("conductor_status")["events"]])

    def test_an_emptied_member_elects_no_candidate_that_lacks_blocks(self):
        hosts = self.with_different_ports()
        hosts[3].sim("lag", True)
        hosts[3].kill()
        for _ in range(3):
            self.await_block_from(hosts[1])
        hosts[1].crash()
        hosts[2].kill()
        hosts[2].wipe()
        hosts[2].start()
        hosts[3].start()

        def has_led():  # such a leader may hand over at once, so the present role says too little
            return "elected" in [event["kind"] for event in hosts[3].call("conductor_status")["events"]]

        eventually(lambda: hosts[2].call("conductor_status")["voteHeld"] or has_led())
        self.assertFalse(has_led())
        hosts[1].start()
        self.assert_one_growing_chain()

    def test_only_a_member_gets_a_report(self):
        hosts = self.with_different_ports()

        def answer(sender, mark):
            with socket.create_connection(place_of(hosts[1]), 10) as connection:
                connection.sendall(b"\x01\x84" + text("Addr") + text("elsewhere:1") + text("Candidate") + text(mark) + text("ID") + text(sender)
                                   + text("ProtocolVersion") + b"\xcd\x03\xe9")
                return connection.recv(65536)
        own = "conductord/" + hosts[1].call("conductor_status")["clusterId"]
        self.assertIn(b'"rpcAddress"', answer("seq-2", own))
        self.assertIn(b"operation not supported", answer("stranger", own))
        self.assertIn(b"operation not supported", answer("seq-2", own[:-1] + ("1" if own[-1] == "0" else "0")))

    def test_a_member_whose_rpc_port_is_on_loopback_is_known_and_not_taken_for_dead(self):
        hosts = self.make_hosts(network=True).bootstrap()
        hosts[3].stop()
        hosts[3].set(RPC_ADDR="127.0.0.1")
        hosts[3].start()
        # `status` can pass on a report from before the restart, which expires a moment later.
        eventually(lambda: all(host.call("conductor_status").get("loopbackPeers") == ["seq-3"] for host in hosts.all[:2]))
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        self.assert_prints(hosts[1].ctl("drain seq-3", 1), "needs its RPC port")
        eventually(lambda: knows_all(hosts[1]))
        self.assert_stays(lambda: knows_all(hosts[1]))


class RaftOnLoopback(HostsTest):
    """op-conductor's runbook does not set consensus.addr."""

    def start_on_loopback(self, host, advertises=False):
        del host.variables["OP_CONDUCTOR_CONSENSUS_ADDR"]
        host.set(CONSENSUS_ADVERTISED=host.raft if advertises else "")
        host.start()

    def correct(self, host):
        host.stop()
        host.set(CONSENSUS_ADDR=host.ip, CONSENSUS_ADVERTISED=host.raft)
        host.start()

    def found(self):
        self.hosts[1].call("conductor_bootstrap")
        self.hosts.leader().call("conductor_resume")

    def assert_names_the_option(self, host, *commands):
        for command in commands:
            done = self.hosts.laptop.ctl(command, None)
            printed = " ".join(done.text.split())
            self.assertNotEqual(done.returncode, 0, printed)
            self.assertIn(f"On {host.id}, set consensus.addr", printed, command)
            self.assertNotRegex(printed, r"member replace|firewall|member add \S+ 127")

    def test_the_advice_leads_from_the_defaults_to_a_sound_cluster(self):
        hosts = self.make_hosts(network=True)
        first, second, _ = hosts.all
        for host in hosts.all:
            self.start_on_loopback(host)
        self.assert_names_the_option(first, "bootstrap", f"bootstrap {hosts.cluster_file()}", "status")
        self.found()
        loopback = f"127.0.0.1:{hosts.raft_port}"
        self.assert_names_the_option(second, "status", "doctor", "bootstrap", f"member add seq-2 {second.raft}", f"member add seq-2 {loopback}",
                                     f"member replace seq-1 seq-2 {loopback}")
        refusal = response(first.url, "conductor_addServerAsVoter", second.id, second.raft, 0)
        self.assertRegex(refusal["error"]["message"], "connection refused; .*consensus.addr")

        for host in hosts.all[1:]:
            self.correct(host)
        self.assert_names_the_option(first, f"member add seq-2 {second.raft}")
        self.assertIn("consensus.addr", response(first.url, "conductor_addServerAsNonvoter", second.id, second.raft, 0)["warning"])
        self.assert_names_the_option(first, "status", "doctor")
        self.correct(first)
        hosts.leader()
        self.assertEqual(self.problem(first, "wrong_address")["fix"], f"conductorctl member add seq-1 {first.raft}")
        first.ctl(f"member add seq-1 {first.raft}")
        self.assert_prints(first.ctl("bootstrap"), "seq-2 is a nonvoter", "member promote seq-2")  # an operator has added it as one
        first.ctl("member promote seq-2")
        eventually(lambda: first.ctl("status", None).returncode == 0)
        self.assert_one_growing_chain()

    def test_an_advertised_address_does_not_open_the_port(self):
        first, second, third = self.make_hosts(network=True).all
        second.start()
        for host in first, third:
            self.start_on_loopback(host, advertises=True)
        self.problem(first, "wrong_address")
        self.assert_names_the_option(first, "bootstrap")
        self.found()
        self.assert_names_the_option(first, f"member add seq-2 {second.raft}")
        self.assertIn("consensus.addr", response(first.url, "conductor_addServerAsNonvoter", second.id, second.raft, 0)["warning"])
        self.assert_names_the_option(first, "status", "doctor")
        self.assert_names_the_option(third, "status", f"member add seq-3 {third.raft}")

    def test_one_machine_needs_neither_option(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.set(CONSENSUS_PORT=str(reserve_port(self.enterContext)))
            self.start_on_loopback(host)
        hosts[1].ctl("bootstrap")
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        self.assert_one_growing_chain()


class ReadmeSteps(HostsTest):
    def first_block_only(self, **variables):
        hosts = self.make_hosts(block_ms=2000, NETWORK="op-mainnet", **variables)
        for host in hosts.all:
            host.variables = {name: value for name, value in host.variables.items() if name not in SECOND_BLOCK}
            host.set()
        return hosts

    def test_a_slow_block_causes_no_election(self):
        hosts = self.first_block_only().bootstrap(borrowed_name=True)
        leader = hosts.leader()
        self.await_block_from(leader)
        self.expect_steady()
        for host in hosts.all:
            host.sim("buildTime", 6000)
        self.await_block_from(leader)
        self.assertNotIn(", transferring leadership", leader.log())
        for host in hosts.all:
            host.sim("buildTime", 0)

    def test_only_the_operator_sets_a_block_timeout(self):
        hosts = self.first_block_only()
        hosts[2].set(CONTROL_BLOCK_TIMEOUT="9s")
        for host, timeout in ((hosts[1], "0s"), (hosts[2], "9s")):
            host.start()
            self.assertEqual(host.call("conductor_status")["settings"]["control.block-timeout"], timeout)


if __name__ == "__main__":
    unittest.main()
