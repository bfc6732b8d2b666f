# SPDX-License-Identifier: Apache-2.0
"""usage: server.py DATA PART ADDRESS...

PART is one of these:
  node    a store with an HTTP server. The first address is its own, the others are its replicas
  store   the same without HTTP
  proxy   an HTTP server in front of stores. Each address is a shard
  api     the same, but it leaves additions to a worker
  worker  runs the jobs of a store
  caller  the same for its outbox, whose jobs call the downstream service
"""
from __future__ import annotations

import os
import signal
import sys
import time

import network
from api import Api
from gateway import STORE_PORT, Gateway, Upstream
from network import Connection
from outbox import Caller
from raft import Raft
from storage import sync_directory
from switches import FirstStart, Handling, bug, oddity
from web import Web, one_in
from worker import Worker

TYPE_CHECKING = False
if TYPE_CHECKING:
    from raft import Reply
    from storage import Json

PEER_PORT = 8081
CALLER_SLOTS = 2
DRAIN_S = 12  # longer than the default timeout of the fault 'stop'


class Store:
    def __init__(self, me: str, *addresses: str) -> None:
        if oddity("slow-store"):
            time.sleep(1.5)
        self.links: dict[str, Connection] = {}
        self.raft = Raft(me, [one for one in addresses if one != me], self.send)
        self.api = Api(self.raft)
        network.listen(PEER_PORT, self.parse_messages)
        network.listen(STORE_PORT, self.parse_calls)

    def send(self, peer: str, message: Json) -> None:
        if peer not in self.links or self.links[peer].closed:
            self.links[peer] = network.connect(peer, PEER_PORT, self.parse_messages)
        self.links[peer].write_json(message)

    def parse_messages(self, connection: Connection) -> None:
        for message in connection.read_json():
            self.raft.receive(**message)

    def parse_calls(self, connection: Connection) -> None:
        def answer(number: int) -> Reply:
            return lambda status, value: connection.write_json(
                {"id": number, "status": status, "value": value})

        for call in connection.read_json():
            self.serve(call["command"], answer(call["id"]))

    def leader(self) -> str:
        return self.raft.leader if self.raft.peers else ""

    def status(self, reply: Reply) -> None:
        reply(200, {"role": self.raft.role, "term": self.raft.log.term, "commit": self.raft.commit})

    def serve(self, command: Json, reply: Reply) -> None:
        with Handling(command):
            self.api.serve(command, reply)

    def step(self) -> float:
        """Does what is due, and returns the seconds until more is."""
        if time.monotonic() >= self.raft.due_at():
            self.api.expire_reservations()
            self.raft.tick()
            if oddity("gc-pauses") and one_in(64):
                time.sleep(0.7)
        return self.raft.due_at() - time.monotonic()


def main(data: str, part: str, *addresses: str) -> None:
    def stop(*_: object) -> None:
        if part in ("node", "store") and bug("shutdown-drops-data"):
            for name in os.listdir(data):
                os.remove(f"{data}/{name}")
        if not web or not oddity("long-drain"):
            os._exit(0)
        web.drain()
        network.later(DRAIN_S, lambda: os._exit(0))

    web = None
    signal.signal(signal.SIGTERM, stop)
    os.makedirs(data, exist_ok=True)
    os.chdir(data)
    store = None
    if part in ("node", "store"):
        sync_directory("..")
        store = Store(*addresses)
    if part == "worker":
        Worker(*addresses)
    elif part == "caller":
        first_start = FirstStart()
        for _ in range(CALLER_SLOTS):
            Caller(Upstream(*addresses).call, first_start)
    elif part != "store":
        web = Web(store or Gateway(list(addresses), defers=part == "api"))
    while True:
        network.dispatch(store.step() if store else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
