"""Checks the replies to increments and reads of counters in linearizable keyspaces."""

import bisect
import collections
from collections.abc import Iterator
from typing import NamedTuple

from merge_checks import REJECTIONS

INCREMENT, STRONG_READ, STALE_READ = "increment", "strong read", "stale read"


class Operation(NamedTuple):
    """Times are those of the monotonic clock. Each counter exists, and is 0 at first."""

    centre: str
    # The keyspace and the key.
    counter: tuple[str, str]
    kind: str
    start: float
    end: float
    # None after an error, and for a read that found no key.
    result: int | None
    error: str = ""


def counter_violations(operations: list[Operation]) -> Iterator[str]:
    applied = [x for x in operations if x.kind == INCREMENT and not x.error.startswith(REJECTIONS)]
    starts = sorted(x.start for x in applied)
    returned = collections.Counter(x.result for x in applied if not x.error)
    yield from (f"{count} increments returned {x}" for x, count in returned.items() if count > 1)
    # A stale read returns a committed value too, so no later strong operation may see less.
    finished = sorted((x.end, x.result) for x in operations if x.result is not None)
    highest = [0]
    for _, result in finished:
        highest.append(max(highest[-1], result))
    for x in operations:
        if x.error:
            continue
        seen = highest[bisect.bisect_left(finished, (x.start,))]
        if x.result is None:
            yield f"the key was missing: {x}"
        elif x.result > bisect.bisect_right(starts, x.end):
            yield f"fewer increments can have been applied: {x}"
        elif x.kind != STALE_READ and x.result < seen + (x.kind == INCREMENT):
            yield f"an earlier operation had returned {seen}: {x}"


def violations(operations: list[Operation]) -> list[str]:
    by_counter = collections.defaultdict(list)
    for x in operations:
        by_counter[x.counter].append(x)
    return [f"{key}: {x}" for key, own in by_counter.items() for x in counter_violations(own)]
