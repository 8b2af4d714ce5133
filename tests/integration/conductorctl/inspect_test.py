"""Finding and showing a cluster, with faulty members and wrong addresses. No case changes the shared cluster."""
import json
import re
import ssl
import subprocess
import threading
import unittest

from rig.doubles import Terminal, reporting, serve
from rig.harness import post
from rig.hosts import Hosts, HostsTest, eventually, run_tool


class Inspect(HostsTest):
    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts(4, patient=True)
        cls.addClassCleanup(cls.hosts.close)
        cls.hosts.bootstrap()
        cls.rpc = f"--rpc {cls.hosts[2].url}"

    def test_every_source_of_one_address_finds_all_members(self):
        host = self.hosts[3]
        toml = host.folder / "conductord.toml"
        toml.write_text(f'[rpc]\naddr = "{host.ip}"\nport = {self.hosts.rpc_port}\n')
        for done in (host.ctl("status"), run_tool(f"status --config {toml}"),
                     run_tool(f"status --rpc {self.hosts[4].url},{host.url.removeprefix('http://')}"),
                     run_tool("status", env={"CONDUCTORCTL_RPC": host.url}),
                     run_tool("status", env={"CONDUCTOR_CONFIG": str(self.hosts.cluster_file())})):
            self.assertRegex(done.stdout, r"seq-1 +leader +healthy +no +yes.*\nseq-2 +follower.*\nseq-3 +follower")
            self.assertNotIn("\x1b", done.text)

    def test_json_has_the_documented_shapes(self):
        for command in ("status", "health", "members", "log", "networks"):
            self.assert_shape(command, run_tool(f"-c {self.hosts.cluster_file()} {command} -o json"))
        self.assert_shape("error", run_tool(f"{self.rpc} pause nobody -o json", 2))
        self.assertEqual(self.assert_shape("change", run_tool(f"{self.rpc} drain seq-1 -n -o json"))["result"], "planned")
        self.assertTrue(self.hosts[1].call("conductor_leader"))

    def test_an_unknown_id_gets_the_nearest_one(self):
        for command in ("transfer --to", "pause", "health", "drain", "member remove", "override on", "sequencer move"):
            self.assert_prints(run_tool(f"{self.rpc} {command} seq3", 2), 'did you mean "seq-3"?')

    def test_another_program_is_called_no_conductor(self):
        engine = self.hosts[1].variables["OP_CONDUCTOR_EXECUTION_RPC"]
        for command, code in (("status", 1), ("pause --all", 1), ("bootstrap", 1), ("reload", 1), ("plugin list", 0)):
            self.assert_prints(run_tool(f"--rpc {engine} {command}", code), "this is not a conductor")
        self.assert_prints(run_tool(f"{self.rpc} reload --dry-run", 1), "RPC_ENABLE_ADMIN")

    def test_a_fix_repeats_the_address_but_no_password(self):
        self.assert_prints(run_tool(f"{self.rpc} sequencer stop", 1), f"conductorctl pause --all {self.rpc}")
        self.assertNotIn("hunter2", run_tool(self.rpc.replace("//", "//me:hunter2@") + " sequencer stop", 1).text)

    def test_members_that_hang_or_send_nonsense_become_rows(self):
        def is_relayed():
            done = run_tool(f"-c {file} status --timeout 1s", 3)
            self.assertRegex(done.stdout, r"\nseq-2 .*\nseq-3 .*\nseq-9 +unreachable")
            self.assertNotIn("\x1b", done.text)
            return re.search(r"\nseq-2 +follower", done.stdout)

        for body in (None, b"<html>", b"", b"[" * 100000, {"result": 7}, {"result": {"id": 3}},
                     {"error": {"code": 1, "message": "\x1b[2J"}}):
            url = serve(self, lambda _, body=body: body)
            file = self.hosts.cluster_file(urls={2: url}, more=f'[sequencers.seq-9]\nconductor_rpc_url = "{url}/9"\n')
            file.write_text(file.read_text().replace('"seq-3"]', '"seq-3", "seq-9"]'))
            eventually(is_relayed)  # seq-2 reports through Raft, unless it stalls for the 0.7 s of that call
        self.assert_prints(run_tool(f"-c {file} pause seq-2", 1), "needs its RPC port")
        self.assert_shape("status", run_tool(f"-c {file} status -o json", 3))

    def test_all_members_are_asked_at_once(self):
        barrier = threading.Barrier(3, timeout=10)

        def together(host):
            def respond(request):
                barrier.wait()
                return post(host.url, request)
            return serve(self, respond)
        run_tool(f"-c {self.hosts.cluster_file(urls={n: together(self.hosts[n]) for n in (1, 2, 3)})} health")

    def test_two_leaders_are_critical_and_block_changes(self):
        file = self.hosts.cluster_file(urls={2: serve(self, reporting(self.hosts[2], leader=True))})
        self.assert_prints(run_tool(f"-c {file} status", 3), "CRITICAL", "seq-1, seq-2")
        for command in ("transfer --to seq-3", "member remove seq-3 --force", "bootstrap"):
            self.assert_prints(run_tool(f"-c {file} {command}", 1), "seq-1", "seq-2", "lead")

    def test_an_old_cluster_file_is_reported_and_not_applied(self):
        file = self.hosts.cluster_file((1, 2, 4))
        self.assert_prints(run_tool(f"-c {file} status", 3), "seq-3 is a member, but is missing in", "seq-4 does not respond")
        for command in ("bootstrap", "member sync"):
            self.assert_prints(run_tool(f"{command} {file}", 1), "out of date")
        self.hosts.cluster_file(urls={2: self.hosts[3].url, 3: self.hosts[2].url})
        self.assert_prints(run_tool(f"-c {file} pause seq-2", 1), "has the id seq-3")

    def test_https_trusts_the_certificate_of_the_file_or_of_the_option(self):
        folder = self.hosts.folder
        for name in ("right", "wrong"):
            subprocess.run(f"openssl req -x509 -newkey ed25519 -nodes -subj /CN={name} -addext subjectAltName=IP:127.0.0.1 "
                           f"-keyout {name}.key -out {name}.pem".split(), cwd=folder, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "right.pem", folder / "right.key")
        file = self.hosts.cluster_file(urls={3: serve(self, reporting(self.hosts[3]), tls)})
        file.write_text('cert_path = "./right.pem"\n' + file.read_text())
        run_tool(f"-c {file} status")
        self.assert_prints(run_tool(f"-c {file} status --cert {folder}/wrong.pem", 3), "certificate")

    def test_rollup_boost_mode_is_read_and_set(self):
        state = {"execution_mode": "enabled"}

        def debug_api(request):
            if request["method"] == "debug_setExecutionMode":
                state.update(request["params"][0])
            return {"result": state}
        file = self.hosts.cluster_file(more=f'rollup_boost_debug_rpc_url = "{serve(self, debug_api)}"\n'
                                            f'builder_rpc_url = "{self.hosts[4].node_url}"\n')
        self.assert_prints(run_tool(f"-c {file} rollup-boost-mode seq-3 dry_run"), "from enabled to dry_run")
        (row,) = self.assert_shape("rollup-boost-mode", run_tool(f"-c {file} rollup-boost-mode -o json"))["members"]
        self.assertEqual(row["mode"], "dry_run")
        self.assertIsInstance(row["builderLag"], int)
        self.assert_prints(run_tool(f"-c {file} rollup-boost-mode seq-1 disabled", 2), "--debug-rpc")

    def test_a_terminal_gets_colours_redraws_and_a_question(self):
        tool = f"conductorctl {self.rpc}"
        Terminal(self, f"{tool} status --watch --interval 50ms").expect("\x1b[32mhealthy").expect("\x1b[H", 3)
        self.assertNotIn("\x1b", Terminal(self, f"{tool} status", NO_COLOR="1").expect("voters").text)
        lines = Terminal(self, f"{tool} status -w --interval 50ms -o json").expect("\n", 2).text.splitlines()
        self.assertEqual(json.loads(lines[1])["leader"], "seq-1")
        Terminal(self, f"{tool} pause").expect("Proceed? [y/N]").type("\n").expect("nothing was changed")
        self.assertFalse(self.hosts[2].call("conductor_paused"))
        Terminal(self, f"{tool} pause").expect("Proceed?").type("y\n").expect("Done")
        Terminal(self, f"{tool} resume --yes").expect("Done")

    def test_the_options_leave_room_for_their_values_on_a_terminal(self):
        text = Terminal(self, f"sh -c 'conductorctl {self.rpc} config; echo THE END'", NO_COLOR="1").expect("THE END").text
        self.assertLess(text.splitlines()[0].index("VALUE"), 65)

    def test_each_shell_completes_commands_options_ids_and_files(self):
        file = self.hosts.cluster_file()
        shells = {"bash --norc": "source <(conductorctl completion bash)",
                  "zsh -f": "autoload compinit; compinit -u -D; source <(conductorctl completion zsh)",
                  "fish --no-config": "conductorctl completion fish | source"}
        for shell, load in shells.items():
            with self.subTest(shell):
                terminal = Terminal(self, shell, HOME=str(self.hosts.folder))
                terminal.type(f"{load}; echo load''ed\n").expect("loaded")
                terminal.type(f"conductorctl --clu\t{str(file)[:-3]}\t--output j\tmember dem\tseq-3\t--dry\t\n")
                terminal.expect('"command":"member demote","result":"planned"')
        self.assertEqual(run_tool(f"__complete {self.rpc} transfer --to s").stdout.split(), ["seq-1", "seq-2", "seq-3"])


if __name__ == "__main__":
    unittest.main()
