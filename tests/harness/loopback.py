"""Runs a test where AWS's SDKs find no network but loopback, and no settings of the user."""

import os
import sys

NAMESPACE = "/proc/self/ns/net"
DUMMY_SETTINGS = {
    "AWS_ACCESS_KEY_ID": "dummy",
    "AWS_SECRET_ACCESS_KEY": "dummy",
    "AWS_REGION": "us-east-1",
    "AWS_DEFAULT_REGION": "us-east-1",
    "AWS_EC2_METADATA_DISABLED": "true",
    "AWS_CONFIG_FILE": os.devnull,
    "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
    "BOTO_CONFIG": os.devnull,
}


def is_isolated() -> bool:
    return os.environ.get("COVEY_LOOPBACK_ONLY") == os.readlink(NAMESPACE)


def isolate(*namespaces: str) -> None:
    """Restarts this program in a new network namespace, unless it has done so already.

    `namespaces` are further options of unshare, such as --mount.
    """
    if is_isolated():
        return
    environment = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("AWS_", "PYNAMODB_", "TF_")) and not name.lower().endswith("_proxy")
    }
    unshare = ["unshare", "--net", *namespaces] + ([] if os.geteuid() == 0 else ["--map-root-user"])
    script = f'ip link set lo up && COVEY_LOOPBACK_ONLY=$(readlink {NAMESPACE}) exec "$@"'
    command = [*unshare, "sh", "-c", script, "-", sys.executable, "-B", *sys.orig_argv[1:]]
    os.execvpe("unshare", command, environment | DUMMY_SETTINGS)
