"""A table copy never reports a switch while changes are missing, and fails only if some are."""

import contextlib
import itertools
import json
import subprocess
import threading
import unittest.mock

from tests.harness.cluster import wait_until
from tests.harness.dynamodb import WAIT_SECONDS, port_of, wait_until_serving
from tests.harness.loopback import isolate
from tests.harness.mock_dynamodb import READS, Relay
from tests.harness.programs import REJECTED
from tests.harness.table_copies import (
    DIFFERENT,
    KEYS,
    READY,
    STREAM,
    CopyCase,
    NodeApi,
    fill,
    item,
    items_of,
)

DAY_S = 86_400
STATE = "--state", "copy-state.json"


class LaggingReplica(Relay):
    """While it lags, it serves no new records."""

    is_lagging = False
    empty_pages = 0

    def serve(self, operation, text, headers):
        if operation != "GetRecords" or not self.is_lagging:
            return super().serve(operation, text, headers)
        self.empty_pages += 1
        page = {"Records": [], "NextShardIterator": json.loads(text)["ShardIterator"]}
        return 200, json.dumps(page).encode()


class OldRelease(Relay):
    """As covey 0.5, it has no AT_TIMESTAMP."""

    def serve(self, operation, text, headers):
        if b"AT_TIMESTAMP" in text:
            return 400, b'{"__type":"ValidationException"}'
        return super().serve(operation, text, headers)


class FailedNode(Relay):
    requests = 0

    def serve(self, operation, text, headers):
        self.requests += 1
        raise ConnectionResetError


def queued_bytes(end, port):
    """What the kernel holds for the sockets whose "sport" or "dport" is that port."""
    rows = subprocess.check_output(["ss", "-Htn", f"{end} = :{port}"], text=True).splitlines()
    return sum(int(size) for row in rows for size in row.split()[1:3])


class CopyGapsTest(CopyCase):
    @classmethod
    def setUpClass(cls):
        cls.covey = NodeApi(cls.share_dynamodb(1)["n1"])

    def test_the_finish_waits_for_writes_that_follow_its_start(self):
        source = self.enterContext(contextlib.closing(LaggingReplica(self.covey.url)))
        target = self.mock()
        self.create(self.covey, 5)
        writer = self.start_writer(self.covey, 5)
        finisher = self.start_copy(source, target, "--finish", "--quiet-s", 2)
        self.wait_for_state(lambda x: x["changes"] > 200, "the finish waits for the writers")
        source.is_lagging = True
        writer.stop()
        fill(self.covey, self.table, [500])
        wait_until(lambda: source.empty_pages > 200 or finisher.poll() is not None, WAIT_SECONDS,
                   "the stream is quiet for longer than --quiet-s")
        source.is_lagging = False
        self.assertIn(READY.encode(), self.done(self.outcome(finisher)))
        self.assert_equal_tables(self.covey, target)

    def test_the_way_back_is_refused_before_the_switch(self):
        aws = self.mock()
        self.create(aws, 5)
        self.create(self.covey, 0)
        self.done(self.copy(aws, self.covey))
        aws.call("PutItem", TableName=self.table, Item=item(1, version=2))
        outcome = self.copy(self.covey, aws, "--changes-only", "--quiet-s", 1)
        self.assertEqual(items_of(aws, self.table)[1], item(1, version=2))
        self.fails(outcome, REJECTED, "--finish")
        self.assertLessEqual(aws.calls, READS)

    def test_the_way_back_needs_the_stream_that_began_at_the_switch(self):
        aws = self.mock()
        self.create(aws, 5)
        self.finish(aws, self.covey)
        fill(self.covey, self.table, [10])
        for stream in {"StreamEnabled": False}, STREAM:
            self.covey.call("UpdateTable", TableName=self.table, StreamSpecification=stream)
            wait_until(lambda: self.covey.call("DescribeTable", TableName=self.table)
                       ["Table"]["TableStatus"] == "ACTIVE", WAIT_SECONDS, "the table is updated")
        outcome = self.copy(self.covey, aws, "--changes-only", "--finish", "--quiet-s", 1)
        self.fails(outcome, REJECTED, "since the switch")

    def test_a_source_that_hides_trimming_is_verified_at_the_finish(self):
        self.create(self.covey, 1)
        old = self.enterContext(contextlib.closing(OldRelease(self.covey.url)))
        for source in old, self.covey:
            outcome = self.copy(source, self.mock(), "--finish", "--quiet-s", 1, "--json")
            self.assertEqual("verified" in json.loads(self.done(outcome)), source is old)

    def hide_records(self, aws, is_hidden):
        """AWS documents no bound on the empty pages before a record."""
        serve = aws.GetRecords

        def get_records(ShardIterator, **_):
            page = serve(ShardIterator, Limit=1)
            if any(map(is_hidden, page["Records"])):
                return {"Records": [], "NextShardIterator": ShardIterator}
            return page

        aws.GetRecords = get_records

    def test_a_silent_stream_does_not_pass_for_the_end_of_the_writes(self):
        aws, target = self.mock(), self.mock()
        self.create(aws, 5)
        self.done(self.copy(aws, target))
        fill(aws, self.table, range(5, 10))
        self.hide_records(aws, lambda _: True)
        outcome = self.copy(aws, target, "--finish", "--quiet-s", 1)
        self.fails(outcome, DIFFERENT, "5 different", "repeat the command")
        del aws.GetRecords
        self.finish(aws, target)
        self.assert_equal_tables(aws, target)

    def test_an_old_record_that_arrives_after_the_comparison_prevents_the_switch(self):
        aws, target = self.mock(), self.mock()
        self.create(aws, 1)
        aws.call("PutItem", TableName=self.table, Item=item(0, version=1))
        self.done(self.copy(aws, target))
        hidden = [item(0), item(0, version=1)]
        self.hide_records(aws, lambda x: x["dynamodb"]["NewImage"] in hidden)
        late = threading.Timer(0.5, hidden.pop, [0])
        self.addCleanup(late.cancel)
        target.before_reply = lambda name: name == "Scan" and not late.ident and late.start()
        self.fails(self.copy(aws, target, "--finish", "--quiet-s", 1), DIFFERENT, "differs")

    def test_changes_alone_do_not_finish_a_target_that_was_not_current(self):
        self.create(self.covey, 3, StreamSpecification=None)
        self.covey.call("UpdateTable", TableName=self.table, StreamSpecification=STREAM)
        target = self.mock()
        self.create(target, 2)
        outcome = self.copy(self.covey, target, "--changes-only", "--finish", "--quiet-s", 1)
        self.fails(outcome, DIFFERENT, "missing in the target")

    def test_tables_are_not_called_equal_while_an_item_keeps_changing(self):
        aws = self.mock()
        self.create(aws, 3)
        self.start_copy(aws, self.covey, "--follow")
        self.wait_for_state(lambda x: x["changes"] == 3, "all records are applied")
        versions = itertools.count(1)
        serve = aws.BatchGetItem

        def batch_get(**request):
            """Each read sees a version that the target never has."""
            with unittest.mock.patch.dict(aws.tables[self.table].items) as items:
                items[aws.tables[self.table].key_of(item(0))] = item(0, next(versions))
                return serve(**request)

        aws.BatchGetItem = batch_get
        self.covey.call("PutItem", TableName=self.table, Item=item(0, version=-1))
        out = self.done(self.copy(aws, self.covey, "--verify")).decode()
        self.assertEqual(out, "not compared: 1 item that kept changing; the other items match\n")

    def test_all_connections_avoid_a_node_that_has_failed_one(self):
        aws = self.mock()
        self.create(aws, 300)
        nodes = self.enterContext(contextlib.closing(FailedNode(self.covey.url)))
        nodes.url += f",{self.covey.url}"
        self.done(self.copy(aws, nodes))
        self.assert_equal_tables(aws, self.covey)
        # An overloaded second node may send a few calls back to the first.
        self.assertLess(nodes.requests, 10)

    def follow_into_cluster(self):
        self.aws, cluster = self.mock(), self.start_dynamodb(3)
        self.create(self.aws, 5)
        self.follower = self.start_copy(self.aws, NodeApi(cluster["n1"]), "--follow", *STATE)
        self.wait_for_state(lambda x: x["changes"] == 5, "all records are applied")
        return cluster["n1"], NodeApi(cluster["n2"])

    def finish_through(self, other, is_write_held):
        """The follower dies while its write of an item is held up."""
        self.aws.call("PutItem", TableName=self.table, Item=item(1, version=1))
        wait_until(is_write_held, WAIT_SECONDS, "the write is sent")
        self.follower.kill()
        self.aws.call("PutItem", TableName=self.table, Item=item(1, version=2))
        self.finish(self.aws, other, *STATE)

    def test_a_paused_node_does_not_apply_an_old_write_after_the_switch(self):
        node, other = self.follow_into_cluster()
        node.freeze()
        self.addCleanup(node.thaw)
        self.finish_through(other, lambda: queued_bytes("sport", port_of(node)) > 0)
        node.thaw()
        wait_until_serving(node)
        fill(NodeApi(node), self.table, [0])
        self.assert_equal_tables(self.aws, other)

    def test_an_old_write_is_not_sent_when_a_broken_link_returns(self):
        node, other = self.follow_into_cluster()
        port = port_of(node)
        for rule in "add pref 20 lookup local", f"add pref 10 dport {port} blackhole", "del pref 0":
            subprocess.run(["ip", "rule", *rule.split()], check=True)
        self.finish_through(other, lambda: queued_bytes("dport", port) > 0)
        subprocess.run(["ip", "rule", "del", "pref", "10"], check=True)
        wait_until(lambda: queued_bytes("dport", port) == 0, 3 * WAIT_SECONDS, "nothing is unsent")
        fill(NodeApi(node), self.table, [0])
        self.assert_equal_tables(self.aws, other)

    def test_a_table_is_not_copied_to_its_own_arn(self):
        self.create(self.covey, 1)
        arn = self.covey.call("DescribeTable", TableName=self.table)["Table"]["TableArn"]
        copier = self.start_copy(self.covey, self.covey, "--as", arn, "--changes-only")
        wait_until(lambda: copier.poll() is not None or self.state_file(), WAIT_SECONDS,
                   "the command has checked the tables")
        self.assertIsNone(self.state_file())
        self.fails(self.outcome(copier), REJECTED, "the same table")

    def with_day_old_shards(self):
        """The oldest records of a stream are always about to be trimmed."""
        aws = self.mock()
        self.create(aws, 0)
        table = aws.tables[self.table]
        for number in range(3000):
            table.write(item(number % 20, number), age_s=DAY_S)
        old = table.open_shards()
        for shard in old:
            table.roll_over(shard, False)
        fill(aws, self.table, range(15, 30))
        return aws, old

    def finish_after(self, aws, trim, call=("GetRecords", 30)):
        """Calls `trim` once, when the copy is among the old records."""
        numbers = iter(range(10**6))

        def count(operation):
            if operation == call[0] and next(numbers) == call[1]:
                with aws.lock:
                    trim()

        self.done(self.copy(aws, self.covey))
        fill(aws, self.table, range(25, 40))
        aws.before_reply = count
        self.finish(aws, self.covey)
        self.assert_equal_tables(aws, self.covey)

    def test_records_from_before_the_copy_may_be_trimmed(self):
        aws, old = self.with_day_old_shards()

        def trim():
            for shard in old:
                shard.trimmed = len(shard.records) - 5

        self.finish_after(aws, trim)

    def remove_old_shards_after(self, *call):
        aws, old = self.with_day_old_shards()

        def trim():
            for shard in old:
                aws.tables[self.table].shards.remove(shard)

        self.finish_after(aws, trim, call)

    def test_shards_from_before_the_copy_may_vanish(self):
        self.remove_old_shards_after("GetRecords", 30)

    def test_an_old_shard_may_vanish_before_its_first_page_is_read(self):
        self.remove_old_shards_after("GetShardIterator", 0)

    def test_a_refused_version_of_a_corrected_item_is_passed_over(self):
        aws = self.mock()
        index = {"IndexName": "by-version", "Projection": {"ProjectionType": "KEYS_ONLY"},
                 "KeySchema": [{"AttributeName": "version", "KeyType": "HASH"}]}
        self.create(aws, 0, GlobalSecondaryIndexes=[index], AttributeDefinitions=[
            *KEYS["AttributeDefinitions"], {"AttributeName": "version", "AttributeType": "N"}])
        self.done(self.copy(aws, self.covey))
        aws.call("PutItem", TableName=self.table, Item=item(7) | {"version": {"S": "x"}})
        fill(aws, self.table, range(100, 600))
        self.fails(self.copy(aws, self.covey, "--finish"), REJECTED, "correct the item")
        aws.call("PutItem", TableName=self.table, Item=item(7))
        self.finish(aws, self.covey)
        self.assert_equal_tables(aws, self.covey)


if __name__ == "__main__":
    isolate()
    unittest.main()
