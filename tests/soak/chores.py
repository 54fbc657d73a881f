"""The routine work of docs/how-to/chores.md. No chore may raise an alert or stop an application.

The faults replace, add and remove machines.
"""

import itertools
from collections.abc import Callable

from tests.harness.programs import wait_until
from deployment import WAIT_SECONDS, Deployment

SECRETS = {"docs.password": "docs.old-password", "hooks.credentials": "hooks.old-credentials"}


class Chores:
    def __init__(self, cluster: Deployment, deploy: Callable[[], None]) -> None:
        """`deploy` gives the present files to the applications, and waits until they work."""
        self.cluster = cluster
        self.deploy = deploy
        self.numbers = itertools.count(1)
        self.all = [
            self.change_setting,
            self.rotate_secrets,
            self.revoke_certificate,
            self.renew_certificates,
            self.replace_ca,
            self.add_and_remove_keyspace,
        ]

    def check_drift(self) -> None:
        self.cluster.run("apply", self.cluster.description, "--check")

    def change_setting(self) -> None:
        busiest = self.cluster.run(*"top --once --by users".split())
        assert "jobs" in busiest, busiest
        value = 10_000 + next(self.numbers)
        self.cluster.run("settings", "set", f"limits.operation-cpu-ms={value}")
        assert str(value) in self.cluster.run("settings")

    def rotate_secrets(self) -> None:
        home = self.cluster.home
        for new, old in SECRETS.items():
            (home / new).rename(home / old)
        self.cluster.run("apply", self.cluster.description)
        self.deploy()
        for old in SECRETS.values():
            (home / old).unlink()
        self.cluster.run("apply", self.cluster.description)

    def revoke_certificate(self) -> None:
        self.cluster.run("certs", self.cluster.certs, "--renew", "pages")
        self.deploy()
        old = self.cluster.certs / "pages.crt.old"
        self.cluster.run("user", "alter", "pages", "--revoke-certificate", old)

    def change_files(self, *options: str) -> None:
        """All nodes read the same directory."""

        def reloads() -> list[int]:
            return [x.log_text().count("loaded new TLS files") for x in self.cluster]

        before = reloads()
        self.cluster.run("certs", self.cluster.certs, *options)
        wait_until(
            lambda: all(x > y for x, y in zip(reloads(), before)), WAIT_SECONDS, "the nodes reload"
        )
        self.deploy()

    def renew_certificates(self) -> None:
        self.change_files("--renew")

    def replace_ca(self) -> None:
        for step in "begin", "switch", "finish":
            self.change_files("--renew-ca", step)

    def add_and_remove_keyspace(self) -> None:
        name = f"campaign{next(self.numbers)}"
        self.cluster.run("keyspace", "add", name, "--policy", "linearizable")
        self.cluster.run("--keyspace", name, "set", "key", "value")
        self.cluster.run("keyspace", "remove", name, "--yes")
