"""A thread that judges the alerts against the progress of the applications, once a second."""

import json
import re
import time
from collections.abc import Callable
from pathlib import Path

from tests.harness.dynamodb_sdk import Worker, stop_workers
from tests.harness.programs import wait_until
from checks import AlertJudge
from deployment import WAIT_SECONDS
from monitoring import Monitoring

STEPS_PER_PHASE = 5


class Watcher:
    def __init__(
        self, progress: Callable[[], dict[str, int]], monitoring: Monitoring, log: Path
    ) -> None:
        """`progress` fails if an application has seen a broken guarantee."""
        self.read_progress = progress
        self.monitoring = monitoring
        self.log = log
        self.judge = AlertJudge()
        self.counts = progress()
        self.worker = Worker(self.observe, 1)

    def observe(self) -> None:
        # A fault can begin or end while Prometheus responds.
        before = self.monitoring.causes
        firing = self.monitoring.firing()
        after = self.monitoring.causes
        causes = before if after is None else after
        self.counts = self.read_progress()
        line = {"time": time.strftime("%H:%M:%S"), "firing": firing, "progress": self.counts}
        with self.log.open("a") as log:
            print(json.dumps(line), file=log)
        self.judge.observe(time.monotonic(), self.counts, firing, causes)

    def check(self) -> dict[str, int]:
        """Raises the first violation. Otherwise returns each application's count of steps."""
        self.worker.progress()
        return self.counts

    def wait_for_progress(self, excused: str = "") -> None:
        """Does not wait for applications whose whole name matches the pattern `excused`."""
        goals = {name: count + STEPS_PER_PHASE for name, count in self.check().items()}
        for name, goal in goals.items():
            if not re.fullmatch(excused, name):
                what = f"the count of '{name}' reaches {goal}"
                wait_until(lambda: self.check()[name] >= goal, WAIT_SECONDS, what)

    def take_longest_stalls(self) -> str:
        """The three applications that have waited longest since the previous call."""
        stalls, self.judge.stalls = self.judge.stalls, {}
        longest = sorted(stalls.items(), key=lambda x: -x[1])[:3]
        return ", ".join(f"{name} {seconds:.0f} s" for name, seconds in longest)

    def stop(self) -> None:
        stop_workers([self.worker])
