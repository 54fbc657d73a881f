"""Ordered keyspaces and range scans, through the covey command and the Redis port."""

import os
import random

from tests.harness import skips
from tests.harness.cluster import json_lines, record_bytes, wait_until
from tests.harness.partition_cases import WAIT_SECONDS, MergeCase
from tests.harness.programs import REJECTED, USAGE
from tests.harness.redis_case import redis

SEED = int(os.environ.get("SEED", random.randrange(1 << 32)))


class OrderedCase(MergeCase):
    def split_after(self, *keys):
        for key in keys:
            self.done(self.split("--after", os.fsdecode(key)))

    def keys(self, *options):
        return self.done(self.cluster.covey("keys", *options)).decode().split()

    def exported(self, *options):
        lines = json_lines(self.done(self.cluster.covey("export", *options)))
        return [record_bytes(x) for x in lines]


class SingleNodeTest(OrderedCase):
    def test_settings_and_options_are_checked(self):
        self.start(1, ordered=True)
        covey = self.cluster.covey
        self.assertEqual([self.keyspace()[x] for x in ("ordered", "transactions", "splits")],
                         [True, True, "manual"])
        self.done(covey(*"keyspace add hashed --policy linearizable --splits manual".split()))
        self.assertIn(b"the keys after 'm'", self.done(self.split("--after", "m")))
        self.assertEqual(self.keyspace()["ranges"],
                         [{"partition": 0, "after_key": "", "last_key": "m"},
                          {"partition": 1, "after_key": "m"}])
        add = "keyspace add new --ordered --policy"
        for words, command in (
            ("linearizable", f"{add} lww --replication 1"),
            ("one partition", f"{add} linearizable --partitions 2"),
            ("has transactions", f"{add} linearizable --transactions off"),
            ("allow splits", f"{add} linearizable --splits off"),
            ("convert", "keyspace alter hashed --ordered"),
            ("--after", "keyspace split default"),
            ("--after", "keyspace split default --slot 5"),
            ("already split", "keyspace split default --after m"),
            ("in partition 1", "keyspace split default --after x --partition 0"),
            ("not ordered", "keyspace split hashed --after m"),
            ("{tag}", "--keyspace hashed keys --from a"),
            ("{tag}", "--keyspace hashed export --prefix {} --reverse"),
            ("linearizable", "--keyspace plain keys --reverse"),
            ("bound", "keys --from " + "x" * 5000),
        ):
            with self.subTest(command[:60]):
                self.refused(covey(*command.split()), REJECTED, words)
        self.refused(covey("keys", "--to", ""), USAGE, "must not be empty")
        self.refused(self.split("--after", ""), USAGE, "must not be empty")

    def test_scans_match_a_sorted_model_across_splits_and_merges(self):
        self.start(1, ordered=True)
        draw = random.Random(SEED)

        def word(alphabet=b"\x01am{}\x80\xff"):
            return bytes(draw.choices(alphabet, k=draw.randint(1, 4)))

        # An argument cannot contain a zero byte, but a key can. The values fill several pages.
        model = {word(b"\0\x01am{}\x80\xff"): draw.randbytes(2000) for _ in range(2500)}
        boundaries = [b"a", b"a\x01", b"m\xff", b"{a}m", b"\x80", b"\xff\xff"]
        model |= {x + suffix: b"" for x in boundaries for suffix in (b"", b"\0")}
        self.connect().mset(model)

        def check_scans():
            self.assertTrue(self.exported() == sorted(model.items()), f"SEED={SEED}")
            for _ in range(40):
                start, end = (draw.choice([b"", word(), draw.choice(boundaries)]) for _ in "se")
                prefix = draw.choice([b"", word()[: draw.randint(1, 2)]])
                reverse, limit = draw.random() < 0.5, draw.choice([None, 1, 7, 400])
                given = {"--from": start, "--to": end, "--prefix": prefix}
                options = [f"{name}={os.fsdecode(x)}" for name, x in given.items() if x]
                options += ["--reverse"] * reverse + [f"--limit={limit}"] * bool(limit)
                keys = [x for x in sorted(model, reverse=reverse)
                        if start <= x and (not end or x < end) and x.startswith(prefix)][:limit]
                found, label = self.exported(*options), f"SEED={SEED} {options!a}"
                self.assertEqual([key for key, _ in found], keys, label)
                self.assertTrue(all(model[key] == value for key, value in found), label)

        self.split_after(*draw.sample(boundaries, len(boundaries)))
        check_scans()
        for position in 5, 2:
            self.done(self.merge(self.partitions()[position]))
        gone = draw.sample(sorted(model), 300)
        self.assertEqual(self.connect().delete(*gone), 300)
        model = {key: value for key, value in model.items() if key not in gone}
        check_scans()

    def test_a_hashed_keyspace_scans_one_tag_in_order(self):
        self.start(1, partitions=4, transactions=True)
        self.connect().mset({f"{x}{i}": i for x in ("{a}", "{b}", "x{a}") for i in range(9)})
        self.assertEqual(self.keys("--prefix", "{a}", "--from", "{a}3", "--to", "{a}6"),
                         ["{a}3", "{a}4", "{a}5"])
        self.assertEqual(self.exported("--prefix", "x{a}", "--reverse", "--limit", 2),
                         [(b"x{a}8", b"8"), (b"x{a}7", b"7")])
        self.done(self.cluster.covey("keyspace", "convert", "default", "copy", "--ordered"))
        self.assertEqual([self.keyspace("copy")[x] for x in ("ordered", "partitions")], [True, 1])
        self.assertEqual(self.keys("--keyspace", "copy"), sorted(self.keys()))

    def test_redis_commands_follow_leading_tags(self):
        self.start(1, ordered=True)
        client = self.connect()
        client.mset({"a": 1, "{t}1": 1, "{t}9": 9, "~": 1})
        client.rpush("list", 1)
        self.split_after("b", "{t}5")
        self.assertEqual(client.eval("return redis.call('mget', unpack(KEYS))", 2, "{t}1", "{t}9"),
                         [b"1", b"9"])
        client.rename("{t}1", "{t}8")
        for source, target in ("a", "~"), ("a", "aa"), ("x{t}", "y{t}"):
            self.assertRaisesRegex(redis.ResponseError, "same slot", client.rename, source, target)
        keys = ["a", "list", "{t}8", "{t}9", "~"]
        self.assertEqual(client.scan(count=1), (0, [x.encode() for x in keys]))
        self.assertEqual(client.scan(match="{t}*"), (0, [b"{t}8", b"{t}9"]))
        self.assertEqual(self.keys("--reverse", "--to", "{t}9"), keys[2::-1])
        self.assertEqual(self.keys("--limit", 2), keys[:2])
        self.assertEqual(self.keys("--from", "z", "--to", "b"), [])
        self.assertEqual((client.dbsize(), self.done(self.cluster.covey("count"))), (5, b"5\n"))
        self.assertIn(client.randomkey().decode(), keys)
        client.flushdb()
        self.assertEqual((client.dbsize(), self.keys()), (0, []))

    def test_restore_and_conversion_keep_the_order(self):
        self.start(1, ordered=True)
        covey = self.cluster.covey
        client = self.connect()
        self.split_after("k3", "k6")
        client.mset({f"k{i}": i for i in range(100)})
        client.sadd("k4set", *range(1000))
        backups = self.cluster.home / "backups"
        self.done(covey("--keyspace", "default", "backup", backups))
        client.delete("k1", "k9")
        self.done(covey("--keyspace", "default", "backup", backups))
        self.done(covey("--keyspace", "default", "restore", backups, "--as", "restored"))
        self.done(covey("keyspace", "convert", "default", "converted"))
        for name in "restored", "converted":
            self.assertTrue(self.keyspace(name)["ordered"], name)
            self.assertEqual(self.keys("--keyspace", name, "--reverse"), self.keys()[::-1])
        self.assertEqual(len(self.keys()), 99)
        self.alter("--read-only", "off")
        self.done(covey("keyspace", "empty", "default", "--yes"))
        self.assertEqual([self.keyspace()[x] for x in ("ordered", "partitions")], [True, 1])

    def test_readers_of_the_feed_cross_a_split_a_merge_and_a_new_split(self):
        self.start(1, ordered=True, feed="new", **{"feed-retention-s": 5})
        self.check_feed_across_merges("--after", "c")

    def test_readers_of_the_feed_scan_and_then_follow(self):
        self.start(1, ordered=True, feed="new")
        client = self.connect()
        keys = ["a", "k1", "k5", "k9", "z"]
        client.mset(dict.fromkeys(keys, 1))
        self.split_after("k7", "k3")
        readers = [([], keys), (["--prefix", "k"], keys[1:4]), (["--key", "k5"], ["k5"])]
        for change, value in ("existing", "1"), ("write", "2"):
            for i, (options, selected) in enumerate(readers):
                cursor = self.cluster.home / f"{i}.txt"
                records = self.changes("--from", "scan", "--cursor-file", cursor, *options)
                self.assertCountEqual([(x["change"], x["key"], x["value"]) for x in records],
                                      [(change, x, value) for x in selected])
            self.split_after(f"k4{value}")
            client.mset(dict.fromkeys(keys, 2))
        client.flushdb()
        *_, flush = self.changes("--key", "k5")
        self.assertEqual([flush[x] for x in ("change", "start_key", "end_key")],
                         ["flush", "k42\0", "k7\0"])


class ClusterTest(OrderedCase):
    def test_partitions_split_by_themselves_under_transfers_and_scans(self):
        self.start(3, ordered=True, splits="auto", **{"split-mb": 2})
        transfers, end_transfers = self.start_transfers("n2")
        self.fill(self.connect(), 10)
        fillers = sorted(f"filler{i}" for i in range(1000))
        end_scans = self.in_background(
            lambda: self.assertEqual(self.keys("--prefix", "fill", "--reverse"), fillers[::-1]))
        wait_until(lambda: len(self.partitions()) >= 4, WAIT_SECONDS, "the size splits it")
        self.alter("--splits", "manual")
        # An automatic split that was proposed before the change may still begin.
        wait_until(lambda: self.split("--after", "account3").code == 0, WAIT_SECONDS, "it splits")
        self.wait_for(transfers)
        end_scans()
        end_transfers()
        self.assert_applied_once(transfers)
        self.assertEqual(self.keys("--from", "filler"), fillers)


if __name__ == "__main__":
    skips.main()
