"""covey import replays append-only files and follows running servers."""

import contextlib
import json
import signal
import subprocess
import threading
import time
from typing import Any

from tests.harness import skips
from tests.harness.apps import App, require_node_packages, url
from tests.harness.cluster import wait_until
from tests.harness.migration_case import EXPIRY_S, contents, fill_basic_types
from tests.harness.programs import BIN
from tests.harness.redis_case import redis
from tests.harness.redis_servers import REDIS_8, SERVER, VALKEY
from tests.harness.replay_case import ReplayCase, port_of, run


def write_in_many_ways(server: Any) -> None:
    """Uses the databases 0 and 1."""
    run(server, "SET gone 1", "FLUSHALL", "RPUSH list a b c", "LPOP list", "INCRBYFLOAT f 1.5")
    run(server, f"SET moved v EXAT {EXPIRY_S}", "MOVE moved 1", "COPY list copied DB 1")
    run(server, "SADD set 1 2 3", "SPOP set", "ZADD z 1 a", f"EXPIREAT z {EXPIRY_S} NX")
    run(server, "SET kept v PX 500", "PERSIST kept", "PUBLISH channel message")
    server.eval("redis.call('incr', 'n'); redis.call('select', 1); redis.call('incr', 'n')", 0)


class AppendOnlyTest(ReplayCase):
    def start_logging(self, preamble: str) -> Any:
        server = self.start_server()
        fill_basic_types(server)
        server.set("extended", "v", px=2000)
        run(server, f"CONFIG SET aof-use-rdb-preamble {preamble} aof-timestamp-enabled yes")
        run(server, "CONFIG SET appendfsync always appendonly yes")
        wait_until(lambda: not server.info()["aof_rewrite_in_progress"], 20, "the base file")
        run(server, "PERSIST extended", "INCR number")
        return server

    def test_a_directory_with_a_truncated_tail(self) -> None:
        server = self.start_logging("yes")
        (increment,) = self.home.glob("appendonlydir/*.incr.aof")
        whole = increment.read_bytes()
        self.assert_says(self.cluster.covey("import", self.home), 2, "--redis-port")
        increment.write_bytes(whole + b"nonsense\r\n")
        self.assert_says(self.replay(self.home), 3, "nothing was imported", "redis-check-aof")
        increment.write_bytes(whole + b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\nx\r\n*1\r")
        # The expiry time in the base file passes.
        time.sleep(2)
        self.assert_says(self.replay(self.home), 0, "incomplete write")
        self.assert_copied(server)
        self.assert_says(self.replay(self.home), 2, "keyspace default has keys")

    def test_single_files_with_and_without_a_preamble(self) -> None:
        for preamble in "yes", "no":
            server = self.start_logging(preamble)
            if preamble == "no":
                write_in_many_ways(server)
            run(server, "CONFIG SET appendonly no")
            parts = sorted(self.home.glob("appendonlydir/*.[0-9]*.*.*"))
            file = self.home / "appendonly.aof"
            # Redis 6 has no such mark.
            data = b"".join(x.read_bytes() for x in parts).replace(b"aof-base", b"aof-else")
            if preamble == "yes":
                end = parts[0].stat().st_size
                data = data[: end - 8] + bytes(8) + data[end:]
            for x in self.home.glob("appendonlydir/*"):
                x.unlink()
            file.write_bytes(data)
            self.default.flushdb()
            self.done(self.replay(file))
            file.unlink()
            self.assert_copied(server)


class FollowTest(ReplayCase):
    def test_writes_of_many_kinds_after_a_transfer_from_disk(self) -> None:
        server = self.source(diskless="no")
        fill_basic_types(server)
        follower = self.follow()
        write_in_many_ways(server)
        self.assert_says(self.replay(self.url), 2, "--follow or --finish")
        self.finish()
        self.assert_copied(server)
        server.set("too late", 1)
        self.assertEqual(follower.wait(60), 3, self.said())
        self.assertEqual(self.default.exists("too late"), 0)

    def test_a_late_first_marker_of_the_old_process_is_replaced(self) -> None:
        server = self.source()
        self.follow()
        late_marker = self.default.get("covey:import")
        self.follow()
        self.db1.set("covey:import", late_marker)
        run(self.connect(port_of(server), 1), "SET first 1")
        self.await_follower(lambda: self.db1.exists("first"), "the write arrives")
        self.finish()
        self.assert_copied(server)

    def test_the_probe_key_of_another_process_does_not_stop_an_import(self) -> None:
        server = self.source()
        self.follow()
        run(self.connect(port_of(server), 1), "SET first 1")
        for number in range(1000):
            self.db1.set("covey:import:probe", number)
        self.await_follower(lambda: self.db1.exists("first"), "the write arrives")
        self.finish()
        self.assert_copied(server)

    def test_no_write_is_applied_twice_after_kills(self) -> None:
        server = self.source()
        stop = threading.Event()

        def count() -> None:
            while not stop.wait(0.001):
                server.pipeline().incr("n").select(1).rpush("l", "x").select(0).execute()

        writer = threading.Thread(target=count)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        for _ in range(4):
            follower = self.follow()
            run(server, "CLIENT KILL TYPE replica")
            reached = int(server.get("n") or 0) + 50
            wait_until(lambda: int(self.default.get("n") or 0) > reached, 60, "more writes")
            follower.kill()
        self.assert_says(self.replay(self.url, "--verify"), 0, " 0 different", "paused")
        stop.set()
        writer.join()
        self.finish()
        self.assert_copied(server)
        self.assertEqual(server.info("stats")["sync_full"], 1)

    def test_a_key_expires_only_when_the_source_says_so(self) -> None:
        server = self.source()
        follower = self.follow()
        server.mset({"kept": 1, "expired": 1})
        server.pipeline().pexpire("kept", 3000).pexpire("expired", 3000).execute()
        wait_until(lambda: self.default.ttl("expired") > 0, 60, "the expiry times arrive")
        follower.send_signal(signal.SIGINT)
        self.assertEqual(follower.wait(60), 3)
        server.persist("kept")
        wait_until(lambda: not server.exists("expired"), 60, "the key expires")
        self.finish()
        self.assert_copied(server)

    def test_differences_losses_and_a_lost_position_are_reported(self) -> None:
        server = self.source()
        server.mset({"changed": 1, "missing": 1})
        server.config_set("requirepass", "p@ss")
        self.assert_says(self.replay(self.url, "--verify"), 3, "NOAUTH")
        self.url = self.url.replace("//", "//default:p%40ss@")
        self.done(self.replay(self.url, "--verify"))
        run(self.default, "INCR changed", "DEL missing", "SET extra 1")
        server.pipeline().set("huge", bytes(2 << 20)).set("fine", 1).execute()
        outcome = self.replay(self.url, "--finish", "--verify")
        self.assert_says(outcome, 5, "'changed'", "'missing'", "'extra'", "SET 'huge'", "4 diff")
        run(server, "DEL huge", "CONFIG SET repl-backlog-size 16384")
        for _ in range(50):
            server.set("filler", bytes(10_000))
        self.assert_says(self.replay(self.url, "--finish"), 3, "--resync")
        report = json.loads(self.done(self.replay(self.url, "--finish", "--resync", "--json")))
        self.assertEqual(report["acknowledged"], 4)
        self.assert_holds(self.default, contents(server))

    def test_new_commands_of_redis_8(self) -> None:
        server = self.source(REDIS_8)
        self.follow()
        run(server, "MSETEX 2 a 1 b 2 EX 1000", "SET a 2 IFNE 0", "HSETEX h EX 1000 FIELDS 1 f v")
        for i in range(1, 300):
            run(server, f"XADD s KEEPREF MAXLEN ~ 10 LIMIT 1000 {i}-1 f v")
        run(server, "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >")
        run(server, "XACKDEL s g IDS 1 299-1", "PFADD p a b", "ARSET array 0 a", "DEL array")
        said = self.finish(5).err
        self.assertIn("1 keys or writes were named", said)

    def replica_of(self, server: Any) -> Any:
        replica = self.start_server(SERVER, "--dbfilename", "replica.rdb")
        run(replica, f"REPLICAOF 127.0.0.1 {port_of(server)}")
        wait_until(lambda: replica.info()["master_link_status"] == "up", 60, "the replica follows")
        return replica

    def test_the_source_neither_counts_on_the_import_nor_waits_for_it(self) -> None:
        server = self.source()
        follower = self.follow()
        server.set("unreplicated", 1)
        wait_until(lambda: self.default.exists("unreplicated"), 60, "the write arrives")
        self.assertEqual(server.wait(1, 1200), 0)
        run(server, "CONFIG SET min-replicas-to-write 1")
        wait_until(lambda: server.info()["connected_slaves"] == 0, 60, "the import leaves")
        self.assertRaisesRegex(redis.ResponseError, "NOREPLICAS", server.set, "refused", 1)
        replica = self.replica_of(server)
        wait_until(lambda: server.info()["connected_slaves"] == 2, 60, "the import returns")
        run(server, "FAILOVER")
        wait_until(lambda: replica.info()["role"] == "master", 60, "the replica is promoted")
        replica.set("promoted", 1)
        wait_until(lambda: self.default.exists("promoted"), 60, "the import follows the replica")
        run(server, "CONFIG SET shutdown-timeout 3600")
        server.shutdown(nosave=True)
        self.assertIsNone(follower.poll())

    def test_a_replica_is_a_source_only_while_it_has_its_primary(self) -> None:
        primary = self.source()
        run(primary, "SET first 1", "CONFIG SET repl-ping-replica-period 1")
        replica = self.replica_of(primary)
        self.url = url(port_of(replica))
        run(replica, "CONFIG SET repl-diskless-sync-delay 0")
        self.follow()
        run(primary, "CONFIG SET requirepass secret", "CLIENT KILL TYPE replica", "SET second 2")
        wait_until(lambda: replica.info()["master_link_status"] == "down", 60, "the link breaks")
        self.assert_says(self.replay(self.url, "--finish"), 3, "lost its primary")
        run(replica, "CONFIG SET masterauth secret")
        wait_until(lambda: replica.exists("second"), 60, "the link is back")
        run(replica, "CONFIG SET replica-read-only no")
        self.assert_says(self.replay(self.url, "--finish"), 0, "sent to the replica itself")
        self.assertEqual(self.default.get("second"), b"2")

    def test_a_single_copy_spares_its_source_and_names_writes_that_it_may_lack(self) -> None:
        server = self.source()
        run(server, "CONFIG SET maxmemory 32mb")
        self.assert_says(self.replay(self.url), 2, "raise maxmemory")
        run(server, "CONFIG SET maxmemory 0")
        node = "--node", self.cluster["n1"].address, "--redis-port", str(self.port)
        command = [str(BIN / "covey"), "import", self.url, *node]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            wait_until(lambda: server.incr("n") and process.poll() is not None, 60, "the import")
            self.assertIn("lacks any writes since", process.communicate()[1])

    def test_a_sentinel_is_refused_and_a_single_shard_is_named(self) -> None:
        (self.home / "sentinel.conf").touch()
        sentinel = self.start_server(SERVER, str(self.home / "sentinel.conf"), "--sentinel")
        self.assert_says(self.replay(url(port_of(sentinel))), 2, "is a Sentinel")
        first, _ = self.cluster_source(2)
        writes = first.pipeline(transaction=False)
        for i in range(600):
            writes.set(f"key{i}", i)
        writes.execute(raise_on_error=False)
        self.assert_says(self.replay(url(port_of(first)), "--one-shard"), 0, "lacks the other")
        self.assertEqual(self.default.dbsize(), first.dbsize())
        # The server may not yet have noticed the end of the process that sent its snapshot.
        wait_until(lambda: not first.info()["rdb_bgsave_in_progress"], 60, "the snapshot's end")
        first.save()
        (file,) = self.home.glob("*.rdb")
        self.assert_says(self.cluster.covey("import", file), 0, "one shard")

    def test_only_a_database_without_imported_writes_can_get_new_options(self) -> None:
        server = self.source()
        server.set("first", 1)
        follower = self.follow()
        run(self.connect(port_of(server), 5), "SET skipped 1")
        self.assertEqual(follower.wait(60), 2)
        run(self.connect(port_of(server), 6), "SET mapped 1")
        options = "--skip-database", "5", "--database", "6=db1"
        self.assert_says(self.replay(self.url, "--verify", *options), 0, "resuming")
        self.assert_says(self.replay(self.url, "--finish", *options[2:]), 2, "--skip-database 5")
        outcome = self.replay(self.url, "--finish", "--skip-database", "5,6")
        self.assert_says(outcome, 2, "keyspace db1 has an unfinished import")
        self.assert_says(self.replay(self.url, "--finish", *options), 0, "the copy is complete")
        self.assertEqual((self.default.keys(), self.db1.keys()), ([b"first"], [b"mapped"]))

    def test_the_switch_is_announced_last_and_with_true_counts(self) -> None:
        server = self.source()
        server.eval("for i = 1, 3000 do redis.call('SET', i, 'v', 'EX', 600) end", 0)
        self.done(self.replay(self.url, "--verify"))
        server.pipeline().set("huge", bytes(2 << 20)).set("fine", 1).move("fine", 1).execute()
        node = "--node", self.cluster["n1"].address, "--redis-port", str(self.port)
        command = [str(BIN / "covey"), "import", self.url, "--finish", *node]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr is not None
            notice = next(x for x in process.stderr if "applications can use" in x)
            process.send_signal(signal.SIGSTOP)
            try:
                longest = max(self.default.ttl(str(i)) for i in range(1, 3001, 100))
            finally:
                process.send_signal(signal.SIGCONT)
            summary = process.stderr.read()
        self.assertTrue(0 < longest <= 600, longest)
        self.assertIn("the copy lacks", notice)
        self.assertIn("2 writes replayed; 1 keys or writes", summary)

    def migrate_under_bullmq(self, program: Any) -> None:
        require_node_packages()
        server = self.source(program)
        with contextlib.ExitStack() as stack:
            worker = stack.enter_context(App("bullmq.js", "work", self.url, 4))
            stack.enter_context(App("bullmq.js", "enqueue", self.url, 0, 10**6))
            wait_until(lambda: len(worker.jobs()) > 100, 60, "jobs before the copy")
            follower = self.follow()
            reached = len(worker.jobs()) + 500
            wait_until(lambda: len(worker.jobs()) > reached, 60, "jobs after the copy")
            follower.kill()
        self.finish()
        completed = "bull:numbered:completed"
        self.assertEqual(self.default.zrange(completed, 0, -1), server.zrange(completed, 0, -1))

    def test_bullmq_on_debians_redis(self) -> None:
        self.migrate_under_bullmq(SERVER)

    def test_bullmq_on_valkey(self) -> None:
        self.migrate_under_bullmq(VALKEY)


if __name__ == "__main__":
    skips.main()
