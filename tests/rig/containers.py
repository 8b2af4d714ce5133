"""A host as a container with real systemd. It needs root and systemd-nspawn."""
import os
import signal
import subprocess
from pathlib import Path

from rig.hosts import eventually
from rig.outside import run

PLAIN = ["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive"]


def own_cgroups():
    """The folders of this process in the hierarchies that systemd uses."""
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    mounts = {"name=systemd": "/systemd", "": "/unified"} if "name=systemd" in paths else {"": ""}
    return [folder for name, mount in mounts.items() if (folder := Path(f"/sys/fs/cgroup{mount}{paths[name]}")).is_dir()]


class Container:
    def __init__(self, host, template):
        self.root = host.folder / "root"
        run("cp", "-a", template, self.root)
        self.host = host
        self.boot()

    def boot(self):
        host = self.host
        name = f"conductor-test-{os.getpid()}-{host.id}"
        self.cgroups = [folder / name for folder in own_cgroups()]
        enter = "".join(f"mkdir {folder}; echo $$ > {folder}/cgroup.procs; " for folder in self.cgroups)
        with host.inside(), (host.folder / "console").open("w") as console:
            self.process = subprocess.Popen(["sh", "-ec", f"{enter}exec systemd-nspawn --boot --register=no --keep-unit --console=passive "
                                             f"--link-journal=no --resolv-conf=off -M {name} -D {self.root}"],
                                            stdin=subprocess.DEVNULL, stdout=console)

    def init(self):
        assert self.process.poll() is None
        return subprocess.run(["pgrep", "-xP", str(self.process.pid), "systemd"], capture_output=True, text=True, check=False).stdout.strip()

    def shell(self, script):
        done = subprocess.run(["nsenter", "-t", eventually(self.init), "-m", "-n", "-p", "-u", *PLAIN, "sh", "-ec", script], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=200, check=False)
        assert done.returncode == 0, script + done.stdout + done.stderr
        return done.stdout

    def close(self):
        if self.process.poll() is None:
            os.kill(int(eventually(self.init)), signal.SIGKILL)
        self.process.wait(60)
        for top in self.cgroups:
            for folder, _, _ in os.walk(top, topdown=False):
                os.rmdir(folder)
