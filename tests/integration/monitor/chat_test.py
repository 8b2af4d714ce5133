"""What a chat is told with the manual's webhook."""
# ctest: COST 100
import re
import time
import unittest

from rig.hosts import eventually
from rig.plugin_hosts import CHAT, PluginHostsTest, webhook
from rig.servers import Server

QUIET_S = 9  # a problem that lasts is told within this time


class Chat(PluginHostsTest):
    def cluster(self):
        self.chat, self.everything = Server(self), Server(self)
        hosts = self.prepare(3, block_ms=1000).bootstrap()
        unselected = re.sub(", events = .*]", "", webhook("all", self.everything.url))
        for host in hosts.all:
            self.reload(host, CHAT.replace("https://chat.example.org", self.chat.url) + unselected)
        return hosts

    def posts(self):
        return [(post["kind"], post.get("code"), post["member"]) for post in self.chat.accepted()]

    def event(self, kind, **fields):
        return eventually(lambda: next((post for post in self.everything.accepted() if post | fields | {"kind": kind} == post), None))

    def test_a_handover_gives_one_post_and_a_failover_three(self):
        hosts = self.cluster()
        self.expect_steady(elections=2)
        hosts[1].ctl("transfer --to seq-2")
        eventually(self.posts)
        time.sleep(QUIET_S)
        self.assertEqual(self.posts(), [("elected", None, "seq-2")])
        self.assertRegex(self.event("transfer", planned=True)["by"], r"^127\.")
        self.event("elected", planned=True)
        self.assertNotIn("leader_lost", [post["kind"] for post in self.everything.accepted()])
        for host in hosts.all:  # if the others' reports are late, an observer gets these events as they are
            self.assertNotIn("leader_lost", [event["kind"] for event in host.call("conductor_status")["events"]])

        hosts[2].kill()
        self.event("leader_lost", member="seq-2")
        began, shown = self.event("problem_began"), self.problem(hosts[1], "unreachable")
        self.assertEqual((began["reason"], began["fix"]), (shown["text"], shown["fix"]))
        hosts[2].start()
        self.event("problem_ended", reason=began["reason"], fix=began["fix"])
        time.sleep(QUIET_S)
        self.assertEqual(self.posts()[1:], [("elected", None, hosts.leader().id), ("problem_began", "unreachable", "seq-2"),
                                            ("problem_ended", "unreachable", "seq-2")])

    def test_a_dead_node_gives_three_posts_and_no_planned_election(self):
        hosts = self.cluster()
        self.expect_steady(elections=1)
        hosts[1].sim("restart", 15_000)
        self.assertFalse(self.event("elected")["planned"])
        self.event("problem_ended")
        time.sleep(QUIET_S)
        self.assertEqual(self.posts()[1:], [("problem_began", "unhealthy", "seq-1"), ("problem_ended", "unhealthy", "seq-1")])

    def test_a_stopped_chain_and_a_lost_majority_are_told_and_counted(self):
        hosts = self.cluster()
        for host in hosts.all:
            host.sim("stall", True)
        stopped = self.event("problem_began", critical=True)
        self.assertIn("The chain has stopped", stopped["text"])
        for host in hosts.all:
            host.sim("stall", False)
        self.event("problem_ended", reason=stopped["reason"])
        self.assertGreater(float(re.search(r"\nop_conductor_time_without_active\w+ (\S+)", self.metrics(hosts[3]))[1]), 4)
        hosts[1].kill()
        hosts[2].kill()
        self.event("problem_began", code="no_quorum", sender="seq-3")
        hosts[1].start()
        self.event("problem_ended", code="no_quorum")

    def test_a_slow_receiver_gets_an_event_once_and_a_busy_one_gets_its_pause(self):
        host, chat = self.alone(), Server(self)
        self.reload(host, webhook("chat", chat.url))
        chat.delay = 6
        host.call("conductor_pause")
        eventually(chat.accepted)
        chat.delay, chat.answer = 0, b"HTTP/1.1 429 Slow down\r\nRetry-After: 3\r\nContent-Length: 0\r\n\r\n"
        host.call("conductor_resume")
        eventually(lambda: len(chat.requests) == 3)
        self.assertEqual([post["kind"] for post, _ in chat.requests], ["paused", "resumed", "resumed"])
        self.assertGreaterEqual(chat.times[2] - chat.times[1], 3)

    def test_a_broken_webhook_is_shown_until_it_works(self):
        host, chat = self.alone(), Server(self, 404)
        self.reload(host, webhook("chat", chat.url))
        host.call("conductor_pause")
        host.call("conductor_overrideLeader", True)  # the webhook passes over this event without an error
        self.assertIn("HTTP status 404", self.problem(host, "observer_failing")["text"])
        self.assert_prints(host.ctl("doctor", None), "The observer chat")
        self.assert_prints(host.ctl("plugin try chat", 1), "HTTP status 404")
        chat.answer = 200
        host.ctl("plugin try chat")
        host.ctl("plugin try io.conductord.webhook --set endpoint=chat")
        self.assertEqual([post["kind"] for post in chat.accepted()], ["test", "test"])
        host.call("conductor_overrideLeader", False)
        host.call("conductor_resume")
        eventually(lambda: "The observer" not in host.ctl("status", None).stdout)

    def test_a_program_ends_its_work_at_a_shutdown(self):
        hosts = self.prepare(3).bootstrap()
        done, leader = hosts.folder / "done", hosts.leader()
        self.reload(leader, '[[observers]]\nname = "hook"\nplugin = "io.conductord.program"\n'
                    f'options = {{ command = ["/bin/sh", "-c", "sleep 1; touch {done}"], events = ["stepped_down"] }}\n')
        eventually(lambda: leader.ctl("status", None).returncode == 0)
        hosts.await_readiness()
        leader.stop()
        self.assertTrue(done.exists())


if __name__ == "__main__":
    unittest.main()
