"""The manual's commands print what it shows, and its configuration examples load.

In a `console` block, "$ " starts a command and the following lines are its stdout and stderr.
"..." matches any text, and differences in white space are ignored. A command must succeed
unless the next command is `echo $?`.
"""

import os
import re
import shutil
import subprocess
import tempfile
import textwrap
from pathlib import Path

from tests.harness import skips
from tests.harness.apps import node_home, require_node_packages
from tests.harness.cluster import Certificates, ProcessTest
from tests.harness.loopback import DUMMY_SETTINGS
from tests.harness.node import PORT_POOL
from tests.harness.programs import BIN, COVEY, COVEYD, ROOT, UNAVAILABLE, run_program

DOCUMENTED_PORTS = "7101", "7102", "7103", "7201", "7202", "7203", "8000", "8001", "8002"
MAKE_PORTS = "7111", "7112", "7113", "7379", "7380", "7381", "11311", "11312", "11313"
MAKE_CLUSTER_PORTS = "18379", "18380", "18381"
# Far above the usual 20 s of the tutorial, so that a slow machine does not fail the test.
SESSION_SECONDS = 300
# It needs packages from npm, so it has a test of its own.
REGIONS_PAGE = ROOT / "docs/tutorial/three-data-centres.md"

# The programs are already built, and redis-cli should format replies as on a terminal.
PRELUDE = r"""
make() { command make --assume-old=build "$@"; }
redis-cli() { command redis-cli --no-raw "$@"; }
end_of_command() { local code=$?; printf '\0%s\0' $code; return $code; }
"""


def code_blocks(text, language):
    blocks = re.findall(rf"^ *```{language}\n(.*?)^ *```$", text, re.M | re.S)
    return [textwrap.dedent(block) for block in blocks]


def console_steps(text):
    """Returns each command with the output shown for it."""
    steps = re.split(r"^\$ ", "".join(code_blocks(text, "console")), flags=re.M)[1:]
    return [step.split("\n", 1) for step in steps]


def output_matches(shown, actual):
    parts = [re.escape(" ".join(part.split())) for part in shown.split("...")]
    return re.fullmatch(".*".join(parts), " ".join(actual.split())) is not None


def is_description(text):
    marks = r"^\[access\]|^\[users\.|covey apply"
    return "[node]" not in text and re.search(marks, text, re.M) is not None


class Checkout:
    """A temporary copy of what `make run`, `make cluster` and `make redis` need, on free ports."""

    def __init__(self):
        self.home = Path(tempfile.mkdtemp(prefix="covey-manual-"))
        ports = DOCUMENTED_PORTS + MAKE_PORTS + MAKE_CLUSTER_PORTS
        self.ports = {port: str(PORT_POOL.take()) for port in ports}
        self.environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("COVEY_", "MAKE", "AWS_")) and "_proxy" not in name.lower()
        } | {"COVEY_NODES": self.with_free_ports("127.0.0.1:7101")}
        # A busy machine must not cause a cache miss.
        self.environment |= DUMMY_SETTINGS | {"COVEYD_MEMCACHED_CACHE_TIMEOUT_MS": "10000"}
        examples = "examples/*.py", "examples/*.js"
        for pattern in "Makefile", "scripts/cluster.sh", "configs/*/n?.conf", *examples:
            for source in ROOT.glob(pattern):
                copy = self.home / source.relative_to(ROOT)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_text(self.with_free_ports(source.read_text()))
                shutil.copymode(source, copy)
        (self.home / "build").mkdir()
        (self.home / "build/release").symlink_to(BIN)

    def with_free_ports(self, text):
        return re.sub(r"\d+", lambda number: self.ports.get(number[0], number[0]), text)

    def run(self, commands):
        """Runs the commands in one shell, and returns the output and exit code of each."""
        script = PRELUDE + "".join(f"{command}\nend_of_command\n" for command in commands)
        try:
            output = subprocess.run(
                ["bash", "-c", script],
                cwd=self.home,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=SESSION_SECONDS,
                check=False,
            ).stdout
        except subprocess.TimeoutExpired as timeout:
            raise AssertionError(self.describe_timeout(commands, timeout.output or b"")) from None
        fields = output.decode().split("\0")
        return list(zip(fields[::2], map(int, fields[1::2])))

    def describe_timeout(self, commands, output):
        fields = output.decode().split("\0")
        lines = [f"the commands did not end within {SESSION_SECONDS} s"]
        for command, printed, code in zip(commands, fields[::2], [*fields[1::2], "none"]):
            if code != "0":
                lines.append(f"$ {command}\n{printed}exit code: {code}")
        for log in sorted(self.home.glob("data/**/run/*.log")):
            lines += [f"--- {log.relative_to(self.home)}", *log.read_text().splitlines()[-12:]]
        return "\n".join(lines)

    def close(self):
        self.run([f"scripts/cluster.sh stop {x}" for x in ("", "redis", "run")])
        shutil.rmtree(self.home)


class CommandsTest(ProcessTest):
    def follow(self, pages, node_modules=None):
        checkout = Checkout()
        self.addCleanup(checkout.close)
        if node_modules:
            (checkout.home / "data").mkdir()
            (checkout.home / "data/node_modules").symlink_to(node_modules)
        steps = console_steps(checkout.with_free_ports("".join(x.read_text() for x in pages)))
        self.assertTrue(steps, "the pages have no commands")
        commands = [command for command, _ in steps]
        results = zip(steps, checkout.run(commands), [*commands[1:], ""], strict=True)
        for (command, shown), (actual, code), following in results:
            with self.subTest(command):
                self.assertTrue(output_matches(shown, actual), f"shown:\n{shown}actual:\n{actual}")
                if following != "echo $?":
                    self.assertEqual(code, 0, actual)

    def test_the_readme_example_prints_what_it_shows(self):
        self.follow([ROOT / "README.md"])

    def test_the_tutorial_prints_what_it_shows(self):
        index = ROOT / "docs/tutorial/README.md"
        pages = [index.parent / x for x in re.findall(r"\(([\w-]+\.md)\)", index.read_text())]
        self.assertCountEqual([index, *pages], index.parent.glob("*.md"))
        self.follow([x for x in pages if x != REGIONS_PAGE])

    def test_the_page_on_three_data_centres_prints_what_it_shows(self):
        require_node_packages()
        self.follow([REGIONS_PAGE], node_home() / "node_modules")

    def test_the_guide_to_a_second_application_prints_what_it_shows(self):
        self.follow([ROOT / "docs/how-to/sharing.md"])

    def test_different_output_is_noticed(self):
        self.assertTrue(output_matches("n1  up ...\nn2 up\n", "n1 up 3 s\nn2 up"))
        for shown, actual in ("", "error"), ("1", "11"), ("n1 ... up", "n1 3 s down"):
            self.assertFalse(output_matches(shown, actual), shown)


class ConfigurationsTest(ProcessTest):
    def check_description(self, file):
        """covey apply looks for the cluster only if the file is valid."""
        no_node = f"--node=127.0.0.1:{PORT_POOL.take()}", "--timeout-ms=100"
        outcome = run_program([COVEY, *no_node, "apply", file, "--dry-run", "--wait-s=0"])
        self.assertEqual(outcome.code, UNAVAILABLE, outcome.err)

    def check_all_load(self, examples):
        self.assertTrue(examples, "no examples were found")
        # This directory stands in for /etc/covey.
        etc = Certificates(only_good=True)
        self.addCleanup(etc.close)
        for suffix in "crt", "key":
            shutil.copy(etc.path(f"n1.{suffix}"), etc.path(f"node.{suffix}"))
        shutil.copy(ROOT / "configs/scaling/local.sh", etc.path("scale.sh"))
        file = etc.home / "covey.conf"
        for source, text in examples:
            with self.subTest(str(source.relative_to(ROOT)), text=text[:80]):
                file.write_text(text.replace("/etc/covey", str(etc.home)))
                if is_description(text):
                    self.check_description(file)
                    continue
                command = [COVEYD, f"--config-file={file}", "--dump-config"]
                if "[node]" not in text:  # a fragment, which lacks the required settings
                    command += ["--node.name=n1", f"--node.data-directory={etc.path('data')}"]
                self.assertIn(b"[node]", self.done(run_program(command)))

    def test_every_shipped_configuration_loads(self):
        self.check_all_load([(x, x.read_text()) for x in ROOT.glob("configs/**/*.conf")])

    def test_every_configuration_in_the_manual_loads(self):
        pages = [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]
        self.check_all_load([(x, ini) for x in pages for ini in code_blocks(x.read_text(), "ini")])


if __name__ == "__main__":
    skips.main()
