"""Blocking commands: order, timeouts, clients that leave, other nodes and failover."""

import functools
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import LWW, SHARDED, WAIT_SECONDS, BlockingCase


def within_one_term(test: Callable[[Any], None]) -> Callable[[Any], None]:
    """Only the leader knows the order of the waiters, and a new cluster often hands over to its
    preferred leader. Repeats a test that has failed across a change of leader."""

    @functools.wraps(test)
    def run(case: Any) -> None:
        def term() -> Any:
            return wait_until(
                lambda: case.partitions("default")[0].get("term"), WAIT_SECONDS, "a leader reports"
            )

        for repetitions_left in 2, 1, 0:
            first_term = term()
            try:
                return test(case)
            except (AssertionError, TimeoutError):
                if term() == first_term or repetitions_left == 0:
                    raise
            for node in case.ports:
                case.client(node).client_kill_filter(_type="normal")
                case.wait_for_blocked(node, 0)
            case.client().flushdb()

    return run


class BlockingTest(BlockingCase):
    def test_waiters_are_served_in_order_from_any_node(self) -> None:
        waiters = [self.block("n1", "BLPOP other fifo 0") for _ in range(3)]
        self.client("n2").rpush("fifo", "a", "b", "c", "d")
        self.assertEqual([x.read()[1] for x in waiters], [b"a", b"b", b"c"])
        self.assertEqual(self.client("n3").lrange("fifo", 0, -1), ["d"])

    @within_one_term
    def test_waiters_of_all_nodes_are_served_in_order_of_arrival(self) -> None:
        nodes = ["n3", "n1", "n2", "n2", "n1", "n3"]
        client = self.client("n2")
        client.xgroup_create("events", "g", mkstream=True)
        for wait, push in [
            ("BLPOP line 0", "RPUSH line {}"),
            ("BZPOPMIN ranks 0", "ZADD ranks {0} {0}"),
            ("XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS events >", "XADD events * n {}"),
        ]:
            waiters = [self.block(node, wait) for node in nodes]
            for i, waiter in enumerate(waiters):
                client.execute_command(*push.format(100 + i).split())
                self.assertIn(f"b'{100 + i}'", str(waiter.read()))

    @within_one_term
    def test_a_later_pop_does_not_overtake_a_waiter(self) -> None:
        client = self.client("n2")
        for pop in ["LPOP", "first"], ["EVAL", "return redis.call('lpop', 'first')", 0]:
            waiter = self.block("n3", "BLPOP first 0")
            pipeline = client.pipeline(transaction=False).rpush("first", "job")
            self.assertEqual(pipeline.execute_command(*pop).execute(), [1, None])
            self.assertEqual(waiter.read(), [b"first", b"job"])

    def test_a_transaction_takes_back_its_own_element(self) -> None:
        waiter, client = self.block("n3", "BLPOP own 0"), self.client()
        self.assertEqual(client.pipeline().rpush("own", "a").lpop("own").execute(), [1, "a"])
        client.rpush("own", "b")
        self.assertEqual(waiter.read(), [b"own", b"b"])

    def test_a_timeout_holds_back_the_rest_of_the_pipeline(self) -> None:
        pipeline = self.client().pipeline(transaction=False)
        pipeline.blpop("late", 0.2).rpush("late", "x").blpop("late", 0)
        self.assertEqual(pipeline.execute(), [None, 1, ("late", "x")])

    def test_a_client_that_has_left_takes_nothing(self) -> None:
        gone, waiting = self.block("n1", "BRPOP jobs 0"), self.block("n1", "BRPOP jobs 0")
        gone.close()
        self.wait_for_blocked("n1", 1)
        self.client("n2").lpush("jobs", "first", "second")
        self.assertEqual(waiting.read(), [b"jobs", b"first"])
        self.assertEqual(self.client().lrange("jobs", 0, -1), ["second"])

    def test_a_long_pipeline_does_not_hide_a_disconnection(self) -> None:
        gone = self.block("n1", "BLPOP hidden 0")
        gone.socket.sendall(b"PING\r\n" * 50_000)
        gone.close()
        self.wait_for_blocked("n1", 0)
        self.client().rpush("hidden", "job")
        self.assertEqual(self.client().lrange("hidden", 0, -1), ["job"])

    def test_too_much_input_ends_a_wait_and_loses_no_command(self) -> None:
        waiter = self.block("n1", "BLPOP flooded 0")
        for _ in range(20):
            waiter.send(["EXISTS", *["k" * 1000] * 1000])
        self.assertIn("too many commands wait", waiter.read())
        self.assertEqual([waiter.read() for _ in range(20)], [":0"] * 20)

    def test_waiters_see_only_the_end_of_a_transaction(self) -> None:
        waiter, client = self.block("n3", "BLPOP txn 0"), self.client()
        client.pipeline().rpush("txn", "undone").delete("txn").set("txn", "string").execute()
        client.rpush("source", "renamed")
        client.rename("source", "txn")
        self.assertEqual(waiter.read(), [b"txn", b"renamed"])

    def test_a_moved_element_wakes_the_next_waiter(self) -> None:
        last, first = self.block("n1", "BLPOP two 0"), self.block("n2", "BRPOPLPUSH one two 0")
        self.client("n3").eval("redis.call('rpush', 'one', 'x')", 0)
        self.assertEqual((first.read(), last.read()), (b"x", [b"two", b"x"]))

    def test_nothing_blocks_in_a_transaction_or_script(self) -> None:
        client = self.client()
        self.assertEqual(client.pipeline().blpop("none", 0).bzpopmin("none").execute(), [None] * 2)
        self.assertIsNone(client.eval("return redis.call('blpop', 'none', 0)", 0))

    def test_errors_name_the_slot_or_the_policy(self) -> None:
        with self.fails("same slot"):
            self.client(database=SHARDED).blpop(["a", "b"], 0)
        leaderless = self.client(database=LWW)
        with self.fails("'blpop' needs a keyspace with the policy 'linearizable'"):
            leaderless.blpop("a", 0)
        with self.fails("'lpush' needs a keyspace with the policy 'linearizable'"):
            leaderless.pipeline().set("half", 1).lpush("a", "x").execute()
        self.assertIsNone(leaderless.get("half"))

    def test_short_timeouts_lose_and_repeat_no_element(self) -> None:
        def consume(node: str) -> list[str]:
            client = self.client(node)
            taken: list[str] = []
            while not taken or taken[-1] != "end":
                if found := client.blpop("busy", 0.001):
                    taken.append(found[1])
            return taken[:-1]

        with ThreadPoolExecutor(6) as pool:
            consumers = [pool.submit(consume, node) for node in [*self.ports] * 2]
            producer = self.client("n2")
            for element in [*range(300), *["end"] * 6]:
                producer.rpush("busy", element)
        self.assertEqual(sorted(int(x) for c in consumers for x in c.result()), [*range(300)])


class FailoverTest(BlockingCase):
    def test_a_waiter_outlasts_a_pause_of_the_leader(self) -> None:
        leader = self.leader()
        near, far = (x for x in self.ports if x != leader)
        waiter = self.block(near, "BLPOP queue 0")
        self.cluster[leader].freeze()
        self.addCleanup(self.cluster[leader].thaw)
        self.client(far).rpush("queue", "job")
        self.assertEqual(waiter.read(), [b"queue", b"job"])


class LostWaiterTest(BlockingCase):
    def test_the_waiters_of_a_dead_node_take_nothing(self) -> None:
        def reported() -> Any:
            return self.partitions("default")[0]["leader"]

        leader = wait_until(reported, WAIT_SECONDS, "the status names a leader")
        lost, other = (x for x in self.ports if x != leader)
        self.block(lost, "BLPOP queue 0")
        waiter = self.block(other, "BLPOP queue 0")
        self.cluster[lost].kill()
        self.client(other).rpush("queue", "job")
        self.assertEqual(waiter.read(), [b"queue", b"job"])


if __name__ == "__main__":
    skips.main()
