"""What can happen to a data centre, or to the line between two."""

import random
from typing import Any

import checkout  # noqa: F401
from clients import Load
from far_cluster import CENTRES, FarCluster
from merge_load import MergeLoad
from tests.harness import injectors
from tests.harness.cluster import wait_until
from tests.harness.injectors import Fault
from tests.harness.wide_area import degrade

# Until the others have what a data centre has acknowledged.
COPY_SECONDS = 60


class FarFault:
    words = ""
    # Whether clients of the data centre have nobody to ask meanwhile.
    silences = False
    # Whether no data enters or leaves the data centre.
    isolates = False

    def __init__(
        self, cluster: FarCluster, loads: dict[str, Load], merging: MergeLoad, choice: random.Random
    ):
        self.cluster = cluster
        self.loads = loads
        self.merging = merging
        self.centre = choice.choice(CENTRES)
        self.lines = cluster.area.lines_of(self.centre)
        self.line = choice.choice(self.lines)

    @property
    def text(self) -> str:
        return self.words.format(self.centre)

    @property
    def connected(self) -> set[str]:
        """The data centres that reach every leader that a majority can elect."""
        return set(CENTRES) - {self.centre}

    def prepare(self) -> Fault:
        """Returns the fault once it may be injected."""
        raise NotImplementedError


class CutOff(FarFault):
    words = "{} is cut off from the others"
    isolates = True

    def prepare(self) -> Fault:
        return degrade(self.lines, 1, 100)


class Freeze(FarFault):
    words = "all nodes of {} are frozen (SIGSTOP)"
    silences = True

    def prepare(self) -> Fault:
        return injectors.pause(*self.cluster.nodes_of(self.centre))


class LoseDisks(FarFault):
    """What only this data centre has acknowledged would be lost, so that its clients wait."""

    words = "all nodes of {} are killed, and their disks are lost"
    silences = True

    def prepare(self) -> Fault:
        self.loads[self.centre].time("pause")
        wait_until(self.others_have_it, COPY_SECONDS, f"the others have what {self.centre} has")
        self.copy_mergeable_keys()
        return injectors.wipe(*self.cluster.nodes_of(self.centre))

    def copy_mergeable_keys(self) -> None:
        """All data centres write these keys, so the nodes are equal only while all pause."""
        self.merging.pause()
        other = next(x for x in self.cluster if x.place.name != self.centre)

        def is_copied() -> bool:
            merged = self.merging.read(other, "ALL")
            return merged is not None and merged == self.merging.read(other, "LOCAL_ONE")

        wait_until(is_copied, COPY_SECONDS, f"{other.name} has all mergeable writes")
        self.merging.resume(but=self.centre)

    def others_have_it(self) -> bool:
        """The keys that clients of this data centre write."""
        return self.cluster.is_equal(f"chaos-{self.centre}")


class LineFault(FarFault):
    delay_factor = 1.0
    loss_percent = 0.5

    @property
    def text(self) -> str:
        return self.words.format(" and ".join(x.name for x in self.line.ends))

    @property
    def connected(self) -> set[str]:
        ends = self.line.ends if self.loss_percent == 100 else ()
        return set(CENTRES) - {x.name for x in ends}

    def prepare(self) -> Fault:
        return degrade([self.line], self.delay_factor, self.loss_percent)


class CutLine(LineFault):
    words = "the link between {} is cut"
    loss_percent = 100.0


class Slow(LineFault):
    words = "the link between {} has four times the latency"
    delay_factor = 4.0


class Lossy(LineFault):
    words = "the link between {} loses 3 % of the packets"
    loss_percent = 3.0


KINDS: dict[str, Any] = {
    "cut-off": CutOff,
    "freeze": Freeze,
    "lose-disks": LoseDisks,
    "cut-line": CutLine,
    "slow": Slow,
    "lossy": Lossy,
}
