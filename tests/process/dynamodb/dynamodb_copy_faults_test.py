"""A table copy ends with equal tables although the copier and a target node die in every step."""

import contextlib
import json
import threading
import unittest

from tests.harness.cluster import wait_until
from tests.harness.dynamodb import WAIT_SECONDS, wait_until_serving
from tests.harness.loopback import isolate
from tests.harness.mock_dynamodb import READS, Relay
from tests.harness.programs import REJECTED
from tests.harness.table_copies import STREAM, CopyCase, NodeApi, fill, item, items_of

ITEMS = 1500
TTL = {"Enabled": True, "AttributeName": "until"}


class CopyFaultsTest(CopyCase):
    def relay(self, api):
        return self.enterContext(contextlib.closing(Relay(api.url)))

    def crash_at(self, operation, *options):
        """Kills the target's node when it has done the operation, and then the copier."""
        node = self.cluster["n1"]
        reached, killed = threading.Event(), threading.Event()

        def hold(name):
            if name == operation:
                reached.set()
                killed.wait(WAIT_SECONDS)
                raise ConnectionResetError

        self.target.before_reply = hold
        copier = self.start_copy(self.source, self.target, *options)

        def wait_for_operation():
            wait_until(lambda: reached.is_set() or copier.poll() is not None, 3 * WAIT_SECONDS,
                       f"the copier calls {operation}")
            self.assertTrue(reached.is_set(), copier.poll() is None or self.outcome(copier))

        wait_for_operation()
        node.kill()
        # Without its reply, the copier would find the other operations done and go on.
        is_repeated = operation in ("BatchWriteItem", "Scan")
        if not is_repeated:
            copier.kill()
        killed.set()
        node.start()
        reached.clear()
        wait_until(node.is_ready, WAIT_SECONDS, "the node is ready")
        wait_until_serving(node)
        if is_repeated:
            wait_for_operation()
        copier.kill()
        copier.wait()
        self.target.before_reply = lambda name: None

    def move(self, source, **options):
        self.cluster = self.start_dynamodb(3)
        target = NodeApi(self.cluster["n2"])
        self.source, self.target = self.relay(source), self.relay(NodeApi(self.cluster["n1"]))
        self.create(source, ITEMS, **options)
        source.call("UpdateTimeToLive", TableName=self.table, TimeToLiveSpecification=TTL)
        writer = self.start_writer(source, ITEMS)

        self.crash_at("CreateTable", "--follow")
        copier = self.start_copy(self.source, self.target, "--follow", "--max-read-units", 5)
        self.wait_for_state(lambda x: x["items"] > 0, "some items are copied")
        copier.kill()
        copier.wait()
        self.crash_at("BatchWriteItem", "--follow")
        self.assertLess(json.loads(self.state_file().read_text())["items"], ITEMS // 2)
        copier = self.start_copy(self.source, self.target, "--follow")
        self.wait_for_state(lambda x: x["changes"] > 0, "changes are applied")
        copier.kill()
        copier.wait()
        self.crash_at("BatchWriteItem", "--follow")
        self.crash_at("Scan", "--follow", "--verify")
        writer.stop()
        finish = "--finish", "--quiet-s", 1
        fill(source, self.table, [ITEMS + 200])
        for operation in "BatchWriteItem", "UpdateTimeToLive", "UpdateTable":
            self.crash_at(operation, *finish)
        self.finish(self.source, self.target, "--verify")

        self.assert_equal_tables(source, target)
        self.assertLessEqual(self.source.calls, READS)
        described = target.call("DescribeTable", TableName=self.table)["Table"]
        self.assertEqual(described["StreamSpecification"], STREAM)
        ttl = target.call("DescribeTimeToLive", TableName=self.table)["TimeToLiveDescription"]
        self.assertEqual(ttl["AttributeName"], "until")

    def test_from_a_mock_of_aws(self):
        self.move(self.mock())

    def test_between_two_clusters(self):
        source = NodeApi(self.start_dynamodb(1)["n1"])
        self.move(source, Tags=[{"Key": "covey:stream-shards", "Value": "4"}])

    def test_a_copy_fails_if_covey_has_trimmed_records_that_it_needs(self):
        source, target = NodeApi(self.start_dynamodb(1)["n1"]), self.mock()
        self.create(source, 0, Tags=[{"Key": "covey:stream-mb", "Value": "1"}])
        self.done(self.copy(source, target))
        for number in range(40):
            large = item(number) | {"v": {"S": "x" * 99_000}}
            source.call("PutItem", TableName=self.table, Item=large)
        attempts = iter(range(1000))

        def is_trimmed():
            options = "--changes-only", "--state", f"probe{next(attempts)}", "--quiet-s", 1
            probe = self.mock()
            self.create(probe, 0)
            return self.copy(source, probe, *options).code == REJECTED

        wait_until(is_trimmed, 2 * WAIT_SECONDS, "the stream is trimmed")
        self.fails(self.copy(source, target, "--finish"), REJECTED, "trimmed", "covey:stream-mb")
        self.assertEqual(items_of(target, self.table), {})
        # A new copy needs none of those records.
        target = self.mock()
        self.finish(source, target)
        self.assert_equal_tables(source, target)


if __name__ == "__main__":
    isolate()
    unittest.main()
