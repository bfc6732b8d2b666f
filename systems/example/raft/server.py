# SPDX-License-Identifier: Apache-2.0
"""Linearizable registers, replicated by Raft (Ongaro and Ousterhout, 2014).

It has elections, log replication and snapshots; it has no pre-vote, check-quorum
or membership changes. Clients and peers send lines of JSON to one port. There is
one thread, so state changes only between two 'await's.
"""

import argparse
import asyncio
import contextlib
import json
import logging
import random
import time
import zlib

from storage import Json, Log

BATCH_MAX = 100  # entries in one message
LINE_MAX = 1 << 24
PEER_TIMEOUT_S = 2
COMMIT_TIMEOUT_S = 5


class Peer:
    """Another node: a connection to it, and what a leader knows of its log."""

    def __init__(self, name: str, port: int) -> None:
        self.name, self.port = name, port
        self.next = 1  # the index of the next entry to send
        self.match = 0  # its log equals the leader's up to here
        self.wake = asyncio.Event()
        self.stream: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def call(self, request: Json) -> Json | None:
        try:
            return await asyncio.wait_for(self.exchange(request), PEER_TIMEOUT_S)
        except (OSError, EOFError, asyncio.TimeoutError):
            if self.stream:
                self.stream[1].transport.abort()
            self.stream = None
            return None

    async def exchange(self, request: Json) -> Json:
        if not self.stream:
            self.stream = await asyncio.open_connection(self.name, self.port)
        reader, writer = self.stream
        writer.write(json.dumps(request).encode() + b"\n")
        return json.loads(await reader.readuntil())


class Node:
    def __init__(self, options: argparse.Namespace) -> None:
        self.name: str = options.name
        self.peers = [Peer(name, options.port) for name in options.nodes if name != self.name]
        self.majority = len(options.nodes) // 2 + 1
        self.election_s: float = options.election_ms / 1000
        self.snapshot_every: int = options.snapshot_every
        self.log = Log(options.data)
        self.values: Json = dict(self.log.snapshot["values"])
        self.commit = self.log.base  # entries are applied as soon as they are committed
        self.role = "follower"
        self.leader: str | None = None
        self.votes: dict[str, bool] = {}
        self.term_start = 0  # the index of this leader's first entry
        self.waiting: dict[int, asyncio.Future[Json]] = {}  # clients, by log index
        self.reset_timer()

    # ---- clients ----

    async def on_client(self, request: Json) -> Json:
        # A new leader serves once it has committed an entry of its own term.
        if self.role != "leader" or self.commit < self.term_start:
            return {"error": "not_leader", "leader": self.leader}
        # Reads go through the log too.
        response = asyncio.get_running_loop().create_future()
        self.waiting[self.log.last + 1] = response
        self.propose(request)
        await asyncio.wait([response], timeout=COMMIT_TIMEOUT_S)
        return response.result() if response.done() else {"error": "no_quorum"}

    def execute(self, command: Json) -> Json:
        """The state machine."""
        key = str(command["key"])
        found = self.values.get(key)
        if command["function"] == "read":
            return {"result": {"value": found}}
        if command["function"] == "cas" and found != command.get("expected"):
            return {"result": {"code": "value_mismatch", "value": found}}
        self.values[key] = command.get("value")
        return {"result": {"code": "ok"}}

    def status(self) -> Json:
        digest = zlib.crc32(json.dumps(self.values, sort_keys=True).encode())
        return {"role": self.role, "term": self.log.term, "commit": self.commit, "digest": digest}

    # ---- elections ----

    def reset_timer(self) -> None:
        self.deadline = time.monotonic() + self.election_s * random.uniform(1, 2)

    async def run_timer(self) -> None:
        while True:
            await asyncio.sleep(self.election_s / 20)
            if self.role != "leader" and time.monotonic() >= self.deadline:
                self.log.set_term(self.log.term + 1, vote=self.name)
                logging.info("starting an election in term %d", self.log.term)
                self.role, self.leader, self.votes = "candidate", None, {}
                self.reset_timer()
                self.count_vote(self.name, True)
                for peer in self.peers:
                    peer.wake.set()

    async def ask_for_vote(self, peer: Peer) -> None:
        response = await self.call(peer, {
            "function": "vote", "last": [self.log.term_at(self.log.last), self.log.last]})
        if response and self.role == "candidate":
            self.count_vote(peer.name, response["granted"])

    def on_vote(self, request: Json) -> Json:
        up_to_date = request["last"] >= [self.log.term_at(self.log.last), self.log.last]
        if not up_to_date or self.log.vote not in (None, request["from"]):
            return {"granted": False}
        self.log.set_term(self.log.term, vote=request["from"])
        logging.info("voted for %s in term %d", request["from"], self.log.term)
        self.reset_timer()
        return {"granted": True}

    def count_vote(self, voter: str, granted: bool) -> None:
        self.votes[voter] = granted
        if sum(self.votes.values()) >= self.majority:
            logging.info("became leader in term %d", self.log.term)
            self.role, self.leader, self.term_start = "leader", self.name, self.log.last + 1
            for peer in self.peers:
                peer.next, peer.match = self.term_start, 0
            self.propose(None)

    def observe_term(self, term: int) -> None:
        if term > self.log.term:
            self.become_follower()
            self.log.set_term(term, vote=None)

    def become_follower(self) -> None:
        if self.role == "leader":
            logging.info("stepping down in term %d", self.log.term)
            self.reset_timer()
        self.role, self.leader = "follower", None
        for response in self.waiting.values():  # the next leader may still commit these
            response.set_result({"error": "leader_changed"})
        self.waiting.clear()

    # ---- replication ----

    def propose(self, command: Json | None) -> None:
        self.log.append(self.log.last, [{"term": self.log.term, "command": command}])
        self.advance_commit()
        for peer in self.peers:
            peer.wake.set()

    async def replicate(self, peer: Peer) -> None:
        prev = max(peer.next - 1, self.log.base)
        response = await self.call(peer, {
            "function": "append", "prev": prev, "prev_term": self.log.term_at(prev),
            "entries": self.log.entries[prev - self.log.base:][:BATCH_MAX],
            "snapshot": self.log.snapshot if peer.next <= self.log.base else None,
            "commit": self.commit})
        if response and self.role == "leader":
            peer.match, peer.next = response["match"], response["match"] + 1
            self.advance_commit()
            if peer.match < self.log.last:
                peer.wake.set()

    def on_append(self, request: Json) -> Json:
        self.become_follower()
        self.leader = request["from"]
        self.reset_timer()
        snapshot, prev, entries = request["snapshot"], request["prev"], request["entries"]
        if snapshot and snapshot["index"] > self.commit:
            logging.info("installing a snapshot at index %d", snapshot["index"])
            self.log.install(snapshot)
            self.values, self.commit = dict(snapshot["values"]), snapshot["index"]
        if self.log.term_at(prev) != request["prev_term"]:
            return {"match": self.commit}  # committed entries are in every later leader's log
        # A late duplicate must not truncate the log, so skip the entries that it has.
        while entries and self.log.term_at(prev + 1) == entries[0]["term"]:
            prev, entries = prev + 1, entries[1:]
        if entries:
            self.log.append(prev, entries)
        match = prev + len(entries)
        self.apply(min(request["commit"], match))
        return {"match": match}

    def advance_commit(self) -> None:
        stored = sorted([self.log.last, *(peer.match for peer in self.peers)])[-self.majority]
        if stored >= self.term_start:  # older entries commit only with one of this term
            self.apply(stored)

    def apply(self, commit: int) -> None:
        while self.commit < commit:
            self.commit += 1
            if command := self.log.entry(self.commit)["command"]:
                response = self.execute(command)
                if self.commit in self.waiting:
                    self.waiting.pop(self.commit).set_result(response)
        if self.commit - self.log.base >= self.snapshot_every:
            self.take_snapshot()

    def take_snapshot(self) -> None:
        logging.info("taking a snapshot at index %d", self.commit)
        self.log.install({"index": self.commit, "term": self.log.term_at(self.commit),
                          "values": dict(self.values)})

    # ---- network ----

    async def call(self, peer: Peer, request: Json) -> Json | None:
        """Returns the peer's response, unless the term has ended meanwhile."""
        term = self.log.term
        response = await peer.call({**request, "term": term, "from": self.name})
        if response:
            self.observe_term(response["term"])
        return response if self.log.term == term else None

    async def run_peer(self, peer: Peer) -> None:
        while True:
            peer.wake.clear()
            if self.role == "leader":
                await self.replicate(peer)
            elif self.role == "candidate" and peer.name not in self.votes:
                await self.ask_for_vote(peer)
            with contextlib.suppress(asyncio.TimeoutError):  # time for a heartbeat
                await asyncio.wait_for(peer.wake.wait(), self.election_s / 5)

    async def handle(self, request: Json) -> Json:
        function = request.get("function")
        if function in ("read", "write", "cas") and "key" in request:
            return await self.on_client(request)
        if function in ("vote", "append"):
            self.observe_term(request["term"])
            if request["term"] < self.log.term:
                return {"term": self.log.term}
            handler = self.on_vote if function == "vote" else self.on_append
            return {"term": self.log.term, **handler(request)}
        if function == "snapshot":
            self.take_snapshot()
        elif function == "step-down" and self.role == "leader":
            self.become_follower()
        elif function != "status":
            return {"error": "refused"}
        return {"result": self.status()}

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            while True:
                response = await self.handle(json.loads(await reader.readuntil()))
                writer.write(json.dumps(response).encode() + b"\n")


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--name", required=True, help="this node's host name")
    parser.add_argument("--data", required=True, help="the directory of its log")
    parser.add_argument("--port", type=int, default=7000)
    parser.add_argument("--election-ms", type=int, default=500)
    parser.add_argument("--snapshot-every", type=int, default=1000)
    parser.add_argument("nodes", nargs="+", help="the host names of all nodes")
    options = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    node = Node(options)
    logging.info("started in term %d with %d log entries", node.log.term, node.log.last)
    await asyncio.start_server(node.serve, "0.0.0.0", options.port, limit=LINE_MAX)
    await asyncio.gather(node.run_timer(), *map(node.run_peer, node.peers))


if __name__ == "__main__":
    asyncio.run(main())
