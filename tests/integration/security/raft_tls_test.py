"""TLS on the Raft port (docs/formats/wire.md#tls). Python's ssl module plays the other side."""
import re
import select
import signal
import socket
import ssl
import struct
import unittest

from rig.certificates import Authority, bundle, client_context
from rig.hosts import HostsTest, eventually
from rig.raft_port import place_of, text

MIB = 1 << 20


def old_append(sender, named=None):
    """An append of a past term, which gets a response and changes nothing. Returns the bytes around a place for padding."""
    return (b"\x00\x85" + text("Addr") + text(sender.raft) + text("Padding"),
            text("ID") + text(named or sender.id) + text("ProtocolVersion") + b"\x03" + text("Term") + b"\x01")


def request(sender, named=None):
    return b"\xc0".join(old_append(sender, named))


def announcement(sender, size):
    return old_append(sender)[0] + b"\xc6" + struct.pack(">I", size)


def send_zeros(connection, size):
    block = bytes(MIB)
    for sent in range(0, size, MIB):
        connection.sendall(block[:size - sent])


def is_answered(connection, message):
    try:
        connection.sendall(message)
        return connection.recv(4096) != b""
    except (ConnectionError, ssl.SSLError):
        return False


def is_closed(connection):
    """For a connection on which no response is due."""
    poll = select.poll()
    poll.register(connection, select.POLLRDHUP)
    return bool(poll.poll(0))


class RaftPortTest(HostsTest):
    def start_cluster(self, *modes, **variables):
        hosts = self.make_hosts(3, **variables)
        self.authority = Authority(hosts.folder / "certificates")
        for host, mode in zip(hosts.all, modes, strict=True):
            host.tls = {"mode": mode, "ca": self.authority.cert, "own": self.authority.member(host.id)}
            host.set(CONFIG=str(host.folder / "security.toml"))
            self.write_settings(host)
            host.start()
        hosts[1].ctl("bootstrap")
        self.assert_one_growing_chain()
        self.leader = hosts.leader()
        self.followers = [host for host in hosts.all if host is not self.leader]
        return hosts

    def write_settings(self, host):
        mode, ca, own = (host.tls[key] for key in ("mode", "ca", "own"))
        (host.folder / "security.toml").write_text(f'[tls]\nmode = "{mode}"\nca = "{ca}"\ncert = "{own.cert}"\nkey = "{own.key}"\n')

    def reload(self, host, **changes):
        host.tls.update(changes)
        self.write_settings(host)
        earlier = host.log().count("event=reloaded")
        host.daemon.send_signal(signal.SIGHUP)
        eventually(lambda: host.log().count("event=reloaded") > earlier)

    def connect(self, host):
        return self.enterContext(socket.create_connection(place_of(host), 60))

    def connect_tls(self, host, own, ca=None):
        context = client_context(ca or self.authority.cert, own, check_hostname=False)
        return self.enterContext(context.wrap_socket(self.connect(host)))

    def assert_logs(self, host, event, cause):
        try:
            eventually(lambda: re.search(f"{cause}.*event={event}", host.log()))
        except AssertionError:
            self.fail(f"no {event} with {cause!r} in:\n{host.log()}")

    def assert_undisturbed(self):
        self.steady.check()
        self.assertNotIn("commit-failed", self.hosts.ledger.text())
        for host in self.hosts.all:
            self.assertNotIn("event=leader_gone", host.log())


class Require(RaftPortTest):
    def test_only_a_member_is_served_and_only_under_its_own_id(self):
        self.start_cluster("require", "require", "require")
        target, sender = self.followers
        self.expect_steady()
        silent, stalled = self.connect(target), self.connect(target)
        stalled.sendall(b"\x16\x03\x01\x02\x00")
        member = self.connect_tls(target, sender.tls["own"])
        self.assertTrue(is_answered(member, request(sender)))

        foreign = Authority(self.hosts.folder / "foreign", name="foreign")
        for own, cause in ((self.authority.member("other"), "names another id than the certificate"),
                           (foreign.member(sender.id), "unknown CA"),
                           (self.authority.member(sender.id, days=-1), "expired"),
                           (self.authority.client(sender.id), "a client's certificate"),
                           (None, "sent no certificate")):
            with self.subTest(cause):
                self.assertFalse(is_answered(self.connect_tls(target, own), request(sender)))
                self.assert_logs(target, "raft_tls_refused", cause)
        self.assertFalse(is_answered(member, request(sender, named=self.leader.id)))

        for _ in range(100):
            with socket.create_connection(place_of(target), 60) as plain:
                self.assertFalse(is_answered(plain, request(sender)))
        self.assertIn(target.log().count("the connection is plain"), range(1, 5))

        with self.subTest("a certificate of no member gets no member's memory, whatever address it names"):
            stranger = self.connect_tls(target, self.authority.member("other"))
            with self.assertRaises((ConnectionError, ssl.SSLError)):
                stranger.sendall(announcement(sender, 200 * MIB))
                send_zeros(stranger, 150 * MIB)

        eventually(lambda: is_closed(silent) and is_closed(stalled))
        self.assert_logs(target, "raft_tls_refused", "stalled")
        self.assert_undisturbed()

        with self.subTest("the leader sends nothing to an impostor at a member's address"):
            sender.stop()
            listener = self.enterContext(socket.create_server(place_of(sender)))
            listener.settimeout(60)
            for own, cause in ((target.tls["own"], "names another id"), (foreign.member(sender.id), "unknown CA"),
                               (self.authority.member(sender.id, days=-1), "expired")):
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(own.cert, own.key)

                def refused_for_cause(context=context, cause=cause):
                    with listener.accept()[0] as connection, self.assertRaises(OSError):
                        connection.settimeout(60)
                        context.wrap_socket(connection, server_side=True).close()
                    return re.search(f"{cause}.*event=raft_tls_failed", self.leader.log())
                eventually(refused_for_cause)
            self.assert_logs(self.leader, "raft_tls_failed", "stalled")  # nobody accepts any more
            self.assert_one_growing_chain()


class Prefer(RaftPortTest):
    def test_a_member_without_tls_or_with_a_foreign_certificate_still_counts(self):
        hosts = self.start_cluster("prefer", "prefer", "off")
        self.assert_logs(hosts[1], "raft_tls_failed", "id=seq-3 .*does not accept TLS")
        for successor in (hosts[3], hosts[1]):
            if hosts.leader() is not successor:
                hosts[1].ctl(f"transfer --to {successor.id}")
            self.assert_one_growing_chain()

        hosts[2].stop()  # from here on every commit needs seq-3
        self.expect_steady()
        # seq-3 trusts seq-1, so it learns only after its own handshake that seq-1 refuses it.
        foreign = Authority(hosts.folder / "foreign", name="foreign")
        self.reload(hosts[3], mode="prefer", own=foreign.member("seq-3"), ca=bundle(hosts.folder / "both.pem", self.authority, foreign))
        self.assert_logs(hosts[3], "raft_tls_failed", "id=seq-1 .*refused our certificate")
        self.assert_logs(hosts[1], "raft_tls_refused", "unknown CA")
        self.assert_undisturbed()

        self.reload(hosts[3], mode="require", own=self.authority.member("seq-3"))
        self.assert_logs(hosts[1], "raft_tls_works", "id=seq-3")
        self.assert_undisturbed()

    def test_reloads_end_forbidden_connections_without_an_election_or_a_failed_commit(self):
        hosts = self.start_cluster("off", "off", "off")
        target, sender = self.followers
        self.expect_steady()

        def roll(order, changes):
            for host in order:
                self.reload(host, **changes(host))
                self.assert_undisturbed()

        first, last = [self.leader, *self.followers], [*self.followers, self.leader]
        plain = self.connect(target)
        roll(first, lambda _: {"mode": "prefer"})
        self.assertTrue(is_answered(plain, request(sender)))
        roll(last, lambda _: {"mode": "require"})
        eventually(lambda: is_closed(plain))

        old = self.connect_tls(target, sender.tls["own"])
        self.assertTrue(is_answered(old, request(sender)))
        new = Authority(hosts.folder / "new", name="new authority")
        both = bundle(hosts.folder / "both.pem", self.authority, new)
        roll(first, lambda _: {"ca": both})
        roll(last, lambda host: {"own": new.member(host.id)})
        self.assertTrue(is_answered(old, request(sender)))
        roll(last, lambda _: {"ca": new.cert})
        eventually(lambda: is_closed(old))

        roll(first, lambda _: {"mode": "prefer"})
        roll(last, lambda _: {"mode": "off"})


if __name__ == "__main__":
    unittest.main()
