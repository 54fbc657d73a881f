"""boto3 and the AWS CLI, with their default settings, against three nodes."""

import json
import time
import unittest
from decimal import Decimal
from typing import Any

import boto3
from boto3.dynamodb.conditions import Attr, Key
from botocore.exceptions import ClientError
from tests.harness.cluster import run_program, wait_until
from tests.harness.dynamodb import WAIT_SECONDS, endpoint_of
from tests.harness.dynamodb_sdk import (
    SdkCase,
    StreamReader,
    create_table,
    definitions,
    index,
    key_schema,
    plain,
    scan,
    tags,
    typed,
    wait_for_indexes,
)
from tests.harness.loopback import isolate

# Debian's, whatever else is on the PATH.
AWS = "/usr/bin/aws"
AWS_SERVICE_ERROR = 254


class ClientsTest(SdkCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.share_dynamodb(3)

    def create_orders(self, resource: Any) -> Any:
        """300 orders of three customers, which fill more than one page of 1 MB."""
        table = resource.create_table(
            TableName="Orders",
            KeySchema=key_schema("customer", "number"),
            AttributeDefinitions=definitions(customer="S", number="N", status="S", total="N"),
            LocalSecondaryIndexes=[index("by-total", "customer", "total")],
            GlobalSecondaryIndexes=[index("by-status", "status", projection="KEYS_ONLY")],
            BillingMode="PAY_PER_REQUEST",
        )
        table.wait_until_exists()
        with table.batch_writer() as batch:
            for i in range(300):
                order = {"customer": f"c{i % 3}", "number": i, "total": Decimal(1000 - i) / 4}
                status = {"status": "open"} if i % 10 == 0 else {}
                batch.put_item(Item=order | status | {"notes": "n" * 5000})
        return table

    def test_boto3_resources_keep_orders(self) -> None:
        resource = boto3.resource("dynamodb", endpoint_url=endpoint_of(self.cluster["n1"]))
        self.addCleanup(resource.meta.client.close)
        table = self.create_orders(resource)
        self.assertIn("Orders", [x.name for x in resource.tables.all()])

        key = {"customer": "zoë", "number": 1}
        order = key | {
            "total": Decimal("0.1"),
            "lines": [{"sku": "tea", "count": 2, "gift": False, "note": None}],
            "labels": {"new", "茶"},
            "receipt": b"\0\xff",
        }
        table.put_item(Item=order, ConditionExpression=Attr("customer").not_exists())
        with self.assertRaises(resource.meta.client.exceptions.ConditionalCheckFailedException):
            table.put_item(Item=key, ConditionExpression=Attr("customer").not_exists())
        self.assertEqual(table.get_item(Key=key, ConsistentRead=True)["Item"], order)
        updated = table.update_item(
            Key=key,
            UpdateExpression="SET #l = list_append(#l, :l) ADD #t :t DELETE labels :n "
            "REMOVE receipt",
            ConditionExpression=Attr("lines[0].count").between(1, 5),
            ExpressionAttributeNames={"#l": "lines", "#t": "total"},
            ExpressionAttributeValues={":l": ["cup"], ":t": Decimal("0.2"), ":n": {"new"}},
            ReturnValues="ALL_NEW",
        )["Attributes"]
        changes = {"total": Decimal("0.3"), "labels": {"茶"}}
        self.assertEqual(updated, key | changes | {"lines": [*updated["lines"][:1], "cup"]})
        self.assertEqual(table.delete_item(Key=key, ReturnValues="ALL_OLD")["Attributes"], updated)

        def numbers(condition: Any, **options: Any) -> list[int]:
            found = table.query(KeyConditionExpression=condition, **options)["Items"]
            return [x["number"] for x in found]

        first = Key("customer").eq("c0")
        self.assertEqual(numbers(first & Key("number").between(8, 16)), [9, 12, 15])
        self.assertEqual(numbers(first, ScanIndexForward=False, Limit=2), [297, 294])
        self.assertEqual(numbers(first & Key("total").lt(177), IndexName="by-total"), [297, 294])
        is_open = Attr("status").eq("open")
        self.assertEqual(numbers(first, FilterExpression=is_open), [*range(0, 300, 30)])
        wait_until(
            lambda: sorted(numbers(Key("status").eq("open"), IndexName="by-status"))
            == [*range(0, 300, 10)],
            WAIT_SECONDS,
            "the global index has the open orders",
        )
        page = table.scan()
        rest = table.scan(ExclusiveStartKey=page["LastEvaluatedKey"])
        self.assertCountEqual([x["number"] for x in page["Items"] + rest["Items"]], range(300))

        with table.batch_writer() as batch:
            for i in range(0, 300, 3):
                batch.delete_item(Key={"customer": "c0", "number": i})
        self.assertEqual(numbers(first, ConsistentRead=True), [])
        table.delete()
        table.wait_until_not_exists()

    def test_boto3_pages_through_tables_items_and_a_new_index(self) -> None:
        client = self.client(self.cluster["n2"])
        names = [f"Paged{i}" for i in range(3)]
        for name in names:
            create_table(client, name, ["id"], AttributeDefinitions=definitions(id="N"))
        pages = client.get_paginator("list_tables").paginate(PaginationConfig={"PageSize": 2})
        self.assertEqual([x for x in pages.search("TableNames") if "Paged" in x], names)

        items = [{"id": i, "parity": i % 2} for i in range(25)]
        puts = [{"PutRequest": {"Item": typed(x)}} for x in items]
        unprocessed = {"Paged0": puts}
        while unprocessed:
            unprocessed = client.batch_write_item(RequestItems=unprocessed)["UnprocessedItems"]
        wanted = {"Keys": [typed({"id": x}) for x in (1, 2, 99)], "ConsistentRead": True}
        found = client.batch_get_item(RequestItems={"Paged0": wanted})["Responses"]["Paged0"]
        self.assert_same_items([*map(plain, found)], items[1:3], "id")
        segments = [scan(client, "Paged0", Segment=i, TotalSegments=3, Limit=4) for i in range(3)]
        self.assert_same_items(sum(segments, []), items, "id")

        client.update_table(
            TableName="Paged0",
            AttributeDefinitions=definitions(id="N", parity="N"),
            GlobalSecondaryIndexUpdates=[{"Create": index("by-parity", "parity", "id")}],
        )
        wait_for_indexes(client, "Paged0")
        pages = client.get_paginator("query").paginate(
            TableName="Paged0",
            IndexName="by-parity",
            KeyConditionExpression="parity = :p",
            ExpressionAttributeValues=typed({":p": 1}),
            PaginationConfig={"PageSize": 5},
        )
        self.assertEqual([*map(plain, pages.search("Items"))], items[1::2])
        client.delete_table(TableName="Paged0")
        client.get_waiter("table_not_exists").wait(TableName="Paged0")
        with self.assertRaises(client.exceptions.ResourceNotFoundException):
            client.get_item(TableName="Paged0", Key=typed({"id": 1}))

    def test_boto3_books_a_seat_that_expires_and_follows_the_stream(self) -> None:
        client = self.client(self.cluster["n3"])
        table = create_table(
            client,
            "Seats",
            ["id"],
            AttributeDefinitions=definitions(id="S"),
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
            Tags=tags({"team": "sales"}),
        )
        listed = client.list_tags_of_resource(ResourceArn=table["TableArn"])
        self.assertEqual(listed["Tags"], tags({"team": "sales"}))
        ttl = {"Enabled": True, "AttributeName": "expires"}
        client.update_time_to_live(TableName="Seats", TimeToLiveSpecification=ttl)
        seat, sold = ({"TableName": "Seats", "Key": typed({"id": x})} for x in ("1A", "sold"))
        count = {"UpdateExpression": "ADD n :n", "ExpressionAttributeValues": typed({":n": 1})}
        put = {"TableName": "Seats", "Item": typed({"id": "1A", "guest": "Ada"})}
        booking = [
            {"Update": sold | count},
            {"Put": put | {"ConditionExpression": "attribute_not_exists(id)"}},
        ]
        for _ in range(2):
            client.transact_write_items(TransactItems=booking, ClientRequestToken="first")
        with self.assertRaises(ClientError) as refusal:
            client.transact_write_items(TransactItems=booking)
        reasons = [x["Code"] for x in refusal.exception.response["CancellationReasons"]]
        self.assertEqual(reasons, ["None", "ConditionalCheckFailed"])
        read = client.transact_get_items(TransactItems=[{"Get": seat}, {"Get": sold}])
        self.assertEqual(
            [plain(x["Item"]) for x in read["Responses"]],
            [{"id": "1A", "guest": "Ada"}, {"id": "sold", "n": 1}],
        )
        client.execute_statement(
            Statement="UPDATE Seats SET expires = ? WHERE id = '1A'",
            Parameters=[{"N": str(int(time.time()) - 1)}],
        )
        wait_until(lambda: "Item" not in client.get_item(**seat), WAIT_SECONDS, "the seat expires")

        streams = self.client(self.cluster["n1"], "dynamodbstreams")
        reader = StreamReader(streams, table["LatestStreamArn"])
        wait_until(lambda: len(reader.read(streams)) >= 4, WAIT_SECONDS, "four records")
        records = [x for x in reader.records if x["dynamodb"]["Keys"] == seat["Key"]]
        self.assertEqual([x["eventName"] for x in records], ["INSERT", "MODIFY", "REMOVE"])
        self.assertEqual(records[1]["dynamodb"]["OldImage"], put["Item"])
        self.assertEqual(records[2]["userIdentity"]["PrincipalId"], "dynamodb.amazonaws.com")

    def run_aws(self, command: str, **options: Any) -> Any:
        """An option that is not a string is given as JSON."""
        arguments = [AWS, "--endpoint-url", endpoint_of(self.cluster["n2"]), *command.split()]
        for name, value in options.items():
            text = value if isinstance(value, str) else json.dumps(value)
            arguments += ["--" + name.replace("_", "-"), text]
        return run_program(arguments)

    def aws(self, command: str, **options: Any) -> Any:
        return json.loads(self.done(self.run_aws(command, **options)) or "null")

    def test_the_aws_cli_keeps_songs(self) -> None:
        created = self.aws(
            "dynamodb create-table --table-name Music"
            " --attribute-definitions AttributeName=Artist,AttributeType=S"
            " AttributeName=Song,AttributeType=S"
            " --key-schema AttributeName=Artist,KeyType=HASH AttributeName=Song,KeyType=RANGE"
            " --provisioned-throughput ReadCapacityUnits=5,WriteCapacityUnits=5"
            " --stream-specification StreamEnabled=true,StreamViewType=KEYS_ONLY"
        )["TableDescription"]
        self.assertEqual(created["ProvisionedThroughput"]["ReadCapacityUnits"], 5)
        self.aws("dynamodb wait table-exists --table-name Music")
        songs = [typed({"Artist": "Björk", "Song": f"Track {i}"}) for i in range(7)]
        puts = {"Music": [{"PutRequest": {"Item": x}} for x in songs]}
        written = self.aws("dynamodb batch-write-item", request_items=puts)
        self.assertEqual(written["UnprocessedItems"], {})
        refused = self.run_aws(
            "dynamodb put-item --table-name Music",
            item=songs[0],
            condition_expression="attribute_not_exists(Song)",
        )
        self.assertEqual(refused.code, AWS_SERVICE_ERROR, refused)
        self.assertIn("(ConditionalCheckFailedException)", refused.err)
        self.assertIn("The conditional request failed", refused.err)
        updated = self.aws(
            "dynamodb update-item --table-name Music --return-values UPDATED_NEW",
            key=songs[3],
            update_expression="ADD Plays :n",
            expression_attribute_values=typed({":n": 2}),
        )
        self.assertEqual(updated, {"Attributes": typed({"Plays": 2})})
        found = self.aws(
            "dynamodb query --table-name Music --consistent-read --page-size 2",
            key_condition_expression="Artist = :a AND begins_with(Song, :s)",
            expression_attribute_values=typed({":a": "Björk", ":s": "Track"}),
            projection_expression="Artist, Song",
        )
        self.assertEqual((found["Items"], found["Count"]), (songs, 7))
        statement = "SELECT Song FROM Music WHERE Artist = 'Björk' AND Plays > 1"
        selected = self.aws("dynamodb execute-statement --consistent-read", statement=statement)
        self.assertEqual(selected["Items"], [typed({"Song": "Track 3"})])
        streams = self.aws("dynamodbstreams list-streams --table-name Music")["Streams"]
        self.assertEqual([x["StreamArn"] for x in streams], [created["LatestStreamArn"]])
        self.aws("dynamodb delete-table --table-name Music")
        self.aws("dynamodb wait table-not-exists --table-name Music")


if __name__ == "__main__":
    isolate()
    unittest.main()
