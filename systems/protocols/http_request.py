# SPDX-License-Identifier: Apache-2.0
"""A request that system.yaml declares, parsed (docs/CLIENTS.md).
base/keys/table.c has its keys."""

import re
from collections.abc import Iterable
from typing import Any, NamedTuple

import http_signs
from attempt import BadOption, Message, Secret
from http_places import MISSING, Condition, is_place, listed
from templates import (PLACEHOLDER, Template, form_pieces, in_url, json_pieces, path_pieces,
                       text_of, text_pieces)
from web_messages import Response

PLACES = ("value", "version", "succeeded", "position", "term", "role", "primary", "commit",
          "digest", "applied")
RETRIES = ("in_progress", "reused", "duplicate")  # they may stand once for all requests
MEANINGS = ("fail", "mismatch", "refused", "absent", *RETRIES, "ok")  # an earlier one wins a tie
SENT = ("path", "query", "headers", "body", "json", "form")
FORM = "application/x-www-form-urlencoded"
LOGGED_IN = [200, 201, 202, 204, 302, 303]  # a login form redirects


def suggest(word: str, known: Iterable[str]) -> str:
    import difflib  # clients start without it

    close = difflib.get_close_matches(word.lower(), list(known), 1, 0.7)
    return f"did you mean '{close[0]}'?" if close else f"there are {', '.join(known)}"


def check_place(key: str, place: Any) -> None:
    if not is_place(place):
        raise BadOption(f"'{key}' must be body, header:NAME, or a JSON pointer: /a/0/b", key)


def check_match(declared: Message) -> None:
    try:
        if "match" in declared and re.compile(declared["match"]).groups != 1:
            raise BadOption("'match' must have one group", "match")
    except (re.error, TypeError) as error:
        raise BadOption(f"'match': {error}", "match") from error


class Capture(NamedTuple):
    place: str
    match: str | None


def parse_captures(declared: Message) -> dict[str, Capture]:
    if not isinstance(given := declared.get("captures", {}), dict):
        raise BadOption("'captures' must be a map", "captures")
    captures = {}
    for name, one in given.items():
        one = one if isinstance(one, dict) else {"value": one}
        try:
            if not is_place(one.get("value")) or one.keys() - {"value", "match"}:
                raise BadOption("it must be a place, such as /id or header:Location, or a map such "
                                "as {value: header:Location, match: '/(\\d+)$'}")
            check_match(one)
        except BadOption as error:
            raise error.below("captures", name) from None
        captures[name] = Capture(one["value"], one.get("match"))
    return captures


def url_name(path: Any) -> str:
    """Returns the name of the placeholder with which a path begins, or ""."""
    return (first[1] or "") if (first := PLACEHOLDER.match(str(path))) else ""


def check(declared: Any) -> None:
    if not isinstance(declared, dict):
        raise BadOption("it must be a map with a 'path' that begins with /")
    for key, value in declared.items():
        if key in ("headers", "query", "form", "result") and type(value) is not dict:
            raise BadOption(f"'{key}' must be a map", key)
        if key in ("method", "body", "match", "each") and not isinstance(value, str):
            raise BadOption(f"'{key}' must be text; text that begins with {{ needs quotes", key)
        for place in value.values() if key == "result" else [value] * (key in PLACES):
            check_place(key, place)
    path = declared.get("path")
    if not (isinstance(path, str) and (path.startswith("/") or url_name(path))):
        raise BadOption("'path' must begin with /, or with a URL such as '{url}'", "path")
    if "digest" in declared and not declared.keys() & {"commit", "applied"}:
        raise BadOption("'digest' needs its position: add 'commit' or 'applied'", "digest")
    if not isinstance(declared.get("effect", False), bool):
        raise BadOption("'effect' must be true or false", "effect")
    if not re.fullmatch(r"[!-~]+", declared["path"]):
        raise BadOption("'path' must be percent-encoded, and a placeholder has no spaces", "path")
    if not re.fullmatch("[A-Za-z]+", declared.get("method", "GET")):
        raise BadOption("'method' must be a word, such as PUT", "method")
    if declared.get("decode", "base64") != "base64":
        raise BadOption("'decode' must be base64", "decode")
    if len(bodies := [key for key in ("body", "json", "form") if key in declared]) > 1:
        raise BadOption(f"it has '{bodies[0]}' or '{bodies[1]}', not both")
    check_match(declared)


def parse_headers(given: Message) -> dict[str, Template]:
    return {name: Template([value] if isinstance(value, Secret) else text_pieces(str(value)))
            for name, value in given.items()}


def parse_rules(given: Message, keys: Iterable[str]) -> list[tuple[str, Condition]]:
    return [(key, Condition(key, one)) for key in keys if given.get(key) is not None
            for one in listed(given[key]) if one != MISSING]


def mentions(template: Any, name: str) -> bool:
    return isinstance(template, str) and name in Template(text_pieces(template)).names


def omit(template: Any, name: str) -> Any:
    """Returns the map without the members that have the placeholder."""
    if not isinstance(template, dict):
        return template
    return {key: omit(item, name) for key, item in template.items() if not mentions(item, name)}


def follow_up(declared: Message, path: Any) -> "Request":
    """Returns a GET with those headers of a request that are not about its write."""
    headers = omit(omit(declared.get("headers", {}), "operation"), "version")
    return Request({"path": path, "headers": {
        name: value for name, value in headers.items()
        if not name.lower().startswith(("content-", "if-"))}}, {})


def one_of(given: Any, kinds: tuple[str, ...]) -> tuple[str, Message]:
    """Returns which of the keys a map has, and the map. A place is short for {url: PLACE}."""
    given = {"url": given} if isinstance(given, str) else given
    found = [kind for kind in kinds if isinstance(given, dict) and kind in given]
    if len(found) != 1:
        raise BadOption(f"it must be the place of a URL, or a map with one of {', '.join(kinds)}")
    if found[0] in ("url", "cursor"):
        check_place(found[0], given[found[0]])
    elif found[0] != "path" and type(given[found[0]]) is not int:
        raise BadOption(f"'{found[0]}' must be that of the first page, such as 0 or 1; "
                        "a place goes under 'cursor'", found[0])
    return found[0], given


class Pages:
    """The key 'next'. Its 'source' is a place, or the first offset or page number."""

    def __init__(self, declared: Message, names: set[str]) -> None:
        self.kind, given = one_of(declared["next"], ("url", "cursor", "offset", "page"))
        self.source = given[self.kind]
        self.conditions = [one for _, one in parse_rules(given, ["while"])]
        self.request = follow_up(declared, "/")
        if self.kind != "url" and self.kind not in names:
            raise BadOption(f"the request never sends {{{self.kind}}}")
        if "value" not in declared:
            raise BadOption("the request needs a 'value', the place of a page's items")


class Poll:
    """The key 'poll'. Its 'captures' are read from the first response."""

    def __init__(self, declared: Message) -> None:
        kind, self.declared = one_of(declared["poll"], ("url", "path"))
        self.captures = ({"url": Capture(self.declared["url"], None)} if kind == "url" else
                         parse_captures(self.declared))
        self.request = follow_up(declared, self.declared.get("path", "/"))
        self.rules = parse_rules(self.declared, ("fail", "mismatch", "refused", "until"))
        self.rules.sort(key=lambda rule: (rule[0] == "until", -len(rule[1].places)))


class Request:
    """In a list, the request that takes effect stands for its operation, and has the others in
    'before' and 'after'. Ordeal never loses the response to a preparatory one on purpose."""

    def __init__(self, declared: Any, options: Message, preparatory: bool = False) -> None:
        check(declared)
        self.declared: Message = declared
        self.options, self.preparatory = options, preparatory
        self.captures = parse_captures(declared)
        self.before: list[Request] = []
        self.after: list[Request] = []
        self.steps = [self]
        self.is_side_step = False  # it is in a list, and another request takes effect
        self.parse_message(declared)
        self.sends = self.names  # the placeholders of all steps
        self.rules = parse_rules(declared, MEANINGS) + parse_rules(
            options, [key for key in RETRIES if key not in declared])
        self.rules.sort(key=lambda rule: -len(rule[1].places))
        self.duplicates = [one for key, one in self.rules if key == "duplicate"]
        self.variants: dict[str, Request] = {}
        try:
            key = "poll"
            self.poll = Poll(declared) if "poll" in declared else None
            key = "next"
            self.pages = (None if declared.get("next", False) is False else
                          Pages(declared, self.names))
        except BadOption as error:
            raise error.below(key) from None
        self.results: list[str] = [*(declared[key] for key in PLACES if key in declared),
                                   *declared.get("result", {}).values()]
        places = [*self.results, *(place for _, one in self.rules for place in one.places),
                  *(one.place for one in (self.poll.captures if self.poll else {}).values()),
                  str(self.pages and self.pages.source)]
        self.read_headers = sorted({place[len("header:"):].strip() for place in places
                                    if place.startswith("header:")})

    def parse_message(self, declared: Message) -> None:
        headers = ({"Content-Type": "application/json"} if "json" in declared else
                   {"Content-Type": FORM} if "form" in declared else {})
        headers |= declared.get("headers", {})
        effective = {name.lower(): str(value).lower() for name, value in (
            *self.options.get("headers", {}).items(), *headers.items())}
        path, self.url_name = list(path_pieces(declared["path"])), url_name(declared["path"])
        if declared.get("query"):
            path += ["&" if "?" in declared["path"] else "?", *form_pieces(declared["query"])]
        is_form = FORM in effective.get("content-type", "") and "=" in declared.get("body", "")
        self.path, self.headers = Template(path), parse_headers(headers)
        self.body = (Template(json_pieces(declared["json"])) if "json" in declared else
                     Template(form_pieces(declared["form"])) if "form" in declared else
                     Template(text_pieces(declared["body"], in_url if is_form else text_of))
                     if "body" in declared else None)
        self.compressed = effective.get("content-encoding") == "gzip"
        self.method: str = declared.get("method", "POST" if self.body else "GET").upper()
        self.names = {name for one in (self.path, self.body, *self.headers.values()) if one
                      for name in one.names}

    def without(self, name: str) -> "Request":
        """Returns the request for the first page, or for a key that has no version yet."""
        if name not in self.variants:
            path, _, query = self.declared["path"].partition("?")
            query = "&".join(one for one in query.split("&") if not mentions(one, name))
            declared = {key: omit(one, name) if key in SENT else one
                        for key, one in self.declared.items() if key != "next"}
            if any(key.lower() == "if-match" and name in one.names
                   for key, one in self.headers.items()):
                declared["headers"]["If-None-Match"] = "*"
            self.variants[name] = Request(declared | {"path": f"{path}?{query}".rstrip("?")},
                                          self.options)
        return self.variants[name]

    def declares(self, key: str) -> bool:
        return any(key in one.declared or (one.poll and key in one.poll.declared)
                   for one in self.steps)

    def declares_success(self, response: Response) -> bool:
        """Returns whether 'ok' recognizes the response by more than its status."""
        return any(key == "ok" and one.places and one.holds(response) for key, one in self.rules)

    def undeclared_error(self, response: Response, mutation: bool) -> str:
        """Returns the place of an error that no key of the request reads, or ""."""
        for place in http_signs.errors(response, mutation):
            if not ("succeeded" in self.declared or self.declares_success(response) or any(
                    one == "/" or f"{one}/".startswith(f"{place}/") for one in self.results)):
                return place
        return ""

    def meaning(self, response: Response, mutation: bool) -> str | None:
        """Returns the key with the most specific condition that holds. A 'duplicate' without a
        status only marks a replayed response, which keeps its meaning."""
        for key, one in self.rules:
            if (mutation or key not in RETRIES) and (
                    key != "duplicate" or one.status) and one.holds(response):
                return key
        if self.poll and response.status == 202:
            return "ok"
        return "ok" if "ok" not in self.declared and 200 <= response.status < 300 else None

    def is_duplicate(self, response: Response) -> bool:
        return bool(self.duplicates) and any(one.holds(response) for one in self.duplicates)

    def allows_missing(self, key: str) -> bool:
        return MISSING in listed(self.declared.get(key))


def parse_step(declared: Any, options: Message, offset: int, is_last: bool) -> Request:
    """'offset' is the distance from the request that takes effect."""
    step = (Request(declared, {"headers": options.get("headers", {})}, preparatory=True) if offset
            else Request(declared, options))
    step.is_side_step = offset != 0
    for key in declared:
        if offset and key in ("next", *RETRIES):
            raise BadOption(f"'{key}' belongs to the request with 'effect: true'", key)
        if offset > 0 and key in ("fail", "mismatch", "refused", "absent", "succeeded", "poll"):
            raise BadOption(f"'{key}' cannot follow the request with 'effect: true', which decides "
                            "the outcome; that one can wait for it with 'poll'", key)
        if key == "next" and not is_last:
            raise BadOption("only the last request can have 'next'", key)
        if key == "captures" and is_last:
            raise BadOption("no later request sends these 'captures'; the place of the result goes "
                            "under 'value'", key)
    return step


def parse_operation(declared: Any, options: Message) -> Request:
    """Parses a request, or a list in which the marked or else the last one takes effect."""
    if not isinstance(declared, list) or not declared:
        return parse_step(declared, options, 0, True)
    marked = [at for at, one in enumerate(declared) if isinstance(one, dict) and one.get("effect")]
    if len(marked) > 1:
        raise BadOption("only one request can have 'effect: true'", str(marked[1]), "effect")
    steps, last = [], len(declared) - 1
    effect = marked[0] if marked else last
    for at, one in enumerate(declared):
        try:
            steps.append(parse_step(one, options, at - effect, at == last))
            if last and "version" in one:
                raise BadOption("a read with 'version' must be a single request", "version")
        except BadOption as error:
            raise BadOption(f"request {at + 1}: {error}", str(at), *error.path) from None
    request = steps[effect]
    request.before, request.after, request.steps = steps[:effect], steps[effect + 1:], steps
    request.sends = {name for one in steps for name in one.names}
    return request


def parse_requests(where: list[str], functions: Any, options: Message) -> dict[str, Request]:
    if not isinstance(functions, dict) or not functions:
        raise BadOption("it must be a map of functions to their requests").below(*where)
    parsed = {}
    for function, declared in functions.items():
        try:
            parsed[function] = parse_operation(declared, options)
        except BadOption as error:
            raise error.below(*where, function) from None
    return parsed


def parse_steps(key: str, options: Message) -> list[Request]:
    """Returns the requests of 'login' or 'setup'."""
    usual = {"ok": LOGGED_IN} if key == "login" else {}
    try:
        return [Request(usual | step if isinstance(step, dict) else step,
                        {"headers": options.get("headers", {})}, preparatory=True)
                for step in listed(options.get(key) or [])]
    except BadOption as error:
        raise error.below(key) from None


def parse_statuses(given: Message) -> dict[str, Request]:
    """Returns the status requests by role, or one for "all"."""
    if "path" in given:
        given = {"all": given}
    return parse_requests(["status"], given, {}) if given else {}
