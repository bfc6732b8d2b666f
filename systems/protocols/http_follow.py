# SPDX-License-Identifier: Apache-2.0
"""The requests that follow an operation's first: 'poll' and 'next' (docs/CLIENTS.md)."""

import time
from collections.abc import Callable
from typing import Any

import http_signs
from attempt import Failed, Indeterminate, Message, Misread, OverLimit, TransientMisread
from http_places import NOTHING, find, find_link
from http_request import Pages, Poll, Request
from http_session import Session, cut
from http_values import error_of, error_text, one_line
from templates import text_of
from web_messages import Response

PAGES_MAX, EMPTY_PAGES_MAX = 1000, 50
POLL_FIRST_S, POLL_LONGEST_S = 0.01, 0.2
JOB_APPEARS_S = 0.5  # a job may be stored only after its 202 was sent
ACCEPTED, SEE_OTHER, NOT_FOUND, TOO_MANY = 202, 303, 404, 429
REDIRECTS, REDIRECTS_MAX = (301, 302, SEE_OTHER, 307, 308), 10


def without_key(values: Message) -> Message:
    return {name: one for name, one in values.items() if name != "operation"}


def follow(session: Session, request: Request, values: Message, url: str) -> Response:
    """The failure of a later request says nothing about the first one."""
    try:
        return session.send(request, without_key(values), url)
    except Failed as error:
        raise Indeterminate(str(error)) from error


# ---- polling ----

def declared_key(poll: Poll, response: Response) -> str | None:
    return next((key for key, one in poll.rules
                 if (one.status or response.status < 300) and one.holds(response)), None)


def job_outcome(poll: Poll, response: Response, is_new: bool = False,
                is_result: bool = False) -> str | None:
    """Returns the meaning of a job's state, or None while the job runs. The result behind a 303
    is a success, unless it has a place of 'until' with another value."""
    key = declared_key(poll, response)
    if key == "fail":
        raise Failed(f"job_failed: {error_text(response)}", again=False)
    if key:
        return "ok" if key == "until" else key
    if is_result and response.status == 200 and all(
            find(response, place) is NOTHING
            for key, one in poll.rules if key == "until" for place in one.places):
        return "ok"
    if response.status in (ACCEPTED, TOO_MANY) or response.status >= 500 or (
            is_new and response.status == NOT_FOUND):
        return None
    if response.status >= 300:
        raise Misread(f"poll: an accepted job never ended: {error_of(response)}")
    if "until" in poll.declared:
        return None
    for place in http_signs.unfinished(response):
        raise Misread(f"poll: the job has not succeeded according to {one_line(place)} "
                      "(declare 'until' and 'fail' under 'poll')")
    return "ok"


def poll_once(session: Session, poll: Poll, values: Message, url: str) -> tuple[Response, bool]:
    """Returns the response after any redirects, and whether a 303 led to it."""
    is_result = False
    for _ in range(REDIRECTS_MAX + 1):
        response = follow(session, poll.request, values, url)
        key = declared_key(poll, response)
        if response.status not in REDIRECTS or "Location" not in response.headers or (
                key and (key, response.status) != ("until", SEE_OTHER)):
            return response, is_result
        url = session.wire.resolve(response.headers["Location"])
        is_result |= response.status == SEE_OTHER
    raise OverLimit(f"a poll has more than {REDIRECTS_MAX} redirects")


def await_job(session: Session, poll: Poll, values: Message,
              response: Response) -> tuple[str, Response]:
    """Returns the meaning of the job's last response, and that response."""
    wire, url, pause_s = session.wire, "", POLL_FIRST_S
    if outcome := job_outcome(poll, response):
        return outcome, response
    found = {name: cut(response, one) for name, one in poll.captures.items()}
    for name, value in found.items():
        if value not in (NOTHING, None, ""):
            continue
        place = poll.captures[name].place
        if response.status != ACCEPTED and place.startswith("header:") and not any(
                http_signs.unfinished(response)):
            return "ok", response  # the server did it at once
        raise Misread(f"poll: no {place} in the response (list it under 'until' if the work is "
                      "done)")
    if "url" in poll.declared:
        url = wire.resolve(text_of(found["url"]))
    appears_at = time.monotonic() + JOB_APPEARS_S
    while wire.left() > 2 * pause_s:
        time.sleep(pause_s)
        pause_s = min(1.5 * pause_s, POLL_LONGEST_S)
        response, is_result = poll_once(session, poll, values | found, url)
        if outcome := job_outcome(poll, response, time.monotonic() < appears_at, is_result):
            return outcome, response
    raise (Indeterminate if response.status >= TOO_MANY else TransientMisread)(
        "poll: the job did not end in time (check 'until', or raise 'attempt_timeout_ms'): "
        + error_text(response))


# ---- pages ----

def next_position(pages: Pages, response: Response, sizes: list[int]) -> Any:
    """Returns the URL, cursor, offset or number of the next page; None after the last one."""
    position: Any = None
    if pages.conditions and not any(one.holds(response) for one in pages.conditions):
        understood = all(find(response, place) is not NOTHING
                         for one in pages.conditions for place in one.places)
    elif pages.kind in ("offset", "page"):
        understood = True
        if sizes[-1]:
            position = pages.source + (sum(sizes) if pages.kind == "offset" else len(sizes))
    else:
        position = find_link(response, pages.source)
        understood = position is not NOTHING
        if position is NOTHING or not position:
            position = None
            if pages.conditions:
                raise Misread(f"next: no {pages.source} in the response")
    if not understood:
        wanted = [name for one in pages.conditions for name in one.places] or [pages.source]
        for place in http_signs.other_spellings(response, wanted[0]):
            raise Misread(f"next: no {wanted[0]} in the response; did you mean {one_line(place)}?")
        for place in http_signs.further_pages(response, sum(sizes)):
            raise Misread(f"next: no {wanted[0]} in the response, but {one_line(place)} shows a "
                          "further page")
    return position


def identities(request: Request, response: Response, items: list[Any]) -> list[str]:
    """Two items with one value are a duplicate of the server's if they have different ids."""
    above, star, _ = request.declared["value"].partition("/*")
    ids = find(response, f"{above}/*/id") if star else NOTHING
    return list(map(text_of, zip(items, ids) if isinstance(ids, list) else items))


def read_pages(session: Session, request: Request, values: Message, response: Response,
               items_of: Callable[[Response], Any], grows: bool) -> tuple[list[Any], int]:
    """Returns the items of all pages, and the number of responses. An insertion into a list that
    'grows' can push an item onto the next page, where it is dropped."""
    pages = request.pages
    assert pages
    whole: list[Any] = []
    sizes: list[int] = []
    earlier: set[str] = set()
    visited: set[str] = set()
    while len(sizes) < PAGES_MAX:
        if not isinstance(items := items_of(response) or [], list):
            raise Misread(f"next: {request.declared['value']} is not a list")
        names = identities(request, response, items)
        whole += [item for item, name in zip(items, names) if not grows or name not in earlier]
        earlier.update(names)
        sizes.append(len(items))
        position, previous = next_position(pages, response, sizes), response
        if position is None or (not items and text_of(position) in visited):
            return whole, len(sizes)
        if len(sizes) >= EMPTY_PAGES_MAX and not any(sizes[-EMPTY_PAGES_MAX:]):
            raise Misread(f"next: {EMPTY_PAGES_MAX} empty pages in a row (declare the end of the "
                          f"list, as in 'while: {request.declared['value']}')")
        visited.add(text_of(position))
        if pages.kind == "url":
            response = follow(session, pages.request, values,
                              session.wire.resolve(text_of(position)))
        else:
            response = follow(session, request, {**values, pages.kind: position}, "")
        if response.status == NOT_FOUND and pages.kind == "page" and not pages.conditions:
            return whole, len(sizes) + 1
        if request.meaning(response, False) != "ok":
            raise Indeterminate(f"next: {error_of(response)}")
        if items and response.body == previous.body:
            raise Misread(f"next: the same page came twice; does the server get the {pages.kind}?")
    raise OverLimit(f"a list has more than {PAGES_MAX} pages")
