"""The native API on linearizable keyspaces, through the covey command."""

import concurrent.futures
import json
import random
import time

from tests.harness import skips
from tests.harness.cluster import (
    COMMAND_SECONDS,
    Cluster,
    ProcessTest,
    json_lines,
    to_base64,
    wait_until,
)
from tests.harness.partition_cases import ordered, step
from tests.harness.programs import NOT_HELD, REJECTED, UNAVAILABLE, USAGE

KEYSPACES = {
    "default": {"policy": "linearizable"},
    "wide": {"policy": "linearizable", "partitions": 4},
    "carts": {"policy": "siblings"},
}
WAIT_SECONDS = 60


class NativeCase(ProcessTest):
    cluster: Cluster

    def covey(self, *arguments, **options):
        return self.cluster.covey(*arguments, **options)

    def reply(self, *arguments):
        return json.loads(self.done(self.covey("--json", *arguments)))

    def transact(self, steps, conditions=(), keyspace="default", via="n1"):
        text = json.dumps({"conditions": conditions, "steps": steps})
        # The largest transactions can take longer than the default timeout on a busy machine.
        options = "--keyspace", keyspace, "--timeout-ms", 60_000 if len(text) > 1 << 20 else 5_000
        return self.covey(*options, "transact", "-", stdin=text.encode(), via=via)

    def assert_absent(self, key, keyspace="default"):
        self.refused(self.covey("--keyspace", keyspace, "get", key), NOT_HELD, "not found")


class SingleNodeTest(NativeCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.share_cluster(1, KEYSPACES)

    def test_a_write_needs_the_current_version(self):
        first = self.reply("put", "cas", "a", "--if-version", "0")["version"]
        self.refused(self.covey("put", "cas", "b", "--if-version", "0"), NOT_HELD, "has a value")
        self.assertEqual(self.reply("get", "cas")["version"], first)
        second = self.reply("put", "cas", "b", "--if-version", first)["version"]
        for stale in ["put", "cas", "c"], ["delete", "cas"]:
            self.refused(self.covey(*stale, "--if-version", first), NOT_HELD, "different version")
        self.assertEqual(self.done(self.covey("get", "cas")), b"b")
        deleted = self.reply("delete", "cas", "--if-version", second)["version"]
        self.assert_absent("cas")
        again = self.reply("increment", "cas")["version"]
        versions = [ordered(x) for x in (first, second, deleted, again)]
        self.assertEqual(versions, sorted(set(versions)))

    def test_a_malformed_version_is_a_usage_error(self):
        for text in "", "7", "1.", ".1", "1.2.3", "0.5", "1.-2", "1.99999999999999999999":
            self.refused(self.covey("put", "k", "v", "--if-version", text), USAGE, "--if-version")
        self.refused(self.covey("delete", "a", "b", "--if-version", "0"), USAGE, "single key")
        self.refused(self.covey("put", "k", "v", "--if-version", "0", "--if-absent"), USAGE)

    def test_plain_commands_need_no_context(self):
        for command in "put", "put", "set":
            self.assertNotIn("context", self.reply(command, "plain:a", command))
        self.done(self.covey("put", "plain:b", "x", "--if-absent"))
        self.done(self.covey("put", "plain:b", "y", "--if-equal", "x"))
        found = self.reply("get", "plain:a")
        self.assertEqual(found["value"], "set")
        self.assertNotIn("context", found)
        keys = self.done(self.covey("keys", "--prefix", "plain:"))
        self.assertCountEqual(keys.split(), [b"plain:a", b"plain:b"])
        deleted = json_lines(self.done(self.covey("--json", "delete", "plain:a", "plain:none")))
        self.assertEqual([x["version"] == "0.0" for x in deleted], [False, True])
        self.assertEqual(self.done(self.covey("count", "--prefix", "plain:")), b"1\n")

    def test_steps_run_in_order_and_share_a_version(self):
        binary = to_base64(b"\xff\x00")
        steps = [
            step("put", "t:n", value="5"),
            step("increment", "t:n", by=-5),
            step("put", "t:bytes", value64=binary),
            step("get", "t:bytes"),
            step("delete", "t:bytes"),
            step("get", "t:bytes"),
        ]
        result = json.loads(self.done(self.transact(steps, [{"key": "t:n", "exists": False}])))
        version = result["version"]
        expected = [
            {"key": "t:n", "version": version},
            {"key": "t:n", "value": "0", "version": version},
            {"key": "t:bytes", "version": version},
            {"key": "t:bytes", "value64": binary, "version": version},
            {"key": "t:bytes"},
            {"key": "t:bytes", "version": "0.0"},
        ]
        self.assertEqual(result, {"applied": True, "version": version, "steps": expected})

    def test_only_gets_run_if_a_condition_fails(self):
        version = self.reply("put", "guard", "x")["version"]
        holding = [{"key": "guard", **x} for x in ({"exists": True}, {"value": "x"})]
        holding.append({"key": "guard", "version": version})
        steps = [step("put", "guarded", value="1"), step("get", "guard")]
        results = [{"key": "guarded"}, {"key": "guard", "value": "x", "version": version}]
        for failing in {"exists": False}, {"value": "y"}, {"version": "0"}:
            outcome = self.transact(steps, [*holding, {"key": "guard", **failing}])
            self.refused(outcome, NOT_HELD, "a condition does not hold")
            self.assertEqual(json.loads(outcome.out), {"applied": False, "steps": results})
        self.assert_absent("guarded")
        self.done(self.transact(steps, holding))
        self.assertEqual(self.done(self.covey("get", "guarded")), b"1")

    def test_keys_expire(self):
        self.done(self.covey("set", "ttl:set", "x", "--ttl-s", 1))
        self.done(self.covey("put", "ttl:cas", "x", "--ttl-s", 1, "--if-version", 0))
        steps = [step("put", "ttl:step", value="x", ttl_ms=500), step("put", "ttl:kept", value="x")]
        expiring, kept = json.loads(self.done(self.transact(steps)))["steps"]
        self.assertNotIn("expires_at_ms", kept)
        wait_until(
            lambda: self.done(self.covey("keys", "--prefix", "ttl:")) == b"ttl:kept\n",
            WAIT_SECONDS,
            "the keys expire",
        )
        late = self.covey("delete", "ttl:step", "--if-version", expiring["version"])
        self.refused(late, NOT_HELD)
        self.done(self.covey("put", "ttl:step", "y", "--if-version", 0))

    def test_a_transaction_that_fails_leaves_nothing(self):
        megabyte = "x" * (1 << 20)
        for words, steps in {
            "too large": [step("put", f"big{i}", value=megabyte) for i in range(33)],
            "value is too large": [step("put", "big", value=megabyte + "x")],
            # A key with a TTL has two rows.
            "1000000 rows": [step("put", f"{i}", value="", ttl_ms=9000) for i in range(500_001)],
            "increment failed: value is not an integer": [step("increment", "first")],
        }.items():
            outcome = self.transact([step("put", "first", value="text"), *steps])
            self.refused(outcome, REJECTED, "nothing was written", words)
            self.assert_absent("first")

    def test_with_several_partitions_keys_must_share_a_slot(self):
        steps = [step("increment", key) for key in ("alice", "bob")]
        self.refused(self.transact(steps, keyspace="wide"), REJECTED, "hash tag")
        guarded = self.transact(steps[:1], [{"key": "bob", "exists": False}], keyspace="wide")
        self.refused(guarded, REJECTED, "hash tag")
        self.assert_absent("alice", "wide")
        tagged = [step("increment", key) for key in ("{bank}alice", "{bank}bob")]
        self.done(self.transact(tagged, keyspace="wide"))

    def test_other_policies_refuse_transactions(self):
        for outcome in (
            self.transact([step("put", "k", value="v")], keyspace="carts"),
            self.covey("--keyspace", "carts", "put", "k", "v", "--if-version", 0),
        ):
            self.refused(outcome, REJECTED, "policy linearizable", "carts has the policy siblings")
        self.assert_absent("k", "carts")

    def test_a_malformed_transaction_names_the_mistake(self):
        put = '"steps": [{"op": "put", "key": "never", "value": "v"}]'
        for text, words in {
            "": "not JSON",
            "[]": "expected a JSON object",
            "{}": "neither",
            f"{{{put},}}": "line 1, column",
            f"{{{put}}} {{{put}}}": "expected end of input",
            f'{{"condition": [], {put}}}': 'unexpected field "condition"',
            f'{{"conditions": [], "conditions": [], {put}}}': "appears twice",
            f'{{"conditions": [{{"key": "k", "version": 2.10}}], {put}}}': "must be a string",
            f'{{"conditions": [{{"key": "k", "version": null}}], {put}}}': "exactly one of",
            '{"steps": [{"op": "get", "key": "k"}, {"op": "set", "key": "k"}]}': 'steps[1]: "op"',
            '{"steps": [{"op": "delete", "key": "k", "value": "v"}]}': 'field "value"',
            '{"steps": [{"op": "increment", "key": "k", "by": 1.5}]}': "integer",
            '{"steps": [{"op": "increment", "key": "k", "by": null}]}': "omit it",
            '{"steps": [{"op": "increment", "key": "k", "by": 9223372036854775808}]}': "integer",
            '{"steps": ' + "[" * 100_000 + "]" * 100_000 + "}": "expected a JSON object",
        }.items():
            self.refused(self.covey("transact", "-", stdin=text.encode()), REJECTED, words)
        self.assert_absent("never")
        self.refused(self.covey("transact", self.cluster.home / "none"), USAGE, "No such file")

    def test_a_file_saved_on_windows_is_read(self):
        steps = [step("put", "città", value="è")]
        text = json.dumps({"steps": steps}, indent=2, ensure_ascii=False)
        path = self.cluster.home / "transaction.json"
        for encoding in "utf-8-sig", "utf-16":
            path.write_text(text, encoding=encoding, newline="\r\n")
            version = self.reply("transact", path)["version"]
            found = self.reply("get", "città")
            self.assertEqual((found["value"], found["version"]), ("è", version))


class ThreeNodesTest(NativeCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.share_cluster(3, {"default": KEYSPACES["default"]})

    def setUp(self):
        for node in self.cluster:
            if not node.process:
                node.start()
        self.cluster.wait_until_whole()
        for name in self.cluster.nodes:
            wait_until(
                lambda name=name: self.covey("put", "probe", name, via=name).code == 0,
                WAIT_SECONDS,
                f"{name} accepts writes",
            )

    def leader_among(self, names):
        return wait_until(
            lambda: next((x for x in names if self.cluster.statistic(x, "raft.leaders")), None),
            WAIT_SECONDS,
            "a leader is elected",
        )

    def test_concurrent_transfers_neither_create_nor_lose_money(self):
        balances = {f"account{i}": 100 for i in range(3)}
        self.done(self.transact([step("put", x, value=str(n)) for x, n in balances.items()]))
        gets = [step("get", x) for x in balances]

        def transfer(seed):
            source, target = random.Random(seed).sample(sorted(balances), 2)
            via = f"n{seed % 3 + 1}"
            while True:
                read = json.loads(self.done(self.transact(gets, via=via)))
                seen = {x["key"]: int(x["value"]) for x in read["steps"]}
                self.assertEqual(sum(seen.values()), 300, seen)
                amount = min(seed, seen[source])
                steps = [
                    step("put", source, value=str(seen[source] - amount)),
                    step("put", target, value=str(seen[target] + amount)),
                ]
                unchanged = [
                    {"key": x["key"], "version": x["version"]}
                    for x in read["steps"]
                    if x["key"] in (source, target)
                ]
                outcome = self.transact(steps, unchanged, via=via)
                if outcome.code != NOT_HELD:
                    self.done(outcome)
                    return source, target, amount

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            transfers = list(pool.map(transfer, range(1, 31)))
        for source, target, amount in transfers:
            balances[source] -= amount
            balances[target] += amount
        self.assertEqual({x: int(self.done(self.covey("get", x))) for x in balances}, balances)

    def check_increments_during(self, fault, key):
        """Interrupts the leader while it waits for a majority for several increments."""
        leader = self.leader_among(self.cluster.nodes)
        followers = [x for x in self.cluster.nodes if x != leader]
        before = self.reply("increment", key)["version"]
        accepted = self.cluster.statistic(leader, "requests.puts")
        for name in followers:
            self.cluster[name].freeze()
            self.addCleanup(self.cluster[name].thaw)
        via = " ".join([leader, *followers])
        command = "--json", "--timeout-ms", 30_000, "increment", key
        clients = [self.cluster.start_covey(*command, via=via) for _ in range(4)]
        wait_until(
            lambda: self.cluster.statistic(leader, "requests.puts") >= accepted + len(clients),
            WAIT_SECONDS,
            "the increments reach the leader",
        )
        fault(self.cluster[leader])
        for name in followers:
            self.cluster[name].thaw()
        successor = self.leader_among(followers)
        replies = [json.loads(self.done(self.covey(*command, via=successor)))]
        if self.cluster[leader].process:
            self.cluster[leader].thaw()
        unknown = 0
        for client in clients:
            out, err = client.communicate(timeout=COMMAND_SECONDS)
            if client.returncode == 0:
                replies.append(json.loads(out))
            else:
                # On a slow machine, a node may give up before the election ends.
                self.assertIn(b"may have been applied", err)
                unknown += 1
        replies.sort(key=lambda x: x["value"])
        values = [x["value"] for x in replies]
        self.assertEqual(len(values), len(set(values)), replies)
        versions = [ordered(x) for x in (before, *(x["version"] for x in replies))]
        self.assertEqual(versions, sorted(set(versions)))
        added = int(self.done(self.covey("get", key, via=successor))) - 1
        self.assertTrue(len(values) <= added <= len(values) + unknown, (added, values, unknown))

    def test_increments_apply_once_when_the_leader_is_killed(self):
        self.check_increments_during(lambda node: node.kill(), "killed")

    def test_increments_apply_once_when_the_leader_is_paused(self):
        self.check_increments_during(lambda node: node.freeze(), "paused")

    def test_without_a_majority_requests_fail_quickly_and_say_why(self):
        self.done(self.covey("put", "minority", "old"))
        self.cluster["n2"].kill()
        self.cluster["n3"].kill()
        patient = "--timeout-ms", 30_000
        started = time.monotonic()
        self.refused(self.covey(*patient, "get", "minority"), UNAVAILABLE, "majority")
        write = self.covey(*patient, "put", "minority", "new")
        error = self.refused(write, UNAVAILABLE, "majority", "nothing was written")
        self.assertNotIn("--consistency", error)
        error = self.refused(self.transact([step("get", "minority")]), UNAVAILABLE, "majority")
        self.assertNotIn("written", error)
        self.assertLess(time.monotonic() - started, 15)
        self.cluster["n2"].start()
        found = wait_until(lambda: self.covey("get", "minority").out, WAIT_SECONDS, "reads resume")
        self.assertEqual(found, b"old")


if __name__ == "__main__":
    skips.main()
