"""Imports that replay writes, and their sources: a server or a Redis Cluster."""

import binascii
import contextlib
import itertools
import os
import pathlib
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import Any

from tests.harness.apps import url
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.migration_case import EXPIRY_S, MigrationCase, contents
from tests.harness.programs import BIN
from tests.harness.redis_case import redis
from tests.harness.redis_servers import SERVER

SLOTS = 16384
# As a managed service has them.
RESTRICTED = [x for name in ("PSYNC", "SYNC", "CONFIG") for x in ("--rename-command", name, "")]


def port_of(client: Any) -> int:
    return int(client.connection_pool.connection_kwargs["port"])


def run(client: Any, *commands: str) -> None:
    for command in commands:
        client.execute_command(*command.split())


def slot_of(tag: str) -> int:
    return binascii.crc_hqx(tag.encode(), 0) % SLOTS


def cluster_command(node: Any, *words: Any) -> Any:
    return node.execute_command("CLUSTER", *words)


def await_cluster(nodes: list[Any]) -> None:
    wait_until(
        lambda: all(b"state:ok" in cluster_command(x, "INFO") for x in nodes), 120, "a cluster"
    )


def write_round(primaries: list[Any], number: int) -> None:
    """Writes that show if they are lost or repeated, to the shard of the tag `number` % 50."""
    tag = str(number % 50)
    block = primaries[slot_of(tag) * len(primaries) // SLOTS].pipeline()
    key = f"{{{tag}}}"
    block.incr(key + "n").rpush(key + "list", number).hincrby(key + "hash", number % 7)
    block.set(key + "new", number).expireat(key + "new", EXPIRY_S)
    block.rename(key + "new", f"{key}{number % 3}").delete(f"{key}{(number + 1) % 3}").execute()


@contextlib.contextmanager
def writing(primaries: list[Any]) -> Iterator[None]:
    """The caller may replace a primary in the list."""
    stop = threading.Event()

    def write() -> None:
        for number in itertools.takewhile(lambda _: not stop.wait(0.005), itertools.count()):
            with contextlib.suppress(redis.RedisError):
                write_round(primaries, number)

    for number in range(50):
        write_round(primaries, number)
    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        stop.set()
        writer.join()


class ReplayCase(MigrationCase):
    def replay(self, *arguments: Any) -> Any:
        return self.cluster.covey("import", "--redis-port", self.port, *arguments)

    def assert_copied(self, server: Any) -> None:
        self.assert_holds(self.default, contents(server))
        self.assert_holds(self.db1, contents(self.connect(port_of(server), 1)))

    def assert_has_shards(self, primaries: list[Any]) -> None:
        self.assert_holds(self.default, {k: v for x in primaries for k, v in contents(x).items()})

    def source(self, program: Any = SERVER, diskless: str = "yes") -> Any:
        if not os.path.exists(program):
            self.skipTest("run make redis-servers")
        self.server = self.start_server(program)
        self.url = url(port_of(self.server))
        run(self.server, f"CONFIG SET repl-diskless-sync {diskless} repl-diskless-sync-delay 0")
        run(self.server, "CONFIG SET repl-backlog-size 64mb")
        return self.server

    def cluster_node(self, known: list[Any], *options: str) -> Any:
        bus = str(int(PORT_POOL.take()))
        settings = (
            f"--cluster-enabled yes --cluster-port {bus} --cluster-config-file {bus}"
            f" --dbfilename {bus}.rdb --repl-diskless-sync-delay 0 --repl-backlog-size 64mb"
            " --cluster-replica-validity-factor 0 --cluster-allow-replica-migration no"
        )
        if "--tls-cluster" in options:
            settings += f" --tls-port {int(PORT_POOL.take())}"
        node = self.start_server(SERVER, *settings.split(), *options)
        cluster_command(node, "SET-CONFIG-EPOCH", len(known) + 1)
        for other in known:
            cluster_command(other, "MEET", "127.0.0.1", port_of(node), bus)
        return node

    def cluster_source(self, size: int, *options: str) -> list[Any]:
        """The primaries, in the order of their slots."""
        nodes: list[Any] = []
        for i in range(size):
            nodes.append(self.cluster_node(nodes, *options))
            own = [x for x in range(SLOTS) if x * size // SLOTS == i]
            cluster_command(nodes[i], "ADDSLOTSRANGE", own[0], own[-1])
        await_cluster(nodes)
        self.url = url(port_of(nodes[0]))
        return nodes

    def follow(self, *options: str, until: str = "following") -> Any:
        log = tempfile.NamedTemporaryFile(dir=self.home)
        self.addCleanup(log.close)
        self.said = pathlib.Path(log.name).read_text
        node = "--node", self.cluster["n1"].address, "--redis-port", str(self.port)
        command = [BIN / "covey", "import", self.url, "--follow", *node, *options]
        self.follower = subprocess.Popen(command, stderr=log)
        self.addCleanup(self.follower.wait)
        self.addCleanup(self.follower.kill)
        self.await_follower(lambda: until in self.said(), f"the import says '{until}'")
        return self.follower

    def await_follower(self, condition: Callable[[], Any], what: str) -> None:
        def holds() -> bool:
            self.assertIsNone(self.follower.poll(), self.said())
            return bool(condition())

        wait_until(holds, 120, what)

    def await_write(self, server: Any, key: str) -> None:
        value = b"%d" % server.incr(key)
        self.await_follower(lambda: self.default.get(key) == value, f"{key} arrives")

    def finish(self, code: int = 0) -> Any:
        outcome = self.replay(self.url, "--finish", "--verify")
        self.assert_says(outcome, code, " 0 different", "finished with")
        return outcome


class PartitionedCase(ReplayCase):
    keyspaces = MigrationCase.keyspaces | {
        "default": {"policy": "linearizable", "partitions": 4, "transactions": True},
        "db1": {"policy": "linearizable", "partitions": 2, "hash-tags": True},
    }
