"""Restores to random times, and a promotion, after faults of nodes, the archiver and the store."""

import contextlib
import os
import random
import time

from botocore.exceptions import BotoCoreError, ClientError
from tests.harness import resp, skips
from tests.harness.archive import KEYSPACES, WAIT_SECONDS, ArchiveCase, seconds_of, time_text
from tests.harness.cluster import json_lines, wait_until
from tests.harness.dynamodb_sdk import (
    Worker,
    create_table,
    definitions,
    index,
    scan,
    stop_workers,
    typed,
    wait_for_progress,
)
from tests.harness.loopback import isolate
from tests.harness.s3 import BUCKET, S3Server

SEED = int(os.environ.get("COVEY_SEED", random.randrange(1 << 30)))
ACCOUNTS = [f"account{i}" for i in range(20)]


class Writer:
    """Numbers its writes, and notes when each began and when it was acknowledged."""

    def __init__(self, write):
        self.write, self.began, self.acknowledged = write, [], {}

    def step(self):
        number = len(self.began)
        self.began.append(time.time())
        with contextlib.suppress(OSError, BotoCoreError, ClientError):
            if self.write(number):
                self.acknowledged[number] = time.time()
        return number in self.acknowledged


class FaultsTest(ArchiveCase):
    def transfer(self, queue, number):
        source, target = random.sample(ACCOUNTS, 2)
        node = random.choice(list(self.primary))
        commands = [["DECRBY", source, number], ["INCRBY", target, number]]
        commands += [["RPUSH", queue, number], ["INCR", f"length of {queue}"]]
        with resp.Connection(node.knobs["redis.port"]) as connection:
            return isinstance(connection.run_pipeline([["MULTI"], *commands, ["EXEC"]])[-1], list)

    def put_item(self, number):
        # The second item moves in the index with every write.
        items = [{"id": x, "topic": f"t{number}"} for x in (number, -1)]
        puts = [{"Put": {"TableName": "Notes", "Item": typed(x)}} for x in items]
        return self.sdk.transact_write_items(TransactItems=puts)

    def wait_for_points(self):
        wait_for_progress(self.workers, 5)
        # A service manager restarts a command that has failed at its start.
        counts = {x: len(self.archiver.points(x)) for x in KEYSPACES}

        def has_new_points():
            for service in self.archiver, self.follower:
                if service.process.poll() == 3:
                    service.start()
            return all(len(self.archiver.points(x)) > count + 1 for x, count in counts.items())

        wait_until(has_new_points, WAIT_SECONDS, "each keyspace gets two more points")

    def inject_faults(self, chance):
        def change(*words):
            self.done(self.primary.covey("keyspace", *words))
            self.wait_for_points()

        change("split", "default")
        change("split", "default")
        change("split", "dynamodb", "--after", "a")
        change("split", "dynamodb", "--after", "b")
        # The partition has no keys, and merges once its feed has been silent for this long.
        change("alter", "dynamodb", "--feed-retention-s", 5, "--delete-data")
        merge = "keyspace", "merge", "dynamodb", "--partition", 1
        wait_until(lambda: self.primary.covey(*merge).code == 0, WAIT_SECONDS, "the merge")
        change("alter", "dynamodb", "--feed-retention-s", 3600)
        victims = [*self.primary, self.archiver, self.archiver, self.s3, self.follower]
        for victim in chance.sample(victims, len(victims)):
            time.sleep(chance.random())
            victim.kill()
            wait_for_progress(self.workers[:2], 40)
            victim.start()
            self.primary.wait_until_whole()
            self.wait_for_points()

    def check_writes(self, writer, found, keyspace, times):
        """A point has no later write, and all that were acknowledged before its predecessor."""
        points = [seconds_of(x["time"]) for x in self.archiver.points(keyspace)]
        previous = max((x for x in points if x < times[keyspace]), default=0)
        self.assertEqual([x for x in found if writer.began[x] > times[keyspace]], [])
        needed = {x for x, at in writer.acknowledged.items() if at < previous - 0.002}
        self.assertEqual(needed - set(found), set())

    def check_cluster(self, cluster, outcome, at):
        times = {x["keyspace"]: seconds_of(x["time"]) for x in json_lines(self.done(outcome))}
        for name, chosen in times.items():
            self.assertLessEqual(chosen, at)
            points = [seconds_of(x["time"]) for x in self.archiver.points(name)]
            self.assertEqual([x for x in points if chosen < x <= at], [])
        redis = self.redis(cluster)
        self.assertEqual(sum(map(int, redis.run(["MGET", *ACCOUNTS]))), 100 * len(ACCOUNTS))
        for name, final in self.queues.items():
            queue = redis.run(["LRANGE", name, 0, -1])
            self.assertEqual(queue, final[: int(redis.run(["INCRBY", f"length of {name}", 0])[1:])])
            self.check_writes(self.writers[name], [*map(int, queue)], "default", times)
        client = self.client(cluster["n1"])
        items = scan(client, "Notes", ConsistentRead=True)
        self.wait_for_same_items(lambda: scan(client, "Notes", IndexName="topics"), items, "id")
        self.assertEqual(len({x["topic"] for x in items}), max(len(items) - 1, 0))
        numbers = [int(x["id"]) for x in items if x["id"] >= 0]
        self.check_writes(self.writers["Notes"], numbers, "dynamodb", times)

    def kill_follower_within_a_point(self, standby):
        self.follower.kill()
        self.load(self.primary, range(20000), "v")
        self.archived_time(self.primary)
        puts = standby.statistic("n1", "requests.puts")
        slow = self.start_service(standby, "restore", "--in-flight", 1)
        wait_until(
            lambda: standby.statistic("n1", "requests.puts") > puts + 50, WAIT_SECONDS, "it applies"
        )
        slow.kill()

    def test_twenty_random_times_and_the_promoted_standby_are_consistent(self):
        print(f"COVEY_SEED={SEED}")
        chance = random.Random(SEED)
        self.s3 = self.enterContext(contextlib.closing(S3Server()))
        self.location = f"s3://{BUCKET}/prod"
        self.primary, standby = self.start_ports(3), self.start_ports()
        self.sdk = self.client(self.primary["n1"])
        create_table(
            self.sdk,
            "Notes",
            ["id"],
            AttributeDefinitions=definitions(id="N", topic="S"),
            GlobalSecondaryIndexes=[index("topics", "topic")],
        )
        self.redis(self.primary).run_pipeline([["SET", x, 100] for x in ACCOUNTS])
        self.archiver = self.start_archiver(self.primary)
        self.follower = self.start_service(standby, "restore")
        self.writers = {x: Writer(lambda n, x=x: self.transfer(x, n)) for x in ("left", "right")}
        self.writers["Notes"] = Writer(self.put_item)
        start = time.time()
        self.workers = [Worker(x.step, 0.04) for x in self.writers.values()]
        try:
            self.inject_faults(chance)
            end = time.time()
            self.kill_follower_within_a_point(standby)
        finally:
            stop_workers(self.workers)
        redis = self.redis(self.primary)
        self.queues = {x: redis.run(["LRANGE", x, 0, -1]) for x in ("left", "right")}
        self.primary.kill_all()
        self.archiver.kill()

        promoted = standby.covey("restore", self.location, "--promote", "--json")
        self.check_cluster(standby, promoted, time.time())
        self.assertEqual(self.done(standby.covey("count", "--prefix", "k")), b"20000\n")
        self.done(standby.covey("verify", self.location))
        for at in [round(chance.uniform(start, end), 3) for _ in range(20)]:
            target = self.start_ports()
            restore = "restore", self.location, "--at", time_text(at), "--json", "--data-only"
            outcome = target.covey(*restore)
            if "have a gap" in outcome.err:
                outcome = target.covey(*restore, "--accept-earlier")
            self.check_cluster(target, outcome, at)
            target.kill_all()


if __name__ == "__main__":
    isolate()
    skips.main()
