"""Failover and override with each node of docs/nodes.md, as simnode plays it, and with each driver that suits it."""
import unittest

from rig.hosts import HostsTest, eventually


class Nodes(HostsTest):
    def running(self, node, driver):
        hosts = self.make_hosts(node=node)
        config = hosts.folder / "conductord.toml"
        config.write_text(f'[driver]\nname = "node"\nplugin = "io.conductord.{driver}"\n')
        for host in hosts.all:
            host.set(CONFIG=str(config))
        return hosts.bootstrap()

    def quiet_crash(self, host):
        """A Rust node whose commit fails publishes that block, or clings to it."""
        host.sim("stall", True)
        eventually(lambda: not host.sim("status")["committing"])
        host.crash()
        host.sim("stall", False)

    def fail_over(self, node, driver):
        hosts = self.running(node, driver)
        self.assert_prints(hosts[1].ctl("doctor", None), "node and engine are on chain 901")
        hosts[1].sim("stall", True)
        self.await_block_from(hosts[2], hosts[3])
        hosts[1].sim("stall", False)
        second = hosts.leader()
        self.quiet_crash(second)
        self.await_block_from(*(host for host in hosts.all if host is not second))
        self.assert_one_growing_chain()
        return second, *(host for host in hosts.all if host is not second)

    def override(self, lost, *others):
        survivor, = self.hosts.active()
        second, = (host for host in others if host is not survivor)
        survivor.sim("stall", True)
        eventually(lambda: not survivor.sim("status")["committing"])
        second.kill()
        eventually(lambda: not self.hosts.active())
        survivor.sim("stall", False)
        survivor.ctl(f"override on {survivor.id}")
        self.await_block_from(survivor)
        for host in (lost, second):
            host.start()
        eventually(lambda: lost.call("conductor_leaderWithID")["id"])
        survivor.ctl(f"override off {survivor.id}")
        self.assert_one_growing_chain()

    def test_kona_that_ignores_the_hash(self):
        self.override(*self.fail_over("kona", "kona"))

    def test_kona_that_needs_the_hash(self):
        self.override(*self.fail_over("kona-next", "kona"))

    def test_the_node_of_base_with_the_default_driver(self):
        self.fail_over("base", "op-node")

    def test_the_node_of_base_with_the_driver_of_kona(self):
        self.fail_over("base", "kona")


if __name__ == "__main__":
    unittest.main()
