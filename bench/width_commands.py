"""The cases of bench/width.py that run the `covey` command, and through it the native client."""

import functools
import json
import os
import resource
import subprocess
from collections.abc import Iterator

import checkout  # noqa: F401
from tests.harness.programs import COVEY, NOT_HELD
from width_cases import BULK, Case, expand, parse_cases
from width_meter import REPLY_SECONDS, ErrorReply, Row, Server, measure, numbered
from width_text import encode, fill, pipeline

# Each has a name of 15 bytes and a value of 100.
BULK_KEYS, BULK_KEY_BYTES = 200_000, 115
# Starting the command takes far longer than the node's work, so it is repeated less often.
MAX_RUNS = 20


def client_micros() -> float:
    """The CPU time of all commands that have exited."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (usage.ru_utime + usage.ru_stime) * 1e6


def covey(node: Server, arguments: list[str], stdin: bytes = b"", output: str = "output") -> None:
    """Runs in the node's folder. Only the cases with `absent` in their words may find nothing."""
    command = [COVEY, f"--node=127.0.0.1:{node.native_port}", "--timeout-ms=60000", *arguments]
    with open(node.home / output, "wb") as file:
        done = subprocess.run(command, cwd=node.home, input=stdin, stdout=file,
                              stderr=subprocess.PIPE, timeout=REPLY_SECONDS, check=False)
    may_miss = any("absent" in x for x in arguments)
    if done.returncode and not (done.returncode == NOT_HELD and may_miss):
        message = done.stderr.decode(errors="replace").strip()
        raise ErrorReply(f"covey {arguments[0]} exited with {done.returncode}: {message}")


def transaction(kind: str, keys: list[str], n: int) -> bytes:
    if kind == "exists":
        conditions = [{"key": x, "exists": True} for x in keys]
        return json.dumps({"conditions": conditions, "steps": []}).encode()
    value = {"value": "v" * n} if kind == "put" else {}
    return json.dumps({"steps": [{"op": kind, "key": x} | value for x in keys]}).encode()


def run_commands(node: Server, text: str, n: int, operations: range) -> int:
    sent = 0
    for words in expand(text, n, operations):
        stdin = b"v" * n if "-" in words else b""
        if words[0] == "transact":
            words, stdin = ["transact", "-"], transaction(words[1], words[2:], n)
        covey(node, words, stdin)
        sent += len(words) + len(stdin)
    return sent


def run_on_redis_port(node: Server, text: str, n: int, operations: range) -> int:
    """One operation at a time, as with the command."""
    return sum(pipeline(node, encode(node, text, n, range(i, i + 1))) for i in operations)


def run_native(servers: list[Server], cases: list[Case]) -> Iterator[Row]:
    (node,) = servers
    fill(servers, cases)
    node.learn_idle_cost()
    # It is part of every peer, so background work in a single sample would lower all ratios.
    miss = functools.partial(run_commands, node, "get absent", 1)
    connecting = min(measure(node, miss, 0, MAX_RUNS).micros for _ in range(3))
    for first, case in numbered(cases):
        native, _, redis = case.text.partition(" = ")
        try:
            before = client_micros()
            ours = measure(node, functools.partial(run_commands, node, native, case.n), first,
                           MAX_RUNS)
            client = (client_micros() - before) / ours.operations
            theirs = measure(node, functools.partial(run_on_redis_port, node, redis, case.n), first,
                             ours.operations)
            peer = theirs.micros + connecting * len(native.split(";"))
            yield Row(case, ours.micros, peer, f"{ours}  client {client:,.0f} µs")
        except ErrorReply as error:
            yield Row.failed(case, error)


def bulk_job(node: Server, case: Case, peer_micros: float) -> Row:
    arguments = case.text.removesuffix(", per key").split()

    def job(_: range) -> int:
        covey(node, arguments, output="all.jsonl" if arguments == ["export"] else "output")
        return 1

    before = client_micros()
    in_node = measure(node, job, 0, 1).micros
    client = client_micros() - before
    total = in_node + client
    notes = f"{BULK_KEYS * BULK_KEY_BYTES / total:.1f} MB per CPU second, "
    notes += f"{client / total:.0%} in the client"
    return Row(case, total / BULK_KEYS, peer_micros / BULK_KEYS, notes)


def run_bulk(servers: list[Server], cases: list[Case]) -> Iterator[Row]:
    node, redis = servers
    for server in servers:
        for at in range(0, BULK_KEYS, 1000):
            lines = (f"SET key{j:012} {os.urandom(50).hex()}\r\n" for j in range(at, at + 1000))
            pipeline(server, "".join(lines).encode())
    node.learn_idle_cost()
    save = measure(redis, lambda _: pipeline(redis, b"SAVE\r\n"), 0, 1)
    load = measure(redis, lambda _: pipeline(redis, b"DEBUG RELOAD NOSAVE\r\n"), 0, 1)
    for case in parse_cases("bulk", BULK):
        if not case.text.startswith(("import", "restore")):
            # These run even if they were not chosen, because the others read their files.
            row = bulk_job(node, case, save.micros)
            if case in cases:
                yield row
        elif case in cases:
            pipeline(node, b"FLUSHDB\r\n")
            node.settle()
            yield bulk_job(node, case, load.micros)
