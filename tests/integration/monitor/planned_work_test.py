"""Planned work raises no alarm in the chat, and leaves none open."""
# ctest: COST 120
import time
import unittest

from rig.hosts import eventually
from rig.plugin_hosts import CHAT, PluginHostsTest
from rig.servers import Server

QUIET_S = 12  # a problem that lasts is told within this time


class PlannedWork(PluginHostsTest):
    def cluster(self, count=3, **options):
        hosts = self.prepare(count, block_ms=500, **options).bootstrap()
        self.chat = Server(self, address=hosts.router.address if hosts.router else "127.0.0.1")
        for host in hosts.all[:3]:
            self.reload(host, CHAT.replace("https://chat.example.org", self.chat.url))
        eventually(lambda: hosts[1].ctl("status", None).returncode == 0)
        return hosts

    def posts(self, kind):
        return [(post["code"], post["member"], post["critical"]) for post in self.chat.accepted() if post["kind"] == kind]

    def test_a_member_may_be_stopped_as_soon_as_it_is_drained(self):
        leader, member, _ = self.cluster().roles()
        leader.ctl(f"drain {member.id}")
        member.kill()
        self.problem(leader, "unreachable")
        time.sleep(QUIET_S)
        self.assertEqual(self.posts("problem_began"), [])

    def test_a_node_that_starts_after_its_conductor_gives_one_post(self):
        _, member, _ = self.cluster().roles()
        member.stop()
        member.sim("program", "cl", "dead")
        member.launch()
        eventually(lambda: self.posts("problem_began"))
        time.sleep(QUIET_S)
        self.assertEqual([post for post in self.posts("problem_began") if post[0] != "unreachable"], [("unhealthy", member.id, False)])

    def test_the_alarm_of_a_standby_that_is_cut_off_ends_when_it_is_replaced(self):
        hosts = self.cluster(4, network=True)
        leader, parted = hosts.leader(), hosts[3] if hosts.leader() is not hosts[3] else hosts[2]

        def alarms():
            return [critical for code, _, critical in self.posts("problem_began") if code == "no_quorum"]
        eventually(lambda: all(host.call("conductor_status")["observers"] for host in hosts.all[:3]))
        time.sleep(QUIET_S / 2)  # the others learn that it has the observer
        hosts.cut(parted)
        self.assertEqual(eventually(alarms), [False])
        hosts.cut_gossip(parted)  # now it cannot tell its partition from a stopped chain
        eventually(lambda: alarms()[-1])
        parted.kill()
        hosts[4].start()
        leader.ctl(f"member replace {parted.id} seq-4 {hosts[4].raft}")
        eventually(lambda: ("no_quorum", "", True) in self.posts("problem_ended"))
        time.sleep(QUIET_S)
        self.assertEqual([code for code, _, _ in self.posts("problem_ended")].count("no_quorum"), 1)


if __name__ == "__main__":
    unittest.main()
