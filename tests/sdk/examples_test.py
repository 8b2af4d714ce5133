"""A cluster that runs an example of config/ survives the maintenance of one member."""
import re
import unittest

from rig.harness import BIN, ROOT
from rig.hosts import eventually
from rig.plugin_hosts import NETWORK_FILES, PluginHostsTest

VOLUME_OF_THE_CHART = 4 << 30


class Examples(PluginHostsTest):
    def maintain(self, files, **variables):
        """The first file is the daemon's configuration. The members have no peers but each other."""
        hosts = self.prepare(3, **variables)
        for host in hosts.all:
            (host.folder / "networks.d").mkdir()
            for name, text in files.items():
                (host.folder / name).write_text(host.localize(text))
            self.use_first_block_only(host)
            host.set(CONFIG=str(host.folder / next(iter(files))))
            host.environment |= {"LD_PRELOAD": str(BIN.parent / "tests/integration/volume/libsmall_volume.so"),
                                 "CONDUCTOR_VOLUME": str(host.data), "CONDUCTOR_VOLUME_BYTES": str(VOLUME_OF_THE_CHART)}
        leader, successor, drained = hosts.bootstrap(borrowed_name=True).roles()
        drained.ctl("drain")
        drained.stop()
        drained.node.kill()
        for host in (leader, successor):
            host.sim("peerCount", 1)
        runs = successor.sim("status")["cl_calls"]["opp2p_peerStats"]
        eventually(lambda: successor.sim("status")["cl_calls"]["opp2p_peerStats"] > runs + 2)
        self.assertEqual([host.call("conductor_sequencerHealthy") for host in (leader, successor)], [True, True])
        leader.ctl("transfer")
        self.await_block_from(successor)

    def maintain_network(self, name):
        without_own_plugin = re.sub(r"# Warns if.*", "", NETWORK_FILES[name], flags=re.S)  # as the file advises
        self.maintain({name: without_own_plugin, "conf.d/disk.toml": NETWORK_FILES["conf.d/disk.toml"]})

    def test_mainnet(self):
        self.maintain_network("mainnet.toml")

    def test_testnet(self):
        self.maintain_network("testnet.toml")

    def test_the_defaults_with_a_profile_of_ones_own(self):
        self.maintain({"conductord.toml": (ROOT / "config/conductord.example.toml").read_text(),
                       "networks.d/our-chain.toml": (ROOT / "config/our-chain.toml").read_text(),
                       "conf.d/profiles.toml": 'plugins.profiles = [{ plugin = "io.conductord.profile-files", '
                                               'options = { directory = "/etc/conductord/networks.d" } }]'}, NETWORK="our-chain")


if __name__ == "__main__":
    unittest.main()
