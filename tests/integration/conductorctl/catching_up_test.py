"""Commands beside a member whose log is still opening, or behind the leader's."""
# ctest: COST 80
import fcntl
import json
import subprocess
import unittest

from rig.hosts import HostsTest, eventually


class CatchingUp(HostsTest):
    def start_slowly(self, host):
        """The log stays closed until the returned file is."""
        lock = self.enterContext(open(host.data / "lock", "r+b"))
        fcntl.lockf(lock, fcntl.LOCK_EX)
        host.set(STORAGE_LOCK_WAIT="5m")
        host.launch()
        eventually(lambda: host.call("conductor_status"))
        return lock

    def test_a_lone_member_that_opens_its_log_is_starting(self):
        hosts = self.make_hosts().bootstrap()
        for host in hosts.all:
            host.crash()
        self.start_slowly(hosts[1])
        status = json.loads(hosts[1].ctl("status --output json", None).stdout)
        self.assertEqual([member["role"] for member in status["members"] if member["id"] == "seq-1"], ["starting"])
        self.assertIn("still starting", status["problems"][0]["text"])
        self.assert_prints(hosts[1].ctl("override on --wait 2s --i-fenced-the-others", 1), "seq-1 is starting")
        self.assertEqual(hosts.active(), [])

    def test_only_the_commands_that_need_it_wait_for_a_starting_member(self):
        leader, slow, third = self.make_hosts().bootstrap().roles()
        slow.kill()
        lock = self.start_slowly(slow)
        leader.ctl(f"transfer --to {third.id} --wait 1h")
        tool = leader.launch_tool("drain", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertTrue(any(f"waiting: {slow.id} is starting" in line for line in tool.stdout))
        lock.close()
        self.assertIn("can be stopped", tool.communicate(timeout=100)[0])

    def test_a_voter_whose_log_is_behind_does_not_count(self):
        leader, slow, third = self.make_hosts().bootstrap().roles()
        slow.kill()
        disk = slow.preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        slow.start()
        self.hosts.await_readiness()
        disk.write_text("hold")
        # The tolerated lag grows to ten entries while a new chain's block time is still being measured.
        eventually(lambda: any((member["raftLag"] or 0) > 10
                               for member in json.loads(leader.ctl("status --output json", None).stdout)["members"]))
        self.problem(leader, "log_behind")
        self.assert_prints(third.ctl("drain", 1), f"the Raft log of {slow.id} lacks")
        self.assert_prints(third.ctl(f"member remove {third.id}", 1), "quorum would be lost")
        self.assert_prints(slow.ctl("undrain --wait 2s", 1), f"the Raft log of {slow.id} lacks")
        slow.ctl("drain --dry-run")
        slow.ctl(f"member remove {slow.id} --dry-run")
        disk.unlink()
        slow.ctl("undrain")
        third.ctl("drain")
        third.stop()
        self.assert_one_growing_chain()


if __name__ == "__main__":
    unittest.main()
