"""Lua scripts: limits, isolation, and what the comparison with Redis cannot check."""

import hashlib
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import DEFAULT, LWW, WAIT_SECONDS, LinearizableCase
from tests.harness.programs import is_sanitized
from tests.harness.redis_case import reply_or_error
from tests.harness.resources import cpu_seconds, memory_mb
from tests.harness.resp import Connection

LIMIT = "ran for too long|too much memory"
# One script may use 200 MB. The allocator keeps freed memory for an unknown time, so the tests
# limit the peak and not the growth.
MAX_PEAK_MB = 500
LARGE = "local s = ('x'):rep(1e6) "
SHARED = "local t = {1} for i = 1, 15 do t = {t, t, t, t, t, t, t, t} end "
# Each of these needs minutes or gigabytes unless a limit stops it.
RUNAWAY_SCRIPTS = [
    "('a'):rep(60):find(('a*'):rep(30) .. 'b')",
    "('a'):rep(60):match(('a?'):rep(60) .. ('a'):rep(60) .. 'b')",
    "for _ in ('a'):rep(1e6):gmatch('.-b') do end",
    "('('):rep(1e6):gsub('%b()', '')",
    LARGE + "s:find('[' .. ('y'):rep(1e6) .. ']')",
    LARGE + "s:gsub('.', s)",
    LARGE + "s:gsub('', ('%0'):rep(5e5))",
    LARGE + "s:gsub('.', function() return s end)",
    LARGE + "while true do s = s .. s end",
    LARGE + "local t = {} for i = 1, 1e4 do t[i] = i .. s end",
    SHARED + "cjson.encode(t)",
    SHARED + "pcall(cjson.new().encode, t)",
    SHARED + "cmsgpack.pack(t)",
    LARGE + "local t = {} for i = 1, 1e4 do t[i] = s end cjson.encode(t)",
    LARGE + "local t = {} for i = 1, 1e4 do t[i] = s end cmsgpack.pack(t)",
    "cjson.encode_sparse_array(false, 0) cjson.encode({[2e9] = 1})",
    "cjson.encode_sparse_array(false, 2, 2e9) cjson.encode({[2e9] = 1})",
    "local s = ('{},'):rep(3e5) cjson.decode('[' .. s .. s .. s .. s .. s .. s .. '1]')",
    "local s = ('\\144'):rep(1e6) cmsgpack.unpack('\\221\\0\\255\\0\\0' .. s .. s .. s)",
    "local s = (' '):rep(1e6) while true do struct.size(s) end",
]
REFUSED_SCRIPTS = [
    ("return ('a'):rep(1e5):find(('a?'):rep(1e5))", "pattern too complex"),
    ("return ('x'):rep(2e9)", "at most 1 MB"),
    ("return cjson.encode({[2e9] = 1})", "excessively sparse"),
    ("cjson.encode_max_depth(2e9) local t = {} t[1] = t cjson.encode(t)", "excessive nesting"),
    ("cjson.decode_max_depth(2e9) cjson.decode(('['):rep(1e6))", "too many nested"),
    ("return cmsgpack.unpack(('\\145'):rep(1e6))", "stack overflow"),
    ("return cmsgpack.unpack('\\221\\255\\255\\255\\255')", "Missing bytes"),
    ("return struct.pack('c2000000000', 'x')", "string too short"),
    ("return struct.unpack(('b'):rep(1e5), ('x'):rep(1e5))", "too many results"),
    ("local t = {} t.map = {t} return t", "reply is too large"),
    ("local function f() return ('x'):gsub('.', f) end return f()", "stack overflow"),
]
# Each tries to leave a trace for later scripts. Whether it fails does not matter.
INTRUDERS = [
    "leak = 1",
    "rawset(_G, 'leak', 1)",
    "getfenv(0).leak = 1",
    "getfenv(type).leak = 1",
    "setfenv(0, {leak = 1})",
    "setmetatable(_G, {__index = {leak = 1}})",
    "getmetatable(_G).__index.leak = 1",
    "getmetatable('').__index.leak = 1",
    "getmetatable('').__index = {leak = 1}",
    "rawset(getmetatable('').__index, 'leak', 1)",
    "select(2, pairs(string)).leak = 1",
    "rawget(_G, 'string').leak = 1",
    "for _, x in pairs(_G) do pcall(rawset, x, 'leak', 1) pcall(table.insert, x, 1) end",
    "cjson.encode = nil",
    "cjson.encode_number_precision(2) cjson.encode_max_depth(1) error()",
    "redis.setresp(3)",
    "KEYS.leak = 1",
]
WITNESS = """return {
  (pcall(function() return leak end)), rawget(getfenv(0), 'leak') or false, ('').leak or false,
  string.leak or false, string[1] or false, KEYS.leak or false,
  cjson.encode({{0.12345}}), redis.call('get', 'absent') == false}"""


class ScriptsTest(LinearizableCase):
    size = 1
    # Twenty scripts run until they reach this limit.
    knobs = {"limits.operation-cpu-ms": 250}

    def peak_mb(self) -> int:
        """0 under AddressSanitizer, which keeps freed memory."""
        return 0 if is_sanitized() else memory_mb(self.cluster["n1"])

    def test_library_calls_stop_at_a_limit_and_the_script_is_rolled_back(self) -> None:
        for database in DEFAULT, LWW:
            client = self.client(database=database)
            for script in RUNAWAY_SCRIPTS:
                with self.subTest(script, database=database):
                    before = cpu_seconds(self.cluster["n1"])
                    with self.fails(LIMIT):
                        client.eval("redis.call('set', KEYS[1], 1); " + script, 1, "undone")
                    self.assertLess(cpu_seconds(self.cluster["n1"]) - before, 5)
                    self.assertIsNone(client.get("undone"))
        self.assertLess(self.peak_mb(), MAX_PEAK_MB)

    def test_libraries_refuse_extreme_arguments(self) -> None:
        client = self.client()
        for script, error in REFUSED_SCRIPTS:
            with self.subTest(script), self.fails(error):
                client.eval(script, 0)
        self.assertEqual(client.eval("return bit.tohex(255, -2^31)", 0), "000000FF")

    def test_cjson_frees_its_buffers_when_it_fails(self) -> None:
        client = self.client()
        # The limit is reached inside the parser, after it has buffered the string of 12 MB.
        decode = LARGE + "local full = {} for i = 1, 195 do full[i] = s .. i end "
        decode += "local t = ('{},'):rep(3e5) "
        decode += """pcall(cjson.decode, '["' .. """ + "s .. " * 12 + """'",' .. t .. t .. '1]')"""
        encode = LARGE + "local c = cjson.new() c.encode_keep_buffer(true) c.encode({s, type})"
        for _ in range(35):
            with self.fails(LIMIT):
                client.eval(decode, 0)
        for _ in range(600):
            with self.fails("type not supported"):
                client.eval(encode, 0)
        self.assertLess(self.peak_mb(), MAX_PEAK_MB)

    def test_distinct_scripts_do_not_accumulate(self) -> None:
        client = self.client()
        for i in range(300):
            self.assertEqual(client.eval(f"return #'{i:01000000}'", 0), 1_000_000)
        self.assertLess(self.peak_mb(), MAX_PEAK_MB)

    def test_scripts_cannot_affect_each_other(self) -> None:
        client = self.client()
        for script in INTRUDERS:
            reply_or_error(client, "EVAL", script, 0)
            self.assertEqual(client.eval(WITNESS, 0), [None] * 6 + ["[[0.12345]]", 1], script)
        own_globals = "local n = rawget(getfenv(1), 'n') setfenv(1, {n = 1}) return n"
        self.assertEqual([client.eval(own_globals, 0) for _ in range(2)], [None, None])
        draws = set()
        for _ in range(3):
            client.eval("math.randomseed(1)", 0)
            draws.add(client.eval("return math.random(1e9)", 0))
        self.assertGreater(len(draws), 1)

    def test_the_limits_admit_large_batches(self) -> None:
        if is_sanitized():
            self.skipTest("runs in the release build: sanitized builds exceed the time limit")
        client = self.client()
        members = [f"job:{i}" for i in range(7_000)]
        add_all = "return redis.call('sadd', 'all', unpack(ARGV))"
        self.assertEqual(client.eval(add_all, 0, *members), 7_000)
        client.mset(dict.fromkeys(members, "x"))
        invalidate = "return redis.call('del', unpack(redis.call('smembers', 'all')))"
        self.assertEqual(client.eval(invalidate, 0), 7_000)
        client.zadd("delayed", dict.fromkeys(members[:1_000], 1))
        promote = """local jobs = redis.call('zrangebyscore', 'delayed', 0, 1, 'limit', 0, 1000)
            redis.call('zrem', 'delayed', unpack(jobs))
            for _, job in ipairs(jobs) do
              redis.call('hget', job, 'priority')
              redis.call('lpush', 'wait', job)
              redis.call('xadd', 'events', '*', 'event', 'waiting', 'jobId', job)
              redis.call('hset', job, 'delay', 0)
            end
            return redis.call('llen', 'wait')"""
        self.assertEqual(client.eval(promote, 0), 1_000)

    def test_errors_name_the_script_and_the_line(self) -> None:
        client = self.client()
        for script, text in (
            ("\nerror('no')", "user_script:2: no"),
            ("#!lua\nredis.call('nonsense')", "Unknown Redis command called from script"),
        ):
            sha = hashlib.sha1(script.encode()).hexdigest()
            error = reply_or_error(client, "EVAL", script, 0)
            self.assertEqual(str(error), f"{text} script: {sha}, on @user_script:2.")

    def test_the_version_is_that_of_info(self) -> None:
        client = self.client()
        text, number = client.eval("return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", 0)
        self.assertEqual(text, client.info()["redis_version"])
        self.assertEqual(text, ".".join(map(str, number.to_bytes(3, "big"))))

    def test_a_leaderless_write_replies_with_the_kinds_of_resp3(self) -> None:
        connection = Connection(self.ports["n1"])
        self.addCleanup(connection.close)
        connection.run(["HELLO", "3"])
        connection.run(["SELECT", str(LWW)])
        script = """redis.setresp(3) return {{double = 1.5}, true, {big_number = '7'},
            {verbatim_string = {format = 'txt', string = 'a'}}}"""
        reply: Any = connection.run(["EVAL", script, "1", "k"])
        self.assertEqual(reply, [",1.5", "#t", "(7", b"txt:a"])

    def test_a_result_is_the_same_with_and_without_a_leader(self) -> None:
        script = """local holes = {1, 2, 3, 4} holes[3] = nil
            return {'a', {}, {{'b', 2}, {ok = 'fine'}}, holes, {map = {k = {'v'}}},
                    {set = {m = true}}, {err = 'ERR no'}}"""
        expected = [b"a", [], [[b"b", ":2"], "+fine"], [":1", ":2"]]
        expected += [[b"k", [b"v"]], [b"m"], "-ERR no"]
        too_deep = "local t = {'x'} for i = 1, 20 do t = {'y', t} end return t"
        for database in DEFAULT, LWW:
            connection = self.enterContext(Connection(self.ports["n1"]))
            connection.run(["SELECT", str(database)])
            calls = [["EVAL", x, "1", "k"] for x in (script, too_deep, script)]
            replies: Any = connection.run_pipeline(calls)
            self.assertEqual(replies[::2], [expected] * 2)
            self.assertIn("reply is too large", replies[1])

    def test_a_weak_table_that_shrinks_gives_a_whole_reply(self) -> None:
        script = """local t = setmetatable({}, {__mode = 'v'}) for i = 1, 200 do t[i] = {} end
            local garbage = string.rep('x', ARGV[1] * 1000) return {map = t}"""
        connection = self.enterContext(Connection(self.ports["n1"]))
        connection.run(["SELECT", str(DEFAULT)])
        replies = [connection.run(["EVAL", script, "1", "k", str(n)]) for n in range(300)]
        self.assertEqual([x for x in replies if not isinstance(x, list)], [])


class FailoverTest(LinearizableCase):
    def test_evalsha_works_after_a_change_of_leader(self) -> None:
        def known_leader() -> str:
            return "".join(x["leader"] for x in self.partitions("default"))

        leader = wait_until(known_leader, WAIT_SECONDS, "n1 knows the leader")
        client = self.client(next(x for x in self.ports if x != leader))
        sha = client.script_load("return redis.call('set', KEYS[1], 1)")
        self.assertEqual(client.evalsha(sha, 1, "k"), "OK")
        self.cluster[leader].kill()

        def succeeds() -> bool:
            return bool(reply_or_error(client, "EVALSHA", sha, 1, "k") == "OK")

        wait_until(succeeds, WAIT_SECONDS, "the script runs at the new leader")


if __name__ == "__main__":
    skips.main()
