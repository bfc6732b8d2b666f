#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""What follows Ordeal's own failure is no violation, and what was complete before it still is."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "../jobs"))
from story import Story, outcome_of, plan, point  # noqa: E402

HARM_S, NOTICED_S = 50, 60


def jobs() -> Story:
    return Story(promise="exactly_once").note(1, "services").job(10, 1).wait()


def modelled(model: str, write: str) -> Story:
    story = Story()
    story.meta = {"scenario": "s", "system": "s", "workload": model, "model": model,
                  "nodes": ["n2"]}
    return story.request(10, write, {"key": 1, "value": 1, "mutation": True}, {}, 1)


def read(story: Story, value: object) -> Story:
    return story.request(HARM_S, "read", {"key": 1, "mutation": False}, {"value": value}, 2)


HARMS = {
    "a crash": lambda: jobs().note(HARM_S, "exit", service="worker", pid=7, signal=6),
    "a second effect": lambda: jobs().job(HARM_S - 1, 2).call(HARM_S, 2, "n4"),
    "a stall": lambda: jobs().note(20, "ready", waited_ns=0, serves=True).note(
        HARM_S, "progress", waited_ns=30 * 10**9, stalled=True),
    "a wrong register": lambda: read(modelled("cas-register", "write"), 2),
    "a wrong counter": lambda: read(modelled("counter", "add"), 5),
}


def failed(story: Story, since_s: float) -> Story:
    return story.note(NOTICED_S, "own_failure", text="a part ended", since_ns=round(since_s * 1e9))


for name, harm in HARMS.items():
    alone, after = harm().analyze(), failed(harm(), HARM_S - 0.5).analyze()
    point(f"{name} is a violation", alone["verdict"], "invalid")
    point("... but not after the failure", outcome_of(after), "unknown")
    point("... which is the only reason",
          {one["reason"] for one in after["checkers"] if one["verdict"] == "unknown"},
          {"Ordeal itself failed: a part ended"})
    point("... and it stands before it", failed(harm(), HARM_S + 1).analyze()["verdict"], "invalid")
point("without harm it is not valid either", outcome_of(failed(jobs(), 55).analyze()), "unknown")
point("nor after a failure at once", outcome_of(failed(jobs(), -1).analyze()), "unknown")
plan()
