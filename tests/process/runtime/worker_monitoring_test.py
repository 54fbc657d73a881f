"""Statistics, metrics and monitoring commands cover all workers of a node."""

import json
import re
import socket
import subprocess
import unittest
from typing import Any

from tests.harness.cluster import Cluster, wait_until
from tests.harness.http_case import PATIENCE, HttpTest
from tests.harness.redis_case import KEYSPACES, with_redis

WORKERS = 3
# Connection i writes KEYS different keys, then reads the key "hot-i" (i + 1) * READS times.
KEYS, READS = 300, 1000
PUTS, GETS = WORKERS * KEYS, 6 * READS
BATCH = 50


class WorkerMonitoringTest(HttpTest):
    cluster: Cluster
    connections: list[socket.socket]
    hot_keys: list[Any]

    @classmethod
    def setUpClass(cls) -> None:
        knobs = {"runtime.workers": WORKERS, "autoscale.every-s": 1}
        cls.cluster = Cluster(1, KEYSPACES, knobs)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.open_ports(cls.cluster)
        address = "127.0.0.1", with_redis(cls.cluster)["n1"]
        cls.cluster.start()
        cls.connections = []
        for i in range(WORKERS):
            connection = socket.create_connection(address, PATIENCE)
            cls.addClassCleanup(connection.close)
            cls.connections.append(connection)
            cls.send(connection, [f"SET key-{i}-{n} v" for n in range(KEYS)], b"+OK\r\n")
            cls.send(connection, [f"GET hot-{i}"] * (i + 1) * READS, b"$-1\r\n")

        # Keys are hot only for a minute, which the other tests may outlast.
        def has_hot_keys() -> bool:
            plan = json.loads(cls.cluster.covey("autoscale", "plan", "--json").out)
            cls.hot_keys = plan["hot_keys"]
            shares = {x["key"]: round(x["share"] * (PUTS + GETS) / READS) for x in cls.hot_keys}
            return shares == {"hot-0": 1, "hot-1": 2, "hot-2": 3}

        wait_until(has_hot_keys, PATIENCE, "the node has summed the samples")

    @staticmethod
    def send(connection: socket.socket, commands: list[str], reply: bytes) -> None:
        with connection.makefile("rb") as replies:
            for start in range(0, len(commands), BATCH):
                batch = commands[start : start + BATCH]
                connection.sendall("".join(x + "\r\n" for x in batch).encode())
                assert replies.read(len(reply) * len(batch)) == reply * len(batch)

    def json(self, *command: str) -> Any:
        return json.loads(self.done(self.cluster.covey(*command, "--json")))

    def samples(self, series: str) -> list[float]:
        """The values of all series that match a regular expression."""
        text = self.ask(self.cluster["n1"], "/metrics")[2]
        return [float(x) for x in re.findall(rf"^covey_{series} (\S+)$", text, re.M)]

    def by_worker(self, metric: str) -> list[float]:
        values = self.samples(rf'worker_{metric}{{worker="\d"}}')
        self.assertEqual(len(values), WORKERS, metric)
        return values

    def test_statistics_and_history_count_the_requests_of_all_workers(self) -> None:
        statistics = self.json("status")["statistics"]
        self.assertEqual((statistics["requests.puts"], statistics["requests.gets"]), (PUTS, GETS))
        self.assertEqual(statistics["clients.redis"], WORKERS)
        self.assertLessEqual(statistics["requests.limit"], 20000)

        def sampled() -> list[tuple[int, int]]:
            page = json.loads(self.ask(self.cluster["n1"], "/status.json")[2])
            return [(x["puts"], x["gets"]) for x in page["history"]]

        wait_until(lambda: (PUTS, GETS) in sampled(), PATIENCE, "the history has all requests")

    def test_histograms_count_the_requests_of_all_workers(self) -> None:
        for verb, count in ("put", PUTS), ("get", GETS):
            series = rf'request_duration_seconds_count{{.*verb="{verb}",outcome="ok"}}'
            self.assertEqual(self.samples(series), [count])

    def test_each_worker_has_its_own_metrics(self) -> None:
        self.assertEqual(self.samples("workers") + self.samples("shards"), [WORKERS, WORKERS])
        requests = self.by_worker("requests_total")
        self.assertEqual(sum(requests), PUTS + GETS)
        self.assertGreater(min(requests), 0)
        wait_until(
            lambda: self.by_worker("connections") == [1] * WORKERS,
            PATIENCE,
            "each worker has one connection",
        )
        busy = self.by_worker("busy_seconds_total")
        self.assertGreater(min(busy), 0)
        self.assertLess(sum(busy), self.samples("process_cpu_seconds_total")[0])
        self.by_worker("cpu_wait_seconds_total")
        self.assertLessEqual(max(self.by_worker("utilisation_ratio")), 1)

    def test_commands_show_the_utilisation_of_each_worker(self) -> None:
        self.assertRegex(
            self.done(self.cluster.covey("status")).decode(),
            r"\nworker utilisation: \d+ %, \d+ %, \d+ %; storage shards: 3\n",
        )
        (workers,) = self.json("autoscale", "plan")["workers"]
        self.assertEqual((workers["member"], len(workers["utilisation"])), ("n1", WORKERS))

    def test_a_worker_that_does_all_the_work_is_reported(self) -> None:
        # PING touches no key, so only the connection's worker has work.
        def hot_worker() -> Any:
            self.send(self.connections[0], ["PING"] * 100_000, b"+PONG\r\n")
            text = self.done(self.cluster.covey("autoscale", "plan", "--busy", "1")).decode()
            return re.search(r"n1: worker \d is at \d+ % while the other workers average", text)

        wait_until(hot_worker, PATIENCE, "the plan names a hot worker")

    def test_hot_keys_are_shares_of_the_requests_of_all_workers(self) -> None:
        self.assertEqual([x["key"] for x in self.hot_keys], ["hot-2", "hot-1", "hot-0"])

    def test_the_clients_of_all_workers_are_listed_once(self) -> None:
        clients = self.json("clients")["clients"]
        self.assertEqual(
            [(x["address"], x["puts"], x["gets"]) for x in clients if x["agent"] == "redis"],
            [
                (f"127.0.0.1:{self.connections[i].getsockname()[1]}", KEYS, (i + 1) * READS)
                for i in reversed(range(WORKERS))
            ],
        )

    def test_native_clients_of_all_workers_are_listed_with_their_addresses(self) -> None:
        cluster = self.start_cluster(1, knobs={"runtime.workers": WORKERS})

        def addresses() -> set[str]:
            clients = json.loads(self.done(cluster.covey("clients", "--json")))["clients"]
            return {x["address"] for x in clients}

        for _ in range(WORKERS):
            # It keeps its session open while it waits for input.
            client = cluster.start_covey("import", "-", stdin=subprocess.PIPE)
            self.addCleanup(client.communicate)
            client.stdin.write(b'{"key":"k","value":"v"}\n')
            client.stdin.flush()
        wait_until(lambda: len(addresses()) == WORKERS + 1, PATIENCE, "all clients are listed")
        for address in addresses():
            self.assertRegex(address, r"^127\.0\.0\.1:\d+$")
        statistics = cluster.status("n1")["statistics"]
        for worker in range(WORKERS):
            self.assertGreater(statistics[f"workers.connections.{worker}"], 0)


if __name__ == "__main__":
    unittest.main()
