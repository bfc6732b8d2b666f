# SPDX-License-Identifier: Apache-2.0
"""The laws (README.md). Each yields the kind and the details of what contradicts it.

A law reads a sentence of Ordeal only where no key has the fact, or where the sentence is the claim.
"""
import itertools
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from cases import NO_BUG, Json
from description import Description
from draws import BUGS, FEATURES, Draw
from observation import Fault, Observation, Trial
from triggers import CRASHES, MOMENTS, TRIGGERS, Trigger, total_crashes

NAMES = {1: "correct services pass", 2: "bugs are caught or untested", 3: "accusations are true",
         4: "coverage is true", 5: "names and order do not matter",
         7: "visible bugs never pass", 8: "features can hold",
         9: "obstacles are no violations", 10: "less to go by never turns a verdict"}
CALM_NS = 6 * 10**9  # an effect shows within this time, and an aftermath ends within twice that
Contradictions = Iterator[tuple[str, str]]


class Failure(NamedTuple):
    law: int
    kind: str
    detail: str


def trigger_of(draw: Draw) -> Trigger:
    return TRIGGERS[BUGS.get(draw.bug, {}).get("trigger")]


def is_catchable(draw: Draw) -> bool:
    """Returns whether the bug always acts, and the description permits its trigger."""
    trigger = trigger_of(draw)
    return draw.bug != NO_BUG and BUGS[draw.bug]["always"] and not (
        "data-in-helper" in draw and trigger.causes and not trigger.part)


def was_starved(seen: Observation) -> bool:
    """Returns whether the host explains that there is no verdict. It never excuses a verdict."""
    return not seen.was_obstructed and seen.status in ("infra", "dirty", "insufficient") and any(
        (trial.starved and seen.status != "infra")
        or any(one.get("infra") for one in trial.manifest.get("checkers", []))
        for trial in seen.trials if trial.is_row and trial.manifest["status"] == seen.status)


def first_reason(manifest: Json) -> tuple[str, str]:
    if manifest.get("findings"):
        return manifest["findings"][0]["signature"], manifest["findings"][0]["text"]
    reason = next(one for one in manifest["reasons"] if one["status"] == manifest["status"])
    return reason.get("name") or reason["cause"], reason["text"]


def why_red(seen: Observation) -> tuple[str, str]:
    for trial in seen.trials:
        if trial.is_row and trial.manifest["status"] == seen.status:
            return first_reason(trial.manifest)
    for gap in seen.report.get("gaps", []):
        return f"gap '{gap['gap']}'", gap["text"]
    for row in seen.report.get("rows", []):
        if row.get("status") == seen.status:
            return f"row '{row.get('class', 'canary')}'", row["scenario"]
    return "other", "see stderr"


def asks_for_more(seen: Observation) -> bool:
    """Returns whether Ordeal only lacks what the draw has taken from it."""
    if seen.status == "insufficient":
        return any(one in seen.service.draw for one in ("small-budget", "no-fuse"))
    removed = {key.rpartition(".")[2] for key in seen.service.removed_keys()}
    undecided = [one for trial in seen.trials for one in trial.manifest.get("checkers", [])
                 if one["verdict"] == "unknown"]
    return seen.status == "unknown" and bool(undecided) and all(
        {key["key"] for key in one.get("unset_keys", [{"key": ""}])} <= removed
        for one in undecided)


def correct_services_pass(seen: Observation) -> Contradictions:
    """A service is correct as long as its bug has not acted."""
    if seen.was_obstructed:
        return
    for trial in seen.trials:
        if trial.manifest["status"] == "violation" and not trial.acts:
            signature, text = first_reason(trial.manifest)
            yield f"violation: {signature}", text
    # No fault and no canary may touch a helper, so a gate cannot vouch for its data.
    excused = seen.status == "insufficient" and {"gate", "data-in-helper"} <= {
        *seen.service.draw.words}
    excused |= asks_for_more(seen)
    if seen.status != "passed" and not seen.acted and not excused and not any(
            one.manifest["status"] == "violation" for one in seen.trials):
        name, text = why_red(seen)
        yield f"{seen.status}: {name}", text


def bugs_are_caught_or_untested(seen: Observation) -> Contradictions:
    """A claim stands if the trigger did occur, and the bug did not act."""
    service, draw = seen.service, seen.service.draw
    if draw.bug == NO_BUG or not BUGS[draw.bug]["always"] or seen.status == "violation":
        return
    broken, trigger = BUGS[draw.bug]["breaks"], trigger_of(draw)
    trials = seen.trials_of(service.workload)
    acted = any(trial.acts for trial in trials)
    if trigger.note and any(one.startswith(trigger.note) for one in seen.report.get("notes", [])):
        return
    items = [one for one in seen.properties()
             if (one["workload"], one["property"]) == (service.workload, broken)]
    if not items and acted and seen.status == "passed":
        yield f"{draw.bug} acted, and {broken} is not mentioned", service.workload
    for item in (one for one in items if trigger.is_claimed(service, one)):
        claim = f"{service.workload}: {item['text']} ({item['opportunities']})"
        if acted:
            yield f"{draw.bug} acted, and {broken} held", claim
        # Progress is claimed only for the faults that occurred.
        elif broken != "progress" and not any(trigger.occurred(service, one) for one in trials):
            yield f"{broken} held without any {BUGS[draw.bug]['trigger']}", claim


def accused_operations(finding: Json) -> list[str]:
    """Releases without the key 'accused' begin the text with the operation."""
    if finding["checker"] != "duplicate_execution":
        return []
    return finding.get("accused") or re.findall(r"^\w+ ([0-9a-f]{32}) ", finding["text"])


def check_operations(trial: Trial) -> Contradictions:
    guilty = {one["operation"] for one in trial.acts} | {
        operation for operation, count in trial.executions().items() if count > 1}
    for finding in trial.manifest["findings"]:
        if (accused := accused_operations(finding)) and guilty.isdisjoint(accused):
            yield f"innocent operation: {finding['signature']}", finding["text"]


def check_blame(service: Description, trial: Trial, diagnosis: Json) -> Contradictions:
    if diagnosis.get("blame") == "likely":
        yield "named a cause without an experiment", diagnosis["headline"]
    elif (diagnosis.get("blame") == "none" and trigger_of(service.draw).causes and trial.faults
          and trial.faults[0].healed_ns < (diagnosis.get("time_ns") or 0)):
        yield "listed no fault for a bug that needs one", diagnosis["headline"]


def accusations_are_true(seen: Observation) -> Contradictions:
    for trial in seen.trials:
        if trial.acts and (diagnosis := trial.manifest.get("diagnosis")):
            yield from check_operations(trial)
            for one in diagnosis, *diagnosis["others"]:
                yield from check_blame(seen.service, trial, one)


def hits(service: Description, faults: list[Fault], kinds: set[str], role: str | None) -> bool:
    """A partition also affects the nodes on its other side."""
    nodes = {node for part, own in service.nodes().items() for node in own
             if role in (None, service.name(part))}
    return any(one.kind in kinds and (one.nodes & nodes or not nodes or one.kind == "partition")
               for one in faults)


def check_property(service: Description, item: Json, trials: list[Trial]) -> Contradictions:
    name, where = item["property"], f"{item['property']} of {item['workload']}"
    faults = [one for trial in trials for one in trial.faults]
    everywhere = {node for own in service.nodes().values() for node in own}
    if unknown := set(item.get("by_fault", [])) - {"none", *(one.kind for one in faults)}:
        yield "opportunities under a fault that never occurred", f"{where}: {min(unknown)}"
    for one in item.get("triggers", []):
        kinds = MOMENTS.get(one["moment"])
        if one["count"] and kinds and not hits(service, faults, kinds, one.get("role")):
            yield f"counted a {one['moment']} that never occurred", f"{where}: {one}"
    if item["state"] == "held" and name == "durability" and not any(
            total_crashes(service, trial) for trial in trials):
        yield "durability held, and the data's process never died", where
    if item["state"] == "held" and name == "convergence" and not service.nodes()[service.front][1:]:
        yield "convergence held on one node", where
    if item["state"] == "untested" and item.get("reason") == "no crash hit all nodes" and any(
            one.kind in CRASHES and one.nodes == everywhere and one.confirmed
            for trial in trials if trial.is_row for one in total_crashes(service, trial)):
        yield "denied a crash of all nodes", where


def check_run(service: Description, trial: Trial) -> Contradictions:
    manifest = trial.manifest
    for count in manifest["evidence"]:
        if count["name"] == "faults_confirmed" and count["value"] > len(trial.confirmed):
            yield "counted too many faults", f"{count['value']} of {len(trial.confirmed)}"
    for kind, roles in re.findall(r"^no '(\S+)' hit (.*)", "\n".join(manifest["notes"]), re.M):
        nodes = {node for one in trial.confirmed if one.kind == kind for node in one.nodes}
        for part, own in service.nodes().items():
            if service.name(part) in roles.split(", ") and nodes.intersection(own):
                yield "denied a fault on a role", f"{kind} of {service.name(part)}"
    for item in manifest.get("properties", []):
        yield from check_property(service, {"workload": manifest["workload"]} | item, [trial])


def check_gate(seen: Observation) -> Contradictions:
    used = {one.kind for trial in seen.trials if trial.is_row for one in trial.confirmed}
    for kind in used.intersection(seen.report.get("unused_faults", [])):
        yield "denied a kind of fault", kind
    for item in seen.properties():
        trials = seen.trials_of(item["workload"])
        yield from check_property(seen.service, item, trials)
        if item["state"] == "violated" and item.get("opportunities") == 0 and any(
                one["opportunities"] for trial in trials if trial.is_row
                for one in trial.manifest["properties"] if one["property"] == item["property"]):
            yield "dropped the opportunities of red rows", item["property"]
    for promise in seen.report.get("promises", []):
        for name, cell in promise["cells"].items():
            # A shared run has the id of the row that started it.
            bundles = {Path(attempt["bundle"]).parent.name for row in seen.report["rows"]
                       if row["number"] in cell.get("rows", [])
                       for attempt in row["attempts"] if attempt.get("bundle")}
            if cell.get("state") == "proven" and name != "none" and not any(
                    one.confirmed for one in seen.trials_of(promise["workload"])
                    if one.manifest["scenario"] in bundles):
                yield "a class held without a fault", f"{promise['workload']} under {name}"


def coverage_is_true(seen: Observation) -> Contradictions:
    for trial in seen.trials:
        yield from check_run(seen.service, trial)
    if seen.service.draw.mode == "gate":
        yield from check_gate(seen)


def names_do_not_matter(seen: Observation, twin: Observation) -> Contradictions:
    """A run samples its faults, so it may miss a trigger that its twin meets. A bug that acts by
    chance may differ in a gate, too."""
    draw = seen.service.draw
    certain = (draw.bug == NO_BUG and not draw.has_obstacle) or (is_catchable(draw) and (
        draw.mode == "gate" or (seen.acted and twin.acted and not trigger_of(draw).causes)))
    if certain and seen.status != twin.status:
        yield " or ".join(sorted((seen.status, twin.status))), f"the twin is {twin.status}"


def visible_bugs_never_pass(seen: Observation) -> Contradictions:
    bug = seen.service.draw.bug
    if seen.status != "passed" or not BUGS.get(bug, {}).get("visible"):
        return
    for trial in seen.trials:
        calm = [one for one in trial.acts if not any(
            fault.begun_ns - CALM_NS < one["time_ns"]
            < 2 * fault.healed_ns - fault.begun_ns + 2 * CALM_NS for fault in trial.faults)]
        if calm:
            yield f"{bug} passed", f"it acted {len(calm)} times without a fault"


def features_can_hold(seen: Observation) -> Contradictions:
    draw = seen.service.draw
    if draw.bug != NO_BUG or seen.status != "passed":
        return
    for feature, item in itertools.product(draw.features, seen.properties()):
        if item["property"] in FEATURES[feature].get("holds", []) and (
                item["state"] != "held" or "queued jobs" in item.get("untested_for", [])
                and "at-most-once" not in draw):
            yield (f"{item['property']} of {item['workload']} with {feature}",
                   item.get("reason") or f"not tested for {item.get('untested_for')}")


def obstacles_are_no_violations(seen: Observation) -> Contradictions:
    """A pass is wrong too if the obstacle has cost a job its effect."""
    if seen.was_obstructed and seen.status == "violation":
        signature, text = first_reason(seen.report)
        yield f"violation: {signature}", text
    elif seen.status == "passed" and seen.has_event("abandoned"):
        yield "passed", "a job never took effect"


def less_never_turns_a_verdict(seen: Observation) -> Contradictions:
    draw = seen.service.draw
    if draw.is_narrowed and seen.status == "passed" and seen.acted and is_catchable(draw):
        yield f"{draw.bug} acted, and passed", " ".join(seen.service.removed_keys())
    if draw.is_narrowed and seen.status == "violation" and not (seen.acted or seen.was_obstructed):
        yield "a correct service failed", why_red(seen)[1]


def check(seen: Observation, twin: Observation | None = None) -> list[Failure]:
    """Returns one failure of each kind."""
    each = {1: correct_services_pass, 2: bugs_are_caught_or_untested, 3: accusations_are_true,
            4: coverage_is_true, 7: visible_bugs_never_pass, 8: features_can_hold,
            9: obstacles_are_no_violations, 10: less_never_turns_a_verdict}
    failures = [Failure(number, *found) for number, law in each.items()
                for one in (twin, seen) if one for found in law(one)]
    if twin:
        failures += [Failure(5, *found) for found in names_do_not_matter(seen, twin)]
    return list({one[:2]: one for one in failures}.values())
