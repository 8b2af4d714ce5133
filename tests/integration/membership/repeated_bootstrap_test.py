"""`bootstrap` at any moment, as a playbook or the chart's Job runs it."""
# ctest: COST 70
import itertools
import threading
import unittest

from rig.doubles import reporting, serve
from rig.harness import post
from rig.hosts import HostsTest, eventually


def votes(host):
    return {row["id"]: row["voter"] for row in host.call("conductor_status")["servers"]}


def paused(hosts):
    return [host.id for host in hosts.all if host.call("conductor_paused")]


class RepeatedBootstrap(HostsTest):
    def half_added(self, runs=1):
        """seq-3 is empty, and its disk is too slow for the Raft log until these runs have given up."""
        hosts = self.make_hosts().bootstrap()
        hosts[1].ctl("member remove seq-3")
        hosts[3].stop()
        hosts[3].wipe()
        disk = hosts[3].preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        hosts[3].start()
        eventually(lambda: hosts[3].call("conductor_status")["head"])
        disk.write_text("hold")
        for _ in range(runs):
            self.assert_prints(hosts[1].ctl("bootstrap --wait 2s", 1), "gave up", "seq-3")
        disk.unlink()
        self.assertFalse(votes(hosts[1])["seq-3"])
        return hosts

    def assert_finishes(self, hosts):
        hosts[1].ctl("bootstrap")
        self.assertEqual(votes(hosts.leader()), {host.id: True for host in hosts.all})

    def test_in_a_loop_across_a_slow_catch_up_transfers_and_a_rolling_restart(self):
        hosts = self.half_added(runs=2)
        self.assert_finishes(hosts)
        self.assertEqual(paused(hosts), [])

        runs, over = [], threading.Event()

        def repeat():
            while not over.is_set():
                runs.append(hosts[1].ctl("bootstrap", None))
        loop = threading.Thread(target=repeat)
        loop.start()
        try:
            for host in hosts.all * 2:
                hosts.await_readiness()
                hosts[1].ctl(f"transfer --to {host.id}")
            for host in hosts.all:
                host.ctl("drain")
                host.stop()
                host.start()
                host.ctl("undrain")
        finally:
            over.set()
            loop.join()
        self.assertGreater(len(runs), 10)
        for done in runs:
            self.assert_prints(done, "Nothing to do: the cluster of 3")
        self.assert_one_growing_chain()

    def test_an_addition_outlasts_a_pause_a_resume_and_a_restart(self):
        hosts = self.half_added()
        hosts[1].ctl("pause --all")
        self.assert_prints(hosts[1].ctl("resume --all"), "seq-3 is resumed when it has joined")
        self.assert_prints(hosts[1].ctl("resume seq-3", 1), "conductorctl bootstrap")
        hosts[3].stop()
        self.assert_prints(hosts[1].ctl("bootstrap", 1), "seq-3 does not respond")
        hosts[3].start()
        self.assert_finishes(hosts)
        self.assertEqual(paused(hosts), [])

    def test_an_addition_keeps_an_operators_pause(self):
        hosts = self.half_added()
        hosts[1].ctl("pause seq-3")
        self.assert_finishes(hosts)
        self.assert_prints(hosts[1].ctl("bootstrap"), "Nothing to do", "conductorctl resume seq-3")

    def test_an_operator_may_keep_a_half_added_member_as_nonvoter(self):
        hosts = self.half_added()
        hosts[1].ctl("member demote seq-3")
        self.assert_prints(hosts[1].ctl("bootstrap"), "Nothing to do", "conductorctl member promote seq-3")
        self.assertEqual(paused(hosts), [])

    def test_a_chain_that_was_stopped_during_the_first_run_stays_stopped(self):
        hosts = self.make_hosts()
        for host in hosts.all:
            host.start()
        self.assertTrue(hosts[1].kill_after("bootstrap", 3))
        eventually(lambda: hosts[1].call("conductor_status")["storedHead"])
        for line in ("pause --all", "sequencer stop"):
            hosts[1].ctl(line)
        self.assert_finishes(hosts)
        self.assertEqual(len(paused(hosts)), 3)
        self.assert_stays(lambda: not hosts.active(), 1)
        hosts[1].ctl("resume --all")
        self.assert_one_growing_chain()

    def test_reports_of_different_moments_are_one_cluster(self):
        hosts = self.make_hosts().bootstrap()
        leader, second, _ = hosts.roles()

        def tool(respond):
            return f"-c {hosts.cluster_file(urls={hosts.all.index(second) + 1: serve(self, respond)})}"
        own_row = [row for row in second.call("conductor_status")["servers"] if row["id"] == second.id]
        transfer = {"leader": True, "term": second.call("conductor_status")["term"] + 1}
        for facts in (transfer, {"servers": own_row, "membershipVersion": 1}):  # the latter is a catch-up
            with self.subTest(facts=list(facts)):
                self.assert_prints(leader.ctl(f"{tool(reporting(second, **facts))} bootstrap"), "Nothing to do")

        # The member leads only in the one report that the command takes after all others.
        for late in (2, 3):
            calls = itertools.count(1)

            def respond(request, late=late, calls=calls):
                response = post(second.url, request)
                if request["method"] == "conductor_status" and next(calls) == late:
                    response["result"]["leader"] = True
                return response
            with self.subTest(late=late):
                self.assert_prints(leader.ctl(f"{tool(respond)} member promote {second.id}"), "Nothing to do")


if __name__ == "__main__":
    unittest.main()
