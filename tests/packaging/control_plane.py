"""A real etcd, kube-apiserver and kube-controller-manager on loopback. The test must have left the real network before."""
import json
import os
import secrets
import ssl
import subprocess
import urllib.request
from pathlib import Path

from rig.harness import until

SERVER = "https://127.0.0.1:6443"
# Without the controllers that would look for real machines and volumes.
CONTROLLERS = "statefulset,job,deployment,replicaset,garbagecollector,serviceaccount"


def run(*command, **options):
    done = subprocess.run(command, text=True, capture_output=True, check=False, **options)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


class ControlPlane:
    def __init__(self, folder: Path, launch):
        """`launch` takes a name and a command, and ends the process after the test."""
        self.token = secrets.token_hex(16)
        key, certificate, tokens, config = (folder / name for name in ("api.key", "api.pem", "tokens.csv", "kubeconfig"))
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", "/CN=api",
            "-addext", "subjectAltName=IP:127.0.0.1")
        tokens.write_text(f"{self.token},admin,1,system:masters\n")
        config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        config.chmod(0o600)
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "KUBECONFIG": str(config)}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate)))
        launch("etcd", ["etcd", f"--data-dir={folder}/etcd", "--unsafe-no-fsync"], self.environment)
        launch("apiserver", ["kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=10.9.0.254",
                             f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--token-auth-file={tokens}",
                             "--service-account-issuer=test", f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
                             "--service-cluster-ip-range=10.10.0.0/24"], self.environment)
        until(lambda: self.request("GET", "/api/v1/namespaces/default"), 300)
        launch("controllers", ["kube-controller-manager", f"--kubeconfig={config}", f"--controllers={CONTROLLERS}", "--leader-elect=false",
                               "--secure-port=0"], self.environment)
        until(lambda: self.call("GET", "serviceaccounts/default"), 300)
        self.request("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def request(self, method: str, path: str, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        asked = urllib.request.Request(SERVER + path, json.dumps(body).encode() if body else None,
                                       {"Authorization": f"Bearer {self.token}", "Content-Type": kind}, method=method)
        with self.opener.open(asked, timeout=60) as answer:
            return json.load(answer)

    def call(self, method: str, path: str, body=None):
        """For the core resources of the namespace `default`."""
        return self.request(method, f"/api/v1/namespaces/default/{path}", body)

    def tool(self, *command, **options):
        return run(*command, env=self.environment, **options)
