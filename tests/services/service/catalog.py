# SPDX-License-Identifier: Apache-2.0
"""A catalog with many operations, which only openapi.yaml describes. Its bugs are in one each."""
from __future__ import annotations

from time import time

from endpoints import REFUSED, Endpoints, Refusal
from switches import BUG, bug

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from storage import Json

ABSENT = 404
# The operation that a bug skips, and the argument that it drops instead, if there is one.
UNLOGGED = {"note-not-logged": ("annotate", ""), "untag-not-logged": ("untag", ""),
            "limit-not-logged": ("update", "limit")}
UNREPLICATED = {"archive-not-replicated": ("archive", ""),
                "colour-not-replicated": ("update", "colour"),
                "removal-not-replicated": ("remove", "")}
UNDEDUPLICATED = {"restock-not-deduplicated": "restock", "copy-not-deduplicated": "copy"}
NOT_IN_SNAPSHOT = {"tags-not-in-snapshot": "tags", "archive-not-in-snapshot": "archived"}


def damage(entry: Json, bugs: dict[str, tuple[str, str]]) -> Json:
    """Returns the entry as a node with one of these bugs applies it."""
    function, argument = bugs.get(BUG, ("", ""))
    if entry["f"] != f"catalog_{function}" or argument not in ("", *entry["args"]) or not bug(BUG):
        return entry
    if argument:
        return entry | {"args": {k: v for k, v in entry["args"].items() if k != argument}}
    return entry | {"f": "catalog_skip"}


def ignores_key(command: Json) -> bool:
    return command["f"] == f"catalog_{UNDEDUPLICATED.get(BUG)}" and bug(BUG)


def damage_snapshot(data: Json) -> None:
    field = NOT_IN_SNAPSHOT.get(BUG)
    for key, item in data.items():
        if key.startswith("catalog/") and item.get(field) and bug(BUG):
            data[key] = {k: v for k, v in item.items() if k != field}


class Catalog(Endpoints):
    def item(self, name: str) -> Json:
        if f"catalog/{name}" not in self.data:
            raise Refusal(ABSENT)
        return dict(self.data[f"catalog/{name}"])

    def change(self, name: str, **fields: Any) -> None:
        self.data[f"catalog/{name}"] = self.item(name) | fields | {"changed": self.command["at"]}

    def catalog_skip(self, **_: Any) -> None:
        pass

    def catalog_get(self, name: str) -> Json:
        return self.item(name) | {"now": time()}

    catalog_lookup = catalog_get  # any replica answers it

    def catalog_create(self, name: str, price: int) -> None:
        if f"catalog/{name}" in self.data:
            raise Refusal(REFUSED)
        self.data[f"catalog/{name}"] = {"price": price, "stock": 0, "copies": 0}

    def catalog_update(self, name: str, **settings: Any) -> None:
        self.change(name, **settings)

    def catalog_remove(self, name: str) -> None:
        self.item(name)
        del self.data[f"catalog/{name}"]

    def catalog_annotate(self, name: str, note: str) -> None:
        self.change(name, note=note)

    def catalog_archive(self, name: str) -> None:
        self.change(name, archived=True)

    def catalog_tag(self, name: str, tag: str) -> None:
        self.change(name, tags=sorted({tag, *self.item(name).get("tags", [])}))

    def catalog_untag(self, name: str, tag: str) -> None:
        self.change(name, tags=[one for one in self.item(name).get("tags", []) if one != tag])

    def catalog_restock(self, name: str, quantity: int) -> None:
        self.change(name, stock=self.item(name)["stock"] + quantity)

    def catalog_sell(self, name: str) -> None:
        if self.item(name)["stock"] < 1:
            raise Refusal(REFUSED)
        self.change(name, stock=self.item(name)["stock"] - 1)

    def catalog_copy(self, name: str) -> Json:
        self.change(name, copies=self.item(name)["copies"] + 1)
        return {"id": self.item(name)["copies"]}
