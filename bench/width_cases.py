"""The operations of bench/width.py, their budgets, and the notation in which they are written.

A table has cases, separated by `|` or a line break. A case is a word of sizes (see SIZES), and then
commands that are separated by `;`. Together the commands are one operation, which is measured once
for each size n. In their words:

  @h       is a key that holds a hash of n elements. FILLS lists the other letters.
  %h       is the reply to DUMP of that key.
  #i #k    are the number of the operation, and that number modulo 500. #o is #i less 5,000.
  #r       is a random number below n. It is the same at the same position of each command.
  #n #v    are n, and a value of n bytes.
  a,b*10   repeats the words a and b ten times. #j counts the repetitions.
  $name    is a script of SCRIPTS.
"""

import dataclasses
import functools
import re
from collections.abc import Iterator

# By their letter: the label in the name of a case, and n. The letter `-` is for cases without one.
SIZES = {
    "S": ("n=10", 10), "K": ("n=1k", 1000), "M": ("n=10k", 10**4), "T": ("n=100k", 10**5),
    "N": ("n=300k", 300_000), "L": ("n=1M", 10**6),
    "a": ("100B", 100), "k": ("1KB", 1000), "b": ("10KB", 10**4), "h": ("100KB", 10**5),
    "c": ("1MB", 10**6), "d": ("10MB", 10**7), "-": ("", 100),
}
# How the key of each letter is filled. What follows `|` is repeated for each element.
FILLS = {
    "l": "RPUSH {key}| m{j}",
    "o": "RPUSH {key}| {r}",  # A list of numbers.
    "h": "HSET {key}| m{j} {j}",
    "s": "SADD {key}| m{j}",
    "t": "SADD {key}| m{r}",  # A second set, which has some members of the first.
    "z": "ZADD {key}| {j} m{j}",
    "e": "ZADD {key}| 0 m{j}",  # Equal scores, for the commands that compare members.
    "g": "GEOADD {key}| 13.{r} 52.{j} m{j}",
    "p": "PFADD {key}| u{j}",
    "x": "PING|\r\nXADD {key} {j}-1 f v",
    "v": "SET @v #v",
    "b": "SETRANGE @b 0 #v",  # A string that has been written in part, as bitmaps are.
}
HUNDRED_ITEMS = ("local t = {} for i = 1, 100 do "
                 "t[i] = {id = i, name = 'name' .. i, price = i / 7} end ")
SCRIPTS = {
    "$one": "return 1",
    "$calls": "for i = 1, 100 do redis.call('GET', KEYS[1]) end",
    "$loop": "local x = 0 for i = 1, 10000 do x = x + i % 7 end return x",
    "$cjson": HUNDRED_ITEMS + "return #cjson.decode(cjson.encode(t))",
    "$cmsgpack": HUNDRED_ITEMS + "return #cmsgpack.unpack(cmsgpack.pack(t))",
}

REDIS = """
abc SET k#i #v | abhc GET @v | - SET e#i #v EX 1 | - SET k#i #v EX 900 | - MSET k#i.#j,#v*100
- MGET @v*100 | - INCR c#k | - EXPIRE @v 9000;PERSIST @v | - SET d#i #v NX;DEL d#i
b APPEND log#k 0123456789 | c SETRANGE @b #r xy | c GETRANGE @v 500 599 | c STRLEN @v | hc EXISTS @v
c EXPIRE @v 9000;PERSIST @v | c RENAME @v tmp;RENAME tmp @v
bc SETBIT @b #r 1;SETBIT @b #r 0 | c GETBIT @b #r | c BITCOUNT @b | c BITFIELD @b INCRBY u8 #r 1
c BITOP XOR tmp @b @v | - PFADD p#k u#i | M PFADD @p u#i | SM PFCOUNT @p | M PFMERGE ptmp @p
SL LPUSH @l x;RPOP @l | SM LRANGE @l 0 -1 | L LRANGE @l 0 99 | M LPOS @l m#r
M LREM @l 1 m#r;RPUSH @l m#r | M LINSERT @l BEFORE m#r x;LREM @l 1 x | M LPUSH @l x;LTRIM @l 0 9999
SL HSET @h m#r #i | SL HGET @h m#r | M HMGET @h m#r*100 | SM HGETALL @h | L HSCAN @h 0 COUNT 100
L HRANDFIELD @h | - HSET n#i f#j,#r*20
SL SADD @s x#i;SREM @s x#i | L SISMEMBER @s m#r | SM SMEMBERS @s | M SPOP @s;SADD @s y#i
L SRANDMEMBER @s 10 | SM SINTER @s @t | M SUNIONSTORE tmp @s @t | M SDIFF @s @t
- RPUSH q#i m#r*100;LPOP q#i 100
SL ZADD @z #r m#r | L ZSCORE @z m#r | SL ZRANK @z m#r | SM ZRANGE @z 0 -1 WITHSCORES
L ZRANGE @z #r +inf BYSCORE LIMIT 0 100 | L ZCOUNT @z 5 #r | M ZADD @z 9#i n#i;ZPOPMIN @z
- ZREMRANGEBYSCORE w#k 0 #o;ZADD w#k #i #i;ZCARD w#k | L ZRANDMEMBER @z
SM ZUNIONSTORE tmp 2 @z @s | M ZINTER 2 @z @t
- XADD log * f #v | M XADD @x MAXLEN 10000 * f v | L XRANGE @x #r + COUNT 100
- XADD jobs #i-1 f #v;XREADGROUP GROUP g c COUNT 1 STREAMS jobs >;XACK jobs g #i-1;XDEL jobs #i-1
L XREVRANGE @x + - COUNT 1 | - XPENDING pending g | - XPENDING pending g IDLE 9999999 - + 10
- XAUTOCLAIM pending g c#k 0 0 COUNT 100
M GEOADD @g 13.#r 52.#r m#r | M GEOSEARCH @g FROMLONLAT 13.5 52.5 BYRADIUS 5 km ASC COUNT 10
SM SORT @o | M SORT @o BY c* LIMIT 0 10 | - SCAN 0 COUNT 100 | - SCAN 0 MATCH absent* COUNT 1000
- KEYS absent* | - RANDOMKEY | - DBSIZE | - INFO | L MEMORY USAGE @h | L RENAME @z tmp;RENAME tmp @z
SM COPY @h tmp REPLACE | M DUMP @z | M COPY @z tmp;UNLINK tmp
- MULTI;INCR c#k;EXPIRE c#k 900;EXEC | - WATCH c#k;GET c#k;MULTI;SET c#k 1;EXEC | - SELECT 0;GET @v
- EVAL $one 0 | - EVAL $calls 1 @v | - EVAL $loop 0 | - EVAL $cjson 0 | - EVAL $cmsgpack 0 | - PING
- PUBLISH nobody #v | ab PUBLISH crowd #v | - PUBLISH pattern7.x #v | - LPUSH awaited x
- RPUSH awaited x*200 | - RPOP absent | - XADD tailed * f v | - AUTH on a new connection
N HVALS @h | N COPY @l tmp REPLACE | L DEL @h
"""
MEMCACHED = """
abc set @v 0 0 #n;#v | abc get @v | a get @v*100 | - set c#k 0 0 1;1;incr c#k 1;delete c#k
- add u#i 0 1 #n;#v | b append @v 0 0 1;x | ac touch @v 900 | a gat 900 @v | a mg @v v t c
"""
# A request of width_dynamodb.py, and the number of global indexes of its table.
DYNAMODB = """
kh PutItem, 0 indexes, | kh GetItem, 0 indexes, | kh UpdateItem, 0 indexes, | kh PutItem, 3 indexes,
kh UpdateItem, 3 indexes, | kh Query, 0 indexes, | k Query, 3 indexes, | kh Scan, 0 indexes,
k BatchGetItem, 0 indexes, | k BatchWriteItem, 0 indexes, | k BatchWriteItem, 3 indexes,
k TransactGetItems, 0 indexes, | k TransactWriteItems, 0 indexes, | k TransactWriteItems, 3 indexes,
"""
# The jobs of width_commands.py.
BULK = """
- export, per key | - export --rdb all.rdb, per key | - backup all --rate 9999, per key
- import all.jsonl, per key | - import all.rdb, per key | - restore all, per key
"""

# The remaining tables pair a small input with a large one. Their cases leave the keys as large as
# they found them, except for FLUSHDB, which therefore comes last.
SCALE_REDIS = """
ad TYPE @v | ad TTL @v | ad OBJECT ENCODING @v | ad TOUCH @v | ad GETEX @v EX 9000;PERSIST @v
ad GETDEL @v;SET @v #v | ad SET @v x NX | ad BITPOS @b 1 | ad BITCOUNT @b 0 99 | ak LCS @v @v LEN
ad WATCH @v;MULTI;INCR c#k;EXEC | ST TYPE @h | ST OBJECT ENCODING @z | ST EXPIRE @s 9000;PERSIST @s
ST LMOVE @l @l LEFT RIGHT | ST LSET @l #r m#r | ST LINDEX @l #r | ST LPOS @l absent MAXLEN 10
ST SMOVE @s tmp#k m#r;SMOVE tmp#k @s m#r | ST SINTERCARD 2 @s @t LIMIT 5 | ST SMISMEMBER @s m#r*10
ST SSCAN @s 0 COUNT 10 | ST SADD few m1;SINTER @s few | ST SADD few m1;SDIFF few @s
ST HINCRBY @h m#r 1 | ST HSTRLEN @h m#r | ST HKEYS @h | ST HDEL @h m#r;HSETNX @h m#r 1
ST ZSCAN @z 0 COUNT 10 | ST ZINCRBY @z 1 m#r | ST ZMSCORE @z m#r*10 | ST ZLEXCOUNT @e [m#r +
ST ZADD @z -1 x;ZREMRANGEBYRANK @z 0 0 | ST ZRANGESTORE ztmp @z 0 9
ST ZRANGE @e [m#r + BYLEX LIMIT 0 10 | ST ZINTERCARD 2 @z @e LIMIT 5
ST XLEN @x | ST XINFO STREAM @x | - XINFO GROUPS pending | - XINFO CONSUMERS pending g
ST XADD @x * f v;XTRIM @x MAXLEN #n | ST RESTORE restored 0 %h REPLACE
T FLUSHDB | S SET f#k x;FLUSHDB
"""
# A mergeable set or hash has at most 1,000 elements, and 1 MB is the default limit of a value.
SCALE_LEADERLESS = """
ac GET @v | ac SET @v #v | ac EXISTS @v | ac TTL @v | ac STRLEN @v | ac GETRANGE @v 50 59
ac EXPIRE @v 9000;PERSIST @v | - INCR c#k | - DEL absent | - SCAN 0 COUNT 100
SK HGET @h m#r | SK HLEN @h | SK HSET @h m#r #i | SK HINCRBY @h m#r 1 | SK HGETALL @h
SK SISMEMBER @s m#r | SK SREM @s m#r;SADD @s m#r
"""
SCALE_DYNAMODB = """
kh PutItem that fails, 0 indexes, | kh UpdateItem that fails, 0 indexes,
kh DeleteItem that fails, 0 indexes, | kh TransactWriteItems of ConditionChecks, 0 indexes,
kh GetItem of one attribute, 0 indexes, | kh Query that counts, 0 indexes,
"""
# Arguments of `covey`, and after `=` the Redis commands that do the same. The argument `-` reads a
# value of n bytes. `transact` is followed by a condition or step, and the keys to apply it to.
SCALE_NATIVE = """
ad get @v = GET @v | ad put @v - = SET @v #v | ad put @v x --if-absent = SET @v x NX
ad delete @v;put @v - = DEL @v;SET @v #v | ad expire @v 9000;persist @v = EXPIRE @v 9000;PERSIST @v
ad transact exists @v = EXISTS @v | ab transact get @v*100 = MGET @v*100
ak transact put k#j*100 = MSET k#j,#v*100 | - increment c#k = INCR c#k
ST map get @h m#r = HGET @h m#r | ST map set @h m#r #i = HSET @h m#r #i
ST map increment @h m#r = HINCRBY @h m#r 1 | ST set-members @s = SMEMBERS @s
ST set-remove @s m#r;set-add @s m#r = SREM @s m#r;SADD @s m#r
- keys --limit 100 = SCAN 0 COUNT 100 | - keys --prefix absent = KEYS absent* | - count = DBSIZE
"""
SCALE_NATIVE_LWW = """
ac get @v = GET @v | ac put @v - = SET @v #v | ac set @v - = SET @v #v
ac delete @v;put @v - = DEL @v;SET @v #v | ac expire @v 9000;persist @v = EXPIRE @v 9000;PERSIST @v
SK map get @h m#r = HGET @h m#r | - keys --limit 100 = SCAN 0 COUNT 100 | - count = DBSIZE
"""

# By the name of each family: its table, and the highest ratio that its cases may have.
FAMILIES = {
    "redis": (REDIS, 5.0),
    "memcached": (MEMCACHED, 2.0),
    "dynamodb": (DYNAMODB, 0.75),
    "bulk": (BULK, 6.0),
    "scale-redis": (SCALE_REDIS, 5.0),
    "scale-lww": (SCALE_LEADERLESS, 5.0),
    "scale-mergeable": (SCALE_LEADERLESS, 5.0),
    "scale-dynamodb": (SCALE_DYNAMODB, 0.75),
    "scale-native": (SCALE_NATIVE, 5.0),
    "scale-native-lww": (SCALE_NATIVE_LWW, 5.0),
}
# For operations that are rare, or that must write much more than Redis's log of commands. The
# first entry with which the name of a case starts applies.
OWN_BUDGETS = {
    "redis COPY @l": 500, "redis COPY": 20, "redis MEMORY": 60, "redis DBSIZE": 60,
    "redis SELECT": 25, "redis RANDOMKEY": 25, "redis BITOP": 20, "redis HRANDFIELD": 18,
    "redis ZRANDMEMBER": 12, "redis SCAN": 10, "redis KEYS": 10, "redis INFO": 10, "redis LREM": 8,
    "redis LINSERT": 8, "redis SUNIONSTORE": 8, "redis SET k#i #v 10KB": 7,
}


@dataclasses.dataclass(frozen=True)
class Case:
    """An operation at one size."""

    family: str
    # The commands, in the notation of this module.
    text: str
    n: int
    label: str

    @property
    def name(self) -> str:
        return f"{self.family} {self.text.partition(' = ')[0][:50]} {self.label}".strip()

    @property
    def budget(self) -> float:
        own = (x for start, x in OWN_BUDGETS.items() if self.name.startswith(start))
        return next(own, FAMILIES[self.family][1])


def parse_cases(family: str, table: str) -> Iterator[Case]:
    for entry in re.split(r"[|\n]", table.strip()):
        sizes, _, text = entry.strip().partition(" ")
        for label, n in (SIZES[x] for x in sizes):
            yield Case(family, text, n, label)


def select(pattern: str) -> dict[str, list[Case]]:
    """The cases with `pattern` in their name, by family. Families without any are left out."""
    chosen = {
        family: [x for x in parse_cases(family, table) if re.search(pattern, x.name)]
        for family, (table, _) in FAMILIES.items()
    }
    return {family: cases for family, cases in chosen.items() if cases}


def key_letters(text: str) -> set[str]:
    """The letters of FILLS whose keys the commands need."""
    return set(re.findall("[@%](.)", text))


def copies(is_string: bool, n: int) -> int:
    """How many keys stand behind @v, or behind another letter. Operations take them in turn."""
    return {(False, 10): 500, (True, 100): 500, (True, 10**4): 2000}.get((is_string, n), 1)


def key_name(letter: str, n: object, copy: object) -> str:
    return f"{letter}{n}:{copy}"


@functools.cache
def templates(text: str) -> list[list[tuple[str, int]]]:
    """For each command, its words as format strings, each with its value of #j."""
    text = re.sub("#(.)", r"{\1}", re.sub("@(.)", key_name(r"\1", "{n}", "{c}"), text))
    commands = [re.findall(r"(\S+?)(?:\*(\d+))?(?: |$)", x) for x in text.split(";")]
    return [
        [(x, j) for word, times in command for j in range(int(times or 1)) for x in word.split(",")]
        for command in commands
    ]


def expand(text: str, n: int, operations: range) -> Iterator[list[str]]:
    """The words of each command of these operations. Words such as %h stay as they are."""
    value, count = "v" * n if "#v" in text else "", copies("@v" in text, n)
    for i in operations:
        for command in templates(text):
            yield [
                word.format(n=n, i=i, j=j, k=(i + j) % 500, c=(i + j) % count, o=i - 5000, v=value,
                            r=hash((i, at)) % n)
                if "{" in word else SCRIPTS.get(word, word)
                for at, (word, j) in enumerate(command)
            ]
