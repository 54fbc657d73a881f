"""The README's cluster with counted nodes and the data of the workloads, for bench/workloads.py."""

import contextlib
import json
import pathlib
import time

import counted_nodes
from client_link import Call, Link, create_table
from counted_nodes import SLOW_SINCE, CountedNode, attempts, fail, settle
from readme_cluster import FEED, ReadmeCluster
from tests.harness.programs import COVEYD
from workload_requests import ENQUEUE, FINISH, KEYS, LIMITER, initial_data, item

# Before they stop, the clocks run 100 times slower for this long. The nodes then measure short
# round trips on any machine. With 5 ms or more, they would send entries as between data centres.
RAMP_SECONDS = 16
# Afterwards the data is in the tables, as most of an application's is, and not in the memtables.
WRITE_OUT_SECONDS = 6
BANK_DATABASE = 16
BANK = f"""policy = "linearizable"
partitions = 4
transactions = true
serves = "redis:{BANK_DATABASE}"
{FEED}"""
SETTINGS = {
    "runtime.workers": 1,
    "runtime.idle-poll-us": 0,
    "storage.count-rows-per-s": 0,
    "storage.checkpoint-interval-s": 3600,
    "repair.interval-s": 86400,
    # The ramp needs heartbeats, and under Valgrind a node starts slowly.
    "links.heartbeat-ms": 50,
    "links.timeout-ms": 60000,
    "gossip.suspect-pause-ms": 30000,
    "gossip.accuse-pause-ms": 60000,
    "redis.close-when-cut-off": "false",
}


class WorkloadCluster:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.cluster = ReadmeCluster(SETTINGS)
        stack.callback(self.cluster.close)
        self.nodes = [
            CountedNode(stack, x, pathlib.Path(COVEYD), RAMP_SECONDS) for x in self.cluster]
        self.links: dict[tuple[str, int], Link] = {}
        # By keyspace, the position in `nodes` of the leader of its first partition.
        self.leaders: dict[str, int] = {}

    def nodes_from(self, keyspace: str, number: int) -> list[CountedNode]:
        """All nodes, beginning with that of the keyspace's connection `number`."""
        first = (self.leaders[keyspace] + number) % len(self.nodes)
        return self.nodes[first:] + self.nodes[:first]

    def link(self, keyspace: str, number: int) -> Link:
        """Connection 0 goes to the keyspace's leader, 1 and 2 to the other nodes, and so on."""
        if (keyspace, number) not in self.links:
            settings = self.nodes_from(keyspace, number)[0].node.knobs
            port = settings["dynamodb.port" if keyspace == "dynamodb" else "redis.port"]
            link = self.links[keyspace, number] = Link(self.stack, self.cluster, port)
            if keyspace == "bank":
                link.ask([("SELECT", BANK_DATABASE)])
        return self.links[keyspace, number]

    def await_leaders(self) -> None:
        """Waits until all partitions are healthy, and their leaders have stopped moving."""
        seen: object = None
        since = time.monotonic()
        for _ in attempts("the partitions have leaders"):
            if any(x.ended_by_itself() for x in self.cluster):
                fail(f"a node has exited:\n{self.cluster.tails()}")
            status = self.cluster.covey("status", "--json", "--timeout-ms=50000").out
            partitions = json.loads(status or "{}").get("partitions", [])
            leaders = [(x["keyspace"], x["leader"]) for x in partitions if x["state"] == "healthy"]
            # A leader takes another path while the page cache lacks a part of its rows.
            for file in self.cluster.home.glob("n?/rows.wt"):
                file.read_bytes()
            # A node logs each change of its links and of the members.
            state = leaders, [x.log.stat().st_size for x in self.cluster]
            if not leaders or state != seen or len(leaders) < len(partitions):
                seen, since = state, time.monotonic()
            elif time.monotonic() > since + counted_nodes.SETTLING_SECONDS:
                break
            time.sleep(1)
        names = list(self.cluster.nodes)
        self.leaders = {keyspace: names.index(leader) for keyspace, leader in reversed(leaders)}

    def load_scripts(self) -> None:
        for i in range(len(self.nodes)):
            self.link("default", i).ask([("SCRIPT", "LOAD", x) for x in (LIMITER, ENQUEUE, FINISH)])

    def fill(self) -> None:
        tables = self.link("dynamodb", 0)
        tables.ask(create_table("Items", "id"))
        for first in range(0, KEYS, 24):
            puts = [{"PutRequest": {"Item": item(n)}} for n in range(first, first + 24)]
            tables.ask(Call("BatchWriteItem", {"RequestItems": {"Items": puts}}))
        self.load_scripts()
        commands = list(initial_data())
        for first in range(0, len(commands), 500):
            self.link("default", 0).ask(commands[first : first + 500])
        time.sleep(WRITE_OUT_SECONDS)
        settle(self.nodes)

    def stop_clocks(self) -> None:
        now = time.monotonic_ns()
        for x in self.nodes:
            x.shared[SLOW_SINCE] = now
        time.sleep(RAMP_SECONDS + 0.5)

    def start(self) -> None:
        """The nodes have their data afterwards, and their clocks have stopped."""
        self.cluster.start()
        self.cluster.configure({"bank": BANK})
        self.await_leaders()
        self.fill()
        self.stop_clocks()

    def restart_under_callgrind(self) -> None:
        """Callgrind counts nothing until its instrumentation is switched on."""
        self.links.clear()
        self.cluster.kill_all()
        for x in self.nodes:
            x.shared[SLOW_SINCE] = 0
            x.use_callgrind()
            x.node.start()
        self.await_leaders()
        self.stop_clocks()
        self.load_scripts()
