"""A DynamoDB endpoint that does what AWS's documentation allows and covey never does.

It throttles, leaves items unprocessed, returns short and empty pages, expires iterators, lists
shards in pages and children before parents, and sends chunked replies. Shards roll over and split.
"""

import dataclasses
import hashlib
import http.client
import http.server
import itertools
import json
import random
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable
from typing import Any

HASHES = 1 << 32
READS = {"BatchGetItem", "DescribeStream", "DescribeTable", "DescribeTimeToLive", "GetRecords",
         "GetShardIterator", "ListTagsOfResource", "Scan"}
THROTTLES = {
    "BatchGetItem": "RequestLimitExceeded",
    "BatchWriteItem": "ProvisionedThroughputExceededException",
    "DescribeStream": "InternalServerError",
    "GetRecords": "LimitExceededException",
    "Scan": "ProvisionedThroughputExceededException",
}
EXPIRY = {"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"}


class ApiError(Exception):
    pass


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Endpoint"

    def log_message(self, *_: Any) -> None:
        pass

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["Content-Length"]))
        operation = self.headers["X-Amz-Target"].split(".")[1]
        self.server.calls.add(operation)
        self.server.last_headers = self.headers
        status, reply = self.server.serve(operation, text, self.headers)
        self.server.before_reply(operation)
        half = len(reply) // 2
        chunks = b"".join(b"%x\r\n%s\r\n" % (len(x), x) for x in (reply[:half], reply[half:], b""))
        self.send_response(status)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.wfile.write(chunks)


class Endpoint(http.server.ThreadingHTTPServer):
    """`before_reply` is called with each operation after it has taken effect."""

    daemon_threads = True
    request_queue_size = 256

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.calls: set[str] = set()
        self.last_headers: Any = None
        self.before_reply: Callable[[str], None] = lambda operation: None
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def serve(self, operation: str, text: bytes, headers: Any) -> tuple[int, bytes]:
        """Returns the status and the body of the reply."""
        raise NotImplementedError

    def handle_error(self, *_: Any) -> None:
        """Clients are killed in the middle of requests."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Relay(Endpoint):
    """Forwards to another endpoint, and drops the connection if that does."""

    def __init__(self, url: str) -> None:
        self.to = urllib.parse.urlsplit(url).netloc
        super().__init__()

    def serve(self, operation: str, text: bytes, headers: Any) -> tuple[int, bytes]:
        link = http.client.HTTPConnection(self.to, timeout=60)
        try:
            link.request("POST", "/", text, dict(headers))
            response = link.getresponse()
            return response.status, response.read()
        finally:
            link.close()


def hash_of(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:4], "big")


@dataclasses.dataclass
class Shard:
    id: str
    hashes: range
    parent: str | None = None
    records: list = dataclasses.field(default_factory=list)
    # The number of leading records that are gone.
    trimmed: int = 0
    is_closed: bool = False


class Table:
    def __init__(self, request: Any) -> None:
        self.name = request["TableName"]
        self.keys = [x["AttributeName"] for x in request["KeySchema"]]
        self.tags = request.pop("Tags", [])
        self.ttl = None
        self.items: dict[str, Any] = {}
        self.shards: list[Shard] = []
        self.numbers = itertools.count(10**20)
        self.arn = f"arn:aws:dynamodb:us-east-1:123456789012:table/{self.name}"
        units = {"ReadCapacityUnits": 0, "WriteCapacityUnits": 0, "NumberOfDecreasesToday": 0}
        self.description = request | {
            "TableArn": self.arn, "TableId": str(uuid.uuid4()), "TableStatus": "ACTIVE",
            "CreationDateTime": time.time(),
            "ProvisionedThroughput": units | request.get("ProvisionedThroughput", {})}
        for index in request.get("GlobalSecondaryIndexes", []):
            index["ProvisionedThroughput"] = units | index.get("ProvisionedThroughput", {})
            index |= {"IndexStatus": "ACTIVE", "ItemCount": 0}
        if "StreamSpecification" in request:
            self.set_stream(request["StreamSpecification"])

    def set_stream(self, specification: Any) -> None:
        self.description["StreamSpecification"] = specification
        for shard in self.shards:
            shard.is_closed = True
        if specification["StreamEnabled"]:
            self.stream_created = time.time()
            self.description["LatestStreamArn"] = f"{self.arn}/stream/{self.stream_created}"
            self.shards = [self.new_shard(range(x, x + HASHES // 2)) for x in (0, HASHES // 2)]

    def new_shard(self, hashes: range, parent: str | None = None) -> Shard:
        return Shard(f"shardId-{uuid.uuid4()}", hashes, parent)

    def roll_over(self, shard: Shard, splits: bool) -> None:
        shard.is_closed = True
        half = len(shard.hashes) // 2
        parts = [shard.hashes[:half], shard.hashes[half:]] if splits else [shard.hashes]
        self.shards += [self.new_shard(x, shard.id) for x in parts]

    def open_shards(self) -> list[Shard]:
        return [x for x in self.shards if not x.is_closed]

    def key_of(self, item: Any) -> str:
        return json.dumps({x: item[x] for x in self.keys}, sort_keys=True)

    def write(self, item: Any, is_delete: bool = False, age_s: int = 0, **more: Any) -> None:
        key = self.key_of(item)
        old = self.items.pop(key, None)
        change = {"Keys": json.loads(key), "SequenceNumber": str(next(self.numbers)),
                  "ApproximateCreationDateTime": int(time.time() - age_s)}
        if not is_delete:
            self.items[key] = change["NewImage"] = item
        elif not old:
            return
        event = "REMOVE" if is_delete else "MODIFY" if old else "INSERT"
        for shard in self.open_shards():
            if hash_of(json.dumps(item[self.keys[0]])) in shard.hashes:
                shard.records.append({"eventName": event, "dynamodb": change, **more})


class MockDynamoDB(Endpoint):
    """Hold `lock` to use `tables`."""

    def __init__(self, seed: int = 1) -> None:
        self.random = random.Random(seed)
        self.lock = threading.RLock()
        self.tables: dict[str, Table] = {}
        self.throttled_share = 0.1
        # Before each page of records, up to this many are empty.
        self.empty_pages = 5
        # An open shard rolls over when it has this many records.
        self.shard_records = 150
        super().__init__()

    def serve(self, operation: str, text: bytes, headers: Any) -> tuple[int, bytes]:
        try:
            is_streams = operation in ("DescribeStream", "GetShardIterator", "GetRecords")
            if is_streams != headers["X-Amz-Target"].startswith("DynamoDBStreams_"):
                raise ApiError("UnknownOperationException")
            if operation in THROTTLES and self.random.random() < self.throttled_share:
                raise ApiError(THROTTLES[operation])
            return 200, json.dumps(self.call(operation, **json.loads(text))).encode()
        except ApiError as error:
            body = {"__type": f"com.amazonaws.dynamodb.v20120810#{error}", "message": "mock"}
            return 500 if str(error) == "InternalServerError" else 400, json.dumps(body).encode()

    def call(self, operation: str, **request: Any) -> Any:
        with self.lock:
            return json.loads(json.dumps(getattr(self, operation)(**request)))

    def table(self, name_or_arn: str) -> Table:
        name = name_or_arn.split("/")[1] if "/" in name_or_arn else name_or_arn
        if name not in self.tables:
            raise ApiError("ResourceNotFoundException")
        return self.tables[name]

    def CreateTable(self, **request: Any) -> Any:
        if request["TableName"] in self.tables:
            raise ApiError("ResourceInUseException")
        self.tables[request["TableName"]] = Table(json.loads(json.dumps(request)))
        return {"TableDescription": self.DescribeTable(request["TableName"])["Table"]}

    def DeleteTable(self, TableName: str) -> Any:
        return {"TableDescription": self.tables.pop(TableName).description}

    def DescribeTable(self, TableName: str) -> Any:
        return {"Table": self.table(TableName).description}

    def UpdateTable(self, TableName: str, StreamSpecification: Any) -> Any:
        table = self.table(TableName)
        if StreamSpecification["StreamEnabled"] and table.open_shards():
            raise ApiError("ValidationException")
        table.set_stream(StreamSpecification)
        return {"TableDescription": table.description}

    def ListTagsOfResource(self, ResourceArn: str, NextToken: str = "0") -> Any:
        tags, at = self.table(ResourceArn).tags, int(NextToken)
        return {"Tags": tags[at:at + 1]} | ({"NextToken": str(at + 1)} if tags[at + 1:] else {})

    def UpdateTimeToLive(self, TableName: str, TimeToLiveSpecification: Any) -> Any:
        if self.table(TableName).ttl:
            raise ApiError("ValidationException")
        self.table(TableName).ttl = TimeToLiveSpecification["AttributeName"]
        return {}

    def DescribeTimeToLive(self, TableName: str) -> Any:
        ttl = self.table(TableName).ttl
        state = {"TimeToLiveStatus": "ENABLED", "AttributeName": ttl}
        return {"TimeToLiveDescription": state if ttl else {"TimeToLiveStatus": "DISABLED"}}

    def PutItem(self, TableName: str, Item: Any, is_delete: bool = False) -> Any:
        table = self.table(TableName)
        table.write(Item, is_delete)
        for shard in table.open_shards():
            if len(shard.records) >= self.shard_records:
                table.roll_over(shard, len(table.open_shards()) < 5 and self.random.random() < 0.5)
        return {}

    def DeleteItem(self, TableName: str, Key: Any) -> Any:
        return self.PutItem(TableName, Key, is_delete=True)

    def split(self, requests: Any) -> Any:
        """Returns those that are processed, at least one, and the others."""
        self.random.shuffle(requests)
        is_short = self.random.random() < 3 * self.throttled_share
        count = self.random.randint(1, len(requests)) if is_short else len(requests)
        return requests[:count], requests[count:]

    def BatchWriteItem(self, RequestItems: Any) -> Any:
        ((name, writes),) = RequestItems.items()

        def item_of(x: Any) -> Any:
            return x["PutRequest"]["Item"] if "PutRequest" in x else x["DeleteRequest"]["Key"]

        if not len({self.table(name).key_of(item_of(x)) for x in writes}) == len(writes) <= 25:
            raise ApiError("ValidationException")
        done, left = self.split(writes)
        for write in done:
            self.PutItem(name, item_of(write), "DeleteRequest" in write)
        return {"UnprocessedItems": {name: left} if left else {}}

    def BatchGetItem(self, RequestItems: Any) -> Any:
        ((name, read),) = RequestItems.items()
        table = self.table(name)
        if len(read["Keys"]) > 100 or not read["ConsistentRead"]:
            raise ApiError("ValidationException")
        done, left = self.split(read["Keys"])
        found = [table.items[x] for x in map(table.key_of, done) if x in table.items]
        return {"Responses": {name: found},
                "UnprocessedKeys": {name: read | {"Keys": left}} if left else {}}

    def Scan(self, TableName: str, Limit: int = 0, Segment: int = 0, TotalSegments: int = 1,
             ExclusiveStartKey: Any = None, **_: Any) -> Any:
        table = self.table(TableName)
        after = table.key_of(ExclusiveStartKey) if ExclusiveStartKey else ""
        if after and Limit and self.random.random() < 0.1:
            return {"Items": [], "LastEvaluatedKey": ExclusiveStartKey}
        keys = sorted(x for x in table.items if x > after and hash_of(x) % TotalSegments == Segment)
        page = keys[:min(Limit, self.random.randint(1, 100))] if Limit else keys
        result = {"Items": [table.items[x] for x in page],
                  "ConsumedCapacity": {"CapacityUnits": len(page)}}
        return result | ({"LastEvaluatedKey": json.loads(page[-1])} if page and Limit else {})

    def DescribeStream(self, StreamArn: str, ExclusiveStartShardId: str = "", **_: Any) -> Any:
        table = self.table(StreamArn)
        rest = sorted((x for x in table.shards if x.id > ExclusiveStartShardId), key=lambda x: x.id)

        def describe(shard: Shard) -> Any:
            end = {"EndingSequenceNumber": "9" * 21} if shard.is_closed else {}
            return {"ShardId": shard.id,
                    "SequenceNumberRange": {"StartingSequenceNumber": "1" + "0" * 20} | end,
                    **({"ParentShardId": shard.parent} if shard.parent else {})}

        size = max(3, len(table.shards) // 3)
        return {"StreamDescription": {
            "StreamStatus": "ENABLED" if table.open_shards() else "DISABLED",
            "CreationRequestDateTime": table.stream_created,
            "Shards": [describe(x) for x in rest[:size]],
            **({"LastEvaluatedShardId": rest[size - 1].id} if rest[size:] else {})}}

    def shard(self, arn: str, shard_id: str) -> Shard:
        for shard in self.table(arn).shards:
            if shard.id == shard_id:
                return shard
        raise ApiError("ResourceNotFoundException")

    def iterator(self, arn: str, shard: Shard, position: int) -> str:
        return json.dumps([arn, shard.id, position, self.random.randint(0, self.empty_pages)])

    def GetShardIterator(self, StreamArn: str, ShardId: str, ShardIteratorType: str,
                         SequenceNumber: str = "", **_: Any) -> Any:
        shard = self.shard(StreamArn, ShardId)
        if ShardIteratorType == "TRIM_HORIZON":
            position = shard.trimmed
        elif ShardIteratorType == "AFTER_SEQUENCE_NUMBER":
            numbers = [x["dynamodb"]["SequenceNumber"] for x in shard.records]
            position = numbers.index(SequenceNumber) + 1
        else:
            raise ApiError("ValidationException")
        return {"ShardIterator": self.iterator(StreamArn, shard, position)}

    def GetRecords(self, ShardIterator: str, Limit: int = 1000) -> Any:
        arn, shard_id, position, empty_pages = json.loads(ShardIterator)
        shard = self.shard(arn, shard_id)
        if position < shard.trimmed:
            raise ApiError("TrimmedDataAccessException")
        if self.random.random() < self.throttled_share / 10:
            raise ApiError("ExpiredIteratorException")
        if empty_pages:
            return {"Records": [],
                    "NextShardIterator": json.dumps([arn, shard_id, position, empty_pages - 1])}
        records = shard.records[position:position + min(Limit, self.random.randint(1, 100))]
        position += len(records)
        if shard.is_closed and position == len(shard.records):
            return {"Records": records}
        return {"Records": records, "NextShardIterator": self.iterator(arn, shard, position)}
