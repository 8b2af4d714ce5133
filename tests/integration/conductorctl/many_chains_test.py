"""An operator with several chains. tests/packaging/chains_test.py runs them as systemd instances."""
import json
import socket
import subprocess
import time
import unittest

from rig.doubles import Terminal
from rig.harness import BIN
from rig.hosts import ENVIRONMENT, Hosts, HostsTest, run_tool
from rig.locked import CREDENTIALS, TOKENS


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

    def test_secure_init_keeps_the_chain_of_its_directory(self):
        host = self.make_hosts(1)[1]
        host.ctl("--network acme secure init locks acme-1=10.0.0.1")
        for name in ("tokens/batcher", "hosts/acme-1/auth"):
            (self.hosts.folder / "locks" / name).unlink()
        done = host.ctl("secure init locks acme-1=10.0.0.1 acme-2=10.0.0.2")
        self.assert_prints(done, '-g "$(systemctl show -P Group conductord@acme)" -t /etc/conductord/acme/security', "reload conductord@acme")
        self.assertIn("/etc/conductord/acme/", (self.hosts.folder / "locks/hosts/acme-2/security.toml").read_text())
        host.ctl("secure init renewed acme-1=10.0.0.1 --replaces locks")
        self.assertIn("/etc/conductord/acme/", (self.hosts.folder / "renewed/hosts/acme-1/security.toml").read_text())
        self.assert_prints(host.ctl("--network bolt secure init locks bolt-1=10.0.0.1", 2), "has the files of conductord@acme")

    def test_each_network_gets_only_its_own_token(self):
        ink, zora = self.chain("ink-mainnet"), self.chain("zora-mainnet")
        for host, token in ((ink, TOKENS["operator"]), (zora, "z" * 32)):
            (host.folder / "token").write_text(token)
            (host.folder / "auth").write_text(CREDENTIALS.replace(TOKENS["operator"], token))
            (host.folder / "auth").chmod(0o600)
            host.stop()
            host.set(AUTH_FILE=str(host.folder / "auth"), AUTH_MODE="enforce")
            host.start()
        file = self.file_of(ink.folder, **{"ink-mainnet": ink.url, "zora-mainnet": zora.url})
        file.write_text(file.read_text().replace("[networks.zora-mainnet]", f'[networks.zora-mainnet]\ntoken_file = "{zora.folder}/token"'))

        def locked_out(options, **shell):
            rows = json.loads(run_tool(f"status -o json -c {file} {options}", None, env=shell).stdout)["networks"]
            return [row["name"] for row in rows if "locked_out" in json.dumps(row)]

        self.assertEqual(locked_out(""), ["ink-mainnet"])
        self.assertEqual(locked_out(f"--token-file {ink.folder}/token"), [])
        # The local daemon's token would be accepted, but that network does not list the daemon.
        self.assertEqual(locked_out("", **ink.variables), [])
        self.assertEqual(locked_out("", **ink.variables | {"OP_CONDUCTOR_RAFT_SERVER_ID": "other-1"}), ["ink-mainnet"])
        rows = self.assert_shape("all", run_tool(f"doctor --all-networks -o json -c {file}", None))["networks"]
        self.assertEqual([row["result"] is None for row in rows], [True, False])

    def test_two_hundred_networks_fit_into_the_usual_limit_of_files(self):
        ink = self.chain("ink-mainnet")
        file = ink.folder / "chains.toml"
        file.write_text("".join(f'[networks.n{number}]\nsequencers = ["ink-mainnet-1"]\n' for number in range(200))
                        + f'[sequencers.ink-mainnet-1]\nconductor_rpc_url = "{ink.url}"\n')
        done = subprocess.run(["prlimit", "--nofile=1024:1024", BIN / "conductorctl", "status", "-c", file, "-o", "json", "--timeout", "20s"],
                              env=ENVIRONMENT, capture_output=True, text=True, check=False)
        self.assertEqual([row["status"]["leader"] for row in json.loads(done.stdout)["networks"]], ["ink-mainnet-1"] * 200)

    def test_the_log_shows_a_stop_of_the_sequencer(self):
        ink = self.chain("ink-mainnet")
        for command in ("pause --force", "sequencer stop"):
            ink.ctl(command)
        self.assertRegex(ink.ctl("log").stdout, "stopped its sequencer.*requested by an operator")

    def test_check_reads_the_selected_files(self):
        host = self.make_hosts(1)[1]
        self.assertTrue(self.assert_shape("check", host.ctl("check -o json"))["ok"])
        (host.folder / "conductord.toml").write_text("[tls]\nmoed = 'off'\n")
        self.assert_prints(run_tool(f"check --env-file {host.env_file}", 1), "moed")
        self.assert_prints(run_tool("transfer --all-networks", 2), "--all-networks is for")
        self.assert_prints(run_tool("drain seq-1 --all-networks", 2), "cannot be combined")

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
