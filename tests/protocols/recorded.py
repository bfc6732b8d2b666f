#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The engine sends the requests of recorded.jsonl.xz, and gives its answers. Only the order of
headers and the ids that a client draws may differ.

recorded.py record COMMAND... writes that file with another client, from the servers of
tests/styles and tests/applications. They need port 8080, so run it under 'unshare -rn'. The file is
from the client of Ordeal 0.3: python3 systems/protocols/client.py http.
"""
import io
import json
import lzma
import os
import random
import re
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from hashlib import blake2s
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "lib"))
import host  # noqa: E402
from declared import COMMAND, Engine, Server  # noqa: E402

FILE = TESTS / "protocols/recorded.jsonl.xz"
ATTEMPTS = 130  # more than the uses of a session in tests/styles
ID = re.compile(r"[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}")
PASSWORD = "open sesame+1"
os.environ |= {"PASSWORD": PASSWORD, "STYLES_PASSWORD": PASSWORD, "STYLES_KEY": PASSWORD[::-1]}


def normalize(text: str, question: Any, port: int) -> str:
    """Keeps the operation's id, also as a UUID."""
    operation = question.get("operation", "")
    known = (operation[:8], blake2s(operation.encode()).hexdigest()[:8])
    return ID.sub(lambda found: found[0] if found[0][:8] in known else "ID",
                  text.replace(f"127.0.0.1:{port}", "NODE"))


class Conversation:
    """A client, and a server whose responses come from respond()."""

    def __init__(self, case: Any, session: str, command: list[str]) -> None:
        self.server, self.requests = Server(self.serve), []
        self.responses: list[str] = []
        self.origin = f"//127.0.0.1:{self.server.node['port']}"
        self.engine = Engine(case["greeting"] | {"session": session, "nodes": [self.server.node]},
                             case["options"], command)

    def respond(self, request: bytes) -> str:
        return (self.responses.pop(0) if self.responses else "").replace("//NODE", self.origin)

    def serve(self, request: bytes, link: socket.socket) -> bool:
        head, _, body = request.decode("latin-1").partition("\r\n\r\n")
        first, *headers = head.split("\r\n")
        self.requests.append("\n".join([first, *sorted(headers), "", body]))
        link.sendall((response := self.respond(request)).encode("latin-1"))
        return bool(response)

    def ask(self, question: Any) -> Any:
        self.requests = []
        answer = self.engine.respond(question | self.server.node)
        answer["secrets"] = sorted(set(answer.get("secrets", [])))
        return json.loads(normalize(json.dumps({"requests": self.requests, "answer": answer}),
                                    question, self.server.node["port"]))


class Recorder(Conversation):
    def respond(self, request: bytes) -> str:
        """Passes the request on, and loses every 17th response."""
        with socket.create_connection(("127.0.0.1", 8080)) as link:
            link.sendall(request)
            link.shutdown(socket.SHUT_WR)
            data = link.makefile("rb").read()
        self.count = getattr(self, "count", 0) + 1
        response = "" if self.count % 17 == 0 else data.decode("latin-1")
        self.responses.append(response.replace(self.origin, "//NODE"))
        return response


def descriptions(data: str) -> Iterator[tuple[str, Any, list[Any]]]:
    """Yields the names and keys of systems, with the arguments of their servers."""
    import yaml

    for name, keys in yaml.safe_load((TESTS / "styles/styles.yaml").read_text()).items():
        os.mkdir(f"{data}/{name}")
        yield name, keys, [TESTS / "styles/server.py", f"{data}/{name}", name, "no"]
    for name, *words in ("checkout", "by-key"), ("lists", "plain", f"{data}/l"), ("shop", "plain"):
        folder = TESTS / "applications" / name
        yield name, yaml.safe_load((folder / "system.yaml").read_text()), [
            folder / "server.py", *words]


def draw_questions(rng: random.Random, requests: Any, functions: Any, ids: list[Any]) -> Any:
    question: Any = {}
    for number in range(ATTEMPTS):
        if "operation" not in question or rng.random() > 0.15:  # otherwise a retry
            name = rng.choice(list(requests))
            function = functions.get(name, {"args": ["amount"]})
            question = {"function": name, "timeout_ms": 60000, "args": {
                arg: rng.choice(ids) if arg == "reservation" else rng.randrange(3)
                for arg in function.get("args", {})}}
            if not function.get("reads"):
                question["operation"] = rng.randbytes(16).hex()
        yield question | {"id": number}


def record_workloads(name: str, keys: Any, data: str, command: list[str]) -> Iterator[Any]:
    import yaml

    stock = yaml.safe_load((TESTS / "../systems/functions.yaml").read_text())["stock"]
    for workload, requests in keys["protocol"]["requests"].items():
        functions, ids = stock.get(workload, {}), [1]
        case = {"name": f"{name}: {workload}", "options": keys["protocol"], "attempts": [],
                "greeting": {"capability": workload, "client": 1, "functions": functions,
                             "retried": "remembers" in keys}}
        os.mkdir(session := f"{data}/{name}-{workload}")
        recorder = Recorder(case, session, command)
        for question in draw_questions(random.Random(name), requests, functions, ids):
            recorder.responses = []
            got = recorder.ask(question)
            case["attempts"].append({"question": question, "responses": recorder.responses, **got})
            if question["function"] == "reserve" and got["answer"].get("result", {}).get("value"):
                ids.append(got["answer"]["result"]["value"])
        yield case


def record(data: str, command: list[str]) -> None:
    out = io.StringIO()
    for name, keys, words in descriptions(data):
        with subprocess.Popen([sys.executable, *words], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as server:
            while server.poll() is None and socket.socket().connect_ex(("127.0.0.1", 8080)):
                time.sleep(0.05)
            for case in record_workloads(name, keys, data, command):
                print(json.dumps(case), file=out)
            server.kill()
    FILE.write_bytes(lzma.compress(out.getvalue().encode()))


def first_difference(case: Any, session: str) -> str:
    os.mkdir(session)
    conversation = Conversation(case, session, COMMAND)
    for attempt in case["attempts"]:
        conversation.responses = list(attempt["responses"])
        for key, got in conversation.ask(attempt["question"]).items():
            if got != attempt[key]:
                return f": {attempt['question']} has the {key} {got}, not {attempt[key]}"
    return ""


def replay(data: str) -> bool:
    cases = [json.loads(line) for line in lzma.decompress(FILE.read_bytes()).splitlines()]
    differences = [first_difference(case, f"{data}/{at}") for at, case in enumerate(cases)]
    for number, (case, difference) in enumerate(zip(cases, differences), 1):
        print(f"{'not ' * bool(difference)}ok {number} - {case['name']}{difference}")
    print(f"1..{len(cases)}")
    return not any(differences)


with host.work_directory() as temporary:
    if sys.argv[1:2] == ["record"]:
        record(temporary, sys.argv[2:])
    elif not replay(temporary):
        sys.exit(1)
