"""The soak test's cluster: three data centres that start on the previous release."""

import itertools
import os
import re
import shutil
from pathlib import Path
from typing import Any

from tests.harness import releases
from tests.harness.any_version import NodeOfAnyVersion
from tests.harness.links import Links
from tests.harness.node import PORT_POOL
from tests.harness.preset_cluster import FlagsNode, PresetCluster
from tests.harness.programs import COMMAND_SECONDS, COVEYD, json_lines, record_bytes, wait_until
from tests.harness.regions import EVERYWHERE

RELEASE = releases.RELEASES[-1]
CENTRES = {"n1": "east", "n2": "west", "n3": "north", "n4": "east"}
FAR_PAIRS = [(x, y) for x, y in itertools.permutations(CENTRES, 2) if CENTRES[x] != CENTRES[y]]
ROUND_TRIP_MS = 40
WAIT_SECONDS = 180
PASSWORD = "a-long-password"


class SoakNode(NodeOfAnyVersion, FlagsNode):
    workers = 1


class SecureCluster(PresetCluster):
    node_type = SoakNode

    def __init__(self, size: int) -> None:
        super().__init__(size, is_secure=True)
        self.certs = self.home / "certs"
        self.ca_file = str(self.certs / "ca.crt")

    def ports(self, protocol: str) -> list[int]:
        return [x.knobs[f"{protocol}.port"] for x in self]

    def run(self, *arguments: object, stdin: str = "") -> str:
        """The output of a `covey` command that must succeed."""
        outcome = self.covey("--timeout-ms", 30_000, *arguments, stdin=stdin.encode())
        assert outcome.code == 0, f"covey {arguments}: {outcome.err}"
        return str(outcome.out.decode())


class Deployment(SecureCluster):
    """Each data centre has one founding node. The spare node joins and leaves."""

    def __init__(self) -> None:
        super().__init__(len(CENTRES))
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        self.links.slow(ROUND_TRIP_MS / 2000, *FAR_PAIRS)
        self.spare = self.nodes.pop("n4")
        self.founders = list(self)
        members = ",".join(f"{x.name}={x.address} dc={CENTRES[x.name]}" for x in self)
        for node in *self.founders, self.spare:
            # The list of members names the data centre of each founder.
            del node.knobs["join"]
            node.knobs |= {
                "cluster.members": members,
                "cluster.join": self.addresses(),
                "runtime.workers": node.workers,
                "node.data-centre": CENTRES[node.name],
                "keyspaces.default.replication": EVERYWHERE["replication"],
                "keyspaces.dynamodb.replication": EVERYWHERE["replication"],
                # A cache that is still filling would look like a leak.
                "storage.cache-mb": 32,
            }
            node.environment = self.links.environment(node.name, FAR_PAIRS)
            node.environment["COVEY_CHAOS_FULL"] = str(self.full_disk_marker(node))

    def full_disk_marker(self, node: Any) -> Path:
        return self.home / f"{node.name}.full"

    def start_release(self) -> None:
        releases.install(RELEASE, self.home / "release")
        for node in self:
            node.program = str(self.home / "release/coveyd")
            self.links.listen(node.name, True)
        self.start()
        self.wait_until_may_stop(self["n1"])

    def add_users(self) -> tuple[str, str]:
        """Adds the users that applications log in as. Returns the access key's ID and secret."""
        (self.home / "password").write_text(PASSWORD)
        self.run("certs", self.certs, "--client", "pages")
        self.run(*"user add jobs --password-stdin --grant default=write".split(), stdin=PASSWORD)
        printed = self.run(*"user add shop --access-key --grant dynamodb=admin".split())
        key = dict(re.findall(r"AWS_(\w+)=(\S+)", printed))
        return key["ACCESS_KEY_ID"], key["SECRET_ACCESS_KEY"]

    def wait_until_may_stop(self, node: Any) -> None:
        what = f"{node.name} may be stopped"
        wait_until(lambda: self.covey("may-stop", node.name).code == 0, WAIT_SECONDS, what)

    def upgrade(self, node: Any) -> None:
        self.wait_until_may_stop(node)
        node.terminate()
        node.program = COVEYD
        self.start_node(node)

    def finish_upgrade(self) -> None:
        def is_finished(node: Any) -> bool:
            status = self.status(node.name)
            return bool(status and not status["upgrade_unfinished"])

        assert not any(map(is_finished, self)), "the upgrade has finished without the command"
        self.run("upgrade", "finish", "--wait-s", COMMAND_SECONDS)
        wait_until(lambda: all(map(is_finished, self)), WAIT_SECONDS, "the upgrade is finished")

    def apply_description(self) -> None:
        self.run("apply", shutil.copy(Path(__file__).with_name("cluster.conf"), self.home))

    def split_table(self) -> None:
        """Makes transactions span partitions. docs/internals/format/dynamodb.md has the keys."""
        keys = (record_bytes(x)[0] for x in json_lines(self.run("--keyspace=dynamodb", "export")))
        items = sorted(x for x in keys if x[6:9] == b"\x80" * 3 and x.endswith(b"}\x01"))
        self.run("keyspace", "split", "dynamodb", "--after", os.fsdecode(items[len(items) // 2]))

    def start_node(self, node: Any) -> None:
        self.links.listen(node.name, True)
        node.start()
        self.wait_until_whole()

    def kill(self, node: Any) -> None:
        assert not node.ended_by_itself(), f"{node.name} has crashed"
        node.kill()
        self.links.listen(node.name, False)

    def set_cut_off(self, centre: str, is_cut: bool) -> None:
        self.links.change([x for x in FAR_PAIRS if centre in map(CENTRES.get, x)], "cut", is_cut)

    def close(self) -> None:
        try:
            super().close()
        finally:
            self.links.close()
