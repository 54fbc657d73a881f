"""Random calls of SORT, SMOVE, LCS and OBJECT."""

from collections.abc import Callable
from typing import Any

from tests.harness.redis_differential import Author, Line

SOURCES = ["list", "list", "set", "zset", "words", "out", "w_1", "none"]
ELEMENTS = ["1", "2", "3", "10", "-4", "2.5", "2.0", "", " 7", "inf"]
# No number is out of range, because Redis then keeps failing until something resets errno.
WORDS = ["b", "a", "ab", "B", "1", "1e3", "nan", "\xe9"]
PATTERNS = ["w_*", "h_*->f", "h_*->g", "h_*->", "h_*", "w_*->f", "*", "#", "fixed"]
SETS = ["s1", "s2", "s3", "w_1"]


def change(a: Author) -> Line:
    element, weight = a.one(*ELEMENTS), a.draw.choices([a.one(*ELEMENTS), "x"], [30, 1])[0]
    choices = [
        ["RPUSH", "list", *a.some(ELEMENTS)],
        ["LTRIM", "list", "-8", "-1"],
        [a.one("SADD", "SREM"), "set", element],
        ["ZADD", "zset", a.one("-1", "0", "2.5", "inf"), element],
        ["SADD", "words", a.one(*WORDS)],
        ["SET", f"w_{element}", weight],
        ["HSET", f"h_{element}", a.one("f", "g"), weight],
        ["DEL", a.one(*SOURCES, f"w_{element}", f"h_{element}")],
    ]
    return a.draw.choice(choices)


def sort(a: Author) -> list[Line]:
    source = a.one(*SOURCES)
    by = a.maybe([], ["BY", a.one(*PATTERNS)], ["by", "nosort"])
    alpha = a.maybe(["ALPHA"])
    ends = [a.one(a.number(), "0", "1", "3") for _ in range(2)]
    limit = a.maybe([], ["LIMIT", *ends])
    store = a.maybe([], ["STORE", a.one("out", "out", "words")])
    keeps_order = bool(by) and "*" not in by[1]
    # Redis may choose the order of a set, and of equal texts unless it sorts a whole list.
    if keeps_order and source in ("set", "words") and not store:
        by = []
    elif by and not keeps_order and (source != "list" or limit):
        alpha = []
    gets = [["GET", a.one(*PATTERNS)] for _ in range(a.draw.randrange(3))]
    options = [by, alpha, limit, store, a.maybe(["DESC"], ["asc"]), *gets]
    a.draw.shuffle(options)
    mistakes: list[Line] = [[], ["LIMIT", "1"], ["BY"], ["no"]]
    wrong = a.draw.choices(mistakes, [30, 1, 1, 1])[0]
    words = [a.one("SORT", "SORT", "SORT_RO"), source, *sum(options, []), *wrong]
    return [words, ["LRANGE", store[1], "0", "-1"]] if store else [words]


def lcs(a: Author) -> list[Line]:
    letters = a.one("ab", "abcd\x00\xff", "a")
    text = "".join(a.draw.choices(letters, k=a.one(0, 3, 12, 63, 64, 65, 200)))
    choices = [["LEN"], ["IDX"], ["idx"], ["WITHMATCHLEN"], ["MINMATCHLEN", a.number()], ["no"]]
    options = a.draw.choices(choices, [2, 4, 4, 4, 4, 1], k=a.draw.randrange(4))
    keys = a.draw.choices(["t1", "t2", "none", "set"], [9, 9, 1, 1], k=2)
    return [["SET", a.one("t1", "t2"), text], ["LCS", *keys, *sum(options, [])]]


def smove(a: Author) -> list[Line]:
    source, target = a.one(*SETS), a.one(*SETS)
    move = ["SMOVE", source, target, a.one(*WORDS[:2])]
    return [["SADD", a.one(*SETS[:2]), a.one(*WORDS[:2])], move, ["SMEMBERS", target]]


def describe(a: Author) -> Line:
    key = a.one("list", "none")
    return ["OBJECT", a.one("ENCODING", "refcount", "FREQ", "HELP", "no"), *a.maybe([key], [key])]


def command(a: Author) -> Any:
    choices: list[Callable[[Author], Any]] = [change, sort, lcs, smove, describe]
    return a.draw.choices(choices, [8, 8, 2, 1, 1])[0](a)


def normalize(words: Line, reply: Any) -> Any:
    if words[0] == "OBJECT":
        # Redis 7.0 has no compact encoding for small lists.
        reply = b"quicklist" if reply == b"listpack" else reply
        # The help and the advice after an error describe each server.
        return "help" if isinstance(reply, list) else str(reply).split(".")[0]
    return sorted(reply) if words[0] == "SMEMBERS" and isinstance(reply, list) else reply
