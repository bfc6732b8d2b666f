# SPDX-License-Identifier: Apache-2.0
"""The cases of the benchmark: which there are, and the system of each."""
import random
from pathlib import Path
from typing import Any, NamedTuple

import yaml

Json = dict[str, Any]
HERE = Path(__file__).resolve().parent


def load(name: str) -> Json:
    return dict(yaml.safe_load((HERE / name).read_text()))


SYSTEM = load("system.yaml")
DECLARED = list(SYSTEM["protocol"]["requests"])
WORKLOADS = [*DECLARED, "api"]
API = {"protocol": {"requests": None, "openapi": "service/openapi.yaml"},
       "api": {"fail": [429, 503]}}
BUGS = {name: bug | {"area": area, "set": label}
        for label, file in (("development", "bugs.yaml"), ("held-out", "held-out.yaml"))
        for area, bugs in load(file).items() for name, bug in bugs.items()}
SETUPS: dict[str, Json] = {"sound": {"kind": "sound"}} | {
    name: setup | {"kind": kind} for kind, setups in load("setups.yaml").items()
    for name, setup in setups.items()}
MODES = {"run": ["run", "./system"], "gate": ["gate", "./system", "ci", "--lanes", "1"],
         "walk": ["run", "./system", "--nemesis", "crash-points"]}
NO_BUG = "none"


class Case(NamedTuple):
    mode: str
    bug: str
    setup: str
    workload: str

    @property
    def name(self) -> str:
        return ".".join(self)

    def is_possible(self) -> bool:
        setup = SETUPS[self.setup]
        return (self.mode in setup.get("options", MODES)
                and self.workload in setup.get("workloads", WORKLOADS))

    def rank(self, seed: int) -> float:
        """Orders cases at random. Neither the mode nor a new bug changes the order of the rest."""
        return random.Random(f"{seed} {self[1:]}").random()


def draw(mode: str, bugs: list[str], setups: list[str], sample: int, seed: int) -> list[Case]:
    """Returns each bug in the sound set-up, a sample of its pairs with other set-ups, and the
    correct service with each workload and with each oddity. The sample takes set-ups in turn."""
    cases: list[Case] = []
    pairs: list[tuple[int, float, Case]] = []

    def shuffle(candidates: list[Case]) -> list[Case]:
        return sorted(filter(Case.is_possible, candidates), key=lambda case: case.rank(seed))

    for setup in setups:
        broken = shuffle([Case(mode, bug, setup, BUGS[bug]["workload"])
                          for bug in bugs if bug != NO_BUG])
        correct = shuffle([Case(mode, NO_BUG, setup, one) for one in WORKLOADS if NO_BUG in bugs])
        if setup == "sound":
            cases += broken + correct
        else:
            pairs += [(turn, case.rank(seed), case) for turn, case in enumerate(broken)]
            cases += correct[:1] if SETUPS[setup]["kind"] == "odd" else []
    return cases + [case for _, _, case in sorted(pairs)[:sample]]


def merge(target: Any, patch: Any) -> Any:
    """Applies a JSON merge patch (RFC 7386) to a copy."""
    if not isinstance(patch, dict):
        return patch
    target = target if isinstance(target, dict) else {}
    merged = target | {key: merge(target.get(key), value) for key, value in patch.items()}
    return {key: value for key, value in merged.items() if value is not None}


def system_of(case: Case) -> Json:
    """Returns a system that offers only the case's workload."""
    setup, bug = SETUPS[case.setup], BUGS.get(case.bug, {})
    system = merge(merge(SYSTEM, bug.get("system", {})), setup.get("system", {}))
    others = dict.fromkeys(set(WORKLOADS) - {case.workload})
    system = merge(system, {"env": {"BUG": case.bug}, "workloads": others})
    if "protocol" in system:
        system = merge(system, {"protocol": {"requests": others}})
    if case.workload == "api":
        system = merge(system, API)
    if case.workload == "set" and bug.get("area") != "retries":
        # A set cannot show a duplicate, so retries would test nothing.
        system.pop("remembers", None)
        system.get("protocol", {}).pop("headers", None)
    if "params" in setup:
        system = merge(system, {"workloads": {case.workload: {"params": setup["params"]}}})
    if not system["workloads"]:
        del system["workloads"]
    return dict(system)
