"""`covey trigger`: its events, a function's replies, its positions and its lag."""

import datetime
import itertools
import json
import os
import re
import time
import unittest
import urllib.request
from typing import Any
from unittest import mock

from tests.harness import dynamodb
from tests.harness.cluster import Certificates, wait_until
from tests.harness.dynamodb import WAIT_SECONDS, endpoint_of
from tests.harness.dynamodb_sdk import SdkCase, create_table, definitions, scan, tags, typed
from tests.harness.loopback import isolate
from tests.harness.programs import COVEY, NOT_HELD, REJECTED, UNAVAILABLE, USAGE, run_program
from tests.harness.triggers import STREAM, Function, Handler, Reply, Trigger, ids_of

NUMBERS = itertools.count()
ERROR = '{"errorMessage": "no", "errorType": "Error"}'


def accept(event: Any, context: Any) -> None:
    pass


def refuse_poison(event: Any, context: Any) -> None:
    if any(x.startswith("poison") for x in ids_of(event)):
        raise ValueError("poisoned")


def failures(*identifiers: Any) -> Any:
    return {"batchItemFailures": [{"itemIdentifier": x} for x in identifiers]}


def reply_once(reply: Any) -> Handler:
    """Accepts all later batches. `reply` may be a function of the sequence numbers."""
    replies = [reply]

    def handle(event: Any, context: Any) -> Any:
        x = replies.pop() if replies else None
        return x([y["dynamodb"]["SequenceNumber"] for y in event["Records"]]) if callable(x) else x

    return handle


def http_get(node: Any, path: str) -> str:
    url = f"http://127.0.0.1:{node.knobs['http.port']}/{path}"
    with urllib.request.urlopen(url, timeout=WAIT_SECONDS) as response:
        return str(response.read().decode())


class TriggerTest(SdkCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.share_dynamodb(1)

    def setUp(self) -> None:
        self.use(self.cluster)

    def use(self, cluster: Any, shards: int = 1) -> None:
        """Creates the test's table."""
        self.node = cluster["n1"]
        self.db = self.client(self.node)
        self.table = f"Table{next(NUMBERS)}"
        self.arn = create_table(
            self.db,
            self.table,
            ["id"],
            AttributeDefinitions=definitions(id="S"),
            StreamSpecification=STREAM,
            Tags=tags({"covey:stream-shards": str(shards)}),
        )["LatestStreamArn"]
        self.target = [self.table, "--endpoint-url", endpoint_of(self.node)]

    def put(self, *ids: str, **attributes: Any) -> None:
        for x in ids:
            self.db.put_item(TableName=self.table, Item=typed({"id": x} | attributes))

    def function(self, handler: Handler = accept, runs: bool = True) -> Function:
        result = Function(handler)
        self.addCleanup(result.close)
        if runs:
            result.start()
        return result

    def start(self, function: Function, *options: Any, **variables: str) -> Trigger:
        log = self.cluster.home / f"trigger{next(NUMBERS)}.log"
        result = Trigger(log, *self.target, "--post", function.url, *options, **variables)
        self.addCleanup(result.kill)
        return result

    def command(self, *options: Any) -> Any:
        return run_program([COVEY, "trigger", *self.target, *map(str, options)])

    def wait_for_id(self, trigger: Trigger, function: Function, wanted: str) -> None:
        trigger.wait_for(lambda: any(wanted in x for x in function.batches()), f"{wanted} arrives")

    def metric(self, name: str, node: Any = None) -> float | None:
        pattern = rf'^covey_trigger_{name}{{.*table="{self.table}".*}} (.*)$'
        found = re.search(pattern, http_get(node or self.node, "metrics"), re.M)
        return float(found[1]) if found else None

    def test_events_have_lambdas_form_and_a_restart_continues(self) -> None:
        headers = self.cluster.home / "headers"
        headers.write_text("Authorization: Bearer secret\n")
        function = self.function(lambda _, x: Reply(200 if "secret" in x["Authorization"] else 401))
        ttl = {"Enabled": True, "AttributeName": "expires"}
        self.db.update_time_to_live(TableName=self.table, TimeToLiveSpecification=ttl)
        self.put("a", data=b"\xff")
        self.put("a", expires=int(time.time()) - 1)
        trigger = self.start(function, "--headers-file", headers, "--batch-size=1")
        trigger.wait_for(lambda: len(function.events) == 3, "the item has expired")
        insert, modify, remove = (x["Records"][0] for x in function.events)
        names = [x["eventName"] for x in (insert, modify, remove)]
        self.assertEqual(names, ["INSERT", "MODIFY", "REMOVE"])
        members = "eventID eventName eventVersion eventSource awsRegion dynamodb eventSourceARN"
        self.assertCountEqual(insert, members.split())
        self.assertEqual(insert["eventSourceARN"], self.arn)
        self.assertEqual(modify["dynamodb"]["OldImage"], {"id": {"S": "a"}, "data": {"B": "/w=="}})
        self.assertRegex(repr(insert["dynamodb"]["ApproximateCreationDateTime"]), r"^\d{10}\b")
        identity = {"type": "Service", "principalId": "dynamodb.amazonaws.com"}
        self.assertEqual(remove["userIdentity"], identity)
        trigger.stop()
        self.put("b")
        self.wait_for_id(self.start(function, "--headers-file", headers), function, "b")
        self.assertEqual(function.batches(), [["a"], ["a"], ["a"], ["b"]])

    def test_a_reply_decides_which_records_are_repeated(self) -> None:
        done: list[list[str]] = []
        again = [["a", "b"], ["c"]]
        cases: list[tuple[Any, Any]] = [
            (None, done),
            ({}, done),
            ({"batchItemFailures": None}, done),
            (failures(), done),
            (Reply(204), done),
            (Reply(200, "OK"), done),
            (lambda x: failures(x[2], x[1]), [["b"], ["c"]]),
            (lambda x: {"BatchItemFailures": [{"ItemIdentifier": x[2]}]}, [["c"]]),
            (lambda x: {"batch_item_failures": [{"item_identifier": x[2]}]}, [["c"]]),
            (lambda x: Reply(200, "\ufeff" + json.dumps(failures(x[2]))), [["c"]]),
            ({"errorMessage": "", "errorType": None}, done),
            ({"errorMessage": "", "errorType": "Exception"}, again),
            (failures(""), again),
            (failures(None), again),
            (failures("1"), again),
            (lambda x: {"batchItemFailures": [{"identifier": x[2]}]}, again),
            (Reply(200, '{"batchItemFailures": ['), again),
            (Reply(200, "null", {"X-Amz-Function-Error": "Unhandled"}), again),
            (Reply(200, ERROR), again),
            (Reply(502, ERROR), again),
            (Reply(200, "Task timed out after 3.00 seconds"), again),
            (Reply(500), again),
            (Reply(0), again),
            (Reply(503), [["a", "b", "c"]]),
            (Reply(302, "", {"Location": "/"}), [["a", "b", "c"]]),
        ]
        self.put("a", "b", "c")
        for number, (reply, repeated) in enumerate(cases):
            with self.subTest(reply=reply):
                function = self.function(reply_once(reply))
                expected = [["a", "b", "c"], *repeated]
                trigger = self.start(function, "--name", f"case{number}")
                trigger.wait_for(lambda: len(function.events) >= len(expected), "all batches")
                trigger.stop()
                self.assertEqual(function.batches(), expected)
                key = typed({"trigger": f"{self.table}/case{number}"})
                item = self.db.get_item(TableName="covey-triggers", Key=key, ConsistentRead=True)
                self.assertEqual(item["Item"]["delivered"], {"N": "3"})
                self.done(self.command("--name", f"case{number}", "--remove"))

    def test_a_second_function_does_not_take_the_records_of_the_first(self) -> None:
        mail, billing = self.function(), self.function()
        plain = mail.url
        mail.url = plain.replace("//", "//user:secret@") + "?token=secret"
        self.put("a")
        first = self.start(mail)
        self.wait_for_id(first, mail, "a")
        self.refused(self.command("--post", billing.url), REJECTED, plain, "--name")
        first.stop()
        self.put("b")
        for options in [plain + "?other"], [billing.url, "--replaces", plain + "/other"]:
            outcome = self.command("--post", *options)
            self.refused(outcome, REJECTED, "--replaces")
        self.assertNotIn("secret", outcome.err + str(scan(self.db, "covey-triggers")))
        moved = self.start(billing, "--replaces", outcome.err.split("'")[1])
        self.wait_for_id(moved, billing, "b")
        self.assertEqual((mail.batches(), billing.batches()), ([["a"]], [["b"]]))
        self.refused(self.command("--post", mail.url), REJECTED, billing.url)

    def test_only_the_failing_records_of_a_batch_are_set_aside(self) -> None:
        ids = ["a", "b", "c", "poison1", "d", "e", "poison2", "poison3", "f"]
        self.put(*ids)
        path = self.cluster.home / "failed.jsonl"
        path.write_text('{"cut off by a cra')
        function = self.function(refuse_poison)
        trigger = self.start(function, "--set-aside-file", path, "--attempts=2")
        trigger.wait_for(lambda: ["f"] in function.batches(), "the last record is delivered")
        lines = [json.loads(x) for x in path.read_text().splitlines()[1:]]
        self.assertEqual([ids_of(x["event"]) for x in lines], [[x] for x in ids if len(x) > 1])
        self.assertTrue(all("poisoned" in x["error"] and x["attempts"] == 2 for x in lines), lines)
        accepted = [x for x in function.batches() if "poison" not in "".join(x)]
        self.assertEqual("".join(itertools.chain(*accepted)), "abcdef")
        self.assertEqual(function.batches().count(["poison1"]), 2)
        trigger.stop()
        wait_until(lambda: self.metric("set_aside_records_total") == 3, WAIT_SECONDS, "the metric")

    def test_an_outage_sets_nothing_aside_and_a_table_takes_a_large_record(self) -> None:
        text = "é" * 190_000
        self.put("a")
        self.put("poison", text=text)
        self.put("poison", text=text, more=1)
        self.put("b")
        function = self.function(refuse_poison, runs=False)
        trigger = self.start(function, "--set-aside-table=failed", "--attempts=1", "--batch-size=1")
        trigger.wait_for(lambda: trigger.output().count("no response") >= 3, "retries")
        function.start()
        self.wait_for_id(trigger, function, "b")
        self.assertEqual(function.batches(), [["a"], ["poison"], ["poison"], ["b"]])
        parts = scan(self.db, "failed", ConsistentRead=True)
        records = itertools.groupby(parts, lambda x: x["record"].split(".")[0])
        events = [json.loads("".join(x["event"] for x in group)) for _, group in records]
        self.assertEqual(events, function.events[1:3])

    def test_a_failing_record_holds_up_only_its_shard(self) -> None:
        self.use(self.cluster, shards=8)
        self.put("poison")
        function = self.function(refuse_poison)
        trigger = self.start(function)
        self.wait_for_id(trigger, function, "poison")
        self.put(*"abcdefgh")
        trigger.wait_for(lambda: any("poison" not in x for x in function.batches()), "other shards")
        trigger.wait_for(lambda: self.metric("failing") == 1, "the error is reported")
        function.handler = accept
        trigger.wait_for(lambda: self.metric("delivered_records_total") == 9, "all are delivered")
        self.assertEqual(self.metric("failing"), 0)

    def test_a_late_start_skips_older_records_and_survives_a_restart(self) -> None:
        self.put("old")
        second = int(time.time()) + 1
        wait_until(lambda: time.time() > second, WAIT_SECONDS, "the next second")
        moment = datetime.datetime.fromtimestamp(second, datetime.timezone.utc).isoformat()
        starts = {"latest": "LATEST", "time": moment, "age": "1h"}
        absent = self.function(runs=False)
        for name, start in starts.items():
            trigger = self.start(absent, "--name", name, "--start", start)
            trigger.wait_for_output("delivering")
            trigger.stop()
        self.put("new")
        for name in starts:
            function = self.function()
            trigger = self.start(function, "--name", name, "--start=LATEST",
                                 "--replaces", absent.url)
            self.wait_for_id(trigger, function, "new")
            self.assertEqual(function.batches(), [["old", "new"] if name == "age" else ["new"]])

    def test_lost_records_are_an_error(self) -> None:
        function, absent = self.function(), self.function(runs=False)
        self.put("a")
        reader = self.start(function, "--name=reader")
        self.wait_for_id(reader, function, "a")
        stuck = self.start(absent, "--name=stuck")
        stuck.wait_for_output("no response")
        for trigger in reader, stuck:
            trigger.stop()
        self.put("b")
        table_arn = self.arn.split("/stream/")[0]
        self.db.tag_resource(ResourceArn=table_arn, Tags=tags({"covey:stream-retention-s": "1"}))
        streams = self.client(self.node, "dynamodbstreams")
        [shard] = streams.describe_stream(StreamArn=self.arn)["StreamDescription"]["Shards"]

        def is_trimmed() -> bool:
            where = {"StreamArn": self.arn, "ShardId": shard["ShardId"]}
            start = streams.get_shard_iterator(**where, ShardIteratorType="TRIM_HORIZON")
            return not streams.get_records(ShardIterator=start["ShardIterator"])["Records"]

        wait_until(is_trimmed, 2 * WAIT_SECONDS, "the stream is trimmed")
        for name in "reader", "stuck", "reader":
            outcome = self.command("--post", function.url, "--name", name, "--replaces", absent.url)
            self.refused(outcome, REJECTED, "trimmed", f"--name {name} --remove")
        self.assertEqual(function.batches(), [["a"]])
        wait_until(lambda: self.metric("failing") == 1, WAIT_SECONDS, "the error is reported")

    def test_a_replaced_stream_is_read_to_its_end_and_then_an_error(self) -> None:
        function = self.function()
        trigger = self.start(function)
        trigger.wait_for_output("delivering")
        trigger.stop()
        self.put("a")
        self.db.update_table(TableName=self.table, StreamSpecification={"StreamEnabled": False})
        self.put("missed")
        self.db.get_waiter("table_exists").wait(TableName=self.table, WaiterConfig={"Delay": 1})
        self.db.update_table(TableName=self.table, StreamSpecification=STREAM)
        self.put("b")
        self.refused(self.command("--post", function.url), REJECTED, "stream is disabled")
        self.done(self.command("--remove"))
        self.wait_for_id(self.start(function), function, "b")
        self.assertEqual(function.batches(), [["a"], ["b"]])

    def test_every_node_shows_a_dead_triggers_lag_until_it_is_removed(self) -> None:
        cluster = self.start_dynamodb(3)
        self.use(cluster)
        other = cluster["n3"]
        function = self.function()
        self.put("a")
        copies = [self.start(function, "--lease-s=5")]
        copies[0].wait_for(lambda: self.metric("delivered_records_total", other) == 1, "a report")
        self.refused(self.command("--remove"), REJECTED, "stop all its copies")
        copies.append(self.start(function, "--lease-s=5"))
        copies[1].wait_for_output("standing by")
        for copy in copies:
            copy.kill()
        wait_until(lambda: self.metric("up", other) == 0, WAIT_SECONDS, "the trigger is down")
        cluster.terminate_all()
        dynamodb.start_serving(cluster)
        wait_until(lambda: (self.metric("lag_seconds", other) or 0) > 30, WAIT_SECONDS, "the lag")
        trouble = f"trigger default of table {self.table} is not running"
        self.assertIn(trouble, str(cluster.status("n2")["warnings"]))
        console = json.loads(http_get(other, "cluster.json"))["overview"]
        self.assertIn(trouble, str(console["findings"]))
        self.assertEqual([x["running"] for x in console["triggers"]], [False])
        other.terminate()
        self.done(self.command("--remove"))
        other.start()
        wait_until(other.is_ready, WAIT_SECONDS, "the node is ready")
        cluster.wait_until_whole()
        wait_until(lambda: all(self.metric("up", x) is None for x in cluster), WAIT_SECONDS, "gone")
        self.assertEqual(self.command("--remove").code, NOT_HELD)

    def test_it_needs_only_read_on_its_table_and_write_on_its_checkpoints(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        knobs = {"security.client-certificate": "optional"}
        cluster = dynamodb.dynamodb_cluster(1, dynamodb.TABLES, knobs, certificates)
        self.own(cluster)
        cluster.start()
        authority = certificates.path("ca.crt")

        def add_user(*arguments: str) -> dict[str, str]:
            added = cluster.covey("user", "add", *arguments, "--access-key", "--json")
            key = json.loads(self.done(added))
            return {f"AWS_{x.upper()}": key[x] for x in ("access_key_id", "secret_access_key")}

        admin = add_user("client", "--certificate", "--role=admin")
        self.done(cluster.covey("user", "enable"))
        with mock.patch.dict(os.environ, admin, AWS_CA_BUNDLE=authority):
            with mock.patch("boto3.DEFAULT_SESSION", None):
                self.use(cluster)
        self.put("a")
        keys = definitions(trigger="S")
        create_table(self.db, "covey-triggers", ["trigger"], AttributeDefinitions=keys)
        grants = f"--grant=dynamodb/{self.table}=read", "--grant=dynamodb/covey-triggers=write"
        function = self.function()
        self.refused(self.command("--post", function.url, "--tls-ca", authority), REJECTED, "key")
        file = cluster.home / "mail.credentials"

        def store(key: dict[str, str]) -> None:
            file.with_suffix(".new").write_text("".join(f"{x}={y}\n" for x, y in key.items()))
            file.with_suffix(".new").rename(file)

        store(add_user("mail", *grants))
        trigger = self.start(function, "--credentials-file", file, COVEY_TLS_CA=authority)
        self.wait_for_id(trigger, function, "a")
        self.assertNotIn("warning", trigger.output())

        # A leaked key is revoked before its successor arrives.
        self.done(cluster.covey("user", "remove", "mail"))
        self.put("b")
        trigger.wait_for_output("UnrecognizedClientException")
        store(add_user("mail", *grants))
        self.wait_for_id(trigger, function, "b")
        trigger.stop()

    def test_what_cannot_work_is_refused(self) -> None:
        absent = self.function(runs=False)
        post = "--post", absent.url
        missing = self.cluster.home / "missing/file"
        create_table(self.db, "Plain", ["id"], AttributeDefinitions=definitions(id="S"))
        for code, word, *options in [
            (USAGE, "--post or --remove"),
            (USAGE, "--post", "--post", "ftp://127.0.0.1/"),
            (USAGE, "--start", *post, "--start=yesterday"),
            (USAGE, "future", *post, "--start=2200-01-01T00:00:00Z"),
            (USAGE, "--set-aside-file", *post, "--attempts=3"),
            (USAGE, "--set-aside-file", *post, "--set-aside-file", missing),
            (USAGE, "--headers-file", *post, "--headers-file", missing),
            (USAGE, "must differ", *post, "--set-aside-table", self.table),
            (REJECTED, "other keys", *post, "--checkpoint-table=Plain"),
        ]:
            outcome = self.command(*options)
            self.assertEqual((outcome.code, word in outcome.err), (code, True), outcome)
        for table, word in ("Plain", "update-table"), ("Missing", "ResourceNotFound"):
            self.target[0] = table
            self.refused(self.command(*post), REJECTED, word)
        self.target[2] = f"http://127.0.0.1:{absent.port}"
        self.refused(self.command(*post), UNAVAILABLE, "check the endpoint")


if __name__ == "__main__":
    isolate()
    unittest.main()
