"""covey export --table, and the importers that read its result."""

import base64
import contextlib
import datetime
import gzip
import hashlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any

from tests.harness.cluster import COMMAND_SECONDS, COVEY, wait_until
from tests.harness.dynamodb import WAIT_SECONDS, Connection, DynamoDBCase, endpoint_of, port_of
from tests.harness.programs import REJECTED, UNAVAILABLE, USAGE, Outcome

KEYS = {
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"},
                  {"AttributeName": "n", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"},
                             {"AttributeName": "n", "AttributeType": "N"}],
    "BillingMode": "PAY_PER_REQUEST",
}
EVERY_TYPE: dict[str, Any] = {
    "text": {"S": 'é "quoted"\n\U0001f600'},
    "decimal": {"N": "-1234567890123456789012345678901234567.8"},
    "binary": {"B": "AP8="},
    "nothing": {"NULL": True},
    "sets": {"L": [{"SS": ["", "b"]}, {"NS": ["1", "2"]}, {"BS": ["AA=="]}]},
    "map": {"M": {"flag": {"BOOL": False}}},
}
# They take several pages of a Scan, and several rounds of the compressor.
ITEMS = [{"id": {"S": f"k{i % 7}"}, "n": {"N": str(i)}, "group": {"S": "g"},
          "noise": {"S": hashlib.shake_128(bytes([i])).hexdigest(10_000)}, **EVERY_TYPE}
         for i in range(200)]
# Neither a key nor a metadata service of the machine is used.
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith("AWS_")} | {
    "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}


def run(*arguments: object) -> Outcome:
    done = subprocess.run([COVEY, *map(str, arguments)], env=ENVIRONMENT, capture_output=True,
                          timeout=COMMAND_SECONDS, check=False)
    return Outcome(done.returncode, done.stdout, done.stderr.decode(errors="replace"))


def in_order(items: Any) -> list[Any]:
    return sorted(items, key=lambda x: int(x["n"]["N"]))


def read_as_import_table(prefix: pathlib.Path) -> list[Any]:
    """As ImportTable with DYNAMODB_JSON and GZIP: each object below the prefix is compressed, and
    each of its lines is an object with only the member Item."""
    records = [json.loads(line) for path in prefix.rglob("*")
               for line in gzip.decompress(path.read_bytes()).split(b"\n")[:-1]]
    assert all(list(x) == ["Item"] for x in records)
    return in_order(x["Item"] for x in records)


class ExportTest(DynamoDBCase):
    cluster: Any
    source: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_dynamodb(1)
        index = {"IndexName": "groups", "Projection": {"ProjectionType": "ALL"},
                 "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"},
                               {"AttributeName": "group", "KeyType": "RANGE"}]}
        definitions = [*KEYS["AttributeDefinitions"],
                       {"AttributeName": "group", "AttributeType": "S"}]
        with contextlib.closing(Connection(port_of(cls.cluster["n1"]))) as link:
            link.call("CreateTable", TableName="Empty", **KEYS)
            cls.source = link.call(
                "CreateTable", TableName="Orders", LocalSecondaryIndexes=[index],
                StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
                **(KEYS | {"AttributeDefinitions": definitions}))["TableDescription"]
            for i in range(0, len(ITEMS), 25):
                writes = [{"PutRequest": {"Item": x}} for x in ITEMS[i:i + 25]]
                link.call("BatchWriteItem", RequestItems={"Orders": writes})

    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.home / "exports" / "out"
        self.link = self.connect(self.cluster["n1"])
        self.endpoint = "--endpoint-url", endpoint_of(self.cluster["n1"])

    def export(self, *source: object, table: str = "Orders") -> Outcome:
        return run("export", "--table", table, self.out, *source)

    def import_into(self, table: str) -> Outcome:
        return run("import", self.out, "--table", table, *self.endpoint)

    def check_export(self, items: list[Any]) -> Any:
        """Returns the summary."""
        (folder,) = self.out.glob("*/*")
        self.assertEqual((folder / "_started").read_bytes(), b"")
        for name in "manifest-summary", "manifest-files":
            digest = hashlib.md5((folder / f"{name}.json").read_bytes()).digest()
            self.assertEqual((folder / f"{name}.md5").read_bytes(), base64.b64encode(digest))
        summary = json.loads((folder / "manifest-summary.json").read_text())
        self.assertEqual(folder, self.out / "AWSDynamoDB" / summary["exportArn"].split("/")[-1])
        self.assertEqual((summary["itemCount"], summary["outputFormat"], summary["exportType"]),
                         (len(items), "DYNAMODB_JSON", "FULL_EXPORT"))
        listing = (self.out / summary["manifestFilesS3Key"]).read_text().splitlines()
        files = {self.out / x["dataFileS3Key"]: x for x in map(json.loads, listing)}
        self.assertEqual(set(files), set((folder / "data").iterdir()))
        for path, entry in files.items():
            content = path.read_bytes()
            self.assertEqual(base64.b64decode(entry["md5Checksum"]), hashlib.md5(content).digest())
            self.assertEqual(entry["itemCount"], gzip.decompress(content).count(b"\n"))
        self.assertEqual(read_as_import_table(folder / "data"), items)

        self.link.call("CreateTable", TableName="Copy", **KEYS)
        self.addCleanup(self.link.call, "DeleteTable", TableName="Copy")
        self.done(self.import_into("Copy"))
        page = self.link.call("Scan", TableName="Copy")
        imported = page["Items"]
        while start := page.get("LastEvaluatedKey"):
            page = self.link.call("Scan", TableName="Copy", ExclusiveStartKey=start)
            imported += page["Items"]
        self.assertEqual(in_order(imported), items)
        return summary

    def back_up(self) -> pathlib.Path:
        self.done(self.cluster.covey("--keyspace", "dynamodb", "backup", self.home / "backups"))
        return self.home / "backups"

    def start_slow_export(self) -> "subprocess.Popen[bytes]":
        command = [COVEY, "export", "--table", "Orders", str(self.out), *self.endpoint,
                   "--max-read-units", "1"]
        process = self.enterContext(
            subprocess.Popen(command, env=ENVIRONMENT, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        wait_until(lambda: any(self.out.rglob("*.gz")), WAIT_SECONDS, "the export begins")
        return process

    def test_both_importers_read_the_export_of_a_scan(self) -> None:
        before = time.time()
        result = json.loads(self.done(self.export(*self.endpoint, "--json")))
        self.assertEqual(result["items"], len(ITEMS))
        summary = self.check_export(ITEMS)
        for name in "Arn", "Id":
            self.assertEqual(summary[f"table{name}"], self.source[f"Table{name}"])
        exported = datetime.datetime.fromisoformat(summary["exportTime"]).timestamp()
        self.assertTrue(before - 2 <= exported <= time.time(), summary)
        self.refused(self.export(*self.endpoint), USAGE, "is not empty")
        self.assertEqual(read_as_import_table(*self.out.glob("*/*/data")), ITEMS)

    def test_both_importers_read_the_export_of_a_backup(self) -> None:
        backups = self.back_up()
        late = {"id": {"S": "late"}, "n": {"N": "0"}}
        self.link.call("PutItem", TableName="Orders", Item=late)
        self.addCleanup(self.link.call, "DeleteItem", TableName="Orders", Key=late)
        self.assertIn(b"Orders: 200 items, as of ", self.done(self.export("--backup", backups)))
        self.assertEqual(self.check_export(ITEMS)["tableId"], self.source["TableId"])

    def test_an_empty_table_has_a_valid_export(self) -> None:
        self.done(self.export(*self.endpoint, table="Empty"))
        self.check_export([])

    def test_a_failed_export_leaves_no_files(self) -> None:
        backups = self.back_up()
        self.refused(self.export("--backup", backups, table="Absent"), USAGE, "has no table")
        self.refused(self.export(*self.endpoint, table="Absent"), REJECTED, "Absent")
        largest = max((x for x in backups.rglob("*") if x.is_file()),
                      key=lambda x: x.stat().st_size)
        content = bytearray(largest.read_bytes())
        content[len(content) // 3] ^= 1
        largest.write_bytes(content)
        self.refused(self.export("--backup", backups), UNAVAILABLE)
        process = self.start_slow_export()
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(WAIT_SECONDS), UNAVAILABLE)
        self.assertEqual(list(self.out.iterdir()), [])

    def test_a_killed_export_cannot_be_imported_and_can_be_repeated(self) -> None:
        process = self.start_slow_export()
        self.refused(self.export(*self.endpoint), UNAVAILABLE, "is writing to")
        process.kill()
        process.wait()
        self.refused(self.import_into("Empty"), USAGE, "no data files")
        self.done(self.export(*self.endpoint))
        self.check_export(ITEMS)

    def test_it_needs_a_directory_and_exactly_one_source(self) -> None:
        for source in (), (*self.endpoint, "--backup", self.home):
            self.assertIn("either --endpoint-url or --backup", self.export(*source).err)
        for arguments in (("--table", "Orders", *self.endpoint), (self.out,),
                          ("--table", "Orders", self.out, *self.endpoint, "--at", "1m"),
                          ("--table", "Orders", self.out, *self.endpoint, "--limit", "1")):
            self.assertEqual(run("export", *arguments).code, USAGE, arguments)
        self.assertFalse(self.out.exists())


if __name__ == "__main__":
    unittest.main()
