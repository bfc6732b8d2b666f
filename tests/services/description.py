# SPDX-License-Identifier: Apache-2.0
"""The truthful system.yaml of a draw, and where its parts run."""
import random
from dataclasses import dataclass
from functools import reduce

from cases import SYSTEM, Json, merge
from draws import FEATURES, SHAPES, TABLE, Draw

START = "$LAUNCH /usr/bin/python3 -SB /data/opt/service/server.py {data}"
CLIENT_PORT, STORE_PORT = 8080, 8082
DEFINITE = [429, 503]
SERVES_CLIENTS = ("node", "proxy", "api")
READS = ("read", "get", "drain", "poll", "watch")
TWIN_NAMES = {"store": "alpha", "proxy": "zeta", "api": "worker", "worker": "db",
              "caller": "cron", "credits": "wallet", "orders": "basket"}


def request_of(endpoint: str, function: str, short: Json) -> Json:
    body = {name: "{%s}" % name for name in short.get("args", [])}
    return dict(merge({"method": "POST", "path": f"/{endpoint}/{function}"},
                      short | {"args": None, "json": body or None}))


REQUESTS = SYSTEM["protocol"]["requests"] | {
    endpoint: {name: request_of(endpoint, name, one) for name, one in functions.items()}
    for endpoint, functions in TABLE["endpoints"].items()}


@dataclass(frozen=True)
class Description:
    draw: Draw
    is_twin: bool = False

    def name(self, word: str) -> str:
        """Returns what system.yaml calls a part or an endpoint."""
        return TWIN_NAMES.get(word, word) if self.is_twin else word

    def ordered(self, words: list[str]) -> list[str]:
        shuffled = sorted(words, key=lambda one: random.Random(f"{self.draw.seed} {one}").random())
        return shuffled[::-1] if self.is_twin else shuffled

    @property
    def workload(self) -> str:
        return self.name(self.draw.endpoints[0])

    @property
    def front(self) -> str:
        return next(one for one in SERVES_CLIENTS if one in SHAPES[self.draw.shape]["parts"])

    @property
    def data_part(self) -> str:
        """The part whose nodes have the data."""
        return "store" if "store" in self.nodes() else self.front

    def nodes(self) -> dict[str, list[str]]:
        """Returns the nodes of each part that has its own."""
        counts = dict(SHAPES[self.draw.shape]["parts"])
        counts[self.front] += "two-gateways" in self.draw
        if "data-in-side-service" in self.draw:
            del counts["store"]
        numbers = iter(range(1, sum(counts.values()) + 1))
        return {part: [f"n{next(numbers)}" for _ in range(counts[part])]
                for part in self.ordered(list(counts))}

    def role(self, part: str) -> Json:
        stores = " ".join("{%s.address}" % one for one in self.nodes()[self.data_part])
        store = {"start": f"{START} store {{address}}", "ports": [STORE_PORT]}
        if part == "store":
            return store | {"helper": "data-in-helper" in self.draw}
        own = "{address} " if part == "node" else ""
        role: Json = {"start": f"{START} {part} {own}{stores}"}
        if "upgrade" in self.draw or "rolling-upgrade" in self.draw:
            role["previous"] = {"start": f"export RELEASE=1; {role['start']}"}
        if part == self.front:
            role["ports"] = [CLIENT_PORT]
            if "data-in-side-service" in self.draw:
                role["services"] = {self.name("store"): store}
        if part != self.data_part and "any-start-order" not in self.draw:
            role["after"] = [self.name(self.data_part)]
        return role

    def layout(self) -> Json:
        nodes = self.nodes()
        if len(nodes) == 1:
            return self.role(self.front) | {"nodes": len(nodes[self.front])}
        return {"roles": {self.name(part): {"count": len(own), "clients": part == self.front,
                                            **self.role(part)} for part, own in nodes.items()}}

    def with_errors(self, request: Json) -> Json:
        own = [one for one in request.get("fail", []) if one not in DEFINITE]
        own += [{"/errors/0/code": "THROTTLED"}] * ("errors-in-200" in self.draw)
        definite = own if "no-definite-errors" in self.draw else own + DEFINITE
        return dict(merge(request, {"fail": definite or None}))

    def with_key(self, function: str, request: Json) -> Json:
        body = "form" if "form" in request else "json"
        part = body if "keys-in-body" in self.draw else "query" * ("keys-in-query" in self.draw)
        if not part or function in READS:
            return request
        return dict(merge(request, {part: {"request_id": "{operation}"}}))

    def removed_keys(self) -> list[str]:
        draw = self.draw
        return [key for key in TABLE["optional"] + draw.list_all("optional")
                if key not in draw.list_all("needed") and (
                    "fewest-keys" in draw
                    or "some-keys" in draw and random.Random(f"{draw.seed} {key}").random() < 0.5)]

    def system(self) -> Json:
        draw, requests = self.draw, REQUESTS
        system = {key: SYSTEM[key] for key in ("name", "files", "recovery_s")} | self.layout() | {
            "failover": False, "tokens": "fencing", "protocol": {"name": "http"}, "promises": [],
            "workloads": SYSTEM["workloads"] | TABLE["own"],
            "env": {"LAUNCH": "exec", "ODDITY": " ".join(draw.features), "BUG": draw.bug,
                    "BUG_ENDPOINT": draw.endpoints[0]}}
        for item in SHAPES[draw.shape], *(FEATURES[one] for one in draw.features):
            system = merge(system, item.get("system", {}))
            system["promises"] += item.get("promises", [])
            requests = merge(requests, item.get("requests", {}))
        for key in self.removed_keys():
            system = merge(system, reduce(lambda patch, word: {word: patch},
                                          key.split(".")[::-1], None))
        endpoints = self.ordered(list(draw.endpoints))
        system["workloads"] = {self.name(one): system["workloads"][one]
                               for one in endpoints if one in system["workloads"]}
        system["protocol"]["requests"] = {
            self.name(one): {name: self.with_errors(self.with_key(name, request))
                             for name, request in requests[one].items()} for one in endpoints}
        return {key: value for key, value in system.items() if value not in ([], {})}
