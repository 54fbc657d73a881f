"""Random stream commands for the differential test (redis_differential.py).

IDs are explicit, or follow one that is ahead of the clock. An idle time is either near zero or
far above LONG_IDLE, so that no reply depends on the speed of the test.

Redis 7.0 computes the lag of a group differently, and creates no consumer for a read or claim that
finds nothing. covey follows Redis 7.2, so `normalize` hides both, and core.streams checks them.
"""

from collections.abc import Callable
from typing import Any

from tests.harness.redis_differential import Author, Line

KEYS = ["s", "s", "s", "t", "t", "u"]
GROUPS = ["g", "g", "g", "g", "", "g\0", "long" * 300]
CONSUMERS = ["c", "c", "d", "", "c\0\xff", "long" * 300, "long" * 300 + "er"]
MAX = "18446744073709551615"
ODD_IDS = ["0", "0-0", "0-*", "-", "+", "$", ">", "", "x", "1-", "-1", "1-2-3", "007-01", "+3", "("]
ODD_IDS += [f"77-{MAX}", MAX, f"{MAX}-{MAX}", MAX + "0", "*-1", "1-1-*", "0" * 128]
LONG_IDLE = 1_000_000
IDLE_TIMES = ["0", "0", "0", "-5", str(LONG_IDLE), "x"]
COUNTS = ["1", "1", "2", "3", "5", "40", "0", "-1", "x"]


def entry_id(a: Author) -> str:
    if a.draw.random() < 0.06:
        return a.draw.choice(ODD_IDS)
    return str(a.draw.randrange(12)) + a.draw.choice(["", "", "-0", "-1", "-2"])


def ids(a: Author) -> Line:
    return [entry_id(a) for _ in range(a.draw.randrange(1, 6))]


def bound(a: Author, end: str) -> str:
    return a.draw.choice([end, end, end, entry_id(a), entry_id(a), "(" + entry_id(a)])


def count(a: Author) -> Line:
    return a.maybe([a.one("COUNT", "count"), a.one(*COUNTS)])


def rarely(a: Author, *choices: Line) -> Line:
    return a.draw.choice(choices) if a.draw.random() < 0.1 else []


def threshold(a: Author) -> Line:
    return a.draw.choice([["MAXLEN", a.one(*COUNTS, "8", "20")], ["minid", entry_id(a)]])


def exact_trim(a: Author) -> Line:
    strategy, value = threshold(a)
    odd = rarely(a, ["LIMIT", a.one(*COUNTS)], ["LIMIT"], threshold(a), ["MAXLEN", "~"])
    usual = [strategy, *a.maybe(["="]), value]
    return (usual if a.draw.random() < 0.9 else []) + odd


def approximate_trim(a: Author, key: str) -> list[Line]:
    """The servers may keep different numbers of entries, so an exact trim follows."""
    strategy, value = threshold(a)
    options = [strategy, "~", value, *a.maybe(["LIMIT", a.one(*COUNTS)])]
    first = a.one(["XTRIM", key, *options], ["XADD", key, *options, "11-*", "f", "v"])
    return [first, ["XTRIM", key, strategy, value], ["XLEN", key]]


def add(a: Author, key: str) -> Line:
    options = [*rarely(a, ["NOMKSTREAM"]), *rarely(a, exact_trim(a))]
    new_id = a.one(entry_id(a), f"{a.draw.randrange(8, 14)}-*")
    fields = a.some(["f", "", "12", "\0\xff", "v" * 200], 2) * 2
    return ["XADD", key, *options, new_id, *fields, *rarely(a, ["odd"])]


def fill(a: Author, key: str) -> list[Line]:
    """Some streams need several nodes of each index."""
    size = a.one(0, 3, 9, 9, 12, 12, 12, 80)
    entries = [["XADD", key, f"{1 + i * 10 // size}-*", "n", str(i)] for i in range(size)]
    group = ["XGROUP", "CREATE", key, "g", "0", "MKSTREAM"]
    reads = [
        ["XREADGROUP", "GROUP", "g", name, "COUNT", str(size // 2), "STREAMS", key, ">"]
        for name in a.some(CONSUMERS, 2)
    ]
    return [["DEL", key], *entries, group, *reads]


def set_id(a: Author, key: str, last_id: str) -> Line:
    counters = [*a.maybe(["ENTRIESADDED", a.one(*COUNTS, "90")]), *a.maybe(["MAXDELETEDID", "4"])]
    return ["XSETID", key, last_id, *counters]


def fill_and_set_id(a: Author, key: str) -> list[Line]:
    """The stream is new, because only Redis 7.0 accepts an ID below that of a deleted entry."""
    return [*fill(a, key), set_id(a, key, a.one("13", entry_id(a))), ["XINFO", "STREAM", key]]


def automatic_ids(key: str) -> list[Line]:
    ahead = ["XADD", key, f"99999999999999-{int(MAX) - 1}", "f", "v"]
    return [["DEL", key], ahead, *[["XADD", key, "*", "f", "v"]] * 2, ["DEL", key]]


def read(a: Author, command: str, options: Line, usual: Line, block: Line) -> Line:
    keys = a.some(KEYS, a.one(1, 1, 3))
    positions = [a.one(*usual, entry_id(a)) for _ in keys]
    odd = rarely(a, ["NOACK"], ["GROUP", "g", "c"], ["BLOCK", "-1"], ["BLOCK", "0.5"], ["no"])
    streams = ["STREAMS", *keys, *positions, *rarely(a, ["0"])]
    return [command, *options, *count(a), *block, *odd, *streams]


def any_read(a: Author, block: Line) -> Line:
    group = ["GROUP", a.one(*GROUPS), a.one(*CONSUMERS), *rarely(a, ["NOACK"])]
    options = a.draw.choices([group, ["COUNT", "1", "NOACK"]], [30, 1])[0]
    if a.draw.random() < 0.3:
        return read(a, "XREAD", [], ["0", "$"], block)
    return read(a, "XREADGROUP", options, [">", ">", ">", "0"], block)


def in_script(words: Line) -> Line:
    """Redis 7.0 refuses BLOCK in a script."""
    return words if "BLOCK" in words else ["EVAL", "return redis.call(unpack(ARGV))", "0", *words]


def group_command(a: Author, key: str, group: str) -> Line:
    position = a.one("0", "$", entry_id(a))
    options = [*a.maybe([], ["ENTRIESREAD", a.one(*COUNTS, "-2")]), *rarely(a, ["MKSTREAM"])]
    choices = [
        [a.one("CREATE", "create", "SETID"), key, group, position, *options],
        ["CREATE", key, group, position, "MKSTREAM", *options],
        ["SETID", key, group, position, *options, *rarely(a, options)],
        [a.one("CREATECONSUMER", "DELCONSUMER"), key, group, a.one(*CONSUMERS)],
        ["DESTROY", key, a.one(group, "", "none")],
    ]
    return ["XGROUP", *a.draw.choice(choices)]


def claim_options(a: Author) -> Line:
    choices = [["FORCE"], ["JUSTID"], ["RETRYCOUNT", a.one(*COUNTS)], ["LASTID", entry_id(a)]]
    choices += [["IDLE", a.one(str(5 * LONG_IDLE), "-9", "9223372036854775807", "x")]]
    choices += [["TIME", a.one("5", "0", "-1", "99999999999999", "x")]]
    return [word for x in a.draw.sample(choices, a.draw.randrange(4)) for word in x]


def single_command(a: Author) -> Line:
    key, group, consumer = a.one(*KEYS), a.one(*GROUPS), a.one(*CONSUMERS)
    interval = [bound(a, "-"), bound(a, "+")]
    idle = a.one(*IDLE_TIMES)
    pending = [*a.maybe([], ["IDLE", idle]), *interval, a.one(*COUNTS), *a.maybe([consumer])]
    claim = [key, group, consumer, idle]
    all_of: list[Callable[[], Line]] = [
        lambda: add(a, key),
        lambda: ["XRANGE", key, *interval, *count(a)],
        lambda: ["XREVRANGE", key, *interval[::-1], *count(a)],
        lambda: a.one(["XLEN", key], ["TYPE", key], ["OBJECT", "ENCODING", key], ["EXISTS", key]),
        lambda: a.one(["XDEL", key, *ids(a)], ["XTRIM", key, *exact_trim(a)]),
        lambda: set_id(a, key, a.one("x", "x", "x", f"{MAX}-{MAX}")),
        lambda: any_read(a, []),
        lambda: any_read(a, []),
        lambda: group_command(a, key, group),
        lambda: ["XACK", key, group, *ids(a)],
        lambda: ["XPENDING", key, group, *a.maybe(pending, pending)],
        lambda: ["XCLAIM", *claim, *ids(a), *claim_options(a)],
        lambda: ["XAUTOCLAIM", *claim, interval[0], *count(a), *a.maybe(["JUSTID"])],
        lambda: ["XINFO", "STREAM", key, *a.maybe(["FULL"], ["full", *count(a)])],
        lambda: ["XINFO", *a.one(["GROUPS", key], ["groups", key], ["CONSUMERS", key, group])],
    ]
    return a.draw.choice(all_of)()


def damaged_command(a: Author) -> Line:
    words = single_command(a)
    if words[0] == "OBJECT":
        return [a.one("XINFO", "XGROUP"), *a.one(["HELP"], ["help", "x"], ["no"], ["no", "s"])]
    return a.draw.choice([words[: a.draw.randrange(1, len(words))], [*words, a.one("no", "COUNT")]])


def command(a: Author) -> Line | list[Line]:
    key, other = a.one(*KEYS), a.one(*KEYS)
    full = ["XINFO", "STREAM", other, "FULL", "COUNT", "0"]
    weighted: list[tuple[float, Callable[[], Line | list[Line]]]] = [
        (85, lambda: single_command(a)),
        (6, lambda: damaged_command(a)),
        (2.5, lambda: fill(a, key)),
        (1, lambda: fill_and_set_id(a, key)),
        (1, lambda: approximate_trim(a, key)),
        (0.3, lambda: automatic_ids(key)),
        (0.2, lambda: any_read(a, ["BLOCK", "1"])),
        (1, lambda: [["MULTI"], any_read(a, ["BLOCK", "0"]), single_command(a), ["EXEC"]]),
        (1, lambda: in_script(any_read(a, []))),
        (1, lambda: [a.one(["COPY", key, other, "REPLACE"], ["RENAME", key, other]), full]),
        (0.3, lambda: a.one(["SET", "u", "text"], ["GET", key], ["DEL", key])),
    ]
    weights, choices = zip(*weighted, strict=True)
    return a.draw.choices(choices, weights)[0]()


def is_large(number: str) -> bool:
    return int(number[1:]) > LONG_IDLE


def has_pending(consumer: list[Any]) -> bool:
    return consumer[consumer.index(b"pending") + 1] not in (":0", [])


def without_times(reply: Any) -> Any:
    """For XINFO, whose lists of pending entries end with a time and a count."""
    if not isinstance(reply, list):
        return reply
    # Redis 7.0 lacks these two fields.
    for name in b"inactive", b"active-time":
        if name in reply:
            reply = reply[: reply.index(name)] + reply[reply.index(name) + 2:]
    result = [without_times(x) for x in reply]
    for i, (name, value) in enumerate(zip(reply, reply[1:])):
        if name in (b"radix-tree-keys", b"radix-tree-nodes", b"seen-time", b"idle"):
            result[i + 1] = value[0]
        elif name in (b"entries-read", b"lag"):
            result[i + 1] = None
        elif name == b"consumers":
            is_listed = isinstance(value, list)
            result[i + 1] = [x for x in result[i + 1] if has_pending(x)] if is_listed else None
        elif name == b"pending" and isinstance(value, list):
            result[i + 1] = [[*x[:-2], is_large(x[-2]) or x[-2], x[-1]] for x in value]
    return result


def normalize(words: Line, reply: Any) -> Any:
    if words[0] == "XTRIM" and words[2:3] in (["MAXLEN"], ["minid"]) and reply[0] == ":":
        # The two commands of `approximate_trim`.
        return ":" if "~" in words or len(words) == 4 else reply
    if words[1:2] == ["CREATECONSUMER"] and reply in (":0", ":1"):
        return ":"
    if isinstance(reply, str) and reply.startswith("-ERR Unbalanced"):
        return "unbalanced"
    if not isinstance(reply, list):
        # In an error, Redis ends a name at its first zero byte.
        return reply.replace("\0", "") if isinstance(reply, str) else reply
    if words[1:] == ["HELP"]:
        return "help"
    if words[0] == "XPENDING" and len(words) > 3:
        return [[*x[:2], is_large(x[2]), x[3]] for x in reply]
    if words[:2] == ["XINFO", "CONSUMERS"]:
        reply = [x for x in reply if has_pending(x)]
    return without_times(reply) if words[0] == "XINFO" else reply
