"""Two data centres: what goes from one to the other, and what happens when one is gone."""

import base64
import json
import random
import re
import subprocess
import unittest
from typing import Any

from tests.harness.centres import spread
from tests.harness.cluster import BIN, Cluster, ProcessTest, wait_until
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.mergeable_case import MergeableCase

KEYS = 4000
FEW = 100
VALUE_SIZE = 1000
PATIENCE = 60
POLICIES = "siblings", "lww", "mergeable"


def value(i: int) -> str:
    """Text that bursts are packed to three quarters of."""
    return base64.b64encode(random.Random(i).randbytes(VALUE_SIZE * 3 // 4)).decode()


class DataCentresTest(ProcessTest):
    """Three nodes in each, three replicas in each."""

    def test_one_that_is_gone_for_good_is_left_out(self) -> None:
        cluster = Cluster(5, {"default": {"policy": "lww", "replication": "dc1:2,dc2:2,dc3:1"}})
        self.own(cluster)
        spread(cluster, 2)
        cluster.start()
        self.write(cluster, 0, "n1 n2")
        cluster["n5"].kill()
        remove = ["remove", "n5", "--no-wait"]
        wait_until(
            lambda: "or omit it" in cluster.covey(*remove).err, PATIENCE, "n5 is down"
        )
        alter = ["keyspace", "alter", "default", "--replication", "dc1:2,dc2:2", "--no-wait"]
        alter += ["--delete-data"]
        self.done(cluster.covey(*alter))
        # Nobody waits any more for what only it may know.
        self.done(cluster.covey("remove", "n5"))
        told = json.loads(self.done(cluster.covey("status", "--json")))
        self.assertEqual(told["keyspaces"][0]["replication"], "dc1:2,dc2:2")
        for name in "n1", "n4":
            self.assertEqual(self.values_at_one(cluster, name), KEYS)

    def start_two(self, replication: str = "dc1:3,dc2:3") -> Any:
        cluster = Cluster(6, {"default": {"policy": "lww", "replication": replication}})
        self.own(cluster)
        spread(cluster, 3)
        cluster.start()
        return cluster

    def write(self, cluster: Any, first: int, via: str, count: int = KEYS) -> None:
        keys = range(first, first + count)
        lines = [json.dumps({"key": f"k{i}", "value": value(i)}) for i in keys]
        self.done(
            cluster.covey("--consistency", "LOCAL_QUORUM", "import", "-", via=via,
                          stdin="\n".join(lines).encode())
        )

    def far_bytes(self, cluster: Any) -> int:
        """Both ways: the client asks homes in either."""
        return sum(cluster.statistic(x.name, "links.far_bytes_sent") for x in cluster)

    def puts(self, cluster: Any) -> int:
        return sum(cluster.statistic(x, "requests.puts") for x in ("n1", "n2", "n3"))

    def values_at_one(self, cluster: Any, name: str) -> int:
        return int(self.done(cluster.covey("--consistency", "ONE", "count", via=name)))

    def test_one_copy_crosses_and_all_homes_have_it(self) -> None:
        cluster = self.start_two()
        before = self.far_bytes(cluster)
        self.write(cluster, 0, "n1 n2 n3")
        wait_until(
            lambda: all(self.values_at_one(cluster, x) == KEYS for x in ("n4", "n5", "n6")),
            PATIENCE,
            "the other data centre has all of it",
        )
        # Beside the value: key, version, the ids of the other homes, answers, gossip.
        self.assertLess(self.far_bytes(cluster) - before, KEYS * VALUE_SIZE)

    def test_nobody_elsewhere_feels_that_one_is_gone(self) -> None:
        cluster = self.start_two()
        self.write(cluster, 0, "n1 n2 n3")
        with subprocess.Popen(
            [BIN / "covey-bench", "--node", cluster.addresses("n1", "n2", "n3"), "--json"]
            + ["--consistency", "LOCAL_QUORUM", "--rate", "300", "--duration-s", "12"]
            + ["--keys", "2000", "--load"],
            stdout=subprocess.PIPE,
        ) as load:
            assert load.stdout is not None
            # What was there, what is loaded, and some of the run.
            wait_until(lambda: self.puts(cluster) > KEYS + 2000 + 200, PATIENCE, "the load runs")
            for name in "n4", "n5", "n6":
                cluster[name].kill()
            report = json.loads(load.stdout.read())
        self.assertEqual(report["run"]["error_count"], 0, report["run"])
        self.write(cluster, KEYS, "n1 n2 n3")
        for name in "n4", "n5", "n6":
            cluster[name].start()
        cluster.wait_until_whole()
        expected = self.values_at_one(cluster, "n1")
        self.assertGreaterEqual(expected, 2 * KEYS)
        wait_until(
            lambda: all(self.values_at_one(cluster, x) == expected for x in ("n4", "n5", "n6")),
            2 * PATIENCE,
            "it has what it missed",
        )

    def test_a_keyspace_comes_to_another_and_leaves_the_first(self) -> None:
        cluster = self.start_two("dc1:3")
        self.write(cluster, 0, "n1 n2 n3")
        for replication in "dc1:3,dc2:3", "dc2:3":
            change = "default", "--replication", replication, "--delete-data"
            self.done(cluster.covey("keyspace", "alter", *change))
            # Every home has it from the moment on that the change is over.
            for name in "n4", "n5", "n6":
                self.assertEqual(self.values_at_one(cluster, name), KEYS)
        wait_until(
            lambda: all(not cluster.statistic(x, "trees.records") for x in ("n1", "n2", "n3")),
            PATIENCE,
            "the first has none of it any more",
        )

    def test_a_neighbour_that_dies_holds_up_nothing(self) -> None:
        cluster = self.start_two()
        cluster["n4"].kill()
        self.write(cluster, 0, "n1 n2 n3")
        wait_until(
            lambda: all(self.values_at_one(cluster, x) == KEYS for x in ("n5", "n6")),
            PATIENCE,
            "the others there have all of it",
        )

    def event(self, watch: Any, kind: str) -> Any:
        """The next such line of a `covey watch` that ends by itself."""
        for line in watch.stdout:
            event = json.loads(line)
            if event["event"] == kind:
                return event
        return self.fail(f"no {kind}")

    def lag(self, cluster: Any, behind: str, of: str) -> Any:
        status = json.loads(self.done(cluster.covey("status", "--json", via="n2")))
        (lag,) = [
            x for x in status["lags"] if (x["data_centre"], x["behind"]) == (behind, of)
        ]
        return lag

    def test_operators_and_clients_see_that_one_is_gone(self) -> None:
        cluster = self.start_two()
        watch = cluster.start_covey("--json", "watch", "--for-s", 2 * PATIENCE)
        self.addCleanup(watch.communicate)
        self.addCleanup(watch.kill)
        self.done(cluster.covey("put", "k1", "value"))
        wait_until(
            lambda: b"up to date with each other" in self.done(cluster.covey("status")),
            PATIENCE,
            "both have all",
        )
        text = self.done(cluster.covey("ring", "k1")).decode()
        self.assertEqual(len(re.findall(r"(?m)^dc[12] +n[1-6] +n[1-6]$", text)), 6, text)

        for name in "n4", "n5", "n6":
            cluster[name].kill()
        self.assertEqual(self.event(watch, "data_centre_down")["data_centre"], "dc2")
        self.write(cluster, 0, "n1 n2 n3", FEW)
        wait_until(
            lambda: self.lag(cluster, "dc2", "dc1")["hints"] == 3 * FEW,
            PATIENCE,
            "each of its nodes lacks all that was written",
        )
        self.assertTrue(self.lag(cluster, "dc2", "dc1")["complete"])
        self.assertFalse(self.lag(cluster, "dc1", "dc2")["complete"])
        gone = re.compile(r"(?m)^dc2 +0 of 3 +- +n4 n5 n6$")
        wait_until(
            lambda: gone.search(self.done(cluster.covey("members")).decode()),
            PATIENCE,
            "n1 misses all three",
        )

        there = "--data-centre", "dc2", "--json", "--timeout-ms", "2000", "get", "k1"
        found = self.done(cluster.covey("--consistency", "ONE", *there))
        self.assertEqual(json.loads(found)["data_centre"], "dc1")
        self.refused(cluster.covey("--consistency", "ONE", "--failover", "never", *there), 3)
        # It means the data centre of the client, whoever is asked.
        self.refused(cluster.covey("--consistency", "LOCAL_QUORUM", *there), 3, "unavailable")

        for name in "n4", "n5", "n6":
            cluster[name].start()
        self.assertEqual(self.event(watch, "data_centre_up")["data_centre"], "dc2")
        cluster.wait_until_whole()
        found = self.done(cluster.covey("--consistency", "LOCAL_QUORUM", *there))
        self.assertEqual(json.loads(found)["data_centre"], "dc2")
        wait_until(
            lambda: self.lag(cluster, "dc2", "dc1")["hints"] == 0,
            PATIENCE,
            "it has been given what it missed",
        )


class LocalRedisTest(MergeableCase):
    """Redis clients at LOCAL_QUORUM, with one node in each data centre."""

    def setUp(self) -> None:
        databases = {"redis.databases": json.dumps(POLICIES)}
        self.cluster = self.start_split(1, dict(zip(POLICIES, POLICIES)), **databases)

    def test_del_works_while_the_other_data_centre_is_down(self) -> None:
        keys = [f"k{i}" for i in range(20)]
        everywhere, east = self.client(self.cluster["n1"], "ALL"), self.client(self.cluster["n1"])
        for database in range(len(POLICIES)):
            self.write(everywhere, f"SELECT {database}", *(f"SET {x} old" for x in keys))
        self.cluster["n2"].kill()
        wait_until(lambda: self.cluster.members_up("n1") == {"n1"}, PATIENCE, "n2 is down")
        for database, policy in enumerate(POLICIES):
            with self.subTest(policy):
                self.write(east, f"SELECT {database}")
                self.assertEqual([east("DEL k0"), east("DEL k0"), east("UNLINK k1")], [1, 0, 1])
                self.assertEqual(east("DEL k2 k3 k3 missing k4"), 3)
                self.assertEqual(east.pipeline(*(f"DEL {x}" for x in keys[5:])), [1] * 15)
                lines = ["SET k0 a", "DEL k0", "GET k0", "DEL k0 k1", "SET k0 new", "GET k0"]
                self.assertEqual(east.pipeline(*lines), ["+OK", 1, None, 0, "+OK", "new"])
                if policy == "mergeable":
                    self.write(east, "INCR visits", "HSET user name x", "EXPIRE user 1000")
                else:
                    self.assertRegex(east("INCR visits"), "^-CLUSTERDOWN")
                    self.assertNotRegex(east("INCR visits"), r"2 \w+ in dc")
        self.cluster["n2"].start()
        self.cluster.wait_until_whole()
        west = self.client(self.cluster["n2"])
        for database, policy in enumerate(POLICIES):
            self.write(west, f"SELECT {database}")
            wait_until(
                lambda: west(f"MGET {' '.join(keys)}") == ["new"] + [None] * 19,
                PATIENCE,
                f"the deletes in {policy} reach dc2",
            )

    def test_cluster_clients_stay_in_their_data_centre(self) -> None:
        ports = {node.knobs["redis.port"] + CLUSTER_PORT_OFFSET for node in self.cluster}
        for node in self.cluster:
            client, port = self.client(node), node.knobs["redis.port"] + CLUSTER_PORT_OFFSET
            ranges = client("CLUSTER SLOTS")
            self.assertEqual({server[1] for x in ranges for server in x[2:]}, {port})
            self.assertEqual(sum(last - first + 1 for first, last, *_ in ranges), 16384)
            owners = re.findall(r"(?m):(\d+)@.* connected \d", client("CLUSTER NODES"))
            self.assertEqual(owners, [str(port)])
            ranges = self.client(node, "QUORUM")("CLUSTER SLOTS")
            self.assertEqual({x[2][1] for x in ranges}, ports)


if __name__ == "__main__":
    unittest.main()
