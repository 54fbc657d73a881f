"""The usage and quotas of tables, requests from browsers, encryption, and transactions."""

import json
import unittest
import urllib.request

from tests.harness.cluster import wait_until
from tests.harness.dynamodb import (
    TABLES, WAIT_SECONDS, DynamoDBCase, dynamodb_cluster, head, request, start_serving)

ORIGIN = "https://shop.example"
ORIGINS = ORIGIN + ",https://*.preview.example"
ALLOWED = "Access-Control-Allow-Origin"


def key(number):
    return {"id": {"S": str(number)}}


class TablesTest(DynamoDBCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = dynamodb_cluster(3, TABLES, {"dynamodb.allowed-origins": ORIGINS})
        cls.cluster["n3"].knobs["dynamodb.encrypted-disks"] = "true"
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        start_serving(cls.cluster)

    def setUp(self):
        self.client = self.connect(self.cluster["n2"])

    def create(self, name, **options):
        return self.client.call(
            "CreateTable", TableName=name, BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}], **options)

    def put(self, table, number, size=0):
        """The type of the error, or None."""
        item = key(number) | {"value": {"S": "v" * size}}
        response = self.client.send(request("PutItem", {"TableName": table, "Item": item}))
        return None if response.status == 200 else response.error()

    def covey(self, *arguments):
        return self.done(self.cluster.covey(*arguments, via="n2")).decode()

    def tables(self):
        keyspaces = json.loads(self.covey("keyspace", "list", "--json"))["keyspaces"]
        return {x["name"]: x["usage"] for keyspace in keyspaces for x in keyspace["tables"]}

    def wait_for_usage(self, table, **usage):
        wait_until(lambda: usage.items() <= self.tables().get(table, {}).items(), WAIT_SECONDS,
                   f"{table} has {usage}")

    def page(self, path):
        url = f"http://127.0.0.1:{self.cluster['n2'].knobs['http.port']}/{path}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
            return page.read().decode()

    def wait_for_page(self, path, text):
        wait_until(lambda: text in self.page(path), WAIT_SECONDS, f"{path} has {text}")

    def test_a_full_table_accepts_writes_again_after_deletes(self):
        self.covey("keyspace", "alter", "dynamodb", "--table-max-mb", "Small=1,*=50")
        for table in "Small", "Large":
            self.create(table)
            # Only the last item exceeds a megabyte.
            for i in range(3):
                self.assertIsNone(self.put(table, i, 380_000))
        self.wait_for_usage("Large", keys=3, over_quota=False)
        self.wait_for_usage("Small", keys=3, over_quota=True)
        self.assertEqual(self.put("Small", 3), "ItemCollectionSizeLimitExceededException")
        self.assertIsNone(self.put("Large", 3))
        self.assertIsNone(self.put("Small", 0, 379_000))
        self.assertRegex(self.covey("keyspace", "list"), r"dynamodb/Small +~?3 .* full")
        self.wait_for_page("metrics", 'covey_table_keys{keyspace="dynamodb",table="Small"} 3\n')
        self.wait_for_page("metrics", 'table="Small",quota="size"} 1\n')
        self.wait_for_page("cluster.json", "Tables over their size quota: dynamodb/Small")
        self.client.call("DeleteItem", TableName="Small", Key=key(0))
        self.client.call("DeleteTable", TableName="Large")
        wait_until(lambda: self.put("Small", 3) is None, WAIT_SECONDS, "the table has room")
        wait_until(lambda: "Large" not in self.tables(), WAIT_SECONDS, "the table disappears")

    def test_a_rate_quota_throttles_only_its_table(self):
        self.covey("keyspace", "alter", "dynamodb", "--table-max-rate", "Slow=1")
        self.create("Slow")
        self.create("Fast")

        def is_throttled():
            errors = [self.put("Slow", i) for i in range(10)]
            self.assertIsNone(self.put("Fast", 0))
            usage = self.tables().get("Slow", {})
            return "ThrottlingException" in errors and usage.get("throttled")

        wait_until(is_throttled, WAIT_SECONDS, "the table is throttled")

    def test_only_listed_origins_may_call_from_a_browser(self):
        def preflight(origin):
            return self.client.send(
                f"OPTIONS / HTTP/1.1\r\nOrigin: {origin}\r\n"
                "Access-Control-Request-Headers: authorization,x-amz-target\r\n\r\n".encode())

        other = "https://other.example"
        self.assertIsNone(preflight(other).headers[ALLOWED])
        x = self.client.send(request("ListTables", {}, f"Origin: {other}"))
        self.assertEqual((x.status, x.headers[ALLOWED]), (403, None))
        x = preflight(ORIGIN)
        self.assertEqual((x.status, x.headers[ALLOWED]), (200, ORIGIN))
        self.assertEqual(x.headers["Access-Control-Allow-Headers"], "authorization,x-amz-target")
        preview = "https://a.preview.example"
        self.assertEqual(preflight(preview).headers[ALLOWED], preview)
        origin = f"Origin: {ORIGIN}"
        for status, text in ((200, request("ListTables", {}, origin)),
                             (400, request("GetItem", {}, origin)),
                             (413, head("PutItem", "Content-Length: 99000000", origin))):
            x = self.client.send(text)
            self.assertEqual((x.status, x.headers[ALLOWED]), (status, ORIGIN))
            self.assertIn("x-amz-crc32", x.headers["Access-Control-Expose-Headers"])

    def test_a_node_refuses_to_start_with_a_bad_origin(self):
        cluster = dynamodb_cluster(1, TABLES, {"dynamodb.allowed-origins": ORIGIN + "/"})
        self.addCleanup(cluster.close)
        outcome = cluster["n1"].start_refused()
        self.assertNotEqual(outcome.code, 0)
        self.assertIn("is not an origin", outcome.err)

    def test_encryption_is_refused_unless_the_operator_declares_it(self):
        wanted = {"SSESpecification": {"Enabled": True}}
        self.assertRaisesRegex(AssertionError, "encrypted-disks", self.create, "Secret", **wanted)
        self.create("Secret", SSESpecification={"Enabled": False})
        response = self.client.send(request("UpdateTable", {"TableName": "Secret"} | wanted))
        self.assertIn("encrypted-disks", response.json()["message"])
        reply = self.connect(self.cluster["n3"]).call("UpdateTable", TableName="Secret", **wanted)
        self.assertEqual(reply["TableDescription"]["SSEDescription"]["Status"], "ENABLED")

    def test_a_transaction_ignores_spare_placeholders_only_without_an_expression(self):
        self.create("Spare")
        spare = {"TableName": "Spare", "ExpressionAttributeNames": {"#k": "id"}}
        values = {"ExpressionAttributeValues": {":v": {"S": "a"}}}
        self.client.call("TransactWriteItems", TransactItems=[
            {"Put": spare | values | {"Item": key(1)}},
            {"Delete": spare | values | {"Key": key(2)}}])
        get = spare | {"Key": key(1)}
        reply = self.client.call("TransactGetItems", TransactItems=[{"Get": get}])
        self.assertEqual(reply["Responses"], [{"Item": key(1)}])
        unused = {"TransactItems": [{"Get": get | {"ProjectionExpression": "id"}}]}
        for text in request("GetItem", get), request("TransactGetItems", unused):
            self.assertEqual(self.client.send(text).error(), "ValidationException")

    def test_only_a_transaction_omits_an_item_without_the_projected_attributes(self):
        self.create("Sparse")
        self.assertIsNone(self.put("Sparse", 1))
        get = {"TableName": "Sparse", "Key": key(1), "ProjectionExpression": "absent"}
        self.assertEqual(self.client.call("GetItem", ConsistentRead=True, **get), {"Item": {}})
        reply = self.client.call("TransactGetItems", TransactItems=[{"Get": get}])
        self.assertEqual(reply["Responses"], [{}])


if __name__ == "__main__":
    unittest.main()
