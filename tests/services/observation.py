# SPDX-License-Identifier: Apache-2.0
"""What Ordeal said about a service, beside what happened: its fault journals, and the truth."""
import json
import math
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from cases import Json
from description import Description
from launch import read_lines


@dataclass
class Fault:
    id: int
    kind: str
    nodes: set[str]
    services: set[str]
    begun_ns: int
    healed_ns: float
    confirmed: bool
    triggered: bool


@dataclass
class Trial:
    manifest: Json
    faults: list[Fault]
    truth: list[Json]  # with times since the start of the trial
    starved: bool  # for most of its time
    is_row: bool  # false for a gate's calibration, and for an interrupted trial

    @property
    def workloads(self) -> list[str]:
        return [one["name"] for one in self.manifest.get("workloads", [])] or [
            self.manifest["workload"]]

    @property
    def confirmed(self) -> list[Fault]:
        return [one for one in self.faults if one.confirmed]

    @property
    def acts(self) -> list[Json]:
        return [one for one in self.truth if one["event"] == "acted"]

    def executions(self) -> Counter[str]:
        """Counts by operation. Replicas and recoveries repeat the execution of one request."""
        return Counter(operation for operation, _ in {
            (one["operation"], one["request"]) for one in self.truth if one["event"] == "executed"})


@dataclass
class Observation:
    service: Description
    report: Json  # gate.json, or the manifest of a run
    trials: list[Trial]  # without canaries

    @property
    def status(self) -> str:
        return str(self.report.get("status", "no result"))

    @property
    def acted(self) -> bool:
        return any(trial.acts for trial in self.trials)

    def has_event(self, event: str) -> bool:
        return any(one["event"] == event for trial in self.trials for one in trial.truth)

    @property
    def was_obstructed(self) -> bool:
        return self.has_event("obstructed")

    @property
    def caught(self) -> bool:
        return self.status == "violation" and any(
            trial.acts and trial.manifest["status"] == "violation" for trial in self.trials)

    def properties(self) -> list[Json]:
        return [{"workload": self.report.get("workload")} | one
                for one in self.report.get("properties", [])]

    def trials_of(self, workload: str) -> list[Trial]:
        return [one for one in self.trials if workload in one.workloads]


def read_journal(path: Path) -> list[Fault]:
    """Returns the injected faults. An entry of the plan may be injected many times."""
    faults: list[Fault] = []
    latest: dict[int, Fault] = {}
    triggered: set[int] = set()
    for line in read_lines(path) if path.exists() else []:
        number, stage = line["id"], line["stage"]
        if stage == "triggered":
            triggered.add(number)
        elif stage == "journalled":
            latest[number] = Fault(number, line["fault"], set(line.get("nodes", [])),
                                   set(line.get("service", "main").split(", ")), line["time_ns"],
                                   math.inf, False, number in triggered)
        elif stage == "injected" and number in latest:
            faults.append(latest[number])
        elif stage == "healed" and number in latest:
            latest[number].healed_ns = line["time_ns"]
        elif stage in ("proved", "proved_before_heal") and line.get("result") == "confirmed":
            latest[number].confirmed = True
    return faults


def read_trial(bundle: Path, truth: list[Json]) -> Trial:
    """A gate has one lane, so the time of a record identifies its trial."""
    manifest, status = (json.loads((bundle / name).read_text())
                        for name in ("manifest.json", "status.json"))
    start_ns, end_ns = status["started_at_ns"], status["updated_at_ns"]
    analysis = bundle / "analysis.json"
    evidence = json.loads(analysis.read_text()).get("evidence", {}) if analysis.exists() else {}
    starved_s = evidence.get("host", {}).get("starved_seconds", 0)
    return Trial(manifest, read_journal(bundle / "faults.jsonl"),
                 [one | {"time_ns": one["time_ns"] - start_ns}
                  for one in truth if start_ns <= one["time_ns"] <= end_ns],
                 2 * starved_s * 10**9 > end_ns - start_ns,
                 not manifest["scenario"].endswith("calibration")
                 and all(one.get("cause") != "interrupted" for one in manifest["reasons"]))


def observe(service: Description, directory: Path) -> Observation:
    truth = read_lines(directory / "truth.jsonl")
    trials = [read_trial(path.parent, truth)
              for path in sorted(directory.glob("runs/**/[0-9]*/manifest.json"))
              if not path.parents[1].name.endswith("-canary")]
    if service.draw.mode == "gate":
        return Observation(service, json.loads((directory / "stdout").read_text() or "{}"), trials)
    return Observation(service, trials[0].manifest if trials else {}, trials)
