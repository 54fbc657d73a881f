"""Linearizable keyspaces in named data centres, whose links can be delayed and cut."""

import contextlib
import itertools
import json
from collections.abc import Sequence
from typing import Any

from tests.harness import dynamodb
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.centres import place
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.links import Links
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

CENTRES = "east", "west", "north"
WAIT_SECONDS = 120
EVERYWHERE = {"policy": "linearizable", "replication": "east:1,west:1,north:1"}
# Redis database 0, and the DynamoDB tables.
KEYSPACES = {"default": EVERYWHERE, "dynamodb": dynamodb.TABLES["dynamodb"] | EVERYWHERE}


def create_table(port: int, name: str, **keys: str) -> None:
    """`keys` has the type of each key attribute. By default, the key is the string `id`."""
    keys = keys or {"id": "S"}
    with contextlib.closing(dynamodb.Connection(port)) as connection:
        connection.call(
            "CreateTable",
            TableName=name,
            KeySchema=[{"AttributeName": x, "KeyType": y} for x, y in zip(keys, ("HASH", "RANGE"))],
            AttributeDefinitions=[{"AttributeName": x, "AttributeType": keys[x]} for x in keys],
            BillingMode="PAY_PER_REQUEST",
        )


class RegionCluster(ClusterOfAnyVersion):
    """Clients can still reach a data centre that is cut off. It needs no privileges."""

    def __init__(self, centres: Sequence[str] = CENTRES, keyspaces: Any = KEYSPACES) -> None:
        """`centres` has the data centre of each node. Each keyspace is a Redis database, except
        the one that has the tables."""
        super().__init__(len(centres), keyspaces)
        self.centres = dict(zip(self.nodes, centres))
        place(self, self.centres)
        self.databases = [x for x in keyspaces if x != "dynamodb"]
        self.redis_ports = with_redis(self, **{"redis.databases": json.dumps(self.databases)})
        pairs = itertools.permutations(self.nodes, 2)
        self.far_pairs = [(x, y) for x, y in pairs if self.centres[x] != self.centres[y]]
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        for node in self:
            self.links.attach(node, self.far_pairs)
            if "dynamodb" in keyspaces:
                node.knobs["dynamodb.port"] = PORT_POOL.take()
        self.keyspaces = list(keyspaces)

    def start(self) -> None:
        super().start()
        for keyspace in self.keyspaces:
            self.wait_for_leaders(keyspace, *self.centres.values())

    def nodes_in(self, centre: str) -> list[Any]:
        return [x for x in self if self.centres[x.name] == centre]

    def redis_port(self, centre: str) -> int:
        return self.redis_ports[self.nodes_in(centre)[0].name]

    def dynamodb_port(self, centre: str) -> int:
        return dynamodb.port_of(self.nodes_in(centre)[0])

    def connect(self, centre: str, keyspace: str = "default") -> Connection:
        connection = Connection(self.redis_port(centre), WAIT_SECONDS)
        connection.run(["SELECT", self.databases.index(keyspace)])
        return connection

    def alter(self, keyspace: str, *options: str) -> None:
        outcome = self.covey("keyspace", "alter", keyspace, "--delete-data", *options)
        assert outcome.code == 0, outcome.err

    def partitions(self, keyspace: str) -> list[Any]:
        """As `covey status` reports them. No node may be cut off."""
        status = self.status(next(x.name for x in self if x.process)) or {}
        return [x for x in status.get("partitions", []) if x["keyspace"] == keyspace]

    def wait_for_leaders(self, keyspace: str, *centres: str) -> list[Any]:
        """Returns the leader of each partition, once all are running in these data centres."""
        allowed = [x.name for x in self if x.process and self.centres[x.name] in centres]

        def leaders() -> list[Any]:
            names = [x["leader"] for x in self.partitions(keyspace)]
            return [self[x] for x in names] if set(names).issubset(allowed) else []

        what = f"{keyspace} is led from {' or '.join(sorted(set(centres)))}"
        return list(wait_until(leaders, WAIT_SECONDS, what))

    def lead_from(self, centre: str) -> None:
        for keyspace in self.keyspaces:
            self.alter(keyspace, "--leaders", centre)
        for keyspace in self.keyspaces:
            self.wait_for_leaders(keyspace, centre)

    def stale_reads(self, centre: str) -> int:
        return sum(self.statistic(x.name, "raft.stale_reads") for x in self.nodes_in(centre))

    def delay(self, round_trip_ms: float) -> None:
        self.links.slow(round_trip_ms / 2000, *self.far_pairs)

    def cut_off(self, centre: str) -> None:
        self.links.cut(*(x for x in self.far_pairs if centre in map(self.centres.get, x)))

    def reconnect(self) -> None:
        """Keeps the delay."""
        self.links.change(self.far_pairs, "cut", False)
        self.wait_until_whole()

    def kill(self, *nodes: Any) -> None:
        for node in nodes:
            node.kill()

    def restart(self, *nodes: Any) -> None:
        for node in nodes:
            node.start()
        self.wait_until_whole()

    def close(self) -> None:
        try:
            super().close()
        finally:
            self.links.close()
