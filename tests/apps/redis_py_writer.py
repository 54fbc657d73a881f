"""redis-py appends numbers to a list. See tests/harness/apps.py."""

import itertools
import sys
import time
from typing import Any

import redis


def connect(mode: str, ports: list[int]) -> Any:
    mode, _, tuned = mode.partition("+")
    options = {"socket_timeout": 1} if tuned else {}
    if mode == "sentinel":
        return redis.Sentinel([("127.0.0.1", x) for x in ports], **options).master_for("mymaster")
    if mode == "cluster":
        nodes = [redis.cluster.ClusterNode("127.0.0.1", x) for x in ports]
        return redis.RedisCluster(startup_nodes=nodes, **options)
    return redis.Redis("127.0.0.1", ports[0])


def write(key: str, mode: str, *ports: str) -> None:
    client = connect(mode, [*map(int, ports)])
    for number in itertools.count():
        try:
            client.rpush(key, number)
            print("acknowledged", number, flush=True)
        except redis.ResponseError as error:
            print("error reply:", error, flush=True)
        except redis.RedisError as error:
            print("no reply:", error, flush=True)
        except redis.exceptions.RedisClusterException as error:
            print("no reply:", error, flush=True)
            # redis-py 4.3 cannot refresh its slot map once its first node has failed.
            if "cannot pickle" in str(error):
                client = connect(mode, [*map(int, ports)])
        time.sleep(0.05)


if __name__ == "__main__":
    {"write": write}[sys.argv[1]](*sys.argv[2:])
