"""The annotation `manual` of each alert leads to that alert's remedy, also in rules that a user copied from an earlier version."""
import re
import unittest

from rig.harness import ROOT
from rig.prometheus import RULES

LINKS = dict(re.findall(r"- alert: (\w+)\n(?:(?!- alert:).)*?manual: '(.*?)'", RULES.read_text(), re.S))
# Each link that the rules have ever had. Never remove a line.
SHIPPED = (ROOT / "tests/alerts/shipped_links.txt").read_text().split()
# A phrase of each alert's remedy.
REMEDIES = {
    "AdviceCheckFails": "conductorctl health", "BlockHashWrong": "commit.check-hash=off", "BlocksNotStored": "publishes blocks without",
    "BlocksNotPublished": "only by gossip",
    "CertificateExpiresSoon": "secure init", "CertificateStopsMember": "Install renewed certificates", "ChainReorganised": "Compare its L1 endpoint",
    "ClusterWarning": "Meaning and remedy", "CommitsSlow": "raise `raft.heartbeat-timeout`", "ConductorDown": "metrics port",
    "ConductorNotReady": "Wait, or start op-node", "ConductorPausedForLong": "conductorctl resume", "CriticalProblem": "Meaning and remedy",
    "DiagnosisOutdated": "restart the conductor", "LeaderForwardsNothing": "transfer leadership", "LeadershipCircles": "the error of a health check",
    "LeadershipOverridden": "override off", "LockModesDiffer": "systemctl reload", "MemberUnreachable": "Raft port",
    "NoActiveSequencer": "`NoLeader` fires too", "NoLeader": "run `status` on another host", "NoStandby": "conductorctl resume",
    "ObserverLosesEvents": "Repair the receiver", "PausedLeaderNotSequencing": "resume --all", "PayloadLayoutUnknown": "Switch the nodes to JSON",
    "PeerUnknown": "Correct `peers.rpc`", "PluginFails": "Correct or remove", "ReloadRefused": "Correct the file", "ReplicatedHeadLost": "reset-head",
    "RestartPending": "systemctl restart", "SequencerStartWedged": "startObstacle", "SequencerUnhealthy": "conductorctl health",
    "StorageAlmostFull": "enlarge the volume", "TwoActiveSequencers": "sequencer stop", "UnsafeHeadOld": "chain_stalled", "WitnessLeads": "conductorctl resume"}


def section(link):
    """The text from that heading to the next one of any level, or None."""
    page, anchor = link.split("#")
    # A renamed heading keeps its old anchor in the line above.
    content = re.sub(rf'^<a id="{anchor}"></a>\n(#+) .*', rf"\1 {anchor}", (ROOT / page).read_text(), flags=re.M)
    parts = re.split(r"^#+ (.*)\n", content, flags=re.M)
    return next((text for heading, text in zip(parts[1::2], parts[2::2], strict=True)
                 if re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") == anchor), None)


class Links(unittest.TestCase):
    def test_each_alert_leads_to_its_remedy(self):
        self.assertEqual(sorted(REMEDIES), sorted(re.findall(r"- alert: (\w+)", RULES.read_text())))
        self.assertEqual([alert for alert, remedy in REMEDIES.items() if remedy not in (section(LINKS[alert]) or "")], [])

    def test_no_leader_leads_to_the_override_only_after_a_partition_is_ruled_out(self):
        self.assertEqual(LINKS["NoLeader"], "docs/recovery.md#a-partition")
        self.assertIn("(#a-majority-is-down)", section(LINKS["NoLeader"]))

    def test_each_link_that_was_ever_shipped_resolves(self):
        self.assertEqual(set(LINKS.values()) - set(SHIPPED), set(), "add these to shipped_links.txt")
        self.assertEqual([link for link in SHIPPED if not section(link)], [])


if __name__ == "__main__":
    unittest.main()
