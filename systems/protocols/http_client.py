# SPDX-License-Identifier: Apache-2.0
"""Requests that system.yaml declares (docs/CLIENTS.md).
A status that it does not declare is indeterminate. A 2xx with a sign of trouble is a success with
a doubt, which harness/load/misreads.h explains."""

import base64
import re
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any
from urllib.parse import urlsplit

import http_signs
from attempt import Failed, Indeterminate, Message, Misread, TransientMisread
from http_follow import ACCEPTED, await_job, read_pages, without_key
from http_places import NOTHING, find, is_false, pick
from http_request import Request, parse_requests, parse_statuses
from http_session import Session, before_the_write, captured_credentials
from http_steps import Sent, Steps
from http_values import (Reader, boolean, error_of, error_text, may_name_error, one_line,
                         without_floats)
from http_wire import Wire
from templates import text_of, uuid_of
from versions import Conflict, Versions
from web_messages import Response

CODES = {"mismatch": "value_mismatch", "refused": "refused"}
HINTS = {401: " (check the credentials, or declare a 'login')",
         **dict.fromkeys((301, 302, 307, 308, 429), " (list it under 'fail' if nothing happened)")}
SAYS_ABSENT = re.compile("(?i)not.?found|no.?such|not.exist|no.?key|missing")


def read_place(response: Response, place: str, what: str = "",
               convert: Callable[[Any], Any] = lambda value: value, optional: bool = False) -> Any:
    """Returns what is at the place, converted; None if it is missing and optional."""
    try:
        found = pick(response, place)
    except ValueError as error:
        raise TransientMisread(f"malformed_reply: no JSON: {error_text(response)}") from error
    if found is NOTHING and optional:
        return None
    if found is NOTHING:
        raise Misread(f"no {place} in the response: {one_line(pick(response, 'body'))}")
    try:
        return convert(found)
    except (ValueError, TypeError, OverflowError) as error:
        said = one_line(text_of(found)) or "it is empty"
        raise Misread(f"{place} is not {what}: {said}") from error


def decode(declared: Message, value: Any) -> Any:
    if isinstance(value, list):
        return [decode(declared, item) for item in value]
    if isinstance(value, str) and "decode" in declared:
        value = base64.b64decode(value, validate=True).decode()
    if isinstance(value, str) and "match" in declared:
        if not (found := re.search(declared["match"], value)):
            raise Misread(f"the value does not match: {one_line(value)}")
        return found[1]
    return value


class Protocol(Wire):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        declared = options["requests"].get(self.capability)
        self.requests = parse_requests(["requests"], declared, options) if declared else {}
        self.statuses = parse_statuses(options["status"])
        self.stock: Message = greeting.get("functions", {})  # empty for a user's workload
        self.readers = {name: Reader(one["value"]) for name, one in self.stock.items()
                        if "value" in one}
        self.number = greeting.get("client", 0)
        self.failed = ""  # the operation of the last request, if that certainly had no effect
        self.eventual = greeting.get("eventual", False)  # a write need not be visible at once
        self.session, self.versions = Session(self, greeting, options), Versions()
        self.versioned = ""  # the last operation that sent a version
        self.accepted: Response | None = None  # this attempt's response before it polled
        self.last: tuple[str, Response] | None = None  # what exchange() has returned
        self.doubt: Misread | None = None  # why this attempt's success may be none
        self.steps = Steps(self.session, greeting.get("retried", False))
        self.captured |= {name for one in self.requests.values() for step in one.steps
                          for name in step.captures}

    def exchange(self, request: Request, values: Message) -> tuple[str, Response]:
        """Returns the last response with its declared meaning, which is not a failure."""
        mutation = "operation" in values
        failed, self.failed = self.failed, ""
        response = self.session.send(request, values)
        meaning = request.meaning(response, mutation)
        if meaning == "in_progress":
            raise Failed("in_progress")
        if meaning == "reused":
            raise Failed("key_reused", again=False)
        # A stored error is all that retries will ever get. A known failure stays one.
        if mutation and (meaning is None or (meaning == "fail" and failed != values["operation"])
                         ) and request.is_duplicate(response):
            self.facts["duplicate"] = True
            raise Indeterminate("duplicate")
        if meaning == "fail":
            self.failed = values.get("operation", "")
            if leader := urlsplit(response.headers.get("Location", "")).netloc:
                self.facts["redirect"] = leader
            raise Failed(error_of(response))
        if meaning is None:
            raise Indeterminate(error_of(response, HINTS.get(response.status, "")))
        if request.poll and meaning == "duplicate" and response.status >= 300:
            self.facts["duplicate"] = True  # the first request's job may still be running
            raise Indeterminate("duplicate")
        if request.poll and meaning in ("ok", "duplicate"):
            self.accepted = response
            meaning, response = await_job(self.session, request.poll, values, response)
        self.last = meaning, response
        return self.last

    def doubt_success(self, function: str, request: Request, response: Response) -> None:
        """Notes a sign that the work is not done."""
        if response.status == ACCEPTED and not (
                self.eventual or "ok" in request.declared or request.poll
                or "deferrable" in self.stock.get(function, {})):
            self.doubt = Misread("http_202 (declare 'poll', or 'ok: [202]' if the write is visible "
                                 "at once, or 'promises: [eventual]')")
        place = request.undeclared_error(response, "operation" in self.request)
        if place and not (request.allows_missing("absent")
                          and SAYS_ABSENT.search(text_of(find(response, place)))):
            self.doubt = TransientMisread(error_of(
                response, f" with {one_line(place)} (list it under 'fail', 'refused' or 'ok')"))
            if request.poll:  # the job may have failed
                raise self.doubt

    def has_succeeded(self, function: str, request: Request, response: Response,
                      value: Any) -> bool:
        """A word such as "created" is a success, unless the place has had booleans."""
        place = request.declared["succeeded"]
        mark = f"boolean-{self.capability}-{function}-{place}"
        if function == "status":
            return not is_false(value)
        with suppress(ValueError):
            decided = boolean(value)
            self.objects.add(mark)
            return decided
        if may_name_error(place, value) and not request.declares_success(response):
            if not self.objects.is_new(mark):
                raise Indeterminate(f"{place} is not a boolean: {one_line(value)}")
            self.doubt = Misread(f"{place} is not a boolean (list each word under 'ok', 'fail' or "
                                 f"'refused', as in {{{place}: done}}): {one_line(value)}")
        return bool(value)

    def refusal_key(self, function: str, request: Request) -> str:
        """Returns the key of CODES with which the function can be refused, or ""."""
        if function in self.stock and "refusable" not in self.stock[function]:
            return str(self.stock[function].get("refusal", ""))
        return "mismatch" if function == "cas" else "refused" * request.declares("refused")

    def interpret(self, function: str, request: Request, meaning: str,
                  response: Response) -> Message:
        declared, refusal = request.declared, self.refusal_key(function, request)
        stock = self.stock.get(function)
        if meaning in (*CODES, "absent") and refusal:
            return {"code": CODES[refusal]}
        if meaning == "refused" and "exhausts" in (stock or {}):
            return {"value": None}
        if meaning == "absent" and (stock is None or "value" in stock or "removes" in stock):
            return {"value": None} if request.declares("value") else {}
        if meaning in CODES and stock is None:
            return {"code": CODES[meaning]}
        if meaning == "refused":
            raise Failed(error_of(response))
        if meaning in (*CODES, "absent"):
            raise Indeterminate(error_of(response))
        if meaning == "ok" and function != "status":
            self.doubt_success(function, request, response)
        if "succeeded" in declared and not read_place(
                response, declared["succeeded"], "a boolean",
                partial(self.has_succeeded, function, request, response),
                request.allows_missing(refusal or "mismatch")):
            if not refusal:
                raise Indeterminate(f"not_succeeded: {error_text(response)}")
            return {"code": CODES[refusal]}
        return ({"code": "ok"} if refusal else {}) | self.read_result(function, request, response)

    def read_result(self, function: str, request: Request, response: Response) -> Message:
        declared, reader, result = request.declared, self.readers.get(function), {}
        if reader and self.request.get("padded"):
            reader.proven = True
        what, typed = (reader.name, reader.read) if reader else ("base64", lambda value: value)

        def source(place: str) -> Response:
            return self.accepted if self.accepted and find(response, place) is NOTHING else response

        if "value" in declared:
            if (self.stock.get(function, {}).get("reads") and response.body.strip() == b"{}"
                    and find(response, declared["value"]) is NOTHING
                    and not request.allows_missing("absent")):
                raise Misread(f"no {declared['value']} in the response: {{}} (if that means a "
                              "missing key, declare 'absent: [missing]')")
            result["value"] = read_place(source(declared["value"]), declared["value"], what,
                                         lambda value: typed(decode(declared, value)),
                                         request.allows_missing("absent"))
        for name, place in declared.get("result", {}).items():
            result[name] = (read_place(source(place), place, what, typed) if name == "value" else
                            read_place(source(place), place))
        if "role" in declared:
            result["role"] = str(read_place(response, declared["role"]))
        if "primary" in declared:
            primary = str(pick(response, declared["primary"])).lower() == "true"
            result["role"] = "primary" if primary else "backup"
        for key in ("position", "term", "commit"):
            if key in declared:
                (result if function == "status" else self.facts)[key] = read_place(
                    response, declared[key], "an integer", int)
        if "digest" in declared:
            result["digest"] = ""  # none yet; a run in which none follows does not pass
        # A hash as a number may exceed 63 bits.
        if "digest" in declared and find(response, declared["digest"]) not in (NOTHING, None, ""):
            result["digest"] = read_place(response, declared["digest"], "a digest", text_of)
            if "applied" in declared:
                result["applied"] = read_place(response, declared["applied"], "an integer", int)
        return {name: without_floats(one) for name, one in result.items()} if self.stock else result

    def interpret_duplicate(self, function: str, request: Request, meaning: str,
                            response: Response) -> Message:
        """The body of an error is no result, and its status hides whether the first attempt was
        refused."""
        declared, self.facts["duplicate"] = request.declared, True
        if meaning == "duplicate" and response.status >= 300 and (
                self.refusal_key(function, request) or request.allows_missing("absent")
                or "body" in (declared.get("value"), *declared.get("result", {}).values())):
            raise Indeterminate("duplicate")
        try:
            return self.interpret(function, request, meaning, response)
        except Indeterminate as error:
            raise Indeterminate("duplicate") from error

    # ---- versions ----

    def read_version(self, values: Message) -> tuple[Any, Any]:
        """Returns a key's value and version, or two None."""
        function = "read" if "read" in self.requests else "get"
        read = self.requests[function]
        with before_the_write():
            meaning, response = self.exchange(read, without_key(values))
            value = self.interpret(function, read, meaning, response).get("value")
            version = None if meaning == "absent" else read_place(
                response, read.declared["version"], optional=value is None)
        self.versions.remember(values.get("key"), value, version)
        return value, version

    def write_version(self, function: str, request: Request, values: Message,
                      version: Any) -> Message:
        """Each version makes another request, which needs its own idempotency key."""
        values = {**values, "version": "" if version is None else version}
        if self.versioned and self.versioned == values.get("operation"):
            values["operation"] = uuid_of([self.versioned, version]).replace("-", "")
        self.versioned = self.request.get("operation", "")
        meaning, response = self.exchange(
            request.without("version") if version is None else request, values)
        if meaning == "mismatch":
            raise Conflict
        result = self.interpret(function, request, meaning, response)
        if result.get("code") == CODES["mismatch"]:
            raise Conflict
        return result

    def change_by_version(self, function: str, request: Request, values: Message) -> Message:
        write = partial(self.write_version, function, request, values)
        if function == "cas":
            return self.versions.compare_and_set(values, partial(self.read_version, values), write,
                                                 self.request.get("write_at_ns", 0))
        version = self.read_version(values)[1]
        if version is None and "removes" in self.stock.get(function, {}):
            return {}
        return write(version)

    # ---- pages ----

    def read_all_pages(self, function: str, request: Request,
                       values: Message) -> tuple[Message, int]:
        pages, first = request.pages, request
        assert pages
        if pages.kind == "cursor":
            first, values = request.without("cursor"), {**values, "cursor": ""}
        elif pages.kind != "url":
            values = {**values, pages.kind: pages.source}
        meaning, response = self.exchange(first, values)
        result, count = self.interpret(function, request, meaning, response), 1
        if meaning == "ok":
            result["value"], count = read_pages(
                self.session, request, values, response,
                lambda page: self.interpret(function, request, "ok", page).get("value"),
                "grows" in self.stock.get(function, {}))
        return result, count

    def read_list(self, function: str, request: Request, values: Message) -> Message:
        """Several pages are not a snapshot. Unless the list only grows, they count only if a second
        pass agrees, and if Ordeal has sent no mutation meanwhile."""
        result, count = self.read_all_pages(function, request, values)
        if count > 1 and "grows" not in self.stock.get(function, {}):
            if self.read_all_pages(function, request, values)[0]["value"] != result["value"]:
                raise Failed("pages_conflict")
            self.facts["snapshot"] = False
        return result

    def doubt_last_page(self, function: str, request: Request, response: Response,
                        items: list[Any]) -> None:
        """A client that can ask for the rest may get a part of the list."""
        if "next" in request.declared or "operation" in self.request or (
                "partial" in self.stock.get(function, {})
                and not (function == "poll" and "final-read" in self.request["args"])):
            return
        for place in http_signs.further_pages(response, len(items)):
            if place not in request.results:
                self.doubt = Misread(f"{one_line(place)} shows a further page (declare 'next', or "
                                     "'next: false' if the list is whole)")
                return

    # ---- an attempt ----

    def call(self, function: str, request: Request, values: Message) -> Message:
        meaning, response = self.exchange(request, values)
        if "operation" in values and request.is_duplicate(self.accepted or response):
            return self.interpret_duplicate(function, request, meaning, response)
        result = self.interpret(function, request, meaning, response)
        if lists := [one for one in result.values() if isinstance(one, list)]:
            self.doubt_last_page(function, request, response, max(lists, key=len))
        if "version" in request.declared and (
                version := find(response, request.declared["version"])) is not NOTHING:
            self.versions.remember(values.get("key"), result.get("value"), version)
        return result

    def perform(self, function: str, request: Request, values: Message) -> Message:
        """Sends the request that takes effect."""
        if "version" in request.names - values.keys() - self.captured:
            return self.change_by_version(function, request, values)
        return (self.read_list if request.pages else self.call)(function, request, values)

    def send_step(self, function: str, request: Request, step: Request, values: Message) -> Sent:
        self.accepted, doubt = None, self.doubt
        if step is request:
            result = self.perform(function, request, values)
        else:
            meaning, response = self.exchange(step, values)
            result = self.interpret(function, step if meaning == "ok" else request, meaning,
                                    response)
            if self.doubt and self.doubt is not doubt:
                raise self.doubt
        assert self.last
        meaning, response = self.last
        if meaning not in ("ok", "duplicate") or result.get("code") in CODES.values():
            return result, None
        self.session.hide_short_lived(captured_credentials(step, self.accepted or response))
        return result, self.session.capture(step, response, self.accepted or response)

    def attempt(self, function: str, args: Message) -> Message:
        request = self.requests.get(function)
        if function == "status":
            request = self.statuses.get(self.request.get("role", "")) or self.statuses.get("all")
        values = {"node": self.request["node"], "client": self.number, **args}
        if "operation" in self.request:
            values.setdefault("operation", self.request["operation"])
        self.accepted = self.doubt = self.session.own = None
        if request is None and function == "setup":  # systems/program/requests.h
            self.session.try_setup(values)
            return {}
        if request is None:
            raise Failed("not_declared", again=False)
        try:
            if function != "status" and self.session.setup:
                values = self.session.prepare(values)
                self.session.require_own_object(request, values)
            result = (self.perform(function, request, values) if len(request.steps) == 1 else
                      self.steps.run(request, values, partial(self.send_step, function, request)))
        except Misread as error:
            if self.facts.get("duplicate"):  # a replay may lack what later requests need
                raise Indeterminate("duplicate") from error
            raise self.doubt or error  # a sign of trouble explains a missing result
        except (ValueError, TypeError, RecursionError) as error:
            raise Indeterminate("malformed_reply") from error
        if self.doubt:
            self.facts |= {"error": str(self.doubt), "misread": True,
                           "transient": isinstance(self.doubt, TransientMisread)}
        return result
