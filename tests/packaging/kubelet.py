"""Stands in for the scheduler, the kubelet and the cluster's DNS.

Each container gets the image's root read-only, its own network and process ids, and the command, variables, user and volumes of
its pod. A shared /etc/hosts and a server for HAProxy's queries are the DNS. A name that has had an address keeps it for `stale` seconds, as in a cache.
"""
import base64
import contextlib
import dataclasses
import os
import re
import shlex
import signal
import socket
import struct
import subprocess
import threading
import time
import traceback
import urllib.error
from pathlib import Path

from rig.harness import fetch

PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
SUBNET = "10.9.0."


@dataclasses.dataclass
class Container:
    process: subprocess.Popen
    address: str
    probed: float = 0
    ready: bool = False
    killed_at: float = 0  # the end of its grace period
    phase: str = "Pending"


class Kubelet:
    def __init__(self, api, router, folder: Path, image: dict, launch, stale: float, started):
        """`started` gets the name and the address of each pod."""
        self.api, self.router, self.folder, self.image = api, router, folder, image
        self.launch, self.stale, self.started = launch, stale, started
        self.containers: dict[str, Container] = {}
        self.addresses: dict[str, str] = {}
        self.pending: set[str] = set()  # pods that find no machine
        self.names: dict[str, str] = {}
        self.changes: list[tuple[float, str, str]] = []
        self.volumes: dict[Path, dict] = {}
        self.failure = ""
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)

    def __enter__(self):
        self.thread.start()
        threading.Thread(target=self.answer_queries, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()

    def work(self):
        try:
            while not self.over.wait(0.3):
                for pod in self.api.call("GET", "pods")["items"]:
                    with contextlib.suppress(urllib.error.HTTPError):  # it has changed since the list
                        self.tend(pod)
                self.serve_names()
        except Exception:
            self.failure = traceback.format_exc()

    def name(self, host: str, address: str):
        self.changes.append((time.monotonic() + (self.stale if host in self.names else 0), host, address))

    def serve_names(self):
        due = [change for change in self.changes if change[0] <= time.monotonic()]
        for change in due:
            self.changes.remove(change)
            self.names[change[1]] = change[2]
        if due:
            (self.folder / "hosts").write_text("".join(f"{address} {host}\n" for host, address in self.names.items()))
            (self.folder / "hosts").rename(self.folder / "root/etc/hosts")

    def answer_queries(self):
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind((f"{SUBNET}254", 53))
            while True:
                query, client = server.recvfrom(512)
                labels, at = [], 12
                while size := query[at]:
                    labels.append(query[at + 1:at + 1 + size].decode())
                    at += size + 1
                address = self.names.get(".".join(labels))
                answers = bool(address) and query[at + 1:at + 3] == b"\0\1"  # only the type A
                reply = query[:2] + struct.pack("!5H", 0x8180 if address else 0x8183, 1, answers, 0, 0) + query[12:at + 5]
                if answers:
                    reply += struct.pack("!3HIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(address)
                server.sendto(reply, client)

    def tend(self, pod):
        name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        container = self.containers.get(uid)
        if "deletionTimestamp" in pod["metadata"]:
            return self.delete(name, container, pod["metadata"]["deletionGracePeriodSeconds"])
        if container is None:
            if name not in self.pending:
                self.api.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "machine"}})
                self.containers[uid] = self.start(pod)
            return None
        code = container.process.poll()
        assert code is None or pod["spec"]["restartPolicy"] == "Never", f"{name} has ended with {code}"
        phase, ready = {None: "Running", 0: "Succeeded"}.get(code, "Failed"), container.ready and code is None
        if code is None and time.monotonic() > container.probed + 1:
            container.probed = time.monotonic()
            self.mounts(pod)
            ready = self.probe(pod, container.address)
        if (phase, ready) != (container.phase, container.ready):
            since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            conditions = [{"type": "Ready", "status": str(ready), "lastTransitionTime": since}]
            self.api.call("PATCH", f"pods/{name}/status", {"status": {"phase": phase, "conditions": conditions}})
            container.phase, container.ready = phase, ready
        return None

    def delete(self, name, container, grace):
        if container is None or container.process.poll() is not None:
            self.api.call("DELETE", f"pods/{name}", {"gracePeriodSeconds": 0})
        elif container.killed_at <= time.monotonic():
            for first in Path(f"/proc/{container.process.pid}/task/{container.process.pid}/children").read_text().split():
                os.kill(int(first), signal.SIGKILL if container.killed_at else signal.SIGTERM)
                container.killed_at = time.monotonic() + grace

    def probe(self, pod, address):
        probe = pod["spec"]["containers"][0].get("readinessProbe", {})
        try:
            if "httpGet" in probe:
                fetch(f"http://{address}:{probe['httpGet']['port']}", probe["httpGet"]["path"])
            elif "tcpSocket" in probe:
                socket.create_connection((address, probe["tcpSocket"]["port"]), 2).close()
        except OSError:
            return False
        return True

    def mounts(self, pod):
        """Brings the pod's volumes up to date, and returns their folders by name."""
        folders = {}
        for volume in pod["spec"].get("volumes", []):
            folder = folders[volume["name"]] = self.folder / f"{pod['metadata']['name']}.{volume['name']}"
            group = pod["spec"]["securityContext"]["fsGroup"]
            folder.mkdir(exist_ok=True)
            os.chown(folder, 0, group)
            if source := volume.get("secret"):
                data = self.api.call("GET", f"secrets/{source['secretName']}")["data"]
                self.project(folder, {key: base64.b64decode(text).decode() for key, text in data.items()}, source["defaultMode"], group)
            elif source := volume.get("configMap"):
                self.project(folder, self.api.call("GET", f"configmaps/{source['name']}")["data"], source["defaultMode"], group)
                folder.chmod(0o2777)
            else:
                folder.chmod(0o2775)
        return folders

    def project(self, folder, files, mode, group):
        """All files change at once, by a swap of the link ..data."""
        if self.volumes.get(folder) == files:
            return
        self.volumes[folder] = files
        (version := folder / f"..{time.monotonic_ns()}").mkdir()
        for key, text in files.items():
            (version / key).write_text(text)
            (version / key).chmod(mode)
            os.chown(version / key, 0, group)
            if not (folder / key).is_symlink():
                (folder / key).symlink_to(f"..data/{key}")
        (folder / "..new").symlink_to(version.name)
        (folder / "..new").rename(folder / "..data")

    def start(self, pod):
        """Each start gets a new IP address."""
        name, spec, root = pod["metadata"]["name"], pod["spec"], self.folder / "root"
        address = self.addresses[name] = f"{SUBNET}{len(self.router.namespaces) + 1}"
        if subdomain := spec.get("subdomain"):
            for host in (f"{name}.{subdomain}", f"{name}.{subdomain}.default.svc.cluster.local"):
                self.name(host, address)
            self.serve_names()
        container, = spec["containers"]
        variables = dict(entry.split("=", 1) for entry in self.image["Env"])
        for entry in container.get("env", []):
            variables[entry["name"]] = re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], entry.get("value", name))
        user = "{runAsUser}:{runAsGroup}".format(**spec["securityContext"])
        assert user == self.image["User"]
        folders = self.mounts(pod)
        steps = [["mount", "--bind", "-o", "ro", root, root], ["mount", "-t", "proc", "proc", root / "proc"],
                 ["mount", "--bind", "/dev/null", root / "dev/null"]]
        steps += [["mount", "--bind", "-o", "ro" if mount.get("readOnly") else "rw", folders[mount["name"]], f"{root}{mount['mountPath']}"]
                  for mount in container.get("volumeMounts", [])]
        steps += [["exec", "chroot", f"--userspec={user}", root, *container.get("command", self.image["Entrypoint"]),
                   *container.get("args", [])]]
        script = "\n".join(shlex.join(map(str, step)) for step in steps)
        with self.router.attach(address)():
            process = self.launch(name, ["unshare", "--mount", "--pid", "--fork", "sh", "-ec", script], variables)
        self.started(name, address)
        return Container(process, address)
