# SPDX-License-Identifier: Apache-2.0
"""What makes a bug act: which faults of a journal are its trigger, and how Ordeal claims it."""
from collections.abc import Callable
from itertools import product
from typing import NamedTuple

from cases import Json
from description import Description
from observation import Fault, Trial

CRASHES = {"kill", "power-cut"}
RESTARTS = CRASHES | {"stop", "release-upgrade"}
PARTITIONS = {"partition", "net-drop", "net-hold"}
# The kinds of fault without which Ordeal cannot have seen a moment.
MOMENTS = {"crash": CRASHES, "pause": {"pause"}, "partition": PARTITIONS, "restart": RESTARTS,
           "power-cut": {"power-cut"}, "total-crash": CRASHES, "commit-crash": CRASHES,
           "retry-after-restart": RESTARTS, "effect-crash": CRASHES,
           "dropped-response": {"downstream-drop-response"}, "refused-call": {"downstream-error"}}


def data_restarts(service: Description, trial: Trial) -> list[Fault]:
    """A kill spares a side service unless it names it."""
    nodes = set(service.nodes()[service.data_part])
    names = {"all", service.name("store") if "data-in-side-service" in service.draw else "main"}
    return [one for one in trial.faults if one.kind in RESTARTS and one.nodes & nodes
            and (one.kind == "power-cut" or one.services & names)]


def total_crashes(service: Description, trial: Trial) -> list[Fault]:
    """Returns the faults during which no process with data was alive."""
    faults = data_restarts(service, trial)
    return [last for last in faults if set(service.nodes()[service.data_part]) <= {
        node for one in faults if one.begun_ns <= last.begun_ns < one.healed_ns
        for node in one.nodes}]


def power_cuts(service: Description, trial: Trial) -> list[Fault]:
    return [one for one in data_restarts(service, trial) if one.kind == "power-cut"]


def graceful_stops(service: Description, trial: Trial) -> list[Fault]:
    return [one for one in data_restarts(service, trial) if one.kind not in CRASHES]


def elections(service: Description, trial: Trial) -> list[Fault]:
    return trial.faults if "replicas" in service.draw else data_restarts(service, trial)


def worker_restarts(service: Description, trial: Trial) -> list[Fault]:
    return [one for one in trial.faults
            if one.kind in RESTARTS and one.nodes.intersection(service.nodes()["worker"])]


def refusals(_: Description, trial: Trial) -> list[Fault]:
    return [one for one in trial.faults if one.kind == "downstream-error"]


def all_faults(_: Description, trial: Trial) -> list[Fault]:
    return trial.faults


class Trigger(NamedTuple):
    # The faults that can make the bug act. None: it needs no fault.
    causes: Callable[[Description, Trial], list[Fault]] | None = None
    moments: tuple[str, ...] = ()  # in a property's 'triggers'; the first that is listed counts
    word: str = ""  # in its 'untested_for'
    part: str = ""  # the part that must be hit; by default the one with the data
    aimed: bool = False  # only a fault that waits for an event is certain to be a cause
    logged: bool = False  # it is a request, and the bug acts on each one
    note: str = ""  # the start of the note that names it as not tested

    def occurred(self, service: Description, trial: Trial) -> bool:
        if self.logged:
            return bool(trial.acts)
        return not self.causes or any(one.triggered or not self.aimed
                                      for one in self.causes(service, trial))

    def is_claimed(self, service: Description, item: Json) -> bool:
        if item["state"] != "held" or self.word in item.get("untested_for", []):
            return False
        if not self.moments or "triggers" not in item:
            return True
        side = "data-in-side-service" in service.draw and not self.part and (
            item["property"] == "duplicate_execution")
        roles = [*map(service.name, ["store"] * side + [self.part or service.data_part]), None]
        for moment, role in product(self.moments, roles):
            if counts := [one["count"] for one in item["triggers"]
                          if (one["moment"], one.get("role")) == (moment, role)]:
                return any(counts)
        return False


TRIGGERS = {
    None: Trigger(),
    "restart": Trigger(data_restarts, ("total-crash", "retry-after-restart", "crash"), "restarts"),
    "graceful stop": Trigger(graceful_stops, ("restart",), "restarts",
                             note="graceful restarts were not tested"),
    "power cut": Trigger(power_cuts, ("power-cut",), "power cuts"),
    "held fsync": Trigger(power_cuts, ("held-fsync",), "power cuts", aimed=True),
    "commit kill": Trigger(elections, ("commit-crash",), "restarts", aimed=True),
    "election": Trigger(elections, ("crash",), "restarts"),
    "worker restart": Trigger(worker_restarts, ("crash",), "restarts", "worker"),
    "partition": Trigger(all_faults, ("isolated-read", "partition"), "partitions"),
    "any fault": Trigger(all_faults),
    "request to refuse": Trigger(logged=True),
    "retry": Trigger(moments=("retry",), logged=True),
    "concurrent retry": Trigger(moments=("concurrent-retry",)),
    "reused key": Trigger(word="reused keys", logged=True),
    "busy lane": Trigger(word="lanes"),
    "lost response": Trigger(all_faults, ("dropped-response",), part="caller"),
    "refused call": Trigger(refusals, ("refused-call",), part="caller"),
    "late holder": Trigger(word="late holders", logged=True),
}
