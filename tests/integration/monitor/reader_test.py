"""A reader of the chat knows what `status` knows. The simulator checks the 15 s, because a busy machine could not keep them."""
import unittest

from rig.harness import fetch
from rig.hosts import eventually
from rig.plugin_hosts import CHAT, PluginHostsTest
from rig.servers import Server


class Reader(PluginHostsTest):
    def cluster(self, count=3):
        """seq-1 posts first, because it has watched longest."""
        hosts, self.chat = self.prepare(count, block_ms=500).bootstrap(), Server(self)
        self.tables = CHAT.replace("https://chat.example.org", self.chat.url)
        for host in hosts.all[:3]:
            self.reload(host, self.tables)
            eventually(lambda host=host: host.call("conductor_status")["observers"])
        return hosts

    def known(self, code, member=""):
        """The last beginning of that problem, unless an end has followed."""
        posts = [post for post in self.chat.accepted() if (post.get("code"), post["member"]) == (code, member)]
        return posts[-1] if posts and posts[-1]["kind"] == "problem_began" else {}

    def test_the_sequencer_dies_during_a_redeploy(self):
        hosts = self.cluster()
        hosts[1].ctl("pause --all")
        eventually(lambda: self.known("all_paused").get("critical") is False)
        leader = hosts.leader()
        leader.restart_node_between_blocks()
        eventually(lambda: self.known("all_paused").get("critical"))
        self.assertIn("CRITICAL: The chain has stopped", self.known("all_paused")["text"])
        leader.ctl(f"sequencer start {leader.id}")
        eventually(lambda: self.known("all_paused").get("critical") is False)

    def test_the_sequencer_dies_under_an_override(self):
        def is_known_to_produce():
            return "produces blocks alone" in self.known("no_quorum").get("text", "")
        *lost, survivor = self.cluster().roles()
        for host in lost:
            host.crash()
        self.problem(survivor, "no_quorum")
        survivor.ctl(f"override on {survivor.id} --yes")
        eventually(is_known_to_produce)
        survivor.restart_node()
        eventually(lambda: not is_known_to_produce())
        self.assertRegex(self.known("no_quorum")["text"], "CRITICAL.*the chain has stopped")

    def test_further_causes_on_a_paused_member(self):
        hosts = self.cluster()
        host = hosts.roles()[2]
        host.call("conductor_pause")
        host.sim("peerCount", 0)
        eventually(lambda: self.known("paused", host.id) and self.known("unhealthy", host.id))
        self.reload(host, self.tables + '[[health]]\nname = "fuse"\nplugin = "io.conductord.exec"\n'
                    'options = { command = ["/bin/sh", "-c", "echo blown; exit 2"] }\n')
        eventually(lambda: "fuse: blown" in self.known("unhealthy", host.id).get("text", ""))

    def test_another_member_posts_what_a_filter_drops(self):
        hosts = self.cluster()
        self.reload(hosts[1], self.tables.replace(', "problem_began", "problem_ended"', ""))
        hosts[3].call("conductor_pause")
        self.assertNotEqual(eventually(lambda: self.known("paused", "seq-3"))["sender"], "seq-1")
        hosts[3].call("conductor_resume")
        eventually(lambda: not self.known("paused", "seq-3"))

    def test_a_conductor_that_waits_to_be_added_speaks_only_of_itself(self):
        hosts = self.cluster(4)
        hosts[4].set(PEERS_RPC="")
        hosts[4].start()
        self.reload(hosts[4], self.tables)
        posts = eventually(lambda: [post for post in self.chat.accepted() if post["sender"] == "seq-4"])
        self.assertEqual([(post["code"], post["member"], post["critical"]) for post in posts], [("not_a_member", "seq-4", False)])
        self.assertIn("member add seq-4", posts[0]["fix"])
        hosts[1].ctl(f"member add seq-4 {hosts[4].raft}")
        eventually(lambda: not self.known("not_a_member", "seq-4"))

    def test_no_mark_of_direction_reaches_a_reader(self):
        host, chat = self.alone(), Server(self)
        self.reload(host, '[[health]]\nname = "odd"\nplugin = "io.conductord.exec"\nrole = "advice"\n'
                    'options = { command = ["/bin/sh", "-c", "echo left\\u202eright; exit 2"] }\n' + CHAT.replace("https://chat.example.org", chat.url))
        host.call("conductor_pause", {"reason": "left\u2067right"})
        post = eventually(lambda: [post["text"] for post in chat.accepted() if post.get("code") == "advice_failing"])[0]
        for shown in (post, fetch(host.url, "/status"), *(host.ctl(command, None).stdout for command in ("status", "health", "log"))):
            self.assertNotRegex(shown, "[\u202e\u2067]")
        self.assertIn("left right", post)


if __name__ == "__main__":
    unittest.main()
