"""The page /status of real daemons, in headless Chromium. SCREENSHOTS=FOLDER keeps a picture of each state."""
# ctest: COST 60
import http.client
import os
import time
import unittest

from rig.browser import start_browser
from rig.hosts import HostsTest, eventually

ROWS = "return [...document.querySelectorAll('tr')].map(row => [...row.cells].map(cell => cell.textContent))"


class StatusPage(HostsTest):
    def open(self, host, scripts=True):
        self.browser = start_browser(scripts)
        self.addCleanup(self.browser.quit)
        self.browser.get(f"{host.url}/status")

    def shows(self, state, *parts):
        eventually(lambda: all(part in self.browser.execute_script("return document.body?.innerText ?? ''") for part in parts))
        if folder := os.environ.get("SCREENSHOTS"):
            self.browser.save_screenshot(f"{folder}/{state}.png")

    def test_the_page_follows_a_failover_without_a_reload(self):
        hosts = self.make_hosts().bootstrap()
        self.open(hosts[2])
        self.shows("healthy", "The cluster is healthy")
        self.assertEqual([row[:2] for row in self.browser.execute_script(ROWS)],
                         [["ID", "ROLE"], ["seq-1", "leader"], ["seq-2", "follower"], ["seq-3", "follower"]])
        self.browser.execute_script("window.firstLoad = true")
        hosts[1].crash()
        self.shows("failover", "The cluster is degraded", "seq-1 does not respond", "seq-1 was lost as leader",
                   "was elected", "started its sequencer")
        time_ends, text_begins = self.browser.execute_script(
            "const [time, text] = document.querySelector('ol li').children; text.textContent = 'long '.repeat(200);"
            "return [time.getBoundingClientRect().right, text.getBoundingClientRect().left]")
        self.assertLessEqual(time_ends, text_begins, "a wrapped step has a hanging indent")
        hosts[2].crash()
        self.shows("stale", "This conductor does not respond")
        self.assertTrue(self.browser.execute_script("return window.firstLoad"))
        loaded = self.browser.execute_script("return performance.getEntriesByType('resource').map(entry => entry.name)")
        self.assertEqual(set(loaded), {f"{hosts[2].url}/status"})

    def headline(self):
        return self.browser.execute_script("return document.querySelector('h1').textContent")

    def test_selected_text_stays_selected_and_freezes_nothing(self):
        hosts = self.make_hosts().bootstrap()
        self.open(hosts[2])
        self.shows("healthy", "The cluster is healthy")
        self.browser.execute_script("getSelection().selectAllChildren(document.querySelector('h1'))")
        hosts[3].call("conductor_pause")
        self.shows("degraded", "The cluster is degraded", "conductorctl resume seq-3")

        def keeps_the_command():
            seen = "return document.querySelector('p.dim').textContent"
            before = self.browser.execute_script(f"getSelection().selectAllChildren(document.querySelector('code') ?? document.head); {seen}")
            eventually(lambda: self.browser.execute_script(seen) != before)
            return self.browser.execute_script("return getSelection().toString()") == "conductorctl resume seq-3"
        eventually(keeps_the_command)  # on a busy machine another problem may come first for a moment
        hosts[3].call("conductor_resume")
        self.shows("healthy", "The cluster is healthy")
        self.assertNotIn("conductorctl resume", self.browser.execute_script("return document.body.innerText"))

    def test_headline_and_title_say_since_when_they_are_out_of_date(self):
        host = self.make_hosts(1, RAFT_BOOTSTRAP="true", PEERS_RPC="")[1]
        host.start()
        self.open(host)
        since = r"^No news since \d{4}-.* UTC"

        # The browser freezes a hidden tab. The listener sees what the reader sees first, before any response.
        self.browser.execute_script("window.sights = []; document.addEventListener('visibilitychange',"
                                    "() => sights.push([document.title, document.querySelector('h1').textContent]))")
        self.browser.minimize_window()
        eventually(lambda: self.browser.title.startswith("As of "))
        host.freeze()
        self.browser.execute_cdp_cmd("Page.setWebLifecycleState", {"state": "frozen"})
        time.sleep(8)
        self.browser.execute_cdp_cmd("Page.setWebLifecycleState", {"state": "active"})
        self.browser.maximize_window()
        for text in eventually(lambda: self.browser.execute_script("return sights[1]")):
            self.assertRegex(text, since)

        self.shows("silent", "This conductor does not respond")
        for text in (self.browser.title, self.headline()):
            self.assertRegex(text, since)
        host.thaw()
        eventually(lambda: self.browser.title.startswith("The c") and "No news" not in self.headline())

    def test_on_a_phone_the_problems_come_before_the_table(self):
        host = self.make_hosts(1)[1]
        host.start()
        self.open(host)
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": 375, "height": 667, "deviceScaleFactor": 1, "mobile": True})
        self.shows("phone", "Problems")
        problems, table = self.browser.execute_script("return ['ul', 'table'].map(tag => document.querySelector(tag).offsetTop)")
        self.assertLess(problems, min(table, 667))
        self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), 375)

    def test_without_scripts_the_page_reloads_and_markup_stays_text(self):
        host = self.make_hosts(1)[1]
        host.set(RAFT_SERVER_ID="a<img", RAFT_BOOTSTRAP="true", PEERS_RPC="")
        host.start()
        self.open(host, scripts=False)
        self.shows("paused", "a<img was elected", "conductorctl resume --all")
        self.assertEqual(self.browser.execute_script("return [document.images.length, typeof refresh]"), [0, "undefined"])
        host.call("conductor_resume")
        self.shows("resumed", "a<img started its sequencer")

    def test_an_option_turns_the_page_off(self):
        host = self.make_hosts(1, RPC_STATUS_PAGE="false")[1]
        host.start()
        connection = http.client.HTTPConnection(host.ip, self.hosts.rpc_port, timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", "/status")
        self.assertEqual(connection.getresponse().status, 404)


if __name__ == "__main__":
    unittest.main()
