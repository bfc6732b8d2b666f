# SPDX-License-Identifier: Apache-2.0
"""Places in a response, and the conditions that give it a meaning (docs/CLIENTS.md)."""

import json
import re
from functools import lru_cache
from typing import Any
from urllib.parse import unquote

from attempt import BadOption
from templates import text_of
from web_messages import Response

MISSING = "missing"  # among conditions: a response with nothing at the place of the result
NOTHING = object()


def integer_or_text(digits: str) -> int | str:
    """Ordeal's integers have 64 bits with a sign. A larger id is passed as text."""
    return int(digits) if len(digits) <= 20 and -2**63 <= int(digits) < 2**63 else digits


@lru_cache(maxsize=2)  # many places are read from one response
def parse_json(text: str | bytes) -> Any:
    return json.loads(text, parse_int=integer_or_text)


def is_place(text: Any) -> bool:
    return isinstance(text, str) and bool(re.match("body$|header:.|cookie:.|/", text))


def follow(document: Any, steps: list[str]) -> Any:
    """Follows a JSON pointer (RFC 6901), in which * stands for each item of a list or a map."""
    for index, step in enumerate(steps):
        if isinstance(document, dict) and step == "*" and step not in document:
            document = list(document.values())
        if isinstance(document, list) and step == "*":
            items = [follow(item, steps[index + 1:]) for item in document]
            return NOTHING if NOTHING in items else items
        if isinstance(document, list) and step.removeprefix("-").isdecimal() and (
                -len(document) <= int(step) < len(document)):
            document = document[int(step)]
        elif isinstance(document, dict):
            document = document.get(step.replace("~1", "/").replace("~0", "~"), NOTHING)
        else:
            return NOTHING
    return document


def cookies_of(response: Response) -> dict[str, str]:
    from http_cookies import Cookies  # the checks of requests start without it

    return Cookies(response.headers.get_all("Set-Cookie", [])).values()


def next_link(response: Response) -> Any:
    """Returns the target of rel="next" (RFC 8288), or NOTHING."""
    links = ",".join(response.headers.get_all("Link", []))
    for target, parameters in re.findall(r'<([^<>]*)>((?:"[^"]*"|[^<"])*)', links):
        for name, value in re.findall(r';\s*(\w+)\s*=\s*("[^"]*"|[^\s;,]*)', parameters.lower()):
            if name == "rel" and "next" in value.strip('"').split():
                return target
    return NOTHING


def pick(response: Response, place: str) -> Any:
    """Returns what is at the place, or NOTHING. Raises ValueError if a pointer meets no JSON."""
    if place == "body":
        return response.body.decode(errors="replace").strip()
    if place.startswith("header:"):
        return response.headers.get(place[len("header:"):].strip(), NOTHING)
    if place.startswith("cookie:"):
        return unquote(cookies_of(response).get(place[len("cookie:"):].strip(), "")) or NOTHING
    return follow(parse_json(response.body), place.split("/")[1:] if place != "/" else [])


def find(response: Response, place: str) -> Any:
    """Like pick(), but a body that is not JSON has NOTHING."""
    try:
        return pick(response, place)
    except (ValueError, RecursionError):
        return NOTHING


def find_link(response: Response, place: str) -> Any:
    is_link = place.lower().replace(" ", "") == "header:link"
    return next_link(response) if is_link else find(response, place)


def is_false(value: Any) -> bool:
    return value is NOTHING or not value or str(value).lower() in ("false", "0")


class Condition:
    """A status, a place that holds anything but false, or a map of a status and expected values."""

    def __init__(self, key: str, given: Any) -> None:
        self.places: dict[str, Any] = (
            dict(given) if isinstance(given, dict) else
            {given: NOTHING} if is_place(given) else {"status": given})
        status = self.places.pop("status", NOTHING)
        if not given or not all(map(is_place, self.places)) or not (
                status is NOTHING or re.fullmatch(r"[1-5]\d\d", str(status))):
            raise BadOption(f"'{key}' must list HTTP statuses such as 404, or conditions such as "
                            "{status: 409, /error: busy}", key)
        self.status = None if status is NOTHING else int(status)

    def holds(self, response: Response) -> bool:
        return self.status in (None, response.status) and (
            not self.places or all(self.place_holds(response, place) for place in self.places))

    def place_holds(self, response: Response, place: str) -> bool:
        found, wanted = find(response, place), self.places[place]
        if NOTHING in (found, wanted):
            return not is_false(found)
        return text_of(wanted) in found if place == "body" else text_of(wanted) == text_of(found)


def listed(given: Any) -> list[Any]:
    return given if isinstance(given, list) else [given]
