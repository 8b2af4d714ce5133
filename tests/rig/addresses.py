"""Hosts whose callers have public addresses. All such addresses are those for documentation, and exist only in the test's own
network namespaces."""
import contextlib
import http.client
import json
import signal
import socket

from rig.harness import ROOT
from rig.hosts import HostsTest, eventually
from rig.locked import CREDENTIALS, TOKENS
from rig.namespaces import ip
from rig.raft_port import place_of

STRANGER = "192.0.2.7"
PUBLIC_HOSTS = ("203.0.113.", 50050, 8547)
COMMIT = (ROOT / "tests/data/commit/okx-ecotone-json-000032-1c8fdc.json").read_bytes()
BINARY = {"path": "/commit-unsafe-payload", "fields": {"Content-Type": "application/octet-stream"}}
REFUSAL = "is a public address"


def call(method, *params):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}


def bearer(role):
    return {"Authorization": f"Bearer {TOKENS[role]}"}


class AddressTest(HostsTest):
    def prepare(self, *args, **variables):
        hosts = self.make_hosts(*args, network=True, **variables)
        self.stranger = hosts.router.attach(STRANGER)
        hosts[1].sim("peerCount", 2)
        return hosts

    def send(self, host, body, path="/", fields=None, place=None, address=None, source=None):
        """Returns the text of the response. The caller is the stranger, unless `place` names another namespace."""
        connection = http.client.HTTPConnection(address or host.ip, self.hosts.rpc_port, timeout=40, source_address=source and (source, 0))
        with (place or self.stranger)(), contextlib.closing(connection):
            connection.request("POST" if body else "GET", path, json.dumps(body) if isinstance(body, (dict, list)) else body,
                               {"Content-Type": "application/json", **(fields or {})})
            return connection.getresponse().read().decode()

    def raft_serves(self, host):
        with self.stranger(), socket.create_connection(place_of(host), 10) as connection:
            connection.settimeout(1)
            try:
                return connection.recv(1) != b""
            except TimeoutError:
                return True

    def give_file(self, host, text=""):
        (host.folder / "auth").write_text(CREDENTIALS)
        (host.folder / "auth").chmod(0o600)
        (host.folder / "conductord.toml").write_text(text)
        host.set(CONFIG=str(host.folder / "conductord.toml"), AUTH_FILE=str(host.folder / "auth"))

    def reload(self, host, text):
        count = host.log().count("event=reloaded")
        self.give_file(host, text)
        host.daemon.send_signal(signal.SIGHUP)
        eventually(lambda: host.log().count("event=reloaded") > count)

    def call_from(self, host, source):
        """The host's connections come from this address, as behind NAT."""
        ip(f"route add {source}/32 dev v{host.ip}")
        with host.inside():
            ip(f"address add {source}/32 dev eth0", f"route replace default via {self.hosts.router.address} dev eth0 onlink src {source}")

    def tearDown(self):
        super().tearDown()
        # The next case uses the same names, and the kernel removes the links of a namespace only later.
        for address in (STRANGER, self.hosts.laptop.ip, *(host.ip for host in self.hosts.all)):
            self.addCleanup(ip, f"link delete v{address}")
