#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""nats-restarts.py CASE [SERVER]: exits with 1 if a kill changes what JetStream answers.

  limit      one server: a message that a limit has removed returns
  filter     one server: a consumer whose filter was removed counts no new message
  purge      three servers: a purge that keeps one message is executed again
  ack-floor  three servers: a consumer forgets where a purge has moved it

It needs no Ordeal, and uses ports 24222 and 26222 of 127.0.0.1 to 127.0.0.3.
"""
import contextlib
import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

case, program = [*sys.argv[1:], "nats-server"][:2] if sys.argv[1:] else sys.exit(__doc__)
HOSTS = [f"127.0.0.{n}" for n in range(1, 2 if case in ("limit", "filter") else 4)]
STREAM = {"name": "s", "subjects": ["s.*"], "num_replicas": len(HOSTS)}


def ask_once(subject: str, text: str) -> Any:
    with socket.create_connection((HOSTS[0], 24222), 2) as link, link.makefile("rb") as lines:
        link.sendall(f"CONNECT {{}}\r\nSUB in 1\r\nPUB {subject} in {len(text)}\r\n{text}\r\n"
                     .encode())
        while not (lines.readline() or b"MSG").startswith(b"MSG"):
            pass
        return json.loads(lines.readline())


def ask(subject: str, body: Any = None) -> Any:
    """Waits until the cluster has a leader for the subject."""
    for _ in range(60):
        with contextlib.suppress(OSError, ValueError):
            response = ask_once(subject, "" if body is None else json.dumps(body))
            if "error" not in response:
                return response
        time.sleep(0.5)
    sys.exit(f"no response to {subject}")


@contextlib.contextmanager
def servers(directory: str) -> Iterator[None]:
    routes = ",".join(f"nats://{host}:26222" for host in HOSTS)
    running = [subprocess.Popen(
        [program, "-js", "-sd", f"{directory}/{host}", "-a", host, "-p", "24222", "-n", f"n{n}",
         *(["--cluster_name", "c", "--cluster", f"nats://{host}:26222", "--routes", routes]
           if HOSTS[1:] else [])], stderr=subprocess.DEVNULL) for n, host in enumerate(HOSTS)]
    try:
        yield
    finally:
        for server in running:
            server.kill()
            server.wait()


def change() -> None:
    ask("$JS.API.STREAM.CREATE.s", STREAM | {"max_msgs": 1 if case == "limit" else -1})
    for more in {"ack-floor": [{}], "filter": [{"filter_subject": "s.*"}, {}]}.get(case, []):
        ask("$JS.API.CONSUMER.DURABLE.CREATE.s.c",
            {"stream_name": "s", "config": {"durable_name": "c", "ack_policy": "explicit"} | more})
    ask("s.a", 1)
    ask("s.a", 2)
    if case == "limit":
        ask("$JS.API.STREAM.UPDATE.s", STREAM | {"max_msgs": 5})
    elif case != "filter":
        ask("$JS.API.STREAM.PURGE.s", {"keep": 1} if case == "purge" else {})
        ask("s.b", 3)


def observe() -> Any:
    ask("$JS.API.STREAM.INFO.s")
    time.sleep(3)
    if case in ("ack-floor", "filter"):
        return ask("$JS.API.CONSUMER.INFO.s.c")["num_pending" if case == "filter" else "ack_floor"]
    state = ask("$JS.API.STREAM.INFO.s")["state"]
    return {name: state[name] for name in ("messages", "first_seq", "last_seq")}


with tempfile.TemporaryDirectory() as data:
    with servers(data):
        change()
        before = observe()
    with servers(data):
        after = observe()
print(f"before the kill: {before}\nafter it:        {after}")
sys.exit(before != after)
