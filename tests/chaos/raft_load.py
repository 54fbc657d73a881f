"""Redis clients in every data centre that increment and read the same linearizable counters."""

import itertools
import time
from collections.abc import Iterable

import checkout  # noqa: F401
from far_cluster import CENTRES, DATABASES, FarCluster, FarNode
from merge_load import Client
from raft_checks import INCREMENT, STALE_READ, STRONG_READ, Operation
from tests.harness.cluster import wait_until

# One key in each of four partitions.
COUNTERS = [*itertools.product(DATABASES[1:], "abcd")]
WAIT_SECONDS = 60
# A node that is cut off closes each new connection.
RETRY_SECONDS = 0.2


class RaftClient(Client):
    def __init__(self, cluster: FarCluster, centre: str, seed: int) -> None:
        super().__init__(cluster, centre, seed)
        self.operations: list[Operation] = []

    def send(self, node: FarNode) -> None:
        kind = self.random.choice([INCREMENT, INCREMENT, STRONG_READ, STALE_READ])
        if not self.record(node, self.random.choice(COUNTERS), kind):
            self.stopping.wait(RETRY_SECONDS)

    def run_on(self, node: FarNode, keyspace: str, mode: str, *command: str) -> str:
        select = ["SELECT", str(DATABASES.index(keyspace))]
        reply = self.last_reply(node, select, [mode], [*command])
        return f":{reply.decode()}" if isinstance(reply, bytes) else str(reply)

    def record(self, node: FarNode, counter: tuple[str, str], kind: str) -> bool:
        """Returns whether the operation has succeeded."""
        keyspace, key = counter
        mode = "READONLY" if kind == STALE_READ else "READWRITE"
        start = time.monotonic()
        reply = self.run_on(node, keyspace, mode, "INCR" if kind == INCREMENT else "GET", key)
        result = int(reply[1:]) if reply.startswith(":") else None
        error = reply if result is None and reply != "$-1" else ""
        end = time.monotonic()
        self.operations.append(Operation(self.centre, counter, kind, start, end, result, error))
        return not error

    def has_counters(self) -> bool:
        """Creates a missing one. Once the replicas have them all, no read may miss one."""
        nodes = self.cluster.nodes_of(self.centre)
        for node, (keyspace, key) in itertools.product(nodes, COUNTERS):
            while self.run_on(node, keyspace, "READONLY", "GET", key) != ":0":
                if self.run_on(node, keyspace, "READWRITE", "SETNX", key, "0") != ":1":
                    return False
        return True


class RaftLoad:
    """One client in each data centre."""

    def __init__(self, cluster: FarCluster, seed: int) -> None:
        self.cluster = cluster
        self.clients = [RaftClient(cluster, centre, seed) for centre in CENTRES]

    @property
    def operations(self) -> list[Operation]:
        return [x for client in self.clients for x in client.operations]

    def start(self) -> None:
        rank = "keyspace", "alter", "ranked", "--leaders", ",".join(CENTRES[:2])
        wait_until(lambda: self.cluster.covey(*rank).code == 0, WAIT_SECONDS, "leaders are ranked")
        for client in self.clients:
            wait_until(client.has_counters, WAIT_SECONDS, f"{client.centre} has the counters")
        for client in self.clients:
            client.start()

    def wait_for_progress(self, centres: Iterable[str]) -> None:
        """Until each keyspace has acknowledged a new increment in each of the data centres."""
        since = time.monotonic()
        wanted = set(itertools.product(centres, DATABASES[1:]))

        def served() -> set[tuple[str, str]]:
            recent = (x for x in self.operations if x.start > since and x.kind == INCREMENT)
            return {(x.centre, x.counter[0]) for x in recent if not x.error}

        wait_until(lambda: wanted <= served(), WAIT_SECONDS, f"increments in {sorted(wanted)}")

    def stop(self) -> None:
        for client in self.clients:
            client.pause()
            client.stopping.set()

    def read_final_values(self) -> None:
        """Adds a strong read of each counter to `operations`. The clients must have stopped."""
        for counter in COUNTERS:
            wait_until(
                lambda: self.clients[0].record(self.cluster["n1"], counter, STRONG_READ),
                WAIT_SECONDS,
                f"{counter} can be read",
            )
