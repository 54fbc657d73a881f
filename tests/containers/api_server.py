"""A real Kubernetes API server on loopback, without controllers or nodes."""

import contextlib
import pathlib
import secrets
import subprocess

from kubelet import ACCOUNT_PATH, Cluster
from runtime import runtime
from support import SOURCE, TOOLS, run, wait_until

PORT = 6443
AVAILABLE = all((TOOLS / x).exists() for x in ("etcd", "kube-apiserver", "kubectl"))


class ApiServer:
    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.home = home = runtime().directory()
        self.token = secrets.token_hex()
        run(SOURCE / "scripts/make-certs.sh", home, "api", "--host", "kubernetes.default.svc")
        (home / "tokens").write_text(f"{self.token},admin,1,system:masters\n")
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
                "--service-account-key-file=client.key",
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

    def kubectl(self, *arguments: str | pathlib.Path) -> str:
        return run(
            TOOLS / "kubectl",
            f"--server=https://127.0.0.1:{PORT}",
            f"--certificate-authority={self.home / 'ca.crt'}",
            f"--token={self.token}",
            f"--namespace={self.namespace}",
            "--warnings-as-errors",
            *arguments,
            env={"HOME": str(self.home)},
        )

    def replicas(self) -> int:
        return int(self.kubectl("get", "statefulset/covey", "-o", "jsonpath={.spec.replicas}"))

    def serve(self, cluster: Cluster) -> None:
        """Gives the cluster's future pods their service account and a route to this server."""
        name = cluster.spec["template"]["spec"]["serviceAccountName"]
        account = cluster.volumes[ACCOUNT_PATH] = runtime().directory()
        account.chmod(0o755)
        (account / "token").write_text(self.kubectl("create", "token", name).strip())
        (account / "namespace").write_text(self.namespace)
        (account / "ca.crt").write_text((self.home / "ca.crt").read_text())
        ports = {443: lambda: ("127.0.0.1", PORT)}
        cluster.add_service("kubernetes.default.svc.cluster.local", ports)

    def close(self) -> None:
        for process in reversed(self.processes):
            process.kill()
            process.wait()
