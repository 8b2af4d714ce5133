"""config/haproxy.cfg gives each sender the answer of the leader's engine. `./dev chain` sends real transactions through it."""
import concurrent.futures
import http.client
import json
import re
import resource
import signal
import threading
import unittest

from rig.case import Program
from rig.harness import ROOT, rpc, until
from rig.hosts import HostsTest
from rig.servers import Handler, Server

CHECK_BY_RPC = re.search(r"```haproxy\n(.*?)```", (ROOT / "docs/traffic.md").read_text(), re.S)[1]


class Engine(Server):
    request_queue_size = 2000


class KeepAlive(Handler):
    protocol_version = "HTTP/1.1"


class Haproxy(HostsTest):
    def start(self, check="option httpchk GET /leaderz", hard_stop="1m"):
        """Each engine answers with the id of its member."""
        hosts = self.make_hosts().bootstrap()
        self.engines = {host: Engine(self, {"jsonrpc": "2.0", "id": 1, "result": host.id}, self.port()) for host in hosts.all}
        self.address = f"127.0.0.1:{self.port()}"
        text = hosts[1].localize((ROOT / "config/haproxy.cfg").read_text()).replace("option httpchk GET /leaderz", check)
        text = text.replace("hard-stop-after 1m", f"hard-stop-after {hard_stop}")
        for ip, url in {f"{hosts.subnet}10": self.address, **{host.ip: engine.url for host, engine in self.engines.items()}}.items():
            text = text.replace(f"{ip}:8545", url.removeprefix("http://"))
        (self.work / "haproxy.cfg").write_text(text)
        self.proxy = Program(self, "haproxy", "/usr/sbin/haproxy", "-W", "-db", "-f", self.work / "haproxy.cfg")
        self.await_route_to_leader()
        return hosts.roles()

    def send(self):
        return rpc(f"http://{self.address}", "eth_sendRawTransaction", "0x01")

    def await_route_to_leader(self):
        until(lambda: {self.send() for _ in range(3)} == {self.hosts.leader().id})
        until(lambda: rpc(f"http://{self.hosts.subnet}10:{self.hosts.rpc_port}", "conductor_leader"))

    def reload(self):
        self.proxy.child.send_signal(signal.SIGUSR2)
        until(lambda: self.proxy.log().count("New worker") == 2)

    def test_a_slow_answer_is_no_failure_and_both_ports_follow_a_transfer(self):
        leader = self.start(CHECK_BY_RPC)[0]
        self.engines[leader].delay = 1.5
        self.assertEqual(self.send(), leader.id)
        self.engines[leader].delay = 0
        leader.ctl("transfer")
        self.await_route_to_leader()

    def test_a_sender_waits_through_a_reload_while_the_engine_of_the_leader_is_away(self):
        leader = self.start()[0]
        engine = self.engines[leader]
        engine.shutdown()
        engine.server_close()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(self.send)
            self.assertRaises(concurrent.futures.TimeoutError, answer.result, 1)
            self.reload()
            self.assertRaises(concurrent.futures.TimeoutError, answer.result, 1)
            leader.ctl("transfer")
        self.assertEqual(answer.result(), self.hosts.leader().id)

    def test_more_senders_than_maxconn_wait_for_the_successor_of_a_silent_host(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        leader, drained, successor = self.start()
        drained.ctl("drain")
        self.engines[leader].answer = None
        leader.daemon.send_signal(signal.SIGSTOP)
        senders = [http.client.HTTPConnection(self.address, timeout=100) for _ in range(1200)]
        for sender in senders:
            self.addCleanup(sender.close)
            sender.request("POST", "/", "{}", {"Content-Type": "application/json", "Connection": "close"})
        self.assertEqual({json.load(sender.getresponse())["result"] for sender in senders}, {successor.id})
        leader.kill()

    def test_a_sender_gets_a_slow_answer_through_a_reload(self):
        leader = self.start()[0]
        engine = self.engines[leader]
        engine.delay, before = 2, len(engine.requests)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(self.send)
            until(lambda: len(engine.requests) > before)
            self.reload()
        self.assertEqual(answer.result(), leader.id)

    def test_long_lived_connections_follow_a_transfer_after_a_reload(self):
        """A client connects again only if HAProxy closes its connection. The test shortens the old process's minute."""
        leader = self.start(hard_stop="3s")[0]
        for engine in self.engines.values():
            engine.RequestHandlerClass = KeepAlive
        batcher = http.client.HTTPConnection(f"{self.hosts.subnet}10:{self.hosts.rpc_port}", timeout=10)
        sender = http.client.HTTPConnection(self.address, timeout=10)
        self.addCleanup(batcher.close)
        self.addCleanup(sender.close)

        def ask(connection, method):
            try:
                connection.request("POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method}), {"Content-Type": "application/json"})
                return json.load(connection.getresponse())["result"]
            except ConnectionError:
                return connection.close()

        def answers():
            return ask(batcher, "conductor_leader"), ask(sender, "eth_sendRawTransaction")

        self.assertEqual(answers(), (True, leader.id))
        self.reload()
        until(lambda: answers() == (True, leader.id))
        leader.ctl("transfer")
        successor = self.hosts.leader()
        self.assertIsNot(successor, leader)
        until(lambda: answers() == (True, successor.id))

    def test_a_reload_sends_nothing_to_a_standby(self):
        (leader, silent, _), over = self.start(), threading.Event()
        silent.daemon.send_signal(signal.SIGSTOP)  # its first check then takes long
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answers = pool.submit(lambda: {self.send() for _ in iter(lambda: over.wait(0.01), True)})
            try:
                for count in (1, 2, 3):
                    self.proxy.child.send_signal(signal.SIGUSR2)
                    until(lambda count=count: len(re.findall("Former worker.* exited", self.proxy.log())) == count)
                    over.wait(0.5)
            finally:
                over.set()
                silent.kill()
        self.assertEqual(answers.result(), {leader.id})


if __name__ == "__main__":
    unittest.main()
