"""An operator with several chains. tests/packaging/chains_test.py runs them as systemd instances."""
import json
import socket
import time
import unittest

from rig.doubles import Terminal
from rig.hosts import Hosts, HostsTest, run_tool


class ManyChains(HostsTest):
    def chain(self, name, count=1):
        hosts = Hosts(count, patient=True, STORAGE_RETAIN_BYTES="8MiB", NETWORK=name, RPC_ENABLE_ADMIN="true", **({"PEERS_RPC": ""} if count == 1 else {}))
        self.addCleanup(hosts.close)
        for host in hosts.all:
            host.set(RAFT_SERVER_ID=f"{name}-{host.id[-1]}")
            host.sim("peerCount", 2)
            host.start()
        hosts[1].ctl("bootstrap --force")
        return hosts[1]

    def file_of(self, folder, **urls):
        path = folder / "chains.toml"
        path.write_text("".join(f'[networks.{name}]\nsequencers = ["{name}-1"]\n[sequencers.{name}-1]\nconductor_rpc_url = "{url}"\n'
                                for name, url in urls.items()))
        return path

    def test_a_flag_wins_over_the_variables_of_another_chain(self):
        ink, zora = self.chain("ink-mainnet"), self.chain("zora-mainnet")
        of_ink = self.file_of(ink.folder, **{"ink-mainnet": ink.url})
        of_zora = self.file_of(zora.folder, **{"zora-mainnet": zora.url})
        (zora.folder / "conductord.toml").touch()
        shells = [{"CONDUCTORCTL_RPC": ink.url}, {"CONDUCTORCTL_CLUSTER": str(of_ink)}, {"CONDUCTOR_CONFIG": str(of_ink)},
                  {"CONDUCTORCTL_ENV_FILE": str(ink.env_file)}, ink.variables]
        for flag in (f"--env-file {zora.env_file}", f"--config {zora.folder}/conductord.toml", f"--rpc {zora.url}", f"--cluster {of_zora}"):
            for shell in shells:
                with self.subTest(flag=flag, shell=list(shell)[0]):
                    done = run_tool(f"{flag} pause --all --force --dry-run", env=shell)
                    self.assert_prints(done, "Network: zora-mainnet\nPlan:")
                    self.assertNotIn("ink-mainnet", done.text)

        flag = f"--config {zora.folder}/conductord.toml"
        Terminal(self, f"conductorctl {flag} pause --force").expect("Network: zora-mainnet\r\nProceed?").type("y\n").expect("Done")
        self.assertEqual((ink.call("conductor_paused"), zora.call("conductor_paused")), (False, True))
        for command in ("status", "status -o json", "doctor"):
            self.assertRegex(run_tool(f"{flag} {command}", None).text, f"conductorctl resume .*{flag}")
        self.assert_prints(run_tool(f"{flag} reload"), "Network: zora-mainnet\nDone")

    def test_secure_init_writes_the_paths_of_the_selected_chain(self):
        host = self.make_hosts(1)[1]
        (host.folder / "conductord.toml").touch()
        for number, (flag, directory, unit) in enumerate(((f"--env-file {host.env_file}", host.folder, "conductord"),
                                                          ("--network acme", "/etc/conductord/acme", "conductord@acme"))):
            done = host.ctl(f"{flag} secure init locks{number} acme-1=10.0.0.1")
            self.assert_prints(done, f"-t {directory}/conf.d security.toml", f"systemctl reload {unit}\n")
            self.assertIn(f'file = "{directory}/security/auth"', (self.hosts.folder / f"locks{number}/hosts/acme-1/security.toml").read_text())
        self.assert_prints(host.ctl("--network acme status", 2), "/etc/conductord/acme/conductord.env")

    def test_status_has_a_line_for_each_chain_and_asks_all_at_once(self):
        ink, zora = self.chain("ink-mainnet"), self.chain("zora-mainnet")
        zora.ctl("pause --force")
        running = {"ink-mainnet": ink.url, "zora-mainnet": zora.url}
        done = run_tool(f"status -c {self.file_of(ink.folder, **running)}", 3)
        self.assertRegex(done.stdout, r"(?m)^ink-mainnet +ink-mainnet-1 +\d+ .*\nzora-mainnet +zora-mainnet-1 +\d+ .*(WARNING|CRITICAL) +\w+")

        frozen = {f"frozen{number}": "http://127.0.0.1:%d" % self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                  for number in range(18)}
        began = time.monotonic()
        done = run_tool(f"status --timeout 2s -o json -c {self.file_of(ink.folder, **running, **frozen, typo='http://:x')}", 4)
        self.assertLess(time.monotonic() - began, 18)  # half of the time that one after the other would take
        rows = self.assert_shape("overview", done)["networks"]
        self.assertEqual([row["exitCode"] for row in rows[1:]], [3, *[4] * 18, 2])
        self.assertEqual((rows[0]["status"]["leader"], rows[0]["newestBlock"] > 0), ("ink-mainnet-1", True))
        self.assertIn("--network zora-mainnet", json.dumps(rows[1]["status"]["problems"]))


if __name__ == "__main__":
    unittest.main()
