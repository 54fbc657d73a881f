#!/usr/bin/env python3
"""Counts the stale reads of applications when one of three cache servers fails.

The applications list the failing server, alone or with the other two. During the fault they
overwrite or delete each of their keys, ignore failures, and read the keys. They read them again
once the server is back. The same runs on three covey nodes and on three memcached servers.

The time is from the fault until a surviving covey node can store every key.
Exit code 1: covey gave an application more stale reads than memcached.
"""

import argparse
import contextlib
import functools
import itertools
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import checkout  # noqa: F401
from tables import Table
from tests.harness import memcached
from tests.harness.cache_apps import APPLICATIONS, replace_values, running_applications
from tests.harness.cluster import Cluster, wait_until
from tests.harness.node import is_listening

FAULTS = {"kill": signal.SIGKILL, "pause": signal.SIGSTOP, "restart": signal.SIGTERM}
SETTLE_SECONDS = 5


class MemcachedServer:
    """Has the few methods of a covey node that a fault needs."""

    def __init__(self, port: int) -> None:
        self.knobs = {"memcached.port": port}
        self.start()

    def start(self) -> None:
        port = memcached.port_of(self)
        self.process = subprocess.Popen(memcached.reference_command(port))
        wait_until(lambda: is_listening(port), memcached.WAIT_SECONDS, "memcached listens")

    def wait(self) -> None:
        self.process.wait()

    def close(self) -> None:
        self.process.kill()
        self.wait()


@contextlib.contextmanager
def memcached_servers(ports: list[int]) -> Iterator[list[Any]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(contextlib.closing(MemcachedServer(x))) for x in ports]


@contextlib.contextmanager
def covey_nodes() -> Iterator[list[Any]]:
    with contextlib.closing(Cluster(3, memcached.CACHE)) as cluster:
        memcached.add_ports(cluster)
        cluster.start()
        for node in cluster:
            seconds_until_writable(node)
        yield list(cluster)


def seconds_until_writable(server: Any) -> float:
    start = time.monotonic()
    with contextlib.closing(memcached.Connection(memcached.port_of(server))) as connection:
        memcached.wait_until_writable(connection)
    return time.monotonic() - start


def resume(server: Any, after_seconds: float) -> None:
    time.sleep(after_seconds)
    server.process.send_signal(signal.SIGCONT)


def run_fault(servers: list[Any], fault: str, listed: int, pause: float) -> tuple[list[int], float]:
    victim, ports = servers[0], [memcached.port_of(x) for x in servers[:listed]]
    with running_applications(ports) as applications, ThreadPoolExecutor(1) as thread:
        victim.process.send_signal(FAULTS[fault])
        if fault != "pause":
            victim.wait()
        recovery = thread.submit(seconds_until_writable, servers[1])
        if fault == "pause":
            replace_values(applications, functools.partial(resume, victim, pause))
        else:
            replace_values(applications)
            recovery.result()
            victim.start()
        time.sleep(SETTLE_SECONDS)
        for x in applications:
            x.read_all()
        return [len(x.stale_reads) for x in applications], recovery.result()


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--pause", type=float, default=6, help="its length in seconds")
    options = parser.parse_args()
    table, is_worse = Table(["Fault", "Addresses", *APPLICATIONS, "Seconds"]), False
    for fault, listed in itertools.product(options.faults, (1, 3)):
        print(f"{fault} with {listed} of 3 addresses", file=sys.stderr)
        with covey_nodes() as servers:
            ours, seconds = run_fault(servers, fault, listed, options.pause)
        # With the same ports, the libraries send each key to the same server.
        with memcached_servers([*map(memcached.port_of, servers)]) as servers:
            pairs = list(zip(ours, run_fault(servers, fault, listed, options.pause)[0]))
        is_worse = is_worse or any(x > y for x, y in pairs)
        cells = [f"{x} / {y}" for x, y in pairs]
        table.add(fault, str(listed), *cells, f"{seconds:.1f}", samples=pairs)
    print("Stale reads with covey / with memcached", table, sep="\n")
    return int(is_worse)


if __name__ == "__main__":
    sys.exit(main())
