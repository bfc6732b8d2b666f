# SPDX-License-Identifier: Apache-2.0
"""Joins the catalogues of a hunt's parts (harness/suites/hunt/catalogue.h).

The parts start from the same catalogue. A sum of their counts would multiply it each
night, so a count is the largest of theirs.
"""

from collections.abc import Callable
from typing import Any

from parts import Json

EVENTS_MAX, POINTS_MAX = 2000, 4000


def join_counts(into: Json, key: str, value: Any, combine: Callable[[Any, Any], Any]) -> None:
    """Joins a count or a flag, or objects of them."""
    if isinstance(value, dict):
        for name, inner in value.items():
            join_counts(into.setdefault(key, {}), name, inner, combine)
    elif isinstance(value, bool):
        into[key] = into.get(key, False) or value
    elif isinstance(value, (int, float)):
        into[key] = combine(into.get(key, 0), value)


def progress(point: Json) -> tuple[bool, int, bool]:
    return point.get("failed", False), point.get("round", 0), not point.get("earlier", False)


class Catalogue:
    def __init__(self) -> None:
        self.all: Json = {"trials": 0, "events": {}, "plans": {}}
        self.walk: Json = {"points": {}, "of_parts": {}}

    def join(self, share: str, part: Json) -> None:
        if not part:
            return
        events, plans = self.all["events"], self.all["plans"]
        ids: dict[str, str] = {}
        for key, event in part["events"].items():
            plan = event.pop("plan", None)
            if key in events:
                event.pop("on", None)
                join_counts(events, key, event, max)
            elif len(events) < EVENTS_MAX:
                events[key] = event
            if plan in part["plans"] and key in events and "plan" not in events[key]:
                # A hunt numbers its plans, so these names are free in the next one.
                events[key]["plan"] = ids[plan] = ids.get(plan) or f"m{len(plans)}"
                plans[ids[plan]] = part["plans"][plan]
        for key in "trials", "yields":
            join_counts(self.all, key, part.get(key), max)
        self.join_walk(share, part.get("walk", {}))

    def join_walk(self, share: str, part: Json) -> None:
        """Each part goes on where it is. With another N, all begin where the slowest is."""
        points, legs, turn = self.walk["points"], part.get("legs", {}), part.get("round", 0)
        self.walk["of_parts"].setdefault(share, {"round": turn, "legs": legs})
        for name, point in part.get("points", {}).items():
            if name in points or len(points) < POINTS_MAX:
                points[name] = max(points.get(name, point), point, key=progress)
        if turn < self.walk.get("round", turn + 1):
            self.walk.update(round=turn, legs=legs)
        elif turn == self.walk["round"]:
            self.walk["legs"] = {
                name: {"tries": min(leg.get("tries", 0), legs[name].get("tries", 0)),
                       "done": leg.get("done", False) and legs[name].get("done", False),
                       "fruitful": leg.get("fruitful", False) or legs[name].get("fruitful", False)}
                for name, leg in self.walk["legs"].items() if name in legs}

    def dump(self, incomplete: bool) -> Json:
        """No leg is done for the crash points of a missing part."""
        return {**self.all, "walk": {**self.walk, "legs": {}} if incomplete else self.walk}
