"""One machine's clock is wrong for a while: nobody but its operator notices."""

import json
import subprocess
import time
import unittest

from tests.harness.clocks import fake_clock, set_clock_offset
from tests.harness.cluster import COVEY, PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.mergeable_case import MergeableCase

NOTICED_SECONDS = 30


class ClocksTest(ProcessTest):
    def set_clock(self, offset):
        """That of n1. Returns once the nodes have noticed."""
        set_clock_offset(self.clock, offset)
        for name in "n1", "n2", "n3":
            wait_until(
                lambda name=name: self.clock_of_n1(name)["clock_off"] == (offset != "+0"),
                NOTICED_SECONDS,
                f"{name} notices that the clock of n1 is at {offset}",
            )

    def clock_of_n1(self, via):
        asked = self.done(self.cluster.covey("members", "--json", via=via))
        return next(x for x in json.loads(asked)["members"] if x["name"] == "n1")

    def start(self):
        self.cluster = Cluster(3)
        self.own(self.cluster)
        self.clock = self.cluster.home / "clock"
        self.clock.write_text("+0")
        self.cluster["n1"].environment = fake_clock(self.clock)
        self.cluster.start()

    def lww(self, *arguments, via="n1"):
        return self.cluster.covey("--keyspace", "lww", *arguments, via=via)

    def check_writes(self):
        """Through each node, each of which replaces the one before."""
        for name in "n1", "n2", "n3":
            self.done(self.lww("put", "k", name, via=name))
            for reader in "n1", "n2", "n3":
                self.assertEqual(self.done(self.lww("get", "k", via=reader)).decode(), name)
        self.done(self.lww("delete", "k", via="n2"))
        self.refused(self.lww("get", "k", via="n3"), 1, "not found")

    def test_a_clock_that_is_wrong_for_a_while_does_no_harm(self):
        self.start()
        # Longer than the clock is off below.
        self.done(self.cluster.covey("put", "lasting", "v", "--ttl-s", 1800, via="n2"))
        for offset, text in ("+3600s", "clock 1 h ahead"), ("-3600s", "clock 1 h behind"):
            self.set_clock(offset)
            for name in "n1", "n2":
                members = self.done(self.cluster.covey("members", via=name)).decode()
                self.assertIn(text, members)
            side = text.split()[-1]
            self.assertGreater(self.cluster.statistic("n1", f"clock.{side}_ms"), 3_500_000)
            self.assertEqual(self.cluster.statistic("n3", "clock.members_off"), 1)
            self.assertIn("the clock of this machine is", self.cluster["n1"].log_text())
            self.check_writes()
            self.assertEqual(self.done(self.cluster.covey("get", "lasting")), b"v")
            self.done(self.cluster.covey("put", "fleeting", "v", "--ttl-s", 1))
            for name in "n1", "n2":
                wait_until(
                    lambda name=name: self.cluster.covey("get", "fleeting", via=name).code == 1,
                    NOTICED_SECONDS,
                    f"a value that n1 has taken expires at {name}",
                )
            self.set_clock("+0")
            self.check_writes()
        self.assertNotIn("clock 1 h", self.done(self.cluster.covey("members")).decode())

    def test_clients_go_on_when_the_clock_of_their_node_is_set(self):
        self.start()
        command = [COVEY, "--node", self.cluster["n1"].address, "import", "-"]
        with subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE
        ) as running:
            for key, offset in ("a", "+3600s"), ("b", "-3600s"), ("c", "+0"):
                running.stdin.write(json.dumps({"key": key, "value": "v"}).encode() + b"\n")
                running.stdin.flush()
                wait_until(
                    lambda key=key: self.cluster.covey("get", key, via="n2").code == 0,
                    NOTICED_SECONDS,
                    f"{key} is written",
                )
                self.set_clock(offset)
            _, errors = running.communicate(timeout=NOTICED_SECONDS)
            self.assertEqual(running.returncode, 0, errors)


class MissingClocksTest(MergeableCase):
    def make_cluster(self, size, keyspaces):
        cluster = Cluster(size, keyspaces, {"redis.databases": json.dumps([*keyspaces])})
        self.own(cluster)
        for node in cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
        return cluster

    def test_a_slow_clock_that_is_not_outvoted_shortens_no_ttl(self):
        policies = {"default": "siblings"} | {x: x for x in ("lww", "mergeable", "linearizable")}
        cluster = self.make_cluster(3, {name: {"policy": x} for name, x in policies.items()})
        (cluster.home / "clock").write_text("-1h")
        cluster["n2"].environment = fake_clock(cluster.home / "clock")

        def start(*names):
            for name in names:
                cluster[name].start()
            cluster.wait_until_whole()
            for node in cluster:
                if node.process:
                    wait_until(lambda: "clock of" in node.log_text(), NOTICED_SECONDS, "a warning")

        start("n1", "n2")
        date = int(time.time()) + 600
        keys = []
        for name in "n1", "n2":
            client = self.client(cluster[name])
            for database, keyspace in enumerate(policies):
                self.write(client, f"SELECT {database}")
                wait_until(lambda: client("SET ready 1") == "+OK", NOTICED_SECONDS, "a leader")
                self.write(client, f"SET {name}set v EX 600", f"SET {name}gone v")
                for suffix, command in ("later", "EXPIRE {} 600"), ("at", f"EXPIREAT {{}} {date}"):
                    self.write(client, f"SET {name}{suffix} v", command.format(name + suffix))
                self.write(client, f"EXPIRE {name}gone 0")
                self.assertEqual(client(f"EXISTS {name}gone"), 0, keyspace)
                put = "--keyspace", keyspace, "put", f"{name}put", "v", "--ttl-s", 600
                self.done(cluster.covey(*put, via=name))
            keys += [name + x for x in ("set", "later", "at", "put")]
            # A script runs at the leader, and a plain read may run on its view.
            at_leader = client(f"EVAL return(redis.call('ttl',KEYS[1])) 1 {name}set")
            for _ in range(100):
                self.assertAlmostEqual(client(f"TTL {name}set"), at_leader, delta=300)
        start("n3")
        client = self.client(cluster["n3"])
        for database, keyspace in enumerate(policies):
            self.write(client, f"SELECT {database}")
            for key in keys:
                self.assertGreaterEqual(client(f"EXPIRETIME {key}"), date - 1, (keyspace, key))

    def test_keys_expire_after_a_restart_while_members_without_replicas_are_down(self):
        cluster = self.make_cluster(2, {"default": {"policy": "linearizable", "replication": 1}})
        cluster.start()
        client = self.client(cluster["n1"])
        wait_until(lambda: client("SET ready 1") == "+OK", NOTICED_SECONDS, "a leader")
        (name,) = json.loads(self.done(cluster.covey("ring", "key", "--json")))["homes"]
        cluster.terminate_all()
        cluster[name].start()
        cluster.wait_until_whole()
        client = self.client(cluster[name])
        wait_until(lambda: client("SET key v PX 100") == "+OK", NOTICED_SECONDS, "a leader")
        wait_until(lambda: client("EXISTS key") == 0, NOTICED_SECONDS, "the key expires")


if __name__ == "__main__":
    unittest.main()
