"""The container image and the Helm chart: chart_test.py PACKAGES. Needs root, helm, kubectl, etcd and Kubernetes' servers.

The test builds the image, and runs the chart on a real control plane with kubelet.py.
"""
# ctest: STAGE chart
import base64
import contextlib
import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

import yaml
from control_plane import ControlPlane, run
from image import build_image
from kubelet import PATH, SUBNET, Kubelet
from rig.harness import BIN, ROOT, rpc, until
from rig.ledger import Ledger
from rig.namespaces import Router
from rig.outside import build_plugins
from rig.plugin_hosts import faulty
from rig.steadiness import SteadyCase

PACKAGES = Path(sys.argv.pop(1)).resolve()
CHART = ROOT / "packaging/chart"
PODS = ["seq-0", "seq-1", "seq-2"]
STALE = 30  # seconds for which a name keeps its old address
BLOCK_MS = 2000
CHECKS = {"config": faulty("none", "gate") + '[[health]]\nname = "script"\nplugin = "io.conductord.exec"\noptions = { command = ["/mnt/check"] }\n',
          "volumes": [{"name": "scripts", "configMap": {"name": "scripts", "defaultMode": 0o755}}],
          "volumeMounts": [{"name": "scripts", "mountPath": "/mnt", "readOnly": True}]}


def render(values):
    text = run("helm", "template", "seq", CHART, "-f", "-", input=values if isinstance(values, str) else json.dumps(values))
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


def job_pod(values, component):
    [job] = (item for (kind, name), item in render(values).items() if kind == "Job" and component in name)
    return job["spec"]["template"]["spec"]


class Rendering(unittest.TestCase):
    def test_every_part_renders(self):
        run("helm", "lint", "--strict", CHART)
        everywhere = {"imagePullSecrets": [{"name": "ours"}], "nodeSelector": {"pool": "a"}, "tolerations": [{"operator": "Exists"}],
                      "priorityClassName": "high"}
        token = {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "ours", "key": "token"}}}
        objects = render({"prometheusRules": True, "podMonitor": True, "nodeContainers": [{"name": "op-node"}], "env": [token],
                          "options": {"RAFT_TRAILING_LOGS": 2_000_000}, "pluginVolume": {"image": {"reference": "ours:1"}},
                          "podAnnotations": {"team": "a"}, "affinity": {"nodeAffinity": {}}, "leaderService": {"ipv6": True}, **everywhere})
        pod = objects["StatefulSet", "seq"]["spec"]["template"]["spec"]
        self.assertEqual(pod["initContainers"], [{"name": "op-node", "restartPolicy": "Always"}])
        self.assertEqual(pod["affinity"], {"nodeAffinity": {}})
        self.assertIn({"name": "plugins", "image": {"reference": "ours:1"}}, pod["volumes"])
        for variable in ({"name": "OP_CONDUCTOR_RAFT_TRAILING_LOGS", "value": "2000000"}, token):
            self.assertIn(variable, pod["containers"][0]["env"])
        self.assertIn("NoLeader", [rule.get("alert") for group in objects["PrometheusRule", "seq"]["spec"]["groups"] for rule in group["rules"]])
        self.assertIn("bind :::8547 v4v6", objects["ConfigMap", "seq-leader"]["data"]["haproxy.cfg"])
        self.assertIn(("PodMonitor", "seq"), objects)
        templates = [item["spec"]["template"] for item in objects.values() if "template" in item.get("spec", {})]
        self.assertEqual(len(templates), 4)
        for template in templates:
            self.assertEqual(template["spec"] | everywhere, template["spec"])
            self.assertEqual(template["metadata"]["annotations"]["team"], "a")

    def test_the_values_of_the_manual_label_the_monitoring_objects_and_no_selector(self):
        objects = render((ROOT / "docs/kubernetes.md").read_text().split("```yaml\n")[1].split("```")[0])
        for kind in ("PodMonitor", "PrometheusRule"):
            self.assertEqual(objects[kind, "seq"]["metadata"]["labels"]["release"], "kube-prometheus-stack")
        monitor = objects["PodMonitor", "seq"]["spec"]
        self.assertEqual(monitor["selector"], render({})["StatefulSet", "seq"]["spec"]["selector"])
        self.assertEqual(monitor["podMetricsEndpoints"][0]["interval"], "15s")

    def test_off_needs_no_quotes(self):
        pod = render("locks: {secret: locks, tlsMode: off, authMode: off}")["StatefulSet", "seq"]["spec"]["template"]["spec"]
        self.assertEqual([entry["value"] for entry in pod["containers"][0]["env"] if entry["name"].endswith("_MODE")], ["off", "off"])

    def test_a_network_replaces_the_limits(self):
        def limits(values):
            variables = render(values)["StatefulSet", "seq"]["spec"]["template"]["spec"]["containers"][0]["env"]
            return {entry["name"].removeprefix("OP_CONDUCTOR_"): entry["value"] for entry in variables
                    if any(part in entry["name"] for part in ("NETWORK", "UNSAFE_INTERVAL", "BLOCK_TIMEOUT"))}

        self.assertEqual(limits({}), {"HEALTHCHECK_UNSAFE_INTERVAL": "12"})
        self.assertEqual(limits({"network": "ours"}), {"NETWORK": "ours"})
        self.assertEqual(limits({"options": {"NETWORK": "ours", "CONTROL_BLOCK_TIMEOUT": None}}),
                         {"NETWORK": "ours", "HEALTHCHECK_UNSAFE_INTERVAL": "12"})

    def test_an_upgrade_runs_the_bootstrap_whatever_the_tag_of_the_image_is(self):
        self.assertIn("component: bootstrap", run("helm", "template", "seq", CHART, "--is-upgrade", "--set=image=ours:0.5"))

    def test_the_hook_needs_no_secret(self):
        """Argo CD also runs it before the first installation."""
        self.assertNotIn("locks", json.dumps(job_pod({"locks": {"secret": "locks"}}, "upgrade-check")))

    def test_the_condition_of_a_parent_chart_is_accepted(self):
        self.assertEqual(render({"enabled": True}).keys(), render({}).keys())

    def test_an_unknown_key_is_refused(self):
        with self.assertRaisesRegex(AssertionError, "tlsmode"):
            render({"locks": {"tlsmode": "require"}})


class Cluster(SteadyCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        root = self.folder / "root"
        image = build_image(PACKAGES, root)
        shutil.copy(build_plugins(self.folder, own=["faulty.cpp"]) / "faulty.so", root / "usr/local/lib/conductord/plugins")
        run("chroot", root, "apt-get", "update", env={"PATH": PATH})
        run("chroot", root, "apt-get", "install", "-y", "--no-install-recommends", "haproxy", env={"PATH": PATH})  # in place of its image
        (root / "etc/resolv.conf").write_text(f"nameserver {SUBNET}254\n")
        router = Router()
        router.listen(f"{SUBNET}254")
        self.resources = self.enterContext(contextlib.ExitStack())
        self.api = ControlPlane(self.folder, self.launch)
        self.kubelet = Kubelet(self.api, router, self.folder, image, self.launch, STALE, self.pod_started)
        self.ledger = Ledger(self.folder / "published")
        self.start_nodes()
        self.enterContext(self.kubelet)
        self.api.call("POST", "configmaps", {"metadata": {"name": "scripts"}, "data": {"check": "#!/bin/sh\nexit 0\n"}})
        self.api.call("POST", "secrets", {"metadata": {"name": "locks"}, "data": self.make_locks()})

    def test_the_life_of_a_release(self):
        try:
            for step in (self.correct_a_first_install, self.upgrade_while_blocks_flow, self.renew_the_secret, self.follow_the_leader,
                         self.refuse_to_take_a_second_member_down, self.roll_back_a_stopped_chain, self.apply_without_helm):
                print(time.strftime("%T"), step.__name__, flush=True)
                step()
                self.assert_one_chain()
        except BaseException:
            print(self.kubelet.failure, self.api.tool("kubectl", "get", "pods,jobs"))
            for log in sorted(self.folder.glob("seq-*.log")):
                print(f"== {log.name}", *(line[:300] for line in log.read_text().splitlines()[-12:]), sep="\n")
            raise

    def correct_a_first_install(self):
        self.helm("install", "seq", CHART, *self.values(node_port=1))
        self.helm("upgrade", "seq", CHART, *self.values(), "--wait-for-jobs")
        self.await_blocks()
        self.eventually(lambda: {"mine", "script"} <= {check["instance"] for check in rpc(self.url("seq-0"), "conductor_healthReport")["checks"]
                                                       if check["verdict"] == "healthy"})

    def upgrade_while_blocks_flow(self):
        before = self.member_pods()
        with self.no_empty_slot():
            self.helm("upgrade", "seq", CHART, *self.values(image="conductord:next"), "--wait-for-jobs")
        self.assertFalse(before & self.member_pods())

    def renew_the_secret(self):
        before = self.member_pods()
        with self.no_empty_slot():
            for pod in PODS:
                (self.folder / f"locks/hosts/{pod}/member.pem").unlink()
            self.api.call("PATCH", "secrets/locks", {"data": self.make_locks()})
            for pod in PODS:
                renewed = (self.folder / f"locks/hosts/{pod}/member.pem").read_text()
                self.eventually(lambda pod=pod, renewed=renewed: ssl.get_server_certificate((self.kubelet.addresses[pod], 8547)) == renewed)
        self.assertEqual(before, self.member_pods())

    def follow_the_leader(self):
        first = self.eventually(self.leader_behind_proxy)
        rpc(self.url(first), "conductor_transferLeader")
        self.eventually(lambda: self.leader_behind_proxy() not in (None, first))

    def refuse_to_take_a_second_member_down(self):
        self.kubelet.pending.add("seq-0")
        self.api.tool("kubectl", "delete", "pod", "seq-0")
        self.eventually(lambda: len(self.member_pods()) == 3)
        before = self.member_pods()
        with self.no_empty_slot(), self.assertRaisesRegex(AssertionError, "upgrade-check"):
            self.helm("upgrade", "seq", CHART, *self.values(image="conductord:refused"))
        self.assertEqual(before, self.member_pods())
        self.kubelet.pending.clear()
        self.api.tool("kubectl", "rollout", "status", "statefulset/seq", "--timeout=5m")

    def roll_back_a_stopped_chain(self):
        self.ctl("pause", "--all")
        self.ctl("sequencer", "stop")
        time.sleep(1)
        count = len(self.ledger.blocks())
        self.helm("rollback", "seq", "2", "--wait-for-jobs")
        self.assertEqual([rpc(self.url(pod), "conductor_paused") for pod in PODS], [True] * 3)
        self.assertEqual(len(self.ledger.blocks()), count)
        self.ctl("resume", "--all")
        self.await_blocks()

    def apply_without_helm(self):
        with self.no_empty_slot():
            for image in ("conductord:one", "conductord:two"):
                manifests = self.api.tool("helm", "template", "seq", CHART, *self.values(image=image))
                self.api.tool("kubectl", "apply", "-f", "-", input=manifests)
            self.api.tool("kubectl", "rollout", "status", "statefulset/seq", "--timeout=10m")
        self.api.tool("kubectl", "wait", "--for=condition=complete", "jobs", "-l", "app.kubernetes.io/component=bootstrap", "--timeout=2m")

    def values(self, node_port=9545, image="conductord:first"):
        options = {"NODE_RPC": f"http://node.$(POD_NAME):{node_port}", "EXECUTION_RPC": "http://node.$(POD_NAME):8545"}
        path = self.folder / "values.yaml"
        path.write_text(json.dumps({"image": image, "options": options, "locks": {"secret": "locks"}, "leaderService": {"replicas": 1}} | CHECKS))
        return "-f", path

    def helm(self, *arguments):
        self.api.tool("helm", *arguments, "--wait", "--timeout=6m")

    def ctl(self, *arguments):
        run(self.folder / "root/usr/bin/conductorctl", *arguments, "--rpc", ",".join(map(self.url, PODS)), stdin=subprocess.DEVNULL)

    def eventually(self, condition):
        return until(lambda: self.assertEqual(self.kubelet.failure, "") or condition(), 120, OSError)

    def await_blocks(self):
        count = len(self.ledger.blocks())
        self.eventually(lambda: len(self.ledger.blocks()) > count + 1)

    @contextlib.contextmanager
    def no_empty_slot(self):
        self.await_blocks()
        steady = self.expect_steady(elections=None, gap_s=2 * BLOCK_MS / 1000)
        yield
        steady.end()

    def block_times(self):
        return [block["unix_ms"] / 1000 for node in self.nodes.values() for block in rpc(node, "sim_produced", 0)]

    def lease_s(self):
        return 0.5

    def assert_one_chain(self):
        self.assertEqual(self.ledger.violations(), [])

    def assert_one_growing_chain(self):
        self.await_blocks()
        self.assert_one_chain()

    def member_pods(self):
        return {pod["metadata"]["uid"] for pod in self.api.call("GET", "pods")["items"] if pod["metadata"]["name"] in PODS}

    def leader_behind_proxy(self):
        proxy = [name for name in list(self.kubelet.addresses) if name.startswith("seq-leader")][-1]
        status = rpc(self.url(proxy), "conductor_status")
        return status["id"] if status["leader"] else None

    def make_locks(self):
        """As docs/kubernetes.md does."""
        locks = self.folder / "locks"
        run(self.folder / "root/usr/bin/conductorctl", "secure", "init", locks, *(f"{pod}={pod}.seq" for pod in PODS))
        files = {"ca.pem": "ca.pem", "auth": "hosts/seq-0/auth", "operator": "tokens/operator"}
        files |= {f"{pod}.{end}": f"hosts/{pod}/member.{end}" for pod in PODS for end in ("pem", "key")}
        return {key: base64.b64encode((locks / path).read_bytes()).decode() for key, path in files.items()}

    def start_nodes(self):
        self.nodes = {}
        genesis = int(time.time()) - 3600
        for number, pod in enumerate(PODS, 1):
            address = f"{SUBNET}{240 + number}"
            self.kubelet.name(f"node.{pod}", address)
            run("ip", "address", "add", f"{address}/32", "dev", "lo")
            self.launch(f"node.{pod}", [BIN / "simnode", f"--address={address}", "--cl-port=9545", "--el-port=8545", "--control-port=9000",
                                        f"--conductor=http://{SUBNET}254:1", f"--name={pod}", f"--salt={number}", f"--block-time-ms={BLOCK_MS}",
                                        f"--genesis-time={genesis}", f"--journal={self.ledger.path}"])
            self.nodes[pod] = f"http://{address}:9000"
        for url in self.nodes.values():
            until(lambda url=url: rpc(url, "sim_status"))
            rpc(url, "sim_peers", [other for other in self.nodes.values() if other != url])

    def pod_started(self, name, address):
        if name in self.nodes:
            rpc(self.nodes[name], "sim_conductor", f"http://{address}:8547")

    def launch(self, name, command, variables=None):
        with open(self.folder / f"{name}.log", "a", encoding="utf-8") as log:
            process = subprocess.Popen(command, env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        self.resources.callback(process.wait)
        self.resources.callback(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def url(self, pod):
        return f"http://{self.kubelet.addresses[pod]}:8547"


if __name__ == "__main__":
    unittest.main()
