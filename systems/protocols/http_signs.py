# SPDX-License-Identifier: Apache-2.0
"""Signs that a response with a successful status may not be a whole success. They never cause a
violation, and each names the place that a description can declare."""

import re
from collections.abc import Iterator
from typing import Any

from http_places import NOTHING, find, is_false, next_link
from web_messages import Response

DEPTH_MAX = 4
NO_ERRORS = ("ok", "none", "null", "success")
UNFINISHED = ("accepted", "inprogress", "notstarted", "pending", "processing", "queued", "running",
              "started", "waiting")
DONE_FLAGS = ("complete", "completed", "done", "finished", "ready", "successful")
FAILED = ("error", "fail", "failed", "failure")
MORE_FLAGS = ("hasmore", "hasnext", "hasnextpage", "istruncated", "more", "truncated")
CURSOR = re.compile("(odata)?next(page)?(cursor|link|marker|token|ur[il])?|continue|cursor|"
                    "continuationtoken")
TOTALS = ("totalcount", "totalelements", "totalitems", "totalresults")
PAGE_SIZES = {"limit", "offset", "page", "pagesize", "perpage", "skip"}


def letters(name: Any) -> str:
    return re.sub("[^a-z]", "", name.lower()) if isinstance(name, str) else ""


def fields(document: Any, place: str = "") -> Iterator[tuple[str, str, Any]]:
    """Yields the place, the letters of the name, and the value of each field outside lists."""
    if isinstance(document, dict) and place.count("/") < DEPTH_MAX:
        for name, value in document.items():
            yield f"{place}/{name}", letters(name), value
            yield from fields(value, f"{place}/{name}")


def other_spellings(response: Response, wanted: str) -> Iterator[str]:
    """Yields /has_more for a missing /hasMore."""
    if find(response, wanted) is NOTHING:
        yield from (place for place, _, _ in fields(find(response, "/"))
                    if letters(place) == letters(wanted))


def errors(response: Response, mutation: bool) -> Iterator[str]:
    """A read may return an object whose own status is "failed"."""
    text = response.body.lower()  # most responses need not be parsed
    if not (b"error" in text or b"fail" in text
            or (b"false" in text and (b'"ok"' in text or b'"success"' in text))):
        return
    for place, name, value in fields(find(response, "/")):
        top = place.count("/") == 1
        if name == "usererrors" or (top and name in ("error", "errors")):
            if not is_false(value) and letters(value) not in NO_ERRORS:
                yield place
        elif top and name in ("ok", "success") and value is False:
            yield place
        elif top and mutation and name == "status" and letters(value) in FAILED:
            yield place


def unfinished(response: Response) -> Iterator[str]:
    """Yields the places at which a polled job says that it has not succeeded."""
    for place, name, value in fields(find(response, "/")):
        if (name in DONE_FLAGS and value is False) or (
                name in ("state", "status") and letters(value) in UNFINISHED + FAILED):
            yield place


def further_pages(response: Response, count: int) -> Iterator[str]:
    """'count' is the number of items so far. Some servers return a cursor on the last page too,
    so a flag takes precedence."""
    found = list(fields(find(response, "/")))
    if flags := {place: value for place, name, value in found if name in MORE_FLAGS}:
        yield from (place for place, value in flags.items() if not is_false(value))
        return
    if next_link(response) is not NOTHING:
        yield "header:Link"
    yield from (f"header:{name}" for name in ("Next-Page", "X-Next-Page", "X-Next-Cursor")
                if response.headers.get(name))
    for name in "X-Total-Count", "Content-Range":
        total = response.headers.get(name, "").rpartition("/")[2]
        if total.isdecimal() and int(total) > count:
            yield f"header:{name}"
    paged = any(name in PAGE_SIZES for _, name, _ in found)  # a bare total may be a sum
    for place, name, value in found:
        if name in TOTALS or (paged and name in ("total", "count")):
            if isinstance(value, int) and value > count:
                yield place
        elif count and value and CURSOR.fullmatch(name) and (
                name != "next" or paged or not isinstance(value, int)):
            yield place
