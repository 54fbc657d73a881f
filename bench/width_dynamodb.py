"""The cases of bench/width.py for the DynamoDB port."""

import contextlib
import itertools
import json
import re
import socket
import time
from collections.abc import Iterator
from typing import Any

from width_cases import Case
from width_meter import DEPTH, Batch, ErrorReply, Row, Server, measure, numbered, receive

Json = dict[str, Any]

# In a batch or a transaction.
ITEMS = 25
# The number of items in a table, by their size in bytes.
TABLE_ITEMS = {1000: 2000, 10**5: 40}
HEAD = (
    "POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: DynamoDB_20120810.{action}\r\n"
    "X-Amz-Date: 20270101T000000Z\r\nContent-Type: application/x-amz-json-1.0\r\n"
    "Authorization: AWS4-HMAC-SHA256 SignedHeaders=host, Signature=0, "
    "Credential=x/20270101/us-east-1/dynamodb/aws4_request\r\nContent-Length: {length}\r\n\r\n"
)
REPLY_HEAD = re.compile(rb"(?is)content-length: (\d+).*?\r\n\r\n")


def read_reply(link: socket.socket) -> bytes:
    reply = b""
    while not (head := REPLY_HEAD.search(reply)) or len(reply) < head.end() + int(head[1]):
        reply += receive(link)
    return reply


def post(links: list[socket.socket], request: str, bodies: list[Json]) -> int:
    """Sends each body on a connection of its own, and returns their size."""
    texts = [json.dumps(x) for x in bodies]
    for link, text in zip(links, texts):
        link.sendall((HEAD.format(action=request.split()[0], length=len(text)) + text).encode())
    must_fail = request.endswith("that fails")
    for reply in [read_reply(x) for x in links[:len(texts)]]:
        if not (b"ConditionalCheckFailed" in reply if must_fail else reply[9:12] == b"200"):
            raise ErrorReply(f"{request}: {reply[-300:]!r}")
    return sum(map(len, texts))


def table_definition(indexes: int) -> Json:
    def schema(name: str) -> list[Json]:
        return [{"AttributeName": name, "KeyType": "HASH"},
                {"AttributeName": "s", "KeyType": "RANGE"}]

    indexed = "abc"[:indexes]
    strings = [{"AttributeName": x, "AttributeType": "S"} for x in "ps" + indexed]
    definition: Json = {"AttributeDefinitions": strings, "KeySchema": schema("p"),
                        "BillingMode": "PAY_PER_REQUEST"}
    if indexed:
        definition["GlobalSecondaryIndexes"] = [
            {"IndexName": x * 3, "KeySchema": schema(x), "Projection": {"ProjectionType": "ALL"}}
            for x in indexed
        ]
    return definition


def body(request: str, indexes: int, n: int, i: int) -> Json:
    """Of operation number `i`, on the table with these indexes and with items of `n` bytes."""
    name = f"T{indexes}-{n}"
    table = {"TableName": name}
    numbers = (j % TABLE_ITEMS[n] for j in range(i * ITEMS, (i + 1) * ITEMS))
    keys = [{"p": {"S": f"p{j // 100}"}, "s": {"S": f"s{j}"}} for j in numbers]
    # Requests for one item use the first key. This makes them reach all items of the table.
    keys.insert(0, keys.pop(i // 80 % ITEMS))
    attributes = {x: {"S": f"{x}{i % 7}"} for x in "abc"}
    attributes |= {f"f{j}": {"S": "v" * 90} for j in range(n // 100 - 1)}
    items = [x | attributes for x in keys[:1 if request == "PutItem" else ITEMS]]

    key = {"Key": keys[0]}
    value = {"ExpressionAttributeValues": {":x": attributes["a"]}}
    update = key | {"UpdateExpression": "SET a = :x"} | value
    holds = {"ConditionExpression": "attribute_exists(p)"}
    fails = {"ConditionExpression": "attribute_not_exists(p)"}
    query: Json = {"Limit": 100}
    if indexes:
        query |= {"IndexName": "aaa", "KeyConditionExpression": "a = :x"} | value
    else:
        query |= {"KeyConditionExpression": "p = :x",
                  "ExpressionAttributeValues": {":x": keys[0]["p"]}}
    bodies: dict[str, Json] = {
        "CreateTable": table_definition(indexes),
        "PutItem": {"Item": items[0]},
        "PutItem that fails": {"Item": keys[0]} | fails,
        "GetItem": key,
        "GetItem of one attribute": key | {"ProjectionExpression": "a"},
        "UpdateItem": update | holds,
        "UpdateItem that fails": update | fails,
        "DeleteItem that fails": key | fails,
        "Query": query,
        "Query that counts": query | {"Select": "COUNT"},
        "Scan": {"FilterExpression": "b = :x", "Limit": 500} | value,
        "BatchGetItem": {"RequestItems": {name: {"Keys": keys}}},
        "BatchWriteItem": {"RequestItems": {name: [{"PutRequest": {"Item": x}} for x in items]}},
        "TransactGetItems": {"TransactItems": [{"Get": {"Key": x} | table} for x in keys]},
        "TransactWriteItems": {"TransactItems": [{"Put": {"Item": x} | table} for x in items]},
        "TransactWriteItems of ConditionChecks": {
            "TransactItems": [{"ConditionCheck": {"Key": x} | holds | table} for x in keys]},
    }
    return bodies[request] | ({} if request.startswith(("Batch", "Transact")) else table)


def connect(stack: contextlib.ExitStack, server: Server) -> list[socket.socket]:
    return [stack.enter_context(server.connect()) for _ in range(DEPTH)]


def batches(links: list[socket.socket], request: str, indexes: int, n: int) -> Batch:
    return lambda numbers: post(links, request, [body(request, indexes, n, i) for i in numbers])


def fill(links: list[socket.socket]) -> None:
    for indexes, (n, count) in itertools.product((0, 3), TABLE_ITEMS.items()):
        batches(links, "CreateTable", indexes, n)(range(1))
        time.sleep(1)
        for i in range(-(-count // ITEMS)):
            batches(links, "BatchWriteItem", indexes, n)(range(i, i + 1))


def dynalite_micros(peer: Server, case: Case, first: int, count: int) -> float:
    """The better of two runs, since the first can include just-in-time compilation."""
    # dynalite closes connections that were idle while covey was measured.
    with contextlib.ExitStack() as stack:
        batch = batches(connect(stack, peer), *request_and_indexes(case), case.n)
        runs = [measure(peer, batch, first + x * count, count) for x in range(2)]
    return min(x.micros for x in runs)


def request_and_indexes(case: Case) -> tuple[str, int]:
    request, indexes = case.text.split(", ")
    return request, int(indexes.split()[0])


def run(servers: list[Server], cases: list[Case]) -> Iterator[Row]:
    node, peer = servers
    with contextlib.ExitStack() as stack:
        links = connect(stack, node)
        fill(links)
        fill([stack.enter_context(peer.connect())])
        node.learn_idle_cost()
        get, put = (measure(node, batches(links, x, 0, 1000), 0) for x in ("GetItem", "PutItem"))
        for first, case in numbered(cases):
            request, indexes = request_and_indexes(case)
            unit = (put if re.search("Put|Write|Update|Delete", request) else get).micros
            try:
                ours = measure(node, batches(links, request, indexes, case.n), first)
                if request.startswith("Transact"):
                    theirs = ITEMS * unit * (1 + indexes)
                else:
                    theirs = dynalite_micros(peer, case, first, ours.operations)
                yield Row(case, ours.micros, theirs, f"{ours}  own {ours.micros / unit:.1f}")
            except ErrorReply as error:
                yield Row.failed(case, error)
