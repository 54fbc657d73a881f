"""The soak test's guarantees, as checks on recorded values."""

import collections
import dataclasses
import math
import statistics
from collections.abc import Iterable, Sequence
from typing import Any

# Growth that is allowed between the middle and the last third of a run: a factor, and a constant.
MAX_GROWTH = {
    # The allocator keeps part of each thread's peak, so memory rises in steps without a leak.
    "memory MB": (1.1, 8),
    "disk MB": (1.2, 16),
    "files": (1, 8),
    "descriptors": (1, 8),
    "highest file ID": (1, 2),
}
# An application that makes no progress for longer than this has an outage.
MAX_UNREPORTED_SECONDS = 10
# Any fault can raise these alerts. They describe an effect, and blame no resource of a node.
SYMPTOMS = {
    "CoveyArchiverFailing",
    "CoveyElectionsFrequent",
    "CoveyLocksOld",
    "CoveyPartitionsDegraded",
    "CoveyPartitionsLeaderless",
    "CoveyRequestsFail",
    "CoveyRestorePointOverdue",
    "CoveySlow",
    "CoveyTriggerFailing",
}

# The labels of an alert, including `alertname`.
Alert = dict[str, str]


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


def apply_delivery(items: dict[str, Any], new: Any) -> None:
    """A trigger may repeat changes, but skips none."""
    last = items.get(new["id"], {}).get("changes", 0)
    assert new["changes"] <= last + 1, f"the trigger skips from change {last} to {new}"
    if new["changes"] > last:
        items[new["id"]] = new


def check_same_items(copy: str, found: dict[str, Any], table: dict[str, Any]) -> None:
    odd = [(found.get(x), table.get(x)) for x in found | table if found.get(x) != table.get(x)]
    assert not odd, f"{copy} and the table differ in {len(odd)} items: {odd[:10]}"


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


def matches(alert: Alert, patterns: Iterable[Alert]) -> bool:
    return any(x.items() <= alert.items() for x in patterns)


class AlertJudge:
    """Compares the alerts with the faults and with the progress of the applications."""

    def __init__(self) -> None:
        # For each application: its count of steps, and the time at which the count last rose.
        self.advanced: dict[str, tuple[int, float]] = {}
        # The last time at which an alert named the cause of a fault.
        self.reported = -math.inf
        # The longest time without progress, for each application. The caller may clear it.
        self.stalls: dict[str, float] = {}

    def observe(
        self, now: float, progress: dict[str, int], firing: list[Alert], causes: list[Alert] | None
    ) -> None:
        """`causes` are the alerts that would name the present fault, or None in a calm period."""
        assert causes is not None or not firing, f"alerts fire in a calm period: {firing}"
        for alert in firing:
            if matches(alert, causes or []):
                self.reported = now
            else:
                assert alert["alertname"] in SYMPTOMS, f"an alert names a wrong cause: {alert}"
        for name, count in progress.items():
            last, since = self.advanced.setdefault(name, (count, now))
            if count > last:
                stall, unreported = now - since, now - max(since, self.reported)
                assert unreported <= MAX_UNREPORTED_SECONDS, (
                    f"'{name}' made no progress for {stall:.0f} s, "
                    f"and no alert named the cause in the last {unreported:.0f} s"
                )
                self.stalls[name] = max(stall, self.stalls.get(name, 0))
                self.advanced[name] = count, now


def medians_of_thirds(samples: Sequence[float]) -> list[float]:
    bounds = [len(samples) * i // 3 for i in range(4)]
    return [round(statistics.median(samples[x:y])) for x, y in zip(bounds, bounds[1:])]


def is_level(resource: str, samples: Sequence[float]) -> bool:
    _, middle, last = medians_of_thirds(samples)
    factor, constant = MAX_GROWTH[resource]
    return last <= middle * factor + constant
