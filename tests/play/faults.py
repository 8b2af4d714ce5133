"""What the playground can do to one host of tests/rig/hosts.py."""
import signal
import subprocess
import threading
from urllib.parse import urlsplit

from rig.hosts import Host


class Victim:
    def __init__(self, host: Host) -> None:
        self.host = host
        self.node_frozen = False
        self.revived = threading.Event()
        urls = {"cl": host.node_url, "el": host.engine_url, "control": host.control_url}
        self.node_command = [*host.node.args, *(f"--{name}-port={urlsplit(url).port}" for name, url in urls.items()),
                             *(f"--peer={other.control_url}" for other in host.hosts.all if other is not host)]

    def process(self, node: bool) -> subprocess.Popen:
        return self.host.node if node else self.host.daemon

    def node_runs(self) -> bool:
        return self.host.node.poll() is None and not self.node_frozen

    def kill(self, node: bool) -> None:
        self.process(node).kill()
        self.process(node).wait()

    def freeze(self, node: bool) -> None:
        self.process(node).send_signal(signal.SIGSTOP)
        self.node_frozen |= node

    def restart(self, node: bool) -> None:
        if self.process(node).poll() is not None or (node and self.node_frozen):
            raise ValueError(f"revive {self.host.id} first.")
        if node:
            self.host.restart_node()
        else:
            self.host.thaw()
            self.host.stop()
            self.host.start()

    def slow(self, node: bool) -> None:
        """A slow node needs 3 s for a block. A slow conductor runs for a fifth of each second."""
        if not node:
            threading.Thread(target=self.stutter, args=(self.revived,), daemon=True).start()
        elif self.node_runs():
            self.host.sim("buildTime", 3000)
        else:
            raise ValueError(f"revive {self.host.id} first.")

    def stutter(self, revived: threading.Event) -> None:
        while not revived.wait(0.2):
            self.host.freeze()
            revived.wait(0.8)
            self.host.thaw()

    def revive(self) -> None:
        host = self.host
        self.revived.set()
        self.revived = threading.Event()
        self.node_frozen = False
        for process in (host.node, host.daemon):
            process.send_signal(signal.SIGCONT)
        if not self.node_runs():  # it comes back empty, and gets the chain from its peers or from the log
            host.node = subprocess.Popen(self.node_command, stdout=subprocess.PIPE, text=True, process_group=host.hosts.process_group)
            assert host.node.stdout and host.node.stdout.readline(), f"the node of {host.id} does not start"
        host.sim("buildTime", 0)
        if not host.runs():
            host.start()
