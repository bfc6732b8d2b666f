#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each counted opportunity can be falsified, and what proves nothing is not counted."""
import glob
import json
import os
import re
import subprocess
import tempfile
from typing import Any, Iterator

import responses
from worlds import History, Json, World

BUILD = os.path.abspath(os.environ["ORDEAL_BUILDDIR"])
HERE = os.path.dirname(os.path.abspath(__file__))
SEED = int(os.environ.get("ORDEAL_SEED", 1))
TRIALS = int(os.environ.get("ORDEAL_TRIALS", 4))
Point = tuple[str, Any, Any]  # what is tested, the result, the expected result
READS = "stale_read lost_write"
MODELS = {
    "cas-register": f"{READS} compare_and_set", "kv": READS, "multi-register": READS,
    "counter": READS, "pn-counter": "lost_write", "monotonic": READS, "set-full": READS,
    "list-append": f"{READS} isolation", "rw-register": f"{READS} isolation",
    "list-append:strong-prefix": f"{READS} isolation", "list-append:ser": "isolation",
    "rw-register:strong-si": f"{READS} isolation", "rw-register:rc": "isolation",
    "bank": f"{READS} isolation", "long-fork": "isolation", "kafka": "lost_write",
    "total-queue": f"{READS} duplicate_delivery", "fifo-queue": f"{READS} duplicate_delivery",
    "total-queue:at-least-once": "lost_write", "unique-ids": "unique_ids",
    "mutex": "mutual_exclusion", "lease": "mutual_exclusion", "slots": "double_allocation"}
ADVICE = "add them with --nemesis, or hunt longer"


def falsify(path: str, label: str) -> set[str]:
    """Returns the properties with opportunities, and each falsification that passed."""
    done = subprocess.run([f"{BUILD}/falsify", path], stdout=subprocess.PIPE, text=True,
                          check=False)
    lines = done.stdout.splitlines() if done.returncode == 0 else ["the history is not valid"]
    return {line.split()[0] if " invalid " in line else f"{label}: {line}" for line in lines}


def falsified() -> Iterator[Point]:
    for model, expected in MODELS.items():
        found = set()
        for seed in range(SEED, SEED + TRIALS):
            World(model, seed).save("h.jsonl")
            found |= falsify("h.jsonl", f"seed {seed}")
        yield f"{model}: each opportunity can be falsified", found, set(expected.split())
    stored = [f"{HERE}/../released/17d1fde/bundle-own",
              *glob.glob(f"{HERE}/../histories/etcd-*.ordeal")]
    yield ("and so can those of real runs", {p for path in stored for p in falsify(path, path)},
           {*READS.split(), "compare_and_set", "isolation", "mutual_exclusion"})


def check_events(history: History, events: list[Json]) -> Any:
    history.events = events
    history.save("h.jsonl")
    return json.loads(subprocess.run([f"{BUILD}/ordeal-check", "h.jsonl", "--format=json"],
                                     stdout=subprocess.PIPE, check=False).stdout)


def falsify_responses(history: responses.Honest, names: set[str], label: str) -> set[str]:
    """Ends the history at each response. If that raises a count, a lie must be caught."""
    events, before, found = history.events, dict[str, int](), set[str]()
    for at, lies in history.lies.items():
        result = check_events(history, events[:at + 1])
        counts = {p["property"]: p["opportunities"] for p in result["properties"]}
        raised = {name for name in names if counts.get(name, 0) > before.get(name, 0)}
        before = counts
        found |= raised
        verdicts = (check_events(history, [*events[:at], events[at] | {"fields": lie}])["verdict"]
                    for lie in lies)
        if result["verdict"] == "invalid" or (raised and "invalid" not in verdicts):
            found.add(f"{label}: event {at}")
    return found


def falsified_responses() -> Iterator[Point]:
    for make, names in ((responses.slots, {"double_allocation"}),
                        (responses.reservations, {"double_allocation", *READS.split()}),
                        (responses.retried_ids, {"duplicate_execution"}),
                        (responses.retried_additions, {"duplicate_execution"})):
        found = {item for seed in range(SEED, SEED + (TRIALS + 1) // 2)
                 for item in falsify_responses(make(seed), names, f"seed {seed}")}
        yield f"{make.__name__}: each counted response can be falsified", found, names


class Script(History):
    """A history with one operation at a time."""

    def __init__(self, model: str = "cas-register", **meta: Any) -> None:
        super().__init__(model, **meta)
        self.active: list[tuple[str, Json]] = []

    def call(self, f: str, args: Json, kind: str = "ok", node: str = "n1",
             **result: Any) -> "Script":
        self.record(kind, fields=result, **self.invoke(f, args, node))
        return self

    def write(self, value: int, kind: str = "ok") -> "Script":
        return self.call("write", {"key": 0, "value": value}, kind)

    def read(self, value: Any, node: str = "n1") -> "Script":
        return self.call("read", {"key": 0}, node=node, value=value)

    def cas(self, expected: int, value: int, code: str = "value_mismatch") -> "Script":
        return self.call("cas", {"key": 0, "expected": expected, "value": value}, code=code)

    def wait(self, seconds: int) -> "Script":
        self.ms += 1000 * seconds
        return self

    def note(self, name: str, /, **fields: Any) -> "Script":
        self.record("note", name, fields, node="n1")
        return self

    def inject(self, fault: str, node: str = "n1", **proof: Any) -> "Script":
        fields = {"id": len(self.events), "nodes": [node], "result": "confirmed", **proof}
        self.active.append((fault, fields))
        for stage in ("injected", "proved"):
            self.record("fault", fault, {**fields, "stage": stage})
        return self

    def heal(self) -> "Script":
        while self.active:
            fault, fields = self.active.pop()
            for stage in ("proved_before_heal", "healed"):
                self.record("fault", fault, {**fields, "stage": stage})
        return self

    def cut(self, node: str = "n1", **proof: Any) -> "Script":
        return self.inject("power-cut", node, **proof).heal()

    def check(self, *options: str) -> str:
        self.save("h.jsonl")
        return subprocess.run([f"{BUILD}/ordeal-check", "h.jsonl", *options], text=True,
                              stdout=subprocess.PIPE, check=False).stdout

    def claim(self, name: str) -> Any:
        """Returns the counts if the property held, else its reason or state. '!': promised."""
        for item in json.loads(self.check("--format=json"))["properties"]:
            if item["property"] == name and item["state"] == "untested":
                return "!" * item["promised"] + item["reason"]
            if item["property"] == name:
                return item["by_fault"] if item["state"] == "held" else item["state"]
        return None


def pair() -> Script:
    return Script(nodes=["n1", "n2"])


def durability() -> Iterator[Point]:
    for name, script, expected in (
            ("a write read after a cut", Script().write(1).cut(), {"power-cut": 1}),
            ("only the first cut is a risk", Script().write(1).cut().cut(), {"power-cut": 1}),
            ("an old write", Script().write(1).wait(30).cut(), "!no write of the last"),
            ("an overwrite", Script().write(2).cut().write(1), "!no write of the last"),
            ("an indeterminate write", Script().write(1, "unknown").cut(), "!no write of"),
            ("an unproven cut", Script().write(1).cut(result="mismatch"), "no crash hit"),
            ("a graceful stop", Script().write(1).inject("stop").heal(), "no crash hit"),
            ("one node after the other", pair().write(1).cut().cut("n2"), "no crash hit"),
            ("overlapping cuts", pair().write(1).inject("power-cut").cut("n2"), {"power-cut": 1}),
            ("escaped files", Script().write(1).cut(escaped_files=["/var/wal"]),
             "!power cuts did not reach /var/wal"),
            ("data among the logs", Script().write(1).cut().note("spared", file="log/wal"),
             "!power cuts did not reach log/wal"),
            ("no files", Script().write(1).cut(covered_files=0), "!power cuts did not reach any"),
            ("another server", Script().inject("kill").write(1).heal(), "writes were ack"),
            ("a kill promises nothing", Script().inject("kill").heal().write(1), "no write of"),
            ("nor beside a cut of one node",
             pair().cut().inject("kill").inject("kill", "n2").heal().write(1), "no write of"),
            ("a lost write", Script().write(1).write(2).cut().note("phase", name="sweep"),
             "violated")):
        yield f"durability: {name}", script.read(1).claim("durability"), expected
    text = Script().write(1).inject("kill").heal().read(1).check()
    yield "a kill is no power cut", "durability (1; not tested for power cuts)" in text, True
    for name, script, uncut in (
            ("a kill", Script().write(1).inject("kill").heal(), True),
            ("a cut of one node", pair().write(1).cut(), True),
            ("a cut that keeps all", Script().write(1).cut(keeps_data=True), True),
            ("a cut of all", Script().write(1).cut(), False)):
        items = json.loads(script.read(1).check("--format=json"))["properties"]
        yield f"is {name} too mild?", any(one.get("uncut") for one in items), uncut
    for fault in "partition", "net-drop", "net-hold", "pause":
        text = Script(nodes=["n1", "n2"]).inject(fault).write(1).read(1).heal().read(1).check()
        yield f"is {fault} a partition?", "under partitions" not in text, fault != "pause"


def stale_reads() -> Iterator[Point]:
    for name, script, expected in (
            ("another node", pair().write(1).read(1, "n2"), {"none": 1}),
            ("the same node", pair().write(1).read(1), "no write was read across"),
            ("a late read", pair().write(1).wait(9).read(1, "n2"), "no write was read across"),
            ("a fault", pair().write(1).inject("pause").wait(9).heal().read(1), {"pause": 1}),
            ("the old value may return", Script().write(1).write(1, "unknown").write(2).read(2),
             "no read followed"),
            ("a cache", Script().write(1).read(1).inject("kill").read(1).heal(), "!reads were"),
            ("eventual consistency",
             Script("set-full", stale_reads=True).call("add", {"key": 0, "value": 1}).read([1]),
             None)):
        yield f"stale reads: {name}", script.claim("stale_read"), expected
    yield "writes alone earn nothing", "held: nothing\n" in Script().write(1).check(), True


def others() -> Iterator[Point]:
    refused = Script().write(1).write(2).cas(1, 3)
    yield "a CAS that never swaps", refused.claim("compare_and_set"), "!no 'cas' succeeded"
    stale = refused.cas(2, 4, "ok").read(4).write(5).read(4).read(5)
    yield ("a stale read hides losses, but no broken CAS",
           [stale.claim(p) for p in ("stale_read", "lost_write", "compare_and_set")],
           ["violated", "unknown", {"none": 1}])
    for name, script, tested in (
            ("a key that exists", Script().write(1), False),
            ("a deleted key", Script().write(1).call("delete", {"key": 0}), True),
            ("a key that was never written", Script(), True)):
        text = script.cas(9, 8).write(2).cas(2, 3, "ok").cas(2, 4).check()
        yield f"a CAS of {name}", "not tested for missing keys" not in text, tested
    broken = Script().write(1)
    for _ in range(50):
        broken.call("read", {"key": 0}, "fail")
    yield "a function that fails", broken.claim("functions"), "!none of 50 attempts of 'read'"
    full = Script().write(1).note("ready", serves=True).write(2, "fail")
    full.events[-1]["error"] = "no_space"
    yield "a full disk", full.note("progress", untested="full").claim("progress"), "!the system ref"
    pool = Script("slots").call("allocate", {}, "unknown").cut().call("allocate", {}).note("audit")
    yield "a used-up pool", pool.claim("pool_leak"), "!nothing was granted"
    queue = Script("total-queue").call("enqueue", {"value": 1}).call("dequeue", {}, "unknown")
    yield ("a dequeue that could explain the loss",
           queue.call("drain", {}, value=[1]).claim("lost_write"), "!indeterminate dequeues")
    first, second = ({"lock": 0, "owner": owner} for owner in (1, 2))
    lock = Script("mutex").call("acquire", first).call("release", first).call("acquire", second)
    yield "a lock without contention", lock.claim("mutual_exclusion"), "!no client asked"
    lock.call("acquire", first, "fail").call("release", second)
    yield "a lock that refuses", lock.claim("mutual_exclusion"), {"none": 1}
    serial = Script("list-append")
    for n in (1, 2):
        serial.call("txn", {"value": [["r", 0, None], ["append", 0, n]]},
                    value=[["r", 0, [1][:n - 1]], ["append", 0, n]])
    yield "serial transactions", serial.claim("isolation"), "!no transaction read"
    bank = Script("bank")
    for source, target, kind in ((None, 0, "ok"), (0, 1, "ok"), (1, 0, "unknown")):
        bank.call("transfer", {"from": source, "to": target, "amount": 5}, kind)
    yield ("a transfer that could explain old balances",
           bank.call("read", {}, value=[[0, 0], [1, 5]]).claim("stale_read"), "no read")
    seats = Script("reservations").call("reserve", {"resource": 0, "holder": 1}).cut()
    yield "an undisputed reservation", seats.claim("double_allocation"), "!no reserve met"
    seats.call("reserve", {"resource": 0, "holder": 2}, code="refused")
    yield "a defended one", seats.claim("durability"), {"power-cut": 1}
    del seats.events[-1]["fields"]["code"]
    yield "and its falsification", seats.claim("double_allocation"), "violated"


def pools() -> Iterator[Point]:
    def pool(rounds: int) -> Script:
        script = Script("slots")
        for _ in range(rounds):
            script.call("allocate", {}, value=0).call("free", {"value": 0})
        return script.call("allocate", {}, value=0).cut()

    def seat(holder: Any) -> Script:
        script = Script("reservations").call("reserve", {"resource": 0, "holder": 1}).cut()
        return script.call("read", {"resource": 0, "claim": "linearizable"}, value=holder)

    for name, script, expected in (
            ("another slot", pool(4).call("allocate", {}, value=1), {"power-cut": 1}),
            ("the same slot", pool(4).call("allocate", {}, value=0), "unknown"),
            ("no allocation", pool(4), "!no write of the last"),
            ("an indeterminate free", pool(4).call("free", {"value": 0}, "unknown"), "no write"),
            ("an endless pool", pool(0).call("allocate", {}, value=1), "the pool seldom"),
            ("a refusal", pool(0).call("allocate", {}), {"power-cut": 1}),
            ("a read of the holder", seat(1), {"power-cut": 1}),
            ("a forgotten holder",
             seat(None).call("reserve", {"resource": 0, "holder": 2}, code="refused"), "unknown")):
        yield f"durability of a pool: {name}", script.claim("durability"), expected


def vanished_slots() -> Iterator[Point]:
    def pool(lag_s: int = 0) -> Script:
        """Has handed out its three slots, and slot 0 has come back twice."""
        script = Script("slots")
        for slot in range(3):
            script.call("allocate", {}, value=slot)
        for _ in range(2):
            script.call("free", {"value": 0}).wait(lag_s).call("allocate", {})
            script.call("allocate", {}, value=0)
        return script

    def doubt(script: Script) -> Script:
        for _ in range(3):
            script.call("allocate", {}, "unknown")
        return script

    def lose(script: Script) -> Script:
        return script.call("free", {"value": 1}).wait(2).call("allocate", {})

    for name, script, expected in (
            ("beside indeterminate allocations", lose(doubt(pool())), {"none": 1}),
            ("before them", doubt(lose(pool())), "unknown"),
            ("long after them", lose(doubt(pool()).wait(9)), {"none": 1}),
            ("before them, in a lazy pool", doubt(lose(pool(3))).wait(9), {"none": 1})):
        script.note("ready").call("free", {"value": 0}).call("allocate", {}, value=0)
        script.call("allocate", {}).note("audit")
        yield f"a slot vanishes {name}", script.claim("pool_leak"), expected
    drained = pool().cut().call("free", {"value": 0}).call("allocate", {}, value=0)
    for slot in range(3):
        drained.call("free", {"value": slot})
    doubt(drained).note("ready").call("allocate", {}).note("audit")
    yield "a pool that ends empty", drained.claim("pool_leak"), "!nothing was granted after"


def unmet_faults() -> Iterator[Point]:
    def under(script: Script, *faults: str) -> Script:
        script.write(1)
        for fault in faults:
            script.inject(fault).heal()
        return script.read(1)

    for name, script, expected in (
            ("a pause", under(pair(), "pause"), ["partitions, restarts; " + ADVICE]),
            ("a kill", under(pair(), "kill"), ["partitions; " + ADVICE]),
            ("one node", under(Script()), ["restarts; " + ADVICE]),
            ("both", under(pair(), "stop", "partition"), []),
            ("an early CAS", under(Script().write(2).cas(2, 3, "ok").cas(2, 4), "kill"),
             ["restarts (compare-and-set); run longer"])):
        yield f"unmet faults: {name}", re.findall("tested: under (.*)", script.check()), expected


def unchecked() -> Iterator[Point]:
    yield "no 'remembers'", Script().write(1).claim("duplicate_execution"), "retries are not known"
    for model in MODELS:
        world = World(model, SEED)
        listed = {item["property"] for item in check_events(world, world.events)["properties"]}
        yield f"{model} mentions losses", {"lost_write", "durability"} - listed, set()
    bank = Script("bank").call("transfer", {"from": None, "to": 0, "amount": 5})
    transfer = {"from": 0, "to": 1, "amount": 1}
    pending = bank.note("phase", name="load").invoke("transfer", transfer)
    bank.call("read", {}, value=[[0, 5]]).record("ok", fields={"code": "refused"}, **pending)
    yield "a bank that refuses all", bank.claim("isolation"), "!no transfer succeeded"
    yield "a refusal is no rival", bank.call("transfer", transfer).claim("isolation"), "!no read"
    aborted = Script("list-append").call("txn", {"value": [["append", 0, 1]]}, "fail")
    aborted.call("txn", {"value": [["r", 0, None]]}, value=[["r", 0, []]])
    aborted.events[-2]["fields"]["mutation"] = False
    yield "all transactions abort", aborted.claim("lost_write"), "!no txn succeeded"


def starved_audits() -> Iterator[Point]:
    for seconds, kind, expected in ((5, "ok", "violated"), (10, "ok", "violated"),
                                    (5, "unknown", "unknown")):
        pool = Script("slots").call("allocate", {}, value=0).call("free", {"value": 0})
        pool.wait(5).call("allocate", {}, kind).wait(5).call("allocate", {})
        pool.note("host", starved="busy", span_ms=seconds * 1000)
        pool.note("audit", stalled=True, waited_ns=10**10, pool_size=5)
        yield f"a leak, starved for {seconds} of 10 s, {kind}", pool.claim("pool_leak"), expected


def long_imports() -> Iterator[Point]:
    write, read = ("".join(f"{{:process 0 :type :{kind} :f :{f} :value 1}}\n"
                           for kind in ("invoke", "ok")) for f in ("write", "read"))
    padding = write.replace("value 1", "value 2") * 100000
    for name, text, expected in (("early", write + read + padding, "no stale read (1+)"),
                                 ("late", padding + write + read, "no stale read (1)")):
        with open("h.edn", "w") as out:
            out.write(text)
        printed = subprocess.check_output([f"{BUILD}/ordeal-check", "h.edn"], text=True)
        yield f"a long import with its only read {name}", expected in printed, True


def locks() -> Iterator[Point]:
    first, second = ({"lock": 0, "owner": owner, "ttl_ms": 4000} for owner in (1, 2))

    def contend(s: Script) -> Script:
        return s.call("acquire", second, "fail").call("release", first)

    for model in ("mutex", "lease"):
        after = contend(Script(model).cut().call("acquire", first))
        yield f"{model}: contention after a cut", after.claim("mutual_exclusion"), {"none": 1}
        yield "tests no durability", after.claim("durability"), "no lock was held"
        across = contend(Script(model).call("acquire", first).cut())
        yield "a lock across a cut does", across.claim("durability"), {"power-cut": 1}
        alone = Script(model).call("acquire", first).cut().call("release", first)
        yield "but not without a rival", alone.claim("durability"), "no lock was held"
        gone = contend(Script(model).call("acquire", first).call("release", first, "unknown").cut())
        yield "nor after an indeterminate release", gone.claim("durability"), "no lock was held"
    for error, expected in (("held", {"power-cut": 1}), ("connection", "no lock was held")):
        lost = Script("mutex").call("acquire", first).call("acquire", second, "fail")
        lost.events[-1]["error"] = "held"
        lost.cut().call("acquire", second, "fail").events[-1]["error"] = error
        lost.call("release", first, "unknown")
        yield f"a lost release after the error '{error}'", lost.claim("durability"), expected
    late = contend(Script("lease").call("acquire", first).cut().wait(5))
    yield "nor after the TTL", late.claim("durability"), "no lock was held"
    for function in ("renew", "acquire"):
        taken = Script("lease").call("acquire", first).wait(5).call("acquire", second)
        taken.call(function, first, "fail").call("release", second)
        yield (f"late holders after a refused {function}",
               "late holders" in taken.check("--format=json"), function != "renew")


def stale_releases() -> Iterator[Point]:
    stock = 9  # more holders than a witness has room for

    def args(holder: int) -> Json:
        return {"resource": 0, "holder": holder, "stock": stock}

    def released(others: int) -> Script:
        """Holder 1 releases again, after so many others have got a unit."""
        script = Script("reservations").call("reserve", args(1)).call("release", args(1))
        for holder in range(others):
            script.call("reserve", args(10 + holder))
        return script.call("release", args(1))

    for name, script, tested in (
            ("and a refusal", released(stock), True),
            ("with a unit to spare", released(stock - 1).call("reserve", args(2)), False),
            ("whose victim may be gone",
             released(stock).call("release", args(10)).call("reserve", args(2)), False)):
        text = script.call("reserve", args(3), code="refused").check()
        yield (f"a stale release {name}",
               ("no double allocation (1" in text, "stale releases" not in text), (True, tested))
    oversold = released(stock).call("reserve", args(3))
    witness = json.loads(oversold.check("--format=json"))["findings"][0]["events"]
    yield "the witness has the stale release", len(oversold.events) - 4 in witness, True
    for name, stale, hint in ("with", True, None), ("without", False, "ttl_ms"):
        first, second, third = ({"resource": 0, "holder": h, "ttl_ms": 9000} for h in (1, 2, 3))
        script = Script("reservations").call("reserve", first).call("release", first)
        script.call("reserve", second).wait(3)
        if stale:
            script.call("release", first)
        found = json.loads(script.call("reserve", third).check("--format=json"))["findings"][0]
        yield f"the hint for an overlap {name} a stale release", found.get("setting"), hint


def fencing() -> Iterator[Point]:
    write = {"client": 1, "lock": 0, "token": 1, "key": 0, "expected": None, "value": 1}

    def grants(lock: int) -> Script:
        return (Script().call("acquire", {"client": 1, "lock": 0}, token=1)
                .call("acquire", {"client": 2, "lock": lock}, token=2))

    yield "an old token is accepted", grants(0).call("cas", write).claim("fencing"), "violated"
    yield "or refused", grants(0).call("cas", write, "fail").claim("fencing"), {"none": 1}
    yield ("or meets a dead node",
           grants(0).inject("kill").call("cas", write, "fail").heal().claim("fencing"), "no write")
    yield "a grant of another lock", grants(1).call("cas", write).claim("fencing"), "no write"
    slow = Script()
    delayed = slow.invoke("acquire", {"client": 2, "lock": 0})
    slow.call("acquire", {"client": 1, "lock": 0}, token=1)
    slow.record("ok", fields={"token": 0}, **delayed)
    yield "an older grant that arrives late", slow.call("cas", write).claim("fencing"), "no write"
    yield "a register without locks", Script().write(1).claim("fencing"), None


def main() -> None:
    points = [*falsified(), *falsified_responses(), *durability(), *stale_reads(), *others(),
              *pools(), *vanished_slots(), *locks(), *stale_releases(), *fencing(), *long_imports(),
              *unmet_faults(), *unchecked(), *starved_audits()]
    for number, (name, result, expected) in enumerate(points, 1):
        good = str(result).startswith(expected) if isinstance(expected, str) else result == expected
        print(f"{'ok' if good else 'not ok'} {number} - {name}")
        if not good:
            print(f"# expected {expected}, got {result}")
    print(f"1..{len(points)}")


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    main()
