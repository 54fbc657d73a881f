"""Executes docs/how-to/grow.md while clients of all four protocols write.

Each machine is a process with a disk of its own, and 10.0.0.N becomes 127.0.0.N.
"""

import contextlib
import os
import re
import shlex
import shutil
import ssl
import sys
import threading
import time
import unittest

from tests.harness import dynamodb, loopback, memcached, resp
from tests.harness.cluster import ProcessTest
from tests.harness.machines import RESERVE_MB, WAIT_SECONDS, Machines
from tests.harness.mixed_load import TABLE
from tests.harness.programs import ROOT, wait_until

DATABASES = 16
# The room on each machine, if it is not 600 MB. Database 0 is too large for n4.
ROOM_MB = {4: 120, 6: 2400}
# After each step: the members, and the replicas in dc1 and dc2.
EXPECTED = (1, 1, 0), (1, 1, 0), (3, 3, 0), (6, 3, 0), (12, 3, 0), (12, 3, 2), (6, 3, 0), (3, 3, 0)


def steps_of_guide():
    text = (ROOT / "docs/how-to/grow.md").read_text().replace("10.0.0.", "127.0.0.")
    blocks = re.findall(r"^```sh\n(.*?)^```$", text.replace("\\\n", ""), re.M | re.S)
    return [block.splitlines() for block in blocks]


class Writer(threading.Thread):
    """Repeats `write(number)` until it fails."""

    def __init__(self, write):
        super().__init__(name=write.__name__, daemon=True)
        self.write = write
        self.count = 0
        self.failure = None
        self.stopping = threading.Event()
        self.start()

    def run(self):
        try:
            while not self.stopping.wait(0.05):
                self.write(self.count)
                self.count += 1
        except (AssertionError, OSError) as failure:
            self.failure = f"{self.name} has failed at {time.ctime()}: {failure!r}"

    def close(self):
        self.stopping.set()
        self.join()


class GrowGuideTest(ProcessTest):
    def execute(self, line):
        command, _, machines = line.partition("# on")
        program, *arguments = shlex.split(command)
        if program == "covey":
            self.done(self.cluster.run(*arguments))
        for name in machines.split():
            number = int(name[1:])
            machine = self.cluster.add(number, RESERVE_MB + ROOM_MB.get(number, 600))
            (machine.data / "certs").mkdir()
            for file in "ca.crt", "nodes", f"{name}.crt", f"{name}.key":
                shutil.copy(self.cluster.home / "certs" / file, machine.data / "certs")
            machine.start(*arguments)

    def connect_redis(self):
        return self.enterContext(resp.Connection(6379, WAIT_SECONDS, self.tls))

    def store_data(self):
        redis = self.connect_redis()
        for database, megabytes in enumerate([70, 10, 10, 5, 5]):
            redis.run(["SELECT", database])
            for i in range(megabytes * 10):
                self.assertEqual(redis.run(["SET", f"photo{i}", os.urandom(100_000)]), "+OK")
        for i in range(60):
            cart = os.urandom(800_000)
            self.done(self.cluster.covey("--keyspace=carts", "set", f"large{i}", "-", stdin=cart))
        self.assertEqual(redis.run(["CONFIG", "SET", "notify-keyspace-events", "Ex"]), "+OK")

    def start_writers(self):
        redis = self.connect_redis()
        cache = self.enterContext(contextlib.closing(memcached.Connection(11211, tls=self.tls)))
        tables = self.enterContext(contextlib.closing(dynamodb.Connection(8000, self.tls)))
        tables.call("CreateTable", **TABLE)

        def write_redis(i):
            replies = redis.run_pipeline([["SELECT", i % DATABASES], ["INCR", "counter"]])
            self.assertEqual(replies, ["+OK", f":{i // DATABASES + 1}"])

        def write_memcached(i):
            self.assertEqual(cache.set(f"page{i}", "text").strip(), "STORED")

        def write_dynamodb(i):
            tables.call("PutItem", TableName="items", Item={"id": {"S": str(i)}})

        def write_native(i):
            self.done(self.cluster.covey("--keyspace=carts", "set", f"cart{i}", i))

        writes = write_redis, write_memcached, write_dynamodb, write_native
        self.writers = [self.enterContext(contextlib.closing(Writer(x))) for x in writes]
        self.tables = self.enterContext(contextlib.closing(dynamodb.Connection(8000, self.tls)))

    def check_copies(self, near, far):
        def has_copies():
            listed = self.cluster.ask("keyspace", "list")["keyspaces"]
            texts = {str(x["replication"]) for x in listed if x["name"] != "memcached"}
            places = [sorted(int(x[1:]) > 6 for x in xs) for xs in self.cluster.voters().values()]
            return (
                [sum(map(int, re.findall(r"(?:^|:)(\d)", x))) for x in texts] == [near + far]
                and places == [[False] * near + [True] * far] * (DATABASES + 1)
                and not self.cluster.ask("members")["changes"]
            )

        wait_until(has_copies, WAIT_SECONDS, "each keyspace has its copies")

    def check_databases(self):
        """Each takes a value above the default limit, and reports its expiry."""
        with resp.Connection(6379, WAIT_SECONDS, self.tls) as subscriber:
            subscriber.run(["PSUBSCRIBE", "__keyevent@*__:expired"])
            redis = self.connect_redis()
            for database in range(DATABASES):
                commands = [["SELECT", database], ["SET", "report", b"x" * 1_100_000, "PX", 50]]
                self.assertEqual(redis.run_pipeline(commands), ["+OK", "+OK"])
            channels = {subscriber.read()[2] for _ in range(DATABASES)}
        self.assertEqual(len(channels), DATABASES)

    def check_step(self, members, near, far):
        self.cluster.wait_for_members(members)
        self.check_copies(near, far)
        self.check_databases()
        self.assertEqual([x.failure for x in self.writers if x.failure], [])
        for machine in self.cluster:
            wait_until(lambda: machine.room_mb() > 10, WAIT_SECONDS, f"{machine.name} has room")

    def test_the_guide(self):
        cluster = self.cluster = Machines()
        self.own(cluster)
        cluster.options = ["--certs", str(cluster.home / "certs")]
        self.writers = []
        steps = zip(steps_of_guide(), EXPECTED, strict=True)
        for number, (lines, expected) in enumerate(steps, 1):
            print(f"step {number} at {time.ctime()}", file=sys.stderr)
            self.assertLessEqual(len(lines), 2)
            for line in lines:
                self.execute(line)
            cluster.wait_for_members(expected[0])
            if number == 2:
                certs = cluster.home / "certs"
                self.tls = ssl.create_default_context(cafile=certs / "ca.crt")
                self.tls.load_cert_chain(certs / "admin.crt", certs / "admin.key")
                self.check_copies(1, 0)
                self.store_data()
                self.start_writers()
            if number >= 2:
                self.check_step(*expected)
            if number == 4:
                self.assertNotIn("n4", cluster.voters()["default"])
                self.assertIn("n6", cluster.voters()["default"])
        for writer in self.writers:
            writer.close()
            self.assertGreater(writer.count, len(EXPECTED), writer.name)
        stored = int(self.done(cluster.covey("--keyspace=carts", "count")))
        self.assertEqual(stored, 60 + self.writers[3].count)
        items = self.tables.call("Scan", TableName="items", Select="COUNT")["Count"]
        self.assertEqual(items, self.writers[2].count)


if __name__ == "__main__":
    loopback.isolate("--mount")
    unittest.main()
