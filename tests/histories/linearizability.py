"""Decides whether a single Redis server could have given every reply of a history."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from history import NO_SUCH_KEY, Command, Op, Outcome

# The value of a key: None, a string, or a frozenset of strings.
Value = Any
# The values of both keys of a history.
Pair = tuple[Value, Value]
# States searched for one history.
SEARCH_LIMIT = 300_000


def step(value: Value, command: Command) -> Iterator[tuple[Value, Any]]:
    """The sequential specification of one key: every next value and reply that Redis allows."""
    match command:
        case ("GET",):
            yield value, value
        case ("SET", new):
            yield new, "OK"
        case ("SET", new, "NX", *_):
            yield (new, "OK") if value is None else (value, None)
        case ("SET", new, "IFEQ", old):
            yield (new, "OK") if value == old else (value, None)
        case ("DEL",):
            yield None, int(value is not None)
        case ("DELIFEQ", old):
            yield (None, 1) if value == old else (value, 0)
        case ("EXPIRE", _):  # always later than the end of the run
            yield value, int(value is not None)
        case ("INCR",):
            total = int(value or 0) + 1
            yield str(total), total
        case ("APPEND", token):
            text = (value or "") + token
            yield text, len(text)
        case ("SADD", member):
            members = value or frozenset()
            yield members | {member}, int(member not in members)
        case ("SPOP",):
            if value is None:
                yield None, None
            for member in value or ():
                yield value - {member} or None, member
        case ("SMEMBERS",):
            yield value, sorted(value or ())
        case ("WATCH", *_) | ("UNWATCH",):
            yield value, "OK"
        case ("TXN", seen, queued):
            yield value, None  # an abort is always allowed
            if value == seen:
                yield from step(value, queued)
        case _:
            raise ValueError(f"no model for {command}")


def step_pair(pair: Pair, command: Command) -> Iterator[tuple[Pair, Any]]:
    """Like `step`, for both keys. A command on one key uses the first."""
    match command:
        case ("MGET",):
            yield pair, list(pair)
        case ("MSET", new):
            yield (new, new), "OK"
        case ("RENAME", source) if pair[source] is None:
            yield pair, NO_SUCH_KEY
        case ("RENAME", source):
            yield (pair[1], None) if source else (None, pair[0]), "OK"
        case ("TRANSFER", payer, amount, seen):
            if seen:
                yield pair, None  # an abort is always allowed
            if all(pair[key] == value for key, value in seen.items()):
                totals = [int(value or 0) + amount for value in pair]
                totals[payer] -= 2 * amount
                replies = ["OK" if seen else totals[payer], totals[1 - payer]]
                yield (str(totals[0]), str(totals[1])), replies
        case _:
            for after, reply in step(pair[0], command):
                yield (after, pair[1]), reply


def linearizable(history: list[Op], limit: int) -> bool | None:
    """Wing and Gong's search with Lowe's memoization. None if it needs over `limit` states."""
    ops = [op for op in history if op.outcome in (Outcome.DONE, Outcome.UNKNOWN)]
    ops.sort(key=lambda op: op.done)  # the stack then tries acknowledged operations first
    # A state is the bit set of the operations placed so far, and the resulting values.
    stack: list[tuple[int, Pair]] = [(0, (None, None))]
    seen = set(stack)
    while stack:
        placed, pair = stack.pop()
        left = [(i, op) for i, op in enumerate(ops) if not placed >> i & 1]
        first_end = min((op.end for _, op in left if op.done), default=None)
        if first_end is None:
            return True
        if len(seen) > limit:
            return None
        for i, op in left:
            if op.start > first_end:
                continue
            for after, reply in step_pair(pair, op.command):
                fits = reply == op.reply if op.done else after != pair
                state = placed | 1 << i, after
                if fits and state not in seen:
                    seen.add(state)
                    stack.append(state)
    return False


def anomaly(ops: list[Op], limit: int = SEARCH_LIMIT) -> str | None:
    """The kind of anomaly, if there is one."""
    found = linearizable(ops, limit)
    if found is not False:
        return None if found else "undecided"
    lenient = [
        replace(op, outcome=Outcome.UNKNOWN) if op.outcome is Outcome.REFUSED else op for op in ops
    ]
    return "refused-but-applied" if linearizable(lenient, limit) else "not-linearizable"
