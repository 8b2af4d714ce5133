"""The image, started as docs/container.md says and in the forms of op-conductor's image: image_test.py PACKAGES. Needs root.

unshare and chroot stand in for the container engine. They apply the image's own entry point, variables and user.
"""
# ctest: STAGE packages
import argparse
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from image import build_image
from rig.harness import ROOT, rpc
from rig.hosts import HostsTest, eventually
from rig.outside import build_plugins
from rig.plugin_hosts import below

PACKAGES = Path(sys.argv.pop(1)).resolve()
PAGE = {part.partition("\n")[0]: "".join(re.findall(r"```sh\n(.*?)```", part, re.S)).replace("\\\n", "").splitlines()
        for part in (ROOT / "docs/container.md").read_text().split("\n## ")}
START = PAGE["Start"][0].removesuffix(" conductord")
RUN = argparse.ArgumentParser()
for switch in ("-d", "--rm", "--read-only"):
    RUN.add_argument(switch, action="store_true")
for option in ("--name", "--restart", "--stop-timeout", "--network", "--env-file", "--user", "--entrypoint", "image"):
    RUN.add_argument(option)
RUN.add_argument("-v", action="append", default=[])
RUN.add_argument("command", nargs=argparse.REMAINDER)


def readme_block(language):
    return re.search(rf"```{language}\n(.*?)```", (ROOT / "README.md").read_text(), re.S)[1]


class Image(HostsTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.root = folder / "root"
        cls.image = build_image(PACKAGES, cls.root)
        (folder / "health-synced.cpp").write_text(readme_block("cpp"))
        cls.library = build_plugins(folder, own=[folder / "health-synced.cpp"]) / "health-synced.so"

    def entering(self, options):
        variables = Path(options.env_file).read_text().splitlines() if options.env_file else []
        return ["chroot", f"--userspec={options.user or self.image['User']}", self.root, "env", "-i", *self.image["Env"], *variables]

    def container(self, options):
        steps = [["mount", "--bind", "-o", "ro", self.root, self.root], ["mount", "-t", "proc", "proc", self.root / "proc"]]
        for source, target, *mode in (volume.split(":") for volume in ("/dev:/dev", *options.v)):
            steps.append(["mount", "--bind", "-o", *(mode or ["rw"]), source, f"{self.root}{target}"])
        steps.append(["exec", *self.entering(options), *([options.entrypoint] if options.entrypoint else self.image["Entrypoint"]), *options.command])
        # A change of the user cancels --kill-child, so an outer namespace ends the container.
        return ["unshare", "--pid", "--fork", "--kill-child", "unshare", "--mount", "--pid", "--fork", "sh", "-ec",
                "\n".join(shlex.join(map(str, step)) for step in steps)]

    def type(self, host, line, code=0):
        words = shlex.split(line.replace("/srv/conductord", str(host.folder)))
        if words[:2] == ["docker", "run"]:
            options = RUN.parse_args(words[2:])
            words = self.container(options)
            if options.d:
                host.options, (*host.wrapper, host.program) = options, words
                return host.start(refused=code != 0)
        elif words[:2] == ["docker", "exec"]:
            first = below(below(host.daemon.pid)[0].name)[0]
            words = ["nsenter", "-t", first.name, "--mount", "--pid", *self.entering(host.options), *words[3:]]
        done = subprocess.run(words, cwd=host.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=200, check=False)
        self.assertIn(code, (done.returncode, None), f"{line}\n{done.stdout}")
        return done.stdout

    def follow(self, host, section):
        self.assertTrue(PAGE[section])
        for line in PAGE[section]:
            self.type(host, line)

    def setUp(self):
        for host in self.make_hosts(block_ms=1000, RAFT_STORAGE_DIR="/var/lib/conductord", NETWORK="our-chain").all:
            self.follow(host, "Volume")
            (host.folder / "etc/rollup.json").write_text(json.dumps(rpc(host.node_url, "optimism_rollupConfig")))
            self.follow(host, "Profile")

    def test_members_in_the_forms_of_op_conductor_produce_blocks_and_fail_over(self):
        forms = ("--entrypoint op-conductor conductord --priority=1", "conductord op-conductor --priority=1",
                 "--entrypoint sh conductord -c 'exec /usr/local/bin/op-conductor --priority=1'")
        for host, form in zip(self.hosts.all, forms, strict=True):
            self.type(host, f"{START} {form}")
            self.assertNotIn("unexpected argument", host.log())
            self.assertRegex(self.type(host, "docker exec conductor ps -o uid,comm 1"), "65532 tini")
        self.follow(self.hosts[1], "Form the cluster")
        leader, *others = self.hosts.roles()
        self.assertIn(f"{leader.id} leads", self.type(leader, "docker run --env-file /srv/conductord/conductord.env conductord conductorctl status"))
        for check in (f"nc -z {leader.ip} {self.hosts.rpc_port}", f"curl -f {leader.url}/livez", f"wget -qO- {leader.url}/livez"):
            self.type(leader, f"docker exec conductor {check}")
        self.assertRegex(self.type(leader, "docker exec conductor conductorctl reload", 1), "kill -HUP 1")
        shutil.copy(self.library, leader.folder)
        (leader.folder / "synced.toml").write_text(readme_block("toml"))
        self.follow(leader, "Add a plugin and reload")
        eventually(lambda: re.search("synced +gate +healthy", self.type(leader, "docker exec conductor conductorctl health", None)))
        leader.kill()
        self.await_block_from(*others)
        self.assert_one_chain()

    def test_no_arguments_and_bare_flags_start_the_daemon_and_a_typo_does_not(self):
        self.follow(self.hosts[1], "Start")
        self.type(self.hosts[2], f"{START} conductord --paused")
        self.assertTrue(self.hosts[2].call("conductor_paused"))
        self.assertIn("conductorclt", self.type(self.hosts[3], f"{START} conductord conductorclt status", 1))
        self.type(self.hosts[1], "docker exec conductor kill 1", None)
        self.assertEqual(self.hosts[1].daemon.wait(30), 0)

    def test_a_volume_of_root_gets_remedies_that_work(self):
        for host in self.hosts.all[:2]:
            self.type(host, "chown 0:0 data")
        refusal = self.type(self.hosts[1], PAGE["Start"][0], 1)
        self.assertNotIn("systemctl", refusal)
        self.type(self.hosts[1], re.search(r"uid 65532 .*(chown -R \S+) .*fsGroup: 65532", refusal)[1] + " data")
        self.follow(self.hosts[1], "Start")
        self.type(self.hosts[2], f"{START} --user 0 conductord op-conductor")


if __name__ == "__main__":
    unittest.main()
