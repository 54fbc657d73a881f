"""Redis clients in every data centre that write the same counters, sets and maps."""

import itertools
import random
import ssl
import threading
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from far_cluster import CENTRES, REDIS_PORT, FarCluster, FarNode
from merge_checks import Command, Contents, Element
from tests.harness.resp import Connection

COMMANDS_PER_SECOND = 40
COUNTERS = 4
ELEMENTS = 32
# Longer than the nodes' own request timeout.
TIMEOUT_SECONDS = 10
# The command that reads a key, by the first part of the key's name.
READS = {"counter": "GET", "totals": "HGETALL", "set": "SMEMBERS", "map": "HGETALL"}


class FarConnection(Connection):
    """A TLS connection to a node's Redis port, from inside its data centre."""

    def __init__(self, cluster: FarCluster, node: FarNode, level: str) -> None:
        path = cluster.certificates.path
        context = ssl.create_default_context(cafile=path("ca.crt"))
        context.load_cert_chain(path("client.crt"), path("client.key"))
        # The certificates do not name the addresses of the emulated network.
        context.check_hostname = False
        self.socket = context.wrap_socket(node.place.socket())
        self.socket.settimeout(TIMEOUT_SECONDS)
        self.replies = self.socket.makefile("rb")
        try:
            self.socket.connect((node.address.split(":")[0], REDIS_PORT))
            if (reply := self.run(["COVEY.CONSISTENCY", level])) != "+OK":
                raise ConnectionError(reply)
        except (OSError, AssertionError):
            self.close()
            raise


class Client(threading.Thread):
    """Sends one command at a time, to each node of its data centre in turn. It never retries."""

    def __init__(self, cluster: FarCluster, centre: str, seed: int) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.centre = centre
        self.random = random.Random(f"{seed} {centre}")
        self.connections: dict[str, FarConnection] = {}
        self.paused = False
        # Held while a command is in flight.
        self.sending = threading.Lock()
        self.stopping = threading.Event()

    def run(self) -> None:
        for node in itertools.cycle(self.cluster.nodes_of(self.centre)):
            if self.stopping.wait(1 / COMMANDS_PER_SECOND):
                return
            with self.sending:
                if not self.paused:
                    self.send(node)

    def send(self, node: FarNode) -> None:
        raise NotImplementedError

    def last_reply(self, node: FarNode, *commands: list[str]) -> Any:
        """Sends a pipeline. A failure of the connection is returned as text."""
        try:
            if node.name not in self.connections:
                self.connections[node.name] = FarConnection(self.cluster, node, "LOCAL_QUORUM")
            return self.connections[node.name].run_pipeline(commands)[-1]
        except (OSError, AssertionError) as failure:
            self.disconnect()
            return repr(failure)

    def disconnect(self) -> None:
        while self.connections:
            self.connections.popitem()[1].close()

    def pause(self) -> None:
        """Returns when no command is in flight."""
        self.paused = True
        with self.sending:
            self.disconnect()


class MergeClient(Client):
    def __init__(self, cluster: FarCluster, centre: str, seed: int) -> None:
        super().__init__(cluster, centre, seed)
        self.commands: list[Command] = []
        self.generation = 0

    def draw(self) -> tuple[str, Element, str]:
        counter, amount = str(self.random.randrange(COUNTERS)), str(self.random.randint(1, 1000))
        name = f"e{self.random.randrange(ELEMENTS)}"
        member, field = (f"set:{self.generation}", name), (f"map:{self.generation}", name)
        return self.random.choice(
            [
                ("INCRBY", (f"counter:{counter}", ""), amount),
                ("HINCRBY", ("totals", counter), amount),
                ("SADD", member, ""),
                ("SREM", member, ""),
                ("HSET", field, f"{self.centre}-{len(self.commands)}"),
                ("HDEL", field, ""),
            ]
        )

    def send(self, node: FarNode) -> None:
        name, element, value = self.draw()
        start = time.monotonic()
        reply = self.last_reply(node, [x for x in (name, *element, value) if x])
        error = "" if reply.startswith(":") else reply
        end = time.monotonic()
        self.commands.append(Command(self.centre, name, element, value, start, end, error))


class MergeLoad:
    """One client in each data centre."""

    def __init__(self, cluster: FarCluster, seed: int) -> None:
        self.cluster = cluster
        self.clients = [MergeClient(cluster, centre, seed) for centre in CENTRES]

    @property
    def commands(self) -> list[Command]:
        return [command for client in self.clients for command in client.commands]

    def start(self) -> None:
        for client in self.clients:
            client.start()

    def pause(self) -> None:
        for client in self.clients:
            client.pause()

    def resume(self, but: str = "") -> None:
        for client in self.clients:
            client.paused = client.centre == but

    def stop(self) -> None:
        self.pause()
        for client in self.clients:
            client.stopping.set()

    def use_new_collections(self) -> None:
        """Later writes to the same sets and maps would hide what a fault did to them."""
        for client in self.clients:
            client.generation += 1

    def read(self, node: FarNode, level: str) -> Contents | None:
        """All keys through one node, or None if a read fails."""
        keys = sorted({x.element[0] for x in self.commands})
        try:
            with FarConnection(self.cluster, node, level) as connection:
                return dict(x for key in keys for x in read_key(connection, key))
        except (OSError, AssertionError):
            return None

    def read_replicas(self) -> dict[str, Contents] | None:
        """Each node's own copy, which causes no read repair. None if a read fails."""
        found = {x.name: self.read(x, "LOCAL_ONE") for x in self.cluster}
        readable = {name: x for name, x in found.items() if x is not None}
        return readable if readable == found else None


def read_key(connection: Connection, key: str) -> Iterator[tuple[Element, str]]:
    command = READS[key.split(":")[0]]
    reply = connection.run([command, key])
    if isinstance(reply, str):
        if reply != "$-1":
            raise ConnectionError(reply)
    elif command == "GET":
        yield (key, ""), reply.decode()
    elif command == "SMEMBERS":
        yield from (((key, x.decode()), "") for x in reply)
    else:
        yield from (((key, x.decode()), y.decode()) for x, y in zip(reply[::2], reply[1::2]))
