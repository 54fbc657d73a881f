"""Until `covey upgrade finish`, the programs of the last release can replace the current ones with
no other step. Afterwards, and in a new cluster, that release's nodes are refused."""

import json
import pathlib
import subprocess
import tempfile
import time
import unittest
from typing import Any

from tests.harness import released_layouts, releases, sample_data, skips
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.archive import Service, time_text
from tests.harness.cluster import PORT_POOL, ProcessTest
from tests.harness.programs import BIN, Outcome, json_lines, record_bytes, run_program, wait_until
from tests.harness.resp import Connection

WAIT_SECONDS = 120
# Shorter than the harness's limit for a command, so that a failure shows the command's reason.
WAIT = "--wait-s", 50
DESCRIPTION = """
[keyspaces.added]
policy = "linearizable"
eviction = "allkeys-lru"
feed = "keys"
max-mb = 100
stale-reads = "5s"

[keyspaces.lww]
max-rate = 100000

[users.shop]
certificate = true
grants = ["added=write"]
"""


class VersionCase(ProcessTest):
    """`old` is the folder with the last release's programs, and `BIN` has the current ones."""

    old: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.old = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "release"
        try:
            releases.install(releases.RELEASES[-1], cls.old)
        except releases.NotInHistory as missing:
            raise unittest.SkipTest(str(missing)) from None

    def found(self, *founders: pathlib.Path, keyspaces: Any = sample_data.KEYSPACES) -> None:
        """Starts a cluster with one node for each folder of programs, as `self.cluster`."""
        replicated = {name: x | {"replication": len(founders)} for name, x in keyspaces.items()}
        if "cache" in keyspaces:
            replicated["cache"] = keyspaces["cache"]
        self.cluster = ClusterOfAnyVersion(len(founders), replicated)
        self.own(self.cluster)
        for node, programs in zip(self.cluster, founders):
            node.program = str(programs / "coveyd")
            if keyspaces is sample_data.KEYSPACES:
                sample_data.add_ports(node)
        self.cluster.start()

    def covey(self, programs: pathlib.Path, *arguments: object) -> bytes:
        options = "--node", self.cluster.addresses(), "--timeout-ms", "30000"
        return bytes(self.done(run_program([programs / "covey", *options, *map(str, arguments)])))

    def start(self, name: str, programs: pathlib.Path) -> None:
        self.cluster[name].program = str(programs / "coveyd")
        self.cluster[name].start()
        self.cluster.wait_until_whole()

    def replace(self, programs: pathlib.Path, *names: str) -> None:
        for name in names:
            self.covey(programs, "may-stop", name, *WAIT)
            self.cluster[name].terminate()
            self.start(name, programs)

    def status(self, name: str = "n1") -> Any:
        return wait_until(lambda: self.cluster.status(name), WAIT_SECONDS, f"{name} responds")

    def check_unfinished(self, *names: str) -> None:
        for status in map(self.status, names or self.cluster.nodes):
            self.assertEqual(status["cluster_version"], releases.LAST_VERSION)
            self.assertTrue(status["upgrade_unfinished"])
            self.assertEqual(status["statistics"]["cluster.upgrade_unfinished"], 1)

    def wait_until_finished(self) -> None:
        version = releases.current_version()
        for name in self.cluster.nodes:
            what = f"{name} reports the cluster version {version}"
            wait_until(lambda: self.status(name)["cluster_version"] == version, WAIT_SECONDS, what)
            self.assertFalse(self.status(name)["upgrade_unfinished"])

    def check_old_node_refuses_directory(self, name: str) -> None:
        """Requires that the node is stopped."""
        node = self.cluster[name]
        before = node.file_digests()
        node.program = str(self.old / "coveyd")
        outcome = node.start_refused()
        self.assertEqual(outcome.code, 1, outcome)
        self.assertIn("newer version", outcome.err)
        self.assertEqual(node.file_digests(), before)

    def check_old_node_cannot_join(self) -> None:
        node = self.cluster.add_joiner("late")
        del self.cluster.nodes[node.name]
        node.knobs = {}
        node.program = str(self.old / "coveyd")
        outcome = node.start_refused()
        self.assertEqual(outcome.code, 1, outcome)
        self.assertRegex(outcome.err, "older|upgrade")
        self.assertEqual({x["name"] for x in self.status()["members"]}, set(self.cluster.nodes))


class RollbackTest(VersionCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.archive, self.backups = folder / "archive", folder / "backups"
        self.description = folder / "cluster.conf"
        self.description.write_text(DESCRIPTION)

    def start_archiver(self, programs: pathlib.Path) -> Service:
        arguments = "backup", self.archive, "--follow", "--every", "1s", "--scan-every", "5s"
        archiver = Service(self.cluster, *arguments, program=str(programs / "covey"))
        self.addCleanup(archiver.close)
        return archiver

    def archived_time(self) -> str:
        """Waits until the archive has all writes, and returns a time that has them."""
        now = time.time()
        wait_until(
            lambda: self.status()["statistics"]["backup.newest_point_s"] > now,
            WAIT_SECONDS,
            "the archive has all writes",
        )
        return time_text(time.time())

    def exported(self, programs: pathlib.Path, keyspace: str) -> list[tuple[bytes, bytes]]:
        lines = self.covey(programs, "--keyspace", keyspace, "export")
        return sorted(map(record_bytes, json_lines(lines)))

    def contents(self, programs: pathlib.Path) -> dict[str, object]:
        # Nodes also change the rows of the DynamoDB keyspace in the background.
        names = {*sample_data.STORED_KEYSPACES, "added"} - {"dynamodb"}
        return {x: self.exported(programs, x) for x in names}

    def restored_by_old(self, keyspace: str, name: str, *source: object) -> object:
        self.covey(self.old, "--keyspace", keyspace, "restore", *source, "--as", name)
        return self.exported(self.old, name)

    def upgrade_all(self) -> None:
        """Restarts all nodes at once, which is faster. upgrade_test.py replaces them one by one."""
        self.cluster.terminate_all()
        for node in self.cluster:
            node.program = str(BIN / "coveyd")
        self.cluster.start()

    def change_configuration(self) -> None:
        self.covey(BIN, "apply", self.description)
        self.covey(BIN, "keyspace", "split", "default")
        sample_data.add_ports(self.cluster.add_joiner("n4"))
        self.start("n4", BIN)

        def has_joined() -> bool:
            members = json.loads(self.covey(BIN, "members", "--json"))["members"]
            return [x["state"] for x in members] == ["up"] * 4

        wait_until(has_joined, WAIT_SECONDS, "n4 has joined")

    def test_an_unfinished_upgrade_is_rolled_back_and_later_finished(self) -> None:
        self.found(self.old, self.old, self.old)
        sample_data.write(self.cluster, "n1", "before")
        self.covey(self.old, "backup", self.backups)
        archiver = self.start_archiver(self.old)
        self.archived_time()

        archiver.stop()
        self.upgrade_all()
        archiver = self.start_archiver(BIN)
        self.change_configuration()
        self.covey(BIN, "upgrade", "finish", "--dry-run", *WAIT)
        sample_data.write(self.cluster, "n4", "upgraded")
        self.covey(BIN, "--keyspace", "added", "set", "key", "text")
        # The next scan may have begun before the writes.
        scans = len(archiver.points("lww")) + 2
        self.covey(BIN, "backup", self.backups)
        wait_until(lambda: len(archiver.points("lww")) >= scans, WAIT_SECONDS, "lww is archived")
        upgraded_time = self.archived_time()
        contents, description = self.contents(BIN), self.covey(self.old, "describe")
        self.check_unfinished()

        archiver.stop()
        self.cluster["n2"].kill()
        self.start("n2", self.old)
        self.replace(self.old, "n4", "n1", "n3")
        self.assertEqual(self.contents(self.old), contents)
        self.assertEqual(self.covey(self.old, "describe"), description)
        sample_data.check(self.cluster, "n4", "before", "upgraded")
        archiver = self.start_archiver(self.old)
        sample_data.write(self.cluster, "n2", "rolled-back")
        self.check_old_client_restores(upgraded_time, contents)

        self.upgrade_all()
        # The old release has not updated ORIGIN, which must not make a directory look copied.
        self.assertEqual([x.name for x in self.cluster if "is a copy" in x.log_text()], [])
        self.covey(BIN, "upgrade", "finish", *WAIT)
        self.wait_until_finished()
        self.check_old_nodes_are_refused()
        sample_data.check(self.cluster, "n3", "before", "upgraded", "rolled-back")
        self.check_old_client_works()
        archiver.stop()

    def test_an_archiver_and_a_standby_continue_after_each_step_of_an_upgrade(self) -> None:
        keyspaces = {"default": {"policy": "linearizable"}}
        self.found(self.old, keyspaces=keyspaces)
        standby = self.cluster
        self.found(self.old, keyspaces=keyspaces)
        primary, port = self.cluster, PORT_POOL.take()
        primary["n1"].knobs["redis.port"] = port
        self.replace_single(primary, self.old)
        self.run_redis(port, ["RPUSH", "queue", *range(5000)], ["SET", "brief", "v", "PX", 3000])
        moments: list[tuple[str, bytes]] = []

        def start_services(programs: pathlib.Path) -> list[Service]:
            archiver = self.start_archiver(programs)
            self.archived_time()
            arguments = "restore", self.archive, "--follow"
            follower = Service(standby, *arguments, program=str(programs / "covey"))
            self.addCleanup(follower.close)
            return [archiver, follower]

        def change_and_follow() -> None:
            self.run_redis(port, ["RPUSH", "queue", len(moments)], ["LPOP", "queue"])
            moments.append((self.archived_time(), self.queue_in(primary)))
            wanted = archiver.points()[-1]["point"]
            wait_until(
                lambda: any(x["point"] >= wanted for x in follower.points()),
                WAIT_SECONDS,
                f"the standby has point {wanted}",
            )

        archiver, follower = start_services(self.old)
        change_and_follow()
        archiver.stop()
        follower.stop()
        for cluster in primary, standby:
            self.replace_single(cluster, BIN)
        archiver, follower = start_services(BIN)
        change_and_follow()
        for cluster in primary, standby:
            self.done(cluster.covey("upgrade", "finish", *WAIT))
            change_and_follow()
            change_and_follow()
        self.assertLess(archiver.points()[-1]["bytes_read"], 1000)
        self.assertNotIn("anew", follower.log())
        self.done(standby.covey("restore", self.archive, "--promote"))
        self.assertEqual(self.queue_in(standby), moments[-1][1])
        self.assertEqual(list(self.archive.glob("standbys/*")), [])
        for i, (at, queue) in enumerate(moments):
            self.covey(BIN, "restore", self.archive, "--at", at, "--as", f"copy{i}")
            self.assertEqual(self.queue_in(primary, f"copy{i}"), queue)

    def test_a_leaderless_standby_is_exact_with_programs_of_either_release(self) -> None:
        keyspaces = {"default": {"policy": "siblings"}}
        self.found(self.old, keyspaces=keyspaces)
        standby = self.cluster
        self.found(self.old, keyspaces=keyspaces)
        steps = iter(range(1, 10))
        self.covey(self.old, "set", "k0", "v")

        def follow(writer: pathlib.Path, reader: pathlib.Path, refusal: str = "") -> None:
            step = next(steps)
            self.covey(self.old, "delete", f"k{step - 1}")
            for key in f"k{step}", "changed":
                self.covey(self.old, "set", key, step)
            archiver = self.start_archiver(writer)
            wanted = wait_until(archiver.points, WAIT_SECONDS, "a point")[-1]["point"]
            archiver.stop()
            arguments = "restore", self.archive, "--follow"
            follower = Service(standby, *arguments, program=str(reader / "covey"))
            self.addCleanup(follower.close)
            wait_until(
                lambda: refusal in follower.log()
                if refusal
                else any(x["point"] >= wanted for x in follower.points()),
                WAIT_SECONDS,
                f"the follower has met point {wanted}",
            )
            follower.stop()

        follow(self.old, self.old)
        follow(BIN, BIN, "once all its nodes are upgraded")
        self.replace_single(standby, BIN)
        follow(BIN, BIN)
        self.replace_single(standby, self.old)
        follow(BIN, self.old)
        self.replace_single(standby, BIN)
        follow(self.old, BIN)
        follow(BIN, BIN)
        self.done(standby.covey("restore", self.archive, "--promote"))
        wanted = self.exported(self.old, "default")
        self.assertEqual(self.restored_by_old("default", "copy", self.archive), wanted)
        self.cluster = standby
        self.assertEqual(self.exported(BIN, "default"), wanted)

    def replace_single(self, cluster: Any, programs: pathlib.Path) -> None:
        cluster.terminate_all()
        cluster["n1"].program = str(programs / "coveyd")
        cluster.start()
        wait_until(lambda: "leader" not in cluster.covey("count").err, WAIT_SECONDS, "it serves")

    def run_redis(self, port: int, *commands: list[Any]) -> None:
        with Connection(port, WAIT_SECONDS) as connection:
            replies = connection.run_pipeline(list(commands))
        self.assertEqual([x for x in replies if str(x).startswith("-")], [])

    def queue_in(self, cluster: Any, keyspace: str = "default") -> bytes:
        return bytes(self.done(cluster.covey("--keyspace", keyspace, "export", "--prefix", "q")))

    def check_old_client_restores(self, upgraded_time: str, upgraded: dict[str, object]) -> None:
        """Both locations hold what the old and the current version have written in turn."""
        newest = self.restored_by_old("default", "new", self.archive, "--at", self.archived_time())
        self.assertEqual(newest, self.exported(self.old, "default"))
        for name in "default", "lww":
            rows = self.restored_by_old(name, f"{name}-point", self.archive, "--at", upgraded_time)
            self.assertEqual(rows, upgraded[name])
        for location in self.archive, self.backups:
            self.covey(self.old, "verify", location)
        source = self.cluster
        self.found(self.old)
        self.covey(self.old, "restore", self.backups, "--replication", 1)
        sample_data.check(self.cluster, "n1", "before", "upgraded")
        self.cluster.terminate_all()
        self.cluster = source

    def check_old_nodes_are_refused(self) -> None:
        self.cluster["n3"].kill()
        self.check_old_node_refuses_directory("n3")
        self.start("n3", BIN)
        self.check_old_node_cannot_join()

    def check_old_client_works(self) -> None:
        sample_data.write(self.cluster, "n1", "finished")
        self.covey(self.old, "set", "old-client", "text")
        self.assertEqual(self.covey(self.old, "get", "old-client"), b"text")
        self.description.write_text(DESCRIPTION.replace("max-mb = 100", "max-mb = 123"))
        self.covey(self.old, "apply", self.description)
        self.assertIn(b"max-mb = 123", self.covey(self.old, "describe"))
        self.covey(self.old, "backup", self.backups)
        rows = self.exported(BIN, "default")
        self.assertEqual(self.restored_by_old("default", "backup", self.backups), rows)
        point = self.restored_by_old("default", "point", self.archive, "--at", self.archived_time())
        self.assertEqual(point, rows)


class RedisFormatsTest(VersionCase):
    def start_redis(self, *programs: pathlib.Path) -> list[Connection]:
        """Restarts all nodes, each with its folder of programs, and connects to each."""
        self.cluster.terminate_all()
        for node, folder in zip(self.cluster, programs):
            node.program = str(folder / "coveyd")
            node.knobs.setdefault("redis.port", PORT_POOL.take())
        self.cluster.start()
        result = [self.enterContext(Connection(x.knobs["redis.port"])) for x in self.cluster]
        for x in result:
            wait_until(lambda: x.run(["DEL", "ready"]) == ":0", WAIT_SECONDS, "a leader")
        return result

    def check_pipeline(self, connection: Connection, key: str) -> None:
        """Leaves a hash with two fields."""
        script = ["EVAL", f"return redis.call('hincrby', KEYS[1], 'a', 1) --{'x' * 300}", 1, key]
        block: list[Any] = [["MULTI"], ["HSET", key, "b", 1], script, ["EXEC"]]
        replies = connection.run_pipeline([script, ["PUBLISH", "news", key], *block, script])
        self.assertEqual(replies, [":1", ":0", "+OK", "+QUEUED", "+QUEUED", [":1", ":2"], ":3"])
        self.assertEqual(connection.run(["HMGET", key, "a", "b"]), [b"3", b"1"])

    def test_blocks_scripts_and_small_hashes_work_with_either_release_as_leader(self) -> None:
        self.found(self.old, self.old, keyspaces={"default": {"policy": "linearizable"}})
        keys: list[str] = []
        # The leader is old in one of the two arrangements.
        for programs in (BIN, self.old), (self.old, BIN), (BIN, BIN):
            for connection in self.start_redis(*programs):
                keys.append(f"hash{len(keys)}")
                self.check_pipeline(connection, keys[-1])
        old, _ = self.start_redis(self.old, self.old)
        for key in keys:
            self.assertEqual(sorted(old.run(["HGETALL", key])), [b"1", b"3", b"a", b"b"])


class MigratedStoreTest(VersionCase):
    def test_the_last_release_opens_a_migrated_store(self) -> None:
        store = released_layouts.Store()
        self.own(store.cluster)
        archive = released_layouts.archive_of("lsm-tables")
        subprocess.run(["tar", "-xf", archive, "-C", store.cluster.home], check=True)
        expected = released_layouts.final_values()
        for i, programs in enumerate([BIN, self.old, BIN]):
            store.node.program = str(programs / "coveyd")
            store.start()
            for keyspace in released_layouts.KEYSPACES:
                values = store.run(keyspace, [["GET", x] for x in expected])
                self.assertTrue(values == [x.encode() for x in expected.values()], keyspace)
                store.run(keyspace, [["SET", f"added {i}", i]])
            expected[f"added {i}"] = str(i)
            store.node.terminate()


class FoundingTest(VersionCase):
    def finish(self, *options: object) -> Outcome:
        return self.cluster.covey("upgrade", "finish", *options)

    def check_finish_is_refused(self, member: str) -> None:
        for outcome in self.finish(), self.finish("--dry-run"):
            self.assertNotEqual(outcome.code, 0, outcome)
            self.assertIn(member, outcome.err)
        self.check_unfinished("n1", "n2")

    def test_mixed_founders_finish_only_on_command_while_all_are_up_and_new(self) -> None:
        self.found(BIN, BIN, self.old)
        sample_data.write(self.cluster, "n1", "mixed")
        sample_data.check(self.cluster, "n3", "mixed")
        self.check_finish_is_refused("n3")

        self.replace(BIN, "n3")
        self.done(self.finish("--dry-run", *WAIT))
        # The Helm chart runs this command if the value of the previous upgrade is left in place.
        self.done(self.finish("--to", releases.LAST_VERSION))
        self.check_unfinished()
        self.assertIn(b"covey upgrade finish", self.covey(BIN, "status"))

        # The last that the other members have heard from n3 is that it runs the new version.
        node = self.cluster["n3"]
        node.kill()
        self.check_finish_is_refused("n3")
        node.program = str(self.old / "coveyd")
        node.start()
        wait_until(node.is_ready, WAIT_SECONDS, "n3 is rolled back")
        self.check_finish_is_refused("n3")

        waiting = self.enterContext(self.cluster.start_covey("upgrade", "finish", *WAIT, via="n3"))
        self.addCleanup(waiting.kill)
        self.replace(BIN, "n3")
        _, errors = waiting.communicate(timeout=WAIT_SECONDS)
        self.assertEqual(waiting.returncode, 0, errors)
        self.wait_until_finished()
        sample_data.check(self.cluster, "n2", "mixed")

    def test_mixed_founders_agree_on_a_version_after_removing_an_absent_one(self) -> None:
        self.cluster = ClusterOfAnyVersion(4, {"default": {"policy": "lww"}})
        self.own(self.cluster)
        for name, programs in ("n1", BIN), ("n2", self.old), ("n3", BIN):
            self.start(name, programs)
        remove = "remove", "n4", "--force"
        wait_until(lambda: self.cluster.covey(*remove).code == 0, WAIT_SECONDS, "n4 is removed")
        del self.cluster.nodes["n4"]

        def has_version() -> bool:
            return bool(self.status("n2")["cluster_version"] == releases.LAST_VERSION)

        wait_until(has_version, WAIT_SECONDS, "the old founder has the version")
        self.cluster["n2"].terminate()
        self.start("n2", self.old)
        self.check_unfinished("n1", "n3")

    def test_no_node_starts_beside_an_unfinished_upgrade_to_the_last_release(self) -> None:
        self.cluster = ClusterOfAnyVersion(3, {"default": {"policy": "lww"}})
        self.own(self.cluster)
        for name in "n1", "n2":
            self.start(name, self.old)
        self.covey(self.old, "put", "key", "value")
        self.cluster.terminate_all()
        for name in "n1", "n2":
            # An outdated file NEW tells the node that an older release has used its directory.
            (self.cluster[name].data / "NEW").write_text("1")
            self.start(name, self.old)
        self.cluster["n2"].terminate()
        self.cluster.add_joiner("n4", via="n1")
        for name in "n2", "n3", "n4":
            node = self.cluster[name]
            before = node.file_digests() if node.data.exists() else {}
            node.program = str(BIN / "coveyd")
            outcome = node.start_refused()
            self.assertEqual(outcome.code, 1, outcome)
            self.assertRegex(outcome.err, "covey upgrade finish.*--migrate")
            self.assertEqual(node.file_digests(), before, name)
        self.assertEqual([x["name"] for x in self.status()["members"]], ["n1", "n2", "n3"])
        node = self.cluster["n2"]
        before = node.file_digests()
        for setting, words in [
            ("--log.level=info", "--migrate needs all nodes to be stopped, but n1 still runs"),
            ("--storage.compression=zlib", "set storage.compression to none"),
            (f"--http.port={self.cluster['n1'].port}", "http.port"),
        ]:
            outcome = run_program([*node.command(), "--migrate", setting])
            self.assertEqual(outcome.code, 1, outcome)
            self.assertIn(words, outcome.err)
            self.assertEqual(node.file_digests(), before)
        for name in "n2", "n3":
            self.start(name, self.old)
        self.assertEqual(self.covey(self.old, "--consistency", "ALL", "get", "key"), b"value")

    def check_new_cluster_refuses_old_nodes(self) -> None:
        self.wait_until_finished()
        self.check_old_node_cannot_join()
        self.cluster["n1"].kill()
        self.cluster.terminate_all()
        for name in self.cluster.nodes:
            self.check_old_node_refuses_directory(name)

    def test_a_new_cluster_refuses_old_nodes(self) -> None:
        self.found(BIN, BIN, BIN)
        sample_data.write(self.cluster, "n1", "new")
        self.check_new_cluster_refuses_old_nodes()

    def test_a_new_cluster_refuses_old_nodes_in_its_first_epoch(self) -> None:
        self.found(BIN, BIN, BIN, keyspaces={"default": {"policy": "lww"}})
        self.wait_until_finished()
        epoch = json.loads(self.covey(BIN, "members", "--json"))["epoch"]
        self.assertEqual(epoch, {"generation": 1, "number": 1})
        self.check_new_cluster_refuses_old_nodes()


if __name__ == "__main__":
    skips.main(verbosity=2)
