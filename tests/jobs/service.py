#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""The timeline of service and its rules, with a small history on either side of each."""
import os
import random
from collections.abc import Callable
from typing import Any

from story import Json, Story, entry, outcome_of, plan, point

VALID, NO_PROGRESS = "valid", "availability: no-progress"
PARTIAL, ON_NODE = "availability: partial-outage", "availability: no-progress-on-node"
UPGRADE, BACKLOG = "availability: upgrade-outage", "availability: stalled-backlog"
NODES, RECOVERY = ["n1", "n2", "n3"], {"recovery_ns": 10 * 10**9}
# Returns the outcome, the error and the latency of a request; or None if it succeeds.
Reply = tuple[str, str, float]
Service = Callable[[float, str, str, int], Reply | None]
BROKEN: Reply = "unknown", "http_500", 0.002
BUSY: Reply = "unknown", "http_503", 0.002
TIMEOUT: Reply = "unknown", "timeout", 2


def end(story: Story, at: float) -> Story:
    story.add(at, "note", "phase", {"name": "heal"}).note(at, "ready", serves=True, waited_ns=0)
    return story.note(at, "progress", stalled=False, waited_ns=0)


def run(service: Service, seconds: float = 40, rate: float = 20, idle: range = range(0),
        functions: tuple[str, ...] = ("write", "read"), **meta: Any) -> Story:
    """No model reads the requests, so only their outcomes matter."""
    story, rng = Story(), random.Random(1)
    story.meta = {"scenario": "s", "system": "app", "workload": "w", "model": "none",
                  "own": "operations", "nodes": NODES} | RECOVERY | meta
    story.add(0, "note", "phase", {"name": "load"})
    for number in range(int(seconds * rate)):
        at, node, key = (number + 1) / rate, rng.choice(NODES), rng.randrange(4)
        function = rng.choice(functions)
        outcome, error, took = service(at, function, node, key) or ("ok", "", 0.002)
        if int(at) not in idle:
            same: Json = {"process": number, "node": node}
            story.add(at, "invoke", function, {"key": key, "mutation": function != "read"}, **same)
            story.add(at + took, outcome, function, {}, **same, **{"error": error} if error else {})
    return end(story, seconds + 0.1)


def down(start: float, stop: float, reply: Reply = BROKEN, **only: object) -> Service:
    def service(at: float, function: str, node: str, key: int) -> Reply | None:
        asked = {"function": function, "node": node, "key": key}
        return reply if start <= at < stop and only.items() <= asked.items() else None
    return service


def case(name: str, story: Story, expected: str) -> None:
    point(name, outcome_of(story.analyze()), expected)


def stalls() -> None:
    def revived(reply: Reply = BROKEN, **only: object) -> Story:
        return run(down(10, 30, reply, **only)).fault(29, "kill")

    case("an outage that a restart ends", revived(), NO_PROGRESS)
    held = "fail", "http_503_not_sent", 0.002
    for last, expected in (19, VALID), (22, NO_PROGRESS):
        case(f"a Retry-After after requests that fail until {last} s", run(
            lambda at, *_: None if not 10 <= at < 24 else
            ("unknown", "http_503", 0.002) if at < last else held), expected)
    case("of one function", revived(function="read"), PARTIAL)
    case("of one key", revived(key=2), PARTIAL)
    case("of one node", revived(node="n2"), ON_NODE)
    case("in which requests time out", revived(TIMEOUT), NO_PROGRESS)
    for took, expected in (8, NO_PROGRESS), (0.002, "unknown"):
        story = run(down(15, 35, ("fail", "http_409", took), function="write"), 50,
                    functions=("write",))
        del story.meta["own"]
        case(f"or are refused as declared, after {took} s", story, expected)
    case("or wait for longer than it lasts", run(
        lambda at, *_: ("ok", "", 30 - at) if 10 <= at < 30 else None, idle=range(11, 30)),
        NO_PROGRESS)
    case("one that outlasts its fault", run(down(5, 30)).fault(5, "kill", 10), NO_PROGRESS)
    case("a fault that does nothing is no cause", revived().fault(15, "null", 10), NO_PROGRESS)
    case("under a thin load", run(down(20, 80), 120, 0.5), NO_PROGRESS)
    point("it violates progress, and names its setting", [
        entry(analysis := revived().analyze(), "progress")["state"],
        analysis["findings"][0]["setting"]], ["violated", "recovery_s"])
    starved = revived(TIMEOUT).note(28, "host", span_ms=18000, starved="load")
    point("a starved host decides nothing",
          [outcome_of(starved.analyze()), entry(starved.analyze(), "availability")["infra"]],
          ["unknown", True])
    case("it does not explain prompt errors",
         revived().note(28, "host", span_ms=18000, starved="load"), NO_PROGRESS)
    for error, expected in ("http_429", PARTIAL), ("http_503", "unknown"):
        story = run(down(0, 0), 5).add(6, "note", "phase", {"name": "progress"})
        for at in range(6, 16):
            story.mutate(at + 0.5, "write", None, key=1).events[-1]["error"] = error
            story.note(at + 1, "host", span_ms=1000, starved="load")
        case(f"a starved wait for a key that gets {error}",
             story.note(16, "outage", function="write", key=1, waited_ns=10**10), expected)
    for finding, expected in (True, "invalid"), (False, "unknown"):
        story = run(down(0, 0), 5).note(6, "log", kind="supervisor", finding=finding)
        story.note(16, "host", span_ms=10000, starved="load")
        story.note(16, "ready", missing="n3: http_503", waited_ns=10**10)
        point(f"a starved wait for a node whose supervisor gave up: {finding}",
              entry(story.analyze(), "availability")["verdict"], expected)
    for lost_ms, expected in (18000, "unknown"), (2000, NO_PROGRESS):
        for label in {"starved": "load"}, {}:
            case(f"a host that withheld {lost_ms} ms of a stall: {label}",
                 revived(TIMEOUT).note(28, "host", span_ms=18000, lost_ms=lost_ms, **label),
                 expected)
    case("a moment of starvation explains little",
         revived().note(20, "host", span_ms=1000, starved="load"), NO_PROGRESS)


def honest_systems() -> None:
    def leader(at: float, _: str, node: str, __: int) -> Reply | None:
        return None if node == NODES[at > 10] else ("fail", "http_503", 0.002)

    rng = random.Random(int(os.environ.get("ORDEAL_SEED", "1")))
    left = run(down(6, 39, node="n3"))
    for name, story in (
            ("a slow recovery", run(down(5, 24.5)).fault(5, "kill", 10)),
            ("whose last request times out", run(down(5, 24.5, TIMEOUT)).fault(5, "kill", 10)),
            ("a recovery that faults keep interrupting",
             run(down(5, 31)).fault(5, "kill").fault(13, "kill").fault(21, "kill")),
            ("a long fault", run(down(5, 35)).fault(5, "partition", 30)),
            ("followers that refuse", run(leader)),
            ("a lock that is held", run(down(5, 35, ("fail", "http_409", 0.002)),
                                        functions=("acquire",))),
            ("clients that wait for it", run(down(5, 35, TIMEOUT), functions=("acquire",))),
            ("an exhausted pool", run(down(5, 35, ("fail", "http_503", 0.002)),
                                      functions=("allocate",))),
            ("a rate limit", run(down(5, 35, ("fail", "http_429", 0.002)))),
            ("a full store", run(down(5, 35, ("fail", "no_space", 0.002)))),
            ("a broken client program", run(down(5, 35, ("unknown", "client_ended", 0.002)))),
            ("a paused load", run(down(5, 35), idle=range(6, 34))),
            ("errors by chance", run(lambda *_: BROKEN if rng.random() < 0.65 else None, 400, 2)),
            ("one lost connection", run(down(5, 5.01, ("unknown", "timeout", 30)))),
            ("a function that never worked", run(down(0, 35, function="read"))),
            ("a node that exited by design", left.note(6, "exit", status=0, by_design=True)),
            ("one that a full disk left behind",
             run(down(6, 39, node="n3")).fault(5, "disk-fill")),
            ("a test command", run(down(5, 35), own="command")),
            ("a history without a recovery time", run(down(5, 35), recovery_ns=None))):
        point(name, entry(story.analyze(), "availability")["verdict"], VALID)
    case("a restart ends the excuse of an exit", run(down(6, 39, node="n3")).note(
        6, "exit", status=0, by_design=True).fault(10, "kill"), ON_NODE)


def frequent_faults() -> None:
    def hit(story: Story, name: str = "kill", node: str = "n3", last: int = 53,
            **fields: object) -> Story:
        for at in range(5, last + 1, 8):
            story.fault(at, name, node=node, **fields)
        return story

    def stalled(start: float = 5, stop: float = 54, **only: object) -> Story:
        return run(down(start, stop, BROKEN, **only), 70)

    for name, only in (("all writes", {}), ("a function", {"function": "read"}),
                       ("a key", {"key": 2}), ("a node", {"node": "n3"})):
        case(f"frequent faults leave a stall of {name} undecided", hit(stalled(**only)), "unknown")
    checked = entry(hit(stalled()).analyze(), "availability")
    point("the verdict names the remedy", ["await_restarts" in checked.get("reason", ""),
                                           checked.get("infra", False)], [True, False])
    point("or the starved host", entry(hit(run(down(5, 54, BUSY), 70)).note(
        54, "host", span_ms=45000, starved="load").analyze(), "availability").get("infra"), True)
    case("a stall until the end of the load", hit(stalled(stop=70), last=69), "unknown")
    case("crashes at the file operations of each recovery", hit(stalled(), at_held_call=True),
         VALID)
    case("a slow recovery explains the stalls before it", hit(stalled(stop=62)), VALID)
    case("but not those after other faults",
         hit(stalled(stop=62), "pause", last=45).fault(53, "kill"), "unknown")
    case("service between the faults", hit(run(
        lambda at, *_: BROKEN if 5 <= at < 60 and (at - 5) % 8 < 7.6 else None, 70)), VALID)
    case("stalls that add up to less than the recovery time", hit(stalled(stop=14), "pause"),
         VALID)
    case("a node that stops while faults hit only others",
         hit(stalled(10, node="n2"), last=45).fault(53, "kill", node="n2"), ON_NODE)
    case("unless a fault stopped it", hit(stalled(5.5, node="n2")), "unknown")
    case("or they keep the others from serving", hit(run(
        lambda at, _, node, __: BROKEN if 10 <= at < 54 and (
            node == "n2" or (at - 5) % 8 < 1) else None, 70)), "unknown")


def revivals() -> None:
    def revived(stop: float = 11.2, first: str = "partition", second: str = "kill",
                **only: object) -> Story:
        return run(down(5, stop, BROKEN, **only)).fault(5, first).fault(10, second)

    for name, only in (("all writes", {}), ("a function", {"function": "read"}),
                       ("a node", {"node": "n3"})):
        case(f"a restart ends a stall of {name} that a fault has left", revived(**only), "unknown")
    point("the verdict names that restart and the remedy", [
        word in entry(revived().analyze(), "availability").get("reason", "")
        for word in ("kill at 10.0 s", "await_restarts")], [True, True])
    case("a stall that ends before it", revived(9.5), VALID)
    case("or as long after it", revived(15.5), VALID)
    case("or during a fault that restarts nothing", revived(second="pause"), VALID)
    case("one that connections explain",
         run(down(5, 8.7)).fault(5, "partition").fault(7.5, "kill"), VALID)
    case("a longer one has ended by itself", run(
        lambda at, *_: BROKEN if 5 <= at < 11.2 or 20 <= at < 26 else None).fault(
            5, "kill").fault(10, "kill").fault(20, "kill"), VALID)
    case("the host has withheld its time", run(down(5, 11.2, BUSY)).fault(5, "kill").fault(
        10, "kill").note(10, "host", span_ms=4000, lost_ms=3000), VALID)

    def workers(resumed: float, **keys: object) -> Story:
        """With keys, the ticks stall, and not the jobs."""
        story = Story(**keys).having(**RECOVERY).add(0, "note", "phase", {"name": "load"})
        for number in range(1, 60):
            at = number / 2
            stalled = 5 <= at < resumed
            story.submit(at, number)
            story.call((resumed if stalled and not keys else at) + 0.01 + at / 1000, number,
                       took=0.0004)
            if keys and not stalled:
                story.call(at + 0.1, None, took=0.0004, tick=number)
        return end(story, 30).fault(5, "partition").fault(10, "kill").wait(25, 5)

    for name, keys in ("workers", {}), ("a schedule", {"tick": "/tick", "every": "500ms"}):
        case(f"a restart revives {name}", workers(11.2, **keys), "unknown")
        case("but not if they were back before", workers(9.2, **keys), VALID)
        case("or need as long after it", workers(15.5, **keys), VALID)


def upgrades() -> None:
    def rolled(service: Service, second: float) -> Story:
        story = run(service).note(41, "upgrade", complete=True)
        return story.fault(10, "release-upgrade", 0.1, "n1").fault(second, "release-upgrade", 0.1)

    def result(story: Story) -> list[str]:
        analysis = story.analyze()
        return [outcome_of(analysis), entry(analysis, "upgrade")["state"]]

    point("a migration breaks the old node", result(rolled(down(10.1, 25, node="n3"), 25)),
          [UPGRADE, "violated"])
    point("and the next step does not wait", entry(
        rolled(down(10.1, 15, node="n3"), 15).analyze(), "upgrade").get("remedy"),
        "set 'await_restarts', or leave more time")
    point("an old node that recovers by itself", "step" in entry(
        rolled(down(10.1, 18, node="n3"), 25).analyze(), "upgrade").get("reason", ""), False)


def jobs() -> None:
    def queue(resumed: float = 40, count: int = 8, delay: float = 0.01) -> Story:
        story = Story().having(**RECOVERY).add(0, "note", "phase", {"name": "load"})
        story.submit(0.5, 0).call(0.5 + delay, 0)
        for job in range(1, count + 1):
            story.submit(delay + job, job).call(resumed + job / 10, job)
        return end(story, 60).wait(60, 1)

    def ticks(resumed: int = 30, **downstream: Any) -> Story:
        story = Story(tick="/tick", every="1s", **downstream).having(**RECOVERY)
        story.add(0, "note", "phase", {"name": "load"}).job(0.5, 1)
        for tick in *range(1, 7), *range(resumed, 64):
            story.call(tick, None, tick=tick)
        return end(story, 60).wait(60, 4)

    case("idle workers that a restart revives", queue().fault(39, "kill"), BACKLOG)
    case("a downstream fault that met no call", queue().fault(5, "downstream-error", 30), BACKLOG)
    case("a lease and the recovery time", queue(14.5), VALID)
    case("workers under a fault", queue().fault(2, "pause", 30), VALID)
    case("a few jobs that are due later", queue(count=2), VALID)
    case("a delay of all jobs", queue(40, delay=20), VALID)
    case("workers that cannot reach the service",
         queue().note(2, "call_link", up=False).note(39, "call_link", up=True), VALID)
    case("a schedule that a restart revives", ticks().fault(29, "kill"), "schedule: stopped")
    case("which had not recovered from a fault", ticks().fault(6.5, "kill"), "schedule: stopped")
    for step_ms, expected in (24000, VALID), (2000, "schedule: stopped"):
        case(f"a schedule that waits after a clock's step of {step_ms} ms",
             ticks().fault(5, "clock-bump", step_ms=step_ms), expected)
    case("a few skipped ticks", ticks(20), VALID)
    case("ticks behind a backlog", ticks().submit(5, 2).call(29.5, 2), VALID)
    for name, story in ("workers", queue()), ("a schedule", ticks(40)):
        for at in range(7, 40, 8):
            story.fault(at, "kill")
        case(f"{name} that frequent faults leave undecided", story, "unknown")
    for name, story in ("workers", queue()), ("a schedule", ticks(40)):
        for at in range(7, 32, 8):
            story.fault(at, "kill")
        case(f"{name} whose slow recovery they interrupt", story, VALID)
    service = ticks(20).analyze()["service"]
    point("a pass counts the ticks", [service[key] for key in (
        "ticks", "ticks_expected", "tick_gap_ns")], [46, 60, 13_950_000_000])


def excuses() -> None:
    def until(story: Story) -> object:
        return entry(story.fault(5, "kill").wait(60, 1).analyze(), "job_overlap").get(
            "excused_until_ns")

    def overlap(at: float) -> Story:
        return Story().job(1, 1).job(at, 2, took=1).call(at + 0.5, 2, node="n4")

    point("an excuse by the aftermath of a fault has an end", until(overlap(6.5)), 17 * 10**9)
    point("so has that of an interrupted job", until(overlap(4.8)), 17 * 10**9)
    point("a run without an excuse has none", until(Story().job(1, 1).job(6.5, 2)), None)

    def missing(**keys: object) -> Story:
        return Story(**keys).job(1, 1).submit(4.9, 2).job(30, 3).fault(5, "kill")

    point("a missing job has one if it may be a dead letter",
          ["excused_until_ns" in entry(missing(dead_letters=may).wait(60, 1).analyze(), "lost_job")
           for may in (True, False)], [True, False])
    repeated = Story().job(1, 1).job(30, 7).call(32, 7, "n4").read(31, 1, None, 1.2)
    point("a stall of the host excuses until it ends", entry(repeated.note(
        33, "host", span_ms=4000, starved="load").analyze(), "duplicate_effect").get(
            "excused_until_ns"), 33 * 10**9)

    def postponed(story: Story, checker: str) -> int:
        ns = entry(story.fault(5, "kill").fault(30, "kill").analyze(), checker)
        return round(ns.get("excused_until_ns", 0) / 1e9)

    point("a stall that a restart has ended must get the time to come again",
          [postponed(run(down(since, 31)), "availability") for since in (26, 30)], [52, 0])

    def workers(*silent: range, **keys: object) -> Story:
        """One call a second, of a tick if there are keys. A job waits for the silence's end."""
        story = Story(**keys).having(**RECOVERY).add(0, "note", "phase", {"name": "load"})
        for at in range(1, 40):
            due = next((one.stop for one in silent if at in one), at)
            story.submit(at + 0.2, at)
            story.call((at if keys else due) + 0.3 + at / 1000, at, took=0.0005)
            if keys and due == at:
                story.call(at + 0.4, None, tick=at)
        return end(story, 40).wait(40, 0.1)

    late, usual = range(24, 31), range(10, 18)
    point("so must a stall of the workers, unless they paused for longer before",
          [postponed(workers(*silent), "availability")
           for silent in ([late], [range(30, 31)], [late, usual])], [49, 0, 0])
    point("and one of a schedule",
          [postponed(workers(silent, tick="/tick", every="1s"), "availability")
           for silent in (late, range(30, 31))], [48, 0])
    point("so must an end of a daemon soon after its restart", [
        postponed(run(down(0, 0)).note(0, "services").note(at, "exit", service="a", signal=9),
                  "unexpected_exit") for at in (9, 5.2)], [36, 0])


def ends() -> None:
    def ended(**how: object) -> Story:
        return run(down(10, 12, node="n3")).note(0, "services").note(10, "exit", service="a", **how)

    def logged(kind: str) -> Story:
        return run(down(0, 0)).note(0, "services").note(
            10, "log", kind=kind, finding=True, text="reached_max_restart_intensity")

    for how in {"signal": 9}, {"signal": 15}, {"status": 0}:
        case(f"an end by {how} that no fault caused", ended(**how).fault(20, "kill"), "unknown")
    case("one that a fault caused", ended(signal=9).fault(9.9, "kill"), VALID)
    case("a kill that finds no daemon has not ended it",
         ended(signal=9).fault(11, "kill", error="the daemon does not run"), "unknown")
    case("a user may end a daemon by hand", ended(signal=9).having(recovery_ns=None), VALID)
    point("the host's OOM killer may have ended it", entry(ended(signal=9).note(
        9, "host", oom_kills=1).analyze(), "unexpected_exit").get("infra"), True)
    point("a supervisor may give up on a full disk, but not after a kill", [
        logged("supervisor").fault(9, name, 3).analyze()["verdict"]
        for name in ("disk-fill", "kill")], [VALID, "invalid"])


def touches() -> None:
    """The notes are of n3. An excuse by the start or by a fault leaves a suspect."""
    def calm(service: Service = down(0, 0), **fields: object) -> Story:
        return run(service).note(0, "services", **fields)

    def logs(story: Story, at: float = 20, text: str = "E: closed", **fields: object) -> Story:
        usual = {"kind": "exception", "finding": True, "excusable": True, "text": text}
        return story.note(at, "log", **usual | fields)

    def ends(story: Story, name: str = "exit", **fields: object) -> Story:
        return story.note(20.1, name, service="a", process="p", **fields)

    def hit(name: str, at: float = 15, node: str = "n3", **fields: object) -> Story:
        return calm(**fields).fault(at, name, node=node)

    def hung_up() -> Story:
        return calm(down(18, 18.5, ("unknown", "hung_up", 0.002)))

    def script(**fields: object) -> Story:
        return logs(calm(), ends_process=True, **fields)

    for name, story, expected in (
            ("a thread dies without a fault", logs(calm()), "invalid"),
            ("while its peers start", logs(calm(), 0.5), VALID),
            ("at the start of a single node", logs(calm().having(nodes=["n3"]), 0.5), "invalid"),
            ("after the kill of a peer", logs(hit("kill", node="n1")), VALID),
            ("long after it", logs(hit("kill", 5, "n1")), "invalid"),
            ("before it", logs(hit("kill", 21, "n1")), "invalid"),
            ("after its own restart", logs(hit("kill")), "invalid"),
            ("which ends the excuse of a pause",
             logs(hit("pause", 12).fault(15, "kill", node="n3")), "invalid"),
            ("after that of another service", logs(hit("kill", shared=["n3"])), VALID),
            ("while it is stopped", logs(hit("stop", 19.9)), VALID),
            ("of a bug under a fault", logs(hit("pause"), excusable=False), "invalid"),
            ("of a client that hung up", logs(hung_up(), text="BrokenPipeError"), VALID),
            ("of the same without one", logs(calm(), text="BrokenPipeError"), "invalid"),
            ("of something else with one", logs(hung_up()), "invalid"),
            ("a panic under a partition", logs(hit("partition"), kind="panic"), "invalid"),
            ("on a full disk", logs(hit("disk-fill", 19.5), kind="panic"), VALID),
            ("a traceback without an end", script(excusable=False), VALID),
            ("with that of a command", ends(script(), "child_exit", status=1), VALID),
            ("which has a bug", ends(script(excusable=False), "child_exit", status=1), "invalid"),
            ("with that of a worker", ends(script(), "child_exit", worker=True), "invalid"),
            ("unless a command ended nearer to it", ends(script(), "child_exit", status=1).note(
                22, "child_exit", worker=True), VALID),
            ("a worker with an unknown status", ends(calm(), "child_exit", worker=True), VALID),
            ("a server with one", ends(calm()), "unknown"),
            ("a worker fails", ends(calm(), worker=True, status=1), "invalid"),
            ("under a fault", ends(hit("pause"), worker=True, status=1), VALID),
            ("with a bug", ends(logs(hit("pause"), excusable=False), worker=True, status=1),
             "invalid")):
        point(name, story.analyze()["verdict"], expected)
    for checker, story in (("fatal_log", logs(hit("pause"))),
                           ("unexpected_exit", ends(hit("pause"), worker=True, status=1))):
        analysis = story.analyze()
        point(f"an excuse of {checker} expires, and leaves a suspect",
              [entry(analysis, checker)["excused_until_ns"] > 25e9, len(analysis["suspects"])],
              [True, 1])
    for times, expected_count in ((16,), 0), ((16, 30), 1):
        story = hit("pause")
        for at in times:
            story.note(at, "suspect", kind="error", template="timeout", excusable=True,
                       again=at > 16)
        point(f"an error line at {times}", len(story.analyze()["suspects"]), expected_count)


def hints() -> None:
    def settings(**fields: object) -> list[object]:
        story = run(down(0, 0), 5).note(16, "ready", missing="n3", waited_ns=10**10, **fields)
        return [one.get("setting") for one in story.analyze()["findings"]]

    point("more time may help a daemon that runs, but not a dead one",
          [settings(), settings(nodes="n3")], [["recovery_s"], [None]])


def figures() -> None:
    def classes(story: Story) -> list[tuple[object, ...]]:
        return [(one["class"], one["faults"], len(one["times"]), round(one["median_ns"] / 1e9),
                 round(one["worst_ns"] / 1e9), one["starved"])
                for one in story.analyze()["service"]["classes"]]

    def share(story: Story) -> tuple[int, str | None]:
        service = story.analyze()["service"]
        return round(100 * service["calm_failures"] / service["calm_requests"]), service.get(
            "calm_error")

    def failovers(at: float, *_: object) -> Reply | None:
        return BUSY if 5 <= at < 6 or 10 <= at < 12 or 15 <= at < 19 or 30 <= at < 33 else None

    story = run(failovers, rate=40).fault(30, "partition", 4).fault(36, "pause")
    for at in 5, 10, 15, 25:
        story.fault(at, "kill", 4.5)
    point("time without service by class", classes(story), [
        ("crash", 4, 3, 2, 4, False), ("partition", 1, 1, 3, 3, False),
        ("pause", 1, 0, 0, 0, False)])
    worst = story.analyze()["service"]["outages"][0]
    point("the worst outage has its fault",
          (round(worst["from_ns"] / 1e9),
           [(one["fault"], one["nodes"]) for one in worst["faults"]]),
          (15, [("kill", ["n3"])]))
    point("its failures are not outside faults", share(story), (0, None))
    point("starvation marks a class", [one[-1] for one in classes(
        story.note(33, "host", span_ms=2000, starved="load"))], [False, True, False])
    idle = run(down(5, 8, BUSY)).note(8, "host", span_ms=3000, starved="load", lost_ms=0)
    point("but not if the system lost no time", classes(idle.fault(5, "kill", 4)),
          [("crash", 1, 1, 3, 3, False)])
    twice = run(lambda at, *_: BROKEN if 5 <= at < 8 or 9 <= at < 11 else None)
    point("a fault's time is its longest outage", classes(twice.fault(5, "kill", 4)),
          [("crash", 1, 1, 3, 3, False)])
    alone = run(down(5, 17), roles=[{"name": "api", "count": 2}, {"name": "db", "count": 1}])
    point("the only database answers for the time after its heal",
          classes(alone.fault(5, "kill", 10)), [("crash", 1, 1, 2, 2, False)])
    booted = run(down(5, 35), nodes=["n3"]).fault(5, "vm-kill", 3).note(30, "start")
    for event in booted.events[-3:-1]:
        event["time"] = 31 * 10**9
    outage, = booted.analyze()["service"]["outages"]
    point("a machine's boot is not the system's time, in either figure", [classes(booted), [
        round(ns / 1e9) for ns in (outage["to_ns"] - outage["from_ns"], outage.get("held_ns", 0))]],
        [[("power", 1, 1, 5, 5, False)], [5, 25]])
    for stop, cut in (39, False), (41, True):
        service = run(down(35, stop)).fault(35, "kill").analyze()["service"]
        point(f"an outage until {stop} s of a load of 40 s",
              [service["outages"][0].get("cut", False),
               service["classes"][0]["times"][0].get("unfinished", False)], [cut, cut])
    point("overlapping classes are combined", classes(run(down(6, 8)).fault(
        5, "clock-bump", 5).fault(6, "kill", 3))[0], ("combined", 1, 1, 2, 2, False))
    failed = run(lambda *_: None).fault(5, "action")
    failed.events[-5]["fields"]["error"] = "exit status 7"
    point("a fault that was not injected has no class", classes(failed), [])
    for error, expected in ("http_429", [(12, True)]), ("http_500", [(12, False)]), (
            "client_ended", []):
        outages = run(down(5, 17, ("fail", error, 0.002))).analyze()["service"]["outages"]
        point(f"the outages of 12 s of {error}", [
            (round((one["to_ns"] - one["from_ns"]) / 1e9), one.get("rate_limited", False))
            for one in outages], expected)
    point("load shedding after a fault counts for its class",
          classes(run(down(5, 17, ("fail", "http_429", 0.002))).fault(5, "kill")),
          [("crash", 1, 1, 12, 12, False)])
    point("a token bucket causes no outage", run(lambda at, *_: None if round(at * 20) % 2 else (
        "fail", "http_429", 0.002)).analyze()["service"]["outage_count"], 0)
    point("idle clients are no outage",
          run(lambda *_: None, idle=range(5, 30)).analyze()["service"]["outage_count"], 0)
    busy = run(lambda at, *_: ("fail", "http_503", 0.002) if round(at * 20) % 20 < 13 else None)
    point("a pass has the share of failed requests", (outcome_of(busy.analyze()), share(busy)),
          (VALID, (65, "http_503")))
    point("a recovery counts in it only if it is too slow", [
        share(run(down(5, stop)).fault(5, "kill"))[0] > 0 for stop in (15, 20)], [False, True])
    point("followers do not count in it", share(run(
        down(0, 40, ("fail", "http_503", 0.002), node="n3"), primary=True)), (0, None))


for section in (stalls, honest_systems, frequent_faults, revivals, upgrades, jobs, excuses, ends,
                touches, hints, figures):
    section()
plan()
