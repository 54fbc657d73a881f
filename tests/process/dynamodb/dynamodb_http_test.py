"""The HTTP layer of the DynamoDB port: framing, limits, TLS, metrics and its keyspace."""

import contextlib
import email.utils
import gzip
import json
import re
import ssl
import time
import unittest
import zlib
from typing import Any

from tests.harness.cluster import Certificates, wait_until
from tests.harness.dynamodb import (
    WAIT_SECONDS,
    Connection,
    DynamoDBCase,
    Response,
    dynamodb_cluster,
    head,
    port_of,
    request,
    start_serving,
    wait_until_serving,
)

MAX_BODY_BYTES = 16 << 20
CHUNKED = "Transfer-Encoding: chunked"
HEALTH = b"GET / HTTP/1.1\r\n\r\n"


def table(name: str) -> dict[str, Any]:
    return {
        "TableName": name,
        "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
        "BillingMode": "PAY_PER_REQUEST",
    }


def key(name: str) -> dict[str, Any]:
    return {"TableName": "things", "Key": {"id": {"S": name}}}


def increment(name: str) -> dict[str, Any]:
    return key(name) | {
        "UpdateExpression": "ADD n :one",
        "ExpressionAttributeValues": {":one": {"N": "1"}},
        "ReturnValues": "ALL_NEW",
    }


def count_in(response: Response) -> int:
    return int(response.json()["Attributes"]["n"]["N"])


def count_after(client: Connection, invocation: str, attempt: int) -> int:
    headers = f"amz-sdk-invocation-id: {invocation}", f"amz-sdk-request: attempt={attempt}; max=3"
    return count_in(client.send(request("UpdateItem", increment("retried"), *headers)))


class HttpTest(DynamoDBCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_dynamodb(1)
        with contextlib.closing(Connection(port_of(cls.cluster["n1"]))) as client:
            client.call("CreateTable", **table("things"))

    def client(self) -> Connection:
        return self.connect(self.cluster["n1"])

    def check_error(self, response: Response, status: int, error: str) -> None:
        self.assertEqual((response.status, response.error()), (status, error))

    def metric(self, series: str) -> float:
        with contextlib.closing(Connection(self.cluster["n1"].knobs["http.port"])) as client:
            text = client.send(b"GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").body.decode()
        found = re.search(rf"^covey_{re.escape(series)} (\S+)$", text, re.MULTILINE)
        return float(found[1]) if found else 0

    def test_each_response_has_a_checksum_a_date_and_a_new_request_id(self) -> None:
        client = self.client()
        responses = [client.send(request(x, {})) for x in ("ListTables", "GetItem", "ListTables")]
        self.assertEqual([x.status for x in responses], [200, 400, 200])
        for _, headers, body in responses:
            self.assertEqual(int(headers["x-amz-crc32"]), zlib.crc32(body))
            self.assertEqual(headers["Content-Type"], "application/x-amz-json-1.0")
            self.assertRegex(headers["x-amzn-RequestId"], r"\A[0-9A-Z]{52}\Z")
            date = email.utils.parsedate_to_datetime(str(headers["Date"]))
            self.assertAlmostEqual(date.timestamp(), time.time(), delta=WAIT_SECONDS)
        self.assertEqual(len({x.headers["x-amzn-RequestId"] for x in responses}), 3)

    def test_pipelined_requests_run_and_are_answered_in_order(self) -> None:
        client = self.client()
        client.socket.sendall((request("UpdateItem", increment("pipelined")) + HEALTH) * 50)
        for i in range(50):
            self.assertEqual(count_in(client.response()), i + 1)
            self.assertIn(b"healthy", client.response().body)

    def test_a_retry_with_the_same_invocation_id_applies_once(self) -> None:
        attempts = ("a", 1), ("a", 2), ("b", 1), ("a", 1), ("a", 2)
        self.assertEqual([count_after(self.client(), *x) for x in attempts], [1, 1, 2, 3, 3])

    def test_a_stream_is_trimmed_to_its_size_limit(self) -> None:
        client = self.client()
        client.call(
            "CreateTable",
            **table("logs"),
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
            Tags=[{"Key": "covey:stream-mb", "Value": "1"}],
        )
        self.addCleanup(client.call, "DeleteTable", TableName="logs")
        for letter in "abcdefgh":
            item = {"id": {"S": "one"}, "text": {"S": letter * 300_000}}
            client.call("PutItem", TableName="logs", Item=item)
        wait_until(
            lambda: self.cluster.statistic("n1", "dynamodb.trimmed_records") == 4,
            WAIT_SECONDS,
            "the four oldest records are deleted",
        )

    def test_a_chunked_request_may_arrive_byte_by_byte(self) -> None:
        client = self.client()
        for byte in head("ListTables", CHUNKED) + b"1;a=b\r\n{\r\n1\r\n}\r\n0\r\nA: b\r\n\r\n":
            client.socket.sendall(bytes([byte]))
        self.assertEqual(client.response().json(), client.call("ListTables"))

    def test_a_client_that_expects_it_is_told_to_continue(self) -> None:
        client = self.client()
        start = head("ListTables", "Expect: 100-continue", "Content-Length: 2")
        self.assertEqual(client.send(start).status, 100)
        self.assertEqual(client.send(b"{}").status, 200)

    def test_the_connection_closes_when_the_client_asks_for_that(self) -> None:
        last = request("ListTables", {}, "Connection: close")
        for text in last, b"GET / HTTP/1.0\r\n\r\n":
            client = self.client()
            response = client.send(text + request("UpdateItem", increment("after close")))
            self.assertEqual((response.status, response.headers["Connection"]), (200, "close"))
            self.assertTrue(client.is_closed())
        self.assertEqual(self.client().call("GetItem", **key("after close")), {})

    def test_the_response_to_head_has_no_body(self) -> None:
        client = self.client()
        client.socket.sendall(b"HEAD / HTTP/1.1\r\n\r\n" + HEALTH)
        self.assertEqual(client.response(has_body=False).status, 200)
        self.assertIn(b"healthy", client.response().body)

    def test_a_body_may_have_16_mb(self) -> None:
        body = b"{}".ljust(MAX_BODY_BYTES)
        self.assertEqual(self.client().send(request("ListTables", body)).status, 200)
        # This client reads only after it has sent everything.
        client = self.client()
        response = client.send(request("ListTables", body + b" "))
        self.check_error(response, 413, "RequestEntityTooLargeException")
        self.assertTrue(client.is_closed())

    def test_a_larger_body_is_refused_before_it_is_sent(self) -> None:
        for start in (
            head("ListTables", f"Content-Length: {1 << 40}"),
            head("ListTables", f"Content-Length: {MAX_BODY_BYTES + 1}", "Expect: 100-continue"),
            head("ListTables", CHUNKED) + b"1\r\n{\r\n%x\r\n" % MAX_BODY_BYTES,
        ):
            self.assertEqual(self.client().send(start).status, 413)

    def test_a_compressed_body_may_have_16_mb_when_inflated(self) -> None:
        client = self.client()

        def send(body: bytes, encoding: str = "gzip") -> Response:
            return client.send(request("UpdateItem", body, f"Content-Encoding: {encoding}"))

        text = json.dumps(increment("compressed")).encode()
        packed = gzip.compress(text)
        self.assertEqual(count_in(send(packed)), 1)
        self.assertEqual(count_in(send(zlib.compress(text), "deflate")), 2)
        self.assertEqual(count_in(send(gzip.compress(text[:9]) + gzip.compress(text[9:]))), 3)
        for damaged in b"", text, packed[:-1], packed + b"x":
            self.check_error(send(damaged), 400, "SerializationException")
        larger = gzip.compress(text.ljust(MAX_BODY_BYTES + 1))
        self.check_error(send(larger), 413, "RequestEntityTooLargeException")
        self.assertEqual(count_in(send(gzip.compress(text.ljust(MAX_BODY_BYTES)))), 4)

    def test_large_headers_are_refused(self) -> None:
        client = self.client()
        self.assertEqual(client.send(request("ListTables", {}, "A: " + "b" * 15_000)).status, 200)
        for headers in ["A: " + "b" * 20_000], ["A: b"] * 100_000:
            self.assertEqual(self.client().send(request("ListTables", {}, *headers)).status, 431)

    def test_bad_json_is_refused_and_the_connection_stays_open(self) -> None:
        client = self.client()
        deep = b'{"TableName":"things","Item":{"a":' + b'{"L":[' * 100_000 + b"]}" * 100_000 + b"}}"
        for body in b"{", b'{"TableName":"\xff"}', b"[" * 1_000_000, deep:
            self.check_error(client.send(request("PutItem", body)), 400, "SerializationException")

    def test_attributes_nest_only_so_deep(self) -> None:
        def put(levels: int) -> Response:
            value: Any = {"S": "x"}
            for _ in range(levels):
                value = {"L": [value]}
            item = {"id": {"S": "nested"}, "a": value}
            return self.client().send(request("PutItem", {"TableName": "things", "Item": item}))

        self.assertEqual(put(30).status, 200)
        self.check_error(put(40), 400, "ValidationException")

    def test_malformed_http_gets_an_error_and_ends_the_connection(self) -> None:
        for text in (
            b"*1\r\n$4\r\nPING\r\n",
            b"GET / HTTP/2.0\r\n\r\n",
            head("ListTables", "no colon"),
            head("ListTables", "Content-Length: -1"),
            head("ListTables", "Content-Length: 2", "Content-Length: 3"),
            head("ListTables", "Content-Length: 2", CHUNKED),
            head("ListTables", "Transfer-Encoding: gzip"),
            head("ListTables", CHUNKED) + b"nonsense\r\n",
        ):
            with self.subTest(text=text):
                client = self.client()
                self.check_error(client.send(text), 400, "MalformedHttpRequestException")
                self.assertTrue(client.is_closed())

    def test_an_unknown_operation_is_refused_by_name(self) -> None:
        response = self.client().send(request("CreateGlobalTable", {}))
        self.check_error(response, 400, "UnknownOperationException")
        self.assertIn(b"CreateGlobalTable", response.body)

    def test_what_a_web_page_can_send_does_nothing(self) -> None:
        write = request("UpdateItem", increment("forged"), "Origin: http://page.invalid")
        form = write.replace(b"X-Amz-Target", b"Accept")
        preflight = write.replace(b"POST", b"OPTIONS")
        client = self.client()
        for text, status in (form, 400), (preflight, 404), (write, 403):
            response = client.send(text)
            self.assertEqual(response.status, status)
            self.assertNotIn("access-control", str(response.headers.keys()).lower())
        self.assertEqual(client.call("GetItem", **key("forged")), {})

    def test_metrics_count_by_operation_and_outcome(self) -> None:
        def counts() -> list[float]:
            name = "dynamodb_request_duration_seconds_count"
            return [self.metric(f'{name}{{operation="{x}",outcome="{y}"}}') for x, y in series]

        series = [
            ("GetItem", "ok"),
            ("GetItem", "ResourceNotFoundException"),
            ("unknown", "UnknownOperationException"),
        ]
        before = counts()
        client = self.client()
        client.call("GetItem", **key("counted"))
        client.send(request("GetItem", key("counted") | {"TableName": "missing"}))
        for name in "Invented", "AlsoInvented":
            client.send(request(name, {}))
        self.assertEqual([x - y for x, y in zip(counts(), before)], [1, 1, 2])
        wait_until(lambda: self.metric("clients_dynamodb") == 1, WAIT_SECONDS, "one connection")


class SettingsTest(DynamoDBCase):
    def test_a_member_that_has_never_run_does_not_turn_new_calls_into_retries(self) -> None:
        cluster = dynamodb_cluster(3)
        self.own(cluster)
        for name in "n1", "n2":
            cluster[name].start()
        cluster.wait_until_whole()
        wait_until_serving(cluster["n1"])
        client = self.connect(cluster["n1"])
        client.call("CreateTable", **table("things"))
        # The port looks at the members' releases only from time to time.
        wait_until(lambda: count_after(client, "a", 1) > 1, WAIT_SECONDS, "a second increment")

    def test_a_missing_keyspace_is_reported_with_the_command_that_adds_it(self) -> None:
        cluster = dynamodb_cluster(1, {"default": {"policy": "lww"}})
        self.own(cluster)
        cluster.start()
        client = self.connect(cluster["n1"])

        def follow_advice() -> None:
            response = client.send(request("ListTables", {}))
            command = re.search(r"'covey (keyspace [^']+)'", response.body.decode())
            assert command, response
            self.done(cluster.covey(*command[1].split()))
            wait_until_serving(cluster["n1"])

        follow_advice()
        self.done(cluster.covey("keyspace", "remove", "dynamodb", "--yes"))
        options = "--policy", "linearizable", "--ordered", "--ttl-s", 60
        self.done(cluster.covey("keyspace", "add", "dynamodb", *options))
        wait_until(
            lambda: b"default TTL" in client.send(request("ListTables", {})).body,
            WAIT_SECONDS,
            "the default TTL is refused",
        )
        follow_advice()

    def test_a_node_does_not_start_with_an_unsuitable_keyspace(self) -> None:
        cluster = dynamodb_cluster(1, {"dynamodb": {"policy": "linearizable"}})
        self.own(cluster)
        outcome = cluster["n1"].start_refused()
        self.assertNotEqual(outcome.code, 0)
        self.assertIn("ordered = true", outcome.err)

    def test_connections_are_limited_in_number_and_idle_time(self) -> None:
        node = self.start_dynamodb(1, knobs={"dynamodb.clients": 4, "dynamodb.idle-s": 3})["n1"]
        clients = [self.connect(node) for _ in range(4)]
        self.assertEqual([x.send(HEALTH).status for x in clients], [200] * 4)
        self.assertEqual(self.connect(node).response().status, 503)
        clients[0].socket.sendall(b"POST / HT")
        self.assertTrue(clients[0].is_closed())

    def test_a_setting_makes_each_retry_a_new_call(self) -> None:
        cluster = self.start_dynamodb(1, knobs={"dynamodb.deduplicate-retries": False})
        client = self.connect(cluster["n1"])
        client.call("CreateTable", **table("things"))
        self.assertEqual([count_after(client, "a", x) for x in (1, 2)], [1, 2])

    def test_requests_wait_for_the_election_of_a_leader(self) -> None:
        cluster = self.start_dynamodb(3)
        self.connect(cluster["n1"]).call("CreateTable", **table("things"))
        for count, (victim, other) in enumerate([("n1", "n2"), ("n2", "n3"), ("n3", "n1")], 1):
            cluster[victim].kill()
            write = request("UpdateItem", increment("k"), f"amz-sdk-invocation-id: {count}")
            self.assertEqual(count_in(self.connect(cluster[other]).send(write)), count)
            cluster[victim].start()
            cluster.wait_until_whole()

    def test_the_port_requires_tls_if_the_node_has_a_certificate(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = dynamodb_cluster(1, certificates=certificates)
        self.own(cluster)
        tls = ssl.create_default_context(cafile=certificates.path("ca.crt"))
        tls.load_cert_chain(certificates.path("client.crt"), certificates.path("client.key"))
        start_serving(cluster, tls)
        client = self.connect(cluster["n1"], tls)
        client.call("CreateTable", **table("things"))
        item = {"id": {"S": "large"}, "text": {"S": "x" * 400_000}}
        client.call("PutItem", TableName="things", Item=item)
        self.assertEqual(client.call("GetItem", **key("large")), {"Item": item})
        with self.assertRaises(OSError):
            self.connect(cluster["n1"]).call("ListTables")


if __name__ == "__main__":
    unittest.main()
