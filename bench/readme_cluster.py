"""The cluster that the README sets up: all presets, TLS, users, and the feed of a backup."""

import pathlib
from typing import Any

import checkout  # noqa: F401
from tests.harness import memcached
from tests.harness.preset_cluster import PresetCluster
from tests.harness.programs import COVEY, run_program

# The clients' user. It logs in with a certificate, because Valgrind would take minutes to check a
# password.
USER = "app"
FEED = 'feed = "keys"\n'
USERS = f"""[access]
enabled = true
[users.admin]
role = "admin"
certificate = true
[users.{USER}]
certificate = true
access-key-file = "key"
"""


class ReadmeCluster(PresetCluster):
    """Three nodes with default settings. `tls` has the certificate of USER."""

    def __init__(self, settings: dict[str, Any]) -> None:
        super().__init__(3, is_secure=True)
        for node in self:
            node.knobs = {x: y for x, y in node.knobs.items() if x not in memcached.PATIENT}
            node.knobs |= settings
        self.certs: pathlib.Path = self.home / "certs"
        made = run_program([COVEY, "certs", self.certs, f"--client={USER}"])
        assert made.code == 0 and self.tls, made.err
        self.tls.load_cert_chain(self.certs / f"{USER}.crt", self.certs / f"{USER}.key")
        # The DynamoDB access key of USER, once the cluster is configured.
        self.key_id = self.secret = ""

    def configure(self, keyspaces: dict[str, str]) -> None:
        """Switches on access control and the feeds, and adds keyspaces with the given settings."""
        grants = ["default=write", "dynamodb=admin", *(f"{x}=write" for x in keyspaces)]
        sections = {"default": FEED, "dynamodb": FEED} | keyspaces
        text = USERS + "grants = [" + ", ".join(f'"{x}"' for x in grants) + "]\n"
        text += "".join(f"[keyspaces.{name}]\n{lines}" for name, lines in sections.items())
        applied = self.apply(text, "--timeout-ms=50000")
        assert applied.code == 0, applied.err
        key = dict(x.split("=", 1) for x in (self.home / "key").read_text().split())
        self.key_id, self.secret = key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]
