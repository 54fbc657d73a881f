"""Three nodes that can be cut off from each other, HAProxy, and clients that keep writing."""

import contextlib
import os
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import injectors
from tests.harness.apps import App
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.links import Links
from tests.harness.programs import ROOT
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

Action = Callable[[], object]

HAPROXY = "/usr/sbin/haproxy"
WAIT_SECONDS = 120
WRITERS = {
    "redis-py": ("redis_py_writer.py", "write"),
    "ioredis": ("writer.js", "ioredis"),
    "node-redis": ("writer.js", "nodeRedis"),
    "phpredis": ("phpredis_writer.php", "write"),
}
QUEUES = {"sidekiq": "sidekiq_app.rb", "bullmq": "bullmq.js"}


@contextlib.contextmanager
def running_haproxy(settings: dict[str, str]) -> Iterator[None]:
    command = ["setpriv", "--pdeathsig", "KILL", HAPROXY, "-db", "-q", "-f"]
    config = str(ROOT / "configs/haproxy.cfg")
    with subprocess.Popen([*command, config], env=os.environ | settings) as process:
        try:
            yield
        finally:
            process.kill()


class DatabaseCluster(Cluster):
    """Three nodes with one linearizable database, a Redis port and an HTTP port."""

    def __init__(self, **keyspace: object) -> None:
        super().__init__(3, {"default": {"policy": "linearizable", **keyspace}})
        self.ports = with_redis(self)
        for node in self:
            node.knobs["http.port"] = PORT_POOL.take()

    def leader_first(self) -> list[Any]:
        """The nodes, once the database has three current replicas."""

        def healthy_leader() -> Any:
            partitions = (self.status("n1") or {}).get("partitions", [])
            return next((x["leader"] for x in partitions if x["state"] == "healthy"), None)

        leader = wait_until(healthy_leader, WAIT_SECONDS, "the database is healthy")
        return sorted(self, key=lambda node: node.name != leader)

    def health(self, node: Any, path: str) -> int:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        address = f"http://127.0.0.1:{node.knobs['http.port']}/health/{path}"
        try:
            with direct.open(address, timeout=WAIT_SECONDS) as response:
                return int(response.status)
        except urllib.error.HTTPError as error:
            return error.code


class FailoverCluster(DatabaseCluster):
    """Its nodes can be cut off from each other, and clients can still reach them."""

    def __init__(self, **keyspace: object) -> None:
        super().__init__(**keyspace)
        self.links = Links({x.name: x.port for x in self}, PORT_POOL.take)
        for node in self:
            self.links.attach(node, self.links.flows)

    def fault(self, kind: str, node: Any) -> injectors.Fault:
        return {
            "kill": injectors.kill(node),
            "stop": injectors.restart(node),
            "pause": injectors.pause(node),
            "cut": injectors.cut(self.links, [x for x in self.links.flows if node.name in x]),
        }[kind]

    @contextlib.contextmanager
    def proxy(self, nodes: list[Any], balance: str = "first") -> Iterator[int]:
        """Runs configs/haproxy.cfg, which by default prefers the first node. Yields its port."""
        port = PORT_POOL.take()
        settings = {"COVEY_PROXY_ADDRESS": f"127.0.0.1:{port}", "COVEY_REDIS_BALANCE": balance}
        for i, node in enumerate(nodes, 1):
            settings[f"COVEY_REDIS_{i}"] = f"127.0.0.1:{self.ports[node.name]}"
            settings[f"COVEY_HTTP_PORT_{i}"] = str(node.knobs["http.port"])

        def forwards() -> bool:
            with contextlib.suppress(OSError), Connection(port) as connection:
                return bool(connection.run(["PING"]))
            return False

        with running_haproxy(settings):
            wait_until(forwards, WAIT_SECONDS, "HAProxy forwards a request")
            yield port

    def close(self) -> None:
        try:
            super().close()
        finally:
            self.links.close()


def longest_pauses(apps: dict[str, App], action: Action) -> dict[str, float]:
    """Runs `action`, waits until each application has done 20 more writes or jobs, and
    returns the longest time that each went without one."""
    counts = {name: len(app.jobs()) for name, app in apps.items()}
    goals: dict[str, int] = {}
    start = time.monotonic()
    latest, pauses = dict.fromkeys(apps, start), dict.fromkeys(apps, 0.0)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(action)
        while behind := [x for x in apps if not goals or counts[x] < goals[x]]:
            time.sleep(0.05)
            now = time.monotonic()
            if now - start > WAIT_SECONDS:
                raise AssertionError("\n".join(str(apps[x].failure("is stuck")) for x in behind))
            for name, app in apps.items():
                pauses[name] = max(pauses[name], now - latest[name])
                if len(app.jobs()) > counts[name]:
                    counts[name], latest[name] = len(app.jobs()), now
            if not goals and running.done():
                running.result()
                goals = {name: count + 20 for name, count in counts.items()}
    return pauses
