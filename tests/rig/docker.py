"""A Docker engine of the test's own. It needs root, and the programs that tests/packaging/get-docker has put into a folder.

The test's process leaves the real network, so no container can reach another machine or pull an image. The engine also has its own
namespaces for mounts and processes, and the kernel removes all that they hold when the engine ends.
"""
import json
import os
import resource
import signal
import subprocess
from pathlib import Path

from rig.harness import until
from rig.namespaces import leave_the_real_network

# The second of these plugins would create /opt/containerd.
CONTAINERD = 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n'
START = """mount -t tmpfs tmpfs /run
containerd --config containerd.toml --root "$PWD/containerd" &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.1; done
dockerd --config-file daemon.json --containerd /run/containerd/containerd.sock"""


class Engine:
    def __init__(self, programs: Path, folder: Path):
        leave_the_real_network()
        self.cgroup = f"conductor-test-{os.getpid()}"
        self.environment = {"PATH": f"{programs}/usr/bin:{programs}/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(folder),
                            "DOCKER_HOST": f"unix://{folder}/socket", "DOCKER_CONFIG": str(folder)}
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        (folder / "cli-plugins").symlink_to(programs / "cli-plugins")
        (folder / "containerd.toml").write_text(CONTAINERD)
        (folder / "daemon.json").write_text(json.dumps({
            "hosts": [self.environment["DOCKER_HOST"]], "group": "root", "data-root": f"{folder}/data", "deprecated-key-path": f"{folder}/key.json",
            "cgroup-parent": self.cgroup, "exec-opts": ["native.cgroupdriver=cgroupfs"], "dns": ["127.0.0.1"],
            "default-ulimits": {"nofile": {"Name": "nofile", "Soft": files, "Hard": files}}}))
        self.log = folder / "log"
        with self.log.open("w") as log:
            # With the variable `container`, the engine loads no AppArmor profile into the host's kernel.
            self.process = subprocess.Popen(["setpriv", "--pdeathsig=KILL", "unshare", "--mount-proc", "--pid", "--fork", "--kill-child", "sh", "-ec", START],
                                            cwd=folder, env=self.environment | {"container": "test"}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_start(self) -> None:
        until(lambda: self.process.poll() is not None or "API listen on" in self.log.read_text(), 120)
        assert self.process.poll() is None, self.log.read_text()

    def shell(self, script: str, cwd: Path | None = None, code: int | None = 0) -> str:
        """Runs commands for which `docker` means this engine. Checks the exit code, unless `code` is None."""
        done = subprocess.run(["bash", "-e", "-o", "pipefail", "-c", script], cwd=cwd, env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, check=False)
        assert code in (done.returncode, None), f"{script}\nexit code {done.returncode}\n{done.stdout}"
        return done.stdout

    def close(self) -> None:
        # The first process of a namespace ends last, and unshare waits for it.
        for first in subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, text=True, check=False).stdout.split():
            os.kill(int(first), signal.SIGKILL)
        self.process.wait(60)
        for folder, _, _ in os.walk("/sys/fs/cgroup", topdown=False):
            if self.cgroup in Path(folder).parts:
                os.rmdir(folder)
