"""A problem and its end reach the chat, whichever member can post them."""
import re
import time
import unittest

from rig.harness import ROOT
from rig.hosts import eventually
from rig.plugin_hosts import CHAT, PluginHostsTest
from rig.servers import Server

QUIET_S = 12  # a second member would have posted by then


class Delivery(PluginHostsTest):
    def cluster(self):
        """Each member has its own way to the chat. seq-1 is in charge, because it has watched longest."""
        hosts = self.prepare(3, block_ms=500).bootstrap()
        self.ways = [Server(self) for _ in hosts.all]
        for host, way in zip(hosts.all, self.ways, strict=True):
            self.reload(host, CHAT.replace("https://chat.example.org", way.url).replace('"elected", ', ""))
            eventually(lambda host=host: host.call("conductor_status")["observers"])
        return hosts

    def told(self, kind, code):
        return [post for way in self.ways for post in way.accepted() if (post["kind"], post["code"]) == (kind, code)]

    def test_another_member_posts_if_the_one_in_charge_cannot(self):
        hosts = self.cluster()
        self.ways[0].answer = None  # it hangs, so seq-1 does not even know of a failure
        for host in hosts.all:
            host.sim("stall", True)
        stopped = eventually(lambda: [post for way in self.ways for post in way.accepted() if post["critical"]])
        self.assertIn("The chain has stopped", stopped[0]["text"])

    def test_another_member_posts_the_end_of_a_problem(self):
        hosts = self.cluster()
        hosts[3].call("conductor_pause")
        self.assertEqual(eventually(lambda: self.told("problem_began", "paused"))[0]["sender"], "seq-1")
        self.ways[0].answer = 404
        hosts[3].call("conductor_resume")
        self.assertNotEqual(eventually(lambda: self.told("problem_ended", "paused"))[0]["sender"], "seq-1")
        self.ways[0].answer = 200
        time.sleep(QUIET_S)
        self.assertEqual([len(self.told(kind, "paused")) for kind in ("problem_began", "problem_ended")], [1, 1])

    def test_the_end_is_told_after_all_daemons_have_restarted(self):
        hosts = self.cluster()
        hosts[3].sim("peerCount", 0)
        began, = eventually(lambda: self.told("problem_began", "unhealthy"))
        eventually(lambda: any("unhealthy" in file.read_text() for host in hosts.all for file in host.data.glob("problems")))
        for host in hosts.all:
            host.kill()
        hosts[3].sim("clearFaults")
        for host in hosts.all:
            host.start()
        self.assertEqual(eventually(lambda: self.told("problem_ended", "unhealthy"))[0]["reason"], began["reason"])

    def test_a_long_text_fits_into_a_post_and_keeps_its_fix(self):
        host, chat = self.alone(), Server(self)
        check = ('[[health]]\nname = "loud"\nplugin = "io.conductord.exec"\nrole = "advice"\n'
                 'options = { command = ["/bin/sh", "-c", "printf \'é<&>%.0s\' $(seq 2000); exit 2"] }\n')
        self.reload(host, check + CHAT.replace("https://chat.example.org", chat.url))
        text = eventually(lambda: [post["text"] for post in chat.accepted() if post.get("code") == "advice_failing"])[0]
        self.assertLessEqual(len(text), 2000)
        self.assertRegex(text, r"^Warning: The check loud fails.*Fix: conductorctl health seq-1$")
        self.assertNotRegex(text, "&(?!amp;|lt;|gt;)")

    def test_the_program_of_the_manual_posts_with_an_old_curl(self):
        host, chat = self.alone(), Server(self)
        (host.folder / "chat-url").write_text(chat.url)
        table = re.search(r"```toml\n(.*?curl.*?)environment", (ROOT / "plugins/observer-notify/README.md").read_text(), re.S)[1]
        self.assertNotIn("--json", table)  # curl has it since 7.82
        self.reload(host, table)
        host.call("conductor_pause")
        eventually(lambda: any(post["kind"] == "paused" for post in chat.accepted()))


if __name__ == "__main__":
    unittest.main()
