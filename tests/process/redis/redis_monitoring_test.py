"""INFO, CLIENT, SLOWLOG and COMMAND, and the tools that read them."""

import shutil
import subprocess
import unittest
import urllib.request
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.linearizable_case import DEFAULT, LWW, WAIT_SECONDS, LinearizableCase
from tests.harness.redis_case import redis, reply_or_error
from tests.harness.resp import Connection

EXPORTER = shutil.which("prometheus-redis-exporter")


class MonitoringCase(LinearizableCase):
    def fill(self, database: int, count: int) -> None:
        client = self.client("n1", database)
        client.mset({f"key:{i}": i for i in range(count)})
        wait_until(
            lambda: client.info("keyspace").get(f"db{database}", {}).get("keys") == count,
            WAIT_SECONDS,
            "INFO counts the keys",
        )


class MonitoringTest(MonitoringCase):
    def named(self, name: str, *commands: str) -> Connection:
        connection = Connection(self.ports["n2"])
        self.addCleanup(connection.close)
        for command in f"CLIENT SETNAME {name}", f"SELECT {DEFAULT}", *commands:
            connection.run(command.split())
        return connection

    def listed(self) -> dict[str, Any]:
        return {x["name"]: x for x in self.client("n2").client_list() if x["name"]}

    def test_info_counts_commands_and_errors(self) -> None:
        client = self.client("n3")
        client.config_resetstat()
        for command in ("PING",), ("PING",), ("GET",), ("SELECT", "x"):
            reply_or_error(client, *command)
        info = client.info("all")
        self.assertEqual(info["total_commands_processed"], 4)
        self.assertEqual(info["cmdstat_ping"]["calls"], 2)
        self.assertEqual(info["cmdstat_get"]["rejected_calls"], 1)
        self.assertEqual(info["cmdstat_select"]["failed_calls"], 1)
        self.assertIn(info["errorstat_ERR"], ("count=2", {"count": 2}))
        self.assertGreater(info["used_memory"], 1 << 20)
        self.assertEqual(info["maxmemory_policy"], "noeviction")
        self.assertNotIn("cmdstat_ping", client.info())

    def test_info_counts_keys_under_both_kinds_of_policy(self) -> None:
        self.fill(DEFAULT, 7)
        self.fill(LWW, 5)

    def test_clients_are_listed_unblocked_and_killed(self) -> None:
        subscriber, waiter = self.named("subscriber", "SUBSCRIBE a"), self.named("waiter")
        self.named("queuing", "MULTI", "PING")
        waiter.send(["BLPOP", "nothing", "0"])
        wait_until(lambda: self.listed()["waiter"]["flags"] == "b", 20, "the client is blocked")
        rows, client = self.listed(), self.client("n2")
        self.assertEqual([rows["subscriber"][x] for x in ("flags", "sub")], ["P", "1"])
        self.assertEqual([rows["queuing"][x] for x in ("flags", "multi")], ["x", "1"])
        self.assertEqual([rows["waiter"][x] for x in ("cmd", "db")], ["blpop", str(DEFAULT)])
        self.assertGreaterEqual(self.cluster.statistic("n2", "clients.redis"), 4)
        self.assertTrue(client.client_unblock(rows["waiter"]["id"], error=True))
        self.assertRegex(waiter.read(), "^-UNBLOCKED")
        self.assertEqual(client.client_kill_filter(_type="pubsub"), 1)
        self.assertEqual(subscriber.replies.read(), b"")
        self.assertTrue(client.client_kill(rows["queuing"]["addr"]))
        self.assertEqual(waiter.run(["CLIENT", "KILL", rows["waiter"]["addr"]]), "+OK")
        self.assertEqual(waiter.replies.read(), b"")
        self.assertEqual(self.listed(), {})

    def test_the_slow_log_truncates_arguments_and_hides_passwords(self) -> None:
        client = self.client("n3")
        client.config_set("slowlog-log-slower-than", 0)
        self.addCleanup(client.config_set, "slowlog-log-slower-than", 10_000)
        client.execute_command("AUTH", "default", "secret")
        client.echo("x" * 130)
        entries = Connection(self.ports["n3"])
        self.addCleanup(entries.close)
        echo, auth = (x[3] for x in entries.run(["SLOWLOG", "GET", "2"]))
        self.assertEqual(echo, [b"ECHO", b"x" * 128 + b"... (2 more bytes)"])
        self.assertEqual(auth, [b"AUTH", b"(redacted)"])

    def test_command_reports_flags_and_movable_keys(self) -> None:
        commands = self.client().command()
        self.assertEqual(commands["ping"]["flags"], [])
        self.assertEqual(commands["blpop"]["flags"], ["write", "blocking"])
        self.assertEqual(commands["xread"]["flags"], ["readonly", "blocking", "movablekeys"])
        keys = self.client().command_getkeys("XREAD", "STREAMS", "a", "b", "0", "0")
        self.assertEqual(keys, ["a", "b"])

    @unittest.skipUnless(shutil.which("redis-cli"), "redis-tools is not installed")
    def test_redis_cli_shows_statistics(self) -> None:
        self.fill(DEFAULT, 7)
        command = ["stdbuf", "-oL", "redis-cli", "-p", str(self.ports["n1"]), "--stat"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            row = [process.stdout.readline() for _ in range(3)][-1]
            process.terminate()
        self.assertRegex(row, r"^[1-9]\d* +[\d.]+M +[1-9]\d* +0 +[1-9]")

    @unittest.skipUnless(EXPORTER, "prometheus-redis-exporter is not installed")
    def test_the_prometheus_exporter_reads_the_node(self) -> None:
        self.fill(DEFAULT, 7)
        address = f"127.0.0.1:{PORT_POOL.take()}"
        options = [f"-redis.addr=127.0.0.1:{self.ports['n1']}", f"-web.listen-address={address}"]
        process = subprocess.Popen([str(EXPORTER), *options], stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait, 20)
        self.addCleanup(process.terminate)
        metrics: dict[str, str] = {}

        def scrapes() -> bool:
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            try:
                with opener.open(f"http://{address}/metrics", timeout=20) as page:
                    metrics.update(x.rsplit(" ", 1) for x in page.read().decode().splitlines())
            except OSError:
                return False
            return True

        wait_until(scrapes, 20, "the exporter responds")
        self.assertEqual(metrics["redis_up"], "1")
        self.assertEqual(metrics[f'redis_db_keys{{db="db{DEFAULT}"}}'], "7")
        for name in "memory_used_bytes", "connected_clients", 'commands_total{cmd="mset"}':
            self.assertGreater(float(metrics[f"redis_{name}"]), 0)
        for name in "slowlog_length", "keyspace_hits_total", "evicted_keys_total":
            self.assertIn(f"redis_{name}", metrics)


class MinorityTest(MonitoringCase):
    knobs = {"redis.close-when-cut-off": "false"}

    def test_info_needs_no_majority(self) -> None:
        self.fill(DEFAULT, 7)
        for name in "n2", "n3":
            self.cluster[name].kill()
        client = self.client()
        self.assertRaises(redis.ResponseError, client.dbsize)
        self.assertEqual(client.info()[f"db{DEFAULT}"]["keys"], 7)


if __name__ == "__main__":
    skips.main()
