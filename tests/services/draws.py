# SPDX-License-Identifier: Apache-2.0
"""Draws a service from features.yaml, and lists the simpler ones that it can shrink to."""
import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

import cases
from cases import NO_BUG, Json

TABLE = cases.load("features.yaml")
SHAPES: dict[str, Json] = TABLE["shapes"]
FEATURES: dict[str, Json] = TABLE["features"]
ENDPOINTS = [*cases.DECLARED, *TABLE["endpoints"]]
BUGS: dict[str, Json] = {name: {"always": True} | cases.BUGS.get(name, {}) | bug
                         for name, bug in TABLE["bugs"].items()}
MODES = ("run", "gate")
BUG_PERCENT = {"run": 50, "gate": 70}
ENDPOINT_COUNTS = (1, 2, 2, 3)


def allows(item: Json, words: set[str]) -> bool:
    """Each entry of 'requires' is a word, or a list of which one word is enough."""
    return words.isdisjoint(item.get("excludes", [])) and all(
        one in words if isinstance(one, str) else words.intersection(one)
        for one in item.get("requires", []))


@dataclass(frozen=True)
class Draw:
    mode: str
    seed: int
    shape: str
    endpoints: tuple[str, ...]  # a run tests the first one, which also has the bug
    features: tuple[str, ...]
    bug: str

    @property
    def words(self) -> list[str]:
        return [self.mode, str(self.seed), self.shape, *self.endpoints, *self.features,
                *[self.bug] * (self.bug != NO_BUG)]

    def __str__(self) -> str:
        return ",".join(self.words)

    def __contains__(self, word: str) -> bool:
        return word in self.words

    @property
    def has_obstacle(self) -> bool:
        return any(FEATURES[one].get("obstacle") for one in self.features)

    @property
    def is_narrowed(self) -> bool:
        return any(FEATURES[one].get("narrows") for one in self.features)

    def list_all(self, key: str) -> list[Any]:
        """Joins the lists that the shape and the features have under the key."""
        return [item for one in (SHAPES[self.shape], *(FEATURES[name] for name in self.features))
                for item in one.get(key, [])]

    def is_possible(self) -> bool:
        return ("jobs" in self) == ("outbox" in self) and all(
            allows(item, {*self.words, self.bug})
            for item in (BUGS.get(self.bug, {}), *(FEATURES[one] for one in self.features)))

    def keeping(self, wanted: set[str]) -> "Draw":
        """Returns the draw with those wanted features that fit, and those that its bug requires."""
        bug, kept = BUGS.get(self.bug, {}), replace(self, features=())
        for name, feature in FEATURES.items():
            if (name in wanted or name in bug.get("requires", [])) and (
                    name not in bug.get("excludes", [])
                    and allows(feature, {*kept.words, self.bug})):
                kept = replace(kept, features=(*kept.features, name))
        return kept


def from_seed(mode: str, seed: int) -> Draw:
    rng = random.Random(f"{mode} {seed}")

    def choose(items: dict[str, Json]) -> str:
        return rng.choices(list(items), [one.get("weight", 1) for one in items.values()])[0]

    possible = {name: one for name, one in BUGS.items()
                if mode == "run" or "run" not in one.get("requires", [])}
    bug = choose(possible) if rng.randrange(100) < BUG_PERCENT[mode] else NO_BUG
    while True:
        shape = choose(SHAPES)
        first = rng.choice(SHAPES[shape].get("endpoints", ENDPOINTS) if bug == NO_BUG
                           else BUGS[bug].get("endpoints") or [BUGS[bug]["workload"]])
        if first not in SHAPES[shape].get("endpoints", ENDPOINTS):
            continue
        others = rng.sample([one for one in ENDPOINTS if one != first],
                            rng.choice(ENDPOINT_COUNTS) - 1)
        # Each feature has its own generator, so that a new one changes no other choice.
        wanted = {name for name, one in FEATURES.items()
                  if random.Random(f"{mode} {seed} {name}").randrange(100) < one["percent"]}
        draw = Draw(mode, seed, shape, (first, *others), (), bug).keeping(wanted)
        if draw.is_possible():
            return draw


def pairs() -> Iterator[Draw]:
    """Yields the simplest correct service for each endpoint and each feature that must hold."""
    for endpoint, name in itertools.product(ENDPOINTS, FEATURES):
        needs = {one for one in FEATURES[name].get("requires", []) if isinstance(one, str)}
        draw = Draw("run", 1, "outbox" if endpoint == "jobs" else "single", (endpoint,), (),
                    NO_BUG).keeping({name} | needs)
        if "holds" in FEATURES[name] and name in draw:
            yield draw


def parse(text: str) -> Draw:
    """Reads what str() of a draw gives, or only its mode and seed."""
    mode, seed, *words = text.split(",")
    if mode not in MODES or set(words).difference(SHAPES, ENDPOINTS, FEATURES, BUGS):
        raise ValueError(text)
    if not words:
        return from_seed(mode, int(seed))
    (shape,) = (one for one in words if one in SHAPES)
    (bug,) = [one for one in words if one in BUGS] or [NO_BUG]
    draw = Draw(mode, int(seed), shape, tuple(one for one in words if one in ENDPOINTS),
                tuple(one for one in FEATURES if one in words), bug)
    if not draw.endpoints or not draw.is_possible():
        raise ValueError(text)
    return draw


def simplifications(draw: Draw) -> Iterator[Draw]:
    """Yields simpler draws, the boldest steps first."""
    features, half = set(draw.features), len(draw.features) // 2
    simplest = next(iter(SHAPES))
    alone = replace(draw, endpoints=draw.endpoints[:1])
    steps = [replace(alone, shape=simplest).keeping(set()), alone.keeping(set()), alone,
             replace(draw, bug=NO_BUG), replace(draw, shape=simplest),
             draw.keeping(set(draw.features[:half])), draw.keeping(set(draw.features[half:])),
             *(draw.keeping(features - {one}) for one in draw.features)]
    spare = draw.endpoints if (draw.mode, draw.bug) == ("gate", NO_BUG) else draw.endpoints[1:]
    steps += [replace(draw, endpoints=tuple(one for one in draw.endpoints if one != dropped))
              for dropped in spare]
    for step in dict.fromkeys(one.keeping(set(one.features)) for one in steps):
        if step != draw and step.endpoints and step.is_possible():
            yield step
