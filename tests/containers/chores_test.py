"""Executes docs/how-to/chores.md on machines in network namespaces, while applications run.

The cluster begins with the last release. After each chore, every node restarts, and the
description must still match.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import textwrap
import threading
import unittest
from collections.abc import Callable

import redis
from botocore.exceptions import BotoCoreError, ClientError
from machines import ORDER, Applications, Site, eventually
from network import Network, isolate
from pymemcache import MemcacheError  # type: ignore[import]
from support import SOURCE, run, skips, wait_until
from tests.harness import releases
from tests.harness.loopback import DUMMY_SETTINGS
from tests.harness.programs import BIN

PAGE = (SOURCE / "docs/how-to/chores.md").read_text()
FAILED_LOGIN = re.compile(
    "WRONGPASS|NOAUTH|invalid username|authenticat|Signature|UnrecognizedClient|CERTIFICATE_VERIFY"
    "|ALERT_(UNKNOWN_CA|BAD_CERT)|too many",
    re.IGNORECASE,
)
SLOW_SCRIPT = "local x = 0 for i = 1, 5000000 do x = x + i end return x"


def steps_of(title: str) -> list[str]:
    section = PAGE.split(f"\n## {title}\n")[1].split("\n## ")[0]
    blocks = re.findall(r"^ *```sh\n(.*?)^ *```$", section, re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(x) for x in blocks]


class Machines(Site):
    """Nodes that can restart, move and change their release."""

    def __init__(self, network: Network, home: pathlib.Path) -> None:
        super().__init__(network, home)
        self.network = network
        self.command = self.readme_command("coveyd")
        self.addresses = dict(zip(("n1", "n2", "n3"), self.hosts))
        self.programs = BIN

    def shell(self, script: str) -> str:
        environment = {"PATH": f"{BIN}:/usr/bin:/bin", "COVEY_TLS_DIR": "certs"}
        return run("sh", "-ec", script, cwd=self.home, env=environment)

    def new_address(self, name: str) -> str:
        address, namespace = self.network.attach()
        self.namespaces[address] = namespace
        self.addresses[name] = address
        return address

    def detach_all(self) -> None:
        for address in self.namespaces:
            self.network.detach(address)

    def copy_files(self, name: str) -> None:
        folder = self.home / name / "certs"
        folder.mkdir(parents=True, exist_ok=True)
        for file in "ca.crt", "nodes", f"{name}.key", f"{name}.crt":
            shutil.copy(self.home / "certs" / file, folder / "new")
            (folder / "new").rename(folder / file)

    def log(self, name: str) -> str:
        return (self.home / name / "log").read_text(errors="replace")

    def copy_to_running_nodes(self) -> None:
        for name in self.addresses:
            before = len(self.log(name))
            self.copy_files(name)
            wait_until(lambda: "loaded new TLS files" in self.log(name)[before:], "the reload")

    def boot(self, name: str) -> None:
        machine = self.home / name
        command = "nsenter", f"--net={self.namespaces[self.addresses[name]]}", *self.command
        with open(machine / "log", "wb") as log:
            self.nodes[machine] = subprocess.Popen(
                command,
                cwd=machine,
                env={"PATH": f"{self.programs}:/usr/bin:/bin"},
                stdout=log,
                stderr=log,
            )

    def wait_for_start(self, name: str) -> None:
        wait_until(lambda: "is ready at" in self.log(name), f"{name} is ready")

    def stop(self, name: str) -> None:
        self.covey("may-stop", name, "--wait-s=300")
        node = self.nodes.pop(self.home / name)
        node.terminate()
        assert node.wait(120) == 0, self.log(name)

    def restart_all(self) -> None:
        for name in self.addresses:
            self.stop(name)
            self.boot(name)
            self.wait_for_start(name)
        self.wait_for_replicas()


class Traffic:
    """Each request logs in on a new connection. A node that is stopping may fail it otherwise."""

    def __init__(self, site: Machines) -> None:
        self.site = site
        self.failed_logins: list[str] = []
        self.successes = {"redis": 0, "memcached": 0, "dynamodb": 0}
        self.lock = threading.Lock()
        self.stopped = threading.Event()
        self.deploy()
        self.thread = threading.Thread(target=self.work)
        self.thread.start()

    def deploy(self) -> None:
        """Gives the applications the present secrets, CA and addresses."""
        with self.lock:
            ca = shutil.copy(self.site.home / "certs/ca.crt", self.site.home / "deployed-ca.crt")
            hosts = self.site.addresses.values()
            self.apps = [Applications(self.site, x, self.site.home) for x in hosts]
            for app in self.apps:
                app.ca = str(ca)

    def attempt(self, port: str, request: Callable[[], object]) -> None:
        try:
            self.successes[port] += bool(request())
        except (redis.RedisError, MemcacheError, BotoCoreError, ClientError, OSError) as error:
            if FAILED_LOGIN.search(repr(error)):
                self.failed_logins.append(f"{port}: {error!r}")

    def work(self) -> None:
        turn = 0
        while not self.stopped.wait(0.2):
            turn += 1
            with self.lock:
                app = self.apps[turn % len(self.apps)]
                self.attempt("redis", lambda: app.redis("INCR", "counter"))
                self.attempt("memcached", app.caches_a_page)
                self.attempt("dynamodb", lambda: app.dynamodb("put_item", Item=ORDER))

    def wait_for_progress(self) -> None:
        goal = {port: count + len(self.apps) for port, count in self.successes.items()}
        wait_until(lambda: all(self.successes[x] >= goal[x] for x in goal), "each port serves")

    def stop(self) -> None:
        self.stopped.set()
        self.thread.join()


class ChoresTest(unittest.TestCase):
    def setUp(self) -> None:
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="covey-chores-")))
        self.old_programs = home / "release"
        try:
            releases.install(releases.RELEASES[-1], self.old_programs)
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        network = Network(home)
        self.site = site = Machines(network, home / "site")
        self.addCleanup(site.detach_all)
        self.addCleanup(site.destroy)
        site.programs = self.old_programs
        site.run(self.old_programs / "covey", *site.readme_command("covey certs")[1:])
        for name in site.addresses:
            site.copy_files(name)
            site.boot(name)
        shutil.copy(SOURCE / "configs/cluster.conf", site.home)
        site.shell("covey apply cluster.conf")
        eventually(self.app().has_table)
        eventually(lambda: self.app().redis("SET", "job", "queued"))
        self.traffic = Traffic(site)
        self.addCleanup(self.traffic.stop)

    def app(self) -> Applications:
        return Applications(self.site, self.site.addresses["n1"], self.site.home)

    def upgrade(self, status: str, finish: str) -> None:
        for programs in BIN, self.old_programs, BIN:
            self.site.programs = programs
            self.site.restart_all()
            self.site.shell(status)
            self.traffic.wait_for_progress()
        self.assertIn("the cluster version is now", self.site.shell(finish))

    def change_setting(self, step: str) -> None:
        self.assertRegex(self.site.shell(step), r"operation-cpu-ms +live +cluster +all +10000")

    def find_load(self, step: str) -> None:
        digest = self.app().redis("SCRIPT", "LOAD", SLOW_SCRIPT)
        digest = digest.decode() if isinstance(digest, bytes) else digest

        def is_found() -> bool:
            self.app().redis("EVAL", SLOW_SCRIPT, "1", "hot-key")
            for _ in range(5):
                self.app().redis("GET", "hot-key")
            report = self.site.shell(step)
            return digest[:12] in report and "hot-key" in report

        eventually(is_found)

    def rotate_secrets(self, begin: str, finish: str) -> None:
        old = self.app()
        self.site.shell(begin)
        self.traffic.wait_for_progress()
        self.traffic.deploy()
        self.site.shell(finish)
        with self.assertRaisesRegex(redis.RedisError, FAILED_LOGIN):
            old.redis("PING")
        with self.assertRaisesRegex(MemcacheError, FAILED_LOGIN):
            old.caches_a_page()
        with self.assertRaisesRegex(ClientError, FAILED_LOGIN):
            old.dynamodb("get_item", Key=ORDER)

    def revoke_certificate(self, renew: str, revoke: str) -> None:
        shutil.copytree(self.site.home / "certs", self.site.home / "leaked")
        self.site.shell(renew)
        self.site.shell("covey --certs leaked status")
        self.site.shell(revoke)
        self.assertIn("revoked", self.site.shell("! covey --certs leaked status 2>&1"))

    def renew_files(self, *steps: str) -> None:
        for step in steps:
            self.site.shell(step)
            self.traffic.deploy()
            self.site.copy_to_running_nodes()
            self.traffic.wait_for_progress()

    def start_machine(self, name: str, step: str) -> None:
        self.site.shell(re.sub(r"10\.0\.0\.\d", self.site.new_address(name), step))
        self.site.copy_files(name)
        self.site.boot(name)
        self.site.wait_for_start(name)
        self.traffic.deploy()

    def move_machine(self, step: str) -> None:
        self.site.stop("n2")
        self.start_machine("n2", step)

    def replace_machine(self, step: str) -> None:
        node = self.site.nodes.pop(self.site.home / "n3")
        node.kill()
        node.wait()
        shutil.rmtree(self.site.home / "n3")
        self.start_machine("n3", step)

    def test_every_chore_keeps_the_applications_and_the_description_valid(self) -> None:
        chores: dict[str, Callable[..., object]] = {
            "Upgrade": self.upgrade,
            "Change a setting": self.change_setting,
            "Find a slow script or a hot key": self.find_load,
            "Rotate a password or an access key": self.rotate_secrets,
            "Replace and revoke a client certificate": self.revoke_certificate,
            "Renew the certificates": self.renew_files,
            "Replace the CA": self.renew_files,
            "Move a node to another address": self.move_machine,
            "Replace a dead machine": self.replace_machine,
            "Add a machine": lambda step: self.start_machine("n4", step),
        }
        self.assertEqual(re.findall("^## (.*)", PAGE, re.MULTILINE), [*chores, "Check for drift"])
        [check] = steps_of("Check for drift")
        try:
            for title, chore in chores.items():
                print(title, flush=True)
                steps = steps_of(title)
                self.assertLessEqual(len(re.findall("^covey ", "".join(steps), re.MULTILINE)), 3)
                chore(*steps)
                self.site.restart_all()
                self.assertEqual(self.site.shell("covey apply cluster.conf"), "no changes\n")
                self.site.shell(check)
                self.traffic.wait_for_progress()
                self.assertEqual(self.traffic.failed_logins, [])
                self.assertEqual(eventually(lambda: self.app().redis("GET", "job")), b"queued")
        except Exception:
            print(*(x[-4000:] for x in self.site.logs()), sep="\n---\n")
            raise


if __name__ == "__main__":
    isolate()
    for variable in [x for x in os.environ if x.startswith("AWS_")]:
        del os.environ[variable]
    os.environ.update(DUMMY_SETTINGS)
    skips.main()
