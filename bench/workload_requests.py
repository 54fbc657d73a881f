"""The requests that bench/workloads.py counts, and the data that they find."""

import functools
import hashlib
import itertools
import json
import random
from collections.abc import Callable, Iterator
from typing import Any

from client_link import Call, Request
from tests.harness.resp import Command

CONNECTIONS, KEYS, MEMBERS, JOBS = 48, 960, 20_000, 1000
VALUE = "v" * 100
JOB = json.dumps(
    {"class": "Mailer", "queue": "default", "args": ["x" * 60], "retry": True, "jid": "0" * 24})

LIMITER = """
local used = redis.call('INCR', KEYS[1])
if used == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return {used, redis.call('PTTL', KEYS[1])}
"""
# Like the scripts of BullMQ 6 in their sizes, and in the number and kinds of their commands.
ENQUEUE = """
local id = redis.call('INCR', 'q:last')
local kept = redis.call('HGET', 'q:settings', 'events')
redis.call('HSET', 'q:job:' .. id, 'kind', 'mail', 'body', ARGV[1], 'tries', 0,
  'made', ARGV[2], 'after', 0, 'rank', 0)
redis.call('XADD', 'q:log', '*', 'what', 'new', 'job', id, 'kind', 'mail')
redis.call('HMGET', 'q:settings', 'stopped', 'limit')
redis.call('LPUSH', 'q:ready', id)
redis.call('ZADD', 'q:signal', 0, 0)
redis.call('XADD', 'q:log', 'MAXLEN', '~', kept, '*', 'what', 'ready', 'job', id)
return id
--""".ljust(26_000, "-")
FINISH = """
local id = redis.call('RPOPLPUSH', 'q:ready', 'q:busy')
local job = 'q:job:' .. id
redis.call('HMGET', 'q:settings', 'stopped', 'limit', 'rate', 'period')
redis.call('ZRANGEBYSCORE', 'q:later', 0, ARGV[2], 'LIMIT', 0, 1000)
redis.call('SET', job .. ':owner' .. id % 10, ARGV[1], 'PX', 600000)
redis.call('XADD', 'q:log', '*', 'what', 'busy', 'job', id, 'was', 'ready')
redis.call('HSET', job, 'began', ARGV[2])
redis.call('HINCRBY', job, 'starts', 1)
redis.call('ZADD', 'q:signal', 0, 0)
local found = redis.call('HGETALL', job)
id = redis.call('LINDEX', 'q:busy', -1)
job = 'q:job:' .. id
redis.call('SCARD', job .. ':needs')
redis.call('ZCARD', job .. ':failures')
redis.call('GET', job .. ':owner' .. id % 10)
redis.call('DEL', job .. ':owner' .. id % 10)
redis.call('SREM', 'q:stuck', id)
redis.call('HMGET', job, 'parent', 'group', 'twin')
redis.call('LREM', 'q:busy', -1, id)
redis.call('XTRIM', 'q:log', 'MAXLEN', '~', redis.call('HGET', 'q:settings', 'events'))
redis.call('HINCRBY', job, 'tries', 1)
redis.call('ZADD', 'q:done', ARGV[2], id)
redis.call('HSET', job, 'result', 'null', 'ended', ARGV[2])
redis.call('XADD', 'q:log', '*', 'what', 'done', 'job', id, 'result', 'null', 'was', 'busy')
return found
--""".ljust(40_000, "-")


@functools.cache
def sha_of(source: str) -> str:
    return hashlib.sha1(source.encode()).hexdigest()


def scattered(n: int, size: int) -> int:
    return n * 7919 % size


def fields(n: int) -> list[str]:
    return [x for i in range(10) for x in (f"field{i}", f"value{n:015}")]


def item(n: int) -> dict[str, Any]:
    return {"id": {"S": f"item{n % KEYS}"}, "count": {"N": str(n)}, "text": {"S": VALUE}}


def item_key(n: int) -> dict[str, Any]:
    return {"TableName": "Items", "Key": {"id": item(n)["id"]}}


# The argument counts the requests of a workload.
WORKLOADS: dict[str, Callable[[int], Request]] = {
    "SET": lambda n: [("SET", f"key{scattered(n, KEYS)}", VALUE)],
    "GET": lambda n: [("GET", f"key{scattered(n, KEYS)}")],
    "SET-1k": lambda n: [("SET", f"medium{n % CONNECTIONS}", 10 * VALUE)],
    "GET-1k": lambda n: [("GET", f"medium{n % CONNECTIONS}")],
    "SET-10k": lambda n: [("SET", f"large{n % CONNECTIONS}", 100 * VALUE)],
    "GET-10k": lambda n: [("GET", f"large{n % CONNECTIONS}")],
    "SET-EX": lambda n: [("SET", f"page{scattered(n, KEYS)}", VALUE, "EX", 3600 + n)],
    "MGET-10": lambda n: [("MGET", *(f"key{scattered(10 * n + i, KEYS)}" for i in range(10)))],
    "INCR": lambda n: [("INCR", f"count{scattered(n, KEYS)}")],
    "HSET": lambda n: [("HSET", f"user{scattered(n, KEYS)}", f"field{n % 10}", f"value{n:015}")],
    "HGETALL-10": lambda n: [("HGETALL", f"user{scattered(n, KEYS)}")],
    # Of a hash with one field, through which many others have passed.
    "HGETALL-used": lambda n: [("HGETALL", "used")],
    "ZADD": lambda n: [
        ("ZADD", "board", scattered(n, 1_000_003), f"player{scattered(n, MEMBERS)}")],
    "ZRANGE-10": lambda n: [("ZRANGE", "board", 0, 9, "REV", "WITHSCORES")],
    # As Sidekiq enqueues a job.
    "MULTI": lambda n: [
        ("MULTI",), ("SADD", "queues", "default"), ("LPUSH", "queue:default", JOB), ("EXEC",)],
    "SET+PUBLISH": lambda n: [
        ("SET", f"key{scattered(n, KEYS)}", VALUE), ("PUBLISH", "changes", n)],
    "rate-limit": lambda n: [
        ("EVALSHA", sha_of(LIMITER), 1, f"limit{scattered(n, KEYS)}", 3_600_000)],
    "job-add": lambda n: [("EVALSHA", sha_of(ENQUEUE), 1, "q:ready", VALUE, 10**12 + n)],
    "job-finish": lambda n: [
        ("EVALSHA", sha_of(FINISH), 1, "q:ready", f"worker:{n:030}", 10**12 + n)],
    "transfer": lambda n: [
        ("MULTI",), ("DECR", f"{{b}}{n % KEYS}"), ("INCR", f"{{a}}{n % KEYS}"), ("EXEC",)],
    "PutItem": lambda n: Call("PutItem", {"TableName": "Items", "Item": item(n)}),
    "GetItem": lambda n: Call("GetItem", item_key(n) | {"ConsistentRead": True}),
}


def keyspace_of(workload: str) -> str:
    if workload == "transfer":
        return "bank"
    return "dynamodb" if isinstance(WORKLOADS[workload](0), Call) else "default"


def initial_data() -> Iterator[Command]:
    for n in range(KEYS):
        yield "SET", f"key{n}", VALUE
        yield "SET", f"page{n}", VALUE, "EX", 3600
        yield "SET", f"count{n}", 1
        yield "SET", f"limit{n}", 1, "EX", 3600
        yield "HSET", f"user{n}", *fields(n)
    for n in range(CONNECTIONS):
        yield "MSET", f"medium{n}", 10 * VALUE, f"large{n}", 100 * VALUE
    yield "HSET", "q:settings", "events", 10_000
    for n in range(JOBS):
        yield "EVALSHA", sha_of(ENQUEUE), 1, "q:ready", VALUE, n
    for _ in range(10):
        yield "RPOPLPUSH", "q:ready", "q:busy"
    scores = random.Random(1)
    for first in range(0, MEMBERS, 500):
        members = [(scores.randrange(10**6), f"player{n}") for n in range(first, first + 500)]
        yield "ZADD", "board", *itertools.chain(*members)
