# SPDX-License-Identifier: Apache-2.0
"""Histories of runs: written step by step, or by seeded clients of an honest store."""
import copy
import json
import os
import random
import subprocess
import tempfile
from typing import Any, Iterator, Optional

Json = dict[str, Any]
READS = ("read", "get", "poll")
STAGES = ("journalled", "injected", "proved", "proved_before_heal", "healed", "proved_healed")


class History:
    def __init__(self, model: str, **meta: Any) -> None:
        self.meta = {"scenario": "s", "system": "store", "model": model, "nodes": ["n1"],
                     "clients": 4, "stale_reads": False, "one_daemon": True, **meta}
        self.events: list[Json] = []
        self.ms = 0

    def record(self, kind: str, f: str, fields: Json, **more: Any) -> None:
        self.ms += 1
        self.events.append({"time": self.ms * 10**6, "type": kind, "f": f, "fields": fields,
                            **more})

    def invoke(self, f: str, args: Json, node: str = "n1") -> Json:
        """Returns what the completion repeats."""
        same: Json = {"f": f, "process": len(self.events), "node": node}
        self.record("invoke", fields={**args, "mutation": f not in READS}, **same)
        return same

    def done(self, f: str, args: Json, result: Optional[Json] = None) -> None:
        self.record("ok", fields=result or {}, **self.invoke(f, args))

    def fault(self, name: str) -> None:
        fields = {"id": len(self.events), "nodes": ["n1"], "result": "confirmed"}
        for stage in STAGES:
            self.record("fault", name, {**fields, "stage": stage})

    def analyze(self) -> Json:
        with tempfile.NamedTemporaryFile(suffix=".jsonl") as file:
            self.save(file.name)
            return dict(json.loads(subprocess.run(
                [f"{os.environ['ORDEAL_BUILDDIR']}/ordeal", "check", "--format=json", "--jobs=1",
                 file.name], stdout=subprocess.PIPE, check=False).stdout))

    def save(self, path: str) -> None:
        lines = [{"ordeal-history": 1, "meta": self.meta}, *self.events,
                 {"ordeal-history-seal": {"events": len(self.events)}}]
        with open(path, "w") as out:
            out.writelines(json.dumps(line) + "\n" for line in lines)


class World(History):
    """Operations overlap, and some time out before or after their effect."""

    def __init__(self, model: str, seed: int) -> None:
        super().__init__(model)
        self.model, self.rng = model.split(":")[0], random.Random(seed)
        self.repeats = seed % 2 == 0 and model == "cas-register"
        self.state: dict[Any, Any] = {}
        self.values = 0
        if model == "bank":
            self.interleave([self.call("transfer", {"from": None, "to": account, "amount": 10**8})
                             for account in range(3)])
        self.interleave([self.client(number) for number in range(4)])
        self.interleave([self.call(*final) for final in self.final_reads()])

    def interleave(self, clients: list[Iterator[None]]) -> None:
        while clients:
            client = self.rng.choice(clients)
            if next(client, True):
                clients.remove(client)

    def value(self) -> int:
        self.values += 1
        return self.rng.randrange(4) if self.repeats else self.values

    def final_reads(self) -> list[tuple[str, Json]]:
        f = {"total-queue": "drain", "kafka": "poll", "set-full": "read",
             "pn-counter": "read"}.get(self.model)
        offset = {"offset": 0} if f == "poll" else {}
        return [(f, {"key": key, "final-read": True, **offset}) for key in (0, 1)] if f else []

    def draw_transaction(self) -> list[Any]:
        if self.model == "long-fork":
            first = self.values // 2 * 2
            return ([["w", self.value() - 1, 1]] if self.rng.random() < 0.3
                    else [["r", first, None], ["r", first + 1, None]])
        write = "append" if self.model == "list-append" else "w"
        return [self.rng.choice([["r", key, None], [write, key, self.value()]])
                for key in self.rng.choices(range(3), k=2)]

    def draw(self) -> tuple[str, Json]:
        if self.model in ("list-append", "rw-register", "multi-register", "long-fork"):
            return "txn", {"value": self.draw_transaction()}
        key = self.rng.randrange(2)
        read: Json = {"key": key}
        write: Json = {**read, "value": self.value()}
        text = {**read, "value": f"<{self.values}>"}
        cas = ("cas", {**write, "expected": self.state.get(key, 0)})
        queue = [("enqueue", write), ("dequeue", read)]
        mixes: dict[str, list[tuple[str, Json]]] = {
            "cas-register": [("read", read), ("read", read), ("write", write), cas, cas],
            "kv": [("get", read), ("get", read), ("put", text), ("append", text)],
            "total-queue": queue, "fifo-queue": queue, "unique-ids": [("generate", {})],
            "kafka": [("send", write), ("poll", {**read, "offset": 0})],
            "monotonic": [("inc", {"counter": key}), ("read", {"counters": [0, 1]})],
            "bank": [("read", {}), ("transfer", {"from": key, "to": key + 1,
                                                 "amount": self.rng.randrange(1, 10**6)})]}
        return self.rng.choice(mixes.get(self.model, [("add", write), ("read", read)]))

    def apply(self, f: str, args: Json) -> Optional[Json]:
        """Returns None if the operation has to wait."""
        state, key, value = self.state, args.get("key"), args.get("value", 0)
        if f == "txn":
            return {"value": [[g, k, (self.apply(g, {"key": k, "value": v}) or {}).get("value", v)]
                              for g, k, v in value]}
        if f == "cas" and state.get(key) != args["expected"]:
            return {"code": "value_mismatch"}
        if f in ("write", "put", "w", "cas"):
            state[key] = value
            return {"code": "ok"} if f == "cas" else {}
        if f in ("add", "append", "enqueue", "send"):
            more = value if self.model in ("kv", "counter", "pn-counter") else [value]
            state[key] = state[key] + more if key in state else more
            return {"value": len(state[key]) - 1} if f == "send" else {}
        if f == "transfer":
            for account, sign in ((args["from"], -1), (args["to"], 1)):
                state[account] = state.get(account, 0) + sign * args["amount"]
            return {}
        if f == "inc":
            state[args["counter"]] = state.get(args["counter"], 0) + 1
            return {"value": [[args["counter"], state[args["counter"]]]]}
        if f in ("allocate", "generate", "acquire"):
            if f == "acquire" and state:
                return None
            slot = min(set(range(len(state) + 1)) - set(state))
            state[slot] = True
            return {} if f == "acquire" else {"value": slot}
        if f in ("free", "release"):
            del state[value]
            return {}
        if f == "dequeue":
            return {"value": state[key].pop(0)} if state.get(key) else {}
        if self.model in ("bank", "monotonic"):
            return {"value": [[k, state.get(k, 0)] for k in args.get("counters", range(3))]}
        if f == "poll":
            return {"value": list(enumerate(state.get(key, [])))}
        empty = {"counter": 0, "pn-counter": 0, "set-full": [], "total-queue": [], "kv": ""}
        return {"value": copy.copy(state.get(key, empty.get(self.model)))}

    def call(self, f: str, args: Json, lost: bool = False,
             answer: Optional[Json] = None) -> Iterator[None]:
        same = self.invoke(f, args)
        yield
        if lost:
            self.record("unknown", fields={}, **same)
            yield from [None] * self.rng.randrange(8)
            if self.rng.random() < 0.5:
                self.apply(f, args)
            return
        while (result := self.apply(f, args)) is None:
            yield
        yield
        self.record("ok", fields=result, **same)
        if answer is not None:
            answer.update(result)
        yield

    def client(self, number: int) -> Iterator[None]:
        for _ in range(6 if self.model in ("mutex", "lease", "slots") else 15):
            if self.model in ("mutex", "lease"):
                yield from self.call("acquire", {"lock": 0, "owner": number})
                yield from self.call("release", {"lock": 0, "owner": number})
            elif self.model == "slots":
                slot: Json = {}
                yield from self.call("allocate", {}, answer=slot)
                yield from [None] * self.rng.randrange(8)
                yield from self.call("free", slot)
            else:
                f, args = self.draw()
                yield from self.call(f, args, f != "dequeue" and self.rng.random() < 0.08)
