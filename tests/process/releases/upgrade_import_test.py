"""A leader of the last release gets no hash with expiring fields, whose values it would garble."""

from typing import Any

from tests.harness import releases, skips
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import START_SECONDS, ProcessTest, wait_until
from tests.harness.expiring_fields import FAR_MS, fill
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

KEYSPACES = {"default": {"policy": "linearizable", "replication": 1}}


class UpgradeImportTest(ProcessTest):
    def start(self, release: str = "") -> tuple[Any, Connection]:
        cluster = ClusterOfAnyVersion(1, KEYSPACES)
        self.own(cluster)
        if release:
            try:
                releases.install(release, cluster.home / "release")
            except releases.NotInHistory as missing:
                self.skipTest(str(missing))
            cluster["n1"].program = str(cluster.home / "release/coveyd")
        port = with_redis(cluster)["n1"]
        cluster.start()
        client = self.enterContext(Connection(port, START_SECONDS))
        wait_until(lambda: client.run(["DBSIZE"]) == ":0", START_SECONDS, "a leader")
        return cluster, client

    def test_imports_and_a_restore_name_such_hashes_and_store_the_other_keys(self) -> None:
        old, reader = self.start(releases.RELEASES[-1])
        new, writer = self.start()
        writer.run(["HSET", "plain", "f", "v"])
        # The second is loaded in parts.
        for key, count in ("small", 3), ("large", 10_000):
            fill(writer, key, count, "PXAT", FAR_MS)
        rdb, lines, backup = (new.home / x for x in ("dump.rdb", "keys.jsonl", "backup"))
        self.done(new.covey("export", "--rdb", rdb))
        lines.write_bytes(self.done(new.covey("export")))
        self.done(new.covey("backup", backup))
        for command in ("import", rdb), ("import", lines), ("restore", backup, "--data-only"):
            with self.subTest(command[1].name):
                reader.run(["FLUSHDB"])
                outcome = old.covey(*command)
                self.assertEqual(reader.run(["KEYS", "*"]), [b"plain"], outcome.err)
                self.assertNotEqual(outcome.code, 0)
                self.assertIn("covey upgrade finish", outcome.err)


if __name__ == "__main__":
    skips.main()
