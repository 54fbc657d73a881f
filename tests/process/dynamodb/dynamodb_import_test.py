"""covey import of DynamoDB's JSON exports."""

import contextlib
import gzip
import http.server
import json
import os
import pathlib
import signal
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
from typing import Any

from tests.harness.cluster import (
    COMMAND_SECONDS,
    COVEY,
    PORT_POOL,
    Certificates,
    ProcessTest,
    wait_until,
)
from tests.harness.dynamodb import (
    TABLES,
    WAIT_SECONDS,
    Connection,
    DynamoDBCase,
    dynamodb_cluster,
    endpoint_of,
    port_of,
    request,
    start_serving,
)
from tests.harness.programs import REJECTED, UNAVAILABLE, USAGE, Outcome, run_program

BOM = b"\xef\xbb\xbf"
KEYS = {
    "KeySchema": [
        {"AttributeName": "id", "KeyType": "HASH"},
        {"AttributeName": "n", "KeyType": "RANGE"},
    ],
    "AttributeDefinitions": [
        {"AttributeName": "id", "AttributeType": "S"},
        {"AttributeName": "n", "AttributeType": "N"},
    ],
    "BillingMode": "PAY_PER_REQUEST",
}
EVERY_TYPE = {
    "text": {"S": 'é "quoted"\n\U0001f600'},
    "empty": {"S": ""},
    "decimal": {"N": "-1234567890123456789012345678901234567.8"},
    "binary": {"B": "AP8="},
    "flag": {"BOOL": False},
    "nothing": {"NULL": True},
    "strings": {"SS": ["a", "b"]},
    "numbers": {"NS": ["1", "2"]},
    "binaries": {"BS": ["AA==", "AQ=="]},
    "list": {"L": [{"M": {"inner": {"L": []}}}]},
}


def item(number: int, **more: Any) -> Any:
    return {"id": {"S": f"k{number % 7}"}, "n": {"N": str(number)}, **more}


def items(*bounds: int) -> list[Any]:
    return [item(i) for i in range(*bounds)]


def lines(content: list[Any]) -> bytes:
    records = (json.dumps({"Item": x}, separators=(",", ":"), ensure_ascii=False) for x in content)
    return "".join(x + "\n" for x in records).encode()


def environment(**variables: str) -> dict[str, str]:
    return {k: v for k, v in os.environ.items() if not k.startswith("AWS_")} | variables


def run_import(*arguments: object, stdin: bytes = b"", **variables: str) -> Outcome:
    command = [COVEY, "import", *map(str, arguments)]
    done = subprocess.run(command, input=stdin, env=environment(**variables),
                          capture_output=True, timeout=COMMAND_SECONDS, check=False)
    return Outcome(done.returncode, done.stdout, done.stderr.decode(errors="replace"))


class ImportTest(DynamoDBCase):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_dynamodb(3)

    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.link = self.connect(self.cluster["n1"])
        self.tables = 0
        self.new_table()

    def new_table(self, **more: Any) -> Any:
        self.tables += 1
        self.table = f"{self._testMethodName}-{self.tables}"
        self.target = "--table", self.table, "--endpoint-url", endpoint_of(self.cluster["n2"])
        return self.link.call("CreateTable", TableName=self.table, **(KEYS | more))

    def write(self, name: str, content: bytes) -> pathlib.Path:
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        return path

    def write_export(self, files: dict[str, list[Any]], **summary: Any) -> pathlib.Path:
        listed = [{"itemCount": len(x), "dataFileS3Key": f"AWSDynamoDB/01-a/data/{name}.json.gz"}
                  for name, x in files.items()]
        for name, content in files.items():
            self.write(f"export/data/{name}.json.gz", gzip.compress(lines(content)))
        summary = {"itemCount": sum(map(len, files.values())),
                   "outputFormat": "DYNAMODB_JSON"} | summary
        self.write("export/manifest-summary.json", json.dumps(summary, indent=2).encode())
        self.write("export/manifest-files.json", "\n".join(map(json.dumps, listed)).encode())
        self.write("export/manifest-files.md5", b"1B2M2Y8AsgTpgAmY7PhCfg==")
        return self.write("export/_started", b"").parent

    def load(self, *arguments: object, stdin: bytes = b"") -> Outcome:
        return run_import(*self.target, *arguments, stdin=stdin)

    def stored(self, **options: Any) -> list[Any]:
        found: list[Any] = []
        while True:
            page = self.link.call("Scan", TableName=self.table, **options)
            found += page["Items"]
            if "LastEvaluatedKey" not in page:
                return sorted(found, key=lambda x: int(x["n"]["N"]))
            options["ExclusiveStartKey"] = page["LastEvaluatedKey"]

    def test_an_export_is_imported_once_by_any_of_its_paths(self) -> None:
        files = {"a": [item(0, **EVERY_TYPE), *items(1, 700)], "b": items(700, 730), "empty": []}
        export = self.write_export(files)
        for paths in ([export], [export / "data"], [export / "manifest-summary.json"],
                      sorted(export.iterdir()), sorted((export / "data").iterdir())):
            with self.subTest(paths):
                self.new_table()
                summary = json.loads(self.done(self.load(*paths, "--json")))
                self.assertEqual([summary[x] for x in ("imported", "rejected", "files")],
                                 [730, 0, 3])
                self.assertEqual(self.stored(), files["a"] + files["b"])

    def test_files_are_read_as_people_save_them(self) -> None:
        content = [item(0, **EVERY_TYPE), *items(1, 4)]
        text = lines(content)
        for name, saved in {
            "Windows": BOM + text.replace(b"\n", b"\r\n"),
            "blank lines": b"\n \n" + text.replace(b"\n", b"\n\r\n"),
            "no final newline": text.rstrip(),
            "UTF-16": text.decode().encode("utf-16"),
            "gzip members": gzip.compress(text[:99]) + gzip.compress(text[99:]),
            "concatenated": BOM + lines(content[:2]) + BOM + lines(content[2:]),
            "indented array": json.dumps([{"Item": x} for x in content], indent=2).encode(),
        }.items():
            with self.subTest(name):
                self.new_table()
                self.done(self.load(self.write("items.json.gz", saved)))
                self.assertEqual(self.stored(), content)
        self.new_table()
        self.done(self.load("-", stdin=gzip.compress(text)))
        self.assertEqual(self.stored(), content)

    def test_the_last_line_of_a_key_wins_however_its_number_is_spelled(self) -> None:
        spellings = "1", "1.0", "10E-1"
        content = [item(1, n={"N": spellings[i % 3]}, v={"N": str(i)}) for i in range(60)]
        self.done(self.load("-", stdin=lines(content)))
        self.assertEqual(self.stored(), [item(1, v={"N": "59"})])

    def test_the_largest_items_fit_even_if_their_json_is_far_longer(self) -> None:
        content = [item(i, v={"S": "\x01" * 409_000}) for i in range(8)]
        self.done(self.load("-", "--in-flight", 25, stdin=lines(content)))
        self.assertTrue(self.stored() == content)

    def test_indexes_streams_and_ttl_follow(self) -> None:
        index = {"IndexName": "by-n", "KeySchema": [{"AttributeName": "n", "KeyType": "HASH"}],
                 "Projection": {"ProjectionType": "ALL"}}
        stream = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
        created = self.new_table(GlobalSecondaryIndexes=[index], StreamSpecification=stream)
        self.link.call("UpdateTimeToLive", TableName=self.table,
                       TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
        expired = item(40, until={"N": str(int(time.time()) - 60)})
        self.done(self.load("-", stdin=lines([*items(40), expired])))
        arn = created["TableDescription"]["LatestStreamArn"]
        wait_until(lambda: self.events(arn) == ["INSERT"] * 41 + ["REMOVE"], WAIT_SECONDS,
                   "the stream has every item and the expiry")
        wait_until(lambda: self.stored(IndexName="by-n") == items(40), WAIT_SECONDS,
                   "the index has the items")

    def events(self, arn: str) -> list[str]:
        def call(operation: str, **body: Any) -> Any:
            text = request(operation, body).replace(b"DynamoDB_", b"DynamoDBStreams_", 1)
            return self.link.send(text).json()

        found = []
        for shard in call("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]:
            start = call("GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"],
                         ShardIteratorType="TRIM_HORIZON")
            found += [x["eventName"] for x in call("GetRecords", **start)["Records"]]
        return sorted(found)

    def test_bad_items_are_named_by_file_and_line_and_the_others_are_imported(self) -> None:
        index = {"IndexName": "by-tag", "KeySchema": [{"AttributeName": "tag", "KeyType": "HASH"}],
                 "Projection": {"ProjectionType": "ALL"}}
        tag = {"AttributeName": "tag", "AttributeType": "S"}
        self.new_table(GlobalSecondaryIndexes=[index],
                       AttributeDefinitions=[*KEYS["AttributeDefinitions"], tag])
        bad = {
            "Invalid JSON": b'{"Item":{"id":\n',
            'member "Item"': b'{"id":{"S":"bare"}}\n',
            "Missing the key n": lines([{"id": {"S": "k"}}]),
            "Item size": lines([item(90, v={"S": "x" * 410_000})]),
            "longer than any item": b"x" * (9 << 20) + b"\n",
            "Index Key tag": lines([item(91, tag={"N": "1"})]),
        }
        path = self.write("bad.json", lines(items(10)) + b"".join(bad.values())
                          + lines(items(10, 20)))
        outcome = self.load(path, "--in-flight", 25)
        self.assertEqual(outcome.code, REJECTED, outcome.err)
        for line, words in enumerate(bad, 11):
            self.assertRegex(outcome.err, f"{path}:{line}: .*{words}")
        self.assertIn("20 items imported from 1 file, 6 rejected", outcome.err)
        self.assertEqual(self.stored(), items(20))

    def test_a_huge_line_is_skipped_in_bounded_memory(self) -> None:
        megabyte = gzip.compress(b"x" * (1 << 20))
        path = self.write("huge.gz", megabyte * 1024 + gzip.compress(b"\n" + lines(items(1))))
        command = [COVEY, "import", *self.target, str(path)]
        with subprocess.Popen(command, env=environment(), stderr=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        self.assertEqual(os.waitstatus_to_exitcode(status), REJECTED)
        self.assertLess(usage.ru_maxrss >> 10, 400)
        self.assertEqual(self.stored(), items(1))

    def test_other_formats_and_damaged_files_are_refused_with_the_cause(self) -> None:
        change = {"Metadata": {"WriteTimestampMicros": {"N": "1"}}, "Keys": item(1),
                  "NewImage": item(1)}
        for words, content in {
            "DYNAMODB_JSON": gzip.compress(b'$ion_1_0 {Item:{id:"k",n:1.}}\n'),
            "FULL_EXPORT": json.dumps(change).encode(),
            "{Item: .Items[]}": json.dumps({"Items": items(2), "Count": 2}, indent=4).encode(),
            "zstd -dc": b"\x28\xb5\x2f\xfd" + bytes(9),
            "truncated": gzip.compress(lines(items(1)))[:20],
        }.items():
            with self.subTest(words):
                path = self.write("other", content)
                self.refused(self.load(path), UNAVAILABLE, str(path), words)
        self.refused(self.load(self.write_export({"a": items(1)}, outputFormat="ION")),
                     USAGE, "Amazon Ion")
        self.refused(self.load(self.write_export({}, exportType="INCREMENTAL_EXPORT")),
                     USAGE, "incremental")
        self.assertEqual(self.stored(), [])

    def test_an_incomplete_download_is_refused_before_anything_is_written(self) -> None:
        export = self.write_export({"a": items(3), "b": items(3, 5)})
        (export / "data/b.json.gz").unlink()
        self.refused(self.load(export), USAGE, "lacks 1", "b.json.gz")
        manifest = export / "manifest-files.json"
        manifest.write_text(manifest.read_text().splitlines()[0])
        self.refused(self.load(export), USAGE, "lists 3 items", "has 5")
        manifest.write_text('{"itemCount":')
        self.refused(self.load(export), USAGE, "manifest-files.json", "line 1 is damaged")
        self.refused(self.load(export / "data/a.json.gz", self.home / "none"), USAGE, "No such")
        self.refused(self.load(self.write("empty/notes", b"").parent), USAGE, "no data files")
        self.assertEqual(self.stored(), [])

    def test_the_only_export_of_a_download_is_found(self) -> None:
        exports = self.write("bucket/AWSDynamoDB/notes", b"").parent
        self.write_export({"a": items(3)}).rename(exports / "01-a")
        for path in exports.parent, exports:
            self.assertEqual(json.loads(self.done(self.load(path, "--json")))["imported"], 3)
        self.write_export({"a": items(1)}).rename(exports / "02-b")
        self.refused(self.load(exports.parent), USAGE, "2 exports")

    def test_the_manifest_counts_unpacked_files_and_omits_strangers(self) -> None:
        export = self.write_export({"a": items(3)})
        (export / "data/a.json.gz").unlink()
        self.write("export/data/a.json", lines(items(2)))
        self.write("export/data/other.json.gz", lines([item(9)]))
        outcome = self.load(export)
        self.assertEqual(outcome.code, REJECTED, outcome.err)
        self.assertIn("a.json: the file has 2 items, but manifest-files.json lists 3", outcome.err)
        self.assertIn("other.json.gz' is skipped", outcome.err)
        self.assertEqual(self.stored(), items(2))

    def test_wrong_options_are_explained(self) -> None:
        export = self.write_export({"a": items(1)})
        url = self.target[3]
        cases: tuple[tuple[int, str, list[object]], ...] = (
            (USAGE, "requires --endpoint-url", ["--table", "t"]),
            (USAGE, "needs --table", []),
            (USAGE, "excludes", [*self.target, "--ack-log", self.home / "log"]),
            (USAGE, "such as http://", ["--table", "t", "--endpoint-url", url[7:]]),
            (USAGE, "such as http://", ["--table", "t", "--endpoint-url", url + "/path"]),
            (USAGE, "--tls-ca", ["--table", "t", "--endpoint-url", url.replace(":", "s:", 1)]),
            (REJECTED, "create-table", ["--table", "missing", "--endpoint-url", url + "/"]),
            (UNAVAILABLE, "dynamodb.port",
             ["--table", "t", "--endpoint-url", f"http://127.0.0.1:{PORT_POOL.take()}"]),
        )
        for code, words, options in cases:
            with self.subTest(options):
                node = "--node", self.cluster["n1"].address
                self.refused(run_import(export, *node, *options), code, words)
        self.refused(run_import(export, *self.target, AWS_ACCESS_KEY_ID="id"), USAGE, "together")
        outcome = self.cluster.covey("import", export / "data/a.json.gz", "--keyspace", "dynamodb")
        self.refused(outcome, REJECTED, "needs --table")

    def test_an_interrupt_ends_an_import_that_waits_for_input(self) -> None:
        command = [COVEY, "import", *self.target, "--in-flight", "1", "-"]
        with subprocess.Popen(command, env=environment(), stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE, bufsize=0) as process:
            assert process.stdin and process.stderr
            process.stdin.write(lines(items(1)))
            wait_until(self.stored, WAIT_SECONDS, "the item is imported")
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(COMMAND_SECONDS), UNAVAILABLE)
            self.assertIn(b"interrupted", process.stderr.read())


class AccessTest(ProcessTest):
    def test_an_access_key_and_the_ca_suffice_for_tls(self) -> None:
        certificates = self.enterContext(contextlib.closing(Certificates(only_good=True)))
        knobs = {"security.client-certificate": "optional", "security.tls": "preferred"}
        cluster = dynamodb_cluster(1, TABLES, knobs, certificates)
        self.own(cluster)
        start_serving(cluster)
        with contextlib.closing(Connection(port_of(cluster["n1"]))) as link:
            for name in "mine", "other":
                link.call("CreateTable", TableName=name, **KEYS)
        self.done(cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        grants = "--grant", "dynamodb/mine=write", "--grant", "dynamodb/other=read"
        added = cluster.covey("user", "add", "app", "--access-key", *grants)
        key = dict(x.split("=", 1) for x in self.done(added).decode().splitlines()[1:])
        self.done(cluster.covey("user", "enable"))

        def load(table: str, *tls: str, **variables: str) -> Outcome:
            return run_import("-", "--table", table, "--endpoint-url", endpoint_of(cluster["n1"]),
                              *(tls or ("--tls-ca", certificates.path("ca.crt"))),
                              stdin=lines(items(100)), **variables)

        self.refused(load("mine", **key), 0, "100 items imported")
        self.refused(load("other", **key), REJECTED, "AccessDeniedException", "'write'")
        self.refused(load("mine", **key | {"AWS_SECRET_ACCESS_KEY": "wrong"}),
                     REJECTED, "InvalidSignatureException")
        self.refused(load("mine", *certificates.options()), REJECTED, "set AWS_ACCESS_KEY_ID")
        strangers = self.enterContext(contextlib.closing(Certificates(only_good=True)))
        self.refused(load("mine", "--tls-ca", strangers.path("ca.crt"), **key),
                     UNAVAILABLE, "certificate")

    def test_every_command_checks_the_host_name_of_its_endpoint(self) -> None:
        home = self.enterContext(contextlib.closing(Certificates(only_good=True)))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(home.path("n1.crt"), home.path("n1.key"))
        # The certificate has the address 127.0.0.1.
        other = http.server.HTTPServer(("127.0.0.2", 0), http.server.BaseHTTPRequestHandler)
        self.enterContext(other).socket = tls.wrap_socket(other.socket, server_side=True)
        threading.Thread(target=other.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(other.shutdown)
        url = f"https://127.0.0.2:{other.server_port}"
        for command in (["export", "--table", "Orders", home.path("out"), "--endpoint-url", url],
                        ["import", "/dev/null", "--table", "Orders", "--endpoint-url", url],
                        ["trigger", "Orders", "--post", url, "--endpoint-url", url],
                        ["copy-table", "Orders", "--to", url, "--from", url,
                         "--state", home.path("state")]):
            key = "env", "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy"
            outcome = run_program([*key, COVEY, "--tls-ca", home.path("ca.crt"), *command])
            self.refused(outcome, UNAVAILABLE, "127.0.0.2", "--host NAME")


class FailingPort(http.server.ThreadingHTTPServer):
    """Responds to each batch with the next fault, and then with the last one."""

    def __init__(self, faults: list[str]) -> None:
        super().__init__(("127.0.0.1", 0), FailingHandler)
        self.faults = faults
        # The invocation ID and the items of each batch.
        self.batches: list[tuple[str, list[Any]]] = []


class FailingHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: FailingPort

    def log_message(self, *_: Any) -> None:
        pass

    def respond(self, status: int, result: Any) -> None:
        body = json.dumps(result).encode()
        head = b"HTTP/1.1 %d X\r\ncontent-length: %d\r\n\r\n" % (status, len(body))
        self.wfile.write(head + body)

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "RequestItems" not in body:
            return self.respond(200, {"Table": KEYS})
        writes = body["RequestItems"]["table"]
        faults, batches = self.server.faults, self.server.batches
        fault = faults[min(len(batches), len(faults) - 1)]
        content = sorted((x["PutRequest"]["Item"] for x in writes), key=lambda x: x["n"]["N"])
        batches.append((self.headers["amz-sdk-invocation-id"], content))
        if fault == "disconnect":
            self.close_connection = True
        elif fault == "none":
            self.respond(200, {"UnprocessedItems": {}})
        elif fault == "unprocessed":
            self.respond(200, {"UnprocessedItems": {"table": writes[-2:]}})
        else:
            self.respond(500 if fault == "InternalServerError" else 400,
                         {"__type": f"namespace#{fault}", "message": "busy"})


class RetryTest(ProcessTest):
    def load(self, faults: list[str], timeout_ms: int) -> tuple[Outcome, FailingPort]:
        with FailingPort(faults) as port:
            threading.Thread(target=port.serve_forever).start()
            url = f"http://127.0.0.1:{port.server_port}"
            outcome = run_import("-", "--table", "table", "--endpoint-url", url, "--in-flight", 25,
                                 "--timeout-ms", timeout_ms, stdin=lines(items(5)))
            port.shutdown()
        return outcome, port

    def test_a_failed_batch_keeps_its_id_and_only_unprocessed_items_are_sent_again(self) -> None:
        faults = ["disconnect", "InternalServerError", "ThrottlingException", "unprocessed", "none"]
        outcome, port = self.load(faults, 5000)
        self.refused(outcome, 0, "5 items imported")
        first, last = port.batches[0][0], port.batches[-1][0]
        self.assertEqual(port.batches, [(first, items(5))] * 4 + [(last, items(3, 5))])
        self.assertNotEqual(first, last)

    def test_retries_pause_and_end(self) -> None:
        for fault, words in (("unprocessed", "stopped after 3 items"),
                             ("ThrottlingException", "stopped after 0 items")):
            with self.subTest(fault):
                outcome, port = self.load([fault], 200)
                self.refused(outcome, UNAVAILABLE, words, fault)
                self.assertLess(len(port.batches), 15)


if __name__ == "__main__":
    unittest.main()
