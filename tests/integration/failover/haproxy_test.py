"""config/haproxy.cfg follows the leader through a transfer and a failover. `./dev chain` sends real transactions through it."""
import signal
import unittest

from rig.case import Program
from rig.harness import ROOT, rpc, until
from rig.hosts import HostsTest


class Haproxy(HostsTest):
    def engine_behind_proxy(self):
        def calls():
            return {host: host.sim("status")["el_calls"].get("eth_syncing", 0) for host in self.hosts.all if host.runs()}
        before = calls()
        rpc(self.url, "eth_syncing")
        return [host for host, count in calls().items() if count > before[host]]

    def await_route_to_leader(self):
        until(lambda: self.engine_behind_proxy() == [self.hosts.leader()])
        until(lambda: rpc(f"http://{self.hosts.subnet}10:{self.hosts.rpc_port}", "conductor_leader"))

    def test_both_ports_follow_the_leader_and_an_engine_responds_without_one(self):
        hosts = self.make_hosts().bootstrap()
        self.url = f"http://127.0.0.1:{self.port()}"
        text = hosts[1].localize((ROOT / "config/haproxy.cfg").read_text())
        for address, url in {f"{hosts.subnet}10": self.url, **{host.ip: host.engine_url for host in hosts.all}}.items():
            text = text.replace(f"{address}:8545", url.removeprefix("http://"))
        (self.work / "haproxy.cfg").write_text(text)
        Program(self, "haproxy", "/usr/sbin/haproxy", "-db", "-f", self.work / "haproxy.cfg")
        self.await_route_to_leader()
        hosts[1].ctl("transfer")
        self.await_route_to_leader()
        leader, *others = hosts.roles()
        leader.node.send_signal(signal.SIGSTOP)
        leader.kill()
        self.await_route_to_leader()
        for host in others:
            host.kill()
        until(lambda: rpc(self.url, "eth_chainId"))
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
