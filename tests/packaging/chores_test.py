"""chores_test.py DIRECTORY: a provider's chores on three hosts, beside chains that are suspended, halted or have one voter."""
# ctest: STAGE packages
import shutil
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rig.hosts import eventually
from rig.provider import ProviderTest

DRAIN, UNDRAIN = "conductorctl drain --all-networks --except solo", "conductorctl undrain --all-networks"


class Chores(ProviderTest):
    packages = Path(sys.argv.pop(1)).resolve()

    def halt(self, chain):
        chain.ctl(1, "pause --all")
        chain.ctl(1, "sequencer stop")
        return chain.blocks()

    def assert_grows(self, chain):
        before = chain.blocks()
        eventually(lambda: chain.blocks() > before + 1)

    def update_kernels(self, acme, halted):
        refusal = self.refusal(1, "conductorctl drain --all-networks")
        self.assertIn("--except solo", refusal)
        self.assertNotIn("--force", refusal)
        self.assertEqual(acme.paused(), [])
        for number in (1, 2, 3):
            self.on(number, f"{DRAIN}; {DRAIN}")
            self.reboot(number)
            self.assertIn(f"halted-{number} stays paused", self.on(number, UNDRAIN))
            self.assertEqual(acme.paused(), [])
        self.assertEqual(len(halted.paused()), 3)

    def rotate_tokens(self, acme):
        stale = acme.locks.with_name("stale")
        shutil.copytree(acme.locks, stale)
        for file in (*acme.locks.glob("hosts/*/auth"), acme.locks / "tokens/member", acme.locks / "tokens/operator"):
            file.unlink()
        acme.make_locks((1, 2, 3))
        for number in (1, 2, 3):
            acme.provide_folder(number, (1, 2, 3))
        self.assertIn("without --drop-old", self.refusal(1, "conductorctl instance create acme --from /srv/acme --drop-old"))
        for flag in ("", "--drop-old"):
            for number in (1, 2, 3):
                self.assertEqual([acme.install(number, flag), acme.install(number, flag)], ["reloaded", "unchanged"])
                acme.ctl(number, "status")
        self.on(1, "sort /srv/acme/auth > /srv/sorted; sort /etc/conductord/acme/security/auth | cmp - /srv/sorted")
        shutil.copytree(stale / "hosts/acme-1", self.machines[1].root / "srv/stale")
        self.assertIn("withdrawn token", self.refusal(1, "conductorctl instance create acme --from /srv/stale"))

    def rotate_the_authority(self, acme):
        old, acme.locks = acme.locks, acme.locks.with_name("acme-locks-2")
        acme.make_locks((1, 2, 3), replaces=old)
        for number in (1, 2, 3):
            acme.provide_folder(number, (1, 2, 3))
        self.assertEqual([acme.install(1), acme.install(1)], ["reloaded", "unchanged"])
        stale = "conductorctl instance create acme --from /srv/acme-locks/hosts/acme-1"
        self.assertIn("lacks the newer CA", self.refusal(1, f"{stale} --drop-old"))
        for flag, numbers in (("", (2, 3)), ("", (1, 2, 3)), ("--drop-old", (1, 2, 3))):
            for number in numbers:
                self.assertEqual(acme.install(number, flag), "reloaded")
                acme.ctl(number, "status")
        self.assertEqual(acme.install(1), "unchanged")
        self.on(1, "cd /etc/conductord/acme/security; for file in ca.pem member.pem member.key; do cmp $file /srv/acme/$file; done")
        self.assertIn("older than the present", self.refusal(1, stale))

    def restore_a_host(self, chains):
        self.on(2, "tar -C /etc -cf /srv/backup.tar conductord")
        backup = (self.machines[2].root / "srv/backup.tar").read_bytes()
        self.machines[2].close()
        shutil.rmtree(self.machines[2].root)
        self.start_host(2)
        (self.machines[2].root / "srv/backup.tar").write_bytes(backup)
        self.on(2, "cd /srv; tar -xf backup.tar; cp -r conductord/networks.d /etc/conductord/")
        for chain in chains:
            create = f"conductorctl instance create {chain.name} --from /srv/conductord/{chain.name}"
            self.assertIn("ready to start", self.on(2, f"{create}; systemctl enable --now conductord@{chain.name}"))
            self.assertIn("unchanged", self.on(2, create))
        eventually(lambda: "survives the loss of 1" in chains[0].ctl(2, "status || true"))

    def replace_a_host(self, chains):
        self.start_host(4)
        chains[0].make_locks((1, 2, 4))
        for chain in chains:
            chain.add_node(4)
            folder = chain.provide_folder(4, (1, 2, 4))
            if chain.locks.exists():
                chain.give_node_its_token(4)
                self.on(4, f"sed -i s/warn/enforce/ /srv/{folder.name}/security.toml")
            self.assertEqual(chain.install(4), "ready to start")
            self.on(4, f"systemctl enable --now conductord@{chain.name}")
        replace = "conductorctl member replace --all-networks"
        self.assertIn("within the last minute", self.refusal(4, replace))
        self.machines[3].close()
        time.sleep(65)
        self.assertIn("acme-4 has replaced acme-3", self.on(4, replace))
        self.assertEqual(self.on(4, replace).count("Nothing to do"), 2 * len(chains))
        for chain in chains:
            self.assertEqual(sorted(name for name, one in chain.members(4).items() if one["voter"]), [f"{chain.name}-{n}" for n in (1, 2, 4)])

    def test_each_chore_works_beside_chains_that_are_not_well(self):
        self.start_hosts(3)
        halted, _, solo = self.onboard("halted"), self.onboard("suspended"), self.onboard("solo", [1])
        height = self.halt(halted)
        acme = self.onboard("acme", secured=True)
        for number in (1, 2, 3):
            acme.give_node_its_token(number)
            self.on(number, "systemctl disable --now conductord@suspended; sed -i s/warn/enforce/ /etc/conductord/acme/conf.d/security.toml;"
                            "systemctl reload conductord@acme; cp -a /etc/conductord/acme /etc/conductord/acme.bak")
            self.assertEqual(acme.install(number), "unchanged")
        self.assertIn("No chain has a problem", self.on(1, "conductorctl check"))
        self.update_kernels(acme, halted)
        self.rotate_tokens(acme)
        self.rotate_the_authority(acme)
        self.restore_a_host([acme, halted])
        self.replace_a_host([acme, halted])
        self.assertEqual((halted.blocks(), halted.paused()), (height, ["halted-1", "halted-2", "halted-4"]))
        self.assert_grows(acme)
        self.assert_grows(solo)
        numbers = [block["number"] for block in acme.ledger.blocks()]
        self.assertEqual(sorted(numbers), list(range(1, len(numbers) + 1)))

    def test_a_hold_is_apart_from_every_other_pause(self):
        self.start_hosts(3)
        acme, bolt = self.onboard("acme"), self.onboard("bolt")
        drain = "conductorctl drain --all-networks"
        acme.ctl(1, "drain --reason 'key change'")
        self.assertIn("acme-1 stays drained: key change", self.on(1, f"{drain}; {UNDRAIN}"))
        self.assertEqual((acme.paused(), bolt.paused()), (["acme-1"], []))
        acme.ctl(1, "undrain")

        self.on(1, drain)
        acme.ctl(2, "pause --all")
        acme.ctl(2, "resume --all")
        bolt.ctl(2, "resume bolt-1")
        self.assertEqual((acme.paused(), bolt.paused()), (["acme-1"], []))
        self.on(1, drain)
        height = self.halt(bolt)
        self.on(1, f"systemctl restart conductord@acme conductord@bolt; {UNDRAIN}")
        self.assertEqual((acme.paused(), len(bolt.paused()), bolt.blocks()), ([], 3, height))
        bolt.ctl(1, "resume --all")

        self.on(1, f"{drain}; systemctl stop conductord@bolt")
        bolt.ctl(2, "pause --all || true")
        self.assertIn("bolt-1 stays paused", self.on(1, f"systemctl start conductord@bolt; {UNDRAIN}"))
        bolt.ctl(1, "resume --all")

        bolt.ctl(1, "member demote bolt-3")
        self.on(3, "conductorctl member replace --all-networks")
        self.assertFalse(bolt.members()["bolt-3"]["voter"])
        bolt.ctl(1, "member promote bolt-3")

        for _ in range(4):
            with ThreadPoolExecutor() as threads:
                list(threads.map(lambda number: self.on(number, f"{drain} 2>&1 || true"), (1, 2)))
            drained = [[name[-1] for name in chain.paused()] for chain in (acme, bolt)]
            self.assertIn(drained, ([[], []], [["1"], ["1"]], [["2"], ["2"]]))
            for number in (1, 2):
                self.on(number, UNDRAIN)

        self.on(3, "systemctl stop conductord@bolt")
        self.assertIn("conductord@bolt is stopped", self.on(3, f"{drain} 2>&1"))
        self.assertIn("conductord@bolt is enabled, but does not run", self.refusal(3, UNDRAIN))
        self.assertEqual(acme.paused(), [])
        self.on(3, "systemctl start conductord@bolt; systemctl disable conductord@bolt; : > /etc/conductord/bolt/conductord.env")
        self.assertIn("is not enabled", self.refusal(3, "conductorctl doctor --all-networks"))
        eventually(lambda: "survives the loss of 1" in bolt.ctl(1, "status || true"))
        self.on(3, drain)
        self.assertEqual((acme.paused(), bolt.paused()), (["acme-3"], ["bolt-3"]))


if __name__ == "__main__":
    unittest.main()
