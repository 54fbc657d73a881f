#!/usr/bin/env python3
"""Compares three covey nodes with a Valkey primary and two replicas, which all sync each write.

covey has a linearizable keyspace, and Valkey has `appendfsync always`. After each write, Valkey's
clients pipeline a command that waits for one replica, so both stores reply with two synced copies:

  WAITAOF   `WAITAOF 1 1 0` waits until the primary and a replica have reported a sync.
  WAIT      `WAIT 1 0` waits until a replica has acknowledged the write. It promises no sync, but
            with `appendfsync always` a replica syncs before it acknowledges.

The load with "one wait" waits once for each pipeline, which is Valkey's best case. Each ratio is
against the faster variant, because WAITAOF can stall a lone client for up to a second.

Valkey still promises less: a failover can lose an acknowledged write, and its GET does not confirm
that the server is still the primary.

All clients connect to the leader or primary. The stores take turns, and each runs its writes first,
so that its background work falls into its own turn. The CPU time is that of a store's three
servers. Use an idle machine. `make redis-servers` installs Valkey.
"""

import argparse
import contextlib
import csv
import dataclasses
import hashlib
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import checkout  # noqa: F401
import peers
from partitions import linearizable_cluster, redis_ports
from tables import Table, ratio_of_medians
from tests.harness.node import PORT_POOL
from tests.harness.redis_servers import VALKEY
from tests.harness.resp import Connection

BENCHMARK = VALKEY.with_name("valkey-benchmark")
DEFAULTS = argparse.Namespace(rounds=3, seconds=1, keys=100_000)
TIMEOUT_SECONDS = 60
# Adds a job, and finishes the oldest one once a thousand are waiting.
QUEUE = """local id = redis.call('INCR', KEYS[1])
redis.call('HSET', 'job:' .. id, 'data', ARGV[1], 'attempts', 0)
if redis.call('LPUSH', KEYS[2], id) > 1000 then
  local done = redis.call('RPOP', KEYS[2])
  redis.call('HGETALL', 'job:' .. done)
  redis.call('DEL', 'job:' .. done)
  redis.call('XADD', KEYS[3], 'MAXLEN', '1000', '*', 'completed', done)
end
return id"""
SET, GET = "SET key__rand_int__ __data__", "GET key__rand_int__"
JOB = f"EVALSHA {hashlib.sha1(QUEUE.encode()).hexdigest()} 3 id waiting events __data__"


class Load(NamedTuple):
    command: str
    clients: int
    # The commands before each of Valkey's waits.
    group: int = 1
    # The groups in a pipeline.
    depth: int = 1


LOADS = {
    "SET, 1 client": Load(SET, 1),
    "SET, 64 clients": Load(SET, 64),
    "SET, 64 pipelines of 16": Load(SET, 64, depth=16),
    "SET, 64 pipelines of 16, one wait": Load(SET, 64, group=16),
    "Queue script, 1 client": Load(JOB, 1),
    "Queue script, 64 clients": Load(JOB, 64),
    "GET, 1 client": Load(GET, 1),
    "GET, 64 clients": Load(GET, 64),
    "GET, 64 pipelines of 16": Load(GET, 64, depth=16),
}


class Run(NamedTuple):
    # Neither this nor the CPU time counts a wait as a request.
    per_s: float
    p50_ms: float
    cpu_us: float


class Valkey(peers.ReplicatedRedis):
    name = "valkey"
    program = str(VALKEY)
    # Valkey's default, where the other comparisons never rewrite the file.
    rewrite_percentage = 100


@dataclasses.dataclass
class Store:
    name: str
    # Finds the port of the leader or primary.
    port: Callable[[], int]
    pids: list[int]
    # The command that follows each group of writes.
    wait: str = ""
    # By the name of the load, one for each round.
    runs: dict[str, list[Run]] = dataclasses.field(default_factory=dict)

    def cpu_us(self) -> float:
        # The ID is that of clock_getcpuclockid(3). Such a clock also counts threads that ended.
        return sum(time.clock_gettime(~x << 3 | 2) for x in self.pids) * 1e6

    def median(self, load: str, field: str, digits: int = 0) -> str:
        values = [getattr(x, field) for x in self.runs.get(load, [])]
        return f"{statistics.median(values):,.{digits}f}" if values else "-"


def leader_port(any_port: int) -> int:
    with Connection(any_port) as connection:
        reply = connection.run(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "covey"])
    if not isinstance(reply, list):
        raise RuntimeError(f"covey names no leader: {reply}")
    return int(reply[1])


@contextlib.contextmanager
def started_stores() -> Iterator[list[Store]]:
    """covey, and then the same Valkey servers with each kind of wait."""
    if not BENCHMARK.exists():
        raise RuntimeError(f"{BENCHMARK} not found; run make redis-servers")
    with linearizable_cluster() as cluster, tempfile.TemporaryDirectory() as home:
        valkey = Valkey(pathlib.Path(home), iter(PORT_POOL.take, None))
        try:
            valkey.start()
            nodes, servers = [x.process.pid for x in cluster], [x.pid for x in valkey.processes]
            yield [
                Store("covey", lambda: leader_port(redis_ports(cluster)[0]), nodes),
                Store("WAITAOF", lambda: valkey.ports[0], servers, "WAITAOF 1 1 0"),
                Store("WAIT", lambda: valkey.ports[0], servers, "WAIT 1 0"),
            ]
        finally:
            valkey.stop()


def benchmark(store: Store, keys: int, options: str) -> tuple[float, float]:
    """Returns the replies per second, and their p50 in ms. An error reply ends the run."""
    arguments = f"-h 127.0.0.1 -p {store.port()} -r {keys} -d 100 --csv {options}"
    done = subprocess.run([str(BENCHMARK), *arguments.split()], capture_output=True, text=True,
                          timeout=TIMEOUT_SECONDS, check=False)
    if done.returncode or "error" in done.stderr.lower():
        raise RuntimeError(f"valkey-benchmark {arguments} failed on {store.name}: {done.stderr}")
    row = next(csv.DictReader(done.stdout.splitlines()))
    return float(row["rps"]), float(row["p50_latency_ms"])


def run_load(store: Store, load: Load, asked: argparse.Namespace) -> Run:
    waits = bool(store.wait) and load.command != GET
    options = f"--duration {asked.seconds} -c {load.clients} -P {load.depth}"
    commands = f"{load.group} {load.command}" + (f" ; {store.wait}" if waits else "")
    before = store.cpu_us()
    replies, p50_ms = benchmark(store, asked.keys, f"{options} -- {commands}")
    per_s = max(replies * load.group / (load.group + waits), 0.1)
    return Run(per_s, p50_ms, (store.cpu_us() - before) / (per_s * asked.seconds))


def throughput_table(covey: Store, *variants: Store) -> Table:
    stores = covey, *variants
    names = (f"Valkey with {x.name}" for x in variants)
    table = Table(["Requests/s", "covey", *names, "covey / the faster variant"])
    for load, ours in covey.runs.items():
        rates = ([x.per_s for x in y.runs[load]] for y in variants if load in y.runs)
        ratio = ratio_of_medians([x.per_s for x in ours], max(rates, key=statistics.median))
        table.add(load, *(x.median(load, "per_s") for x in stores), ratio,
                  samples=[x.runs.get(load) for x in stores])
    return table


def cost_table(*stores: Store) -> Table:
    table = Table(["CPU time, µs", "covey", *(f"Valkey with {x.name}" for x in stores[1:])])
    for load in LOADS:
        table.add(load, *(x.median(load, "cpu_us", 1) for x in stores), samples=None)
    return table


def measure(asked: argparse.Namespace) -> tuple[Table, Table]:
    """Returns the tables of throughput and of CPU time. Prints each run to stderr."""
    with started_stores() as stores:
        for store in stores[:2]:
            with Connection(store.port()) as connection:
                connection.run(["SCRIPT", "LOAD", QUEUE])
            benchmark(store, asked.keys, f"-n {asked.keys} --sequential -c 8 -P 100 -- {SET}")
        for number in range(asked.rounds):
            for store in stores[::-1] if number % 2 else stores:
                for name, load in LOADS.items():
                    # A read waits for no replica, so one variant is enough.
                    if load.command == GET and store is stores[-1]:
                        continue
                    run = run_load(store, load, asked)
                    store.runs.setdefault(name, []).append(run)
                    print(f"round {number + 1}, {store.name}, {name}: {run.per_s:,.0f}/s, "
                          f"p50 {run.p50_ms:.2f} ms, {run.cpu_us:.1f} µs", file=sys.stderr)
    return throughput_table(*stores), cost_table(*stores)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, help="of each load (default: %(default)s)")
    parser.add_argument("--seconds", type=int, help="of each run (default: %(default)s)")
    parser.add_argument("--keys", type=int, help="for SET and GET (default: %(default)s)")
    parser.set_defaults(**vars(DEFAULTS))
    asked = parser.parse_args()
    if min(asked.rounds, asked.seconds, asked.keys) < 1:
        parser.error("--rounds, --seconds and --keys must be at least 1")
    try:
        print(*measure(asked), sep="\n\n")
    except (OSError, RuntimeError, subprocess.SubprocessError) as failure:
        sys.exit(f"replicated: {failure}")


if __name__ == "__main__":
    main()
