# SPDX-License-Identifier: Apache-2.0
"""Applies the rules of fields.py, so that no field goes unnamed."""

from typing import Any, NamedTuple

from fields import COMPOSE, HARMLESS, IMITATED, KUBERNETES, UNKNOWN, Rule, Tables
from project import DROPPED, UNTESTED, Json, Project, Service, mapping, sequence, text


class Field(NamedTuple):
    rule: Rule
    table: str = ""  # of its value
    is_map: bool = False  # ... or of each value of its map


Index = dict[str, dict[str, Field]]


def index_of(tables: Tables) -> Index:
    return {name: {word.partition(":")[0]: Field(rule, word.partition(":")[2].lstrip("*"),
                                                 ":*" in word)
                   for rule in rules for word in rule.fields.split()}
            for name, rules in tables.items()}


OF_MANIFESTS, OF_COMPOSE = index_of(KUBERNETES), index_of(COMPOSE)
# A note leaves out the way to a pod or a container.
SILENT_TABLES = ("Spec", "Container", "service")


def asks_nothing(value: Any, usual: tuple[str, ...] = ()) -> bool:
    if isinstance(value, (list, dict)):
        items = value.values() if isinstance(value, dict) else value
        return all(asks_nothing(item, usual) for item in items)
    word = text(value).lower()
    if word in ("false", "no", "off"):
        return "true" not in usual
    return not word or word.removeprefix("cap_") in map(str.lower, usual)


def check(project: Project, owner: str | None, index: Index, table: str, keys: Any,
          prefix: str = "") -> None:
    """Charts set many fields, so those with one reason share a note."""
    found: dict[tuple[str, str], list[str]] = {}
    for key, value in mapping(keys).items():
        rule, inner, is_map = index[table].get(key, Field(UNKNOWN))
        if rule.fate != IMITATED and not key.startswith("x-") and (
                rule is UNKNOWN or not asks_nothing(value, rule.usual)):
            fate = DROPPED if rule.fate == HARMLESS else rule.fate
            found.setdefault((fate, rule.text), []).append(prefix + key[:64])
        items = mapping(value).values() if is_map else sequence(value) or [value]
        path = "" if inner.endswith(SILENT_TABLES) else f"{prefix}{key}."
        for item in items if inner else ():
            check(project, owner, index, inner, item, path)
    for (fate, reason), names in found.items():
        project.note(fate, f"{', '.join(names)}: {reason}", owner)


def without_needless(service: Service) -> Json:
    """Returns its keys, without those that would be refused although it does not need them."""
    needless: dict[str, str] = {}
    search = service.keys.get("dns_search")
    domains = tuple(f".{text(domain)}" for domain in sequence(search) or [search])
    if not any(host.endswith(domains) for one in service.project.services for host in one.hosts):
        needless |= dict.fromkeys(("dns_search", "dns_opt"), "no node's name needs it")
    if service.evidence == "its image" and not (
            service.scripts or service.keys.get("entrypoint") or service.keys.get("build")):
        needless["privileged"] = "this server needs no privileges"
    for key in (key for key in needless if key in service.keys):
        service.note(DROPPED, f"{key}: {needless[key]}")
    return {key: value for key, value in service.keys.items() if key not in needless}


def note_all(project: Project) -> None:
    check(project, None, OF_COMPOSE, "top level", {**project.keys, "services": None})
    for service in project.services:
        check(project, service.name, OF_COMPOSE, "service", without_needless(service))
    if len({tuple(sorted(mapping(one.keys.get("networks")) or ["default"]))
            for one in project.services}) > 1:
        project.note(UNTESTED, "networks: all nodes reach one another")
