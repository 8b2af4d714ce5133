"""`override off --force` when gossip loses the last blocks of the override."""
import unittest

from orders_test import OrdersTest, overridden
from rig.doubles import serve
from rig.harness import post
from rig.hosts import eventually


class ForcedHandover(OrdersTest):
    def end_the_override(self, heals):
        hosts = self.lose_the_majority()
        survivor, stops = hosts[3], []
        survivor.ctl("override on")
        self.bring_back_the_others()
        self.transfer_to(hosts[1])
        eventually(lambda: hosts[1].call("conductor_status")["health"] == "healthy")

        def respond(request):
            if "admin_stopSequencer" in request.get("params", []) and not stops:
                stops.append(request)
                hosts.cut_gossip(survivor)
                for _ in range(2):
                    self.await_block_from(survivor)
            elif "admin_startSequencer" in request.get("params", []) and heals:
                hosts.heal()
            return post(survivor.url, request)
        file = hosts.cluster_file(urls={3: serve(self, respond)})
        done = survivor.ctl(f"-c {file} override off --force --wait {'30s' if heals else '2s'}", 0 if heals else None)
        self.assertTrue(stops)
        self.assertFalse(overridden(survivor))
        return done

    def test_the_handover_is_tried_again(self):
        self.assertNotIn("Forced", self.end_the_override(heals=True).text)
        self.assert_one_growing_chain()

    def test_the_override_ends_when_the_retries_have_failed(self):
        self.assert_prints(self.end_the_override(heals=False), "Forced, although")
        self.assertEqual(self.hosts.active(), [])
        self.assert_one_chain()


if __name__ == "__main__":
    unittest.main()
