"""The page /status of real daemons, in headless Chromium. SCREENSHOTS=FOLDER keeps a picture of each state."""
import http.client
import os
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
        hosts[2].crash()
        self.shows("stale", "This conductor does not respond")
        self.assertTrue(self.browser.execute_script("return window.firstLoad"))
        loaded = self.browser.execute_script("return performance.getEntriesByType('resource').map(entry => entry.name)")
        self.assertEqual(set(loaded), {f"{hosts[2].url}/status"})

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
