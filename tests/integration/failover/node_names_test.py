"""Conductors that reach their nodes by name, as in containers: all nodes have one port, and addresses move."""
# ctest: COST 80
import contextlib
import select
import socket
import threading
import time
import unittest
from urllib.parse import urlsplit

from rig.harness import reserve_port
from rig.hosts import HostsTest, eventually


class Address:
    """One port of a container's address. It passes connections on to the program that has the address now."""

    def __init__(self, case, ip, port, url):
        self.url, self.accepted, self.open = url, 0, []
        self.listener = socket.create_server((ip, port), reuse_port=True)
        self.listener.setblocking(False)
        self.accepting = threading.Lock()  # vanish() holds it until give_to()
        self.vanished = False
        case.addCleanup(self.close)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        waiting = select.poll()
        waiting.register(self.listener, select.POLLIN)
        with contextlib.suppress(OSError):
            while waiting.poll():
                with self.accepting, contextlib.suppress(BlockingIOError):
                    self.open.append(caller := self.listener.accept()[0])
                    threading.Thread(target=self.pass_on, args=[caller], daemon=True).start()

    def pass_on(self, caller):
        with contextlib.suppress(OSError):
            if not caller.recv(1, socket.MSG_PEEK):
                return
            self.accepted += 1
            target = urlsplit(self.url)
            self.open.append(program := socket.create_connection((target.hostname, target.port)))
            threading.Thread(target=self.copy, args=(caller, program), daemon=True).start()
            self.copy(program, caller)

    @staticmethod
    def copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def vanish(self):
        """The kernel drops a new connection's first packet while the queue is full, and the caller repeats that packet."""
        self.vanished = self.accepting.acquire()
        self.listener.listen(0)
        with contextlib.suppress(TimeoutError):
            while True:
                self.open.append(socket.create_connection(self.listener.getsockname(), timeout=0.5))
        self.end_connections()

    def end_connections(self):
        for end in list(self.open):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def give_to(self, url):
        """The old program exits first. That also ends the connections in its queue."""
        self.end_connections()
        self.url, self.accepted = url, 0
        if self.vanished:
            with contextlib.suppress(BlockingIOError):
                while True:
                    self.listener.accept()[0].close()
            self.listener.listen(64)
            self.vanished = False
            self.accepting.release()

    def close(self):
        self.give_to(self.url)
        self.listener.shutdown(socket.SHUT_RDWR)
        for end in (self.listener, *self.open):
            end.close()


class NodeNames(HostsTest):
    def named_nodes(self, **variables):
        """The node of seq-N is 1N.test, and its engine 2N.test. The members know each other by address."""
        hosts = self.make_hosts(**variables)
        port = reserve_port(self.enterContext)
        for number, host in enumerate(hosts.all, 1):
            host.names = host.preload("name_server", "CONDUCTOR_NAME_SERVER")
            host.names.write_text(hosts.subnet)
            host.node_address = Address(self, f"{hosts.subnet}1{number}", port, host.node_url)
            Address(self, f"{hosts.subnet}2{number}", port, host.engine_url)
            host.set(NODE_RPC=f"http://1{number}.test:{port}", EXECUTION_RPC=f"http://2{number}.test:{port}")
        return hosts

    def test_a_standby_does_not_follow_the_address_of_its_node_to_the_leaders(self):
        hosts = self.named_nodes().bootstrap()
        leader, *standbys = hosts.roles()
        stops = leader.sim("status")["cl_calls"].get("admin_stopSequencer", 0)
        for standby, state in zip(standbys, ("gone", "slow"), strict=True):
            standby.names.write_text(state)
            standby.node_address.give_to(leader.node_url)
        eventually(lambda: all(host.node_address.accepted or not host.call("conductor_sequencerHealthy") for host in standbys))
        self.assert_stays(lambda: not any(host.node_address.accepted for host in standbys))
        self.assertEqual(leader.sim("status")["cl_calls"].get("admin_stopSequencer", 0), stops)

        for standby in standbys:
            standby.node_address.give_to(standby.node_url)
            standby.names.write_text(hosts.subnet)
        hosts.await_readiness()
        self.assert_one_growing_chain()

    def test_a_connection_that_was_begun_before_the_address_moved_gets_no_call(self):
        hosts = self.named_nodes().bootstrap()
        leader, standby, _ = hosts.roles()
        standby.node_address.vanish()
        time.sleep(2)  # the conductor looks the name up, and dials
        standby.names.write_text("gone")
        time.sleep(1)
        standby.node_address.give_to(leader.node_url)
        self.assert_stays(lambda: not standby.node_address.accepted, 8)

    def fail_over_with(self, state):
        hosts = self.named_nodes().bootstrap()
        hosts.await_readiness()
        leader, *others = hosts.roles()
        for host in hosts.all:
            host.names.write_text(state)
        for host in others:
            host.node_address.accepted = 0
            # The driver gives up such a call, and so its connection. It dials only when it has no other one left.
            host.sim("fault", "cl", {"method": "optimism_syncStatus", "kind": "hang", "ms": 600, "times": 0})
        eventually(lambda: all(host.node_address.accepted for host in others))
        for host in others:
            host.sim("clearFaults")
        time.sleep(7)  # longer than a connection lives that was made without a lookup
        leader.crash()
        self.await_block_from(*others)
        self.assert_one_growing_chain()

    def test_a_failover_needs_no_name_server(self):
        self.fail_over_with("down")

    def test_a_failover_does_not_wait_for_a_slow_one(self):
        self.fail_over_with("slow")

    def test_a_lookup_that_takes_longer_than_a_call_still_finds_the_node(self):
        hosts = self.named_nodes(HEALTHCHECK_TIMEOUT="2s", NODE_RPC_TIMEOUT="2s").bootstrap()
        standby = hosts.roles()[1]
        standby.names.write_text(f"{hosts.subnet} late")
        standby.node_address.give_to(standby.node_url)
        eventually(lambda: standby.node_address.accepted)
        hosts.await_readiness()


if __name__ == "__main__":
    unittest.main()
