# SPDX-License-Identifier: Apache-2.0
"""A client of NATS JetStream: a register is the last message of its subject, an element
of a set a message with a subject of its own.

Each attempt has a connection of its own, on which nothing is sent twice.
"""

import base64
import json
import os
import socket
import sys
from typing import Any

# Refused before the cluster was asked (processJetStreamMsg in nats-server's stream.go,
# processClusteredInboundMsg in its jetstream_cluster.go).
REFUSED = {10070, 10060, 10054}
MOVED_ON = 10071  # the last message of the subject is another one
NOTHING = 10037  # no message was found


class Connection:
    def __init__(self, question: dict[str, Any]) -> None:
        self.socket = socket.create_connection((question["host"], question["port"]), question["timeout_ms"] / 1000)
        self.inbox = f"_INBOX.{os.getpid()}.{question['id']}.{os.urandom(4).hex()}"
        self.input = self.socket.makefile("rb")

    def greet(self) -> None:
        self.input.readline()  # INFO
        self.socket.sendall(
            b'CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\n' + f"SUB {self.inbox} 1\r\n".encode()
        )

    def ask(self, subject: str, text: str, headers: str = "") -> dict[str, Any]:
        """The answer; {} when nobody listens to the subject."""
        if headers:
            head = f"NATS/1.0\r\n{headers}\r\n\r\n"
            line = f"HPUB {subject} {self.inbox} {len(head)} {len(head) + len(text)}\r\n{head}{text}\r\n"
        else:
            line = f"PUB {subject} {self.inbox} {len(text)}\r\n{text}\r\n"
        self.socket.sendall(line.encode())
        while True:
            words = self.input.readline().split()
            if not words:
                raise ConnectionError
            if words[0] == b"PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                message = self.input.read(int(words[-1]) + 2)[:-2]
                if len(message) != int(words[-1]):
                    raise ConnectionError
                if words[0] == b"HMSG":
                    if message.startswith(b"NATS/1.0 503"):
                        return {}
                    message = message[int(words[-2]) :]
                answer: dict[str, Any] = json.loads(message)
                return answer


def error_of(answer: dict[str, Any]) -> str:
    error = answer.get("error", {})
    return f"nats_{error.get('err_code')}: {error.get('description')}" if answer else "no_responders"


def outcome_of_write(answer: dict[str, Any]) -> dict[str, Any]:
    code = answer.get("error", {}).get("err_code")
    if "seq" in answer and code is None:
        return {"outcome": "ok", "result": {"code": "ok"}, "position": answer["seq"]}
    return {"outcome": "fail" if code in REFUSED or not answer else "unknown", "error": error_of(answer)}


def last(connection: Connection, subject: str) -> tuple[int | None, int]:
    """The value, and its place in the stream."""
    answer = connection.ask("$JS.API.STREAM.MSG.GET.r", json.dumps({"last_by_subj": subject}))
    code = answer.get("error", {}).get("err_code")
    if code == NOTHING:
        return None, 0
    if "message" not in answer:
        raise LookupError(error_of(answer))
    message = answer["message"]
    return int(base64.b64decode(message["data"])), message["seq"]


def register(connection: Connection, function: str, args: dict[str, Any]) -> dict[str, Any]:
    subject = f"r.{args['key']}"
    if function == "write":
        return outcome_of_write(connection.ask(subject, str(args["value"])))
    try:
        value, seq = last(connection, subject)
    except (LookupError, OSError) as error:  # nothing was written yet
        return {"outcome": "fail", "error": f"no_read_{error if error.args else type(error).__name__}"}
    if function == "read":
        return {"outcome": "ok", "result": {"value": value}}
    if value != args["expected"]:
        return {"outcome": "ok", "result": {"code": "value_mismatch", "value": value}}
    answer = connection.ask(subject, str(args["value"]), f"Nats-Expected-Last-Subject-Sequence: {seq}")
    if answer.get("error", {}).get("err_code") == MOVED_ON:
        return {"outcome": "ok", "result": {"code": "value_mismatch"}}
    return outcome_of_write(answer)


def read_set(connection: Connection, key: int) -> dict[str, Any]:
    """The leader lists the subjects.  It may be one of the past, or behind: so it must know a
    message that was acknowledged just now."""
    now = connection.ask("r.now", "")
    if "seq" not in now:
        return {"outcome": "fail", "error": error_of(now)}
    state = connection.ask("$JS.API.STREAM.INFO.r", json.dumps({"subjects_filter": f"r.{key}.*"})).get("state")
    if state is None or state["last_seq"] < now["seq"]:
        return {"outcome": "fail", "error": "no_leader"}
    found = [int(subject.split(".")[2]) for subject, count in state.get("subjects", {}).items() for _ in range(count)]
    return {"outcome": "ok", "result": {"value": found}}


def serve(connection: Connection, function: str, args: dict[str, Any]) -> dict[str, Any]:
    if CAPABILITY == "register":
        return register(connection, function, args)
    if function == "add":
        return outcome_of_write(connection.ask(f"r.{args['key']}.{args['value']}", ""))
    return read_set(connection, args["key"])


def status(connection: Connection, node: str) -> dict[str, Any]:
    """The stream's leader answers, and says who it is."""
    stream = connection.ask("$JS.API.STREAM.INFO.r", "")
    leader = stream.get("cluster", {"leader": node}).get("leader")  # one node alone is no cluster
    if "state" not in stream or leader is None:
        return {"outcome": "fail", "error": "no_leader"}
    return {"outcome": "ok", "result": {"role": "primary" if leader == node else "backup"}}


def attempt(question: dict[str, Any]) -> dict[str, Any]:
    try:
        connection = Connection(question)
    except OSError as error:
        return {"outcome": "fail", "error": type(error).__name__}
    try:
        with connection.socket:
            connection.greet()
            if question["function"] == "status":
                return status(connection, question["node"])
            return serve(connection, question["function"], question["args"])
    except (OSError, ValueError) as error:
        return {"outcome": "unknown", "error": type(error).__name__}


CAPABILITY = json.loads(sys.stdin.readline())["capability"]
print(json.dumps({"protocol": 1}), flush=True)
for asked in map(json.loads, sys.stdin):
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
