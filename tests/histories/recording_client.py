"""A Redis client that records what it does. It never retries and follows no redirects."""

import asyncio
import json
from collections import defaultdict
from collections.abc import Awaitable, Callable
from time import monotonic
from typing import Any

import checkout  # noqa: F401
from history import POLICIES, Command, Error, History, Op, Outcome, outcome_of
from tests.harness.resp import NULLS, AsyncConnection

# Above the server's own 5 s, so that its error is seen.
TIMEOUT_S = 8
BLOCK_MS = 200
# Runs the command line client against one node. Returns its stdout, or an Error.
Covey = Callable[..., Awaitable[str]]


class Entry(str):
    """The value of a stream entry."""

    id: str


def entries_of(reply: list[Any]) -> list[Entry]:
    result = []
    for entry_id, (_, value) in reply:
        result.append(Entry(value))
        result[-1].id = entry_id
    return result


def on_collection(keys: tuple[str, str], command: Command) -> list[tuple[Any, ...]]:
    """The rest of `on_the_wire`. A stream's group is created before each use."""
    key = keys[0]
    group = "XGROUP", "CREATE", key, "group", 0, "MKSTREAM"
    match command:
        case ("BLPOP",):
            return [("BLPOP", *keys, BLOCK_MS / 1000)]
        case ("BLMOVE",):
            return [("BLMOVE", *keys, "LEFT", "RIGHT", BLOCK_MS / 1000)]
        case ("LISTS",):
            return [("MULTI",), *(("LRANGE", x, 0, -1) for x in keys), ("EXEC",)]
        case ("BZPOPMIN",):
            return [("BZPOPMIN", key, BLOCK_MS / 1000)]
        case ("ZRANGE",):
            return [("ZRANGE", key, 0, -1, "WITHSCORES")]
        case ("XADD", value):
            return [("XADD", key, "*", "value", value)]
        case ("XREADGROUP",):
            options = "COUNT", 1, "BLOCK", BLOCK_MS, "STREAMS", key, ">"
            return [group, ("XREADGROUP", "GROUP", "group", "reader", *options)]
        case ("XACK", _, entry_id):
            return [("XACK", key, "group", entry_id)]
        case ("STREAM",):
            claim = "XAUTOCLAIM", key, "group", "auditor", 0, 0
            return [("MULTI",), group, ("XRANGE", key, "-", "+"), claim, ("EXEC",)]
    return [(command[0], key, *command[1:])]


def in_model_terms(name: str, reply: Any) -> Any:
    """Leaves out the names of keys and the IDs of entries."""
    if reply is None or isinstance(reply, Error):
        return reply
    match name:
        case "TXN":
            return reply[0]
        case "SMEMBERS":
            return sorted(reply)
        case "KEYS":
            return [any(x.startswith(digit) for x in reply) for digit in "01"]
        case "BLPOP" | "BZPOPMIN":
            return reply[1]
        case "XADD":
            return "OK"
        case "XREADGROUP":
            return entries_of(reply[0][1])[0]
        case "STREAM":
            return [entries_of(reply[1]), entries_of(reply[2][1])]
    return reply


def on_the_wire(keys: tuple[str, str], command: Command) -> list[tuple[Any, ...]]:
    """The Redis commands, with their keys, that a command of a history stands for."""
    match command:
        case ("TXN", _, queued):
            return [("MULTI",), *on_the_wire(keys, queued), ("EXEC",)]
        case ("TRANSFER", payer, amount, seen):
            debit = ("DECRBY", keys[payer], amount)
            if seen:  # only WATCH makes this safe
                debit = ("SET", keys[payer], int(seen[payer] or 0) - amount)
            return [("MULTI",), debit, ("INCRBY", keys[1 - payer], amount), ("EXEC",)]
        case ("MGET",):
            return [("MGET", *keys)]
        case ("MSET", value):
            return [("MSET", keys[0], value, keys[1], value)]
        case ("CLAIM", key, value, _):
            return [("MULTI",), ("SET", keys[key], value), ("EXEC",)]
        case ("CLEAR",):
            return [("DEL", *keys)]
        case ("KEYS", _):  # without a prefix, it reads every partition
            return [("KEYS", "?" + keys[0][1:])]
        case ("RENAME", source):
            return [("RENAME", keys[source], keys[1 - source])]
        case ("WATCH", *watched):
            return [("WATCH", *(keys[i] for i in watched))]
        case ("UNWATCH",):
            return [command]
    return on_collection(keys, command)


def typed(reply: Any) -> Any:
    """In terms of text, numbers, lists, None and Error."""
    if isinstance(reply, list):
        return [typed(x) for x in reply]
    if isinstance(reply, bytes):
        return reply.decode()
    return None if reply in NULLS else {"+": str, "-": Error, ":": int}[reply[0]](reply[1:])


class Connection(AsyncConnection):
    async def call(self, *commands: tuple[Any, ...]) -> Any:
        """Sends the commands in one write and returns the last reply."""
        return typed((await self.run_pipeline(commands))[-1])

    async def execute(self, keys: tuple[str, str], command: Command) -> Any:
        return in_model_terms(command[0], await self.call(*on_the_wire(keys, command)))


class Endpoint:
    """The Redis port of a node, with a pool of idle connections for each policy."""

    def __init__(self, name: str, host: str, port: int, covey: Covey) -> None:
        self.name, self.host, self.port, self.covey = name, host, port, covey
        self.idle: dict[str, list[Connection]] = defaultdict(list)

    async def connect(self, policy: str) -> Connection:
        while self.idle[policy]:
            connection = self.idle[policy].pop()
            if not connection.reader.at_eof() and not connection.writer.is_closing():
                return connection
            connection.writer.close()
        connection = Connection(*await asyncio.open_connection(self.host, self.port))
        if (reply := await connection.call(("SELECT", POLICIES.index(policy)))) != "OK":
            connection.writer.close()
            raise ConnectionError(reply)
        return connection

    async def read_range(self, history: History, first: int) -> Any:
        """Redis has no command for this. The keys of other histories lie between the two."""
        low, high = history.keys
        options = ["--from", low, "--to", high + "!"] + ["--reverse"] * first
        lines = await self.covey("--keyspace", history.policy, "export", *options)
        if isinstance(lines, Error):
            return lines
        records = [json.loads(x) for x in lines.splitlines()]
        keys = [x["key"] for x in records]
        if keys != sorted(set(keys), reverse=bool(first)):
            raise AssertionError(f"export {options} is out of order: {keys}")
        values = {x["key"]: x["value"] for x in records}
        return [values.get(low), values.get(high)]

    def close(self) -> None:
        for pool in self.idle.values():
            while pool:
                pool.pop().writer.close()


class Client:
    """Sends one command at a time to one node."""

    def __init__(self, endpoint: Endpoint, history: History) -> None:
        self.endpoint, self.history = endpoint, history
        self.connection: Connection | None = None
        self.last_seen = "nothing"
        self.failed = False

    def unique(self) -> str:
        """A number that increments of another such number never reach."""
        return f"{next(self.history.serial)}000"

    def release(self) -> None:
        if self.connection:
            self.endpoint.idle[self.history.policy].append(self.connection)
        self.connection = None

    async def do(self, *command: Any) -> Op:
        op = await self.send(command)
        self.history.ops.append(op)
        return op

    async def send(self, command: Command) -> Op:
        """Like `do`, without adding to the history."""
        op = Op(self.endpoint.name, command, monotonic(), outcome=Outcome.UNSENT)
        try:
            async with asyncio.timeout(TIMEOUT_S):
                if not self.connection:
                    self.connection = await self.endpoint.connect(self.history.policy)
                op.outcome = Outcome.UNKNOWN
                if command[0] == "RANGE":
                    op.reply = await self.endpoint.read_range(self.history, command[1])
                else:
                    op.reply = await self.connection.execute(self.history.keys, command)
            op.outcome = outcome_of(op.reply)
        except (OSError, EOFError) as error:
            op.reply = Error(type(error).__name__)
            if self.connection:
                self.connection.writer.close()
            self.connection = None
        op.end = monotonic()
        self.failed = not op.done
        return op

    async def insist(self, *command: Any) -> Op:
        """Repeats a command until it succeeds, for a minute at most."""
        deadline = monotonic() + 60
        while not (op := await self.send(command)).done:
            if monotonic() > deadline:
                raise AssertionError(f"{self.history.key} stays unavailable: {op}")
            await asyncio.sleep(0.2)
        self.release()
        return op
