"""The limits of the RPC port (docs/design/load.md) that only a heavy load reaches, each beside a node that produces blocks."""
# Its floods would cost the clusters of other tests their leaders.
# ctest: RUN_SERIAL ON
import gzip
import json
import re
import unittest
from pathlib import Path

from limits_test import HttpPortTest
from rig import overloads
from rig.harness import SLOW, until
from rig.overloads import MIB, Crowd, block_call, request


class Floods(HttpPortTest):
    def test_few_descriptors(self):
        self.withstand(overloads.idle_connections, descriptors=1024, payload_bytes=4_000_000)
        overloads.idle_connections(self.address, self.crowd)
        self.assert_unharmed(blocks=18)  # the store needs a new segment
        self.assertLess(len(list(Path(f"/proc/{self.host.daemon.pid}/fd").iterdir())), 512)

    def test_false_commits(self):
        self.withstand(overloads.false_commits, rounds=3)

    def test_stalled_bodies(self):
        self.withstand(overloads.stalled_commits)
        overloads.stalled_chunks(self.address, self.crowd)
        self.assert_unharmed()
        until(lambda: re.search("full=bodies .*event=request_shed", self.host.log()))

    def test_large_heads(self):
        self.withstand(overloads.large_heads)
        until(lambda: re.search("full=heads .*event=request_shed", self.host.log()))

    def test_slow_readers(self):
        self.withstand(overloads.slow_readers)

        def has_room():
            status, text = self.ask(request(block_call(40 * MIB)))
            return status == 200 and len(json.loads(text).get("result", "")) == 40 * MIB
        until(has_room)

    def test_floods_of_batches_gzip_and_connections(self):
        self.start()
        for overload, rounds in ((overloads.batches, 2), (overloads.compressed_answers, 5), (overloads.connection_flood, 1200)):
            with self.subTest(overload.__name__), Crowd() as crowd:
                overload(self.address, crowd)
                crowd.wait_for_rounds(rounds)
                for _ in range(3):
                    self.wait_for_block()
        self.assert_unharmed()

    def test_an_answer_has_a_limit(self):
        self.start()
        self.assertEqual(len(self.answer(block_call(95 * MIB))["result"]), 95 * MIB)
        self.assertEqual(self.answer(block_call(96 * MIB))["error"]["message"].split(": ")[-1], "answer of more than 100663296 bytes")
        parts = self.answer([block_call(25 * MIB)] * 4)
        self.assertEqual([part.get("error", {}).get("code") for part in parts], [None, None, None, -32003])
        for size, compressed in ((MIB - 1024, True), (MIB, False)):
            text = self.ask(request(block_call(size), b"Accept-Encoding: gzip\r\n"))[1]
            self.assertEqual(len(json.loads(gzip.decompress(text) if compressed else text)["result"]), size)
        self.assert_unharmed()

    if SLOW:  # variants of the slow readers and of the false commits
        def test_large_answers(self):
            self.withstand(overloads.large_answers, rounds=4)

        def test_many_keys(self):
            self.withstand(overloads.many_keys, rounds=3)


if __name__ == "__main__":
    unittest.main()
