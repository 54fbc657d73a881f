"""Machines that run the README's three commands, and the applications of its description."""

import contextlib
import pathlib
import re
import shlex
import shutil
import ssl
import subprocess
from collections.abc import Callable
from typing import Any

import boto3
import redis
from botocore.exceptions import ClientError
from network import Network
from pymemcache import Client, MemcacheError  # type: ignore[import]
from support import SOURCE, WAIT_SECONDS, run, wait_until
from tests.harness.programs import BIN

ENVIRONMENT = {"PATH": f"{BIN}:/usr/bin:/bin"}
ORDER = {"id": {"S": "1"}}


def eventually(request: Callable[[], Any]) -> Any:
    """Retries until the result is true: nodes elect leaders and learn of users with a delay."""
    results: list[Any] = []

    def succeeds() -> bool:
        try:
            results.append(request())
            return bool(results[-1])
        except (redis.RedisError, MemcacheError, ClientError, OSError) as error:
            results.append(error)
            return False

    try:
        wait_until(succeeds, "the request succeeds")
    except AssertionError as error:
        raise AssertionError(f"{error}; last result: {results[-1]!r}") from None
    return results[-1]


class Site:
    """Three machines with their own CA, and the operator's directory."""

    def __init__(self, network: Network, home: pathlib.Path) -> None:
        home.mkdir()
        self.home = home
        self.namespaces = dict(network.attach() for _ in range(3))
        self.hosts = list(self.namespaces)
        self.nodes: dict[pathlib.Path, subprocess.Popen[bytes]] = {}

    def readme_command(self, start: str) -> list[str]:
        [line] = re.findall(f"^{start} .*", (SOURCE / "README.md").read_text(), re.MULTILINE)
        line = re.sub(r"HOST(\d)", lambda x: self.hosts[int(x[1]) - 1], line)
        return shlex.split(line, comments=True)

    def run(self, *command: str | pathlib.Path) -> str:
        return run(*command, cwd=self.home, env=ENVIRONMENT)

    def covey(self, *arguments: str | pathlib.Path) -> str:
        return self.run("covey", "--certs=certs", "--timeout-ms=60000", *arguments)

    def start(self) -> None:
        self.run(*self.readme_command("covey certs"))
        for name, namespace in zip(("n1", "n2", "n3"), self.namespaces.values()):
            machine = self.home / name
            (machine / "certs").mkdir(parents=True)
            for file in "ca.crt", "nodes", f"{name}.crt", f"{name}.key":
                shutil.copy(self.home / "certs" / file, machine / "certs")
            command = "nsenter", f"--net={namespace}", *self.readme_command("coveyd")
            with open(machine / "log", "wb") as log:
                self.nodes[machine] = subprocess.Popen(
                    command, cwd=machine, env=ENVIRONMENT, stdout=log, stderr=log
                )

    def wait_for_replicas(self) -> None:
        for name in "n1", "n2":
            self.covey("may-stop", name, "--wait-s=200")

    def logs(self) -> list[str]:
        return [(machine / "log").read_text(errors="replace") for machine in self.nodes]

    def destroy(self) -> None:
        while self.nodes:
            machine, node = self.nodes.popitem()
            node.kill()
            node.wait()
            shutil.rmtree(machine)


class Applications:
    """Clients of one node, with the secrets that `covey apply` has written into `folder`."""

    def __init__(self, site: Site, host: str, folder: pathlib.Path) -> None:
        self.host = host
        self.ca = str(site.home / "certs/ca.crt")
        self.passwords = {x.stem: x.read_text().strip() for x in folder.glob("*.password")}
        lines = (folder / "shop.credentials").read_text().split()
        self.access_key = {name.lower(): x for name, x in (x.split("=", 1) for x in lines)}

    def redis(self, *command: str, user: str = "jobs") -> Any:
        options = {"ssl": True, "ssl_ca_certs": self.ca, "ssl_check_hostname": True}
        options |= {"username": user, "password": self.passwords[user]}
        with redis.Redis(self.host, socket_timeout=WAIT_SECONDS, **options) as client:
            return client.execute_command(*command)

    def caches_a_page(self, user: str = "pages") -> bool:
        tls = ssl.create_default_context(cafile=self.ca)
        options = {"tls_context": tls, "default_noreply": False, "timeout": WAIT_SECONDS}
        with contextlib.closing(Client((self.host, 11211), **options)) as client:
            client.set("login", f"{user} {self.passwords[user]}")
            return bool(client.set("page", self.host) and client.get("page") == self.host.encode())

    def dynamodb(self, operation: str, secret: str = "", **request: Any) -> Any:
        key = self.access_key | ({"aws_secret_access_key": secret} if secret else {})
        url = f"https://{self.host}:8000"
        client = boto3.client("dynamodb", endpoint_url=url, verify=self.ca, **key)
        with contextlib.closing(client):
            return getattr(client, operation)(TableName="Orders", **request)

    def has_table(self) -> bool:
        # An earlier attempt may have created it.
        with contextlib.suppress(ClientError):
            self.dynamodb(
                "create_table",
                KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
                BillingMode="PAY_PER_REQUEST",
            )
        return bool(self.dynamodb("describe_table")["Table"]["TableStatus"] == "ACTIVE")
