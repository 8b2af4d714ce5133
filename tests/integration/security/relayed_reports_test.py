"""A member shows another one's report only to a caller that the other one would accept."""
import json
import unittest

from rig.hosts import eventually
from rig.locked import CREDENTIALS, TOKENS, LockedTest

EVERYONE = ["seq-1", "seq-2", "seq-3"]


class RelayedReports(LockedTest):
    def reports(self, token, tls=False):
        return json.loads(self.request(self.hosts[3], token=token, tls=tls, method="conductor_clusterStatus")[1])["result"]

    def on_page(self, token, tls=False):
        checks = self.request(self.hosts[3], "/status", token, tls=tls)[1].split('id="checks"')[-1]
        return [member for member in EVERYONE if member in checks]

    def test_the_member_that_is_not_locked_yet_gives_nothing_away(self):
        hosts, revoked = self.prepare(3).bootstrap(), "revoked-0123456789abcdef"
        for host in hosts.all:
            host.sim("conductor", host.url.replace("//", f"//node:{TOKENS['node']}@"))
        self.write(hosts[3], "auth", f"{CREDENTIALS}the-monitor monitor {revoked}\n")
        self.switch(hosts.all, "off", "warn")
        eventually(lambda: self.on_page(None) == EVERYONE)
        self.switch(hosts.all[:2], "off", "enforce")
        eventually(lambda: self.on_page(None) == ["seq-3"])  # a page is reused for a second
        for mode in ("warn", "off"):
            self.switch([hosts[3]], "off", mode)
            eventually(lambda: sorted(report["id"] for report in self.reports(TOKENS["monitor"])) == EVERYONE)
            eventually(lambda: self.on_page(TOKENS["monitor"]) == EVERYONE)
            for token in (None, revoked, TOKENS["node"]):
                self.assertLessEqual({*self.on_page(token), *(report["id"] for report in self.reports(token))}, {"seq-3"})
        own = json.loads(self.request(hosts[1], token=TOKENS["monitor"], tls=False, method="conductor_status")[1])["result"]
        self.assertFalse(any(report["readers"] for report in (own, *self.reports(TOKENS["monitor"]))))

    def test_the_report_of_a_member_that_requires_tls_does_not_leave_another_host_without_it(self):
        hosts = self.prepare(3, network=True).bootstrap()  # a caller on loopback needs no TLS
        self.switch(hosts.all, "prefer", "off")
        eventually(lambda: self.on_page(None) == EVERYONE)
        self.switch([hosts[2]], "require", "off")
        eventually(lambda: self.on_page(None) == ["seq-1", "seq-3"])
        eventually(lambda: self.on_page(None, tls=True) == EVERYONE)
        eventually(lambda: sorted(report["id"] for report in self.reports(None, tls=True)) == EVERYONE)
        self.assertNotIn("seq-2", [*self.on_page(None), *(report["id"] for report in self.reports(None))])


if __name__ == "__main__":
    unittest.main()
