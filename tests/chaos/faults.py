"""The nodes of a chaos run, its kinds of faults, and the choice of their victims."""

from collections.abc import Callable, Collection
from random import Random
from typing import Any, NamedTuple

import checkout  # noqa: F401
from tests.harness import injectors
from tests.harness.cluster import BIN, PORT_POOL, Cluster
from tests.harness.disks import Disk
from tests.harness.injectors import Fault, Pair
from tests.harness.links import HINDRANCE, Links
from tests.harness.model_disk_node import POWER_LOSS, ModelDiskNode

LOAD = str(BIN / "tests/chaos/covey_chaos_load")

# With room for removed log files, which the disk model keeps until their directory is synced.
SMALL_DISK_MB = 550
LEAST_FREE_MB = 64


class ChaosNode(ModelDiskNode):
    def disk_environment(self):
        # A sync stalls before it reaches the disk model.
        return super().disk_environment() | {"LD_PRELOAD": f"{HINDRANCE}:{POWER_LOSS}"}


class ChaosCluster(Cluster):
    """Its nodes reach each other through links that can be cut."""

    node_type = ChaosNode
    # Of every power cut; if empty, each cut chooses one.
    tear = ""

    def __init__(self, size, knobs):
        super().__init__(size, knobs={"storage.min-free-mb": LEAST_FREE_MB} | knobs)
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        self.disks = {x.name: Disk(x.disk.root) for x in self}
        for node in self:
            self.links.attach(node, self.links.flows)
            node.environment |= self.disks[node.name].environment

    def end(self):
        """Ends everything; the logs stay."""
        self.kill_all()
        for disk in self.disks.values():
            disk.close()
        self.links.close()


class Incident:
    """A fault of a kind in KINDS, on nodes that are not `taken`."""

    def __init__(
        self, name: str, cluster: ChaosCluster, random: Random, taken: Collection[str] = ()
    ) -> None:
        self.kind, self.cluster, self.random = KINDS[name], cluster, random
        free = [x for x in cluster if x.name not in taken]
        small = [x for x in free if name == "full-disk" and cluster.disks[x.name].size_mb]
        chosen = free if self.kind.alone else small or random.sample(free, self.kind.victims)
        self.nodes: list[ChaosNode] = chosen
        self.names: Any = tuple(x.name for x in self.nodes)
        self.text = self.kind.words.format(*self.names)
        self.disk: Disk = cluster.disks[self.names[0]]
        self.outgoing: list[Pair] = [x for x in cluster.links.flows if x[0] == self.names[0]]
        self.incoming: list[Pair] = [x[::-1] for x in self.outgoing]
        self.fault = self.kind.make(self)

    def cut(self, pairs: list[Pair]) -> Fault:
        return injectors.cut(self.cluster.links, pairs)

    def slow(self, delay_s: float = 0.2) -> Fault:
        return injectors.slow(self.cluster.links, self.outgoing + self.incoming, delay_s)

    def cut_power(self) -> Fault:
        # The number of choices in a cut varies, and must not change the later faults.
        return injectors.cut_power(self.nodes, Random(self.random.random()), self.cluster.tear)


class Kind(NamedTuple):
    words: str
    make: Callable[[Incident], Fault]
    victims: int = 1
    hold_s: float = 5
    # It hits all nodes, so no other fault comes at the same time.
    alone: bool = False


KINDS: dict[str, Kind] = {
    "kill": Kind("{} is killed (kill -9)", lambda x: injectors.kill(*x.nodes)),
    "power": Kind("all nodes lose power at once", Incident.cut_power, hold_s=0.2, alone=True),
    "power-one": Kind("{} loses power", Incident.cut_power),
    "freeze": Kind("{} is frozen (SIGSTOP)", lambda x: injectors.pause(*x.nodes), hold_s=10),
    "cut-off": Kind("{} is cut off from all others", lambda x: x.cut(x.outgoing + x.incoming)),
    "cut-link": Kind(
        "the link between {} and {} is cut", lambda x: x.cut([x.names, x.names[::-1]]), victims=2
    ),
    "one-way": Kind(
        "the link from {} to {} is cut, not back", lambda x: x.cut([x.names]), victims=2
    ),
    "deaf": Kind("{} hears nobody, the others hear it", lambda x: x.cut(x.incoming)),
    "mute": Kind("nobody hears {}, it hears the others", lambda x: x.cut(x.outgoing)),
    "slow": Kind("{} has slow links (200 ms each way)", Incident.slow),
    "full-disk": Kind("{} has a full disk", lambda x: x.disk.shrink(LEAST_FREE_MB // 2)),
    "stalled-disk": Kind("{} has a disk whose syncs do not return", lambda x: x.disk.hang()),
}
# Each once, in the short run.
SHORT = "kill", "freeze", "cut-off", "mute", "slow", "full-disk", "stalled-disk", "power"
