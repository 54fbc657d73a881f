"""The two services that follow the bank's table: a trigger, and a copy into another cluster."""

import shutil
from typing import Any

from tests.harness import dynamodb_sdk as sdk
from tests.harness.archive import Service
from tests.harness.triggers import Function
import checks
from bank import TABLE
from deployment import SecureCluster
from monitoring import eventually


def endpoints(cluster: SecureCluster) -> str:
    return ",".join(f"https://127.0.0.1:{x}" for x in cluster.ports("dynamodb"))


class TableTrigger:
    def __init__(self, cluster: SecureCluster) -> None:
        self.items: dict[str, sdk.Item] = {}
        self.failure: AssertionError | None = None
        self.function = Function(self.handle)
        self.function.start()
        source = "--endpoint-url", endpoints(cluster), "--poll-ms", 200
        # A rotation moves the description's file away, so an application has its own copy.
        self.key_files = cluster.home / "hooks.credentials", cluster.home / "trigger.credentials"
        key = "--credentials-file", shutil.copy(*self.key_files)
        target = "--post", self.function.url
        self.service = Service(cluster, "trigger", TABLE, *source, *key, *target)

    def handle(self, event: Any, _: Any) -> None:
        self.function.events.clear()
        try:
            for record in event["Records"]:
                checks.apply_delivery(self.items, sdk.plain(record["dynamodb"]["NewImage"]))
        except AssertionError as failure:
            self.failure = failure

    def progress(self) -> dict[str, int]:
        if self.failure:
            raise self.failure
        return {"trigger": sum(int(x["changes"]) for x in list(self.items.values()))}

    def deploy(self) -> None:
        """Restarts the trigger, which loads the present access key and CA."""
        self.service.stop()
        shutil.copy(*self.key_files)
        self.service.start()

    def check_caught_up(self, table: dict[str, sdk.Item]) -> None:
        eventually(lambda: checks.check_same_items("the trigger", self.items.copy(), table))

    def close(self) -> None:
        self.service.kill()
        self.function.close()


class TableCopy:
    def __init__(self, cluster: SecureCluster, target: SecureCluster) -> None:
        self.cluster = cluster
        key = cluster.home / "shop.credentials"
        user = f'[users.shop]\ngrants = ["dynamodb=admin"]\naccess-key-file = "{key}"\n'
        assert (applied := target.apply(user)).code == 0, applied.err
        self.arguments: list[object] = ["copy-table", TABLE, "--state", target.home / "copy.json"]
        for end, place in ("from", cluster), ("to", target):
            self.arguments += [f"--{end}", endpoints(place), f"--{end}-tls-ca", place.ca_file]
            self.arguments += [f"--{end}-credentials-file", key]
        self.service = Service(cluster, *self.arguments, "--follow")

    def deploy(self) -> None:
        """Restarts the copy, which loads the present CA and resumes."""
        self.check_running()
        self.service.kill()
        self.service.start()

    def check_running(self) -> None:
        assert self.service.process.poll() is None, f"the copy has exited: {self.service.log()}"

    def finish(self) -> None:
        """The writers must have stopped."""
        self.check_running()
        self.cluster.run(*self.arguments, "--finish", "--verify")

    def close(self) -> None:
        self.service.kill()
