"""A partition splits by the time that its requests take, however few they are."""

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.partition_cases import WAIT_SECONDS, SplitCase

SLOW_READ = "for i = 1, 3000000 do end return redis.call('GET', KEYS[1])"


class LoadSplitTest(SplitCase):
    def test_slow_scripts_split_a_partition_until_one_key_is_the_obstacle(self) -> None:
        self.start(3, splits="auto")
        client = self.connect()
        keys = ["a", "b"]
        for _ in range(2):
            self.in_background(lambda: [client.eval(SLOW_READ, 1, key) for key in keys])
        wait_until(lambda: len(self.first_slots()) > 1, WAIT_SECONDS, "the time splits it")
        self.assertEqual(self.first_slots(), [0, 15495])
        keys.remove("b")
        obstacle = b"slot 15495 has most of the load, which no split can divide ('a')"
        wait_until(lambda: obstacle in self.cluster.covey("status").out, WAIT_SECONDS,
                   "the status names the key")


if __name__ == "__main__":
    skips.main()
