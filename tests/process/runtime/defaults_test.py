"""Nodes that start with the README's commands, or from files that name no policy."""

import concurrent.futures
import json
import pathlib
import random
import re
import shutil
import tempfile
import threading
import unittest

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest
from tests.harness.loopback import isolate
from tests.harness.preset_cluster import FlagsNode
from tests.harness.programs import COVEY, COVEYD, REJECTED, run_program, to_base64, wait_until
from tests.harness.resp import Connection

SECONDS = 60


def race(*calls):
    """Starts the calls at the same moment, and returns their results."""
    gate = threading.Barrier(len(calls))
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
        return list(pool.map(lambda call: (gate.wait(), call())[1], calls))


class SingleNodeTest(ProcessTest):
    """On the default ports, which the network namespace keeps free."""

    def start(self, **flags):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        node = self.node = FlagsNode("n1", 7101, home)
        node.knobs = {"node.data-directory": node.data} | flags
        node.start()
        self.addCleanup(node.terminate)
        wait_until(lambda: self.covey("count").code == 0, SECONDS, "the node serves")

    def covey(self, *arguments):
        return run_program([COVEY, *arguments])

    def connect(self):
        return self.enterContext(Connection(6379))

    def policies(self):
        listed = json.loads(self.done(self.covey("keyspace", "list", "--json")))
        return {x["name"]: x["policy"] for x in listed["keyspaces"]}

    def test_transactions_renames_and_keys_are_atomic(self):
        self.start()
        reader, writer = self.connect(), self.connect()
        padding = [word for i in range(2000) for word in (f"padding:{i:064}", "x")]
        writer.run(["MSET", "a", 1000, "b", 1000, "token:0", "x", *padding])

        def write():
            for i in range(60):
                writer.run_pipeline([["MULTI"], ["DECR", "a"], ["INCR", "b"], ["EXEC"]])
                writer.run(["RENAME", f"token:{i}", f"token:{i + 1}"])

        def read():
            seen = set()
            for _ in range(30):
                both = reader.run_pipeline([["MULTI"], ["GET", "a"], ["GET", "b"], ["EXEC"]])[-1]
                seen.add((sum(map(int, both)), len(reader.run(["KEYS", "token:*"]))))
            return seen

        self.assertEqual(race(write, read)[1], {(2000, 1)})
        for _ in range(20):
            writer.run(["SET", "job", "x"])
            replies = race(*(lambda x=x: x.run(["RENAME", "job", id(x)]) for x in (reader, writer)))
            self.assertEqual(sorted(replies), ["+OK", "-ERR no such key"])

    def test_only_a_redis_database_is_linearizable_by_default(self):
        self.start(**{"redis.databases": "default,later"})
        for name in "native", "later":
            self.done(self.covey("keyspace", "add", name, "--replication", "1"))
        expected = {"default": "linearizable", "later": "linearizable", "native": "siblings"}
        self.assertEqual(self.policies(), expected)

    def test_a_write_with_an_outdated_context_fails(self):
        self.start()
        self.done(self.covey("put", "cart", "apples"))
        version = json.loads(self.done(self.covey("get", "cart", "--json")))["version"]
        context = "--context", to_base64(f"version {version}".encode())
        self.done(self.covey("put", "cart", "pears", *context))
        self.refused(self.covey("put", "cart", "plums", *context), REJECTED, "has changed")
        self.refused(self.covey("delete", "cart", *context), REJECTED, "has changed")
        self.refused(self.covey("delete", "cart", "--context", "AQID"), REJECTED, "versions")
        self.assertIn("use WATCH", self.connect().run(["COVEY.PUT", "cart", "plums", ""]))
        self.assertEqual(self.done(self.covey("get", "cart")).strip(), b"pears")

    def test_a_delete_of_siblings_needs_a_context(self):
        self.start(**{"keyspaces.default.policy": "siblings"})
        client = self.connect()
        client.run(["SET", "k", "v"])
        self.assertIn("without a context", client.run(["COVEY.DEL", "k", ""]))
        self.done(self.covey("delete", "k", "missing"))
        self.assertEqual(self.done(self.covey("count")), b"0\n")

    def test_a_restore_brings_back_siblings(self):
        self.start(**{"keyspaces.default.policy": "siblings"})
        for value in "ab":
            self.done(self.covey("put", "cart", value))
        backups = self.enterClassContext(tempfile.TemporaryDirectory())
        self.done(self.covey("backup", backups))
        lines = self.done(self.covey("export"))
        self.doCleanups()
        self.start(preset="redis")
        self.assertIn("too_many_siblings", self.covey("restore", backups).err)
        self.assertEqual(self.policies()["default"], "linearizable")
        imported = run_program([COVEY, "import", "-"], stdin=lines)
        self.refused(imported, REJECTED, "keeps no siblings")
        self.doCleanups()
        self.start()
        self.done(self.covey("set", "kept", "v"))
        self.refused(self.covey("restore", backups), REJECTED, "not empty", "--as default")
        self.assertEqual(self.policies(), {"default": "linearizable"})
        self.done(self.covey("delete", "kept"))
        self.done(self.covey("restore", backups))
        for _ in range(2):
            self.assertEqual(self.policies(), {"default": "siblings"})
            self.assertEqual(len(self.done(self.covey("export")).splitlines()), 2)
            self.node.terminate()
            self.node.start()
            wait_until(lambda: self.covey("count").code == 0, SECONDS, "the node serves")

    def test_a_job_is_moved_or_popped_but_not_both(self):
        self.start(preset="redis")
        mover, popper, other = self.connect(), self.connect(), self.connect()
        other.run(["SELECT", 1])
        for i in range(30):
            key = f"jobs:{i}"
            mover.run(["RPUSH", key, "job"])
            move, pop = ["MOVE", key, 1], ["LPOP", key]
            moved, job = race(lambda: mover.run(move), lambda: popper.run(pop))
            outcome = moved, job, other.run(["LLEN", key])
            self.assertIn(outcome, [(":1", "$-1", ":1"), (":0", b"job", ":0")])

    def test_every_command_needs_the_same_flag_to_delete_data(self):
        self.start(preset="redis")
        alter = "keyspace", "alter", "default"
        self.done(self.covey(*alter, "--max-mb", "500", "--eviction", "allkeys-lru"))
        client = self.connect()
        client.run(["SET", "key", "value"])
        before = self.done(self.covey("describe", "--all"))
        for command in [
            (*alter, "--max-mb", "1"),
            (*alter, "--ttl-s", "1"),
            (*alter, "--standby", "1"),
            ("keyspace", "add", "other", "--serves", "redis:0"),
        ]:
            self.refused(self.covey(*command), REJECTED, "add --delete-data")
            self.assertIn("needs --delete-data", self.covey(*command, "--dry-run").err)
        self.assertEqual(self.done(self.covey("describe", "--all")), before)
        self.done(self.covey(*alter, "--max-mb", "1000"))
        self.done(self.covey(*alter, "--max-mb", "1", "--delete-data"))

    def test_a_restore_does_not_make_a_keyspace_in_use_expire(self):
        self.start()
        backups = self.enterContext(tempfile.TemporaryDirectory())
        self.done(self.covey("keyspace", "alter", "default", "--ttl-s", "1"))
        self.done(self.covey("backup", backups))
        self.done(self.covey("keyspace", "alter", "default", "--ttl-s", "0"))
        self.done(self.covey("put", "key", "value"))
        before = self.done(self.covey("describe", "--all"))
        restored = self.covey("restore", backups, "--continue", "--with-description")
        self.assertEqual(restored.code, REJECTED, restored.err)
        self.assertIn("--delete-data", restored.err)
        self.assertEqual(self.done(self.covey("describe", "--all")), before)

    def test_a_converted_keyspace_keeps_its_quota(self):
        self.start()
        self.done(self.covey("keyspace", "alter", "default", "--max-mb", "500"))
        self.done(self.covey("keyspace", "convert", "default", "copy"))
        self.assertEqual(self.done(self.covey("describe")).count(b"max-mb = 500"), 2)


class FileTest(ProcessTest):
    def make_cluster(self, with_port="n1 n2 n3", **knobs):
        self.cluster = Cluster(3, {"default": {"policy": None}}, knobs)
        self.own(self.cluster)
        for name in with_port.split():
            self.cluster[name].knobs["redis.port"] = PORT_POOL.take()
        return self.cluster

    def policy(self):
        """Once all nodes have the same one, and take a write together."""
        put = "put", "key", "value", "--consistency", "ALL"
        self.cluster.wait_until_whole()
        wait_until(lambda: self.cluster.covey(*put).code == 0, SECONDS, "all take a write")
        (policy,) = {self.cluster.status(x.name)["keyspaces"][0]["policy"] for x in self.cluster}
        return policy

    def start_alone(self, node):
        node.start()
        wait_until(node.is_ready, SECONDS, f"{node.name} is ready")

    def test_a_cluster_keeps_its_policy_and_empty_nodes_adopt_it(self):
        cluster = self.make_cluster(with_port="")
        for name in "n1", "n2":
            self.start_alone(cluster[name])
        cluster["n3"].knobs["redis.port"] = PORT_POOL.take()
        cluster["n3"].start()
        self.assertEqual(self.policy(), "siblings")

        # An empty node that starts first finds no member to ask.
        cluster.terminate_all()
        for node in cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
        shutil.rmtree(cluster["n3"].data)
        for name in "n3", "n1", "n2":
            self.start_alone(cluster[name])
        self.assertEqual(self.policy(), "siblings")

    def test_a_node_without_the_port_yields_to_the_others(self):
        cluster = self.make_cluster(with_port="n1 n2")
        for name in "n1", "n2":
            self.start_alone(cluster[name])
        cluster.terminate_all()
        for name in "n3", "n1", "n2":
            self.start_alone(cluster[name])
        self.assertEqual(self.policy(), "linearizable")

    def test_founders_choose_linearizable_if_one_has_the_port(self):
        cluster = self.make_cluster(with_port="n3")
        for node in cluster:
            node.knobs["cluster.join"] = cluster.addresses()
            node.start()
        self.assertEqual(self.policy(), "linearizable")

    def test_an_edit_that_would_hide_keys_stops_the_start(self):
        cluster = Cluster(1, {"default": {"policy": None, "replication": 1}})
        self.own(cluster)
        cluster.start()
        self.done(cluster.covey("put", "{user}1", "value"))
        node = cluster["n1"]
        node.terminate()
        members = f"n1={node.address} rack=n1,n2=127.0.0.1:{PORT_POOL.take()}"
        for edit, words in [
            ({"keyspaces.default.hash-tags": "true"}, "hash-tags"),
            ({"keyspaces.default.policy": "lww"}, "another policy"),
            ({"keyspaces.default.ttl-s": 1}, "--delete-data"),
            ({"cluster.members": members}, "the members differ"),
        ]:
            self.refused(node.start_refused(**edit), 1, words)
        cluster.start()
        # After a committed change, the file no longer counts.
        self.done(cluster.covey("keyspace", "add", "more", "--replication", 1))
        node.terminate()
        node.knobs["keyspaces.default.hash-tags"] = "true"
        cluster.start()
        self.assertEqual(self.done(cluster.covey("get", "{user}1")).strip(), b"value")

    def count_on_masters(self):
        """As a cluster client that starts at redis.port. False if a node refuses."""
        with Connection(self.cluster["n1"].knobs["redis.port"]) as seed:
            ports = {int(run[2][1][1:]) for run in seed.run(["CLUSTER", "SLOTS"])}
        replies = []
        for port in ports:
            with Connection(port) as master:
                replies.append(master.run(["DBSIZE"]))
        return all(x[0] == ":" for x in replies) and f"{sum(int(x[1:]) for x in replies)} keys"

    def test_cluster_clients_count_each_key_once(self):
        cluster = self.make_cluster()
        cluster.start()
        self.assertEqual(self.policy(), "linearizable")
        for knobs in {}, {"redis.cluster-port": 0}:
            # Each restart moves the leader, or brings back a node that knows none.
            for node in cluster["n2"], cluster["n3"]:
                node.terminate()
                node.knobs |= knobs
                node.start()
                cluster.wait_until_whole()
                self.assertEqual(wait_until(self.count_on_masters, SECONDS, "all count"), "1 keys")

    def test_client_kill_reaches_all_nodes(self):
        cluster = self.make_cluster()
        cluster.start()
        clients = [self.enterContext(Connection(x.knobs["redis.port"])) for x in cluster]
        for client in clients:
            client.run(["SUBSCRIBE", "news"])
        with Connection(cluster["n1"].knobs["redis.port"]) as admin:
            wait_until(lambda: admin.run(["PUBSUB", "NUMSUB", "news"])[1] == ":3", SECONDS, "links")
            self.assertEqual(admin.run(["CLIENT", "KILL", "TYPE", "pubsub"]), ":3")


class WrittenDefaultsTest(ProcessTest):
    BASE = {"node": {"name": '"n1"', "data-directory": '"data"'}}
    MEMBERS = '["n1=127.0.0.1:7101", "n2=127.0.0.1:7102", "n3=127.0.0.1:7103"]'

    def dump(self, sections, flags):
        """All settings as the node would use them, by section and key."""
        self.file.write_text(
            "".join(
                f"[{name}]\n" + "".join(f"{key} = {value}\n" for key, value in section.items())
                for name, section in sections.items()
            )
        )
        command = [COVEYD, f"--config-file={self.file}", "--dump-config", *flags]
        result = {}
        for line in self.done(run_program(command)).decode().splitlines():
            if header := re.fullmatch(r"\[(.+)\]", line):
                section = result.setdefault(header[1], {})
            elif setting := re.fullmatch(r"([a-z0-9-]+) = (.*)", line):
                key = setting[1]
                section[key] = setting[2]
            elif line.startswith((" ", "]")):
                section[key] += line
        return result

    def test_writing_defaults_into_a_file_changes_nothing(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "node.conf"
        draws = random.Random(102)
        redis = {"redis": {"port": "7379"}}
        for given, flags in [
            ({}, []),
            (redis, []),
            (redis | {"cluster": {"members": self.MEMBERS}}, []),
            ({}, ["--preset=redis"]),
            ({}, ["--preset=memcached"]),
            ({}, ["--preset=dynamodb"]),
            ({}, ["--preset=redis,memcached,dynamodb"]),
        ]:
            given = self.BASE | given
            defaults = self.dump(given, flags)
            self.assertGreater(sum(map(len, defaults.values())), 100)
            # Any two settings are very likely to be written apart in some round.
            for share in 1, *[0.5] * 20:
                written = {
                    name: {key: x for key, x in section.items() if draws.random() < share}
                    | given.get(name, {})
                    for name, section in defaults.items()
                }
                self.assertEqual(self.dump(written, flags), defaults, written)


if __name__ == "__main__":
    isolate()
    unittest.main()
