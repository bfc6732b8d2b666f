# SPDX-License-Identifier: Apache-2.0
"""Raft with snapshots and read quorums (Ongaro's dissertation, chapters 3, 5 and 6.4).

The leader works in rounds. A round flushes the waiting commands and sends them to the followers.
A read waits until a majority has answered a round that began after it.
"""
from __future__ import annotations

import os
from time import monotonic

import catalog
from machine import Machine
from storage import Storage
from switches import BUG, Handling, bug, oddity

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from storage import Json
    Reply = Callable[[int, Any], None]

# The least time between rounds. It bounds the throughput, and so a gate's load.
ROUND_S = 0.08 if oddity("group-commit") else 0.02
HEARTBEAT_S = 0.1
ELECTION_S = 3 if oddity("slow-failover") else 0.4  # up to twice as long
STEP_DOWN_S = 4 * ELECTION_S
SNAPSHOT_ENTRIES = int(os.environ.get("SNAPSHOT_ENTRIES", 50))
NOT_LEADER, INDETERMINATE = 503, 504


class Raft:
    def __init__(self, me: str, peers: list[str], send: Callable[[str, Json], None]) -> None:
        self.me, self.peers, self.transmit = me, peers, send
        self.log, self.machine = Storage(), Machine()
        self.machine.restore(self.log.snapshot["state"])
        self.commit, self.recovered = self.log.base, self.log.last
        self.role, self.leader = "follower", ""
        self.votes: set[str] = set()
        self.sent: dict[str, int] = {}  # by peer: the last index sent,
        self.matched: dict[str, int] = {}  # the last index stored,
        self.answered: dict[str, float] = {}  # and the start of the last round answered
        self.round_at = self.elected_at = 0.0
        self.unanswered_rounds = 0
        self.batch: list[Json] = []
        self.writes: dict[int, Reply] = {}
        self.reads: list[tuple[float, Json, Reply]] = []
        self.postpone_election()
        if self.log.base and self.log.entries and bug("replay-skips-entry"):
            self.commit += 1
        if self.log.entries and bug("replayed-twice"):
            for entry in self.log.entries:
                self.machine.execute(entry | {"key": None})
        if not peers:
            self.campaign()
            self.begin_round()

    def send(self, peer: str, kind: str, **fields: Any) -> None:
        self.transmit(peer, {"kind": kind, "peer": self.me, "term": self.log.term, **fields})

    def receive(self, kind: str, peer: str, term: int, **fields: Any) -> None:
        if term > self.log.term:
            self.log.save_vote(term, None)
            self.step_down()
        if term == self.log.term:
            getattr(self, "on_" + kind)(peer, **fields)
        elif kind == "append":
            self.send(peer, "vote", granted=False)  # tells a deposed leader the term

    def due_at(self) -> float:
        if self.role != "leader":
            return self.election_at
        waiting = self.batch or (self.reads and self.reads[-1][0] >= self.round_at)
        return self.round_at + (ROUND_S if waiting else HEARTBEAT_S)

    def tick(self) -> None:
        if self.role != "leader":
            self.campaign()
        elif self.unanswered_rounds > 3 and (
                monotonic() > max(self.confirmed_at(), self.elected_at) + STEP_DOWN_S):
            self.step_down()
        elif oddity("rotating-leader") and monotonic() > self.elected_at + 5:
            self.step_down()
        else:
            self.begin_round()

    # Elections

    def postpone_election(self) -> None:
        self.election_at = monotonic() + ELECTION_S * (1 + os.urandom(1)[0] / 256)

    def log_end(self) -> list[int]:
        return [self.log.entry(self.log.last)["term"], self.log.last]

    def campaign(self) -> None:
        self.log.save_vote(self.log.term + 1, self.me)
        self.role, self.leader, self.votes = "candidate", "", set()
        self.postpone_election()
        for peer in self.peers:
            self.send(peer, "campaign", end=self.log_end())
        self.on_vote(self.me, True)

    def on_campaign(self, peer: str, end: list[int]) -> None:
        if self.log.vote in (None, peer) and (end >= self.log_end() or bug("stale-log-elected")):
            self.log.save_vote(self.log.term, peer)
            self.postpone_election()
            self.send(peer, "vote", granted=True)

    def on_vote(self, peer: str, granted: bool) -> None:
        if self.role != "candidate" or not granted:
            return
        self.votes.add(peer)
        if 2 * len(self.votes) > len(self.peers) + 1:
            print("leader of term", self.log.term, flush=True)
            self.role, self.leader, self.elected_at = "leader", self.me, monotonic()
            self.sent = dict.fromkeys(self.peers, self.log.last)
            self.matched = dict.fromkeys(self.peers, 0)
            self.answered = dict.fromkeys(self.peers, 0.0)
            self.propose({"f": "begin_term"})

    def step_down(self) -> None:
        if self.role == "leader":
            self.postpone_election()
        self.role, self.leader, self.batch = "follower", "", []
        while self.reads:
            self.reads.pop()[2](NOT_LEADER, None)
        while self.writes and BUG != "ack-by-index":
            self.writes.popitem()[1](NOT_LEADER if bug("false-failure") else INDETERMINATE, None)

    # The leader

    def is_current(self) -> bool:
        """Returns whether this node has applied all entries of earlier terms."""
        return bool(self.log.entry(self.commit)["term"] == self.log.term)

    def majority_value(self, own: float, others: dict[str, Any]) -> Any:
        return sorted([own, *others.values()])[len(others) // 2]

    def confirmed_at(self) -> float:
        return float(self.majority_value(self.round_at, self.answered))

    def uncommitted(self) -> list[Json]:
        return self.log.entries[self.commit - self.log.base:] + self.batch

    def propose(self, command: Json, reply: Reply | None = None) -> None:
        index = self.log.last + len(self.batch) + 1
        self.batch.append(command | {"index": index, "term": self.log.term})
        if reply:
            self.writes[index] = reply

    def read(self, command: Json, reply: Reply) -> None:
        self.reads.append((monotonic(), command, reply))

    def begin_round(self) -> None:
        self.round_at = monotonic()
        self.unanswered_rounds += bool(self.peers)
        if self.batch:
            self.log.append(self.batch)
            self.batch = []
        for peer in self.peers:
            after = max(self.sent[peer], self.log.base)
            self.send(peer, "append", after=after, after_term=self.log.entry(after)["term"],
                      snapshot=self.log.snapshot if self.sent[peer] < after else None,
                      entries=self.log.entries[after - self.log.base:],
                      commit=self.commit, round_at=self.round_at)
            self.sent[peer] = self.log.last
        self.answer_clients()

    def on_appended(self, peer: str, stored: bool, index: int, round_at: float) -> None:
        if self.role != "leader":
            return
        self.answered[peer], self.unanswered_rounds = max(self.answered[peer], round_at), 0
        if stored:
            self.matched[peer] = max(self.matched[peer], index)
        else:
            self.sent[peer] = min(self.sent[peer], index)
        self.answer_clients()

    def answer_clients(self) -> None:
        index = self.majority_value(self.log.last, self.matched)
        if index < self.log.last and bug("ack-before-replication"):
            index = self.log.last
        if self.log.entry(index)["term"] == self.log.term:
            self.apply(index)
        while self.reads and self.reads[0][0] < self.confirmed_at():
            _, command, reply = self.reads.pop(0)
            reply(*self.machine.execute(command))

    # Followers

    def on_append(self, peer: str, after: int, after_term: int, snapshot: Json | None,
                  entries: list[Json], commit: int, round_at: float) -> None:
        if self.role == "candidate" and bug("vote-forgotten"):
            self.log.save_vote(self.log.term, None)
        self.step_down()
        self.leader = peer
        if snapshot and snapshot["index"] > self.commit:
            self.log.save_snapshot(snapshot)
            if not bug("snapshot-not-loaded"):
                self.machine.restore(snapshot["state"])
            self.commit = self.log.base
        stored = self.has_entry(after, after_term)
        if stored:
            if new := [one for one in entries if not self.has_entry(one["index"], one["term"])]:
                self.log.append(new, sync=not bug("follower-not-synced"))
            self.apply(min(commit, after + len(entries)))
        elif min(commit, self.log.last) > self.commit and bug("obsolete-entries-applied"):
            self.apply(min(commit, self.log.last))
        self.send(peer, "appended", stored=stored, round_at=round_at,
                  index=after + len(entries) if stored else self.commit)
        self.postpone_election()

    def has_entry(self, index: int, term: int) -> bool:
        return index <= self.commit or (
            index <= self.log.last and self.log.entry(index)["term"] == term)

    # All nodes

    def apply(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            entry = self.log.entry(self.commit)
            if self.role != "leader" and bug("followers-do-not-apply"):
                continue
            if (self.commit <= self.recovered and entry["f"] == "register_delete"
                    and bug("deletes-not-replayed")):
                entry = {"f": "remember",
                         "args": {"key": entry["key"] or "", "record": [entry["args"], 200, None]}}
            if self.commit <= self.recovered:
                entry = catalog.damage(entry, catalog.UNLOGGED)
            elif self.role != "leader":
                entry = catalog.damage(entry, catalog.UNREPLICATED)
            response = self.machine.execute(entry)
            with Handling(entry):
                if self.commit <= self.recovered and entry.get("key") and bug("keys-not-replayed"):
                    self.machine.keys.pop(entry["key"], None)
            reply = self.writes.pop(self.commit, None)
            if reply and (self.role == "leader" or bug("ack-by-index")):
                reply(*response)
        # Larger snapshots are rarer, so that their cost for each entry is constant.
        if self.commit - self.log.base >= max(SNAPSHOT_ENTRIES, len(self.machine.keys) // 4):
            self.log.save_snapshot({"index": self.commit, "state": self.machine.dump(),
                                    "term": self.log.entry(self.commit)["term"]})
