"""The files of `conductorctl secure init`, judged by the openssl command."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.hosts import HostsTest, run_tool

THREE = "seq-1=10.0.0.1 seq-2=fd00::2 seq-3=seq-3.example.org seq-3=10.0.0.3"


def openssl(*words):
    return subprocess.run(["openssl", *map(str, words)], capture_output=True, text=True, timeout=60, check=False)


def content(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class SecureInit(HostsTest):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.locks = self.folder / "locks"

    def init(self, line=f"locks {THREE}", code=0):
        return run_tool(f"secure init {line}", code, cwd=self.folder)

    def accepts(self, name, *options, authority="locks/ca.pem"):
        return openssl("verify", "-x509_strict", "-CAfile", self.folder / authority, *options, self.folder / name).returncode == 0

    def test_each_certificate_serves_only_its_purpose_and_its_hosts(self):
        done = self.init()
        for member, *name in (("seq-1", "-verify_ip", "10.0.0.1"), ("seq-2", "-verify_ip", "fd00::2"), ("seq-3", "-verify_ip", "10.0.0.3"),
                              ("seq-3", "-verify_hostname", "seq-3.example.org"), ("seq-1", "-verify_ip", "127.0.0.1")):
            for purpose in ("sslserver", "sslclient"):
                self.assertTrue(self.accepts(f"locks/hosts/{member}/member.pem", "-purpose", purpose, *name), (member, name))
        self.assertFalse(self.accepts("locks/hosts/seq-1/member.pem", "-verify_ip", "10.0.0.3"))
        self.assertTrue(self.accepts("locks/operator.pem", "-purpose", "sslclient"))
        self.assertFalse(self.accepts("locks/operator.pem", "-purpose", "sslserver"))
        text = openssl("x509", "-text", "-in", self.locks / "hosts/seq-2/member.pem").stdout
        for part in ("URI:conductord:seq-2", "P-256", "CA:FALSE"):
            self.assertIn(part, text)

        for path in (self.locks, *self.locks.rglob("*")):
            self.assertEqual(path.stat().st_mode & 0o777, 0o700 if path.is_dir() else 0o600, path)
        tokens = {path.name: path.read_text().strip() for path in (self.locks / "tokens").iterdir()}
        self.assertEqual(len(set(tokens.values())), 5)
        for role, token in tokens.items():
            self.assertIn(f"\n{role} {role} {token}\n", (self.locks / "hosts/seq-1/auth").read_text())
            self.assertNotIn(token, done.text)
        self.assertNotIn((self.locks / "ca.key").read_bytes(), content(self.locks / "hosts").values())

    def test_a_second_run_adds_only_the_files_of_a_new_member(self):
        self.init()
        before = content(self.locks)
        self.assert_prints(self.init(), "Nothing to do")
        written = self.assert_shape("secure init", self.init("locks seq-4=10.0.0.4 -o json"))["written"]
        after = content(self.locks)
        self.assertEqual({name: after[name] for name in before}, before)
        self.assertEqual({f"locks/{name}" for name in after.keys() - before.keys()}, set(written))
        self.assertEqual({str(Path(name).parent) for name in written}, {"locks/hosts/seq-4"})
        self.assertTrue(self.accepts("locks/hosts/seq-4/member.pem"))

    def test_a_run_that_died_after_any_file_is_completed(self):
        order = json.loads(self.init("whole seq-1=10.0.0.1 -o json").stdout)["written"]
        self.assertEqual(len(order), 15)
        for count in range(len(order)):
            shutil.rmtree(self.locks, ignore_errors=True)
            shutil.copytree(self.folder / "whole", self.locks)
            for name in order[count:]:
                (self.locks / name.removeprefix("whole/")).unlink()
            before = content(self.locks)
            (self.locks / ".unfinished").write_text("-----BEGIN PRIV")
            self.init("locks seq-1=10.0.0.1")
            after = content(self.locks)
            self.assertEqual(after.keys(), content(self.folder / "whole").keys())
            self.assertEqual({name: after[name] for name in before}, before)
            self.assertTrue(self.accepts("locks/hosts/seq-1/member.pem"))

    def test_a_new_authority_keeps_the_tokens(self):
        self.init()
        self.init(f"second --replaces locks {THREE}")
        self.assertEqual(content(self.folder / "second/tokens"), content(self.locks / "tokens"))
        self.assertFalse(self.accepts("second/hosts/seq-1/member.pem"))
        for folder in ("locks", "second"):
            self.assertTrue(self.accepts(f"{folder}/hosts/seq-1/member.pem", authority="second/hosts/seq-2/ca-both.pem"))
        self.assert_prints(self.init(f"locks --replaces locks {THREE}", 2), "own CA")

    def test_a_file_that_no_longer_fits_is_named_and_kept(self):
        self.init()
        (self.locks / "tokens/node").unlink()
        self.assert_prints(self.init("locks seq-1=10.9.9.9", 3), "member.pem does not name the host 10.9.9.9", "seq-1/auth differs")
        shutil.copy(self.locks / "operator.key", self.locks / "ca.key")
        self.assert_prints(self.init("locks seq-4=10.0.0.4", 1), "ca.key is not the key of")
        (self.locks / "ca.key").unlink()
        self.assert_prints(self.init("locks seq-4=10.0.0.4", 1), "ca.key: no such file")

    def test_bad_input_writes_nothing(self):
        for line, part in (("locks seq-1", "is not ID=HOST"), ("locks seq-1=10.0.0.1:8547", "without a port"), ("locks seq-1=", "host name"),
                           ("locks ../x=10.0.0.1", "name of a directory"), ("locks a=b,DNS:c", "host name"), (THREE, "directory must come")):
            self.assert_prints(self.init(line, 2), part)
        self.assert_prints(self.init(f"locks --replaces absent {THREE}", 1), "absent/ca.pem")
        self.assertEqual(list(self.folder.iterdir()), [])
        self.locks.mkdir()
        self.locks.chmod(0o755)
        (self.locks / "other").touch()
        self.assert_prints(self.init(code=1), "other users have access")
        self.assertEqual(list(content(self.locks)), ["other"])

    def test_the_local_peers_name_the_members_while_no_conductor_runs(self):
        hosts = self.make_hosts()
        hosts[2].ctl(f"secure init {self.locks}")
        for host in hosts.all:
            self.assertTrue(self.accepts(f"locks/hosts/{host.id}/member.pem", "-verify_ip", host.ip))
        self.assert_prints(hosts.laptop.ctl(f"secure init {self.folder}/other", 1), "the members are unknown")


if __name__ == "__main__":
    unittest.main()
