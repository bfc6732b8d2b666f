# SPDX-License-Identifier: Apache-2.0
"""A request that system.yaml declares, parsed (docs/PROTOCOLS.md)."""

import re
from collections.abc import Iterable
from typing import Any
from urllib.parse import quote

from attempt import BadOption, Message, Secret
from http_places import MISSING, Condition, is_place, listed
from templates import Template, json_pieces, text_pieces
from web_messages import Response

PLACES = ("value", "version", "succeeded", "position", "term", "role", "primary", "commit")
RETRIES = ("in_progress", "reused", "duplicate")  # they may stand once for all requests
MEANINGS = ("fail", "mismatch", "refused", "absent", *RETRIES, "ok")  # an earlier one wins a tie
KEYS = ("method", "path", "headers", "body", "json", "decode", "match", "result",
        *PLACES, *MEANINGS)


def suggest(word: str, known: Iterable[str]) -> str:
    import difflib  # clients start without it

    close = difflib.get_close_matches(word.lower(), list(known), 1, 0.7)
    return f"did you mean '{close[0]}'?" if close else f"there are {', '.join(known)}"


def check(declared: Any) -> None:
    if not isinstance(declared, dict):
        raise BadOption("it must be a map with a 'path' that begins with /")
    for key, value in declared.items():
        if key not in KEYS:
            raise BadOption(f"unknown key '{key}'; {suggest(key, KEYS)}", key)
        if key in ("headers", "result") and not isinstance(value, dict):
            raise BadOption(f"'{key}' must be a map", key)
        if key in ("method", "body", "match") and not isinstance(value, str):
            raise BadOption(f"'{key}' must be text; text that begins with {{ needs quotes", key)
        for place in value.values() if key == "result" else [value] if key in PLACES else []:
            if not is_place(place):
                raise BadOption(f"'{key}' must be body, header:NAME, or a JSON pointer: /a/0/b",
                                key)
    if not str(declared.get("path")).startswith("/"):
        raise BadOption("'path' must begin with /", "path")
    if not re.fullmatch(r"[!-~]+", declared["path"]):
        raise BadOption("'path' must be percent-encoded, and a placeholder has no spaces", "path")
    if not re.fullmatch("[A-Za-z]+", declared.get("method", "GET")):
        raise BadOption("'method' must be a word, such as PUT", "method")
    if declared.get("decode", "base64") != "base64":
        raise BadOption("'decode' must be base64", "decode")
    if "body" in declared and "json" in declared:
        raise BadOption("it has 'body' or 'json', not both")
    try:
        if "match" in declared and re.compile(declared["match"]).groups != 1:
            raise BadOption("'match' must have one group", "match")
    except re.error as error:
        raise BadOption(f"'match': {error}", "match") from error


def parse_headers(given: Message) -> dict[str, Template]:
    return {name: Template([value] if isinstance(value, Secret) else text_pieces(str(value)))
            for name, value in given.items()}


def parse_rules(given: Message, keys: Iterable[str]) -> list[tuple[str, Condition]]:
    return [(key, Condition(key, one)) for key in keys if given.get(key) is not None
            for one in listed(given[key]) if one != MISSING]


class Request:
    def __init__(self, declared: Any, options: Message) -> None:
        check(declared)
        self.declared: Message = declared
        self.path = Template(text_pieces(declared["path"], lambda text: quote(text, safe="")))
        self.body = (Template(json_pieces(declared["json"])) if "json" in declared else
                     Template(text_pieces(declared["body"])) if "body" in declared else None)
        self.method: str = declared.get("method", "POST" if self.body else "GET").upper()
        self.headers = parse_headers(
            ({"Content-Type": "application/json"} if "json" in declared else {})
            | declared.get("headers", {}))
        self.names = {name for one in (self.path, self.body, *self.headers.values()) if one
                      for name in one.names}
        self.rules = parse_rules(declared, MEANINGS) + parse_rules(
            options, [key for key in RETRIES if key not in declared])
        self.rules.sort(key=lambda rule: -len(rule[1].places))

    def meaning(self, response: Response, mutation: bool) -> str | None:
        """Returns the key with the most specific condition that holds. A 'duplicate' without a
        status only marks a replayed response, which keeps its meaning."""
        for key, one in self.rules:
            if (mutation or key not in RETRIES) and (
                    key != "duplicate" or one.status) and one.holds(response):
                return key
        return "ok" if "ok" not in self.declared and 200 <= response.status < 300 else None

    def is_duplicate(self, response: Response) -> bool:
        return any(key == "duplicate" and one.holds(response) for key, one in self.rules)

    def allows_missing(self, key: str) -> bool:
        return MISSING in listed(self.declared.get(key))


def parse_requests(where: list[str], functions: Any, options: Message) -> dict[str, Request]:
    if not isinstance(functions, dict) or not functions:
        raise BadOption("it must be a map of functions to their requests").below(*where)
    parsed = {}
    for function, declared in functions.items():
        try:
            parsed[function] = Request(declared, options)
        except BadOption as error:
            raise error.below(*where, function) from None
    return parsed


def parse_statuses(given: Message) -> dict[str, Request]:
    """Returns the status requests by role, or one for "all"."""
    if "path" in given:
        given = {"all": given}
    return parse_requests(["status"], given, {}) if given else {}
