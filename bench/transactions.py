#!/usr/bin/env python3
"""Measures transactions across partitions on three local nodes.

Latency: one client sends MULTI blocks of two increments, through each node in turn. Blocks
within one partition alternate with blocks on two, and the report has the ratio of their p50.

Contention: clients transfer money among a few accounts. A transfer reads both balances, writes
them if they are unchanged, and otherwise starts again. That is the only form that etcd has, so
both stores run it. covey also runs it as two increments, which need no retry. The report has the
throughput, and the least and greatest share of a client, where 1.00 is an equal share.

etcd is reached through its JSON gateway, which costs it more CPU time than gRPC would.
"""

import argparse
import asyncio
import base64
import contextlib
import itertools
import json
import random
import statistics
import time
from collections.abc import Awaitable, Callable
from typing import Any

import checkout  # noqa: F401
from partitions import WAIT_SECONDS, linearizable_cluster, redis_ports
from peers import Etcd
from tables import Table
from tests.harness.cluster import PORT_POOL
from tests.harness.resp import NULLS, AsyncConnection

KEYSPACE = {"partitions": 4, "transactions": True}
# Slots 3300 and 3168 are in the first partition, and 15495 is in the last.
PAIRS = {"one": ("b", "f"), "two": ("b", "a")}


class Link(AsyncConnection):
    """A connection to a Redis port of covey, or to the JSON gateway of etcd."""

    errors = 0

    def value_of(self, reply: Any) -> Any:
        if isinstance(reply, list):
            return [self.value_of(x) for x in reply]
        if isinstance(reply, bytes):
            return int(reply)
        self.errors += reply.startswith("-")
        return None if reply.startswith("-") or reply in NULLS else reply

    async def redis(self, *commands: str) -> list[Any]:
        """An error is counted, and returned as None."""
        return [self.value_of(x) for x in await self.run_pipeline([x.split() for x in commands])]

    async def etcd(self, **transaction: Any) -> Any:
        body = json.dumps(transaction).encode()
        head = b"POST /v3/kv/txn HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n"
        self.writer.write(head % len(body) + body)
        headers = (await self.reader.readuntil(b"\r\n\r\n")).lower()
        if not headers.startswith(b"http/1.1 200") or b"content-length:" not in headers:
            raise SystemExit(f"transactions: etcd responded with {headers!r}")
        length = int(headers.split(b"content-length:")[1].split()[0])
        return json.loads(await self.reader.readexactly(length))


async def connect(port: int) -> Link:
    return Link(*await asyncio.open_connection("127.0.0.1", port))


# One attempt to transfer from the first account to the second. Returns whether it committed.
Transfer = Callable[[Link, str, str], Awaitable[bool]]


async def by_increments(link: Link, payer: str, payee: str) -> bool:
    return bool((await link.redis("MULTI", f"DECR {payer}", f"INCR {payee}", "EXEC"))[-1])


async def by_watch(link: Link, payer: str, payee: str) -> bool:
    watched, balances = await link.redis(f"WATCH {payer} {payee}", f"MGET {payer} {payee}")
    if not watched or not balances:
        await link.redis("UNWATCH")
        return False
    write = f"MSET {payer} {(balances[0] or 0) - 1} {payee} {(balances[1] or 0) + 1}"
    return bool((await link.redis("MULTI", write, "EXEC"))[-1])


def in_base64(value: object) -> str:
    return base64.b64encode(str(value).encode()).decode()


async def by_revisions(link: Link, payer: str, payee: str) -> bool:
    keys = in_base64(payer), in_base64(payee)
    read = await link.etcd(success=[{"request_range": {"key": x}} for x in keys])
    unchanged, puts = [], []
    for key, amount, response in zip(keys, (-1, 1), read["responses"]):
        [old] = response["response_range"].get("kvs", [{"value": in_base64(0), "mod_revision": 0}])
        unchanged.append({"key": key, "target": "MOD", "mod_revision": old["mod_revision"]})
        balance = int(base64.b64decode(old["value"])) + amount
        puts.append({"request_put": {"key": key, "value": in_base64(balance)}})
    return bool((await link.etcd(compare=unchanged, success=puts)).get("succeeded"))


async def latency(cluster: Any, samples: int) -> Table:
    links = [await connect(x) for x in redis_ports(cluster)]
    times: dict[str, list[float]] = {name: [] for name in PAIRS}
    for link in itertools.islice(itertools.cycle(links), samples):
        for name, keys in PAIRS.items():
            start = time.monotonic()
            if not await by_increments(link, *keys):
                raise SystemExit("transactions: a transaction has failed without contention")
            times[name].append(1000 * (time.monotonic() - start))
            # Keeps the cleanup after one transaction out of the time of the next.
            await asyncio.sleep(0.005)
    for link in links:
        link.writer.close()
    one, two = (statistics.median(times[name]) for name in PAIRS)
    table = Table(["One partition, p50 in ms", "Two partitions, p50 in ms", "Ratio"])
    table.add(*(f"{x:.2f}" for x in (one, two, two / one)), samples=times)
    return table


async def contend(ports: list[int], transfer: Transfer,
                  asked: argparse.Namespace) -> list[tuple[int, int]]:
    """Returns the transfers and the errors of each client."""
    accounts = [f"account{i}" for i in range(asked.accounts)]
    links = [await connect(ports[i % len(ports)]) for i in range(asked.clients)]
    end = time.monotonic() + asked.seconds

    async def run_client(link: Link) -> tuple[int, int]:
        count, pair = 0, random.sample(accounts, 2)
        while time.monotonic() < end:
            if await transfer(link, *pair) and time.monotonic() < end:
                count, pair = count + 1, random.sample(accounts, 2)
        link.writer.close()
        return count, link.errors

    clients = asyncio.gather(*map(run_client, links))
    return await asyncio.wait_for(clients, asked.seconds + WAIT_SECONDS)


def contention(cluster: Any, asked: argparse.Namespace) -> Table:
    stores: dict[str, tuple[list[int], Transfer]] = {
        "covey, increments": (redis_ports(cluster), by_increments),
        "covey, WATCH": (redis_ports(cluster), by_watch),
    }
    with contextlib.ExitStack() as cleanup:
        if Etcd.missing():
            print("etcd is skipped; install", *Etcd.missing())
        else:
            etcd = Etcd(cluster.home, iter(PORT_POOL.take, None))
            cleanup.callback(etcd.stop)
            etcd.start()
            stores["etcd"] = etcd.ports, by_revisions
        rounds = [{name: asyncio.run(contend(*store, asked)) for name, store in stores.items()}
                  for _ in range(asked.rounds)]
    totals = {name: [sum(count for count, _ in x[name]) for x in rounds] for name in stores}
    table = Table(["Transfers", "Per second", "Ratio to etcd", "Least share", "Greatest share",
                   "Errors"])
    reference = statistics.median(totals.get("etcd", [0]))
    for name, own in totals.items():
        shares = [sum(x[name][i][0] for x in rounds) * asked.clients / max(sum(own), 1)
                  for i in range(asked.clients)]
        table.add(name, f"{statistics.median(own) / asked.seconds:,.0f}",
                  f"{statistics.median(own) / reference:.2f}" if reference else "not measured",
                  f"{min(shares):.2f}", f"{max(shares):.2f}",
                  f"{sum(errors for x in rounds for _, errors in x[name])}",
                  samples=[x[name] for x in rounds])
    return table


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    for name, default, text in (
        ("samples", 1500, "of each latency"),
        ("clients", 64, "each has its own connection"),
        ("accounts", 10, "fewer cause more conflicts"),
        ("rounds", 3, "of the contention"),
        ("seconds", 10, "of each round and row"),
    ):
        parser.add_argument(f"--{name}", type=int, default=default, help=text)
    return parser.parse_args()


def main() -> None:
    asked = parse_options()
    with linearizable_cluster(KEYSPACE) as cluster:
        print(asyncio.run(latency(cluster, asked.samples)))
        print("\nTarget: a ratio of at most 3.5\n", flush=True)
        print(contention(cluster, asked))
        print("\nTargets: a ratio of at least 1, and no share of 0")


if __name__ == "__main__":
    main()
