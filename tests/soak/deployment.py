"""The soak test's cluster: three data centres that start on the previous release."""

import contextlib
import itertools
import os
import shutil
from pathlib import Path
from typing import Any

from tests.harness import memcached, releases
from tests.harness.any_version import NodeOfAnyVersion
from tests.harness.disks import Disk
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
# A snapshot that a fault has delayed beyond its release lasts this long.
IDLE_SNAPSHOT_SECONDS = 300
PASSWORD = "a-long-password"
# Below 2 GB of free space, an alert fires. A tmpfs takes only the memory that its files need.
DISK_MB = 4096
# These let an hour have many scrubs and erasures. The previous release does not know them.
SHORT_INTERVALS = {"storage.scrub-interval-s": 60, "storage.erase-interval-s": 600}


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

    def compact(self, *names: str) -> None:
        """Repeats the command while a snapshot is in the way, as the manual says."""

        def has_erased() -> bool:
            outcome = self.covey("--timeout-ms", 30_000, "compact", *names)
            if outcome.code != 0:
                assert b"a backup has pinned" in outcome.out, outcome
                print("  covey compact waits for a snapshot", flush=True)
            return bool(outcome.code == 0)

        wait_until(has_erased, IDLE_SNAPSHOT_SECONDS + WAIT_SECONDS, "covey compact succeeds")


class Deployment(SecureCluster):
    """Each data centre has one founding node. The spare node joins and leaves."""

    def __init__(self) -> None:
        super().__init__(len(CENTRES))
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        self.links.slow(ROUND_TRIP_MS / 2000, *FAR_PAIRS)
        self.spare = self.nodes.pop("n4")
        self.founders = list(self)
        self.disks = {x: Disk(self.home / f"{x}-disk") for x in CENTRES}
        members = ",".join(f"{x.name}={x.address} dc={CENTRES[x.name]}" for x in self)
        for node in *self.founders, self.spare:
            # The list of members replaces --join, and the failure detector gets its defaults.
            for setting in "join", *memcached.PATIENT:
                del node.knobs[setting]
            disk = self.disks[node.name]
            error = disk.mount(DISK_MB)
            assert not error, error
            node.data = disk.root / "data"
            node.knobs |= {
                "node.data-directory": node.data,
                "cluster.members": members,
                "cluster.join": self.addresses(),
                "runtime.workers": node.workers,
                "node.data-centre": CENTRES[node.name],
                "keyspaces.default.replication": EVERYWHERE["replication"],
                "keyspaces.dynamodb.replication": EVERYWHERE["replication"],
                # A cache that is still filling would look like a leak. The first round's uploads
                # fill this one, because it is smaller than the quota of db1 in cluster.conf.
                "storage.cache-mb": 16,
            }
            self.links.attach(node, FAR_PAIRS)
            node.environment |= disk.environment
        self.spare.knobs |= SHORT_INTERVALS
        self.old_program = str(self.home / "release/coveyd")
        self.description = shutil.copy(Path(__file__).with_name("cluster.conf"), self.home)

    def start_release(self) -> None:
        """Starts the previous release, with the users and quotas of the description."""
        releases.install(RELEASE, self.home / "release")
        for node in self:
            node.program = self.old_program
        self.start()
        self.wait_until_may_stop(self["n1"])
        (self.home / "password").write_text(PASSWORD)
        self.run("certs", self.certs, "--client", "pages")
        self.run("apply", self.description)

    def wait_until_may_stop(self, node: Any) -> None:
        what = f"{node.name} may be stopped"
        wait_until(lambda: self.covey("may-stop", node.name).code == 0, WAIT_SECONDS, what)

    def install(self, node: Any, program: str) -> None:
        """Restarts the node with another release."""
        self.wait_until_may_stop(node)
        node.terminate()
        node.program = program
        for setting in SHORT_INTERVALS:
            node.knobs.pop(setting, None)
        if program == COVEYD:
            node.knobs |= SHORT_INTERVALS
        self.start_node(node)

    def finish_upgrade(self) -> None:
        def is_finished(node: Any) -> bool:
            status = self.status(node.name)
            return bool(status and not status["upgrade_unfinished"])

        assert not any(map(is_finished, self)), "the upgrade has finished without the command"
        self.run("upgrade", "finish", "--wait-s", COMMAND_SECONDS)
        wait_until(lambda: all(map(is_finished, self)), WAIT_SECONDS, "the upgrade is finished")

    def split_table(self) -> None:
        """Makes transactions span partitions. docs/internals/format/dynamodb.md has the keys."""
        keys = (record_bytes(x)[0] for x in json_lines(self.run("--keyspace=dynamodb", "export")))
        items = sorted(x for x in keys if x[6:9] == b"\x80" * 3 and x.endswith(b"}\x01"))
        self.run("keyspace", "split", "dynamodb", "--after", os.fsdecode(items[len(items) // 2]))

    def start_node(self, node: Any) -> None:
        node.start()
        self.wait_until_whole()

    def lines_of(self, node: Any) -> list[tuple[str, str]]:
        """Both directions of all lines between the node's data centre and the others."""
        return [x for x in FAR_PAIRS if CENTRES[node.name] in map(CENTRES.get, x)]

    def leader(self, keyspace: str) -> Any:
        """The node that leads the first partition."""
        status = wait_until(lambda: self.status("n1"), WAIT_SECONDS, "n1 reports its status")
        return self[next(x for x in status["partitions"] if x["keyspace"] == keyspace)["leader"]]

    def close(self) -> None:
        with contextlib.ExitStack() as stack:
            stack.callback(self.links.close)
            stack.callback(super().close)
            for disk in self.disks.values():
                stack.callback(disk.close)
            stack.callback(self.terminate_all)
            for disk in self.disks.values():
                disk.markers["STALL"].unlink(missing_ok=True)
