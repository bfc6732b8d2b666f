#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Each rule of the checkers of jobs, with a small history on either side of it."""
import json
import subprocess
import tempfile
from collections.abc import Callable
from functools import partial
from typing import Any

from story import CHECK, DB, UNSET, Story, asked, entry, outcome_of, plan, point

DUPLICATE, LOST, VALID = "duplicate_effect", "lost_job", "valid"
SHARED, CROWDED = "job_overlap: two workers in one job", "job_overlap: lane over its limit"
REMEMBERS: dict[str, Any] = {"remembers": True, "retries": {"for": "forever"}}


def case(name: str, story: Story, expected: str) -> None:
    point(name, outcome_of(story.analyze()), expected)


def claim(name: str, story: Story, checker: str, key: str, expected: object) -> None:
    point(name, entry(story.analyze(), checker).get(key), expected)


def twice(promise: str = "at_least_once", again: float = 34, **first: Any) -> Story:
    return Story(promise=promise).job(5, 1).job(30, 7, **first).call(again, 7, "n4")


def starved(story: Story) -> Story:
    return story.note(33, "host", span_ms=4000, starved="load")


def depends(name: str, story: Callable[..., Story], violation: str, key: str,
            lenient: object) -> None:
    """The strict value gives a violation, the lenient one a pass, and no key asks for both."""
    strict = story().meta["downstream"][key]
    unset = story(**UNSET).analyze()
    point(name, [outcome_of(story().analyze()), outcome_of(story(**{key: lenient}).analyze()),
                 unset["verdict"], asked(unset)],
          [violation, VALID, "unknown", [f"{key}: {one}".lower() for one in (strict, lenient)]])


def repeats() -> None:
    case("a repeat without a cause", twice(), DUPLICATE)
    for name, legal in (
            ("a kill", lambda promise: twice(promise).fault(30.1, "kill")),
            ("a fault of the database", lambda promise: twice(promise).fault(29, "pause", 2, DB)),
            ("a dead connection", lambda promise: twice(promise).fault(24, "kill").job(26, 2)),
            ("a lost response", lambda promise: twice(promise, end="dropped")),
            ("a slow response", lambda promise: twice(promise, took=6, held=True)),
            ("an error in its batch", lambda promise: twice(promise).job(30, 8, result="refused")),
            ("a later step's error",
             lambda promise: twice(promise).call(31, 7, "n4", step="mail", result="refused")),
            ("an exit", lambda promise: twice(promise).note(30.5, "exit", status=0)),
            ("a lost link", lambda promise: twice(promise).note(32, "call_link", up=False)),
            ("starvation",
             lambda promise: starved(twice(promise).read(31, 1, None, 1.2))),
            ("a stalled server", lambda promise: twice(promise).read(31, 1, None, 2.5)),
            ("a much later power cut", lambda promise: twice(promise, 60).fault(55, "power-cut"))):
        point(f"a repeat after {name}", [outcome_of(legal(one).analyze()) for one in (
            "at_least_once", "at_most_once", "exactly_once")], [VALID, DUPLICATE, DUPLICATE])
    claim("legal repeats are counted", twice(end="dropped"), DUPLICATE, "legal", 1)
    case("a fault long before the job", twice().fault(2, "kill"), DUPLICATE)
    case("a fault after the repeat", twice().fault(35, "kill"), DUPLICATE)
    case("a kill long after the job", twice(again=60).fault(55, "kill"), DUPLICATE)
    case("a downstream fault that missed it", twice().fault(29, "downstream-error", 9), DUPLICATE)
    case("another worker's error", twice().job(30, 8, node="n4", result="refused"), DUPLICATE)
    case("starvation shorter than any lease",
         starved(twice(again=30.1).read(30, 1, None, 1.2)), DUPLICATE)
    case("starvation with prompt answers", starved(twice()), DUPLICATE)
    case("unless a thread waited for a CPU",
         twice().note(33, "host", span_ms=4000, delay_ms=1200, starved="load"), VALID)
    claim("an excuse names its event", twice().fault(30.1, "kill"), DUPLICATE, "excuses",
          [{"job": "7", "cause": "kill", "event": 8}])
    raced = Story().submit(1, 7).call(6, 7).call(6.01, 7, "n4")
    case("workers race for a job that has waited", raced, f"{DUPLICATE}; {SHARED}")
    case("a job that outlasts its lease in a buffer",
         raced.having(downstream={"lease": "4s", "prefetch": True}), VALID)
    for again, expected in (4.1, SHARED), (5.1, VALID):
        case(f"a long job is taken again after {again - 1:.1f} s of its lease",
             Story().job(1, 7, took=5).call(again, 7, "n4", result="in_progress"), expected)
    case("a replay by its key", Story(promise="exactly_once").job(1, 7).call(
        2, 7, result="replayed"), VALID)
    case("two steps", Story().job(1, 7).call(1.02, 7, step="mail"), VALID)
    case("two submissions", twice().submit(31, 7, "unknown"), VALID)
    case("one submission with a retry", Story().having(**REMEMBERS).submit(1, 7, operation=1).call(
        1.1, 7).submit(2, 7, operation=1).call(2.1, 7), DUPLICATE)
    case("names that only look alike", Story().job(1, "7").job(2, "07").job(3, -7).job(
        4, 2**62).job(5, "7" * 30).call(6, None).call(7, None).wait(), VALID)
    hostile = "\x1b[2J<b>" + "ü" * 200
    text = Story().job(1, hostile).call(2, hostile).analyze()["findings"][0]["text"]
    point("a name is shortened plain text", ("\x1b" in text, "ü..." in text), (False, True))


def needless() -> None:
    """Each cause excuses a repeat only if 'repeats_after' has its word."""
    words = ["crash", "pause", "lost_response", "slow_call"]

    def after(story: Story, allowed: object) -> Story:
        return story.having(downstream=story.meta["downstream"] | {"repeats_after": allowed})

    for name, word, story in (
            ("a kill", "crash", lambda: twice().fault(30.1, "kill")),
            ("a store's power cut", "crash", lambda: twice().fault(30.1, "power-cut", 1, DB)),
            ("an exit", "crash", lambda: twice().note(30.5, "exit", status=0)),
            ("a pause", "pause", lambda: twice().fault(30.1, "pause")),
            ("a partition", "pause", lambda: twice().fault(30.1, "partition")),
            ("a clock fault", "pause", lambda: twice().fault(30.1, "clock-bump")),
            ("starvation", "pause", lambda: starved(twice().read(31, 1, None, 1.2))),
            ("a lost response", "lost_response", lambda: twice(end="dropped")),
            ("a lost response after a slow call", "lost_response", lambda: twice(
                end="dropped").call(30.006, 7, took=0.002, held=True, step="mail")),
            ("a held call", "slow_call", lambda: twice(again=37, took=6, held=True)),
            ("a timeout", "slow_call", lambda: twice(took=2, held=True, end="hung_up")),
            ("a long job", "slow_call", lambda: twice(again=37, took=6))):
        others = [one for one in words if one != word and (
            one != "slow_call" or "slow" not in name)]
        point(f"only '{word}' allows a repeat after {name}",
              [outcome_of(after(story(), one).analyze()) for one in ([word], others, "undeclared")],
              [VALID, VALID if word == "crash" else DUPLICATE,
               "unknown" if word == "slow_call" else VALID])
    point("the unset key is asked for",
          asked(after(twice(took=3, held=True), "undeclared").analyze()),
          [f"repeats_after: [{', '.join(some)}]" for some in (words[:3], words)])
    case("a long call is no wait in a buffer",
         after(twice(again=37, took=6, held=True).having(
             downstream={"lease": "4s", "prefetch": True}), words[:3]), DUPLICATE)
    claim("the hint names the key", after(twice(end="dropped"), ["crash"]), DUPLICATE, "setting",
          "repeats_after")
    case("no value allows a repeat without a cause", after(twice(), "undeclared"), DUPLICATE)


def buffers() -> None:
    def batches(count: int, victims: int, again_s: float = 0.3, **downstream: Any) -> Story:
        """A worker takes four jobs at once, and the last ones wait for 2.1 s."""
        story = Story(**downstream)
        for job in range(4 * count):
            at, place = 10 * (job // 4), job % 4
            story.submit(at, job).call(at + 0.01 + 0.7 * place, job)
            if place == 3 and job // 4 < victims:
                story.call(at + 2.11 + again_s, job, "n4")
        return story

    for name, victims in ("once", 1), ("in each batch", 8):
        depends(f"a lease expires in a buffer {name}", partial(batches, 8, victims), DUPLICATE,
                "prefetch", True)
    case("the habit also explains overlaps", batches(8, 8, 0.01, prefetch=True), VALID)
    found = batches(8, 8, **UNSET).call(11, 4).analyze()["findings"]
    point("no key explains the repeat of a job that did not wait, which is the witness",
          [one["text"].split()[:2] for one in found], [["job", "4"]])
    depends("two jobs in a lane have waited", lambda **keys: Story(lane="/lane", **keys).submit(
        9, 7).submit(9, 8).call(12, 7, lane=1).call(12.01, 8, "n4", lane=1), CROWDED,
        "prefetch", True)
    reason = entry(batches(8, 1, **UNSET).analyze(), DUPLICATE)["reason"]
    point("the reason has both lines, and the witness",
          [one in reason for one in ("'prefetch: false'", "'prefetch: true'", "job 3 took")],
          [True] * 3)
    both = batches(8, 1, **UNSET).job(200, 99).fault(200.1, "kill", 1, "n4").call(204, 99, "n4")
    point("two anomalies ask for two keys", asked(both.analyze()),
          ["prefetch: false", "prefetch: true", "rebalances: false", "rebalances: true"])


def bystanders() -> None:
    def other(at: float = 30.1, fault: str = "kill") -> Story:
        return twice().fault(at, fault, 1, "n4")

    case("the kill of a worker that never held the job", other(), DUPLICATE)
    case("or was already dead", other(29.5), DUPLICATE)
    case("or had exited", twice().add(29, "note", "exit", {"status": 0}, node="n4"), DUPLICATE)
    case("one that may have held the waiting job", other(30.005), VALID)
    case("one that ran another step", other().call(30.07, 7, "n4", step="mail"), VALID)
    case("one that has a port", other().having(portless=["n3"]), VALID)
    case("one that never calls, such as a relay",
         Story().job(30, 7).call(34, 7).fault(30.1, "kill", 1, "n4"), VALID)
    case("one whose end starts a rebalance", other().having(downstream={"rebalances": True}), VALID)
    for fault in "pause", "partition", "power-cut":
        case(f"one that may keep a lock after a {fault}", other(fault=fault), VALID)
    case("a restarted worker takes a running job",
         Story().fault(1, "kill", 1, "n4").job(3, 7).call(3.02, 7, "n4", result="in_progress"),
         SHARED)
    depends("only the key tells whether it does", lambda **keys: Story(**keys).job(30, 7).call(
        34, 7, "n4").fault(30.1, "kill", 1, "n4"), DUPLICATE, "rebalances", True)


def paths() -> None:
    def posts(first: str, second: str, end: str = "dropped", **downstream: Any) -> Story:
        return Story(**{"promise": "exactly_once"} | downstream).job(1, 1).job(
            9, 7, step=first, end=end).call(10, 7, step=second)

    ids = "PUT /v1/pay/ab12cd34", "PUT /v1/pay/77"
    case("a retry with a new id in its path", posts(*ids), DUPLICATE)
    case("which is legal at least once", posts(*ids, promise="at_least_once"), VALID)
    case("a repeat or a fan-out", posts(*ids, "answered", promise="at_least_once"), "unknown")
    case("declared steps", posts(*ids, steps=2), VALID)
    case("a fallback or a compensation", posts("POST /pay", "POST /backup"), "unknown")
    case("with 'step: path'", posts("/pay", "/refund"), VALID)
    case("an optional step", posts("POST /step1", "POST /step2", "answered"), VALID)
    case("which other jobs have too",
         posts("POST /pay", "POST /mail").call(2, 1, step="POST /mail"), VALID)
    unnamed = Story(promise="at_most_once").job(2, 7, end="dropped")
    case("a login after a lost response", unnamed.call(3, None, step="POST /login"), VALID)
    case("a retry that names no job", unnamed.call(4, None), "unknown")
    case("unless such calls are usual", unnamed.call(1, None), VALID)
    point("a finding says if no call had a key", [
        "with 'key'" in json.dumps(twice("exactly_once", key=key, end="dropped").analyze())
        for key in (None, "k")], [True, False])


def overlaps() -> None:
    def lanes(second: int = 1, limit: int = 1, **first: Any) -> Story:
        return Story(lane="/lane", concurrency=limit).job(1, 7, lane=1, **first).job(
            1.02, 8, node="n4", lane=second)

    def shared() -> Story:
        return Story().submit(1, 7, operation=1).call(1.01, 7).call(
            1.02, 7, "n4", result="in_progress")

    case("two workers in a job", shared(), SHARED)
    case("and Ordeal stops the nodes", shared().note(1.2, "standstill").note(1.3, "exit"), SHARED)
    case("after another job's 409", shared().call(1.001, 6, result="in_progress"), SHARED)
    case("after a pause", shared().fault(0.5, "pause"), VALID)
    case("two jobs in a lane", lanes(), CROWDED)
    case("before the first is refused", lanes(result="refused"), CROWDED)
    queued = Story(lane="/lane", prefetch=False).submit(1, 7).submit(1, 8).call(
        30, 7, lane=1).call(30, 8, lane=1)
    case("that have waited in the queue", queued, CROWDED)
    case("some seconds after starvation",
         queued.read(22, 7, None, 1.5).note(24, "host", span_ms=3000, starved="load"), CROWDED)
    case("even through a fault", queued.fault(2, "pause").job(4, 9, lane=2), CROWDED)
    case("no call names its lane", Story(lane="/lane").job(1, 7).wait(), "unknown")
    case("in two lanes", lanes(2), VALID)
    case("within its limit", lanes(limit=2), VALID)
    case("beyond that", lanes(limit=2).job(1.03, 9, lane=1), CROWDED)
    case("one after the other", lanes(took=0.01), VALID)
    case("the first had hung up", lanes(end="hung_up"), VALID)
    case("the first was held", lanes(took=9, held=True), VALID)
    case("parallel steps", lanes(2).call(1.02, 7, step="mail", lane=1), VALID)
    point("lanes are tested only if a job had to wait", [
        "lanes" in entry(one.analyze(), "job_overlap")["untested_for"]
        for one in (lanes(2), lanes(2).submit(1.02, 9).call(1.1, 9, lane=1))], [True, False])


def exclusive_workers() -> None:
    def keyed(request_s: float, **downstream: Any) -> Story:
        return Story(promise="exactly_once", **downstream).request(
            1, "submit", {"job": 7, "mutation": True}, {}, 0, request_s).call(
            1.01, 7, key=7).call(1.02, 7, "n4", key=7, result="in_progress")

    for name, request_s in ("a request and a relay", 0.1), ("workers", 0):
        depends(f"{name} overlap with one key", partial(keyed, request_s), SHARED, "exclusive",
                False)

    def retried(second: int = 1, job: int = 7, **downstream: Any) -> Story:
        return Story(**downstream).having(**REMEMBERS).submit(1, 7, operation=1).submit(
            1, 7, operation=second).call(1.01, job).call(1.02, job, "n4", result="in_progress")

    depends("a retried submission is one job", retried, SHARED, "exclusive", False)
    case("so is one that no submission names", retried(job=8, exclusive=True), SHARED)
    case("two submissions are two", retried(2, exclusive=True), VALID)


def dead_letters() -> None:
    def failed(count: int, fault: str, at: float = 3, **downstream: Any) -> Story:
        story = Story(**downstream).job(1, 1).fault(at, fault).job(at + 2, 2).wait()
        for job in range(10, 10 + count):
            story.submit(2, job).read(101, job, "failed")
        return story

    for count, fault in (1, "kill"), (21, "kill"), (1, "release-upgrade"):
        depends(f"{count} dead letters without a call after a {fault}",
                partial(failed, count, fault), LOST, "dead_letters", True)
    case("no key explains many after an upgrade", failed(21, "release-upgrade", **UNSET), LOST)
    case("or one long before a fault", failed(1, "kill", 50, **UNSET), LOST)
    for count, state in (2, "held"), (3, "untested"):
        found = entry(failed(count, "kill", promise="at_most_once").job(60, 3).submit(2, 4)
                      .analyze(), LOST)
        point(f"3 met and {count + 1} excused", (found["state"], found.get("obligations")),
              (state, {"met": 3, "excused": count + 1}))


def queued_jobs() -> None:
    for run_s, count in (2.1, 0), (5, 1):
        story = Story().job(1, 1).submit(2, 7).call(run_s, 7).fault(3, "release-upgrade").job(
            4.5, 2).job(4.6, 3).note(9, "upgrade", complete=True).wait()
        lost, upgrade = (entry(story.analyze(), name) for name in (LOST, "upgrade"))
        point(f"a restart with {count} queued jobs", (
            lost["opportunities"], "jobs that are queued at a restart" in lost["untested_for"]),
            (2 + count, not count))
        point("holds as an upgrade", (upgrade["state"], "queued jobs" in upgrade.get(
            "untested_for", [])), ("held", not count))


def losses() -> None:
    def missing(outcome: str = "ok", **downstream: Any) -> Story:
        return Story(**downstream).job(1, 1).submit(2, 7, outcome).job(3, 2)

    def refused(**downstream: Any) -> Story:
        return missing(**downstream).call(2.1, 7, result="refused").wait()

    case("a lost job", missing().fault(2, "kill").wait(), LOST)
    case("an indeterminate submission", missing("unknown").wait(), VALID)
    case("a late job", missing().call(130, 7).wait(), VALID)
    case("no retry after an error", refused(**UNSET), LOST)
    depends("attempts that are used up", lambda **keys: refused(**keys).call(
        4, 7, result="refused"), LOST, "dead_letters", True)
    depends("a dead letter", lambda **keys: refused(**keys).read(101, 7, "FAILED"), LOST,
            "dead_letters", True)
    starved_letter = refused(**UNSET).read(101, 7, "failed").note(
        139, "host", span_ms=30000, starved="load").analyze()
    point("a starved host does not hide the key", (
        asked(starved_letter)[:1], entry(starved_letter, LOST).get("infra")),
        (["dead_letters: false"], None))
    case("a failure without a cause", missing(**UNSET).read(101, 7, "failed").wait(), LOST)
    case("done without an effect", missing().read(9, 7, "done").wait(took=0), LOST)
    case("another job's key", missing().call(3, 7, result="key_reused").wait(), LOST)
    case("a missing step", missing("fail", steps=2).call(4, 1, step="mail").wait(), LOST)
    case("at most once, after a kill", missing(promise="at_most_once").fault(2, "kill").wait(),
         VALID)
    late_kill = missing(promise="at_most_once").fault(9, "kill").wait()
    case("but not long before it", late_kill, LOST)
    case("unless other jobs waited so long", late_kill.submit(2, 8).call(7, 8), VALID)
    case("however long the lease", missing(promise="at_most_once", lease="30s").fault(9, "kill")
         .wait(), LOST)
    case("and without one", missing(promise="at_most_once").wait(), LOST)
    case("a long lease, and no fault", missing(lease="4h").wait(), LOST)
    case("or a much later one", missing(lease="4h").fault(60, "kill").wait(), LOST)
    for name, story in (("a long lease", missing(lease="4h").fault(2, "kill").wait()),
                        ("no wait", missing()), ("a backlog", missing().wait(draining=True)),
                        ("a lost link", missing().note(2, "call_link", up=False).wait())):
        claim(f"with {name}, loss is not tested", story, LOST, "state", "untested")
    claim("a starved host", missing().wait().note(139, "host", span_ms=30000, starved="load"),
          LOST, "infra", True)
    case("on which the server answers promptly", missing().wait().read(120, 7, None).note(
        139, "host", span_ms=30000, starved="load"), LOST)
    stopped = missing().wait()
    for job in range(10, 20):
        stopped.submit(job, job)
    case("workers that stop", stopped, "lost_job: workers stopped")
    case("no call at all", Story().submit(1, 7).wait(), "unknown")
    case("calls with other names", Story().submit(1, 7).call(2, "a7b2").wait(), "unknown")
    named = Story().submit(1, 7).call(2, "order-7").submit(3, 8).call(4, "refund-8").wait()
    case("only one form of name counts", named, LOST)
    case("text around a job's number", named.call(5, "order-8"), VALID)
    claim("starvation does not explain a reused key", missing().call(3, 7, result="key_reused")
          .wait().note(139, "host", span_ms=30000, starved="load"), LOST, "infra", None)


def absences() -> None:
    def after_kill(lost: range, waits_until: float = 0, state: str | None = None,
                   **downstream: Any) -> Story:
        """A job comes each second. The kill's own aftermath ends at 22 s."""
        story = Story(**{"promise": "at_most_once"} | downstream).fault(10, "kill").wait()
        for job in range(60):
            story.submit(job + 0.5, job)
            if job in lost:
                story.read(101, job, state)
            else:
                story.call(max(job + 0.51, waits_until * (job >= 10)), job)
        return story

    def results(lost: range, **rest: Any) -> list[str]:
        return [outcome_of(after_kill(lost, **rest, **keys).analyze())
                for keys in (UNSET, {}, {"resume": "20s"})]

    point("one job is dropped long after a kill", results(range(28, 29)), [LOST, LOST, VALID])
    point("all are, or the workers are away", results(range(10, 30)), ["unknown", LOST, VALID])
    point("for longer than declared", results(range(10, 50)), ["unknown", LOST, LOST])
    depends("the lenient value is the time for which they were away",
            partial(after_kill, range(10, 30)), LOST, "resume", "20s")
    point("workers are back within the aftermath", results(range(10, 21)), [VALID] * 3)
    point("a full queue shows that they were away", results(range(15, 30), waits_until=30),
          [VALID] * 3)
    point("as does one whose first jobs are lost", results(range(10, 12), waits_until=30),
          [VALID] * 3)
    case("two jobs that swap places show nothing",
         after_kill(range(10, 31), **UNSET).call(31.6, 30), "unknown")
    case("all jobs fail for long after the kill", after_kill(
        range(10, 30), state="failed", promise="at_least_once", dead_letters=True, resume=None),
        "unknown")


def submissions() -> None:
    def orders(field: str) -> Story:
        return Story(**{"from": [f"order.{field}"]}).having(model="none", own="operations").submit(
            1, 0, operation=1, function="order", id="a").submit(
            2, 0, operation=2, function="order", id="b").submit(3, 0, id="c").wait()

    for outcome, code, expected in (("ok", "refused", "refused_job"), ("fail", "", "refused_job"),
                                    ("unknown", "", VALID)):
        case(f"an effect after {outcome} {code}",
             Story().job(1, 1).submit(2, 7, outcome, code=code).call(3, 7), expected)
    case("a failure, and then a success", Story().submit(1, 7, "fail").job(2, 7), VALID)
    case("a timeout, and then a refusal", Story().having(**REMEMBERS).submit(
        1, 7, "unknown", 1).submit(2, 7, "ok", 1, code="refused").call(3, 7), VALID)
    case("a result names the job", orders("id").call(1.001, "a").call(3, "b"), VALID)
    case("and one is lost", orders("id").call(1.001, "a"), LOST)
    case("the operation's id names it", orders("operation").call(2, f"{1:032x}"), LOST)


def states() -> None:
    def done(took: float = 0.005) -> Story:
        return Story().job(1, 7).read(2, 7, "Completed", took)

    case("a state that goes back", done().read(3, 7, "active"), "job_state: went back")
    case("concurrent reads", done(2).read(3, 7, "active"), VALID)
    case("allowed stale reads", done().having(stale_reads=True).read(3, 7, "active"), VALID)
    case("a deleted or archived job", done().read(3, 7, None).read(4, 7, "archived"), VALID)
    case("a retry of a failed job", done().read(1.1, 7, "failed").read(1.2, 7, "active"), VALID)
    for promise, expected in ("at_most_once", VALID), (
            "at_least_once", "job_state: done before its effect"):
        case(f"done too early, {promise}",
             Story(promise=promise).submit(1, 7).read(2, 7, "done").call(3, 7), expected)


def schedules() -> None:
    def ticking(count: int, **downstream: Any) -> Story:
        story = Story(tick="/tick", every="1s", **downstream).job(1, 3).wait(10)
        for tick in range(count):
            story.call(tick, "report", tick=tick)
        return story

    claim("a live schedule", ticking(12), "schedule", "state", "held")
    case("a repeated tick", ticking(12).call(3.2, None, "n4", tick=3), "schedule: repeated tick")
    case("a redelivered tick", ticking(12).fault(3, "kill").call(7, None, tick=3), VALID)
    case("a schedule that stops", ticking(11), "schedule: stopped")
    claim("behind a long lease", ticking(5, lease="1h").fault(4, "kill"), "schedule", "state",
          "untested")
    revived = ticking(6).job(25, 4).fault(30, "kill")
    revived.call(32, None, tick=32).call(33, None, tick=33)
    case("one that a restart revives", revived, "schedule: stopped")
    case("a gap after a fault", revived.fault(5.5, "kill"), VALID)
    case("no tick at all", ticking(0), "unknown")


def claims() -> None:
    def met(story: Story) -> list[str]:
        return [one["moment"] for one in entry(story.analyze(), DUPLICATE)["triggers"]
                if one["count"] and "-" in one["moment"]]

    def troubled(lease: str, node: str = "n3") -> Story:
        return Story(promise="exactly_once", lease=lease).job(1, 1).job(2, 7, end="dropped").job(
            3, 8, end="hung_up").fault(3.02, "kill", 1, node).wait()

    point("triggers", met(troubled("4s")), ["dropped-response", "effect-crash"])
    point("the crash of another node", met(troubled("4s", DB)), ["dropped-response"])
    point("the run ended before a redelivery", met(troubled("1h")), [])
    for name, story, expected in (
            ("a long pause", Story().fault(9, "pause", 5), ["expired-lease"]),
            ("a long call", Story().job(9, 7, took=5, held=True), ["expired-lease"]),
            ("a short pause", Story().fault(9, "pause", 3), []),
            ("a long pause of another node", Story().fault(9, "pause", 5, DB), [])):
        point(f"the lease and {name}", met(story.job(1, 1)), expected)
    claim("a job whose repeat would be legal tests nothing", Story().fault(1, "kill").job(1.5, 7),
          DUPLICATE, "state", "untested")
    retried = Story().having(**REMEMBERS).submit(1, 7, operation=1).call(1.1, 7).submit(
        2, 7, operation=1).wait()
    claim("an effect shows a retry's execution", retried, "duplicate_execution", "state", "held")
    claim("unless it could be a redelivery", retried.fault(1.2, "kill"), "duplicate_execution",
          "state", "untested")
    case("a malformed call", Story().job(1, 7).call(2, 7, result="perhaps"), "unknown")


def unset_leases() -> None:
    def needs(name: str, story: Story, *lines: str) -> None:
        analysis = story.analyze()
        point(name, (analysis["verdict"], asked(analysis)), ("unknown", list(lines)))

    def missing(**keys: Any) -> Story:
        return Story(**{"lease": None} | keys).job(1, 1).submit(2, 7).job(3, 2)

    needs("a job that has not come again", missing().fault(2, "kill").wait(),
          "lease: 30s", "lease: 3m")
    case("is lost with the strict line", missing(lease="30s").fault(2, "kill").wait(), LOST)
    case("also without 'recovery_s'",
         missing(lease="30s").having(recovery_s="undeclared", recovery_ns=45 * 10**9)
         .fault(2, "kill").wait(), LOST)
    case("and is not with a longer lease", missing(lease="5m").fault(2, "kill").wait(), VALID)
    case("no lease explains a loss without a cause", missing().wait(), LOST)
    needs("a job that is done before its call may run at most once",
          missing(dead_letters=None).fault(2, "kill").read(9, 7, "done").wait(),
          "promise: at_least_once", "promise: at_most_once")
    needs("a call may have outlasted the lease",
          Story(lease=None).job(5, 1, took=2).job(30, 7, took=2).call(34, 7, "n4", took=2),
          "lease: 30s", "lease: 1999ms")
    needs("also if the job comes again before that call has ended",
          Story(lease=None, exclusive=False).job(5, 1, took=2).job(30, 7, took=2).call(
              31, 7, "n4", took=2), "lease: 30s", "lease: 989ms")
    case("no lease allows a second effect under exactly_once",
         Story(lease=None, promise="exactly_once").job(5, 1).job(30, 7).call(34, 7, "n4"),
         DUPLICATE)
    case("nor two workers that begin together",
         Story(lease=None, promise="exactly_once").job(5, 1).job(30, 7).call(
             30.02, 7, "n4", result="in_progress"), SHARED)


def exports() -> None:
    for story, expected in (twice(), DUPLICATE), (twice().note(30.5, "exit", status=0), VALID):
        with tempfile.TemporaryDirectory() as work:
            with open(f"{work}/run.jsonl", "w") as history:
                history.write(story.text())
            with open(f"{work}/run.edn", "w") as exported:
                subprocess.run([CHECK.removesuffix("-check"), "history", "convert", history.name,
                                "--as", "edn"], stdout=exported, check=True)
            point(f"an export keeps the result {expected}", outcome_of(json.loads(subprocess.run(
                [CHECK, exported.name, "--format=json"], stdout=subprocess.PIPE).stdout)), expected)


for group in (repeats, needless, buffers, bystanders, paths, overlaps, exclusive_workers,
              dead_letters, queued_jobs, losses, absences, submissions, states, schedules, claims,
              unset_leases, exports):
    group()
plan()
