"""Workloads: each function is one turn of one client."""

import asyncio
import random
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from history import SPANNING, Command, Op, Outcome
from recording_client import Client

LOCK_TTL_MS = 3000
# Nodes round expiries, and correct their clocks by measured offsets.
EXPIRY_SLACK_MS = 50


def choose(weights: dict[Command, int]) -> Command:
    return random.choices(list(weights), list(weights.values()))[0]


async def register(client: Client, *set_options: str) -> None:
    new = client.unique()
    write, swap = ("SET", new, *set_options), ("SET", new, "IFEQ", client.last_seen)
    op = await client.do(*choose({("GET",): 3, write: 3, swap: 3, ("DEL",): 1}))
    if op.done and isinstance(op.reply, str):
        client.last_seen = new if op.reply == "OK" else op.reply


async def cas(client: Client) -> None:
    """The register without a plain SET: every write is a read-modify-write."""
    await register(client, "NX")


async def counter(client: Client) -> None:
    await client.do(*choose({("INCR",): 4, ("GET",): 1}))


async def counter_mixed(client: Client) -> None:
    write, expire = ("SET", client.unique()), ("EXPIRE", 86400)
    await client.do(*choose({("INCR",): 5, ("GET",): 2, write: 2, ("DEL",): 1, expire: 1}))


async def append(client: Client) -> None:
    await client.do(*choose({("APPEND", client.unique() + ","): 4, ("GET",): 1}))


async def lock(client: Client) -> None:
    token = client.unique()
    op = await client.do("SET", token, "NX", "PX", LOCK_TTL_MS)
    if op.reply is not None and op.outcome is not Outcome.UNSENT:
        # Expiry is a release that may happen at any time once the TTL has passed.
        earliest = op.start + (LOCK_TTL_MS - EXPIRY_SLACK_MS) / 1000
        client.history.extra_ops.append(Op("ttl", ("DELIFEQ", token), earliest))
    if op.wrote:
        await asyncio.sleep(random.choice([0, 0.01, 0.5]))
        await client.do("DELIFEQ", token)


async def queue(client: Client) -> None:
    await client.do(*choose({("SADD", client.unique()): 1, ("SPOP",): 1}))


async def watch_and_read(client: Client, keys: list[int], read: str) -> Op | None:
    """Returns the read, or None after a failure."""
    if (await client.do("WATCH", *keys)).done and (op := await client.do(read)).done:
        return op
    if client.connection:
        await client.send(("UNWATCH",))
        client.failed = True
    return None


async def watch(client: Client) -> None:
    """An optimistic increment."""
    if read := await watch_and_read(client, [0], "GET"):
        await client.do("TXN", read.reply, ("SET", str(int(read.reply or 0) + 1)))


async def bank(client: Client) -> None:
    """Transfers between two accounts, whose sum stays 0."""
    transfer: Command = "TRANSFER", random.randrange(2), random.randint(1, 99), {}
    await client.do(*random.choice([("MGET",), transfer]))


async def bank_watch(client: Client) -> None:
    """Optimistic transfers, which watch the payer or both accounts."""
    payer = random.randrange(2)
    watched = [payer, 1 - payer][: random.choice([0, 1, 1, 2])]
    if not watched:
        await client.do("MGET")
    elif read := await watch_and_read(client, watched, "MGET"):
        seen = {key: read.reply[key] for key in watched}
        await client.do("TRANSFER", payer, random.randint(1, 99), seen)


async def mset(client: Client) -> None:
    await client.do(*choose({("MGET",): 1, ("MSET", client.unique()): 1}))


async def write_skew(client: Client) -> None:
    """Each transaction reads both keys and writes one. Plain commands meet its locks."""
    if random.random() < 0.3:
        await client.do(*random.choice([("GET",), ("SET", client.unique())]))
    elif read := await watch_and_read(client, [0, 1], "MGET"):
        await client.do("CLAIM", random.randrange(2), client.unique(), read.reply)


async def ranges(client: Client) -> None:
    """Both keys are created and deleted together, so scans also meet locks of absent keys."""
    write: Command = "MSET", client.unique()
    weights = {write: 4, ("CLEAR",): 3, ("KEYS", 0): 4, ("RANGE", 0): 1, ("RANGE", 1): 1}
    await client.do(*choose(weights))


async def rename(client: Client) -> None:
    """One value moves between two names."""
    if next(client.history.serial) == 1:
        await client.do("SET", "job", "NX")
    await client.do(*choose({("RENAME", 0): 2, ("RENAME", 1): 2, ("MGET",): 1}))


async def blocking_list(client: Client) -> None:
    push: Command = "RPUSH", client.unique()
    await client.do(*choose({push: 4, ("BLPOP",): 3, ("BLMOVE",): 2, ("LISTS",): 1}))


async def sorted_set(client: Client) -> None:
    member = random.choice("abc")
    add, raise_score = ("ZADD", random.randrange(5), member), ("ZINCRBY", 2, member)
    weights = {add: 3, raise_score: 2, ("BZPOPMIN",): 2, ("ZRANK", member): 1, ("ZRANGE",): 1}
    await client.do(*choose(weights))


async def consumer_group(client: Client) -> None:
    """Some entries stay pending."""
    add: Command = "XADD", client.unique()
    op = await client.do(*choose({add: 3, ("XREADGROUP",): 3, ("STREAM",): 1}))
    if op.wrote and op.command == ("XREADGROUP",) and random.random() < 0.7:
        await client.do("XACK", op.reply, op.reply.id)


@dataclass(frozen=True)
class Workload:
    turn: Callable[[Client], Awaitable[None]]
    final_read: str = "GET"
    has_plain_set: bool = False
    needs_linearizable: bool = False
    # It also runs in the SPANNING keyspaces.
    spans: bool = False
    needs_order: bool = False
    has_short_ttl: bool = False

    def is_guaranteed(self, policy: str, fault: str) -> bool:
        """Whether covey promises that its histories are linearizable."""
        if self.needs_order:
            return policy == "ordered"
        if policy in SPANNING:
            return self.spans
        if policy == "linearizable":
            return not (self.has_short_ttl and fault == "skew")
        if self.needs_linearizable or fault == "skew":
            return False
        return not self.has_plain_set or fault == "none"


WORKLOADS = {
    "cas": Workload(cas),
    "counter": Workload(counter, spans=True),
    "append": Workload(append),
    "lock": Workload(lock, has_short_ttl=True),
    "queue": Workload(queue, final_read="SMEMBERS"),
    "watch": Workload(watch),
    "register": Workload(register, has_plain_set=True),
    "counter-mixed": Workload(counter_mixed, has_plain_set=True),
    "bank": Workload(bank, final_read="MGET", needs_linearizable=True, spans=True),
    "bank-watch": Workload(bank_watch, final_read="MGET", needs_linearizable=True, spans=True),
    "mset": Workload(mset, final_read="MGET", needs_linearizable=True, spans=True),
    "write-skew": Workload(write_skew, final_read="MGET", needs_linearizable=True, spans=True),
    "ranges": Workload(ranges, final_read="MGET", needs_order=True),
    "rename": Workload(rename, final_read="MGET", needs_linearizable=True),
    "blocking-list": Workload(blocking_list, final_read="LISTS", needs_linearizable=True),
    "sorted-set": Workload(sorted_set, final_read="ZRANGE", needs_linearizable=True),
    "consumer-group": Workload(consumer_group, final_read="STREAM", needs_linearizable=True),
}
