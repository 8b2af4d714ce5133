"""The annotation `manual` of each alert leads to that alert's remedy, also in rules that a user copied from the last release."""
import re
import unittest

from rig.harness import ROOT
from rig.prometheus import RULES

LINKS = dict(re.findall(r"- alert: (\w+)\n(?:(?!- alert:).)*?manual: '(.*?)'", RULES.read_text(), re.S))
# The links of today's rules, and of those of the last release.
SHIPPED = (ROOT / "tests/alerts/shipped_links.txt").read_text().split()
# A phrase of each alert's remedy.
REMEDIES = {
    "BlocksNotPublished": "only by gossip", "ChainReorganised": "Compare its L1 endpoint", "ClusterWarning": "Meaning and remedy",
    "CommitsSlow": "raise `raft.heartbeat-timeout`", "ConductorDown": "metrics port", "ConductorsOutdated": "upgrade.md",
    "CriticalProblem": "Meaning and remedy", "DiagnosisOutdated": "restart the conductor", "LeaderForwardsNothing": "transfer leadership",
    "LockModesDiffer": "systemctl reload", "NoActiveSequencer": "the-leader-does-not-start-its-sequencer", "NoLeader": "run `status` on another host",
    "ObserverLosesEvents": "repair the receiver", "TwoActiveSequencers": "sequencer stop", "UnsafeHeadOld": "chain_stalled"}


def section(link):
    """The text from that heading to the next one of any level, or None."""
    page, anchor = link.split("#")
    parts = re.split(r"^#+ (.*)\n", (ROOT / page).read_text(), flags=re.M)
    return next((text for heading, text in zip(parts[1::2], parts[2::2], strict=True)
                 if re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") == anchor), None)


class Links(unittest.TestCase):
    def test_each_alert_leads_to_its_remedy(self):
        self.assertEqual(sorted(REMEDIES), sorted(re.findall(r"- alert: (\w+)", RULES.read_text())))
        self.assertEqual([alert for alert, remedy in REMEDIES.items() if remedy not in (section(LINKS[alert]) or "")], [])

    def test_no_leader_leads_to_the_override_only_after_a_partition_is_ruled_out(self):
        self.assertEqual(LINKS["NoLeader"], "docs/recovery.md#a-partition")
        self.assertIn("(#a-majority-is-down)", section(LINKS["NoLeader"]))

    def test_each_link_that_is_shipped_resolves(self):
        self.assertEqual(set(LINKS.values()) - set(SHIPPED), set(), "add these to shipped_links.txt")
        self.assertEqual([link for link in SHIPPED if not section(link)], [])


if __name__ == "__main__":
    unittest.main()
