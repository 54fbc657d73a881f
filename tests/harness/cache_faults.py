"""What applications with two processes see when a cache server fails, in covey and in memcached.

Before the fault, the first process gives all its keys the value "old". During the fault it caches
them again wherever it can, and the second process then overwrites or deletes them. Once the server
is back, a new process reads the keys.
"""

import contextlib
import itertools
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.harness import injectors, memcached
from tests.harness.cache_apps import Application, for_each, running_applications, started_processes
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.failover import running_haproxy
from tests.harness.node import Node, is_listening

FAULTS: dict[str, Callable[[Node], injectors.Fault]] = {
    "kill": injectors.kill,
    "pause": injectors.pause,
    "restart": injectors.restart,
}
PAUSE_SECONDS = 6
# In this time, the libraries that can do so give up on a server.
GIVING_UP_SECONDS = 4


class MemcachedServer(Node):
    def __init__(self, port: int, home: Path) -> None:
        super().__init__(f"memcached-{port}", port, home)
        self.knobs = {"memcached.port": port}

    def command(self, **replaced: Any) -> list[str]:
        return memcached.reference_command(self.port)


@dataclass
class Servers:
    """The first of `nodes` fails."""

    nodes: list[Any]
    # What the applications list.
    ports: list[int]
    cluster: Cluster | None = None

    def fails_over(self) -> bool:
        return len(self.nodes) > len(self.ports)


@dataclass
class Outcome:
    # By library: the keys that have the value "old" in the end.
    stale: dict[str, set[str]]
    # The `markers` that have survived. They were stored before the fault.
    kept: set[str]


@contextlib.contextmanager
def memcached_servers(ports: list[int]) -> Iterator[Servers]:
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        nodes = [MemcachedServer(x, home) for x in ports]
        for node in nodes:
            node.start()
            stack.callback(lambda x: x.process and x.kill(), node)
            wait_until(lambda: is_listening(node.port), memcached.WAIT_SECONDS, "memcached listens")
        yield Servers(nodes, ports)


@contextlib.contextmanager
def running_proxy(cluster: Cluster) -> Iterator[int]:
    """Starts the cluster, and returns the Memcached port of configs/haproxy.cfg."""
    port = PORT_POOL.take()
    settings = {
        "COVEY_PROXY_ADDRESS": f"127.0.0.1:{PORT_POOL.take()}",
        "COVEY_MEMCACHED_PROXY_ADDRESS": f"127.0.0.1:{port}",
    }
    for i, node in enumerate(cluster, 1):
        node.knobs["http.port"] = PORT_POOL.take()
        settings[f"COVEY_HTTP_PORT_{i}"] = str(node.knobs["http.port"])
        for protocol in "REDIS", "MEMCACHED":
            settings[f"COVEY_{protocol}_{i}"] = f"127.0.0.1:{memcached.port_of(node)}"
    cluster.start()
    with running_haproxy(settings):
        wait_until(lambda: is_listening(port), memcached.WAIT_SECONDS, "HAProxy listens")
        yield port


@contextlib.contextmanager
def covey_nodes(
    has_proxy: bool = False, keyspaces: Any = memcached.CACHE, knobs: dict[str, Any] | None = None
) -> Iterator[Servers]:
    """Applications list all three nodes, or only HAProxy."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(Cluster(3, keyspaces, knobs)))
        memcached.add_ports(cluster)
        if has_proxy:
            ports = [stack.enter_context(running_proxy(cluster))]
        else:
            cluster.start()
            ports = [memcached.port_of(x) for x in cluster]
        for node in cluster:
            wait_until_serving(memcached.port_of(node))
        yield Servers(list(cluster), ports, cluster)


def connect(port: int) -> contextlib.closing[memcached.Connection]:
    return contextlib.closing(memcached.Connection(port))


def wait_until_serving(port: int) -> None:
    def accepts_writes() -> bool:
        with contextlib.suppress(OSError), connect(port) as client:
            replies = (client.text(f"delete probe:{x}") for x in memcached.SPREAD_KEYS)
            return all(x == "NOT_FOUND" for x in replies)
        return False

    wait_until(accepts_writes, memcached.WAIT_SECONDS, f"port {port} accepts writes")


def wait_for_return(servers: Servers) -> None:
    if cluster := servers.cluster:
        cluster.wait_until_whole()
        wait_until(
            lambda: all(cluster.statistic(x.name, "cache.suspended_members") == 0 for x in cluster),
            memcached.WAIT_SECONDS,
            "the node has its slots again",
        )
    for port in [*map(memcached.port_of, servers.nodes), *servers.ports]:
        wait_until_serving(port)


def markers(*servers: int) -> set[str]:
    """The keys that are stored through the servers with these indexes."""
    return {f"{key}:{i}" for i in servers for key in memcached.SPREAD_KEYS}


def store_markers(servers: Servers) -> None:
    for i, node in enumerate(servers.nodes):
        with connect(memcached.port_of(node)) as client:
            assert {client.set(key, "x") for key in markers(i)} == {"STORED"}


def find_markers(servers: Servers) -> set[str]:
    result = set()
    for i in range(len(servers.nodes)):
        with connect(servers.ports[i % len(servers.ports)]) as client:
            result |= set(filter(client.get, markers(i)))
    return result


def cache_again(process: Application) -> None:
    end = time.monotonic() + GIVING_UP_SECONDS
    while time.monotonic() < end and {process.ask(x, "old") for x in process.keys} != {"old"}:
        time.sleep(0.2)


def reconnect(process: Application) -> None:
    """pymemcache skips all commands for a second after a connection has failed."""
    # Each attempt has its own key. If PHP's request for a session's lock times out, a paused server
    # can still grant it later, and that lock never expires.
    keys = (f"attempt{i}" for i in itertools.count())
    wait_until(
        lambda: process.ask(next(keys), "again") == "again",
        memcached.WAIT_SECONDS,
        f"{process.name} stores a value",
    )


def run_fault(servers: Servers, fault: str) -> Outcome:
    inject, heal = FAULTS[fault](servers.nodes[0])
    resume = threading.Timer(PAUSE_SECONDS, heal)
    with running_applications(servers.ports, runs_checks=False) as first:
        with started_processes(servers.ports) as second:
            store_markers(servers)
            inject()
            if fault == "pause":
                resume.start()
            if servers.fails_over():
                wait_until_serving(memcached.port_of(servers.nodes[1]))
            # With one address, only the writes that reach a server count.
            if servers.fails_over() or (fault == "pause" and len(servers.ports) == 1):
                for_each(second, reconnect)
            # A library without a timeout would wait here until the pause is over.
            if fault != "pause":
                for_each(first, cache_again)
            for_each(second, Application.replace_all)
    if fault == "pause":
        resume.join()
    else:
        heal()
    wait_for_return(servers)
    with started_processes(servers.ports) as readers:
        stale = {x.name: {key for key in x.keys if x.ask(key) == "old"} for x in readers}
    return Outcome(stale, find_markers(servers))
