#!/usr/bin/env python3
"""Compares the CPU time of many operations on one covey node with that of the store it replaces.

It exits with 1 if a ratio is over its budget. Ratios vary by about a fifth, so judge one that is
near its budget by three runs. bench/width_cases.py has the cases, their notation and the budgets.

  Family            Compared with
  redis             Redis, which syncs every write but never rewrites its file
  memcached         memcached
  dynamodb          dynalite. It has no transactions, so their peer is covey's own GetItem or
                    PutItem of 1 KB, once for each item and index.
  bulk              Redis saving or loading an RDB file. covey's time includes the client.

The families named scale-* look for costs that follow the size of a value or of its neighbours.
Where size matters, they run each operation on a small input and on a large one.

  scale-redis       Redis, for further commands on a linearizable keyspace
  scale-lww, scale-mergeable
                    Redis, for commands on leaderless keyspaces
  scale-dynamodb    dynalite, as above, for conditions and for reads of a part of an item
  scale-native, scale-native-lww
                    These run the `covey` command, which uses the native client. It has no peer, so
                    the node's time is compared with the same work through the node's Redis port,
                    plus the node's time for a `covey get` of an absent key, which mostly connects.

Times come from schedstat, less the idle cost, so they tolerate a busy machine. The columns are:

  covey µs   the time of an operation, including the work after the replies, such as the write-out
  later      the share of that work
  disk       the bytes that covey has written for each operation
  PING, GET  the CPU ms that covey's worker, and its whole node, spent while another connection
             waited for that command; only for operations of over 20 ms
  own        the cost of a request in GetItems or PutItems of 1 KB
  client     the CPU time of the `covey` command, which is not in the ratio

`make performance` installs the other stores. Redis is the redis-server on PATH, or else Debian's.
"""

import argparse
import contextlib
import functools
import re
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

import checkout  # noqa: F401
import peers
import width_commands
import width_dynamodb
import width_text
from tables import Table
from tests.harness.programs import COVEY, COVEYD, ROOT
from width_cases import Case, select
from width_meter import PASSWORD, QUICK, THOROUGH, Pace, Row, Server

DYNALITE = ROOT / "build/dynalite/node_modules/.bin/dynalite"
NAME_WIDTH = 74


def node(options: str) -> list[str]:
    """A node with one worker, which neither polls nor counts rows while it is idle."""
    common = ("--node.port={native} --http.port=0 --runtime.workers=1 --runtime.idle-poll-us=0 "
              "--storage.count-rows-per-s=0")
    return [COVEYD, *common.split(), *options.split()]


def redis_node(policy: str) -> list[str]:
    return node(f"--keyspaces.default.policy={policy} --limits.value-bytes=16777216 "
                "--redis.port={port} --redis.cluster-port=0 --redis.users-file=users")


# `Server` puts this link into its folder, because the program's name selects what it does.
REDIS_LINK = "./redis-server"
REDIS = [
    REDIS_LINK, "--requirepass", PASSWORD,
    *"--bind 127.0.0.1 --port {port} --appendonly yes --appendfsync always".split(),
    *"--save 9999 99999999 --auto-aof-rewrite-percentage 0 --enable-debug-command local".split(),
]
LINEARIZABLE = [redis_node("linearizable"), REDIS]
MEMCACHED = [
    node("--preset=memcached --memcached.port={port}"),
    "memcached -l 127.0.0.1 -p {port} -t 1 -m 1024 -u nobody".split(),
]
DYNAMODB = [
    node("--preset=dynamodb --dynamodb.port={port}"),
    [str(DYNALITE), *"--host 127.0.0.1 --port {port} --path db --createTableMs 0".split()],
]


class Setup(NamedTuple):
    run: Callable[[list[Server], list[Case]], Iterator[Row]]
    # The commands that start the node, and then its peer if it has one.
    commands: list[list[str]]
    is_redis: bool = True


# Each family has servers of its own, so that its keys do not change the cost of another's scans.
SETUPS = {
    "redis": Setup(functools.partial(width_text.run, has_streams=True), LINEARIZABLE),
    "memcached": Setup(width_text.run, MEMCACHED, is_redis=False),
    "dynamodb": Setup(width_dynamodb.run, DYNAMODB, is_redis=False),
    "bulk": Setup(width_commands.run_bulk, LINEARIZABLE),
    "scale-redis": Setup(functools.partial(width_text.run, has_streams=True), LINEARIZABLE),
    "scale-lww": Setup(width_text.run, [redis_node("lww"), REDIS]),
    "scale-mergeable": Setup(width_text.run, [redis_node("mergeable"), REDIS]),
    "scale-dynamodb": Setup(width_dynamodb.run, DYNAMODB, is_redis=False),
    "scale-native": Setup(width_commands.run_native, [redis_node("linearizable")]),
    "scale-native-lww": Setup(width_commands.run_native, [redis_node("lww")]),
}


def require_programs(families: list[str]) -> None:
    needed = {COVEY, *(x[0] for family in families for x in SETUPS[family].commands)}
    programs = (peers.redis_program() if x == REDIS_LINK else x for x in sorted(needed))
    if missing := [x for x in programs if not shutil.which(x)]:
        raise RuntimeError(f"{', '.join(missing)} not found; make performance provides them")


def line(row: Row) -> str:
    mark = "over" if row.is_over_budget else ""
    times = f"{row.ours:12,.1f} {row.peer:11,.1f}"
    return f"{row.ratio:7.1f} {mark:4} {row.case.name:{NAME_WIDTH}} {times} {row.notes}"


def measure(chosen: dict[str, list[Case]], pace: Pace) -> list[Row]:
    """Prints each row to stderr as soon as it is measured."""
    require_programs(list(chosen))
    rows = []
    for family, cases in chosen.items():
        run, commands, is_redis = SETUPS[family]
        with contextlib.ExitStack() as stack:
            for row in run([Server(stack, x, is_redis, pace) for x in commands], cases):
                print(line(row), file=sys.stderr, flush=True)
                rows.append(row)
    return rows


def report(rows: list[Row]) -> str:
    """All rows, from the highest ratio to the lowest."""
    header = f"{'ratio':>7}      {'operation':{NAME_WIDTH}} {'covey µs':>12} {'peer µs':>11}"
    return "\n".join([
        f"{header}  later        disk  PING   GET",
        *map(line, sorted(rows, key=lambda x: x.ratio, reverse=True)),
        f"{sum(x.is_over_budget for x in rows)} of {len(rows)} are over budget",
    ])


def summary(rows: list[Row]) -> Table:
    """A row for each family. Its worst case has the highest ratio relative to its budget."""
    table = Table(["Family", "Operations", "Median ratio", "Over budget", "Worst case", "Its ratio",
                   "Its budget"])
    for family in dict.fromkeys(x.case.family for x in rows):
        own = [x for x in rows if x.case.family == family]
        worst = max(own, key=lambda x: x.ratio / x.case.budget)
        table.add(
            f"`{family}`", str(len(own)), f"{statistics.median(x.ratio for x in own):.2f}",
            str(sum(x.is_over_budget for x in own)),
            f"`{worst.case.name.removeprefix(family).strip()}`", f"{worst.ratio:,.2f}",
            f"{worst.case.budget:g}", samples={x.case.name: [x.ours, x.peer] for x in own},
        )
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("pattern", nargs="?", default="", metavar="PATTERN",
                        help="a regular expression for the names of the cases, such as "
                        "'^redis Z.* n=10k' or '^scale'; all by default")
    parser.add_argument("--list", action="store_true", help="only print the names and budgets")
    parser.add_argument("--quick", action="store_true",
                        help="take short samples, and ignore later work and the budgets")
    asked = parser.parse_args()
    try:
        if not (chosen := select(asked.pattern)):
            parser.error(f"no case matches '{asked.pattern}'; --list prints the names")
    except re.error as error:
        parser.error(f"'{asked.pattern}' is not a regular expression: {error}")
    if asked.list:
        print(*(f"{x.budget:6g} {x.name}" for cases in chosen.values() for x in cases), sep="\n")
        return
    try:
        rows = measure(chosen, QUICK if asked.quick else THOROUGH)
    except (OSError, RuntimeError, subprocess.SubprocessError) as failure:
        sys.exit(f"width: {failure}")
    print(report(rows))
    sys.exit(any(x.has_failed if asked.quick else x.is_over_budget for x in rows))


if __name__ == "__main__":
    main()
