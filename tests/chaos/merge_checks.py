"""Checks the final values of a mergeable keyspace against the commands that clients sent."""

import collections
import math
from collections.abc import Iterable
from typing import NamedTuple

INCREMENTS = "INCRBY", "HINCRBY"
ADDS = "SADD", "HSET"
REMOVES = "SREM", "HDEL"
# These errors promise that nothing was written. Any other leaves the outcome unknown.
REJECTIONS = "-CLUSTERDOWN", "-TRYAGAIN"

# A key, and a member or field. The second part is empty for a plain counter.
Element = tuple[str, str]
# A member of a set has the empty value.
Contents = dict[Element, str]


class Command(NamedTuple):
    """A write at LOCAL_QUORUM. Times are those of the monotonic clock."""

    centre: str
    name: str
    element: Element
    # The amount of an increment, or the value of HSET.
    value: str
    start: float
    end: float
    error: str = ""

    @property
    def applied_by(self) -> float:
        """A command with an unknown outcome may be applied at any later time."""
        return math.inf if self.error else self.end


class Period(NamedTuple):
    """A time during which a fault affected one data centre."""

    centre: str
    start: float
    end: float


def may_have_seen(remove: Command, add: Command, isolations: list[Period]) -> bool:
    return remove.applied_by >= add.start and not any(
        x.start <= add.start
        and remove.applied_by <= x.end
        and (add.centre == x.centre) != (remove.centre == x.centre)
        for x in isolations
    )


def has_seen(later: Command, add: Command) -> bool:
    """Two local quorums overlap only if they are in the same data centre."""
    return not later.error and later.centre == add.centre and add.applied_by < later.start


def by_element(commands: Iterable[Command]) -> dict[Element, list[Command]]:
    """Leaves out rejected commands, which must have no effect."""
    groups = collections.defaultdict(list)
    for command in commands:
        if not command.error.startswith(REJECTIONS):
            groups[command.element].append(command)
    return groups


def counter_violation(increments: list[Command], found: str | None) -> str:
    acknowledged = sum(int(x.value) for x in increments if not x.error)
    unknown = [int(x.value) for x in increments if x.error]
    # Bit n is set if some of the unknown amounts, which are positive, add up to n.
    sums = 1
    for amount in unknown:
        sums |= sums << amount
    excess = int(found or 0) - acknowledged
    if excess >= 0 and sums >> excess & 1:
        return ""
    return f"is {found}, but {acknowledged} was acknowledged and {unknown} is unknown"


def surviving_adds(commands: list[Command], isolations: list[Period]) -> list[Command]:
    """The acknowledged adds of one element that no remove can have seen."""
    removes = [x for x in commands if x.name in REMOVES]
    adds = [x for x in commands if x.name in ADDS and not x.error]
    return [x for x in adds if not any(may_have_seen(y, x, isolations) for y in removes)]


def element_violation(commands: list[Command], found: str | None, isolations: list[Period]) -> str:
    if found is None:
        lost = surviving_adds(commands, isolations)
        return f"is missing, but no remove saw {lost[-1]}" if lost else ""
    adds = [x for x in commands if x.name in ADDS and x.value == found]
    if all(any(has_seen(later, add) for later in commands) for add in adds):
        return f"is present with the value {found!r}, which was removed, replaced or never written"
    return ""


def value_violations(commands: list[Command], found: Contents, cuts: list[Period]) -> list[str]:
    """`cuts` are the periods in which a data centre was isolated from all others."""
    groups = by_element(commands)
    violations = []
    for element in sorted({*groups, *found}):
        group, value = groups.get(element, []), found.get(element)
        if group and group[0].name in INCREMENTS:
            text = counter_violation(group, value)
        else:
            text = element_violation(group, value, cuts)
        if text:
            violations.append(f"{' '.join(element).strip()} {text}")
    return violations


def contested_elements(commands: list[Command], isolations: list[Period]) -> int:
    """Counts the elements that last write wins would lose, but that must be present."""
    return sum(
        bool(surviving_adds(group, isolations)) and not surviving_adds(group, [])
        for group in by_element(commands).values()
    )


def differences(contents: dict[str, Contents]) -> list[str]:
    """Compares each node's contents with those of the first."""
    (first, expected), *others = contents.items()
    return [
        f"{first} and {name} differ in {sorted(expected.items() ^ found.items())[:4]}"
        for name, found in others
        if found != expected
    ]


def failures(commands: list[Command], outages: list[Period], refused_percent: int) -> list[str]:
    """Commands that failed although the nodes of their data centre were running."""
    counted = [
        x
        for x in commands
        if not any(y.centre == x.centre and y.start <= x.end and x.start <= y.end for y in outages)
    ]
    failed = [x for x in counted if x.error]
    refused = [x for x in failed if x.error.startswith("-TRYAGAIN")]
    if len(refused) * 100 <= refused_percent * len(counted):
        failed = [x for x in failed if x not in refused]
    return [f"{x.name} {x.element[0]} failed in {x.centre}: {x.error}" for x in failed]
