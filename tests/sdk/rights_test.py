"""Outside a daemon, a plugin has no more rights than the service's user."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.hosts import ENVIRONMENT, PRODUCT
from rig.outside import build_plugins
from rig.plugin_hosts import TUTORIALS

SERVICE, OTHER = 47110, 47111
NOTE = f"note: plugins run as uid {SERVICE}; a sandbox of the service does not apply here\n"
PROFILE = 'plugins.profiles = ["org.example.stamp"]\n'
CHECK = '[[health]]\nname = "mine"\nplugin = "org.example.stamp-check"\n'


@unittest.skipUnless(os.getuid() == 0, "needs root")
class Rights(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.private = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.private / "role_file.cpp").write_text(TUTORIALS["role_file"][0])
        cls.built = build_plugins(cls.private, own=[cls.private / "role_file.cpp", "stamp.cpp", "starter.cpp"])
        # The build directory may be closed to other users.
        cls.public = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.copytree(cls.built, cls.public / "plugins")
        shutil.copytree(PRODUCT.parent / "lib/conductord", cls.public / "lib/conductord")
        (cls.public / "bin").mkdir()
        for program in ("conductord", "conductorctl"):
            shutil.copy(PRODUCT / program, cls.public / "bin")
        subprocess.run(["chmod", "-R", "a+rX", cls.public], check=True)

    def setUp(self):
        self.data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.chown(self.data, SERVICE, 0)
        self.stamp = self.data / "stamp"

    def run_program(self, line, tables="", code=0, user=None, **variables):
        """Only root can read the configuration and the environment file."""
        config, env_file = self.private / "new.toml", self.private / "conductord.env"
        config.write_text(f'plugins.trust = "user"\nplugins.directories = ["{self.public}/plugins"]\n{tables}')
        settings = {f"OP_CONDUCTOR_{name}": value for name, value in {
            "CONFIG": config, "RAFT_STORAGE_DIR": self.data, "RAFT_SERVER_ID": "seq-1", "NODE_RPC": "http://127.0.0.1:1",
            "EXECUTION_RPC": "http://127.0.0.1:1", "NETWORK": "op-mainnet", "CONSENSUS_ADDR": "127.0.0.1", "HEALTHCHECK_INTERVAL": 1,
            "HEALTHCHECK_UNSAFE_INTERVAL": 10, "HEALTHCHECK_MIN_PEER_COUNT": 1}.items()}
        env_file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        program, *words = line.split()
        environment = ENVIRONMENT | {"STAMP": self.stamp}
        if program == "conductord":
            environment |= settings
        elif user is None:
            del environment["OP_CONDUCTOR_CONFIG"]
            environment["CONDUCTORCTL_ENV_FILE"] = env_file
        done = subprocess.run([self.public / "bin" / program, *words], env={name: str(value) for name, value in (environment | variables).items()},
                              user=user, cwd=self.private if user is None else "/", capture_output=True, text=True, timeout=200, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def test_the_role_file_of_the_manual_belongs_to_the_service(self):
        table = TUTORIALS["role_file"][1].replace("/var/lib/conductord", str(self.data))
        done = self.run_program("conductorctl plugin try role", table)
        role = (self.data / "role").stat()
        self.assertEqual((role.st_uid, role.st_mode & 0o777), (SERVICE, 0o600))
        self.assertEqual(done.stderr, NOTE)
        self.run_program(f"conductorctl plugin try role --set path={self.private}/role", table, 1)

    def test_each_command_changes_the_user_before_it_loads_a_library(self):
        library = self.built / "stamp.so"
        of_storage = (f"note: the daemon's user must own {self.data}, and outside /var/lib/conductord the systemd unit needs "
                      f"ReadWritePaths={self.data} (systemctl edit conductord; see install.md#another-volume)\n")
        for line, tables in ((f"conductorctl plugin validate {library}", ""), (f"conductorctl plugin try {library}", ""),
                             (f"conductorctl plugin inspect --options {library}", ""), ("conductorctl profile list", PROFILE),
                             ("conductord --check-config", PROFILE), ("conductord --check-config", CHECK), ("conductord --help", PROFILE)):
            with self.subTest(line=line, tables=tables):
                self.stamp.unlink(missing_ok=True)
                done = self.run_program(line, tables)
                self.assertEqual(self.stamp.stat().st_uid, SERVICE)
                self.assertCountEqual(done.stderr.splitlines(True), [NOTE, of_storage] if "--check-config" in line else [NOTE])

    def test_the_plugin_has_no_group_of_root_no_new_privileges_and_no_secret_variable(self):
        command = f"(id -G; setpriv --dump; env) > {self.stamp}"
        self.run_program("conductorctl plugin try mine", '[[health]]\nname = "mine"\nplugin = "org.example.starter"\n'
                         f'options = {{ command = "{command}", key = {{ env = "MY_KEY" }} }}\n',
                         MY_KEY="hidden", OP_NODE_P2P_SEQUENCER_KEY="hidden", OWN="shown")
        seen = self.stamp.read_text()
        self.assertTrue(seen.startswith("65534\n"), seen)
        self.assertIn("no_new_privs: 1", seen)
        self.assertIn("OWN=shown", seen)
        self.assertNotIn("hidden", seen)

    def test_a_start_keeps_its_user(self):
        # The invalid port ends the start after the profile plugin was asked.
        done = self.run_program("conductord --rpc.port=70000", PROFILE, 1)
        self.assertEqual(self.stamp.stat().st_uid, 0)
        self.assertNotIn("note:", done.stderr)

    def test_root_stays_root_if_the_daemon_has_run_as_root(self):
        os.chown(self.data, 0, 0)
        (self.data / "seq-1").mkdir()
        (self.data / "seq-1/vote").touch()
        self.assertIn("run as user root;", self.run_program("conductorctl plugin try org.example.stamp-check").stderr)

    def test_another_caller_is_told_that_the_daemon_has_another_user(self):
        done = self.run_program(f"conductorctl plugin try {self.public}/plugins/stamp.so", user=OTHER, OP_CONDUCTOR_RAFT_STORAGE_DIR=self.data)
        self.assertIn(f"run as uid {OTHER}, but in the daemon as uid {SERVICE};", done.stderr)


if __name__ == "__main__":
    unittest.main()
