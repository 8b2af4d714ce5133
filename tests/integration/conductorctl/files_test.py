"""A missing file, an ignored line and a value of the wrong type each give a message with their place."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.hosts import ENVIRONMENT, PRODUCT, HostsTest, run_tool
from rig.namespaces import require

MEMBER = '[sequencers.a]\nconductor_rpc_url = "http://127.0.0.1:1"\n'
NODES = "nodes:\n  a:\n    rpc_address: http://127.0.0.1:1\n"


class Files(HostsTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="files-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name, content):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path

    def check(self, code, toml="", *words):
        """Runs --check-config. `toml` overrides a complete configuration."""
        base = self.write("conductord.toml", f"""
            consensus = {{ addr = "127.0.0.1", port = 0 }}
            rpc = {{ addr = "127.0.0.1", port = 0 }}
            raft = {{ server.id = "a", storage.dir = "{self.folder}" }}
            node.rpc = "http://127.0.0.1:1"
            execution.rpc = "http://127.0.0.1:2"
            healthcheck = {{ interval = 1, unsafe-interval = 5, min-peer-count = 1 }}""")
        self.write("conf.d/10.toml", toml)
        done = subprocess.run([PRODUCT / "conductord", "--check-config", f"--config={base}", *words], env=ENVIRONMENT,
                              capture_output=True, text=True, timeout=60, check=False)
        done.text = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, done.text)
        return done

    def test_the_check_says_what_the_unit_needs_for_another_data_directory(self):
        for directory, noted in (("/mnt/raft", True), ("/var/lib/conductord-2", True), ("/var/lib/conductord", False), ("/var/lib/conductord/a", False)):
            self.assertEqual(f"ReadWritePaths={directory} " in self.check(0, f'raft.storage.dir = "{directory}"').text, noted, directory)

    def test_a_read_only_data_directory_names_the_setting_of_the_unit(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.start()
        host.stop()
        host.wrapper = [*require("--mount"), "sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$1"', host.data.parent]
        for _ in "with data", "empty":
            self.assertRegex(host.start(refused=True), f"Read-only file system; .*ReadWritePaths={host.data.parent} ")
            host.wipe()

    def test_a_read_only_volume_must_be_mounted_again(self):
        host = self.make_hosts(1, PEERS_RPC="")[1]
        host.data.parent.mkdir(parents=True, exist_ok=True)
        host.wrapper = [*require("--mount"), "sh", "-c", 'mount -t tmpfs -o ro volume "$0" && exec "$1"', host.data.parent]
        refusal = host.start(refused=True)
        self.assertRegex(refusal, "Read-only file system; .*dmesg.*mount the volume again")
        self.assertNotRegex(refusal, "ReadWritePaths|must own")

    def test_a_named_file_must_exist(self):
        for option in "--env-file", "--config":
            self.assert_prints(run_tool(f"pause {option} {self.folder}/typo", 2), f"{option} {self.folder}/typo: no such file")
            self.assert_prints(run_tool(f"pause {option} {self.folder}", 2), "is a directory")
            self.assert_prints(run_tool(f"pause --rpc 127.0.0.1:1 {option} {self.folder}/typo", 1), "warning", "no such file")
        self.assertNotIn("warning", run_tool("pause --rpc 127.0.0.1:1 --config ''", 1).text)  # as for the daemon: no file
        self.assert_prints(run_tool("pause", 2, {"CONDUCTORCTL_ENV_FILE": f"{self.folder}/typo"}), "no such file")

    def test_ignored_lines_of_an_env_file_are_named(self):
        path = self.write("e.env", "\ufeffA=1\nB='two\nlines'\nexport OP_CONDUCTOR_RPC_ADDR=::1\nOP_CONDUCTOR_PAUSED: true\n"
                          "OP_CONDUCTOR_RPC_PROT=2\nOP_CONDUCTOR_RPC_PORT=1\nC=\"open\nOP_CONDUCTOR_RPC_PORT=3\n")
        self.assert_prints(run_tool(f"pause --env-file {path}", 1), "e.env:1: the line is ignored: it begins with a byte order mark",
                           "e.env:4: the line is ignored: systemd does not accept `export`", "e.env:5: the line is ignored",
                           "unknown variable OP_CONDUCTOR_RPC_PROT", "e.env:8: a quote is not closed", "127.0.0.1:1")

    def test_a_carriage_return_ends_a_line_of_an_env_file(self):
        path = self.write("e.env", "# local\rOP_CONDUCTOR_RPC_PORT=1\rOP_CONDUCTOR_RPC_ADDR=127.0.0.2\r")
        self.assert_prints(run_tool(f"pause --env-file {path}", 1), "http://127.0.0.2:1")

    def test_a_carriage_return_ends_a_line_of_the_credentials(self):
        path = self.write("auth", f"# tokens\rop-node node {'a' * 32}\r\nnonsense\r")
        self.assert_prints(self.check(1, "", "--auth.mode=enforce", f"--auth.file={path}"), "auth:3: a word is missing")

    def test_a_toml_value_gets_the_checks_of_a_variable(self):
        for value, reason in [("${HOSTNAME}", "placeholder"), ("{{ inventory_hostname }}", "placeholder"), ("a ", "whitespace"),
                              ("a\n", "whitespace"), ("a\tb", "control"), ("'a'", "quotes"), ("-a", 'must not begin with "-"')]:
            self.assert_prints(self.check(1, f"\nraft.server.id = {json.dumps(value)}"), "10.toml:2:18: raft.server.id", reason,
                               "1 problem")
        self.assert_prints(self.check(1, 'node.rpc = "http://${HOST}:1"'), "placeholder", "1 problem")
        self.assert_prints(self.check(1, 'plugins.directories = ["/a", "$HOME/b"]'), "placeholder")
        self.assert_prints(self.check(1, '[[peers.rpc]]\nid = "{{ peer }}"\nurl = "http://b"'), "10.toml:2:6", "placeholder")

    def test_a_doubtful_value_is_a_warning_if_it_is_unused_or_the_member_has_data(self):
        self.assert_prints(self.check(0, 'raft.server.id = "${HOSTNAME}"', "--raft.server.id=b"), "event=doubtful_value")
        (self.folder / "a ").mkdir()
        self.assert_prints(self.check(0, 'raft.server.id = "a "'), "event=doubtful_value")
        self.assert_prints(self.check(1, 'raft.server.id = "a "\nnode.rpc = "http://${HOST}:1"'), "is not of the form")

    def test_conf_d_skips_the_files_of_tools_and_names_other_files(self):
        self.write("conf.d/._10.toml", b"\0\5\26\7")
        (self.folder / "conf.d/.#10.toml").symlink_to("user@host.1234")
        self.assertNotIn("ignoring", self.check(0).text)
        for name in "20.toml.txt", "30.conf", ".40.toml":
            self.write(f"conf.d/{name}", "nonsense")
            self.assert_prints(self.check(0), f"conf.d/{name}")

    def test_further_lines_of_a_token_file_are_named(self):
        token = self.write("token", "old\nnew\n")
        self.assert_prints(self.check(0, f'[[peers.rpc]]\nid = "b"\nurl = "http://b"\ntoken_file = "{token}"'), "only the first line")

    def test_the_tool_names_a_peer_whose_files_are_missing(self):
        for key in "token_file", "ca":
            path = self.write("c.toml", f'rpc.port = 1\n[[peers.rpc]]\nid = "b"\nurl = "https://127.0.0.1:2"\n{key} = "/absent"')
            self.assert_prints(run_tool(f"pause --config {path}", 1), "warning", "/absent")

    def test_a_rollup_config_says_what_is_not_compared(self):
        for content, message in [
            ('{"l2_chain_id":"999"}', "l2_chain_id must be a whole number"),
            ('{"l2_chain_id":1,"block_time":"2s"}', "block_time must be a whole number"),
            ('{"l2_chain_id":1,"canyon_time":"n/a"}', "canyon_time must be a whole number"),
            ('{"l2_chain_id":1,"genesis":{"l2":5}}', "genesis.l2 must be an object"),
            ('{"result":{"l2_chain_id":1}}', "whole RPC response"),
            ('{"config":{"chainId":1},"alloc":{}}', "it is the engine's genesis.json"),
            ('{"block_time":2}', "it has no l2_chain_id"),
            ('{\n "l2_chain_id": 1,\n}', "3:1: unexpected"),
            ('{"l2_chain_id":1}'.encode("utf-16"), "save the file as UTF-8"),
            ("[" * 20000, "nested more than"),
        ]:
            self.assert_prints(self.check(0, "", f"--rollup.config={self.write('rollup.json', content)}"), message)
        path = self.write("rollup.json", '\ufeff{"l2_chain_id":1,"jovian_time":null}')
        self.assertNotIn("rollup config", self.check(0, "", f"--rollup.config={path}").text)

    def test_nesting_has_a_limit(self):
        key = "a." * 50000 + "a"
        for toml in f"{key} = 1", f"[{key}]", f's = """x""""\n{key} = 1', "a = " + f"{{ {'a.' * 200}a = " * 200:
            self.assert_prints(self.check(1, toml), "more than 2000 dots")
            self.assert_prints(run_tool(f"status --cluster {self.write('c.toml', toml)}", 2), "more than 2000 dots")
        self.check(0, f"raft.allow-cidr = {json.dumps(['10.0.0.0/8'] * 300)}")
        self.assert_prints(run_tool(f"monitor {self.write('m.yaml', NODES + 'x: ' + '[' * 200000)}", 2), "m.yaml:4: nested more than 64")

    def test_another_encoding_is_reported_in_its_line(self):
        comment = "# Zürich\n".encode("cp1252")
        self.assert_prints(run_tool(f"monitor {self.write('m.yaml', NODES.encode() + comment)}", 2), "m.yaml:4:4: not UTF-8")
        self.assert_prints(self.check(1, b"\n\n\n" + comment), "10.toml:4:4: not UTF-8")

    def test_a_cluster_file_names_what_is_ignored(self):
        path = self.write("c.toml", f'cert_path = "absent.pem"\n{MEMBER}owner = "ops"\nraft_addr = "${{HOST}}:1"\n')
        self.assert_prints(run_tool(f"pause a --cluster {path}", 1), "c.toml:4:1: owner: unknown key", "absent.pem does not exist",
                           "c.toml:5:1: raft_addr: a placeholder")


if __name__ == "__main__":
    unittest.main()
