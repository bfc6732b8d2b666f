# SPDX-License-Identifier: Apache-2.0
"""Reads what a response holds as a type of functions.yaml, as a boolean, or as an error's text.
What does not fit raises ValueError."""

import json
import re
from collections.abc import Callable
from typing import Any

from http_places import parse_json
from web_messages import Response

TEXT_MAX = 1000  # Ordeal shortens an error further, after it has removed secrets
MESSAGE_KEYS = ("code", "error", "errors", "title", "message", "detail", "reason")
BOOLEANS = {"true": True, "yes": True, "ok": True, "success": True, "false": False, "no": False}
VERDICT_PLACE = re.compile(
    r"(?i)(^body|^/|/ok|code|done|error|message|outcome|result|state|status|succe\w+)$")


def boolean(value: Any) -> bool:
    """A number counts the objects that were changed."""
    if value is None or value == "":
        return False
    text = str(value).lower()
    if text.isdigit():
        return int(text) > 0
    if text not in BOOLEANS:
        raise ValueError
    return BOOLEANS[text]


def may_name_error(place: str, value: Any) -> bool:
    """An id or an object, such as a new revision, shows a success by its presence. Text in a field
    such as "status" may as well name an error."""
    return isinstance(value, str) and (" " in value or bool(VERDICT_PLACE.search(place)))


def without_floats(value: Any) -> Any:
    """The history of a stock workload has only whole numbers of 64 bits with a sign."""
    if isinstance(value, list):
        return list(map(without_floats, value))
    if type(value) in (int, float):
        return int(value) if value % 1 == 0 and abs(value) < 2**63 else str(value)
    return value


def number(value: Any) -> int | None:
    while isinstance(value, str):
        value = json.loads(value)
    if type(value) is float and value.is_integer():
        value = int(value)
    if value is None or (type(value) is int and abs(value) < 2**63):
        return value
    raise ValueError


def number_or_text(value: Any) -> Any:
    try:
        return number(value)
    except ValueError:
        return token(value)


def token(value: Any) -> Any:
    return value if isinstance(value, str) else number(value)


def text(value: Any) -> Any:
    if not isinstance(value, str):
        raise ValueError
    return value


def items(value: Any, length: int | None = None) -> list[Any]:
    found = parse_json(value) if isinstance(value, str) else value
    if not isinstance(found, list) or length not in (None, len(found)):
        raise ValueError
    return found


def identifier(value: Any) -> Any:
    if value == "" or isinstance(value, (bool, dict)):
        raise ValueError
    return value


# Each type's name in errors, and its reader, which also gets the reader of numbers.
TYPES: dict[str, tuple[str, Callable[[Any, Any], Any]]] = {
    "number": ("an integer", lambda value, leaf: leaf(value)),
    "numbers": ("a list of integers", lambda value, leaf: list(map(leaf, items(value)))),
    "pairs": ("a list of pairs",
              lambda value, leaf: [list(map(leaf, items(one, 2))) for one in items(value)]),
    "steps": ("a list of micro-operations",
              lambda value, _: [items(one, 3) for one in items(value)]),
    "text": ("text", lambda value, _: text(value)),
    "token": ("an id", lambda value, _: None if value == "null" else token(identifier(value))),
    "tokens": ("a list of ids", lambda value, _: list(map(token, items(value)))),
    "any": ("an id", lambda value, _: identifier(value)),
}


class Reader:
    """Reads the values of one function. A place that has held integers is declared correctly, so
    later text there is the server's doing, such as a torn file, and the checker must see it."""

    def __init__(self, kind: str) -> None:
        self.name, self.convert = TYPES[kind.rstrip("?")]
        self.proven = False

    def read(self, value: Any) -> Any:
        if value is not None:
            value = self.convert(value, number_or_text if self.proven else number)
        self.proven |= value not in (None, [])
        return value


def messages(document: Any) -> list[str]:
    if isinstance(document, dict):
        document = [value for key, value in document.items() if key.lower() in MESSAGE_KEYS]
    if isinstance(document, list):
        return [one for item in document for one in messages(item)]
    return [document] if isinstance(document, str) else []


def error_text(response: Response) -> str:
    """Returns the message of an error response, without its markup, ids and timestamps."""
    said = response.body[:16 * TEXT_MAX].decode(errors="replace")
    try:
        document = json.loads(said)
        said = ": ".join(messages(document)) or (said if document else "")
    except (ValueError, RecursionError):
        if said.lstrip().startswith("<"):
            said = re.sub(r"(?is)<head>.*?</head>|<[^<>]*>|&nbsp;", " ", said)
    return one_line(said)


def error_of(response: Response, hint: str = "") -> str:
    return ": ".join(filter(None, (f"http_{response.status}{hint}", error_text(response))))


def one_line(said: str) -> str:
    return " ".join("".join(c if c.isprintable() else " " for c in said[:TEXT_MAX]).split())
