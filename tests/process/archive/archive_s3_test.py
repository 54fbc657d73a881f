"""Backups in a real S3 server: its errors and listings, credentials, encryption and damage."""

import collections
import concurrent.futures
import json
import os
import unittest.mock

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate
from tests.harness.s3 import BUCKET, KEY, LOST_RESPONSE, FaultyProxy, S3Server


class S3Test(ArchiveCase):
    @classmethod
    def setUpClass(cls):
        cls.s3 = S3Server()
        cls.addClassCleanup(cls.s3.close)

    def setUp(self):
        super().setUp()
        self.prefix = f"{self._testMethodName}/a b&c+é="
        self.location = f"s3://{BUCKET}/{self.prefix}/"

    def start_source(self):
        self.cluster = self.start_ports()
        self.load(self.cluster, range(300), "private")

    def share_source(self):
        """Not for a test with an archiver, which the cluster would remember."""
        self.share(self.start_source)
        self.addCleanup(self.cluster.covey, "keyspace", "remove", "copy", "--yes")

    def covey(self, command, *options):
        return self.cluster.covey(command, self.location, *options)

    def check_restore(self, *options):
        self.done(self.covey("verify", *options))
        self.done(self.restore_as(self.cluster, "copy", *options))
        self.assertEqual(self.exported(self.cluster, "copy"), self.exported(self.cluster))

    def key_option(self, text):
        (self.directory / text).write_text(text * 16 + "\n")
        return f"--encryption-key-file={self.directory / text}"

    def test_transient_errors_and_lost_responses_are_retried(self):
        self.share_source()
        faults = [(503, "SlowDown"), LOST_RESPONSE, (400, "RequestTimeout"), None]
        attempts = collections.Counter()

        def fault(*request):
            attempts[request] += 1
            return faults[min(attempts[request], len(faults)) - 1]

        proxy = self.enterContext(FaultyProxy(self.s3, fault))
        self.done(self.covey("backup", proxy.option))
        self.load(self.cluster, range(290, 310), "changed")
        second = json.loads(self.done(self.covey("backup", proxy.option, "--json")))
        self.assertEqual(second["rows_written"], 20)
        self.check_restore(proxy.option)

    def test_a_backup_on_a_later_page_of_the_listing_is_found(self):
        self.share_source()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda i: self.s3.put(f"{self.prefix}/0{i}", b""), range(1001)))
        self.done(self.covey("backup"))
        self.check_restore()

    def test_a_full_bucket_leaves_nothing_and_the_archiver_recovers(self):
        self.start_source()
        refused = [".rows"]

        def fault(method, path):
            return method == "PUT" and path.endswith(tuple(refused)) and (507, "XMinioStorageFull")

        proxy = self.enterContext(FaultyProxy(self.s3, fault))
        for refused[0] in "manifest.json", "-9.rows":
            self.refused(self.covey("backup", proxy.option), 3, "the bucket is full")
            self.assertEqual(self.s3.sizes(self.prefix), {})
        archiver = self.start_service(self.cluster, "backup", proxy.option, "--every", "1s")
        wait_until(lambda: "bucket is full" in archiver.log(), WAIT_SECONDS, "the error is logged")
        self.refused(self.restore_as(self.cluster, "early"), 2, "has no point")
        refused.clear()
        self.archived_time(self.cluster)
        archiver.stop()
        self.check_restore()

    def test_an_unfinished_backup_is_ignored_but_a_lost_manifest_is_not(self):
        self.share_source()
        self.done(self.covey("backup"))
        newest = f"{self.prefix}/{json.loads(self.done(self.covey('backup', '--json')))['id']}"
        self.s3.delete(f"{newest}/manifest.json")
        self.refused(self.restore_as(self.cluster, "copy"), 2, "manifest.json", "NoSuchKey")
        self.s3.put(f"{newest}.unfinished", b"1")
        self.check_restore()

    def test_encrypted_backups_and_points_need_their_key_and_detect_changes(self):
        self.start_source()
        key = self.key_option("right")
        self.done(self.covey("backup", key))
        self.start_archiver(self.cluster, key).stop()
        objects = {x: self.s3.get(x) for x in self.s3.sizes(self.prefix)}
        self.assertEqual([x for x in objects.values() if b"private" in x or b"policy" in x], [])
        for command, *options in ["verify"], ["restore"], ["backup", "--follow"]:
            self.refused(self.covey(command, *options), 2, "is encrypted")
            self.refused(self.covey(command, *options, self.key_option("x")), 2, "not decrypt")
        name, other = [x for x in objects if "keyspace-default" in x and x.endswith(".rows")][:2]
        valid = objects[name]
        for i, damaged in enumerate([valid[:-1], valid[:8], objects[other], None]):
            self.s3.put(name, damaged) if damaged else self.s3.delete(name)
            self.refused(self.restore_as(self.cluster, f"bad{i}", key), 3, name)
            self.assertEqual(self.covey("verify", key).code, 3)
        self.s3.put(name, valid)
        self.check_restore(key)

    def test_a_key_refuses_backups_that_are_not_encrypted(self):
        self.share_source()
        self.done(self.covey("backup"))
        self.refused(self.covey("restore", self.key_option("right")), 2, "is not encrypted")
        header = self.covey("backup", self.key_option("-----BEGIN"))
        self.assertEqual((header.code, "not a key" in header.err), (2, True))

    def test_credentials_come_from_the_environment_or_a_file_that_may_change(self):
        self.start_source()
        for name, value, words in (
            ("AWS_SECRET_ACCESS_KEY", "wrong", "SignatureDoesNotMatch"),
            ("AWS_SECRET_ACCESS_KEY", "", "--s3-credentials-file"),
            ("AWS_ENDPOINT_URL_S3", "", "--s3-endpoint"),
        ):
            with unittest.mock.patch.dict(os.environ, {name: value}):
                self.refused(self.covey("backup"), 3, words)
        self.refused(self.cluster.covey("verify", "s3://no-such-bucket"), 3, "create the bucket")
        file = self.directory / "credentials"
        profile = "".join(f"{name.lower()} = {x}\r\n" for name, x in KEY.items())
        file.write_text(f"\ufeff[default]\r\n{profile}[other]\r\naws_access_key_id = other\r\n")
        archiver = self.start_archiver(self.cluster, "--s3-credentials-file", file)
        file.write_text(profile.replace("secret+", "old+"))
        self.load(self.cluster, range(5), "changed")
        wait_until(lambda: "HTTP 403" in archiver.log(), WAIT_SECONDS, "the key is refused")
        file.write_text("".join(f"export {name}='{x}'\n" for name, x in KEY.items()))
        self.archived_time(self.cluster)
        self.check_restore()

    def test_two_archivers_do_not_fork_the_chain(self):
        self.start_source()
        archivers = [self.start_archiver(self.cluster) for _ in range(2)]
        redis = self.redis(self.cluster)

        def have_met():
            redis.run(["SET", redis.run(["INCR", "count"]), "x"])
            return any("run only one" in x.log() for x in archivers)

        wait_until(have_met, WAIT_SECONDS, "an archiver finds its number taken")
        self.archived_time(self.cluster)
        numbers = [x["point"] for archiver in archivers for x in archiver.points()]
        self.assertEqual(len(numbers), len(set(numbers)))
        self.check_restore()


if __name__ == "__main__":
    isolate()
    skips.main()
