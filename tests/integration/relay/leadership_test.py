"""Only the leader forwards, and the reader of docs/flashblocks.md follows it."""
import os
import re
import sys
import unittest

from peers import Client, RawClient, RelayCase, flashblock
from rig.case import Program
from rig.harness import ROOT, response, until


class LeadershipTest(RelayCase):
    def test_a_message_is_forwarded_only_if_the_member_led_during_all_of_it(self):
        conductor = self.follower()
        client = Client(self, conductor)
        self.builder.send(*["old"] * 100)
        for promoted in (True, False):
            self.builder.write(b"\x01\x05first")
            self.builder.sync()
            conductor.call("conductor_overrideLeader", promoted)
            self.builder.write(b"\x80\x04last")
            self.builder.sync()
        conductor.call("conductor_overrideLeader", True)
        self.builder.send("new")
        self.assertEqual(client.read(), "new")
        self.assertEqual(conductor.metric('ws_messages_total{result="not_leader"}'), 102)

    def test_a_frame_is_completed_if_leadership_is_lost_while_it_is_sent(self):
        conductor = self.follower()
        conductor.call("conductor_overrideLeader", True)
        client = RawClient(self, conductor)
        self.builder.send(bytes(4 << 20))
        self.builder.sync()
        conductor.call("conductor_overrideLeader", False)
        self.assertTrue(client.frame() == (0x82, bytes(4 << 20)))

    def test_leader_only_disconnects_clients_and_an_old_block_is_not_replayed(self):
        conductor = self.follower(websocket_leader_only=True, websocket_replay_block=True)
        for block in (1, 2):
            self.assertEqual(RawClient(self, conductor).status, 503)
            conductor.call("conductor_overrideLeader", True)
            client = Client(self, conductor)
            self.builder.send(flashblock(block, 0))
            self.assertEqual(client.read(), flashblock(block, 0))
            conductor.call("conductor_overrideLeader", False)
            self.assertEqual(client.close_code(), 1013)

    def test_the_reader_of_the_manual_survives_a_transfer_a_failover_and_a_restart(self):
        hosts = self.make_hosts(block_ms=600, node_flags=["--flashblocks-port=0"])
        members = [self.give_ports(host, rollupboost_ws_url=host.flashblocks_url) for host in hosts.all]
        hosts.bootstrap()
        manual = (ROOT / "docs/flashblocks.md").read_text()
        urls = {member: f"ws://127.0.0.1:{member.ws}/ws" for member in members}
        reader = Program(self, "reader", "env", f"PYTHONPATH={os.environ['PYTHONPATH']}", sys.executable, "-c",
                         re.search(r"```python\n(.*?)```", manual, re.S)[1], *urls.values())

        def received(member):
            return [int(number) for number in re.findall(re.escape(urls[member]) + r" .*'sequence': (\d+)}", reader.log())]

        def change_leader(old, action):
            """Returns the new leader, after checking that the reader has its builder's flashblocks from the first one on."""
            until(lambda: all(member.metric("websocket_clients_connected") == member.metric("ws_upstream_connected") == 1 for member in members))
            until(lambda: hosts.active() == [old])
            before = {member: member.sim("status")["flashblocks"] for member in members if member is not old}
            action()
            new = until(lambda: [member for member in before if max(received(member), default=0) > before[member] + 4])[0]
            self.assertEqual([number - before[new] for number in received(new) if number > before[new]][:5], [1, 2, 3, 4, 5])
            return new

        def transfer(old, new):
            until(lambda: "result" in response(old.url, "conductor_transferLeaderToServer", new.id, new.raft))

        first, second, _ = hosts.roles()
        until(lambda: received(first))
        self.assertIs(change_leader(first, lambda: transfer(first, second)), second)
        survivor = change_leader(second, second.kill)
        second.start()
        last = change_leader(survivor, survivor.stop)
        survivor.start()
        self.assertIs(change_leader(last, lambda: transfer(last, survivor)), survivor)


if __name__ == "__main__":
    unittest.main()
