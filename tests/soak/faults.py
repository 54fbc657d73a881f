"""The faults of a bad year.

Each fault first names the alerts that may blame it. It yields once the console and an alert report
it, and is repaired afterwards. Applications whose name matches the yielded pattern need not work.
"""

import dataclasses
import random
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.harness import injectors, sorted_runs
from tests.harness.dynamodb_sdk import Worker, stop_workers
from tests.harness.injectors import Fault
from tests.harness.programs import wait_until
from checks import Alert
from deployment import CENTRES, ROUND_TRIP_MS, WAIT_SECONDS, Deployment
from documents import COLD_KEYS, LINEARIZABLE, Documents
from monitoring import Monitoring

NOBODY = ""
# The exit code of a node that has no space at all.
NO_SPACE = 70
# A full node refuses writes, so it may need no new block until its next checkpoint.
FULL_DISK_SECONDS = 75
SLOW_ROUND_TRIP_SECONDS = 1.5


@dataclasses.dataclass
class Site:
    """What faults and chores act on."""

    cluster: Deployment
    monitoring: Monitoring
    documents: Documents
    rng: random.Random

    def other_than(self, node: Any) -> Any:
        return self.rng.choice([x for x in self.cluster.founders if x is not node])

    def allow_unreachable(self, node: Any) -> Alert:
        """The node and the others report each other. Returns the others' alert."""
        for alert in "CoveyMemberUnreachable", "CoveyDataCentreGone":
            self.monitoring.allow(alert, instance=node.name)
        self.monitoring.allow("CoveyMemberUnreachable", member=node.name)
        return self.monitoring.allow("CoveyDataCentreGone", data_centre=CENTRES[node.name])

    def allow_down(self, node: Any) -> Alert:
        self.allow_unreachable(node)
        return self.monitoring.allow("CoveyNodeSilent", instance=node.name)


def clients_of(node: Any) -> str:
    return f".* on {node.name}"


def down(site: Site, node: Any, fault: Fault) -> Iterator[str]:
    alert = site.allow_down(node)
    with fault:
        site.monitoring.wait_for_report(alert, f"Down: {node.name}", node)
        yield clients_of(node)


@contextmanager
def kill(site: Site, node: Any) -> Iterator[str]:
    yield from down(site, node, injectors.kill(node))
    site.cluster.wait_until_whole()


@contextmanager
def lose_machine(site: Site, node: Any) -> Iterator[str]:
    """The replacement has the same name and an empty disk."""
    yield from down(site, node, injectors.wipe(node))
    site.cluster.wait_until_whole()
    site.monitoring.wait_for_members()
    site.cluster.wait_until_may_stop(site.other_than(node))


@contextmanager
def pause(site: Site, node: Any) -> Iterator[str]:
    site.monitoring.allow("CoveyNodeSick", instance=node.name)
    yield from down(site, node, injectors.pause(node))


@contextmanager
def cut_off(site: Site, node: Any) -> Iterator[str]:
    alert = site.allow_unreachable(node)
    site.monitoring.allow("CoveyNodeSick", instance=node.name, cause="network")
    problem = f"Data centre unreachable: {CENTRES[node.name]}"
    with injectors.cut(site.cluster.links, site.cluster.lines_of(node)):
        site.monitoring.wait_for_report(alert, problem, node)
        yield clients_of(node)


@contextmanager
def break_line(site: Site, node: Any) -> Iterator[str]:
    """Both ends still reach the third node. Only requests to the cache are not relayed."""
    far = site.other_than(node)
    for x, y in (node, far), (far, node):
        site.monitoring.allow("CoveyDataCentreGone", instance=x.name, data_centre=CENTRES[y.name])
        alert = site.monitoring.allow("CoveyMemberUnreachable", instance=x.name, member=y.name)
    others = [x for x in site.cluster.founders if x is not far]
    with injectors.cut(site.cluster.links, injectors.both_ways([node], [far])):
        site.monitoring.wait_for_report(alert, f"(Not responding|Down): {node.name}", *others)
        yield f"cache hits on ({node.name}|{far.name})"


@contextmanager
def slow_network(site: Site, node: Any) -> Iterator[str]:
    site.allow_unreachable(node)
    alert = site.monitoring.allow("CoveyNodeSick", instance=node.name, cause="network")
    links, lines = site.cluster.links, site.cluster.lines_of(node)
    with injectors.slow(links, lines, SLOW_ROUND_TRIP_SECONDS / 2, ROUND_TRIP_MS / 2000):
        site.monitoring.wait_for_report(alert, f"Sick because of a slow network: {node.name}", node)
        yield clients_of(node)


@contextmanager
def flap(site: Site, node: Any) -> Iterator[str]:
    """The node's lines fail for two seconds after every five, which need not raise an alert."""
    site.allow_unreachable(node)
    site.monitoring.allow("CoveyNodeSick", instance=node.name, cause="network")

    def interrupt() -> bool:
        with injectors.cut(site.cluster.links, site.cluster.lines_of(node)):
            time.sleep(2)
        return True

    flapping = Worker(interrupt, 5)
    try:
        wait_until(lambda: flapping.progress() >= 2, WAIT_SECONDS, "the lines flap")
        yield NOBODY
    finally:
        stop_workers([flapping])


def sick_disk(site: Site, node: Any, fault: Fault) -> Iterator[str]:
    alert = site.monitoring.allow("CoveyNodeSick", instance=node.name, cause="disk")
    # A scrape waits for the engine's statistics for up to 2 s. That exceeds the timeout of this
    # test's frequent scrapes, but not Prometheus's default of 10 s.
    site.monitoring.allow("CoveyNodeSilent", instance=node.name)
    problem = f"(Disk stalled|Sick because of a slow disk): {node.name}"
    with fault:
        site.monitoring.wait_for_report(alert, problem)
        yield clients_of(node)


@contextmanager
def hang_disk(site: Site, node: Any) -> Iterator[str]:
    yield from sick_disk(site, node, site.cluster.disks[node.name].hang())


@contextmanager
def slow_disk(site: Site, node: Any) -> Iterator[str]:
    yield from sick_disk(site, node, site.cluster.disks[node.name].slow())


@contextmanager
def fill_disk(site: Site, node: Any) -> Iterator[str]:
    """The free space falls below the node's reserve. Then another program takes the rest."""
    site.allow_down(node)
    site.monitoring.allow("CoveyStorageFails", instance=node.name)
    site.monitoring.allow("CoveyDiskFillsUp", instance=node.name)
    alert = site.monitoring.allow("CoveyDiskFull", instance=node.name)
    disk = site.cluster.disks[node.name]
    with disk.shrink(free_mb=200):
        site.monitoring.wait_for_report(alert, f"Disk full: {node.name}")
        end = time.monotonic() + FULL_DISK_SECONDS
        while time.monotonic() < end and not node.ended_by_itself():
            disk.fill()
            time.sleep(0.2)
        yield clients_of(node)
    if node.ended_by_itself():
        assert (code := node.wait()) == NO_SPACE, f"{node.name} has exited with {code}"
        log = node.log.read_bytes()[node.log_start:]
        assert b"No space left" in log, f"{node.name} has crashed for another reason"
        site.cluster.start_node(node)


@contextmanager
def flip_bits(site: Site, node: Any) -> Iterator[str]:
    """On two nodes at once, which must repair themselves without an operator."""
    victims = node, site.other_than(node)

    def repairs(victim: Any) -> int:
        return int(site.cluster.statistic(victim.name, "damage.repaired_ranges"))

    keys = [site.rng.randrange(COLD_KEYS) for _ in victims]
    for victim, key in zip(victims, keys):
        site.monitoring.allow("CoveyDataDamaged", instance=victim.name)
        if not sorted_runs.find_in_files(victim, sorted_runs.cold_value(key), "run.*"):
            site.cluster.compact(victim.name)
    before = list(map(repairs, victims))
    for victim, key in zip(victims, keys):
        sorted_runs.damage_cold_key(victim, key)
        for _ in range(3):
            sorted_runs.flip_random_bit(victim, site.rng)
    yield NOBODY
    for victim, count in zip(victims, before):
        wait_until(lambda: repairs(victim) > count, WAIT_SECONDS, f"{victim.name} repairs a block")
    # This reads every block, so that no damage is left to be found in a calm period.
    site.cluster.compact()
    assert not list(site.cluster.home.glob("*-disk/*.lost-*")), "a node was rebuilt"


@contextmanager
def reach_quota(site: Site, _: Any) -> Iterator[str]:
    site.monitoring.allow("CoveyKeyspaceNearQuota", keyspace=LINEARIZABLE)
    alert = site.monitoring.allow("CoveyKeyspaceOverQuota", keyspace=LINEARIZABLE)
    uploads = site.documents.fill_quota()
    site.monitoring.wait_for_report(alert, f"Over the size quota: {LINEARIZABLE}")
    yield f"writes in {LINEARIZABLE}"
    site.documents.delete(uploads)


@contextmanager
def spare_member(site: Site) -> Iterator[Alert]:
    """A new node takes its share of the data. The caller must take it out of the cluster."""
    node = site.cluster.nodes["n4"] = site.cluster.spare
    alert = site.monitoring.allow("CoveyMemberUnreachable", member=node.name)
    site.cluster.start_node(node)
    site.monitoring.wait_for_members()
    yield alert
    del site.cluster.nodes[node.name]
    shutil.rmtree(node.data)
    site.monitoring.wait_for_members()


@contextmanager
def add_and_remove(site: Site, _: Any) -> Iterator[str]:
    """The new node is lost with its disk."""
    node = site.cluster.spare
    with spare_member(site) as alert:
        injectors.kill(node).inject()
        site.monitoring.wait_for_report(alert, f"Down: {node.name}")
        yield NOBODY
        site.cluster.run("remove", node.name, "--no-wait")


@contextmanager
def add_and_decommission(site: Site, _: Any) -> Iterator[str]:
    node = site.cluster.spare

    def is_idle() -> bool:
        return b"and is idle" in node.log.read_bytes()[node.log_start:]

    with spare_member(site):
        site.cluster.run("decommission", node.name, "--no-wait")
        yield NOBODY
        wait_until(is_idle, WAIT_SECONDS, f"{node.name} has left")
        node.terminate()


# These restart their node, which would hide a leak.
RESTARTING = [kill, lose_machine, fill_disk]
ALL = RESTARTING + [
    pause,
    cut_off,
    break_line,
    slow_network,
    flap,
    hang_disk,
    slow_disk,
    flip_bits,
    reach_quota,
    add_and_remove,
    add_and_decommission,
]
