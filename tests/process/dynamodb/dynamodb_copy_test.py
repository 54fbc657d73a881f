"""covey copy-table between covey and a mock of AWS."""

import json
import os
import re
import signal
import subprocess
import threading
import time
import unittest

from tests.harness.cluster import COVEY, PORT_POOL, wait_until
from tests.harness.dynamodb import WAIT_SECONDS
from tests.harness.loopback import isolate
from tests.harness.mock_dynamodb import EXPIRY, READS
from tests.harness.programs import REJECTED, ROOT, UNAVAILABLE, USAGE, run_program
from tests.harness.table_copies import (
    DIFFERENT,
    KEYS,
    STREAM,
    CopyCase,
    NodeApi,
    fill,
    item,
    items_of,
    key,
)

TTL = {"Enabled": True, "AttributeName": "until"}
INDEX = {"IndexName": "by-version", "Projection": {"ProjectionType": "KEYS_ONLY"},
         "KeySchema": [{"AttributeName": "version", "KeyType": "HASH"}]}
INDEXED = {"GlobalSecondaryIndexes": [INDEX], "AttributeDefinitions": [
    *KEYS["AttributeDefinitions"], {"AttributeName": "version", "AttributeType": "N"}]}


class CopyTest(CopyCase):
    @classmethod
    def setUpClass(cls):
        cls.covey = NodeApi(cls.share_dynamodb(1)["n1"])

    def setUp(self):
        super().setUp()
        self.aws = self.mock()

    def described(self, api):
        return api.call("DescribeTable", TableName=self.table)["Table"]

    def ttl_of(self, api):
        reply = api.call("DescribeTimeToLive", TableName=self.table)
        return reply["TimeToLiveDescription"].get("AttributeName")

    def test_a_written_table_moves_in_and_back_out(self):
        aws, covey = self.aws, self.covey
        tags = [{"Key": "owner", "Value": 'a = b'}, {"Key": "team", "Value": ""}]
        self.create(aws, 600, **INDEXED, Replicas=[{"RegionName": "eu-west-1"}],
                    Tags=[*tags, {"Key": "aws:cloudformation:stack-name", "Value": "x"}])
        aws.call("UpdateTimeToLive", TableName=self.table, TimeToLiveSpecification=TTL)
        writer = self.start_writer(aws, 600)
        follower = self.start_copy(aws, covey, "--follow")
        self.wait_for_state(lambda x: x["changes"] > 0, "changes are applied")
        self.fails(self.copy(aws, covey, "--follow"), REJECTED, "another covey copy-table")
        self.assertIsNone(self.ttl_of(covey))
        self.assertNotIn("LatestStreamArn", self.described(covey))
        self.done(self.copy(aws, covey, "--verify"))
        writer.stop()
        self.finish(aws, covey)
        self.fails(self.outcome(follower), 0, "not copied: the replica in eu-west-1")
        self.assert_equal_tables(aws, covey)
        self.assertLessEqual(aws.calls, READS)
        self.assertGreater(len(aws.tables[self.table].shards), 4)
        target = self.described(covey)
        self.assertEqual(target["StreamSpecification"], STREAM)
        self.assertLessEqual(INDEX.items(), target["GlobalSecondaryIndexes"][0].items())
        listed = covey.call("ListTagsOfResource", ResourceArn=target["TableArn"])
        self.assertCountEqual(listed["Tags"], tags)
        self.assertEqual(self.ttl_of(covey), "until")

        writer = self.start_writer(covey, 600)
        writer.wait_for(30)
        self.fails(self.copy(aws, covey, "--follow"), REJECTED, "is finished")
        self.start_copy(covey, aws, "--follow", "--changes-only")
        self.wait_for_state(lambda x: x["items"] == 0 < x["changes"], "changes go back")
        writer.stop()
        self.finish(covey, aws, "--verify")
        self.assert_equal_tables(covey, aws)

    def test_a_table_without_a_stream_can_only_be_copied(self):
        units = {"ReadCapacityUnits": 7, "WriteCapacityUnits": 9}
        self.create(self.covey, 300, StreamSpecification=None, BillingMode="PROVISIONED",
                    ProvisionedThroughput=units)
        self.fails(self.copy(self.covey, self.aws, "--follow"), REJECTED, "StreamEnabled=true")
        self.assertEqual(self.aws.tables, {})
        result = json.loads(self.done(self.copy(self.covey, self.aws, "--verify", "--json")))
        self.assertEqual((result["copied"], result["verified"]["compared"]), (300, 300))
        self.assert_equal_tables(self.covey, self.aws)
        copied = self.described(self.aws)["ProvisionedThroughput"]
        self.assertLessEqual(units.items(), copied.items())
        self.covey.call("UpdateTable", TableName=self.table, StreamSpecification=STREAM)
        self.fails(self.copy(self.covey, self.aws, "--finish"), REJECTED, "began without a stream")

    def test_differences_are_named_and_prevent_the_switch(self):
        self.create(self.aws, 50)
        spelled = {"v": {"N": "1.50"}, "s": {"SS": ["b", "a"]}}
        self.aws.call("PutItem", TableName=self.table, Item=item(7) | spelled)
        self.done(self.copy(self.aws, self.covey, "--verify"))
        follower = self.start_copy(self.aws, self.covey, "--follow")
        self.wait_for_state(lambda x: x["changes"] == 51, "all records are applied")
        follower.send_signal(signal.SIGINT)
        self.fails(self.outcome(follower), UNAVAILABLE, "repeat the command to resume")
        self.covey.call("DeleteItem", TableName=self.table, Key=key(1))
        for changed in item(2, version=9), item(60):
            self.covey.call("PutItem", TableName=self.table, Item=changed)
        words = '"1"}} is missing', '"2"}} differs', '"60"}} is only in the target', "3 different"
        for options in ["--verify"], ["--finish", "--verify", "--quiet-s", 1]:
            self.fails(self.copy(self.aws, self.covey, *options), DIFFERENT, *words)
        self.assertNotIn("LatestStreamArn", self.described(self.covey))

    def test_other_tables_and_state_files_are_refused(self):
        aws, covey = self.aws, self.covey
        self.fails(self.copy(aws, covey), REJECTED, "does not exist")
        self.create(aws, 3)
        self.fails(self.copy(aws, aws, "--changes-only"), REJECTED, "the same table")
        self.create(covey, 1)
        self.fails(self.copy(aws, covey), REJECTED, "has items")
        covey.call("CreateTable", TableName="other", **{k: v[:1] for k, v in KEYS.items()}
                   | {"BillingMode": "PAY_PER_REQUEST"})
        self.fails(self.copy(aws, covey, "--as", "other"), REJECTED, "another primary key")
        target = self.mock()
        self.done(self.copy(aws, target))
        state = self.state_file()
        saved = state.read_text()
        for damaged in saved[:-9], "[" * 100_000, saved.replace('"format": 1', '"format": 2'):
            state.write_text(damaged)
            self.fails(self.copy(aws, target, "--finish"), REJECTED, "is not a state file")
        state.write_bytes(b"\xef\xbb\xbf" + saved.replace("\n", "\r\n").encode())
        self.done(self.copy(aws, target))
        for enabled in False, True:
            aws.call("UpdateTable", TableName=self.table,
                     StreamSpecification=STREAM | {"StreamEnabled": enabled})
            self.fails(self.copy(aws, target, "--finish"), REJECTED, "was disabled")
        target.call("DeleteTable", TableName=self.table)
        self.create(target, 0)
        self.fails(self.copy(aws, target, "--finish"), REJECTED, "to another table")
        aws.url = f"http://127.0.0.1:{PORT_POOL.take()}"
        self.fails(self.copy(aws, covey), UNAVAILABLE, "check the endpoint")
        aws.url += "/path"
        self.fails(self.copy(aws, covey), USAGE, "--from")

    def test_an_item_that_the_target_refuses_stops_the_copy_until_it_is_corrected(self):
        self.create(self.aws, 30, **INDEXED)
        self.aws.tables[self.table].write(item(7) | {"version": {"S": "x"}}, age_s=600)
        outcome = self.copy(self.aws, self.covey, "--json")
        self.fails(outcome, REJECTED, '"7"}}', "by-version")
        stored = len(items_of(self.covey, self.table))
        self.assertLessEqual(json.loads(outcome.out)["copied"], stored)
        self.aws.call("PutItem", TableName=self.table, Item=item(7))
        result = self.done(self.copy(self.aws, self.covey, "--json"))
        self.assertEqual(json.loads(result)["copied"], 30)
        self.assert_equal_tables(self.aws, self.covey)

    def test_trimmed_records_end_the_copy(self):
        self.create(self.aws, 20)
        follower = self.start_copy(self.aws, self.covey, "--follow")
        self.wait_for_state(lambda x: x["changes"] == 20, "all records are applied")
        with self.aws.lock:
            fill(self.aws, self.table, range(20, 30))
            for shard in self.aws.tables[self.table].shards:
                shard.trimmed = len(shard.records)
        self.fails(self.outcome(follower), REJECTED, "trimmed", "copy again")
        self.fails(self.copy(self.aws, self.covey, "--finish"), REJECTED, "trimmed")

    def test_a_copy_that_was_left_for_over_a_day_cannot_finish(self):
        self.create(self.aws, 5)
        self.done(self.copy(self.aws, self.covey))
        state = json.loads(self.state_file().read_text())
        state["since_ms"] -= 86_400_000
        self.state_file().write_text(json.dumps(state))
        self.fails(self.copy(self.aws, self.covey, "--finish"), REJECTED, "trimmed")

    def test_empty_pages_and_expiries_neither_end_nor_delay_the_finish(self):
        self.create(self.aws, 0)
        table = self.aws.tables[self.table]
        for number in range(10):
            table.write(item(number), age_s=600)
        self.done(self.copy(self.aws, self.covey))
        fill(self.aws, self.table, range(10, 14))
        self.aws.empty_pages = 19
        stopping = threading.Event()

        def expire():
            while not stopping.wait(0.1):
                with self.aws.lock:
                    table.items[table.key_of(item(99))] = item(99)
                    table.write(item(99), is_delete=True, userIdentity=EXPIRY)

        threading.Thread(target=expire, daemon=True).start()
        self.addCleanup(stopping.set)
        self.finish(self.aws, self.covey)
        self.assert_equal_tables(self.aws, self.covey)

    def test_an_export_replaces_the_scan(self):
        self.create(self.covey, 200)
        export = [COVEY, "export", "--table", self.table, "--endpoint-url", self.covey.url]
        self.done(run_program([*export, self.home / "export"]))
        self.covey.call("DeleteItem", TableName=self.table, Key=key(3))
        self.finish(self.covey, self.aws, "--export", "export")
        self.assert_equal_tables(self.covey, self.aws)
        outcome = self.copy(self.aws, self.mock(), "--export", "export")
        self.fails(outcome, REJECTED, "another table")
        time.sleep(2)
        for stream in {"StreamEnabled": False}, STREAM:
            self.covey.call("UpdateTable", TableName=self.table, StreamSpecification=stream)
            wait_until(lambda: self.described(self.covey)["TableStatus"] == "ACTIVE", WAIT_SECONDS,
                       "the table is updated")
        self.fails(self.copy(self.covey, self.mock(), "--export", "export"), REJECTED,
                   "export the table again")

    def test_the_manual_moves_a_table_in_and_back_out(self):
        self.table = "Orders"
        self.create(self.aws, 20)
        page = (ROOT / "docs/how-to/move-dynamodb-tables.md").read_text()
        steps = re.findall(r"^ *\$ (covey .*)\n((?: *[^$` ].*\n)*)", page, re.M)
        self.assertEqual(len(steps), 5)
        urls = {"$aws": self.aws.url, "$covey": self.covey.url, "covey": COVEY}
        written = iter([(self.aws, 30), (self.covey, 40)])
        for command, shown in steps:
            process = self.enterContext(subprocess.Popen(
                [urls.get(x, x) for x in command.split()], cwd=self.home, text=True,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
            self.addCleanup(process.kill)
            for line in shown.splitlines():
                pattern = ".*".join(map(re.escape, line.strip().split("...")))
                self.assertTrue(any(re.fullmatch(pattern, x.strip()) for x in process.stdout), line)
            if "--follow" in command:
                api, number = next(written)
                fill(api, self.table, [number])
            else:
                self.assertEqual(process.wait(WAIT_SECONDS), 0)
        self.assertEqual(len(items_of(self.aws, self.table)), 22)
        self.assert_equal_tables(self.covey, self.aws)

    def test_each_end_signs_with_its_own_profile_and_region(self):
        self.create(self.aws, 1)
        target = self.mock()
        (self.home / "keys").write_text(
            "[old]\naws_access_key_id=OLD\naws_secret_access_key=x\naws_session_token=T\n"
            "region=eu-west-1\n[new]\naws_access_key_id=NEW\naws_secret_access_key=y\n")
        variables = os.environ | {"AWS_SHARED_CREDENTIALS_FILE": "keys",
                                  "http_proxy": f"http://127.0.0.1:{PORT_POOL.take()}"}
        options = "--from-profile", "old", "--to-profile", "new", "--to-region", "home"
        self.done(self.copy(self.aws, target, *options, env=variables))
        self.assertRegex(self.aws.last_headers["Authorization"], r"=OLD/\d+/eu-west-1/dynamodb/")
        self.assertEqual(self.aws.last_headers["x-amz-security-token"], "T")
        self.assertRegex(target.last_headers["Authorization"], r"=NEW/\d+/home/dynamodb/")
        self.assertNotIn("x-amz-security-token", target.last_headers)
        self.fails(self.copy(self.aws, target, "--to-profile", "none"), USAGE, "profile none")


if __name__ == "__main__":
    isolate()
    unittest.main()
