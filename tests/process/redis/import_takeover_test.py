"""An import that takes over gets all the work of the running one, and no later write of it."""

import concurrent.futures
import contextlib
import pathlib
import select
import signal
import socket
import socketserver
import threading
from collections.abc import Callable
from typing import Any

from tests.harness import skips
from tests.harness.apps import url
from tests.harness.cluster import wait_until
from tests.harness.migration_case import EXPIRY_S
from tests.harness.replay_case import ReplayCase, port_of, run

WAIT_SECONDS = 60
KEYS = 5000
FILL = "for i = 1, ARGV[1] do redis.call('set', i, string.rep(ARGV[2], 100)) end"


def load(server: Any, result: int) -> None:
    code = f"#!lua name=app\nredis.register_function('f', function() return {result} end)"
    server.execute_command("FUNCTION", "LOAD", "REPLACE", code)


class Gate(socketserver.ThreadingTCPServer):
    """Forwards its connections to a port once it is open."""

    daemon_threads = True
    # Runs once, instead of forwarding an error reply. The connection then ends.
    at_error: Callable[[], None] | None = None

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.is_reached, self.is_open = port, threading.Event(), threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, client_address: Any) -> None:
        self.is_reached.set()
        self.is_open.wait(WAIT_SECONDS)
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as to:
            other = {request: to, to: request}
            while data := (ready := select.select([*other], [], [])[0][0]).recv(65536):
                if self.at_error and ready is to and b"\n-ERR" in data:
                    action, self.at_error = self.at_error, None
                    action()
                    return
                other[ready].sendall(data)


class TakeoverTest(ReplayCase):
    def test_a_database_that_the_follower_claims_at_the_last_moment_is_finished_too(self) -> None:
        server = self.source()
        server.set("first", 1)
        self.follow()
        gate = self.enterContext(Gate(port_of(server)))
        self.addCleanup(gate.shutdown)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            finished = pool.submit(self.replay, url(gate.server_address[1]), "--finish")
            # The new process has looked for markers, and has not taken over yet.
            self.assertTrue(gate.is_reached.wait(WAIT_SECONDS))
            run(self.connect(port_of(server), 1), f"SET session 1 EXAT {EXPIRY_S}")
            self.await_follower(lambda: self.db1.exists("session"), "database 1 is claimed")
            self.await_write(server, "later")
            gate.is_open.set()
        self.assert_says(finished.result(), 0, "the copy is complete")
        self.assert_copied(server)

    def test_the_rest_of_an_older_snapshot_does_not_remain(self) -> None:
        server = self.source()
        server.eval(FILL, 0, KEYS, "old")
        server.config_set("rdbcompression", "no")
        server.config_set("rdb-key-save-delay", 2000)
        follower = self.follow(until="copying a snapshot")
        self.await_follower(lambda: self.default.dbsize() > 10, "keys arrive")
        server.config_set("rdb-key-save-delay", 0)
        server.delete(*range(1, KEYS + 1))
        self.assert_says(self.replay(self.url, "--finish"), 0, "the copy is complete")
        follower.wait(WAIT_SECONDS)
        self.assert_copied(server)

    def lose_the_reply_to_a_refused_write(self, kills: bool) -> None:
        server = self.source()
        gate = self.enterContext(Gate(self.port))
        self.addCleanup(gate.shutdown)
        gate.is_open.set()
        self.port = gate.server_address[1]
        follower = self.follow()
        gate.at_error = follower.kill if kills else lambda: None
        # covey's values have at most 1 MB here.
        run(server, "SETRANGE large 2000000 x")
        wait_until(lambda: gate.at_error is None, WAIT_SECONDS, "the reply is lost")
        if not kills:
            self.await_write(server, "later")
        outcome = self.replay(self.url, "--finish")
        self.assert_says(outcome, 5, "key 'large' of database 0 differs", "the copy lacks")

    def test_a_write_is_named_if_a_kill_loses_its_refusal(self) -> None:
        self.lose_the_reply_to_a_refused_write(kills=True)

    def test_a_write_is_named_if_the_network_loses_its_refusal(self) -> None:
        self.lose_the_reply_to_a_refused_write(kills=False)

    def test_the_switch_compares_no_keys_if_all_replies_were_read(self) -> None:
        server = self.source()
        self.follow()
        self.await_write(server, "first")
        self.await_follower(lambda: b"unread" not in self.default.get("covey:import"), "a pause")
        outcome = self.replay(self.url, "--finish")
        self.assert_says(outcome, 0, "the copy is complete")
        self.assertNotIn("compar", outcome.err)

    def test_the_password_in_a_url_is_hidden_from_other_processes(self) -> None:
        self.source().config_set("requirepass", "hunter2")
        self.url = self.url.replace("://", "://default:hunter2@")
        shown = pathlib.Path(f"/proc/{self.follow().pid}/cmdline").read_text()
        self.assertIn("redis://127.0.0.1", shown)
        self.assertNotIn("hunter2", shown)

    def pause_follower(self) -> Any:
        server = self.source()
        follower = self.follow()
        self.await_write(server, "first")
        follower.send_signal(signal.SIGSTOP)
        return server

    def resume_follower(self) -> None:
        self.follower.send_signal(signal.SIGCONT)
        self.follower.wait(WAIT_SECONDS)
        self.assertIn("has taken over", self.said())

    def test_a_follower_that_was_paused_loads_no_old_library(self) -> None:
        server = self.pause_follower()
        for version in 1, 2:
            load(server, version)
        self.finish()
        self.resume_follower()
        self.assertEqual(self.default.execute_command("FCALL", "f", 0), 2)

    def test_a_follower_that_was_paused_claims_no_database(self) -> None:
        run(self.connect(port_of(self.pause_follower()), 1), "SET session 1")
        self.finish()
        self.db1.delete("session")
        self.resume_follower()
        self.assertEqual(self.db1.keys(), [])


if __name__ == "__main__":
    skips.main()
