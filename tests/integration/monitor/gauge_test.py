"""The gauge of problems works behind TLS, tokens and a firewall, and a report costs Raft's thread little."""
import unittest
from pathlib import Path

from rig.hosts import eventually
from rig.locked import LockedTest


class Gauge(LockedTest):
    def test_each_member_exports_the_problems_of_the_others(self):
        hosts = self.prepare(3, network=True).bootstrap()
        leader, paused, third = hosts.roles()
        paused.call("conductor_pause")
        for host in hosts.all:
            host.sim("conductor", "")  # the nodes run outside the hosts, and have no TLS
        self.switch(hosts.all, "prefer", "warn")
        self.switch(hosts.all, "require", "enforce")
        hosts.cut(leader, ports="rpc")
        hosts.cut(paused, third, "rpc")
        third.kill()
        wanted = {f'code="{code}",member="{host.id}",severity="warning"' for code, host in (("paused", paused), ("unreachable", third))}
        for host in (leader, paused):
            eventually(lambda host=host: wanted <= set(self.gauges(host, "problem")))
            eventually(lambda host=host: self.gauges(host, "diagnosis") == {'state="complete"': 1})

    def test_a_large_unknown_field_does_not_make_a_report_expensive(self):
        host = self.prepare(1, PEERS_RPC="")[1]
        host.sim("peerCount", 1)
        host.start()
        for line in ("bootstrap --force", "pause --force", "sequencer stop"):
            host.ctl(line)

        def ticks_for_reports():
            account = Path(f"/proc/{host.daemon.pid}/task/{host.daemon.pid}/stat")
            before = sum(map(int, account.read_text().rpartition(")")[2].split()[11:13]))
            for _ in range(200):
                host.call("conductor_status")
            return sum(map(int, account.read_text().rpartition(")")[2].split()[11:13])) - before
        usual = ticks_for_reports()
        head = host.call("conductor_status")["storedHead"]
        envelope = host.sim("payload", head["number"])
        envelope["executionPayload"] |= {"blockNumber": hex(head["number"] + 1), "parentHash": head["hash"], "blockHash": "0x" + "ab" * 32,
                                         "accessList": ["0x" + "cd" * 20] * 50_000}
        host.call("conductor_commitUnsafePayload", envelope)
        eventually(lambda: host.call("conductor_status")["unknownKeys"] == ["accessList"])
        self.assertLess(ticks_for_reports(), 3 * usual + 10)


if __name__ == "__main__":
    unittest.main()
