"""The ways in which bench/workloads.py sends requests, and counts their work."""

import collections
import contextlib
import itertools
import pathlib
import shutil
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from client_link import Link, Request
from counted_nodes import (
    AWAITS_SYNC,
    COUNTS,
    HOLDS_SYNCS,
    CountedNode,
    attempts,
    fail,
    read_profile,
    settle,
)
from workload_cluster import WorkloadCluster
from workload_requests import CONNECTIONS, KEYS, MEMBERS, VALUE, WORKLOADS, keyspace_of

LOADS = "leader", "follower", "shared", "beside", "batch"
SHARED_REQUESTS, BATCH_ROUNDS, PASSED_FIELDS = 64, 6, 2000
PEER_SENDS = COUNTS.index("peer_sends")

Counts = dict[str, float]


def in_turns(links: list[Link], nodes: list[CountedNode]) -> int:
    """Runs one paused node at a time. Returns how often the work has passed to another node."""
    last, hops = nodes[0], 0
    for node, _ in zip(itertools.cycle(nodes), attempts("the nodes reply")):
        sends = node.shared[PEER_SENDS]
        node.resume()
        settle([node])
        node.pause()
        is_done = all([x.has_all_replies() for x in links])
        if is_done or node.shared[PEER_SENDS] > sends:
            last, hops = node, hops + (node is not last)
        if is_done:
            break
    return hops


class Loads:
    def __init__(self, cluster: WorkloadCluster, profiles: pathlib.Path | None) -> None:
        """Callgrind's files are copied to the folder `profiles`."""
        self.cluster, self.nodes, self.profiles = cluster, cluster.nodes, profiles
        self.numbers: dict[str, Iterator[int]] = collections.defaultdict(itertools.count)
        self.is_instrumented = False

    def request(self, name: str) -> Request:
        return WORKLOADS[name](next(self.numbers[name]))

    def alone(self, name: str, link: Link, requests: int = 8) -> int:
        """Returns the number of requests."""
        for _ in range(requests):
            link.ask(self.request(name))
            settle(self.nodes)
        return requests

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        for x in self.nodes:
            x.pause()
        yield
        for x in self.nodes:
            x.resume()
        settle(self.nodes)

    def batch(self, name: str, links: list[Link], rounds: int) -> int:
        """Returns the number of requests."""
        with self.paused():
            for _ in range(rounds):
                for x in links:
                    x.send(self.request(name))
                in_turns(links, self.nodes)
        return rounds * len(links)

    def syncs_in_row(self, name: str, link: Link, requests: int, writer: Link | None = None) -> int:
        """Every sync waits until nothing else can happen. Then all syncs end together."""
        for x in self.nodes:
            x.shared[HOLDS_SYNCS] = 1
        if writer:
            writer.send([("SET", "unrelated", VALUE)])
            settle(self.nodes)
        link.send(*(self.request(name) for _ in range(requests)))
        rounds = 0
        for _ in attempts("the nodes reply"):
            settle(self.nodes)
            is_done = link.has_all_replies()
            for x in self.nodes:
                x.shared[HOLDS_SYNCS] = not is_done
            waiting = [x for x in self.nodes if x.shared[AWAITS_SYNC]]
            for x in waiting:
                x.finish_sync()
            if is_done:
                break
            rounds += bool(waiting)
        if writer:
            writer.ask()
        settle(self.nodes)
        return rounds

    def totals(self) -> dict[str, int]:
        found = {name: sum(x.shared[i] for x in self.nodes) for i, name in enumerate(COUNTS)}
        return found | {"wake_ups": sum(x.sleeps() for x in self.nodes)}

    def tell_callgrind(self, *words: str) -> None:
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda x: x.tell_callgrind(*words), self.nodes))
        settle(self.nodes)

    def count(self, label: str, run: Callable[[], int]) -> Counts:
        """`run` returns its number of requests."""
        # The replica that no majority needs gets entries only after 32 KB. The entries of earlier
        # loads must not count.
        self.cluster.link("default", 0).ask([("SET", "filler", 400 * VALUE)])
        settle(self.nodes)
        if not self.is_instrumented:
            before, requests = self.totals(), run()
            return {name: (x - before[name]) / requests for name, x in self.totals().items()}
        self.tell_callgrind("zero")
        requests = run()
        self.tell_callgrind("dump")
        found = []
        for dump in (x for node in self.nodes for x in node.profiles()):
            found.append(read_profile(dump)[0] / requests)
            if self.profiles:
                shutil.copy(dump, self.profiles / f"{label}-{requests}.{dump.stem}")
            dump.unlink()
        return {"instructions": sum(found), "busiest": max(found)}

    def measure_alone(self, name: str, load: str) -> Counts:
        keyspace, number = keyspace_of(name), int(load == "follower")
        link = self.cluster.link(keyspace, number)
        if name == "HGETALL-used":
            fields = [f"task{n}" for n in range(PASSED_FIELDS)]
            pairs = [x for field in fields for x in (field, 1)]
            link.ask([("HSET", "used", *pairs), ("HDEL", "used", *fields[1:])])
        # The first use of any code or key costs more.
        self.alone(name, link, 3)
        found = self.count(f"{name}-{load}", lambda: self.alone(name, link))
        if not self.is_instrumented:
            found["syncs_in_row"] = self.syncs_in_row(name, link, 1)
            with self.paused():
                link.send(self.request(name))
                found["hops"] = in_turns([link], self.cluster.nodes_from(keyspace, number))
        return found

    def measure_batch(self, name: str) -> Counts:
        links = [self.cluster.link(keyspace_of(name), i) for i in range(CONNECTIONS)]
        self.batch(name, links, 1)
        found = self.count(f"{name}-batch", lambda: self.batch(name, links, BATCH_ROUNDS))
        # Signals wake threads, too.
        found.pop("wake_ups", None)
        return found

    def measure(self, name: str, load: str) -> Counts:
        if load == "batch":
            return self.measure_batch(name)
        if load in ("leader", "follower"):
            return self.measure_alone(name, load)
        if self.is_instrumented:
            return {}
        link = self.cluster.link(keyspace_of(name), 0)
        if load == "shared":
            return {"syncs_in_row": self.syncs_in_row(name, link, SHARED_REQUESTS)}
        writer = self.cluster.link(keyspace_of(name), len(self.nodes))
        return {"syncs_in_row": self.syncs_in_row(name, link, 1, writer)}

    def check_round_trips(self) -> None:
        """Exits if the nodes behave as if they were in different data centres."""
        link = self.cluster.link("default", 0)
        self.alone("GET", link, 3)
        before = self.totals()["peer_sends"]
        if self.alone("GET", link) * 3 < self.totals()["peer_sends"] - before:
            fail("a leader asks both followers for a read; repeat this on a less busy machine")

    def start_instrumentation(self, keyspaces: set[str]) -> None:
        """First connects and reads all keys once, which is faster without instrumentation."""
        for keyspace, i in itertools.product(keyspaces, range(CONNECTIONS)):
            self.cluster.link(keyspace, i)
        link = self.cluster.link("default", 0)
        for kind in "key", "page", "count", "limit":
            link.ask([("GET", f"{kind}{n}") for n in range(KEYS)])
        link.ask([("HGETALL", f"user{n}") for n in range(KEYS)])
        link.ask([("ZRANK", "board", f"player{n}") for n in range(0, MEMBERS, 8)])
        self.tell_callgrind("instrumentation", "on")
        self.is_instrumented = True
