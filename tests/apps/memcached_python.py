"""pymemcache, pylibmc and Django's cache: see tests/harness/cache_apps.py."""

import os
import sys
from collections.abc import Callable
from typing import Any

import django  # type: ignore[import]
import pylibmc  # type: ignore[import]
from django.conf import settings  # type: ignore[import]
from pymemcache.client import HashClient  # type: ignore[import]


def django_cache(servers: list[str]) -> Any:
    backend = "django.core.cache.backends.memcached.PyMemcacheCache"
    settings.configure(CACHES={"default": {"BACKEND": backend, "LOCATION": servers}})
    django.setup()
    from django.core.cache import cache  # type: ignore[import]

    return cache


def check_pymemcache(client: Any) -> None:
    client.set_many({f"p{i}": str(i) for i in range(50)})
    assert client.get_many([f"p{i}" for i in range(60)]) == {f"p{i}": b"%d" % i for i in range(50)}
    assert (client.incr("p1", 9), client.decr("p1", 99), client.incr("absent", 1)) == (10, 0, None)
    client.append("p2", "!")
    value, token = client.gets("p2")
    assert (value, client.cas("p2", "a", token), client.cas("p2", "b", token)) == (
        b"2!",
        True,
        False,
    )
    assert not client.add("p2", "c", noreply=False)
    client.delete("p2")
    assert client.get("p2") is None


def check_pylibmc(client: Any) -> None:
    values = {"l1": 7, "l2": "text", "l3": {"a": [1, 2]}, "l4": b"\0" * 500_000}
    assert client.set_multi(values) == []
    assert client.get_multi([*values, "absent"]) == values
    assert (client.incr("l1", 3), client.get("l1")) == (10, 10)
    assert (client.add("l2", "x"), client.replace("l2", "y"), client.touch("l2", 100)) == (
        False,
        True,
        True,
    )
    assert (client.delete("l2"), client.delete("l2")) == (True, False)
    # In the binary protocol, memcached keeps such an item. Only it has this statistic.
    if int(client.get_stats()[0][1]["connection_structures"]) == 0:
        assert client.set("l3", "gone", time=-1) and client.get("l3") is None
    assert all(x["version"].startswith(b"1.6") for _, x in client.get_stats())


def check_django(cache: Any) -> None:
    assert cache.set_many({"d1": 1, "d2": ["list"]}) == []
    assert (cache.incr("d1"), cache.get_or_set("d3", "made"), cache.add("d3", "x")) == (
        2,
        "made",
        False,
    )
    assert cache.get_many(["d1", "d2", "d4"]) == {"d1": 2, "d2": ["list"]}
    assert cache.touch("d2", 100) and cache.delete("d2") and "d2" not in cache
    cache.set("d1", 1, timeout=0)
    assert cache.get("d1") is None
    cache.clear()
    assert cache.get("d3") is None


def main() -> None:
    library, servers = sys.argv[1], sys.argv[2:]
    check: Callable[[Any], None]
    if library == "django":
        client, check = django_cache(servers), check_django
    elif library == "pymemcache":
        client, check = HashClient(servers), check_pymemcache
    else:
        client, check = pylibmc.Client(servers, binary=library == "pylibmc-binary"), check_pylibmc
    if "SKIP_CHECKS" not in os.environ:
        check(client)
    for line in sys.stdin:
        key, *value = line.split()
        try:
            if value == ["-"]:
                client.delete(key)
            elif value:
                client.set(key, value[0].encode())
            print((client.get(key) or b"missing").decode(), flush=True)
        except Exception as error:
            print("failed", repr(error), flush=True)


main()
