# SPDX-License-Identifier: Apache-2.0
"""NATS JetStream, in one stream. A register is the last message of its subject, a log all
messages of one, and an element of a set a message with a subject of its own."""

import base64
import json
import os
import re
import time
from typing import Any, NamedTuple

from attempt import BadOption, Client, Failed, Indeterminate, Message, error_name, is_idle
from versions import Conflict, Versions

TOO_LARGE, WRONG_LAST_SEQUENCE, NO_MESSAGE, NO_STREAM = 10054, 10071, 10037, 10059
IN_PROGRESS = 10158
# No leader or no peers, an offline stream or consumer, and too many requests.
UNAVAILABLE = (10004, 10005, 10008, 10009, 10023, 10118, 10119, IN_PROGRESS)
REPLICAS_MAX = 5


class Connection:
    """Request and reply, in NATS's text protocol."""

    def __init__(self, client: Client) -> None:
        self.deadline = client.deadline
        self.socket = client.dial(client.request, secure=False)
        self.input = self.socket.makefile("rb")
        if not (info := self.read_line()).endswith(b"\n"):
            raise ConnectionResetError
        said = json.loads(info[len("INFO"):])
        self.name = said.get("server_name")
        self.version = list(map(int, re.findall(r"\d+", said.get("version", ""))))
        if client.tls:
            self.socket = client.secure(self.socket, client.request)
            self.input = self.socket.makefile("rb")
        self.inbox = f"_INBOX.{os.urandom(8).hex()}"
        self.count = 0
        login = {word: str(client.options[key]) for key, word in
                 (("user", "user"), ("password", "pass"), ("token", "auth_token"))
                 if client.options[key]}
        hello = json.dumps({"verbose": False, "headers": True, "no_responders": True, **login})
        self.socket.sendall(f"CONNECT {hello}\r\nSUB {self.inbox}.* 1\r\nPING\r\n".encode())
        while not (line := self.read_line()).startswith(b"PONG"):
            if not line or line.startswith(b"-ERR"):
                raise Failed(line.decode(errors="replace")[4:].strip("' \r\n") or "reset")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def read_line(self) -> bytes:
        """A socket's timeout alone would begin again at each PING of the server."""
        if (left := self.deadline - time.monotonic()) <= 0:
            raise TimeoutError
        self.socket.settimeout(left)
        return self.input.readline()

    def ask(self, subject: str, text: str, headers: str = "") -> Message:
        """Returns the reply, or {} if nobody listens to the subject."""
        self.count += 1
        inbox = f"{self.inbox}.{self.count}"
        head = f"NATS/1.0\r\n{headers}\r\n\r\n" if headers else ""
        verb = f"HPUB {subject} {inbox} {len(head)}" if head else f"PUB {subject} {inbox}"
        self.socket.sendall(f"{verb} {len(head) + len(text)}\r\n{head}{text}\r\n".encode())
        while words := self.read_line().split():
            if words[0] == b"PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                message = self.input.read(int(words[-1]) + 2)[:-2]
                if len(message) != int(words[-1]):
                    break
                if words[1] != inbox.encode():  # a second reply to an earlier request
                    continue
                if words[0] == b"HMSG" and message.startswith(b"NATS/1.0 503"):
                    return {}
                return dict(json.loads(message[int(words[-2]) if words[0] == b"HMSG" else 0:]))
        raise ConnectionResetError

    def exchange(self, subject: str, text: str, headers: Message) -> "Delivery":
        """Returns the first message for a new inbox. A consumer's has its own subject."""
        self.count += 1
        inbox, sid = f"{self.inbox}.any.{self.count}", b"%d" % (self.count + 1)
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        head, body = f"NATS/1.0\r\n{lines}\r\n".encode() if headers else b"", text.encode()
        verb = f"HPUB {subject} {inbox} {len(head)}" if head else f"PUB {subject} {inbox}"
        self.socket.sendall(b"SUB %s %s\r\nUNSUB %s 1\r\n%s %d\r\n%s\r\n" % (
            inbox.encode(), sid, sid, verb.encode(), len(head + body), head + body))
        while words := self.read_line().split():
            if words[0] == b"PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] in (b"MSG", b"HMSG"):
                message = self.input.read(int(words[-1]) + 2)[:-2]
                if len(message) != int(words[-1]):
                    break
                if words[2] == sid:
                    cut = int(words[-2]) if words[0] == b"HMSG" else 0
                    has_reply = len(words) == (6 if words[0] == b"HMSG" else 5)
                    return Delivery(words[3].decode() if has_reply else "",
                                    message[:cut].decode(errors="replace"),
                                    message[cut:].decode(errors="backslashreplace"))
        raise ConnectionResetError


class Delivery(NamedTuple):
    reply_to: str
    head: str
    text: str

    def response(self) -> Message:
        """Returns it as systems/api/api.h describes a response."""
        first, *lines = self.head.split("\r\n")
        if status := re.fullmatch(r"NATS/1\.0 ([3-5]\d\d) ?(.*)", first):
            why = status[2] or "no responders"
            return {"status": int(status[1]), "body": why, "error": f"nats_{status[1]}: {why}"}
        if self.head or self.reply_to or not self.text.startswith("{"):
            headers = dict(line.split(": ", 1) for line in lines if ": " in line)
            return {"status": 200, "body": {"headers": headers, "data": self.text}}
        body = json.loads(self.text, parse_int=lambda text: int(text) if len(text) < 19 else text)
        if "error" not in body:
            return {"status": 200, "body": body}
        if code_of(body) in UNAVAILABLE:
            raise Indeterminate(error_of(body))
        return {"status": body["error"].get("code", 500), "body": body,
                "error": error_of(body)[:160]}


def code_of(reply: Message) -> Any:
    return reply.get("error", {}).get("err_code")


def error_of(reply: Message) -> str:
    description = reply.get("error", {}).get("description")
    return f"nats_{code_of(reply)}: {description}" if reply else "no_responders"


def is_overtaken(reply: Message, expected: int) -> bool:
    """The subject has a later message than the expected one. The same code with an earlier one
    comes from a deposed leader, whose successor also got the message, or from a leader that cannot
    read its store (processJetStreamMsg in nats-server's stream.go)."""
    if code_of(reply) != WRONG_LAST_SEQUENCE:
        return False
    last = re.search(r": ([0-9]+)$", reply["error"].get("description", ""))
    return last is not None and int(last[1]) > expected


class Protocol(Client):
    SHARES_PROCESS = True

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.stream = str(options["stream"])
        if not re.fullmatch(r"[\w-]+", self.stream, re.ASCII):
            raise BadOption("'stream' must be letters, digits, _ and -")
        self.replicas = min(greeting.get("servers", 1), REPLICAS_MAX)
        self.connections: dict[str, Connection] = {}
        self.server: Any = None
        self.publishing = False
        self.versions = Versions()

    def api(self, name: str, request: Message | None) -> Message:
        text = "" if request is None else json.dumps(request)
        return dict(self.server.ask(f"$JS.API.STREAM.{name}.{self.stream}", text))

    def publish(self, subject: str, text: object, after: int | None = None) -> int:
        """'after' is the sequence number that the subject's last message must have."""
        headers = "" if after is None else f"Nats-Expected-Last-Subject-Sequence: {after}"
        if after is None and self.idempotency_key():
            headers = f"Nats-Msg-Id: {self.idempotency_key()}"
        self.publishing = True
        self.server.deadline = time.monotonic() + self.left_for_write()
        self.sent.append(f"PUB {self.stream}.{subject} {text} {headers}".rstrip())
        reply = self.server.ask(f"{self.stream}.{subject}", str(text), headers)
        if "seq" in reply and code_of(reply) is None:
            if reply.get("duplicate"):
                self.facts["duplicate"] = True
            if reply["seq"]:  # 0: a duplicate of a message that is not stored yet
                self.facts["position"] = reply["seq"]
            elif self.capability == "log":
                raise Indeterminate("duplicate")
            return int(reply["seq"])
        if code_of(reply) == IN_PROGRESS:
            raise Failed("in_progress")
        if after is not None and is_overtaken(reply, after):
            self.publishing, self.server.deadline = False, self.deadline
            raise Conflict
        # The size is checked before the proposal (processClusteredInboundMsg).
        definite = code_of(reply) == TOO_LARGE or not reply
        raise (Failed if definite else Indeterminate)(error_of(reply))

    def get(self, **which: Any) -> tuple[int | str | None, int]:
        """Returns the value of a message and its sequence number."""
        reply = self.api("MSG.GET", which)
        if code_of(reply) == NO_MESSAGE:
            return None, 0
        if "message" not in reply:
            raise Failed(error_of(reply))
        message = reply["message"]
        return self.stored_value(base64.b64decode(message["data"])), message["seq"]

    def register(self, function: str, args: Message) -> Message:
        if function == "write":
            self.publish(args["key"], args["value"])
            return {}

        def read() -> tuple[int | str | None, int]:
            value, sequence = self.get(last_by_subj=f"{self.stream}.{args['key']}")
            self.versions.remember(args["key"], value, sequence)
            return value, sequence

        if function == "read":
            return {"value": read()[0]}
        return self.versions.compare_and_set(
            args, read, lambda sequence: self.publish(args["key"], args["value"], sequence))

    def set(self, function: str, args: Message) -> Message:
        """The leader lists the subjects. It may be deposed or behind, so it must know a message
        that was acknowledged just now."""
        if function == "add":
            self.publish(f"{args['key']}.{args['value']}", "")
            return {}
        now = self.server.ask(f"{self.stream}.now", "")
        if not now.get("seq"):  # an error has 0
            raise Failed(error_of(now))
        state = self.api("INFO", {"subjects_filter": f"{self.stream}.{args['key']}.*"}).get("state")
        if state is None or state["last_seq"] < now["seq"]:
            raise Failed("no_leader")
        return {"value": [int(subject.split(".")[2]) for subject, count
                          in state.get("subjects", {}).items() for _ in range(count)]}

    def log(self, function: str, args: Message) -> Message:
        if function == "send":
            return {"value": self.publish(f"log.{args['key']}", args["value"])}
        found, offset, half = [], max(args["offset"], 1), self.left() / 2
        while self.left() > half or "final-read" in args:  # others may return a prefix
            value, offset = self.get(seq=offset, next_by_subj=f"{self.stream}.log.{args['key']}")
            if value is None:
                break
            found.append([offset, value])
            offset += 1
        return {"value": found}

    def call(self, args: Message) -> Message:
        """Sends any request (systems/api/call.h). Nobody responds for a consumer or a stream
        that does not exist, so that is asked first."""
        subject = args["subject"]
        if re.search(r"\s", subject) or re.search(r"[\r\n]", "".join(args["headers"].values())):
            raise Failed("invalid_request", again=False)
        if ".CONSUMER.PAUSE." in subject and self.server.version < [2, 11]:
            return {"status": 501, "body": None, "error": "it needs NATS 2.11"}
        owner = subject.replace(".MSG.NEXT.", ".INFO.").replace(".DIRECT.GET.", ".STREAM.INFO.")
        if owner != subject:
            info = self.server.exchange(owner, "", {}).response()
            if "error" in info:
                return dict(info)
        self.publishing = args["mutation"]
        self.sent.append(f"PUB {subject} {args.get('body', '')}"[:2000])
        delivery = self.server.exchange(subject, args.get("body", ""), args["headers"])
        if args.get("ack") and delivery.reply_to:
            self.server.exchange(delivery.reply_to, args["ack"], {})
        return dict(delivery.response())

    def status(self, function: str, args: Message) -> Message:
        """The stream's leader responds, and says who it is."""
        stream = self.api("INFO", None)
        if (code_of(stream) == NO_STREAM and self.options["create"]
                and self.objects.may_create("stream")):
            stream = self.api("CREATE", {"name": self.stream, "subjects": [f"{self.stream}.>"],
                                         "storage": "file", "num_replicas": self.replicas})
        leader = stream.get("cluster", {"leader": self.server.name}).get("leader")
        if "state" not in stream or leader is None:
            raise Failed(error_of(stream) if "error" in stream or not stream else "no_leader")
        return {"role": "primary" if leader == self.server.name else "backup"}

    def attempt(self, function: str, args: Message) -> Message:
        node, self.publishing = self.request["node"], False
        self.server = self.connections.pop(node, None)
        if self.capability:  # the status has created it before the load
            self.objects.add("stream")
        try:
            if self.server and not is_idle(self.server.socket):
                self.server.close()
                self.server = None
            self.server = self.connections[node] = self.server or Connection(self)
            self.server.deadline = self.deadline
            if self.capability == "api":
                return self.call(args)
            return dict(getattr(self, self.capability or "status")(function, args))
        except (OSError, ValueError) as error:
            if node in self.connections:
                self.connections.pop(node).close()
            name = error_name(error) if isinstance(error, OSError) else "malformed_reply"
            raise (Indeterminate if self.publishing else Failed)(name) from error
