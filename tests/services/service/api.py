# SPDX-License-Identifier: Apache-2.0
"""Turns requests into reads and proposals, and expires reservations.

Without a bug, serve() passes each request of a current leader straight to Raft. The methods
*_wrongly hold the shortcuts that bugs take, and return whether they have handled the request.
"""
from __future__ import annotations

import json
from time import monotonic, time

import network
from machine import Machine, is_read
from raft import ELECTION_S, HEARTBEAT_S, NOT_LEADER, Raft
from storage import load_json, replace_file
from switches import BUG, FirstStart, bug, log_truth, oddity, planted

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from raft import Reply
    from storage import Json

# These bugs decide on the data that the leader had when the request arrived.
CHECK_THEN_ACT = {"cas-race": "register_cas", "slot-race": "slots_allocate",
                  "reserve-race": "reservations_reserve", "transfer-race": "bank_transfer",
                  "lost-update": "append_txn", "write-skew": "append_txn",
                  "abort-keeps-writes": "append_txn"}
ID_RANGE = 16
IN_PROGRESS, BROKEN = 425, 500
STALL_AFTER_S, SHORT_STALL_S = 3, 3.5


class Api:
    def __init__(self, raft: Raft) -> None:
        self.raft, self.machine = raft, raft.machine
        self.started_at = monotonic()
        self.first_start = FirstStart()
        self.stall = "before"
        self.release = 1
        self.deadlines: dict[tuple[str, float], float] = {}
        self.cache: dict[Any, Any] = {}  # only bugs use it
        self.last_keys = [one["key"] for one in raft.log.entries if one.get("key")][-1:]
        if BUG == "key-lock-survives-crash":  # and the next crash, too
            self.last_keys += load_json("key-locks", [])
            replace_file("key-locks", json.dumps(self.last_keys).encode())

    def is_serving(self) -> bool:
        return self.raft.role == "leader" and self.raft.is_current()

    def serve(self, command: Json, reply: Reply) -> None:
        reads = is_read(command)
        self.release = max(self.release, command.get("release", 1))
        if command.get("release", 2) < self.release and bug("migration-breaks-old-release"):
            reply(BROKEN, None)
        elif self.is_stuck(command) or (not reads and self.is_stalled()):
            reply(NOT_LEADER, None)
        elif command["f"] == "catalog_lookup" or (reads and self.skips_quorum()):
            reply(*self.machine.execute(command))
        elif not self.is_serving():
            dropped = command["f"] == "slots_free" and not self.raft.leader and bug("free-dropped")
            reply(200 if dropped else NOT_LEADER, None)
        elif reads:
            if not self.read_wrongly(command, reply):
                self.raft.read(command, reply)
        elif self.is_in_progress(command.get("key")):
            reply(IN_PROGRESS, None)
        elif not self.retry_wrongly(command, reply) and not self.write_wrongly(command, reply):
            self.raft.propose(command, reply)

    def is_in_progress(self, key: str | None) -> bool:
        if not key or not oddity("key-locks"):
            return False
        return any(key == one.get("key") for one in self.raft.uncommitted()) or (
            key in self.last_keys and bug("key-lock-survives-crash"))

    def is_stuck(self, command: Json) -> bool:
        return self.raft.recovered > 0 and not is_read(command) and (
            (command["args"].get("key", 0) % 2 == 1 and bug("keys-stuck-after-restart"))
            or (command["f"] == "register_cas" and bug("cas-stuck-after-restart")))

    def is_stalled(self) -> bool:
        if not self.first_start.has_worked(STALL_AFTER_S):
            return False
        if self.stall == "before" and oddity("short-stall"):
            self.set_stall("stalled")
            network.later(SHORT_STALL_S, lambda: self.set_stall("resumed"))
        return self.stall == "stalled" or bug("writes-stall-until-restart")

    def set_stall(self, state: str) -> None:
        self.stall = state
        log_truth(state)

    def expire_reservations(self) -> None:
        """Only the leader keeps deadlines, so by default a TTL starts again after a failover."""
        if not self.is_serving():
            lapsed = self.machine.unconfirmed() if BUG == "election-expires-all" else {}
            self.deadlines = dict.fromkeys(lapsed, 0.0)
            return
        now = time if bug("ttl-on-wall-clock") else monotonic
        self.deadlines = {
            (name, since): self.deadlines.get(
                (name, since), (since if oddity("stored-deadlines") else now()) + ttl_ms / 1000)
            for (name, since), ttl_ms in self.machine.unconfirmed().items()}
        for (name, since), deadline in self.deadlines.items():
            if deadline < now() and since < self.started_at and bug("deadlines-not-recovered"):
                self.deadlines[name, since] = float("inf")
            elif deadline < now() and (deadline or bug("election-expires-all")):
                self.deadlines[name, since] = float("inf")
                self.raft.propose({"f": "expire", "args": {"name": name, "since": since}})

    def skips_quorum(self) -> bool:
        raft = self.raft
        if raft.commit < raft.recovered and bug("reads-during-recovery"):
            return True
        if raft.role != "leader":
            return bug("follower-reads")
        if not raft.is_current():
            return bug("reads-before-first-commit")
        return (bug("deposed-leader-reads")
                or (monotonic() < raft.confirmed_at() + 3 * ELECTION_S and bug("lease-too-long"))
                or (raft.unanswered_rounds < ELECTION_S / HEARTBEAT_S and bug("lease-in-ticks")))

    def read_wrongly(self, command: Json, reply: Reply) -> bool:
        key = command["args"].get("key")

        def fill_cache(status: int, value: Any) -> None:
            if status == 200 and (value is None or BUG == "cache-outlives-term"):
                self.cache.setdefault(key, value)
            stale = self.cache.get(key, value) != value and bug(BUG)
            reply(status, self.cache[key] if stale else value)

        def fill_late(status: int, value: Any) -> None:
            if status == 200 and missed:
                self.cache[self.raft.log.term, key] = loaded
            stale = status == 200 and not missed and loaded != current and bug(BUG)
            reply(status, loaded if stale else value)

        def join_halves(status: int, later: Any) -> None:
            reply(status, later and earlier[:len(earlier) // 2] + later[len(earlier) // 2:])

        if BUG in ("absence-cached", "cache-outlives-term"):
            self.raft.read(command, fill_cache)
        elif BUG == "cache-fill-race":
            current = self.machine.register_read(key)
            missed = (self.raft.log.term, key) not in self.cache
            loaded = self.cache.get((self.raft.log.term, key), current)
            self.raft.read(command, fill_late)
        elif self.raft.uncommitted() and bug("dirty-reads"):
            ahead = Machine()
            ahead.data, ahead.keys = dict(self.machine.data), dict(self.machine.keys)
            for entry in self.raft.uncommitted():
                ahead.execute(entry)
            reply(*ahead.execute(command))
        elif self.raft.uncommitted() and bug("read-skew"):
            earlier = self.machine.bank_read()
            self.raft.read(command, join_halves)
        else:
            return False
        return True

    def retry_wrongly(self, command: Json, reply: Reply) -> bool:
        key, args = command.get("key"), command["args"]
        if not key or key in self.machine.keys:
            return False
        pending = any(args == one.get("args") and key == one.get("key")
                      for one in self.raft.uncommitted())

        def store_key(status: int, value: Any) -> None:
            if status != 200:
                del self.cache[key]
                return reply(status, value)
            self.raft.propose({"f": "remember", "args": {"key": key, "record": [args, 200, value]}},
                              lambda stored, _: reply(stored, value))

        if BUG == "key-check-race":
            command["key_was_new"] = True
        if (pending and bug("pending-retry-acked")) or (
                not pending and key in self.cache and bug("key-before-effect")):
            reply(200, None)
            return True
        if BUG == "key-before-effect":
            self.cache[key] = True
        if planted("key-after-effect"):
            if self.cache.get(key) == self.raft.log.term:  # a lock keeps concurrent retries out
                reply(NOT_LEADER, None)
            else:
                self.cache[key] = self.raft.log.term
                self.raft.propose(command, store_key)
            return True
        return False

    def write_wrongly(self, command: Json, reply: Reply) -> bool:
        args = command["args"]

        def invalidate(status: int, value: Any) -> None:
            self.cache.pop(args["key"], None)
            self.cache.pop((self.raft.log.term, args["key"]), None)
            reply(status, value)

        def credit(status: int, value: Any) -> None:
            if status != 200:
                return reply(status, value)
            self.raft.propose(command | {"args": args | {"source": None},
                                         "key": command["key"] and command["key"] + "+"}, reply)

        if CHECK_THEN_ACT.get(BUG) == command["f"]:
            command["seen"] = dict(self.machine.data)
        if BUG == "ids-from-clock":
            args["clock"] = int(time() * 1000)
        if BUG in ("cache-outlives-term", "cache-fill-race"):
            self.raft.propose(command, invalidate)
        elif command["f"] == "unique_ids_generate" and bug("id-range-uncommitted"):
            last = self.cache.get(self.raft.log.term, self.machine.data.get("id", 0))
            if last % ID_RANGE == 0:
                self.raft.propose({"f": "claim_ids", "args": {"last": last + ID_RANGE}})
            self.cache[self.raft.log.term] = last + 1
            reply(200, last + 1)
        elif args.get("source") is not None and bug("transfer-in-two-commits"):
            self.raft.propose(command | {"args": args | {"to": None}}, credit)
        else:
            return False
        return True
