"""A real Kubernetes API server on loopback, without nodes, and with controllers on request."""

import contextlib
import json
import pathlib
import secrets
import subprocess
from typing import Any

from kubelet import ACCOUNT_PATH, Cluster
from runtime import runtime
from support import COVEY, TOOLS, run, wait_until

PORT = 6443
AVAILABLE = all((TOOLS / x).exists() for x in ("etcd", "helm", "kube-apiserver", "kubectl"))


class ApiServer:
    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.home = home = runtime().directory()
        token = secrets.token_hex()
        run(COVEY, "certs", home, "api=kubernetes.default.svc", "--client=client")
        (home / "tokens").write_text(f"{token},admin,1,system:masters\n")
        server = {"server": f"https://127.0.0.1:{PORT}", "certificate-authority": "ca.crt"}
        context = {"cluster": "test", "user": "admin", "namespace": namespace}
        config = {
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": context}],
            "current-context": "test",
        }
        (home / "kubeconfig").write_text(json.dumps(config))
        self.config = f"--kubeconfig={home / 'kubeconfig'}"
        self.processes = [
            self.start("etcd", "--data-dir=etcd"),
            self.start(
                "kube-apiserver",
                "--etcd-servers=http://127.0.0.1:2379",
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                f"--secure-port={PORT}",
                "--tls-cert-file=api.crt",
                "--tls-private-key-file=api.key",
                "--token-auth-file=tokens",
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://kubernetes.default.svc",
                "--service-account-key-file=client.crt",
                "--service-account-signing-key-file=client.key",
                "--service-cluster-ip-range=198.51.100.0/24",
                # Without controllers, nothing would remove this plugin's finalizer from claims.
                "--disable-admission-plugins=StorageObjectInUseProtection",
            ),
        ]
        wait_until(self.is_ready, "the API server is ready")
        self.kubectl("create", "namespace", namespace)
        self.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/warn=restricted")

    def start(self, program: str, *arguments: str) -> subprocess.Popen[bytes]:
        with open(self.home / "log", "ab") as log:
            command = [str(TOOLS / program), *arguments]
            return subprocess.Popen(command, cwd=self.home, stdout=log, stderr=log)

    def is_ready(self) -> bool:
        assert all(x.poll() is None for x in self.processes), (self.home / "log").read_text()
        with contextlib.suppress(AssertionError):
            return self.kubectl("get", "--raw=/readyz") == "ok"
        return False

    def start_controllers(self) -> None:
        controllers = "--controllers=statefulset,disruption,job"
        options = self.config, controllers, "--leader-elect=false", "--secure-port=0"
        self.processes.append(self.start("kube-controller-manager", *options))

    def kubectl(self, *arguments: str | pathlib.Path, **options: Any) -> str:
        return self.call("kubectl", "--warnings-as-errors", *arguments, **options)

    def helm(self, *arguments: str | pathlib.Path, **options: Any) -> str:
        return self.call("helm", *arguments, **options)

    def call(self, tool: str, *arguments: str | pathlib.Path, **options: Any) -> str:
        return run(TOOLS / tool, self.config, *arguments, env={"HOME": str(self.home)}, **options)

    def get(self, *arguments: str) -> Any:
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def replicas(self) -> int:
        return int(self.get("statefulset/covey")["spec"]["replicas"])

    def serve(self, cluster: Cluster, account_name: str) -> dict[str, pathlib.Path]:
        """Gives the cluster a route to this server, and returns the volume of a service account."""
        account = runtime().directory()
        account.chmod(0o755)
        (account / "token").write_text(self.kubectl("create", "token", account_name).strip())
        (account / "namespace").write_text(self.namespace)
        (account / "ca.crt").write_text((self.home / "ca.crt").read_text())
        ports = {443: lambda: ("127.0.0.1", PORT)}
        cluster.add_service("kubernetes.default.svc.cluster.local", ports)
        return {ACCOUNT_PATH: account}

    def close(self) -> None:
        for process in reversed(self.processes):
            process.kill()
            process.wait()
