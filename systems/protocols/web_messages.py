# SPDX-License-Identifier: Apache-2.0
"""Parts of HTTP messages. Checks of requests use them without a connection."""

import binascii
import json
from typing import Any, NamedTuple

Headers = dict[str, str]
BLANKS = " \t\r"
compact = json.JSONEncoder(separators=(",", ":")).encode  # json.dumps() would make one each time


class Fields:
    """The headers of a response, by their names in any case."""

    def __init__(self, lines: list[str]) -> None:
        self.values: dict[str, list[str]] = {}
        last: list[str] = []
        for line in lines:
            name, colon, value = line.partition(":")
            if last and line.startswith((" ", "\t")):  # an obsolete continuation
                last[-1] += " " + line.strip(BLANKS)
            elif colon:
                last = self.values.setdefault(name.rstrip(BLANKS).lower(), [])
                last.append(value.strip(BLANKS))

    def __contains__(self, name: str) -> bool:
        return name.lower() in self.values

    def __getitem__(self, name: str) -> str:
        return self.values[name.lower()][0]

    def get(self, name: str, default: Any = None) -> Any:
        return found[0] if (found := self.values.get(name.lower())) else default

    def get_all(self, name: str, default: Any = None) -> Any:
        return list(found) if (found := self.values.get(name.lower())) else default


class Response(NamedTuple):
    status: int
    headers: Fields
    body: bytes


def encode(text: object) -> str:
    return binascii.b2a_base64(str(text).encode(), newline=False).decode()
