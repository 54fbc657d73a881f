"""A bad block costs its rows, on one replica, until they are fetched."""

import re
import shutil
import threading
import unittest
from random import Random

from tests.harness import sorted_runs
from tests.harness.cluster import wait_until
from tests.harness.power_loss import KEYSPACES, PowerLossCase
from tests.harness.redis_case import RedisCase
from tests.harness.resp import Connection
from tests.harness.sorted_runs import COLD_KEYS, WAIT_SECONDS, cold_value, run_all

LINEARIZABLE = {"default": {"policy": "linearizable", "partitions": 2, "transactions": True}}
LEADERLESS = {"default": {"policy": "lww", "read": "QUORUM", "write": "QUORUM"}}
SCRUBBED = sorted_runs.SMALL_CACHE | {"storage.scrub-interval-s": 1}


def wrong_cold_keys(port, database=0):
    replies = run_all(port, (["GET", f"cold:{i}"] for i in range(COLD_KEYS)), database)
    return {i: str(x)[:200] for i, x in enumerate(replies) if x != cold_value(i)}


def block_filling_size(keyspaces):
    """A linearizable keyspace would store a value above 4 KB in pieces, apart from its key."""
    return 3900 if keyspaces is LINEARIZABLE else 20000


class Load(threading.Thread):
    """Changes and reads strings and one hash, and compares every reply with a model."""

    def __init__(self, port, name):
        super().__init__(name=name)
        self.port, self.random = port, Random(name)
        self.stopping = threading.Event()
        self.strings, self.fields, self.wrong = {}, {}, []

    def next_request(self):
        number, choice = self.random.randrange(400), self.random.randrange(6)
        key, value = f"{self.name}:{number}", self.random.randbytes(400).hex().encode()
        if choice == 0:
            number = self.random.randrange(COLD_KEYS)
            return ["GET", f"cold:{number}"], cold_value(number)
        if choice == 1:
            return ["GETDEL", key], self.strings.pop(key, "$-1")
        if choice == 2:
            return ["HDEL", self.name, number], f":{int(self.fields.pop(number, None) is not None)}"
        if choice == 3:
            is_new, self.fields[number] = number not in self.fields, value
            return ["HSET", self.name, number, value], f":{int(is_new)}"
        old, self.strings[key] = self.strings.get(key, "$-1"), value
        return ["GETSET", key, value], old

    def run(self):
        try:
            with Connection(self.port, WAIT_SECONDS) as connection:
                while not self.wrong and not self.stopping.wait(0.005):
                    requests = [self.next_request() for _ in range(8)]
                    replies = connection.run_pipeline([x for x, _ in requests])
                    self.wrong += [
                        f"{command[:2]}: {reply!r:.200}"
                        for (command, expected), reply in zip(requests, replies)
                        if reply != expected
                    ]
        except OSError as error:
            self.wrong.append(repr(error))

    def stop(self):
        self.stopping.set()
        self.join()

    def is_stored(self, port):
        keys = [f"{self.name}:{i}" for i in range(400)]
        *strings, flat = run_all(port, [*(["GET", x] for x in keys), ["HGETALL", self.name]])
        fields = dict(zip(map(int, flat[::2]), flat[1::2]))
        return strings == [self.strings.get(x, "$-1") for x in keys] and fields == self.fields


class DamagedBlocksTest(RedisCase):
    def start_filled(self, size, settings, keyspaces=LINEARIZABLE):
        cluster, ports = self.start_redis(size, keyspaces, **settings)
        sorted_runs.store_cold_keys(ports["n1"])
        if keyspaces is not LINEARIZABLE:
            self.done(cluster.covey("repair"))
        self.done(cluster.covey("compact"))
        return cluster, ports

    def total(self, cluster, statistic):
        return sum(cluster.statistic(x.name, statistic) for x in cluster)

    def test_random_bits_on_all_nodes_fail_no_request_and_change_no_replica(self):
        self.check_random_bits(*self.start_filled(3, SCRUBBED))

    def test_random_bits_in_leaderless_records_do_the_same(self):
        self.check_random_bits(*self.start_filled(3, SCRUBBED, LEADERLESS))

    def check_random_bits(self, cluster, ports):
        loads = [Load(port, name) for name, port in ports.items()]
        for load in loads:
            load.start()
            self.addCleanup(load.stop)
        random = Random(1)
        for _ in range(2):
            for node in cluster:
                sorted_runs.damage_cold_key(node, random.randrange(COLD_KEYS))
            # A merge of all runs reads every block, and must wait for the repairs.
            self.done(cluster.covey("compact"))
            # Two nodes only, so that every key keeps a good copy.
            for node in random.sample(list(cluster), 2):
                for _ in range(4):
                    sorted_runs.flip_random_bit(node, random)
        self.done(cluster.covey("compact"))
        for load in loads:
            load.stop()
            self.assertEqual(load.wrong, [])
        self.assertGreaterEqual(self.total(cluster, "damage.repaired_ranges"), 6)
        self.assertEqual(self.total(cluster, "engine.lost_ranges"), 0)
        for node in cluster:
            self.assertNotIn("vvvvvvvv", node.log_text())
        self.assertEqual(list(cluster.home.glob("*.lost-*")), [])
        # Each node leads some partition while one of the others is down.
        for down, via in ("n1", "n2"), ("n2", "n3"), ("n3", "n1"):
            cluster[down].terminate()
            self.assertEqual(wrong_cold_keys(ports[via]), {})
            self.assertTrue(all(x.is_stored(ports[via]) for x in loads))
            cluster[down].start()
            cluster.wait_until_whole()

    def test_two_bits_in_data_that_fits_into_the_cache_stop_no_node(self):
        cluster, ports = self.start_redis(3, LINEARIZABLE, **{"redis.cluster": "false"})
        run_all(ports["n1"], (["SET", f"cold:{i}", cold_value(i)] for i in range(200)))
        self.done(cluster.covey("compact"))
        cluster.terminate_all()
        sorted_runs.damage_cold_key(cluster["n1"], 10)
        sorted_runs.damage_cold_key(cluster["n2"], 150)
        for node in cluster:
            node.knobs["storage.scrub-interval-s"] = 1
        cluster.start()
        repairs = cluster, "damage.repaired_ranges"
        wait_until(lambda: self.total(*repairs) >= 2, WAIT_SECONDS, "both blocks are repaired")
        replies = run_all(ports["n3"], (["GET", f"cold:{i}"] for i in range(200)))
        self.assertEqual(replies, [cold_value(i) for i in range(200)])
        self.assertEqual(list(cluster.home.glob("*.lost-*")), [])

    def test_misplaced_and_adjacent_blocks_lose_no_linearizable_key(self):
        self.check_misplaced_blocks(LINEARIZABLE)

    def test_misplaced_and_adjacent_blocks_lose_no_leaderless_key(self):
        self.check_misplaced_blocks(LEADERLESS)

    def start_with_large_values(self, keyspaces, count):
        """Each value has a block of its own. Returns the cluster, its ports and the values."""
        settings = {"redis.cluster": "false", "storage.shards": 1, "storage.cache-mb": 16}
        cluster, ports = self.start_redis(3, keyspaces, **settings)
        size = block_filling_size(keyspaces)
        values = {f"a:{i}": f"<a:{i}>".encode().ljust(size, b"v") for i in range(count)}
        self.store(cluster, ports, values)
        self.done(cluster.covey("compact"))
        return cluster, ports, values

    def store(self, cluster, ports, values):
        replies = run_all(ports["n1"], (["SET", *x] for x in values.items()))
        self.assertEqual(set(replies), {"+OK"})
        self.done(cluster.covey("repair"))

    def restart_and_await_repairs(self, cluster, ports, values):
        for node in cluster:
            node.knobs["storage.scrub-interval-s"] = 1
        cluster.start()
        wait_until(
            lambda: all("has a damaged block" in x.log_text() for x in cluster),
            WAIT_SECONDS,
            "the damage is found",
        )
        # It reads every block, and must wait for the repairs.
        wait_until(lambda: cluster.covey("compact").code == 0, WAIT_SECONDS, "a merge of all runs")
        self.await_repairs(cluster)
        replies = run_all(ports["n3"], (["GET", x] for x in values))
        self.assertEqual([x for x, y in zip(values, replies) if y != values[x]], [])
        wait_until(lambda: cluster.covey("repair").code == 0, WAIT_SECONDS, "anti-entropy repair")
        self.assertEqual(list(cluster.home.glob("*.lost-*")), [])

    def check_misplaced_blocks(self, keyspaces):
        cluster, ports, values = self.start_with_large_values(keyspaces, 20)
        cluster.terminate_all()
        content = b"".join(x.read_bytes() for x in sorted(cluster["n1"].data.glob("run.*")))
        in_order = re.findall(rb"<a:[0-9]+>", content)
        # Between them, the damaged blocks of each node and of the others leave no gap.
        for name, positions in ("n1", (4, 6)), ("n2", (5,)), ("n3", (4, 5)):
            for position in positions:
                sorted_runs.misplace_block(cluster[name], in_order[position])
        self.restart_and_await_repairs(cluster, ports, values)

    def test_overlapping_ranges_of_different_runs_lose_no_linearizable_key(self):
        self.check_overlapping_runs(LINEARIZABLE)

    def test_overlapping_ranges_of_different_runs_lose_no_leaderless_key(self):
        self.check_overlapping_runs(LEADERLESS)

    def check_overlapping_runs(self, keyspaces):
        """One node loses all values of the older run, and the others some of the newer one."""
        cluster, ports, older = self.start_with_large_values(keyspaces, 6)
        size = block_filling_size(keyspaces)
        newer = {f"b:{i}": f"<b:{i}>".encode().ljust(size, b"v") for i in range(8)}
        self.store(cluster, ports, newer)
        # Few keys, so that the filters have no false positives.
        if keyspaces is LINEARIZABLE:
            # An element of a list takes one row, whatever its size.
            filler = {}
            run_all(ports["n1"], (["RPUSH", f"c:{i}", bytes(500000)] for i in range(12)))
        else:
            filler = {f"c:{i}": bytes(500000) for i in range(12)}
            self.store(cluster, ports, filler)
        wait_until(
            lambda: all(sorted_runs.find_in_files(x, b"<b:7>", "run.*") for x in cluster),
            WAIT_SECONDS,
            "the newer values are in a run",
        )
        cluster.terminate_all()
        for name, values in ("n1", older), ("n2", newer), ("n3", newer):
            for value in values.values():
                [(path, offset)] = sorted_runs.find_in_files(cluster[name], value, "run.*")
                sorted_runs.flip_bit(path, offset + 100)
        self.restart_and_await_repairs(cluster, ports, older | newer | filler)

    def test_only_a_key_without_a_good_copy_fails_and_is_reported(self):
        cluster, ports = self.start_filled(3, sorted_runs.SMALL_CACHE)
        for number, node in enumerate(cluster):
            sorted_runs.damage_cold_key(node, number)
            sorted_runs.damage_cold_key(node, 1000)
        wrong = wrong_cold_keys(ports["n1"])
        self.assertIn("no reachable replica has a good copy", wrong[1000])
        # A block has a few rows.
        self.assertLessEqual(len(wrong), 8)
        self.assertTrue(all(x not in wrong for x in range(3)))
        self.assertLess(self.total(cluster, "damage.fetched_bytes"), 1 << 20)
        elections = self.total(cluster, "raft.elections")
        spanning = ["MGET", "cold:1000", *(f"cold:{i}" for i in range(8))]
        for reply in run_all(ports["n2"], [spanning] * 10):
            self.assertRegex(reply, "cannot read its data")
        self.assertLess(self.total(cluster, "raft.elections"), elections + 10)
        self.assertEqual(run_all(ports["n2"], [["SET", "other", "1"]]), ["+OK"])
        self.assertIn(b"restore the keyspace", self.done(cluster.covey("status")))
        logs = "".join(x.log_text() for x in cluster)
        self.assertRegex(logs, "cannot read the keys between key 'cold:[0-9]+' in slot")
        self.done(cluster.covey("keyspace", "empty", "default", "--yes", "--force"))
        self.done(cluster.covey("compact"))
        self.assertEqual(self.total(cluster, "engine.damaged_ranges"), 0)

    def test_a_leaderless_key_without_a_good_copy_fails_until_the_keyspace_is_emptied(self):
        cluster, ports = self.start_filled(3, sorted_runs.SMALL_CACHE, LEADERLESS)
        cluster.terminate_all()
        for node in cluster:
            sorted_runs.damage_cold_key(node, 1000)
        cluster.start()
        wrong = wrong_cold_keys(ports["n1"])
        self.assertRegex(wrong[1000], "^-")
        self.assertLessEqual(len(wrong), 8)
        wait_until(
            lambda: "keyspace default cannot read some keys" in cluster["n1"].log_text(),
            WAIT_SECONDS,
            "the loss is reported",
        )
        self.assertEqual(run_all(ports["n2"], [["SET", "other", "1"]]), ["+OK"])
        self.done(cluster.covey("keyspace", "empty", "default", "--yes"))
        self.await_repairs(cluster)
        self.assertEqual(run_all(ports["n2"], [["GET", "cold:1000"]]), ["$-1"])

    def test_a_leaderless_repair_waits_for_the_replica_with_the_newest_copy(self):
        settings = SCRUBBED | {"hints.target-mb": 0, "repair.interval-s": 86400}
        cluster, ports = self.start_filled(3, settings, LEADERLESS)
        cluster["n3"].terminate()
        newest = cold_value(COLD_KEYS)
        self.assertEqual(run_all(ports["n1"], [["SET", "cold:1", newest]]), ["+OK"])
        self.done(cluster.covey("compact", "n1"))
        cluster.terminate_all()
        sorted_runs.damage_cold_key(cluster["n1"], COLD_KEYS)
        for name in "n1", "n3":
            cluster[name].start()
            wait_until(cluster[name].is_ready, WAIT_SECONDS, f"{name} is ready")
        for _ in range(5):
            self.assertRegex(str(run_all(ports["n3"], [["GET", "cold:1"]])[0]), "^-")
        self.assertNotEqual(cluster.statistic("n1", "engine.damaged_ranges"), 0)
        cluster["n2"].start()
        cluster.wait_until_whole()
        self.await_repairs(cluster)
        cluster["n2"].terminate()
        self.assertEqual(run_all(ports["n3"], [["GET", "cold:1"]]), [newest])

    def test_a_leaderless_repair_keeps_and_then_spreads_rows_that_others_lack(self):
        settings = {"hints.target-mb": 0, "repair.interval-s": 86400, "redis.cluster": "false"}
        keyspaces = {"default": {"policy": "lww", "read": "ONE", "write": "ONE"}}
        cluster, ports = self.start_redis(3, keyspaces, **settings)
        for alone in "n2", "n1":
            cluster.terminate_all()
            cluster[alone].start()
            wait_until(cluster[alone].is_ready, WAIT_SECONDS, f"{alone} is ready")
            run_all(ports[alone], (["SET", f"{alone}:{i}", i] for i in range(50)))
        self.done(cluster.covey("compact", "n1"))
        # Without its filter, a newer segment may hide any key between its first and last.
        older = set(cluster["n1"].data.glob("run.*"))
        cluster.terminate_all()
        cluster["n1"].start("--storage.cache-mb=16")
        wait_until(cluster["n1"].is_ready, WAIT_SECONDS, "n1 is ready")
        run_all(ports["n1"], (["SET", f"cold:{i}", cold_value(i)] for i in range(600)))
        wait_until(lambda: set(cluster["n1"].data.glob("run.*")) - older, WAIT_SECONDS, "a flush")
        cluster.terminate_all()
        for path in set(cluster["n1"].data.glob("run.*")) - older:
            sorted_runs.flip_bit(path, 20)
        cluster.start()
        self.await_repairs(cluster)
        wait_until(lambda: cluster.covey("repair").code == 0, WAIT_SECONDS, "anti-entropy repair")
        self.assertIn(b" 0 differed", self.done(cluster.covey("repair")))
        cluster["n1"].terminate()
        reads = [["GET", f"{name}:{i}"] for name in ("n1", "n2") for i in range(50)]
        self.assertEqual(run_all(ports["n3"], reads), [b"%d" % i for i in range(50)] * 2)

    def test_a_leaderless_repair_does_not_wait_for_a_member_that_is_replaced(self):
        cluster, ports = self.start_filled(3, SCRUBBED, LEADERLESS)
        cluster.terminate_all()
        sorted_runs.damage_cold_key(cluster["n1"], 1000)
        shutil.rmtree(cluster["n3"].data)
        for name in "n1", "n2":
            cluster[name].start()
            wait_until(cluster[name].is_ready, WAIT_SECONDS, f"{name} is ready")
        wait_until(
            lambda: b"n1 is repairing a damaged block" in cluster.covey("status").out,
            WAIT_SECONDS,
            "the status reports the damage",
        )
        cluster["n3"].start()
        wait_until(
            lambda: not cluster.statistic("n1", "engine.damaged_ranges"), WAIT_SECONDS, "the repair"
        )
        self.assertEqual(run_all(ports["n1"], [["GET", "cold:1000"]]), [cold_value(1000)])

    def await_repairs(self, cluster):
        wait_until(
            lambda: self.total(cluster, "engine.damaged_ranges") == 0, WAIT_SECONDS, "the repair"
        )

    def test_a_leader_that_cannot_read_its_own_counters_serves_after_the_repair(self):
        cluster, ports = self.start_filled(3, sorted_runs.SMALL_CACHE)
        cluster.terminate_all()
        # Every segment of two nodes is unreadable, with the settings and counters in it.
        for name in "n1", "n2":
            for path in cluster[name].data.glob("run.rows.*"):
                sorted_runs.flip_bit(path, 20)
        cluster.start()
        self.await_repairs(cluster)
        cluster["n3"].terminate()
        self.assertEqual(wrong_cold_keys(ports["n1"]), {})
        self.assertEqual(run_all(ports["n2"], [["DBSIZE"]]), [f":{COLD_KEYS}"])


class PowerCutTest(PowerLossCase):
    def test_a_power_cut_during_a_repair_loses_nothing(self):
        self.create(3)
        self.cluster.start()
        database = list(KEYSPACES).index("linearizable")
        sorted_runs.store_cold_keys(self.ports["n1"], database)
        # While the repaired segments are rewritten, and before the first old one is removed.
        for call, count, tear in ("*", self.random.randint(2, 6), "torn"), ("unlink", 1, "lost"):
            self.done(self.cluster.covey("compact"))
            self.cluster.terminate_all()
            # A later cut would undo any change that the model of the disk has not seen.
            for node in self.cluster:
                node.disk.cut_power(self.new_random(), "lost")
            for node in self.cluster["n1"], self.cluster["n2"]:
                for path in node.data.glob("run.rows.*"):
                    sorted_runs.flip_bit(path, 20)
            self.run_until(call, "run.rows.*", count, self.cluster["n1"])
            self.check_power_cut(tear)
            self.done(self.cluster.covey("compact"))
            self.assertNotEqual(self.cluster.statistic("n1", "damage.repaired_ranges"), 0)
            self.cluster["n3"].terminate()
            self.assertEqual(wrong_cold_keys(self.ports["n1"], database), {})
            self.cluster["n3"].start()
            self.cluster.wait_until_whole()


if __name__ == "__main__":
    unittest.main()
