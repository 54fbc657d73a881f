"""One coveyd process, and a port for it."""

import atexit
import os
import signal
import socket
import subprocess

from tests.harness.programs import COVEYD, START_SECONDS, STOP_SECONDS, run_program, wait_until

# Below the range from which the system gives ports to outgoing connections.
# A Redis port implies a cluster port this far above it, which must stay below the ephemeral range.
CLUSTER_PORT_OFFSET = 11_000
PORTS = range(12000, 21700)


class PortPool:
    """Ports that no other test takes while this process lives."""

    def __init__(self):
        self.candidates = iter(PORTS)

    def take(self):
        for port in self.candidates:
            # An abstract name: exclusive on this machine, gone with the process.
            claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
            try:
                claim.bind(f"\0covey-test-port-{port}")
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
            except OSError:
                claim.close()
                continue
            atexit.register(claim.close)
            return port
        raise AssertionError("no port is free")


PORT_POOL = PortPool()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Node:
    """One coveyd, which may be started more than once."""

    stop_seconds = STOP_SECONDS
    # The default of a machine with four cores. A smaller machine would not test what passes
    # between workers. Settings on the command line take precedence, and 0 is the node's default.
    workers = 2

    def __init__(self, name, port, home):
        self.name = name
        self.port = port
        self.address = f"127.0.0.1:{port}"
        self.data = home / name
        self.config = home / f"{name}.conf"
        self.log = home / f"{name}.log"
        self.knobs = {}
        # Besides that of the test.
        self.environment = {}
        self.process = None
        # Where the log of the last start begins.
        self.log_start = 0
        # Called with True before each start, and with False once the exit has been awaited.
        self.on_running = lambda is_running: None

    def command(self, **replaced):
        knobs = self.knobs | replaced
        return [COVEYD, f"--config-file={self.config}"] + [
            f"--{knob}={value}" for knob, value in knobs.items()
        ]

    def worker_variables(self) -> dict[str, str]:
        """Without groups, even the few connections of a test are on different workers."""
        if self.workers == 0 or "COVEYD_RUNTIME_WORKERS" in os.environ:
            return {}
        return {"COVEYD_RUNTIME_WORKERS": str(self.workers), "COVEYD_RUNTIME_CONNECTION_GROUP": "1"}

    def start(self, *flags):
        assert self.process is None, f"{self.name} runs already"
        self.on_running(True)
        with open(self.log, "ab") as log:
            self.log_start = log.tell()
            command = self.command()
            workers = self.worker_variables() if COVEYD in command else {}
            # The nodes go when the test is killed, too.
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *command, *flags],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=workers | dict(os.environ) | self.environment,
            )

    def file_digests(self) -> dict[str, int]:
        """Of the data directory, except LOCK, which names the last process that tried it."""
        return {x.name: hash(x.read_bytes()) for x in self.data.iterdir() if x.name != "LOCK"}

    def start_refused(self, **replaced):
        """Starts the node, which must end by itself, and returns how it did."""
        return run_program(self.command(**replaced), seconds=START_SECONDS)

    def signal(self, number):
        self.process.send_signal(number)

    def kill(self):
        self.signal(signal.SIGKILL)
        self.wait()

    def terminate(self):
        """Sends SIGTERM; fails unless the node exits in time with 0, which it returns."""
        self.ask_to_stop()
        return self.wait_for_clean_exit()

    def ask_to_stop(self):
        self.signal(signal.SIGTERM)
        self.thaw()

    def wait_for_clean_exit(self):
        code = self.wait()
        # No program can handle a signal that arrives while the system is still loading it.
        was_loading = code == -signal.SIGTERM and self.log.stat().st_size == self.log_start
        if code != 0 and not was_loading:
            raise AssertionError(f"{self.name} exited with {code} instead of 0")
        return code

    def wait(self):
        process, self.process = self.process, None
        try:
            return process.wait(self.stop_seconds)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise AssertionError(
                f"{self.name} does not stop within {self.stop_seconds} s"
            ) from None
        finally:
            self.on_running(False)

    def freeze(self):
        """Waits until all threads have stopped: on a busy machine, they outrun the signal."""
        process = self.process
        self.signal(signal.SIGSTOP)
        states = os.WSTOPPED | os.WEXITED | os.WNOHANG | os.WNOWAIT
        wait_until(
            lambda: process.poll() is not None or os.waitid(os.P_PID, process.pid, states),
            STOP_SECONDS,
            f"{self.name} is frozen",
        )

    def thaw(self):
        self.signal(signal.SIGCONT)

    def log_text(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def is_ready(self):
        """Since its last start. Cheaper to ask than the node itself."""
        with open(self.log, "rb") as log:
            log.seek(self.log_start)
            return b" is ready at " in log.read()

    def ended_by_itself(self):
        return self.process is not None and self.process.poll() is not None
