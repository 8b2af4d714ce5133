"""conductor_callNode, the override and doctor reach the node through the driver, also through one of ABI 0.1."""
import json
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from rig.doubles import serve
from rig.harness import BIN, RpcError, install, post, response, rpc
from rig.hosts import HostsTest, eventually

FROZEN_DRIVER = BIN.parent / "tests/unit/plugin/libraries/memory-frozen.so"


def call_node(host, *params):
    return host.call("conductor_callNode", *params)


class Driver(HostsTest):
    def paused_host(self):
        return self.make_hosts(1, PAUSED="true")[1]

    def test_a_call_has_the_results_and_errors_of_op_node(self):
        host = self.paused_host()
        host.start()
        host.call("conductor_overrideLeader", True)
        direct = rpc(host.node_url, "optimism_syncStatus")
        self.assertEqual(list(call_node(host, "optimism_syncStatus")), list(direct))
        head = direct["unsafe_l2"]
        for params in (["admin_stopSequencer"], ["admin_sequencerActive"], ["admin_startSequencer", "0x" + "11" * 32]):
            self.assertEqual(response(host.url, "conductor_callNode", *params), response(host.node_url, *params))
        for params in (["admin_startSequencer"], ["admin_startSequencer", "0x12"], ["admin_stopSequencer", "x"],
                       ["block_at"], ["block_at", "-1"], ["block_at", "latest"]):
            self.assertEqual(response(host.url, "conductor_callNode", *params)["error"]["code"], -32602, params)
        for number in (str(head["number"]), hex(head["number"])):
            self.assertEqual(call_node(host, "block_at", number)["hash"], head["hash"])
        self.assertIsNone(call_node(host, "block_at", str(head["number"] + 1)))

        self.assertIsNone(call_node(host, "admin_overrideLeader"))
        self.assertIsNone(call_node(host, "admin_startSequencer", head["hash"]))
        self.assertTrue(host.sim("status")["overridden"] and host.sim("status")["active"])
        self.assertRaisesRegex(RpcError, "^sequencer already running$", call_node, host, "admin_startSequencer", head["hash"])
        self.assertRegex(call_node(host, "admin_stopSequencer"), "^0x[0-9a-f]{64}$")
        self.assertFalse(host.sim("status")["active"])

    def test_status_queries_that_hang_delay_neither_a_stop_nor_the_head(self):
        host = self.paused_host()
        hang = threading.Event()
        hanging = set()

        def respond(request):
            if hang.is_set() and request["method"] in ("optimism_syncStatus", "admin_sequencerActive"):
                hanging.add(request["method"])
                return None
            return post(host.node_url, request)

        host.set(NODE_RPC=serve(self, respond))
        host.start()
        host.call("conductor_overrideLeader", True)
        call_node(host, "admin_overrideLeader")
        call_node(host, "admin_startSequencer", call_node(host, "optimism_syncStatus")["unsafe_l2"]["hash"])
        hang.set()
        with ThreadPoolExecutor() as pool:
            queries = [pool.submit(call_node, host, method) for method in ("optimism_syncStatus", "admin_sequencerActive")]
            eventually(lambda: len(hanging) == 2)
            eventually(lambda: host.call("conductor_status")["head"])
            call_node(host, "admin_stopSequencer")
            self.assertFalse(host.sim("status")["active"])
            self.assertFalse(any(query.done() for query in queries))
            host.daemon.terminate()
            self.assertEqual(host.daemon.wait(30), 0, host.log())

    def test_a_driver_of_abi_0_1_keeps_its_state_and_op_node_answers_what_it_lacks(self):
        host = self.paused_host()
        plugins = host.folder / "plugins"
        plugins.mkdir(0o755)
        install(FROZEN_DRIVER, plugins)
        config = host.folder / "conductord.toml"
        config.write_text(f'[plugins]\ntrust = "user"\ndirectories = [{json.dumps(str(plugins))}]\n'
                          '[driver]\nname = "memory"\nplugin = "org.example.memory-driver"\n')
        host.set(CONFIG=str(config))
        host.start()
        own_head = "0x" + "0a" * 32
        self.assertEqual(eventually(lambda: host.call("conductor_status")["head"])["hash"], own_head)
        self.assertEqual(call_node(host, "block_at", "9")["hash"], "0x" + "09" * 32)

        self.assertEqual(list(call_node(host, "optimism_syncStatus")), list(rpc(host.node_url, "optimism_syncStatus")))
        connections = host.call("conductor_diagnostics")["connections"]
        self.assertEqual(connections["node"]["facts"]["genesis_l2_hash"], connections["engine"]["genesisHash"])
        host.call("conductor_overrideLeader", True)
        call_node(host, "admin_overrideLeader")
        self.assertTrue(host.sim("status")["overridden"])

        call_node(host, "admin_startSequencer", own_head)
        self.assertTrue(call_node(host, "admin_sequencerActive"))
        self.assertFalse(host.sim("status")["active"])
        host.call("conductor_overrideLeader", True, 1)
        eventually(lambda: not host.call("conductor_leaderOverridden"))
        self.assertFalse(call_node(host, "admin_sequencerActive"))


if __name__ == "__main__":
    unittest.main()
