"""conductord reads what hashicorp's libraries write, and they use what `conductorctl revert` writes."""
# ctest: COST 70
import concurrent.futures
import fcntl
import os
import shutil
import socket
import subprocess
import time
import unittest

from rig.go_stores import build_stores
from rig.harness import fetch
from rig.hosts import ENVIRONMENT, HostsTest, eventually


def files_of(host):
    return {path: path.read_bytes() for path in host.data.rglob("*") if path.is_file() and path.name != "lock"}


def damage_segment(host):
    with min(path for path in (host.data / "segments").iterdir() if "spare" not in path.name).open("r+b") as segment:
        segment.seek(50_000)
        segment.write(b"damage")


def check_config(host):
    return subprocess.run([*host.wrapper, host.program, "--check-config"], env=ENVIRONMENT | host.variables, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)


class Stores(HostsTest):
    @classmethod
    def setUpClass(cls):
        cls.stores = staticmethod(build_stores())

    def follower(self, flags="-append 60 -size 3000 -snapshot 20 -delete-to 10"):
        """The other voter never runs, so no election changes the store."""
        host = (self.hosts or self.make_hosts(1, PEERS_RPC=""))[1]
        host.wipe()
        self.written = self.stores(host.data, f"-address {host.raft} -other 127.0.0.1:{self.port()} {flags}")
        return host

    def there_and_back(self, host):
        host.start()
        self.assertRaisesRegex(OSError, "invalid database", self.stores, host.data)
        self.assertIn("conductorctl revert", (host.data / "raft-log.db").read_text())
        self.assertFalse((host.data / "snapshots").exists())
        host.kill()
        host.ctl("revert")
        self.assertEqual(self.stores(host.data), self.written)

    def assert_refused(self, host, pattern):
        before = files_of(host)
        self.assertRegex(host.start(refused=True), pattern)
        self.assertTrue(files_of(host) == before)

    def assert_advises_to_wait(self, host, reason):
        refusal = host.ctl("revert", 1)
        self.assert_prints(refusal, reason, "Start conductord again")
        self.assertNotRegex(refusal.text, "member remove|empty|wipe")

    def test_each_shape_of_store_survives_both_ways_and_further_use(self):
        for flags in ("", "-append 30 -snapshot 31 -delete-to 31", "-append 129 -size 3000", "-append 17000 -size 2100",
                      "-append 150 -snapshot 104 -delete-from 35 -delete-to 103 -page-size 16384",
                      "-append 3 -size 9000000 -page-size 65536"):
            with self.subTest(flags):
                host = self.follower(flags)
                (host.data / "snapshots/9-99999-1.tmp").mkdir()
                self.there_and_back(host)
                last = self.written["last"]
                self.stores(host.data, f"-append 2 -delete-from {last + 1} -delete-to {last + 2}")
                self.written = self.stores(host.data, f"-append 70 -snapshot {last + 5} -delete-to {last - 1}")
                self.assertEqual(self.written["last"], last + 70)
                self.there_and_back(host)

    def test_a_sole_voter_that_was_killed_in_its_election_leads(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        self.stores(host.data, f"-address {host.raft}")
        host.start()
        self.hosts.leader()

    def test_a_cluster_that_began_with_conductord_goes_back_and_there(self):
        hosts = self.make_hosts(RAFT_SNAPSHOT_THRESHOLD="4", RAFT_SNAPSHOT_INTERVAL="1s").bootstrap()
        self.assert_prints(hosts[1].ctl("revert", 1), "another process uses this directory")
        hosts[1].ctl("drain")
        for host in hosts.all:
            host.kill()
        plan = self.assert_shape("revert", hosts[1].ctl("revert --dry-run --output json"))
        self.assertIn("the pause", plan["forgets"][0])
        self.assertRaisesRegex(OSError, "invalid database", self.stores, hosts[1].data)
        hosts[1].ctl("revert --id seq1", 1)
        self.assert_prints(hosts[1].ctl(f"revert --data-dir {self.work}"), "Nothing to do")
        for host in hosts.all:
            self.assert_prints(host.ctl("revert --yes"), "Done")
            self.assert_prints(host.ctl(f"revert --data-dir {host.data}"), "Nothing to do")
            self.assertGreater(self.stores(host.data)["last"], 5)
            host.start()
        self.assert_one_growing_chain()

    def test_revert_refuses_an_override_and_an_unreadable_entry(self):
        host = self.follower()
        host.start()
        host.call("conductor_overrideLeader", True)
        host.stop()
        self.assert_advises_to_wait(host, "override off")
        damage_segment(host)
        self.assert_advises_to_wait(host, "unreadable")

    def test_revert_refuses_while_op_conductor_would_undo_a_reset(self):
        host = self.make_hosts(1, PEERS_RPC="", RPC_ENABLE_ADMIN="true")[1]
        host.start()
        host.ctl("bootstrap --force")
        eventually(lambda: host.sim("status")["own_head"]["number"] > 5)
        host.ctl("pause")
        host.ctl("sequencer stop")
        host.restart_node(False, 3)
        host.call("conductor_resetUnsafeHead", host.sim("status")["own_head"]["hash"])
        host.stop()
        self.assert_advises_to_wait(host, "blocks that a reset discarded")
        given_up = self.hosts.published()[-1]["number"]
        host.start()
        host.ctl("resume")
        eventually(lambda: host.sim("status")["own_head"]["number"] > given_up + 1)
        host.stop()
        self.assert_prints(host.ctl("revert"), "Done")

    def test_a_snapshot_of_unknown_layout_goes_back(self):
        (self.work / "block").write_bytes(b"a later layout")
        host = self.follower(f"-append 5 -snapshot 4 -payload {self.work / 'block'}")
        self.assertIn("does not decode", host.start(refused=True))
        self.assert_prints(host.ctl("recover --i-fenced-the-others", 1), "conductorctl revert")
        host.ctl("revert")
        self.assertEqual(self.stores(host.data), self.written)

    def test_a_dry_run_changes_no_byte(self):
        host = self.follower()
        host.start()
        host.kill()
        shutil.rmtree(host.data / "index")
        before = files_of(host), (host.data / "lock").read_text()
        for line, code in (("revert --dry-run", 0), ("recover --dry-run", 0), ("recover", 1)):
            self.assert_prints(host.ctl(line, code), "nothing was changed")
            self.assertTrue((files_of(host), (host.data / "lock").read_text()) == before, line)

    def test_an_interrupted_revert_is_no_damage(self):
        for moved in ([], ["identity", "index", "segments"], ["identity", "index", "segments", "vote"]):
            host = self.follower()
            go_vote = (host.data / "raft-stable.db").read_bytes()
            host.start()
            host.kill()
            (host.data / "raft-stable.db").write_bytes(go_vote)
            for name in moved:
                (host.data / "conversion").mkdir(exist_ok=True)
                (host.data / name).rename(host.data / "conversion" / name)
            before = files_of(host)
            for command in ("revert", "recover"):
                self.assert_prints(host.ctl(f"{command} --dry-run"), "Dry run")
            self.assertTrue(files_of(host) == before)
            self.assert_prints(host.ctl("recover --i-fenced-the-others"), "Done")

    def test_revert_does_nothing_only_if_no_store_of_ours_is_below_the_folder(self):
        host = self.follower()
        self.assert_prints(host.ctl("recover --dry-run", 1), "Start conductord once")
        host.start()
        host.kill()
        volume = self.work / "volume"
        (volume / "lost+found").mkdir(parents=True, mode=0)
        for folder in (volume, volume / "raft", volume / "op/raft"):
            self.assert_prints(host.ctl(f"revert --data-dir {folder}"), "Nothing to do")
        host.ctl("revert --data-dir /not-mounted/raft", 1)
        (volume / "raft").symlink_to(host.data.parent)
        (host.data.parent / "empty").mkdir()
        self.stores(host.data.parent / "old")
        for flags in (volume, volume / "typo", host.folder, *(f"{volume}/raft --id {name}" for name in ("typo", "empty", "old"))):
            self.assert_prints(host.ctl(f"revert --data-dir {flags}", 1), "Check --data-dir and --id")
        self.assert_prints(host.ctl(f"revert --data-dir {host.data.parent}/old"), "Nothing to do")

    def test_recover_leads_past_an_unreadable_entry(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        self.stores(host.data, f"-address {host.raft} -other 127.0.0.1:{self.port()} -append 60 -size 3000")
        host.start()
        host.stop()
        damage_segment(host)
        self.assert_prints(host.ctl("recover --i-fenced-the-others", 1), "--force", "another member")
        self.assert_prints(host.ctl("recover --i-fenced-the-others --force"), "OP_CONDUCTOR_STORAGE_GIVE_UP_UNREADABLE=true")
        host.set(STORAGE_GIVE_UP_UNREADABLE="true")
        host.start()
        self.hosts.leader()

    def test_recover_ends_a_halt_by_a_damaged_entry_that_no_other_member_has(self):
        hosts = self.make_hosts(node_flags=["--payload-bytes=5000"]).bootstrap()
        eventually(lambda: len(hosts.published()) > 20)
        hosts[1].ctl("pause --all")
        hosts[1].ctl("sequencer stop")
        survivor, *others = hosts.roles()
        for host in hosts.all:
            host.kill()
        for host in others:
            host.wipe()
        damage_segment(survivor)
        steps = survivor.ctl("recover --i-fenced-the-others --force").text
        survivor.set(STORAGE_GIVE_UP_UNREADABLE=str("GIVE_UP_UNREADABLE" in steps))
        for host in hosts.all:
            host.start()
        survivor.ctl("resume")
        for host in others:
            survivor.ctl(f"member add {host.id} {host.raft}")
        self.assert_one_growing_chain()

    def test_the_advice_of_revert_leads_past_an_old_damaged_entry(self):
        hosts = self.make_hosts(STORAGE_RETAIN_BYTES="64MiB", node_flags=["--payload-bytes=200000"]).bootstrap()
        host = hosts.roles()[1]
        eventually(lambda: len(hosts.published()) > 30)  # more than a segment, and too few for a snapshot
        host.stop()
        damage_segment(host)
        self.assert_prints(host.ctl("revert", 1), "Delete the folder index")
        shutil.rmtree(host.data / "index")
        host.start()
        eventually(lambda: host.ctl("status", None).returncode == 0)
        host.stop()
        self.assert_prints(host.ctl("revert"), "Done")

    def test_the_lock_is_taken_as_nfs_demands(self):
        host = self.follower()
        host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS").write_text("nfs")
        self.there_and_back(host)

    def test_damage_is_refused(self):
        def zero_pages(path):
            path.write_bytes(path.read_bytes()[:8192].ljust(path.stat().st_size, b"\0"))

        for name, harm in (("raft-log.db", lambda path: os.truncate(path, 20000)), ("raft-log.db", lambda path: os.truncate(path, 0)),
                           ("raft-log.db", zero_pages), ("raft-stable.db", os.unlink), ("snapshots", shutil.rmtree),
                           ("snapshots/*/meta.json", lambda path: os.truncate(path, 50)),
                           ("snapshots/*/state.bin", lambda path: path.write_bytes(path.read_bytes()[::-1]))):
            host = self.follower()
            harm(next(host.data.glob(name)))
            self.assert_refused(host, "is damaged.*replace the member")

    def test_wrong_settings_and_other_stores_are_refused(self):
        host = self.follower()
        with socket.create_server((host.ip, self.hosts.raft_port)):
            self.assert_refused(host, "address already in use")
        (host.folder / "wrong.toml").write_text('[[health]]\nname = "x"\nplugin = "io.conductord.exec"\noptions = { command = ["true"] }\n')
        host.set(CONFIG=str(host.folder / "wrong.toml"))
        self.assert_refused(host, "failed to load plugins")
        host.set(CONFIG="")
        (host.data / "pebble").mkdir()
        self.assertIn("does not read this format", check_config(host).stdout)
        self.assert_refused(host, "does not read this format")

    def test_an_op_conductor_that_has_started_empty_beside_our_store_stays_refused(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.start()
        host.stop()
        self.assertRaisesRegex(OSError, "invalid database", self.stores, host.data)
        for notice in host.data.glob("raft-*.db"):  # as an earlier version leaves the directory
            notice.unlink()
        self.stores(host.data, f"-address {host.raft}")
        self.assert_refused(host, "has run here after conductord")
        self.assert_prints(host.ctl("revert", 1), "has run here after conductord")

    def test_a_running_op_conductor_is_awaited(self):
        host = self.follower()
        with (host.data / "raft-log.db").open() as log, socket.create_server((host.ip, self.hosts.rpc_port)):
            fcntl.flock(log, fcntl.LOCK_EX)
            self.assertRegex(check_config(host).stdout, "(?s)would take over.*valid")
            host.set(STORAGE_LOCK_WAIT="1s")
            self.assert_refused(host, "op-conductor or another process still uses")
            self.assertFalse((host.data / "lock").exists())
            host.set(STORAGE_LOCK_WAIT="1m")
            host.launch()
            eventually(lambda: host.log().count("held by another process") == 2)
        host.await_log("OpConductor started")

    def test_a_slow_takeover_passes_probes_and_keeps_a_restarted_op_conductor_out(self):
        host = self.follower()
        disk = host.preload("disk_faults", "CONDUCTOR_DISK_FAULTS")
        disk.write_text("hold")
        host.launch()
        eventually((host.data / "conversion").exists)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                rival = pool.submit(self.stores, host.data)
                for path in ("/livez", "/healthz"):
                    fetch(host.url, path)
                time.sleep(1)
            finally:
                disk.unlink()
            self.assertRaisesRegex(OSError, "invalid database", rival.result)
        host.await_log("event=takeover_done")

    def test_files_that_the_user_may_not_read_or_delete_are_refused(self):
        host = self.follower()
        before = files_of(host)
        if os.geteuid() == 0:
            host.wrapper = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
        for path, mode in ((host.data / "raft-log.db", 0), (host.data / "raft-log.db", 0o400),
                           (next(host.data.glob("snapshots/*")), 0o500)):
            path.chmod(mode)
            foreseen, refusal = check_config(host), host.start(refused=True)
            path.chmod(0o700)
            self.assertEqual(foreseen.returncode, 1)
            for text in (foreseen.stdout, refusal):
                self.assertRegex(text, f"{path.name}: Permission denied.*chown -R")
        self.assertTrue(files_of(host) == before)

    @unittest.skipUnless(os.geteuid() == 0, "a small volume needs root")
    def test_too_little_space_is_named_in_bytes(self):
        host = self.follower("-append 30 -size 100000")
        copy = host.copy_data()
        host.wrapper = ["unshare", "--mount", "sh", "-ec",
                        f'mount -t tmpfs -o size=5m none {host.data}; cp -a --sparse=always {copy}/. {host.data}; '
                        f'fallocate -l 3m {host.data}/other; exec "$@"', "sh"]
        self.assertIn("may not suffice", check_config(host).stdout)
        self.assertRegex(host.start(refused=True), r"needs \d{7} bytes of free space")


if __name__ == "__main__":
    unittest.main()
