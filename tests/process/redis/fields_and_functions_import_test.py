"""Every route of covey import carries expiring hash fields and function libraries."""

import os
import random
import time
from typing import Any

from tests.harness import skips
from tests.harness.apps import url
from tests.harness.cluster import wait_until
from tests.harness.migration_case import EXPIRY_S
from tests.harness.redis_case import reply_or_error
from tests.harness.redis_servers import REDIS_8, VALKEY
from tests.harness.replay_case import RESTRICTED, PartitionedCase, port_of, run


def load(server: Any, name: str, result: int) -> None:
    code = f"redis.register_function('{name}', function() return {result} end)"
    server.execute_command("FUNCTION", "LOAD", "REPLACE", f"#!lua name={name}\n{code}")


def fields_of(client: Any) -> dict[tuple[bytes, bytes], Any]:
    result = {}
    for key in client.scan_iter():
        values = client.hgetall(key)
        times = client.execute_command("HPEXPIRETIME", key, "FIELDS", len(values), *values)
        for field, at in zip(values, times, strict=True):
            result[key, field] = values[field], at
    return result


def edit_fields(server: Any, seed: int) -> None:
    choose = random.Random(seed).choice
    for i in range(300):
        key, a, b = f"h{choose(range(8))}", *random.Random(seed + i).sample("abcde", 2)
        later = EXPIRY_S + choose(range(5))
        condition = choose(["", "NX", "XX", "GT", "LT"])
        option = choose([f"EXAT {later}", "EX 5000", "PXAT 1"])
        line = choose([
            f"HSET {key} {a} {i} {b} {i}",
            f"HINCRBYFLOAT {key} {a} 0.5",
            f"HEXPIREAT {key} {choose([later, later, 1])} {condition} FIELDS 2 {a} {b}",
            f"HEXPIRE {key} 9000 {condition} FIELDS 2 {a} {b}",
            f"HPERSIST {key} FIELDS 1 {a}",
            f"HSETEX {key} {choose(['', 'FNX', 'FXX'])} {choose([option, 'KEEPTTL'])} "
            f"FIELDS 1 {a} {i}",
            f"HGETEX {key} {choose([option, 'PERSIST'])} FIELDS 2 {a} {b}",
            f"HGETDEL {key} FIELDS 1 {a}",
        ])
        run(server, line)


class ValkeyTest(PartitionedCase):
    program = VALKEY
    keyspaces = PartitionedCase.keyspaces | {"db1": {"policy": "linearizable"}}

    def start(self, *options: str) -> Any:
        if not os.path.exists(self.program):
            self.skipTest("run make redis-servers")
        options += "--repl-diskless-sync-delay", "0"
        server = self.start_server(self.program, *options)
        self.url = url(port_of(server))
        self.other = self.connect(port_of(server), 1)
        for name in "kept", "changed", "deleted":
            load(server, name, 1)
        edit_fields(server, 1)
        # Such a hash is loaded in parts, and without PSYNC in pages.
        server.hset("large", mapping={i: "x" * 1800 for i in range(5000)})
        server.execute_command("HEXPIREAT", "large", EXPIRY_S, "FIELDS", 999, *range(3001, 4000))
        return server

    def change(self, server: Any) -> None:
        edit_fields(server, 2)
        load(server, "changed", 2)
        run(server, "FUNCTION DELETE deleted", "HSETEX short PX 1 FIELDS 1 a 1")
        run(server, f"HSETEX original EXAT {EXPIRY_S} FIELDS 1 a 1")
        # Database 1 gets its first key only now.
        self.other.restore("restored", 0, server.dump("original"))
        wait_until(lambda: not server.hgetall("short") and not server.exists("short"), 60, "expiry")

    def assert_carried(self, server: Any) -> None:
        for source, copy in (server, self.default), (self.other, self.db1):
            wanted, found = fields_of(source), fields_of(copy)
            self.assertEqual([x for x in wanted | found if wanted.get(x) != found.get(x)], [])
            calls = (reply_or_error(copy, "FCALL", x, 0) for x in ("kept", "changed", "deleted"))
            self.assertEqual([*map(str, calls)], ["1", "2", "Function not found"])

    def test_a_snapshot(self) -> None:
        server = self.start()
        self.change(server)
        server.save()
        self.done(self.cluster.covey("import", self.home / "dump.rdb"))
        self.assert_carried(server)

    def test_append_only_files(self) -> None:
        server = self.start()
        server.config_set("appendonly", "yes")
        server.config_set("appendfsync", "always")
        states = "aof_rewrite_in_progress", "aof_rewrite_scheduled"
        wait_until(lambda: not any(map(server.info().get, states)), 60, "the base file is written")
        self.change(server)
        self.done(self.replay(self.home / "appendonlydir"))
        self.assert_carried(server)

    def test_a_replication_stream(self) -> None:
        server = self.start("--repl-backlog-size", "64mb")
        follower = self.follow()
        run(server, "HSETEX saved PX 3000 FIELDS 1 a 1")
        due = time.monotonic() + 3
        self.await_follower(lambda: self.default.exists("saved"), "the field arrives")
        follower.kill()
        # The import learns of this only after the first time has passed.
        run(server, "HPERSIST saved FIELDS 1 a")
        self.change(server)
        wait_until(lambda: time.monotonic() > due, 60, "the first time passes")
        self.finish()
        self.assert_carried(server)

    def test_a_source_without_psync(self) -> None:
        server = self.start(*RESTRICTED, "--notify-keyspace-events", "EA")
        self.follow()
        self.assertEqual(self.default.execute_command("FCALL", "deleted", 0), 1)
        self.change(server)
        self.finish()
        self.assert_carried(server)

    def test_a_large_hash_whose_times_cannot_be_read_is_named(self) -> None:
        self.start(*RESTRICTED, "--rename-command", "HPEXPIRETIME", "")
        self.assert_says(self.replay(self.url), 5, "key 'large' was not stored")
        self.assertFalse(self.default.exists("large"))

    def test_verification_compares_both(self) -> None:
        server = self.start()
        run(server, f"HSETEX small EXAT {EXPIRY_S} FIELDS 1 a 1")
        self.assert_says(self.replay(self.url, "--verify"), 0, " 0 different")
        run(self.default, "HPERSIST small FIELDS 1 a", "HPERSIST large FIELDS 1 3500")
        load(self.default, "changed", 3)
        names = "key 'small'", "key 'large'", "library 'changed'", " 3 different"
        self.assert_says(self.replay(self.url, "--verify"), 5, *names)


class Redis8Test(ValkeyTest):
    program = REDIS_8


if __name__ == "__main__":
    skips.main()
