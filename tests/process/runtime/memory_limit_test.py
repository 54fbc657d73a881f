"""Nodes under a memory limit: what they derive from it, and that no load exceeds it.

The limit is limits.memory-mb, and the peak is the kernel's count of resident memory.
"""

import contextlib
import os
import re
import subprocess
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import dynamodb, memcached, mixed_load, skips
from tests.harness.cluster import COVEYD, PORT_POOL, Cluster, ProcessTest, run_program, wait_until
from tests.harness.redis_case import redis
from tests.harness.resources import memory_mb

WAIT_SECONDS = 120
MB = 1 << 20
OWN_MOUNTS = ["unshare", "--mount"] + ([] if os.geteuid() == 0 else ["--map-root-user"])


def redis_client(node: Any) -> Any:
    return contextlib.closing(redis.Redis(port=node.knobs["redis.port"], socket_timeout=30))


class DerivedSettingsTest(ProcessTest):
    def test_the_configuration_follows_the_files_of_the_cgroup(self) -> None:
        if subprocess.run([*OWN_MOUNTS, "true"], check=False).returncode != 0:
            self.skipTest("needs a mount namespace")
        # Only this coveyd sees these files, which are those of a container.
        script = (
            "mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir memory;"
            f'echo {1024 * MB} | tee memory.max > memory/memory.limit_in_bytes; exec "$@"'
        )
        command = [COVEYD, "--dump-config", "--runtime.workers=2", "--limits.inflight-mb=40"]
        dump = self.done(run_program([*OWN_MOUNTS, "sh", "-ec", script, "sh", *command])).decode()
        self.assertIn("; the memory limit is 1024 MB, from the cgroup", dump)
        self.assertIn("\ncache-mb = 128\n", dump)
        self.assertIn("\ninflight-mb = 40\n", dump)

    def test_a_node_reports_its_limit_and_warns_of_what_exceeds_it(self) -> None:
        knobs = {"limits.memory-mb": 1024, "runtime.workers": 2, "http.port": PORT_POOL.take()}
        cluster = self.start_cluster(1, knobs=knobs)
        node = cluster["n1"]
        self.assertIn("the memory limit is 1024 MB, from limits.memory-mb", node.log_text())
        with urllib.request.urlopen(f"http://127.0.0.1:{knobs['http.port']}/metrics") as metrics:
            self.assertIn(f"\ncovey_memory_limit_bytes {1024 * MB}\n", metrics.read().decode())
        buffers = cluster.statistic("n1", "answers.limit_bytes")
        self.assertLess(buffers, 256 * MB)
        self.assertNotIn("could be killed", node.log_text())

        self.done(cluster.covey("keyspace", "add", "items", "--policy", "cache", "--cache-mb", 200))
        advice = "the cache keyspaces now take 200 MB"
        wait_until(lambda: advice in node.log_text(), WAIT_SECONDS, "the node warns")
        node.terminate()
        cluster.start()
        self.assertLess(cluster.statistic("n1", "answers.limit_bytes"), buffers)
        self.assertNotIn("under full load this node can need", node.log_text())

        node.terminate()
        node.knobs["storage.cache-mb"] = 1000
        cluster.start()
        self.assertIn("storage.cache-mb = 1000 (explicit)", node.log_text())
        self.assertIn("raise the limit, or remove storage.cache-mb = 1000", node.log_text())

    def test_scripts_share_a_budget_and_return_it(self) -> None:
        knobs = {"limits.memory-mb": 1024, "runtime.workers": 2, "redis.port": PORT_POOL.take()}
        node = self.start_cluster(1, {"default": {"policy": "linearizable"}}, knobs)["n1"]
        (budget,) = map(int, re.findall(r"(\d+) MB for scripts", node.log_text()))
        script = "local t = {} for i = 1, ARGV[1] do t[i] = string.rep(i % 10, 1e6 - i) end"
        with redis_client(node) as client:
            for _ in range(3):
                with self.assertRaisesRegex(redis.ResponseError, f"share {budget} MB"):
                    client.eval(script, 1, "k", budget * 2)
                client.eval(script, 1, "k", budget // 3)


class LargeOperationsTest(ProcessTest):
    def test_concurrent_large_reads_stay_within_the_limit(self) -> None:
        names = ["default", "second", "third", "fourth"]
        knobs = {"limits.memory-mb": 1024, "runtime.workers": 2, "redis.port": PORT_POOL.take()}
        knobs["redis.databases"] = ",".join(names)
        node = self.start_cluster(1, {x: {"policy": "linearizable"} for x in names}, knobs)["n1"]

        def read(database: int) -> None:
            with redis.Redis(port=knobs["redis.port"], db=database, socket_timeout=60) as client:
                client.setbit("bits", 8_000_000, 1)
                with self.assertRaisesRegex(redis.ResponseError, "reply would be larger"):
                    client.pipeline().incr("n").mget(["bits"] * 250).execute()
                with self.assertRaisesRegex(redis.ResponseError, "memory limit"):
                    client.bitop("OR", "n", *["bits"] * 250)
                self.assertEqual(client.exists("n"), 0)
                self.assertEqual(client.bitop("OR", "n", *["bits"] * 50), 1_000_001)
                self.assertEqual(len(client.mget(["bits"] * 10)), 10)

        with ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(read, range(len(names))))
        self.assertLess(memory_mb(node), 768)


class MixedLoadTest(ProcessTest):
    def serves(self, node: Any) -> bool:
        """Whether a new client gets a write done on each port."""
        with (
            contextlib.suppress(redis.RedisError, ConnectionError),
            redis_client(node) as client,
            contextlib.closing(memcached.Connection(memcached.port_of(node))) as cache,
            contextlib.closing(dynamodb.Connection(dynamodb.port_of(node))) as tables,
        ):
            put = {"TableName": "items", "Item": {"id": {"S": "small"}}}
            return bool(
                client.set("small", "v")
                and any(cache.set(key, "v") == "STORED" for key in memcached.SPREAD_KEYS)
                and tables.send(dynamodb.request("PutItem", put)).status == 200
                and self.clusters[0].covey("put", "small", "v", "--keyspace", "lww").code == 0
            )
        return False

    def keep_loaded(self, load: mixed_load.PortLoad, megabytes: int) -> None:
        for _ in range(megabytes // 100):
            enough = load.sent_bytes + 100 * MB
            wait_until(lambda n=enough: load.sent_bytes >= n, WAIT_SECONDS, "the node takes load")

    def check_stays_within(self, limit_mb: int, workers: int, phase_mb: int) -> None:
        knobs = mixed_load.KNOBS | {"limits.memory-mb": limit_mb, "runtime.workers": workers}
        cluster = Cluster(3, mixed_load.KEYSPACES, knobs)
        self.own(cluster)
        for node in cluster:
            node.knobs |= {port: PORT_POOL.take() for port in mixed_load.PORTS}
        cluster.start()
        loaded, absent = cluster["n1"], cluster["n3"]
        mixed_load.create_table(loaded)
        with (
            contextlib.closing(mixed_load.PortLoad(loaded, mixed_load.all_kinds())) as load,
            contextlib.closing(mixed_load.NativeLoad(loaded)) as native,
        ):
            self.keep_loaded(load, phase_mb)
            wait_until(lambda: not load.unserved, WAIT_SECONDS, "every port serves under load")
            native.stop_reading()
            # Its links fill up before it counts as down.
            absent.freeze()
            self.keep_loaded(load, phase_mb)
            absent.thaw()
            self.keep_loaded(load, phase_mb)
        wait_until(lambda: self.serves(loaded), WAIT_SECONDS, "every port serves afterwards")
        peaks = {node.name: memory_mb(node) for node in cluster}
        print(f"limit {limit_mb} MB, {workers} workers: peaks {peaks}")
        # The rest is for what a cgroup also counts, such as socket buffers.
        self.assertLess(max(peaks.values()), limit_mb * 15 // 16, peaks)
        self.assertNotIn("could be killed", loaded.log_text())

    def test_a_node_under_every_kind_of_load_stays_within_its_limit(self) -> None:
        self.check_stays_within(1024, workers=2, phase_mb=200)

    @unittest.skipUnless(os.environ.get("COVEY_LONG_TESTS"), "runs in make test-long")
    def test_lasting_load_under_the_smallest_limit(self) -> None:
        self.check_stays_within(1024, workers=2, phase_mb=2000)

    @unittest.skipUnless(os.environ.get("COVEY_LONG_TESTS"), "runs in make test-long")
    def test_lasting_load_on_many_workers_under_the_limit_of_the_chart(self) -> None:
        self.check_stays_within(2048, workers=8, phase_mb=2000)


if __name__ == "__main__":
    skips.main()
