"""The soak test's guarantees, as checks on recorded values."""

import collections
import dataclasses
import math
import statistics
from collections.abc import Iterable, Sequence
from typing import Any

# Growth that is allowed between the middle and the last third of a run: a factor, plus a constant.
MAX_GROWTH = 1.2
SLACK = {"memory MB": 16, "disk MB": 16, "descriptors": 8}


@dataclasses.dataclass
class Write:
    """A write and all its retries. The times are those of time.time()."""

    started: float
    acknowledged: float = math.inf
    # What a transaction adds to the balance of each item.
    amounts: dict[str, int] = dataclasses.field(default_factory=dict)


def check_prefix(count: int, writes: Sequence[Write], start: float, end: float) -> None:
    """A snapshot from between `start` and `end` has the first `count` writes of a client."""
    least = sum(x.acknowledged < start for x in writes)
    most = sum(x.started <= end for x in writes)
    assert least <= count <= most, f"a snapshot has {count} writes instead of {least} to {most}"


def check_balances(
    items: Iterable[Any], histories: dict[str, list[Write]], start: float, end: float
) -> None:
    """Each client counts its transactions in an item. The counts determine all balances."""
    found = collections.Counter({x["id"]: int(x["balance"]) for x in items})
    expected: collections.Counter[str] = collections.Counter()
    for client, writes in histories.items():
        check_prefix(found[client], writes, start, end)
        for write in writes[: found[client]]:
            expected.update(write.amounts)
    assert found == expected, f"the balances are {found} instead of {expected}"


def apply_change(items: dict[str, Any], old: Any, new: Any) -> None:
    """A stream has each change once, in order for each item."""
    last = items.get(new["id"], {})
    assert old == last, f"the stream has a change from {old} after a change to {last}"
    assert new["changes"] == last.get("changes", 0) + 1, f"the stream skips from {last} to {new}"
    items[new["id"]] = new


def check_jobs(enqueued: set[int], ran: set[int], completed: list[int]) -> None:
    """A job can run again after its worker loses the lock, but it completes only once."""
    assert enqueued <= ran, f"jobs have not run: {sorted(enqueued - ran)[:20]}"
    repeated = [job for job, count in collections.Counter(completed).items() if count > 1]
    assert not repeated, f"jobs have completed twice: {repeated[:20]}"


class CachedKey:
    """The values that a key may have. A write without an acknowledgement may apply late."""

    def __init__(self) -> None:
        self.current: int | None = None
        self.unacknowledged: set[int] = set()

    def check_read(self, value: int | None) -> None:
        if value is None:
            return
        if value in self.unacknowledged:
            self.unacknowledged.remove(value)
            self.current = value
        assert value == self.current, f"the cache returns {value} instead of {self.current}"


def medians_of_thirds(samples: Sequence[float]) -> list[float]:
    bounds = [len(samples) * i // 3 for i in range(4)]
    return [round(statistics.median(samples[x:y])) for x, y in zip(bounds, bounds[1:])]


def check_level(node: str, resource: str, samples: Sequence[float]) -> None:
    _, middle, last = medians_of_thirds(samples)
    limit = middle * MAX_GROWTH + SLACK[resource]
    assert last <= limit, f"{node}: {resource} grew from {middle} to {last}"
