"""The log and `status` name the true cause of a fault, and a sound cluster is quiet."""
# ctest: COST 160
import json
import re
import time
import unittest

from rig.harness import response
from rig.hosts import HostsTest, eventually


class Messages(HostsTest):
    def cluster(self, block_ms=500, **variables):
        hosts = self.make_hosts(block_ms=block_ms, LOG_FORMAT="logfmt", **variables).bootstrap()
        self.await_soundness()
        return hosts

    def await_soundness(self):
        eventually(lambda: self.hosts[1].ctl("status", None).returncode == 0)
        self.hosts.await_readiness()

    def lines_of(self, deed):
        earlier = [len(host.log()) for host in self.hosts.all]
        deed()
        return [f"{host.id}: {line}" for host, skip in zip(self.hosts.all, earlier, strict=True) for line in host.log()[skip:].splitlines()]

    def assert_no_warning(self, deed):
        self.assertEqual("\n".join(line for line in self.lines_of(deed) if re.search("lvl=(warn|error|crit)", line)), "")

    def await_a_punctual_block(self):
        """An operator's transfer that meets a commit is rightly a warning. So each follows a block, long before the next."""
        for _ in range(2):  # a new leader's first block may be a late one
            count = len(self.hosts.published())
            eventually(lambda count=count: len(self.hosts.published()) > count)

    def test_transfers_log_no_warning(self):
        hosts = self.cluster(block_ms=2000)

        def transfer():
            for target in (2, 3, 1):
                self.await_a_punctual_block()
                hosts[1].ctl(f"transfer --to seq-{target}")
                self.await_soundness()
            self.await_a_punctual_block()
            hosts[1].call("conductor_transferLeader")
            self.await_soundness()
        self.expect_steady(elections=4)
        self.assert_no_warning(transfer)

    def test_rolling_restarts_log_no_warning(self):
        hosts = self.cluster(block_ms=2000)

        def restart():
            for drains in (True, False):
                for host in hosts.all:
                    if drains:
                        self.await_a_punctual_block()
                        host.ctl("drain")
                    host.stop()
                    time.sleep(1.5)  # as long as a restart may take
                    host.start()
                    if drains:
                        host.ctl("undrain")
                    self.await_soundness()
        self.assert_no_warning(restart)

    def test_a_pause_is_an_error_only_if_the_disk_hangs(self):
        hosts = self.make_hosts(LOG_FORMAT="logfmt")
        disk = hosts[2].preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        hosts.bootstrap()
        disk.write_text("slow 60")  # longer than the response waits
        hosts[2].call("conductor_pause")
        self.assert_stays(lambda: "order_not_kept" not in hosts[2].log(), 2)
        disk.write_text("")
        hosts[2].call("conductor_resume")
        disk.write_text("hold")
        hosts[2].call("conductor_pause")
        eventually(lambda: "order=paused event=order_not_kept" in hosts[2].log())

    def test_a_member_that_stays_away_is_a_warning(self):
        hosts = self.cluster()
        hosts[3].stop()
        for text in ("raft member does not answer", "another conductor does not answer"):
            eventually(lambda text=text: f'lvl=warn msg="{text}' in hosts[1].log())

    def test_with_the_packaged_settings_an_idle_member_is_quiet(self):
        self.cluster()
        self.expect_steady()
        lines = self.lines_of(lambda: time.sleep(20))
        for host in self.hosts.all:
            self.assertLessEqual(sum(line.startswith(host.id) for line in lines), 1, lines)

    def test_an_unhealthy_leader_that_cannot_start_logs_the_error_of_op_conductor(self):
        hosts = self.cluster()
        for fault in (("insertDelay", 600_000), ("sync", False), ("lag", True), ("peerCount", 0)):
            hosts[2].sim(*fault)
        eventually(lambda: not hosts[2].call("conductor_sequencerHealthy"))
        eventually(lambda: (status := hosts[2].call("conductor_status"))["storedHead"]["number"] > status["head"]["number"] + 2)
        reply = response(hosts.leader().url, "conductor_transferLeaderToServer", "seq-2", hosts[2].raft)
        if "error" in reply:  # seq-2 can pass leadership on before the old leader has heard of its election
            self.assertIn("the leader is seq-", reply["error"]["message"])
        eventually(lambda: "event=leader_lost" in hosts[2].log())
        self.assertIn('lvl=error msg="failed to start sequencer, transferring leadership instead"', hosts[2].log())

    def test_members_with_each_others_address_are_named_with_both(self):
        hosts = self.cluster()
        for host, other in ((hosts[2], hosts[3]), (hosts[3], hosts[2])):
            host.stop()
            host.set(CONSENSUS_ADDR=other.ip, CONSENSUS_ADVERTISED=other.raft)
        for host in hosts.all[1:]:
            host.start()

        def names_both(host):
            """One of the two can win an election. Until its first block, the stopped chain rightly comes first."""
            problems = [one for one in json.loads(host.ctl("status -o json", None).stdout)["problems"]
                        if one["code"] not in ("no_sequencer", "chain_stalled")]
            return any(hosts[2].raft in first["text"] and hosts[3].raft in first["text"] for first in problems[:1])
        eventually(lambda: all(map(names_both, hosts.all)))
        self.assert_stays(lambda: all(map(names_both, hosts.all)))
        self.assert_prints(hosts[1].ctl("doctor", None), hosts[2].raft, hosts[3].raft)


if __name__ == "__main__":
    unittest.main()
