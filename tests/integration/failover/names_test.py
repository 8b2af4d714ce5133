"""Members that know each other by name, with a name server that fails."""
import time
import unittest

from rig.hosts import HostsTest, eventually, run_tool


class Names(HostsTest):
    def named_hosts(self):
        """Only the Raft addresses are names, so no status request looks them up."""
        hosts = self.make_hosts()
        self.servers = [host.preload("name_server", "CONDUCTOR_NAME_SERVER") for host in hosts.all]
        for number, host in enumerate(hosts.all, 1):
            host.set(CONSENSUS_ADVERTISED=f"{number}.test:{hosts.raft_port}")
        self.name_server(hosts.subnet)
        return hosts

    def name_server(self, state):
        for server in self.servers:
            server.write_text(state)

    def fail_over_with(self, state):
        hosts = self.named_hosts().bootstrap()
        eventually(lambda: all(host.call("conductor_status")["blockTimeMs"] for host in hosts.all))
        self.name_server(state)
        time.sleep(4)  # every member has tried each name again
        leader, *others = hosts.roles()
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    def test_a_failover_needs_no_name_server(self):
        self.fail_over_with("down")

    def test_a_failover_does_not_wait_for_a_slow_one(self):
        self.fail_over_with("slow")

    def test_a_member_votes_before_its_own_name_resolves(self):
        hosts = self.named_hosts().bootstrap()
        hosts[3].stop()
        self.servers[2].write_text("down")
        hosts[3].start()
        self.assertIn("event=own_name_unresolved", hosts[3].log())
        eventually(lambda: hosts[3].call("conductor_status")["notReady"] == "")
        hosts[1].crash()
        self.await_block_from(hosts[2])

    def test_the_tool_says_that_it_ignores_a_proxy(self):
        hosts = self.make_hosts(1)
        proxy = {"HTTPS_PROXY": f"http://{hosts.subnet}9:{hosts.rpc_port}"}
        self.assert_prints(run_tool(f"status --rpc {hosts[1].url}", 1, proxy), "HTTPS_PROXY is ignored")
        self.assertNotIn("ignored", run_tool(f"status --rpc {hosts[1].url}", 1).text)


if __name__ == "__main__":
    unittest.main()
