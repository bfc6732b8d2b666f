# SPDX-License-Identifier: Apache-2.0
"""Requests that system.yaml declares (docs/PROTOCOLS.md). What it does not declare is
indeterminate."""

import base64
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

from attempt import Failed, Indeterminate, Message
from http_places import NOTHING, is_false, pick
from http_request import Request, parse_headers, parse_requests, parse_statuses
from http_values import Reader, boolean, error_text, one_line
from templates import Template, text_of
from web import WebClient
from web_messages import Response, encode

CODES = {"mismatch": "value_mismatch", "refused": "refused"}
USUALLY_DEFINITE = (301, 302, 307, 308, 429)


def error_of(response: Response, hint: str = "") -> str:
    return ": ".join(filter(None, (f"http_{response.status}{hint}", error_text(response))))


def read_place(response: Response, place: str, what: str = "",
               convert: Callable[[Any], Any] = lambda value: value, optional: bool = False) -> Any:
    """Returns what is at the place, converted; None if it is missing and optional."""
    try:
        found = pick(response, place)
    except ValueError as error:
        raise Indeterminate(f"malformed_reply: no JSON: {error_text(response)}") from error
    if found is NOTHING and optional:
        return None
    if found is NOTHING:
        raise Indeterminate(f"no {place} in the response: {one_line(pick(response, 'body'))}")
    try:
        return convert(found)
    except (ValueError, TypeError, OverflowError) as error:
        raise Indeterminate(f"{place} is not {what}: {one_line(text_of(found))}") from error


def decode(declared: Message, value: Any) -> Any:
    if isinstance(value, list):
        return [decode(declared, item) for item in value]
    if isinstance(value, str) and "decode" in declared:
        value = base64.b64decode(value, validate=True).decode()
    if isinstance(value, str) and "match" in declared:
        if not (found := re.search(declared["match"], value)):
            raise Indeterminate(f"the value does not match: {one_line(value)}")
        return found[1]
    return value


class Protocol(WebClient):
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
        self.headers = parse_headers(options["headers"])
        if options["user"]:
            login = encode(f"{options['user']}:{options['password']}")
            self.headers["Authorization"] = Template([f"Basic {login}"])

    def shared_headers(self, values: Message) -> dict[str, Template]:
        """A read gets no idempotency key. Braces around anything but an argument are text."""
        return {name: one if one.names <= values.keys() else
                Template([str(self.options["headers"][name])])
                for name, one in self.headers.items()
                if "operation" in values or "operation" not in one.names}

    def exchange(self, request: Request, values: Message) -> tuple[str, Response]:
        """Returns a response with its declared meaning, which is no failure."""
        shared = self.shared_headers(values)
        mutation, values = "operation" in values, {"operation": "", **values}
        headers = dict({name.lower(): (name, one.fill(values))
                        for name, one in (shared | request.headers).items()}.values())
        method, path = request.method, request.path.fill(values)
        body = request.body.fill(values) if request.body else None
        self.sent.append(f"{method} {path} {body or ''}".rstrip())
        failed, self.failed = self.failed, ""
        response = self.send(method, path, None if body is None else body.encode(), headers)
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
            self.failed = values["operation"]
            if leader := urlsplit(response.headers.get("Location", "")).netloc:
                self.facts["redirect"] = leader
            raise Failed(error_of(response))
        if meaning is None:
            hint = " (list it under 'fail' if nothing happened)"
            raise Indeterminate(error_of(response, hint * (response.status in USUALLY_DEFINITE)))
        return meaning, response

    def refusal_key(self, function: str, request: Request) -> str:
        """Returns the key of CODES with which the function can be refused, or ""."""
        if function in self.stock and "refusable" not in self.stock[function]:
            return str(self.stock[function].get("refusal", ""))
        return "mismatch" if function == "cas" else "refused" * ("refused" in request.declared)

    def interpret(self, function: str, request: Request, meaning: str,
                  response: Response) -> Message:
        declared, refusal = request.declared, self.refusal_key(function, request)
        stock = self.stock.get(function)
        if meaning in (*CODES, "absent") and refusal:
            return {"code": CODES[refusal]}
        if meaning == "absent" and (stock is None or "value" in stock or "removes" in stock):
            return {"value": None} if "value" in declared else {}
        if meaning in CODES and stock is None:
            return {"code": CODES[meaning]}
        if meaning in (*CODES, "absent"):
            raise Indeterminate(error_of(response))
        if "succeeded" in declared and not read_place(
                response, declared["succeeded"], "a boolean",
                (lambda value: not is_false(value)) if function == "status" else boolean,
                request.allows_missing(refusal or "mismatch")):
            if not refusal:
                raise Indeterminate(f"not_succeeded: {error_text(response)}")
            return {"code": CODES[refusal]}
        return ({"code": "ok"} if refusal else {}) | self.read_result(function, request, response)

    def read_result(self, function: str, request: Request, response: Response) -> Message:
        declared, reader, result = request.declared, self.readers.get(function), {}
        what, typed = (reader.name, reader.read) if reader else ("base64", lambda value: value)
        if "value" in declared:
            result["value"] = read_place(response, declared["value"], what,
                                         lambda value: typed(decode(declared, value)),
                                         request.allows_missing("absent"))
        for name, place in declared.get("result", {}).items():
            result[name] = (read_place(response, place, what, typed) if name == "value" else
                            read_place(response, place))
        if "role" in declared:
            result["role"] = str(read_place(response, declared["role"]))
        if "primary" in declared:
            primary = str(pick(response, declared["primary"])).lower() == "true"
            result["role"] = "primary" if primary else "backup"
        for key in ("position", "term", "commit"):
            if key in declared:
                (result if function == "status" else self.facts)[key] = read_place(
                    response, declared[key], "an integer", int)
        return result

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

    def swap_version(self, request: Request, values: Message) -> Message:
        """A compare-and-set by version: a read comes first, and a lost race is a failure."""
        read = self.requests["read"]
        try:
            meaning, response = self.exchange(
                read, {name: one for name, one in values.items() if name != "operation"})
            value = self.interpret("read", read, meaning, response).get("value")
            if value is None or text_of(value) != text_of(values["expected"]):
                return {"code": "value_mismatch", "value": value}
            values["version"] = read_place(response, read.declared["version"])
        except Indeterminate as error:
            raise Failed(str(error)) from error
        result = self.interpret("cas", request, *self.exchange(request, values))
        if result["code"] != "ok":
            raise Failed("conflict")
        return result

    def attempt(self, function: str, args: Message) -> Message:
        request = self.requests.get(function)
        if function == "status":
            request = self.statuses.get(self.request.get("role", "")) or self.statuses.get("all")
        if request is None:
            raise Failed("not_declared", again=False)
        values = {key: self.request[key] for key in ("node", "operation") if key in self.request}
        values |= {"client": self.number, **args}
        try:
            if function == "cas" and "version" in request.names - values.keys():
                return self.swap_version(request, values)
            meaning, response = self.exchange(request, values)
            if "operation" in values and request.is_duplicate(response):
                return self.interpret_duplicate(function, request, meaning, response)
            return self.interpret(function, request, meaning, response)
        except (ValueError, TypeError, RecursionError) as error:
            raise Indeterminate("malformed_reply") from error
