"""The command line, the cluster file and the files generated from the command table. No daemon runs."""
import re
import tempfile
import unittest
from pathlib import Path

from rig.doubles import serve
from rig.harness import ROOT
from rig.hosts import HostsTest, run_tool


class Usage(HostsTest):
    def setUp(self):
        self.url = serve(self, lambda _: b"nonsense")

    def test_the_packaged_manual_and_completions_are_current(self):
        for line, path in {"manual": "man/conductorctl.1", "completion bash": "completions/conductorctl.bash",
                           "completion zsh": "completions/_conductorctl", "completion fish": "completions/conductorctl.fish"}.items():
            self.assertEqual(run_tool(line).stdout, (ROOT / "packaging" / path).read_text(), "run packaging/completions/generate")

    def test_every_command_has_help_and_is_in_the_reference(self):
        commands = re.findall(r"^  ([a-z][a-z -]+?)  ", run_tool("--help").stdout, re.M)
        self.assertGreater(len(commands), 30)
        page = (ROOT / "docs/conductorctl.md").read_text()
        for command in commands:
            self.assert_prints(run_tool(f"help {command}"), f"Usage: conductorctl {command}")
            self.assertTrue(re.search(f"`(conductorctl )?{command}[ `]", page), command)
        rows = re.findall(r"^\| `.*?` \| `(.*?)`", page.split("## Coming from op-conductor-ops")[1], re.M)
        self.assertEqual(len([row for row in rows if row.startswith(tuple(commands))]), 13)

    def test_a_mistake_is_named_as_it_was_typed(self):
        for line, text in {"stauts": 'did you mean "status"?', "member remov x": 'did you mean "remove"?',
                           "member": "member replace", "transfer --dryrun": 'did you mean "--dry-run"?',
                           "transfer seq-2": "[--to ID]", "transfer --to ''": "the id is empty",
                           "transfer --to a --to b": "--to", "member add seq-4": "RAFT_ADDRESS is missing",
                           "override on --for soon": '--for: "soon"', "override on --for 60": "needs a unit",
                           "status --timeout 0": "--timeout", "pause --force=false": "force",
                           "drain --reason --dry-run": "--reason needs a value", "drain --reason -o": "--reason needs a value",
                           "log --last x": "--last", "rollup-boost-mode a off": "enabled, disabled, dry_run",
                           "status -c /nonexistent": "/nonexistent", "status --network x": "needs a cluster file"}.items():
            with self.subTest(line):
                self.assert_prints(run_tool(f"--rpc {self.url} {line}", 2), text)

    def test_a_mistake_in_the_cluster_file_has_its_line(self):
        member = f'[sequencers.seq-1]\nconductor_rpc_url = "{self.url}"\n'
        cases = {"": "no table [sequencers.ID]", "[sequencers": "c.toml:1:", "[sequencers.a]": "conductor_rpc_url is missing",
                 member + 'voting = "no"': "c.toml:3:1: voting: expected true or false",
                 member + "votng = false": 'did you mean "voting"?',
                 member + member.replace("seq-1", "seq-2"): "same conductor_rpc_url as seq-1",
                 member + '[networks.a]\nsequencers = ["seq1"]': 'did you mean "seq-1"?',
                 member + "[networks.a]\nsequencers = []\n[networks.b]\nsequencers = []": "c.toml:5:11: b: it has no sequencers"}
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder) / "c.toml"
            for content, text in cases.items():
                file.write_text(content)
                self.assert_prints(run_tool(f"status -c {file}", 2), text)
            self.assert_prints(run_tool(f"members -c {file}", 2), "several networks: a, b")
            for address, text in {"http://a:1": "c.toml:3:1: raft_addr", "0.0.0.0:50050": "cannot connect"}.items():
                file.write_text(f'{member}raft_addr = "{address}"')
                self.assert_prints(run_tool(f"status -c {file}", 1), "warning", text)
            file.write_text("\ufeff" + member + 'owner = "ops"\nnode_rpc_url = ""\n', encoding="utf-8", newline="\r\n")
            self.assert_prints(run_tool(f"status -c {file}", 1), f"{self.url}: this is not a conductor")


if __name__ == "__main__":
    unittest.main()
