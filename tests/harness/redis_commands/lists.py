"""Random commands on lists."""

from collections.abc import Callable

from tests.harness.redis_differential import Author, Line

KEYS = ["l1", "l1", "l1", "l2", "l2", "l3", "text"]
ELEMENTS = ["a", "a", "b", "c", "", "12", "\x00\xff"]
TIMEOUTS = ["0", "1", "0.5", "0.001", "1e2", "-1", "x", ""]


def index(a: Author) -> str:
    return a.number() if a.draw.random() < 0.2 else str(a.draw.randrange(-12, 12))


def side(a: Author) -> str:
    return a.draw.choices(["LEFT", "right", "up"], [9, 9, 1])[0]


def multi_pop(a: Author) -> Line:
    keys = a.some(KEYS)
    count = a.number() if a.draw.random() < 0.1 else str(len(keys))
    options = a.maybe(["COUNT", index(a)], ["count", "2"], ["COUNT"], ["COUNT", "1", "COUNT", "1"])
    return [count, *keys, side(a), *options]


def search_options(a: Author) -> Line:
    # Redis 7.0 overflows when it negates the smallest integer.
    numbers = [index(a).replace("5808", "5807"), "0", "2", "-1"]
    options = [[a.one("RANK", "count", "MAXLEN"), a.one(*numbers)] for _ in range(3)]
    chosen = [word for option in options[: a.draw.randrange(4)] for word in option]
    wrong: list[Line] = [[], ["RANK"], ["no", "1"]]
    return chosen + a.draw.choices(wrong, [18, 1, 1])[0]


def plain_command(a: Author) -> Line:
    key, other, element = a.one(*KEYS), a.one(*KEYS), a.one(*ELEMENTS)
    choices: list[Callable[[], Line]] = [
        lambda: [a.one("LPUSH", "RPUSH"), key, *a.some(ELEMENTS, 9)],
        lambda: [a.one("LPUSH", "RPUSH", "LPUSHX", "RPUSHX"), key, *a.some(ELEMENTS)],
        lambda: [a.one("LPOP", "RPOP"), key, *a.maybe([], [index(a)], ["1", "1"])],
        lambda: [a.one("LLEN", "TYPE", "PEXPIRETIME"), key],
        lambda: ["LINDEX", key, index(a)],
        lambda: ["LRANGE", key, index(a), index(a)],
        lambda: ["LTRIM", key, a.one("0", "1", index(a)), a.one("-1", "-2", index(a))],
        lambda: ["LSET", key, index(a), element],
        lambda: ["LINSERT", key, a.one("BEFORE", "after", "no"), a.one(*ELEMENTS), element],
        lambda: ["LREM", key, index(a), element],
        lambda: ["LPOS", key, element, *search_options(a)],
        lambda: ["LMOVE", key, other, side(a), side(a)],
        lambda: ["RPOPLPUSH", key, other],
        lambda: ["LMPOP", *multi_pop(a)],
        lambda: a.one(
            ["SET", "text", "x"],
            ["DEL", key],
            ["PEXPIREAT", key, "4102444800000"],
            ["RENAME", "l3", key],
            ["COPY", "l1", key, "REPLACE"],
        ),
    ]
    return a.draw.choice(choices)()


def blocking_command(a: Author, key: str) -> Line:
    other, timeout = a.one(*KEYS), a.one(*TIMEOUTS)
    choices = [
        [a.one("BLPOP", "BRPOP"), *a.maybe([other]), key, timeout],
        ["BLMOVE", key, other, side(a), side(a), timeout],
        ["BRPOPLPUSH", key, other, timeout],
        ["BLMPOP", timeout, "2", other, key, side(a), *a.maybe(["COUNT", index(a)])],
    ]
    return a.draw.choice(choices)


def command(a: Author) -> list[Line]:
    """A blocking command follows a push, or runs inside MULTI, so it never waits."""
    key = a.one(*KEYS)
    chance = a.draw.random()
    if chance < 0.08:
        return [["RPUSH", key, "a"], blocking_command(a, key)]
    if chance < 0.2:
        blocking = a.one(blocking_command(a, key), ["BLMPOP", a.one(*TIMEOUTS), *multi_pop(a)])
        return [["MULTI"], plain_command(a), blocking, plain_command(a), ["EXEC"]]
    return [plain_command(a), *a.one([], [], [["LRANGE", key, "0", "-1"]])]
