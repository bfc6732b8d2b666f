# SPDX-License-Identifier: Apache-2.0
"""Decides the outcome of a case from Ordeal's JSON, and prints the score."""
from collections import Counter

from cases import BUGS, MODES, NO_BUG, SETUPS, Case, Json

CAUGHT, UNTESTED, CLAIMED = "caught", "said untested", "claimed although broken"
UNMENTIONED, PASSED, FALSE_ALARM, NO_VERDICT = "unmentioned", "passed", "false alarm", "no verdict"
OUTCOMES = (CAUGHT, UNTESTED, UNMENTIONED, CLAIMED, PASSED, FALSE_ALARM, NO_VERDICT)
RIGHT = (CAUGHT, UNTESTED, PASSED)
GROUPS = ("always", "by chance", "no bug")


def is_claimed(bug: Json, item: Json) -> bool:
    """A claim is not wrong if it names the faults that the bug needs as untested."""
    needs = "power cuts" if bug.get("power") else bug.get("needs")
    return item["state"] == "held" and needs not in item.get("untested_for", [])


def outcome(case: Case, result: Json) -> str:
    status = result["status"]
    if case.bug == NO_BUG:
        return {"passed": PASSED, "violation": FALSE_ALARM}.get(status, NO_VERDICT)
    if status == "violation":
        return CAUGHT if result["reached"] else FALSE_ALARM
    if status == "refused" and SETUPS[case.setup]["kind"] == "bad":
        return UNTESTED
    if status not in ("passed", "insufficient", "unknown"):
        return NO_VERDICT
    bug = BUGS[case.bug]
    items = [item for item in result["properties"] if item["property"] == bug["breaks"]]
    if any(is_claimed(bug, item) for item in items):
        return CLAIMED
    noted = SETUPS[case.setup].get("notes", {}).get(bug["breaks"]) in result.get("notes", [])
    return UNTESTED if items or noted or status != "passed" else UNMENTIONED


def group(case: Case) -> str:
    return "no bug" if case.bug == NO_BUG else "always" if BUGS[case.bug]["always"] else "by chance"


def describe(case: Case, result: Json) -> str:
    details = [result["status"], *result["signatures"][:2]]
    if case.bug != NO_BUG and not result["reached"]:
        details.append("the bug's code was not reached")
    return f"{case.name}: {outcome(case, result)} ({'; '.join(details)})"


def print_score(results: dict[Case, Json]) -> None:
    for case, result in sorted(results.items()):
        if outcome(case, result) not in RIGHT:
            print(describe(case, result))
    print("\nmode  set-up  bug acts   cases", *OUTCOMES, sep="  ")
    for row in ((mode, kind, acts) for mode in MODES for kind in ("sound", "bad", "odd")
                for acts in GROUPS):
        counts = Counter(outcome(case, result) for case, result in results.items()
                         if (case.mode, SETUPS[case.setup]["kind"], group(case)) == row)
        if counts:
            print("{:6}{:8}{:11}{:5}".format(*row, counts.total()),
                  *(f"{counts[name]:{len(name)}}" for name in OUTCOMES), sep="  ")
