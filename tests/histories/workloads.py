"""Workloads: each function is one turn of one client."""

import asyncio
import random
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from history import Command, Op, Outcome
from resp_client import Client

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


async def watch(client: Client) -> None:
    """An optimistic increment."""
    if (await client.do("WATCH")).done and (read := await client.do("GET")).done:
        await client.do("TXN", read.reply, ("SET", str(int(read.reply or 0) + 1)))
    elif client.connection:
        await client.send(("UNWATCH",))
        client.failed = True


@dataclass(frozen=True)
class Workload:
    turn: Callable[[Client], Awaitable[None]]
    final_read: str = "GET"
    # A plain SET is linearizable only while nothing fails.
    survives_faults: bool = True


WORKLOADS = {
    "cas": Workload(cas),
    "counter": Workload(counter),
    "append": Workload(append),
    "lock": Workload(lock),
    "queue": Workload(queue, final_read="SMEMBERS"),
    "watch": Workload(watch),
    "register": Workload(register, survives_faults=False),
    "counter-mixed": Workload(counter_mixed, survives_faults=False),
}
