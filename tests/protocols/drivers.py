# SPDX-License-Identifier: Apache-2.0
"""drivers.py PROTOCOL PYTHON...: starts the protocol's server, and uses it through the fork server
of each Python. drivers.sh runs it in namespaces that end with it."""
import json
import os
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import yaml
from declared import COMMAND

HERE = Path(__file__).resolve().parent
PROTOCOLS = HERE.parents[1] / "systems/protocols"
NAME, PASSWORD = sys.argv[1], "correct-horse-7"
NODE = {"node": "n1", "host": "127.0.0.1", "port": 7000}
TLS = {"ca": "ca.pem", "cert": "public.crt", "key": "private.key"}
OPTIONS = yaml.safe_load((PROTOCOLS / "protocols.yaml").read_text())[NAME]["options"] | {
    "user": "root", "password": PASSWORD, "access_key": "root", "secret_key": PASSWORD, "tls": TLS,
    "status": {"path": "/"}, "requests": {"register": {
        "read": {"path": "/", "value": "body"},
        "write": {"method": "PUT", "path": "/", "body": "{value}", "fail": 401}}}}
CAPABILITY, WRITE, READ = ("queue", "enqueue", "dequeue") if NAME == "amqp" else (
    "register", "write", "read")
START_S = 60


class Client:
    def __init__(self, forks: socket.socket, capability: str | None = CAPABILITY,
                 **options: Any) -> None:
        self.worker, link = socket.socketpair(type=socket.SOCK_SEQPACKET)
        ours, channel = socket.socketpair()
        with link, channel:
            if NAME == "http":
                subprocess.Popen(COMMAND, stdin=channel.fileno(), stdout=channel.fileno())
            else:
                socket.send_fds(forks, [b"0"], [link.fileno()])
                socket.send_fds(self.worker, [b"client"], [channel.fileno(), 2])
        self.lines = ours.makefile("rw")
        self.exchange({"capability": capability, "nodes": [NODE], "options": OPTIONS | options})

    def exchange(self, message: Any) -> Any:
        print(json.dumps(message), file=self.lines, flush=True)
        return json.loads(self.lines.readline())

    def ask(self, function: str, request: Any = None, **args: Any) -> Any:
        response = self.exchange({"id": 1, "function": function, "args": {"key": 1, **args},
                                  "timeout_ms": 60000, **NODE, **(request or {})})
        print(function, response, flush=True)
        return response


def use_server(forks: socket.socket, value: int) -> None:
    status, client, deadline = Client(forks, None), Client(forks), time.monotonic() + START_S
    while status.ask("status")["outcome"] != "ok":
        assert time.monotonic() < deadline, "the server does not serve"
        time.sleep(1)
    assert client.ask(WRITE, value=value)["outcome"] == "ok"
    if NAME not in ("amqp", "http"):
        for code in "ok", "value_mismatch":
            result = client.ask("cas", expected=value, value=-value)["result"]
            assert result["code"] == code and "compared" not in result
        value = -value
    assert int(client.ask(READ)["result"]["value"]) == value
    stranger = Client(forks, tls=TLS | {"name": "n2"})
    assert stranger.ask(WRITE, {"timeout_ms": 3000}, value=0)["outcome"] == "fail"
    if NAME != "zookeeper":  # there, each password is an identity
        stranger = Client(forks, password="wrong", secret_key="wrong")
        assert stranger.ask(WRITE, value=0)["outcome"] == "fail"


def use_paused_server(forks: socket.socket) -> None:
    """The client keeps its timeout, and no handshake holds a request to Redis back."""
    with socket.create_server(("127.0.0.1", 0)) as paused:
        client = Client(forks, tls=False, user="", password="")
        response = client.ask(WRITE, {"port": paused.getsockname()[1], "timeout_ms": 500}, value=0)
        assert response["outcome"] != "ok"
        if NAME == "redis":
            assert (response["outcome"], response["error"]) == ("unknown", "timeout")
            assert b"\r\nSET\r\n" in paused.accept()[0].recv(1000)


with open("server.log", "w") as log:
    subprocess.run(["sh", HERE / "driver-servers.sh", NAME], stdout=log, stderr=log, check=True,
                   env=os.environ | {"PASSWORD": PASSWORD})
for number, python in enumerate(sys.argv[2:], 1):
    print(python, flush=True)
    requests, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with theirs:
        if NAME != "http":
            subprocess.Popen([python, "-BXutf8", PROTOCOLS / "client.py", NAME, "--fork"],
                             stdin=theirs.fileno(), stdout=subprocess.DEVNULL,
                             env=os.environ | {"ORDEAL_SECOND_PYTHON": "1"})
    use_server(requests, number)
    use_paused_server(requests)
