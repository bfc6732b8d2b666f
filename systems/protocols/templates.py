# SPDX-License-Identifier: Apache-2.0
"""Text and JSON with placeholders for an operation's arguments (docs/CLIENTS.md).
A template is parsed once, so that an attempt only encodes its values."""

import os
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any
from urllib.parse import quote

from attempt import BadOption, Failed, Message, Secret, is_secret_reference
from web_messages import compact, encode

Encoder = Callable[[Any], str]
Piece = str | tuple[str, Encoder]  # text, or an argument's name and how to write it

PLACEHOLDER = re.compile(r"\{\{|\{([\w-]+)(?:\|(\w+))?\}|\$\{secret:(\w+)\}")


def text_of(value: Any) -> str:
    return str(value) if type(value) in (str, int) else compact(value)


def base64_of(value: Any) -> str:
    return encode(text_of(value))


def in_json_string(text: str) -> str:
    return compact(text)[1:-1]


def in_url(text: str) -> str:
    return text if text.isalnum() and text.isascii() else quote(text, safe="")


def uuid_of(value: Any) -> str:
    """Equal values give equal UUIDs. They look like version 4, which some servers demand."""
    from hashlib import blake2s  # most clients start without it

    text = blake2s(text_of(value).encode()).hexdigest()
    return f"{text[:8]}-{text[8:12]}-4{text[12:15]}-a{text[15:18]}-{text[18:30]}"


FILTERS: dict[str, Encoder] = {"base64": base64_of, "path": text_of, "text": text_of,
                               "uuid": uuid_of}


def encoder(encoding: str | None, escape: Encoder) -> Encoder:
    if encoding and encoding not in FILTERS:
        raise BadOption(f"|{encoding}: the filters are {', '.join(FILTERS)}")
    if encoding == "base64" and escape is in_json_string:
        return base64_of
    if encoding == "path" and escape is in_url:
        return lambda value: quote(text_of(value).lstrip("/"), safe="/:")
    first = FILTERS[encoding or "text"]
    if first is text_of:  # no escape changes an integer
        return lambda value: str(value) if type(value) is int else escape(text_of(value))
    return lambda value: escape(first(value))


def text_pieces(template: str, escape: Encoder = str, literal: Encoder = str) -> Iterator[Piece]:
    if isinstance(template, Secret):
        yield literal(template)
        return
    first, *rest = PLACEHOLDER.split(template)
    yield literal(first)
    for name, encoding, secret, after in zip(rest[::4], rest[1::4], rest[2::4], rest[3::4]):
        yield ((name, encoder(encoding, escape)) if name else
               escape(os.environ.get(secret, "")) if secret else literal("{"))
        yield literal(after)


def path_pieces(template: str) -> Iterator[Piece]:
    """A placeholder at the start is a URL that the server gave, and so is already encoded."""
    if (first := PLACEHOLDER.match(template)) and first[1]:
        yield first[1], text_of
        template = template[first.end():]
    yield from text_pieces(template, in_url)


def form_fields(name: str, value: Any) -> Iterator[tuple[str, str]]:
    """A list repeats its name, and a map nests as in metadata[order]."""
    if isinstance(value, dict) and not is_secret_reference(value):
        for key, item in value.items():
            yield from form_fields(f"{name}[{key}]" if name else key, item)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from form_fields(f"{name}[{index}]" if isinstance(item, dict) else name, item)
    else:
        yield name, value if isinstance(value, str) else "" if value is None else compact(value)


def form_pieces(template: Message) -> Iterator[Piece]:
    for index, (name, value) in enumerate(form_fields("", template)):
        yield from ["&" if index else "", *text_pieces(name, in_url, in_url), "=",
                    *text_pieces(value, in_url, in_url)]


def string_pieces(template: str) -> list[Piece]:
    return ['"', *text_pieces(template, in_json_string, in_json_string), '"']


def json_pieces(template: Any) -> Iterator[Piece]:
    """A string that is one placeholder keeps the argument's type."""
    if isinstance(template, dict):
        yield "{"
        for index, (key, item) in enumerate(template.items()):
            yield from ["," if index else "", *string_pieces(key), ":", *json_pieces(item)]
        yield "}"
    elif isinstance(template, list):
        yield "["
        for index, item in enumerate(template):
            yield from ["," if index else "", *json_pieces(item)]
        yield "]"
    elif type(template) is not str:  # a Secret has no placeholders
        yield compact(template)
    elif (whole := PLACEHOLDER.fullmatch(template)) and whole[1] and not whole[2]:
        yield whole[1], compact
    else:
        yield from string_pieces(template)


class Template:
    def __init__(self, pieces: Iterable[Piece]) -> None:
        listed = list(pieces)
        self.places = [piece for piece in listed if not isinstance(piece, str)]
        self.names = {name for name, _ in self.places}
        self.format = "".join(piece.replace("%", "%%") if isinstance(piece, str) else "%s"
                              for piece in listed)

    def fill(self, values: Message) -> str:
        try:
            return self.format % tuple([write(values[name]) for name, write in self.places])
        except KeyError as error:
            raise Failed(f"no argument {{{error.args[0]}}}", again=False) from None
