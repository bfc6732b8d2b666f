# SPDX-License-Identifier: Apache-2.0
"""--until: bringing a recorded run to a moment, where all of it is frozen."""
import json
import os
import re

import bundles
import cache
import jobs
import shared
from common import Failure, Json, Progress, Refusal, output_of, sha256
from machine import Hardware, Machine

UNITS_NS = {"us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
PART = r"(\d+\.?\d*|\.\d+)(us|ms|s|m|h)"
MOMENT = re.compile(rf"(?P<time>(?:{PART})+)|"
                    rf"(?P<anchor>violation|#?\d+)((?P<sign>[-+])(?P<offset>(?:{PART})+))?")
# Snapshots lie so long before the moment, because the next look is probably near it.
SNAPSHOT_DISTANCES_NS = [ms * 10**6 for ms in (8000, 4000, 2500, 1500, 1000, 600, 300, 100)]


def _duration_ns(text: str) -> int:
    return sum(round(float(number) * UNITS_NS[unit]) for number, unit in re.findall(PART, text))


class Timeline:
    """Converts between a bundle's times and the guest's ticks."""

    def __init__(self, program: str, bundle: str, record: Json) -> None:
        self.bundle, self.clock = bundle, record["clock"]
        if bundles.HISTORY in bundles.damaged(bundle):
            raise Refusal(f"the history of '{bundle}' differs from its manifest")
        history = output_of(program, "history", "cat", "--format", "json",
                            os.path.join(bundle, bundles.HISTORY))
        self.times = [json.loads(line)["time"] for line in history.split("\n")[1:] if line]
        if not self.times:
            raise Refusal(f"'{bundle}' has no history that can be read")

    def time_ns(self, tick: int) -> int:
        return tick * shared.TICK_NS - self.clock["start_ns"]

    def _anchor_ns(self, anchor: str) -> int:
        if anchor != "violation":
            if int(anchor.lstrip("#")) >= len(self.times):
                raise Refusal(f"--until: the last event is {len(self.times) - 1}")
            return self.times[int(anchor.lstrip("#"))]
        event, times = bundles.read_violation(self.bundle)
        if event is not None and event < len(self.times):
            return self.times[event]
        if not times:
            raise Refusal("this run has no violation at a known time; give --until a time such "
                          "as 3.7s, or the number of an event")
        return min(times)

    def tick(self, moment: str) -> int:
        """A time gives the last tick before it, and an event the first tick after it."""
        match = MOMENT.fullmatch(moment.replace(" ", ""))
        if match is None:
            raise Refusal(f"--until: '{moment}' is none of a time (3.7s), an event's number "
                          "(217), or one of these with an offset (violation-200ms, 217+1s)")
        time_ns = _duration_ns(match["time"]) if match["time"] else self._anchor_ns(match["anchor"])
        if match["offset"]:
            time_ns += _duration_ns(match["offset"]) * (-1 if match["sign"] == "-" else 1)
        time_ns = max(0, time_ns)
        if time_ns > self.times[-1]:
            raise Refusal(f"--until: {time_ns / 1e9:.3f} s is outside the run, which lasts "
                          f"{self.times[-1] / 1e9:.3f} s")
        is_event = match["anchor"] is not None and not match["offset"]
        return max(1, (self.clock["start_ns"] + time_ns) // shared.TICK_NS + is_event)

    def describe(self, tick: int) -> str:
        before = [number for number, time in enumerate(self.times) if time <= self.time_ns(tick)]
        return (f"{max(0, self.time_ns(tick)) / 1e9:.3f} s, "
                + (f"after event {before[-1]}" if before else "before the first event"))


def _check_unchanged(machine: Machine, timeline: Timeline, has_secrets: bool) -> None:
    recorded = timeline.clock["digests"]
    for number, digest in enumerate(machine.box.digests(machine.box[shared.TICK])):
        if f"{digest:08x}" != recorded[8 * number:8 * number + 8]:
            time_ns = max(0, timeline.time_ns(number * shared.DIGEST_TICKS))
            raise Failure(f"this is not the recorded run: it differs by {time_ns / 1e9:.2f} s. "
                          + "Its secrets must be the same, too. " * has_secrets +
                          "'ordeal replay' without --until names the first difference")


def freeze(hardware: Hardware, job: bytes, record: Json, timeline: Timeline, tick: int,
           inspector: bytes, progress: Progress) -> Machine:
    """Returns the stopped guest, in which the run is frozen and the inspector comes next."""
    has_secrets = bool(record["job"]["secrets"] or record["job"]["private_files"])
    key = cache.key(hardware.key, "" if has_secrets else sha256(job), record["seed"],
                    record["job"]["interrupt_tick"])
    saved = sorted(int(name[len(key) + 1:]) for name in cache.names("snapshot")
                   if name.startswith(key + "-") and not has_secrets)
    machine = None
    for start in reversed([start for start in saved if start < tick]):
        if (machine := jobs.restore(hardware, f"{key}-{start}")) is not None:
            machine.put_exchange(job)  # an early snapshot has not read it yet
            break
    if machine is None:
        machine = jobs.boot(hardware, progress)
        jobs.submit(machine, job, record["seed"], record["job"]["interrupt_tick"])
    machine.box[shared.FREEZE_TICK] = tick
    relay, box = jobs.Relay(machine, progress), machine.box
    stops = [] if has_secrets else [tick - ns // shared.TICK_NS for ns in SNAPSHOT_DISTANCES_NS]
    for stop in [*stops, shared.NEVER]:
        if stop > box[shared.TICK] and box[shared.STATE] == shared.READY:
            jobs.advance(machine, lambda: relay.poll() or box[shared.TICK] >= stop)
            _check_unchanged(machine, timeline, has_secrets)
            if box[shared.TICK] < tick and box[shared.STATE] == shared.READY:
                jobs.save(machine, f"{key}-{box[shared.TICK]}")
    if box[shared.STATE] == shared.FINISHED:
        raise Failure(f"the run ended before that moment: {jobs.last_words(machine)}")
    machine.put_exchange(inspector)
    return machine
