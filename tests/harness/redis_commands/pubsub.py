"""Pub/sub and monitoring commands for the differential test. Each line has one reply."""

from tests.harness.redis_differential import Author, Line

CHANNELS = ["a", "b", "news.1", ""]
PATTERNS = ["*", "news.*", "[ab]", "?"]
MONITORING = [
    "SLOWLOG RESET",
    "SLOWLOG GET 0",
    "SLOWLOG GET x",
    "SLOWLOG GET -2",
    "SLOWLOG GET 1 2",
    "SLOWLOG LEN 1",
    "SLOWLOG other",
    "LATENCY LATEST",
    "LATENCY LATEST 1",
    "LATENCY HISTORY command",
    "LATENCY RESET",
    "INFO nothing",
    "INFO modules",
    "CONFIG GET maxmemory-policy",
    "CONFIG GET slowlog-max-len",
    "CONFIG RESETSTAT",
    "CLIENT ID 1",
    "CLIENT other",
    "CLIENT KILL 127.0.0.1:1",
    "CLIENT KILL ID 0",
    "CLIENT KILL ID 99999",
    "CLIENT KILL TYPE pubsub",
    "CLIENT KILL TYPE other",
    "CLIENT KILL a b",
    "CLIENT LIST TYPE pubsub",
    "CLIENT LIST ID x",
    "CLIENT LIST x",
    "CLIENT UNBLOCK 99999 ERROR",
    "CLIENT UNBLOCK x",
    "CLIENT UNBLOCK 1 x",
    "COMMAND LIST FILTERBY PATTERN hgeta*",
    "COMMAND LIST FILTERBY MODULE x",
    "COMMAND LIST x",
    "COMMAND GETKEYS get a b",
    "COMMAND GETKEYS other a",
    "COMMAND GETKEYS echo a",
    "COMMAND GETKEYS eval s 0",
    "COMMAND GETKEYS eval s 2 a b c",
    "HINCRBYFLOAT h f inf",
]


def while_subscribed(a: Author) -> Line:
    """Publishes nothing that the connection would receive."""
    prefix = a.one("", "P", "S")
    name = a.draw.choice(PATTERNS if prefix == "P" else CHANNELS)
    return list(
        a.one(
            [prefix + "SUBSCRIBE", name],
            [prefix + "SUBSCRIBE", name],
            [prefix + "UNSUBSCRIBE", name],
            [prefix + "SUBSCRIBE"],
            ["PING", *a.maybe(["x"], ["x", "y"])],
            ["GET", *a.maybe(["k"])],
            ["SPUBLISH", "nobody", "x"],
        )
    )


def survey(a: Author) -> Line:
    return [
        "PUBSUB",
        *a.one(
            [a.one("NUMSUB", "SHARDNUMSUB"), *a.maybe(a.some(CHANNELS))],
            [a.one("CHANNELS", "SHARDCHANNELS"), *a.one(["a"], ["news.*"], ["a", "b"])],
            ["NUMPAT", *a.maybe(["x"])],
            a.maybe(["other"]),
        ),
    ]


def command(a: Author) -> list[Line]:
    publish = [a.one("PUBLISH", "SPUBLISH"), *a.some(CHANNELS)]
    subscribed = [while_subscribed(a) for _ in range(5)]
    leave = [[x[0].replace("SUB", "UNSUB"), x[1]] for x in subscribed if is_subscription(x)]
    return list(
        a.one(
            [*subscribed, *leave, [a.one("", "P", "S") + "UNSUBSCRIBE"]],
            [publish, survey(a)],
            [["MULTI"], publish, ["WATCH", "k"], ["PUBSUB", "NUMPAT"], ["EXEC"]],
            [["EVAL", "return redis.call('publish', 'a', 'x')", "0"]],
            [a.draw.choice(MONITORING).split() for _ in range(3)],
        )
    )


def is_subscription(words: Line) -> bool:
    return len(words) == 2 and words[0] in ("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE")
