"""Two data centres on loopback, with links between them that can be cut."""

import itertools
from typing import Any

from tests.harness.centres import spread
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.links import Links

NOTICE_SECONDS = 60


class SplitCluster(Cluster):
    """Every node is a replica of every key and has a Redis port. It needs no privileges."""

    def __init__(self, each: int, policies: dict[str, str], settings: dict[str, Any]) -> None:
        """`policies` has the policy of each keyspace. All of them default to LOCAL_QUORUM."""
        local = {"read": "LOCAL_QUORUM", "write": "LOCAL_QUORUM"}
        local["replication"] = f"dc1:{each},dc2:{each}"
        keyspaces = {name: local | {"policy": policy} for name, policy in policies.items()}
        super().__init__(2 * each, keyspaces, settings)
        spread(self, each)
        names = list(self.nodes)
        self.sides = names[:each], names[each:]
        self.far_pairs = [*itertools.product(*self.sides), *itertools.product(*self.sides[::-1])]
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        for node in self:
            self.links.listen(node.name, True)
            node.knobs["redis.port"] = PORT_POOL.take()
            node.environment = self.links.environment(node.name, self.far_pairs)

    def cut(self) -> None:
        self.links.cut(*self.far_pairs)

    def wait_until_split(self) -> None:
        """Until then, writes wait in the cut connections and could still arrive."""
        wait_until(
            lambda: all(self.members_up(x) == set(side) for side in self.sides for x in side),
            NOTICE_SECONDS,
            "each data centre sees that the other is down",
        )

    def heal(self) -> None:
        self.links.heal(*self.far_pairs)
        self.wait_until_whole()

    def close(self) -> None:
        try:
            super().close()
        finally:
            self.links.close()
