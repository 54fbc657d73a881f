"""django-redis in database 1: cache, sessions and locks, shared by caches on three nodes."""

import sys
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import caches

ALIASES = "default", "second", "third"


def count_under_lock(alias: str) -> None:
    cache = caches[alias]
    for _ in range(10):
        with cache.lock("lock"):
            cache.set("count", cache.get("count", 0) + 1)


def scenario(*urls: str) -> None:
    backends = [{"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"{x}/1"} for x in urls]
    settings.configure(SECRET_KEY="test", CACHES=dict(zip(ALIASES, backends)))
    first, second, third = (caches[alias] for alias in ALIASES)

    users = {f"user:{n}": {"number": n} for n in range(20)}
    first.set_many(users, timeout=600)
    assert second.get_many([*users, "absent"]) == users
    assert 0 < third.ttl("user:1") <= 600
    assert not third.add("user:1", "other")
    assert second.delete_pattern("user:*") == 20
    assert first.get_many(users) == {}
    first.set("visits", 0)
    assert [cache.incr("visits") for cache in (first, second, third)] == [1, 2, 3]

    session = SessionStore()
    session["user"] = "alice"
    session.save()
    assert SessionStore(session.session_key)["user"] == "alice"
    assert second.get(session.cache_key) == {"user": "alice"}

    with ThreadPoolExecutor(3) as threads:
        list(threads.map(count_under_lock, ALIASES))
    assert first.get("count") == 30


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
