"""Random commands on sorted sets."""

from collections.abc import Callable
from typing import Any

from tests.harness.redis_commands import with_parsed_doubles
from tests.harness.redis_differential import Author, Line

# All scores in "lex" are 0, and those in "steps" ascend with the members. Redis defines ranges of
# members only for such sets.
KEYS = ["z1", "z1", "z2", "z2", "z3", "big", "big", "set", "text"]
SOURCES = [*KEYS, "lex", "absent"]
SCORES = ["0", "-0", "1", "1", "1", "2", "-1", "2.5", "0.1", "-7.25", "1e15", "1e300", "-1e308"]
SCORES += ["inf", "+inf", "-inf", "4.9e-324", "-4.9e-324", "0x10", ".5"]
BAD_SCORES = ["nan", "", " 1", "1 ", "1e999", "1e-999", "x", "nx"]
# The index keeps 56 bytes of a member in its nodes.
PREFIXES = ["", "", "", "p" * 54, "p" * 55, "p" * 200]


def member(a: Author) -> str:
    if a.draw.random() < 0.5:
        return a.draw.choice(["a", "b", "c", "", "a\x00", "\xff", "12"])
    return a.draw.choice(PREFIXES) + str(a.draw.randrange(a.one(3, 200)))


def members(a: Author, most: int = 4) -> Line:
    return [member(a) for _ in range(a.draw.randint(1, most))]


def score(a: Author) -> str:
    near = str(a.draw.randrange(-5, 40))
    return a.draw.choice(BAD_SCORES if a.draw.random() < 0.03 else a.one(SCORES, [near]))


def integer(a: Author) -> str:
    return a.number() if a.draw.random() < 0.3 else str(a.draw.randrange(-4, 8))


def bounds(a: Author, kind: str) -> Line:
    if kind == "RANK":
        return [integer(a), integer(a)]
    if kind == "SCORE":
        ends = [a.one("", "(") + score(a) for _ in range(2)]
        return [a.one(ends[0], ends[0], "-inf"), a.one(ends[1], ends[1], "+inf")]
    ends = [a.one(*"[[[[(((x") + member(a) for _ in range(2)]
    return [a.one(*[ends[0]] * 5, "-", "-", "+"), a.one(*[ends[1]] * 5, "+", "+", "-")]


def rarely(a: Author, *choices: Line) -> Line:
    return a.draw.choice(choices) if a.draw.random() < 0.06 else []


def key_for(a: Author, kind: str) -> str:
    return a.draw.choice(["lex", "lex", "lex", "steps", "word"] if kind == "LEX" else KEYS)


def add(a: Author) -> Line:
    options = a.some(["NX", "xx", "GT", "lt", "CH", "ch", "INCR"], 2) * a.one(0, 1)
    pairs = [word for name in members(a, a.one(1, 5)) for word in (score(a), name)]
    return ["ZADD", a.one(*KEYS), *options, *pairs, *rarely(a, ["1"])]


def fill(a: Author) -> Line:
    names = members(a, a.one(10, 900))
    return a.draw.choice(
        [
            ["ZADD", "big", *(x for name in names for x in (str(a.draw.randrange(30)), name))],
            ["ZADD", "lex", *(x for name in names for x in ("0", name))],
            ["ZADD", "steps", "1", "1", "2", "a", "2", "b", "3", "c", "4", "p" * 60],
            ["SADD", "set", *names[:20]],
            ["MSET", "text", "x", "word", "x"],
        ]
    )


def read_range(a: Author) -> Line:
    kind, reverse = a.one("RANK", "SCORE", "SCORE", "LEX"), a.one(False, True)
    ends = bounds(a, kind)[:: -1 if reverse and kind != "RANK" else 1]
    limit = ["LIMIT", integer(a), integer(a)]
    options = a.maybe(limit) if kind != "RANK" else rarely(a, limit, ["limit", "1", "-1"])
    options += rarely(a, ["REV"], ["LIMIT", "1"], ["withscores"], ["no"])
    scores = a.maybe(["WITHSCORES"]) if kind != "LEX" else []
    by = [] if kind == "RANK" else ["BY" + kind]
    rest = [key_for(a, kind), *ends]
    modern = [*rest, *by, *rarely(a, by * 2), *["rev"] * reverse, *options]
    return a.draw.choice(
        [
            ["Z" + "REV" * reverse + "RANGE" + "".join(by), *rest, *options, *scores],
            ["ZRANGE", *modern, *scores],
            ["ZRANGESTORE", a.one("z2", "z3", "text"), *modern],
        ]
    )


def count_or_remove_range(a: Author) -> Line:
    name, kind = a.one(
        ("ZCOUNT", "SCORE"),
        ("ZCOUNT", "SCORE"),
        ("ZLEXCOUNT", "LEX"),
        *((f"ZREMRANGEBY{kind}", kind) for kind in ("RANK", "SCORE", "LEX")),
    )
    return [name, key_for(a, kind), *bounds(a, kind)]


def counted_keys(a: Author, choices: list[str]) -> Line:
    keys = a.some(choices)
    return [*(rarely(a, ["0"], ["-1"], ["9"], ["x"]) or [str(len(keys))]), *keys]


def combine(a: Author) -> Line:
    name = a.one("ZUNION", "ZINTER", "ZDIFF")
    keys = counted_keys(a, SOURCES)
    weights = ["WEIGHTS", *(score(a) for _ in keys[1:])]
    aggregate = ["AGGREGATE", a.one("SUM", "min", "MAX", "max", "no")]
    limit = ["LIMIT", integer(a)]
    options = a.maybe(weights) + a.maybe(aggregate) if name != "ZDIFF" else []
    wrong = rarely(a, weights, aggregate, limit, ["WITHSCORES"], ["WEIGHTS"], ["aggregate"])
    return a.draw.choice(
        [
            [name, *keys, *options, *wrong, *a.maybe(["WITHSCORES"], ["withscores"])],
            [name + "STORE", a.one(*KEYS), *keys, *options, *wrong],
            ["ZINTERCARD", *keys, *a.maybe(limit), *wrong],
        ]
    )


def pop(a: Author) -> Any:
    keys = [*KEYS, "absent"]
    many = [*counted_keys(a, keys), a.one("MIN", "max"), *a.maybe(["COUNT", integer(a)])]
    many += rarely(a, ["COUNT", "1"], ["no"])
    timeout = rarely(a, ["-1"], ["x"]) or ["0.001"]
    blocking = a.one(
        [a.one("BZPOPMIN", "BZPOPMAX"), *a.some(keys), *timeout], ["BZMPOP", *timeout, *many]
    )
    single = [a.one("ZPOPMIN", "ZPOPMAX"), a.one(*keys), *a.maybe([integer(a)]), *rarely(a, ["1"])]
    # A wait takes as long as a tick of the server, so most blocking pops are in a transaction.
    if a.draw.random() < 0.03:
        return blocking
    return a.one(single, ["ZMPOP", *many], [["MULTI"], blocking, ["EXEC"]])


def sample_or_scan(a: Author) -> Any:
    key = a.one(*SOURCES)
    scores = a.maybe(["WITHSCORES"], ["withscores"], ["no"])
    count = a.one("0", "5000", "x", "-9223372036854775808", "9223372036854775807")
    scan = ["ZSCAN", key, a.one(*"0000x"), "COUNT", "5000", *a.maybe(["MATCH", "*1"], ["no"])]
    only = ["ZADD", "one", score(a), "m"]
    repeated = ["ZRANDMEMBER", a.one("one", "absent"), *a.maybe(["-3", *scores])]
    return a.one(["ZRANDMEMBER", key, count, *scores], scan, [only, repeated])


def on_members(a: Author) -> Line:
    key = a.one(*KEYS)
    return a.draw.choice(
        [
            [a.one("ZSCORE", "ZRANK", "ZREVRANK"), a.one(*SOURCES), member(a)],
            [a.one("ZMSCORE", "ZREM"), key, *members(a)],
            ["ZINCRBY", key, score(a), member(a)],
        ]
    )


def on_keys(a: Author) -> Any:
    key = a.one(*KEYS)
    return a.one(
        [a.one("ZCARD", "TYPE", "PEXPIRETIME"), key],
        ["PEXPIREAT", key, "4102444800000"],
        ["COPY", a.one(*SOURCES), a.one("z1", "z2", "z3"), "REPLACE"],
        ["ZRANGE", key, "0", "-1", "WITHSCORES"],
        ["DEL", a.one("z1", "z2", "z3", "set")],
    )


def command(a: Author) -> Any:
    weights: dict[Callable[[Author], Any], int] = {
        add: 20,
        fill: 3,
        read_range: 20,
        count_or_remove_range: 8,
        combine: 10,
        pop: 8,
        sample_or_scan: 4,
        on_members: 18,
        on_keys: 8,
    }
    return a.draw.choices(list(weights), list(weights.values()))[0](a)


def without_negative_zero(reply: Any) -> Any:
    """Redis stores -0 as 0 only in small sets, and covey in all."""
    if isinstance(reply, list):
        return [without_negative_zero(x) for x in reply]
    return {b"-0": b"0", ",-0": ",0"}.get(reply, reply)


def unordered(items: list[Any], width: int) -> list[Any]:
    return sorted(zip(*[iter(items)] * width, strict=True))


def normalize(words: Line, reply: Any) -> Any:
    reply = with_parsed_doubles(without_negative_zero(reply))
    if not isinstance(reply, list) or not reply:
        return reply
    if words[0] == "ZSCAN":
        return [reply[0], unordered(reply[1], 2)]
    if words[0] == "ZRANDMEMBER":
        return unordered(reply, 2 if len(words) > 3 and isinstance(reply[0], bytes) else 1)
    return reply
