"""Random scripts: patterns, cjson, cmsgpack, bit, struct, typed replies, errors and headers."""

import hashlib
from collections.abc import Callable
from typing import Any

from tests.harness.redis_commands import with_parsed_doubles
from tests.harness.redis_differential import Author, Line

LUA_NUMBERS = ["0", "1", "-1", "2", "3", "-4", "31", "32", "-32", "-33", "127", "128", "-128"]
LUA_NUMBERS += ["-129", "255", "256", "65535", "65536", "-32769", "2^31", "-2^31", "2^32", "2^53"]
LUA_NUMBERS += ["0.5", "-2.75", "0.1", "1e15", "123456789012345678"]
LUA_SCALARS = LUA_NUMBERS + ["true", "false", "''", "'a'", "'12'", r"'q\"/\n\0\127\200'"]
LUA_SCALARS += ["('x'):rep(40)", "('y'):rep(300)", "cjson.null"]
PATTERN_ITEMS = ["a", "b", "1", ".", "%a", "%d", "%s", "%W", "%p", "%.", "%z", "%u", "%x"]
PATTERN_ITEMS += ["[ab]", "[^,]", "[a-c%d]", "[]-]", "[%]a-]"]
PATTERN_OTHERS = ["(", ")", "()", "^", "$", "%1", "%2", "%0", "%b()", "%f[%w]"]
PATTERN_OTHERS += ["%", "[", "%f", "%b"]
JSON_PARTS = ["{", "}", "[", "]", ",", ":", '"a"', '"\\u00e9\\n"', "1", "-2.5e3", "null", "true"]
JSON_PARTS += [" ", "0x10", "nan", '"', '{"k":[1,{}]}']
STRUCT_OPTIONS = ["b", "B", "h", "H", "i", "I3", "i7", "l", "L", "T", "f", "d", "x", "c2", "c0"]
STRUCT_OPTIONS += ["s", "<", ">", "!", "!4", " ", "!3", "i33", "?"]
CALLS = [
    "'set', 's', 0.25",
    "'get', 's'",
    "'get', 'absent'",
    "'get'",
    "'incr', 's'",
    "'hset', 'h', 'f', 2^53",
    "'hgetall', 'h'",
    "'sadd', 'set', 'm'",
    "'smembers', 'set'",
    "'zadd', 'z', 1.5, 'a', 'inf', 'b'",
    "'zscore', 'z', 'a'",
    "'zrange', 'z', 0, -1, 'withscores'",
    "'xadd', 'x', '1-1', 'f', 'v'",
    "'xread', 'streams', 'x', 0",
    "'blmpop', 0, 1, 'absent', 'left'",
    "'mget', 's', 'absent'",
    "'nonsense'",
    "'multi'",
    "'eval', 'return 1', 0",
    "'get', {}",
    "",
]
FIXED = [
    "return misspelt",
    "x = 1",
    "redis = nil",
    "string.len = nil",
    "rawset(_G, 'x', 1)",
    "setmetatable(_G, nil)",
    "table.insert(math, 1)",
    "return {rawget(_G, 'absent') == nil, type(rawget(redis, 'call')), _G._G == _G}",
    "local n = 0 for _ in pairs(bit) do n = n + 1 end return n",
    "return getmetatable('').__index == string",
    "error('text')",
    "error('text', 0)",
    "error({err = 'MY text'})",
    "error()",
    "error(7)",
    "local t = nil return t.x",
    "return (",
    "return redis.error_reply('one')",
    "return redis.error_reply('-MY two words')",
    "return redis.error_reply(1)",
    "return redis.status_reply('fine')",
    "return redis.status_reply()",
    "return redis.sha1hex(12)",
    "redis.setresp(4)",
    "redis.setresp()",
    "redis.log(redis.LOG_DEBUG, 'x') redis.set_repl(redis.REPL_ALL) return redis.LOG_WARNING",
    "return {redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA}",
    "return {redis.REDIS_VERSION:sub(1, 2), redis.REDIS_VERSION_NUM / 65536}",
    "return {redis.replicate_commands(), redis.acl_check_cmd('get', 'a'), #redis.call('time')}",
    "math.randomseed(7) return {math.random(1000), math.random(-5, 5), math.random() * 1e9}",
    "return math.random(0)",
    "local t = {} t[1] = t return cjson.encode(t)",
    "local t = {} t[1] = t return cmsgpack.pack(t)",
    "return cjson.encode({[1000] = 1})",
    "return cjson.encode({[1700000000000] = 1})",
    "return cjson.encode(type)",
    "return cjson.decode(('['):rep(2000))",
    "return cjson.decode({})",
    "local c = cjson.new() c.encode_sparse_array(true) return c.encode({[1000] = 1})",
    "return cmsgpack.pack()",
    "return {1 / 0, 0 / 0, 3.9, -3.9}",
]
HEADERS = ["#!lua", "#!lua flags=no-writes", "#!lua  flags=allow-oom,no-writes ", "#!lua flags="]
HEADERS += ["#!lua flags=nonsense", "#!lua name=x", "#!python", "#!luax"]
# Shows any list of values exactly.
SHOW = """local function show(...)
  local t = {...}
  for i = 1, select('#', ...) do t[i] = cmsgpack.pack(t[i]) end
  return t
end """


def evaluate(script: str, *arguments: str) -> Line:
    return ["EVAL", script, "0", *arguments]


def value(a: Author, depth: int = 2) -> str:
    if depth == 0 or a.draw.random() < 0.5:
        return str(a.one(*LUA_SCALARS))
    items = [value(a, depth - 1) for _ in range(a.one(0, 1, 2, 3, 17 if depth == 1 else 1))]
    # The order of several named fields is unspecified.
    return "{" + ", ".join(items + a.maybe(["k = 1"], ["[6] = 1"], ["[0.5] = 1"])) + "}"


def pattern(a: Author, depth: int = 1) -> str:
    def item() -> str:
        choice = a.draw.random()
        if choice < 0.15:
            return str(a.one(*PATTERN_OTHERS))
        if choice < 0.35 and depth > 0:
            return f"({pattern(a, depth - 1)})"
        return str(a.one(*PATTERN_ITEMS) + a.one("", "", "*", "+", "-", "?"))

    return "".join(item() for _ in range(a.draw.randrange(4)))


def matching(a: Author) -> Line:
    text = "".join(a.draw.choices("aaabbcA11 ,.()]-\0\xe9", k=a.draw.randrange(12)))
    number = a.one("nil", "nil", "0", "1", "2", "-2", "-99", "99")
    replacement = a.one("'x'", "'<%0%1>'", "'%2%%'", "'%'", "7", "{a = 1, b = {}}", "nil")
    replacement = a.one(replacement, replacement, "function(x, y) return y end")
    script = a.one(
        f"return show(ARGV[1]:find(ARGV[2], {number}, {a.one('false', 'false', 'true')}))",
        f"return show(string.match(ARGV[1], ARGV[2], {number}))",
        f"return show(string.gsub(ARGV[1], ARGV[2], {replacement}, {number}))",
        "local t = {} for x, y in ARGV[1]:gmatch(ARGV[2]) do t[#t + 1] = show(x, y) end return t",
    )
    return evaluate(SHOW + script, text, pattern(a))


def json(a: Author) -> Line:
    return list(
        a.one(
            evaluate(f"return cjson.encode({value(a)})"),
            evaluate(SHOW + "return show(cjson.decode(ARGV[1]))", "".join(a.some(JSON_PARTS, 4))),
        )
    )


def msgpack(a: Author) -> Line:
    noise = "".join(chr(a.one(0, 1, 2, a.draw.randrange(128, 256))) for _ in range(a.one(1, 4, 10)))
    packed = f"cmsgpack.pack({value(a)}, {value(a)})"
    source = a.one(packed, packed, "ARGV[1]")
    script = a.one(
        f"return {packed}",
        f"return show(cmsgpack.unpack({source}))",
        f"return show(cmsgpack.unpack_one({source}, {a.one(0, 0, 1, -1, 9999)}))",
        f"return show(cmsgpack.unpack_limit({source}, {a.one(0, 1, 5)}, {a.one(0, 1)}))",
    )
    return evaluate(SHOW + script, noise)


def bits(a: Author) -> Line:
    name = a.one("tobit", "bnot", "band", "bor", "bxor", "lshift", "rshift", "arshift", "rol")
    name = a.one(name, name, "ror", "bswap", "tohex")
    # Redis 7.0.15 crashes on a width of -2^31.
    second = a.one("0", "1", "4", "-2", "9", "-12", "33", "'x'")
    return evaluate(f"return bit.{name}({a.one(*LUA_NUMBERS)}, {second})")


def records(a: Author) -> Line:
    options = a.some(STRUCT_OPTIONS, 4)
    values = ", ".join(a.draw.choices(LUA_NUMBERS + ["'abc'"], k=a.one(2, 4, 4)))
    data = "".join(a.draw.choices("\0\1\2a\xff", k=a.one(3, 30, 30)))
    script = a.one(
        f"return struct.pack(ARGV[1], {values})",
        f"return show(struct.unpack(ARGV[1], ARGV[2], {a.one(1, 1, 1, 2, 0, 4)}))",
        "return struct.size(ARGV[1])",
    )
    return evaluate(SHOW + script, "".join(options), data)


def typed_result(a: Author) -> Line:
    result = a.one(
        value(a),
        f"{{double = {a.one(*LUA_SCALARS, '1 / 0')}}}",
        f"{{map = {{a = {value(a, 1)}}}}}",
        "{set = {a = false}}",
        "{big_number = '123456789012345678901234567890'}",
        "{verbatim_string = {format = 'md', string = 'a:b'}}",
        "{verbatim_string = {format = 'txt'}, 1}",
        "{ok = 'a\\nb'}",
        "{1, {err = 'MY text'}, nil, 2}",
    )
    return evaluate(f"redis.setresp({a.one(2, 3)}) return {result}")


def commands(a: Author) -> Line:
    call = a.one(*CALLS)
    script = a.one(
        f"return redis.call({call})",
        f"return redis.pcall({call})",
        f"return {{pcall(function() return redis.call({call}) end)}}",
        f"local x = redis.pcall({call}) return type(x) == 'table' and x.err or cmsgpack.pack(x)",
    )
    header = a.one("", "", "", a.one(*HEADERS) + "\n")
    return [a.one("EVAL", "EVAL", "EVAL_RO"), f"{header}redis.setresp({a.one(2, 3)}) {script}", "0"]


def cache(a: Author) -> list[Line]:
    script = a.one("return KEYS", "#!lua flags=no-writes\nreturn ARGV")
    sha = hashlib.sha1(script.encode()).hexdigest()
    return [
        ["SCRIPT", *a.one(["LOAD", script], ["LOAD", a.one(*HEADERS)], ["flush"], ["FLUSH", "x"])],
        ["SCRIPT", *a.one(["EXISTS", sha, "x"], ["EXISTS"], ["KILL"], ["LOAD"], ["nonsense"])],
        [a.one("EVALSHA", "EVALSHA_RO"), a.one(sha, sha.upper()), a.one("0", "1"), "k"],
        ["EVAL", "return #KEYS", a.one("-1", "1", "2", "x"), "k"],
    ]


def command(a: Author) -> Line | list[Line]:
    kinds: list[Callable[[Author], Line | list[Line]]] = [matching] * 4
    kinds += [json, msgpack, bits, records, typed_result, commands, commands]
    kinds += [lambda _: evaluate(a.one(*FIXED))]
    return cache(a) if a.draw.random() < 0.02 else a.draw.choice(kinds)(a)


def normalize(words: Line, reply: Any) -> Any:
    return with_parsed_doubles(reply) if "{double = " in words[1] else reply
