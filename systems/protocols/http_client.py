# SPDX-License-Identifier: Apache-2.0
"""Requests that system.yaml declares (docs/PROTOCOLS.md). What it does not declare is
indeterminate."""

import base64
import re
from typing import Any
from urllib.parse import quote, urlsplit

from attempt import BadOption, Failed, Indeterminate, Message, Secret
from http_places import MISSING, NOTHING, conditions, listed, pick
from templates import Template, json_pieces, text_of, text_pieces
from web import Response, WebClient, encode

POINTERS = ("value", "version", "succeeded", "position", "term", "role", "primary", "commit")
RETRIES = ("in_progress", "reused", "duplicate")
STATUSES = ("fail", "mismatch", "absent", *RETRIES, "ok")
KEYS = ("method", "path", "headers", "body", "json", "decode", "match", "result",
        *POINTERS, *STATUSES)


class Request:
    """The parsed templates of a declared request."""

    def __init__(self, declared: Message, options: Message) -> None:
        rules = {key: options.get(key) or [] for key in RETRIES} | declared
        self.rules = sorted(((key, one) for key in STATUSES
                             for one in conditions(rules.get(key, []))),
                            key=lambda rule: -len(rule[1].places))
        self.any_success = "ok" not in declared
        self.path = Template(text_pieces(declared["path"], lambda text: quote(text, safe="")))
        self.body = (Template(json_pieces(declared["json"])) if "json" in declared else
                     Template(text_pieces(declared["body"])) if "body" in declared else None)
        self.method: str = declared.get("method", "POST" if self.body else "GET").upper()
        self.fixed_headers = {"Content-Type": "application/json"} if "json" in declared else {}
        self.headers = {name: Template(text_pieces(str(value)))
                        for name, value in declared.get("headers", {}).items()}

    def meaning(self, response: Response) -> str | None:
        for key, one in self.rules:
            if (key != "duplicate" or one.status) and one.holds(response):
                return key
        return "ok" if self.any_success and 200 <= response.status < 300 else None


def check(declared: Any) -> None:
    if not isinstance(declared, dict) or not str(declared.get("path")).startswith("/"):
        raise BadOption("it must be a map with a 'path' that begins with /")
    for key, value in declared.items():
        if key not in KEYS:
            raise BadOption(f"unknown key '{key}'; there are {', '.join(KEYS)}")
        if key in ("headers", "result") and not isinstance(value, dict):
            raise BadOption(f"'{key}' must be a map")
        if key in ("method", "body", "match") and not isinstance(value, str):
            raise BadOption(f"'{key}' must be text; text that begins with {{ needs quotes")
        for pointer in value.values() if key == "result" else [value] if key in POINTERS else []:
            if not re.match("body$|header:.|/", str(pointer)):
                raise BadOption(f"'{key}' must be body, header:NAME, or a JSON pointer: /a/0/b")
    if not re.fullmatch(r"[!-~]+", declared["path"]):
        raise BadOption("'path' must be percent-encoded")
    if not re.fullmatch("[A-Za-z]+", declared.get("method", "GET")):
        raise BadOption("'method' must be a word, such as PUT")
    if declared.get("decode", "base64") != "base64":
        raise BadOption("'decode' must be base64")
    if "body" in declared and "json" in declared:
        raise BadOption("it has 'body' or 'json', not both")
    try:
        if "match" in declared and re.compile(declared["match"]).groups != 1:
            raise BadOption("'match' must have one group")
    except re.error as error:
        raise BadOption(f"'match': {error}") from error


def prepare(where: str, functions: Any, options: Message) -> None:
    """Checks each declared request, and adds its Request as 'parsed'."""
    if not isinstance(functions, dict) or not functions:
        raise BadOption(f"{where} must be a map of functions to their requests")
    for function, declared in functions.items():
        try:
            check(declared)
            if function in ("read", "get") and not {"value", "result"} & set(declared):
                raise BadOption("'value' must say where the response has the value")
            if function == "cas" and not {"mismatch", "succeeded"} & set(declared):
                raise BadOption("'mismatch' or 'succeeded' must say when it did not swap")
            if "{version}" in str(declared) and "version" not in functions.get("read", {}):
                raise BadOption("{version} needs a 'read' with a 'version'")
            declared["parsed"] = Request(declared, options)
        except BadOption as error:
            raise BadOption(f"{where}: {function}: {error}") from None


class Protocol(WebClient):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        for workload, functions in options["requests"].items():
            prepare(f"requests: {workload}", functions, options)
        self.statuses = options["status"]  # by role
        if "path" in self.statuses:
            self.statuses = {"all": self.statuses}
        if self.statuses:
            prepare("status", self.statuses, {})
        self.functions = options["requests"].get(self.capability, {})
        self.headers = {name: Template([value] if isinstance(value, Secret) else
                                       text_pieces(str(value)))
                        for name, value in options["headers"].items()}
        self.number = greeting.get("client", 0)
        if options["user"]:
            login = encode(f"{options['user']}:{options['password']}")
            self.headers["Authorization"] = Template([f"Basic {login}"])

    def exchange(self, declared: Message, values: Message) -> Response:
        """Returns a response whose status is declared, and is no failure."""
        request: Request = declared["parsed"]
        headers = {name: value.fill(values) for name, value in self.headers.items()
                   if all(values.get(place, "") != "" for place, _ in value.places)}
        headers |= request.fixed_headers
        for name, value in request.headers.items():
            headers[name] = value.fill(values)
        method, path = request.method, request.path.fill(values)
        body = request.body.fill(values) if request.body else None
        self.sent.append(f"{method} {path} {body or ''}".rstrip())
        response = self.send(method, path, None if body is None else body.encode(), headers)
        meaning = request.meaning(response)
        if meaning == "in_progress":
            raise Failed("in_progress")
        if meaning == "reused":
            raise Failed("key_reused", again=False)
        if meaning == "fail":
            if leader := urlsplit(response.headers.get("Location", "")).netloc:
                self.facts["redirect"] = leader
            raise Failed(f"http_{response.status}")
        if meaning is None:
            raise Indeterminate(f"http_{response.status}")
        if any(key == "duplicate" and one.holds(response) for key, one in request.rules):
            self.facts["duplicate"] = True
        return response

    def need(self, declared: Message, response: Response, key: str, optional: str = "") -> Any:
        """Returns the pointer's target; None if it is missing, and the list 'optional' says so."""
        found = pick(response, declared[key])
        if found is not NOTHING:
            return found
        if MISSING not in listed(declared.get(optional, [])):
            raise Indeterminate(f"no {declared[key]} in the response")
        return None

    def decoded(self, declared: Message, value: Any) -> Any:
        if isinstance(value, list):
            return [self.decoded(declared, item) for item in value]
        if isinstance(value, str) and "decode" in declared:
            value = base64.b64decode(value, validate=True).decode()
        if isinstance(value, str) and "match" in declared:
            if not (found := re.search(declared["match"], value)):
                raise Indeterminate("the value does not match")
            return found[1]
        return value

    def interpret(self, function: str, declared: Message, response: Response) -> Message:
        meaning = declared["parsed"].meaning(response)
        if meaning == "duplicate" and response.status >= 300 and (
                function == "cas" or "value" in declared or "result" in declared):
            raise Indeterminate("duplicate")
        if meaning == "mismatch" or (meaning == "absent" and function == "cas"):
            return {"code": "value_mismatch"}
        if meaning == "absent":
            return {"value": None} if "value" in declared else {}
        if "succeeded" in declared:
            succeeded = self.need(declared, response, "succeeded", "mismatch")
            if succeeded in (None, False, 0, "", "false"):
                if function != "cas":
                    raise Indeterminate("not_succeeded")
                return {"code": "value_mismatch"}
        result: Message = {"code": "ok"} if function == "cas" else {}
        if "value" in declared:
            value = self.need(declared, response, "value", "absent")
            result["value"] = self.decoded(declared, value)
        for name in declared.get("result", {}):
            result[name] = self.need(declared["result"], response, name)
        if "role" in declared:
            result["role"] = str(self.need(declared, response, "role"))
        if "primary" in declared:
            result["role"] = "primary" if pick(response, declared["primary"]) is True else "backup"
        for key in ("position", "term", "commit"):
            if key in declared:
                (result if function == "status" else self.facts)[key] = int(
                    self.need(declared, response, key))
        return result

    def swap_version(self, declared: Message, values: Message) -> Message:
        """A compare-and-set by version: a read comes first, and a lost race is a failure."""
        read = self.functions["read"]
        try:
            response = self.exchange(read, values)
            value = self.interpret("read", read, response)["value"]
            if value is None or text_of(value) != text_of(values["expected"]):
                return {"code": "value_mismatch", "value": value}
            values["version"] = self.need(read, response, "version")
        except (Indeterminate, ValueError, TypeError) as error:
            raise Failed(str(error)) from error
        result = self.interpret("cas", declared, self.exchange(declared, values))
        if result["code"] != "ok":
            raise Failed("conflict")
        return result

    def attempt(self, function: str, args: Message) -> Message:
        declared = self.functions.get(function)
        if function == "status":
            declared = self.statuses.get(self.request.get("role")) or self.statuses.get("all")
        if declared is None:
            raise Failed("not_declared", again=False)
        values = {"node": self.request["node"], "operation": self.request.get("operation", ""),
                  "client": self.number, **args}
        try:
            if function == "cas" and "{version}" in str(declared):
                return self.swap_version(declared, values)
            return self.interpret(function, declared, self.exchange(declared, values))
        except (ValueError, TypeError) as error:
            raise Indeterminate("malformed_reply") from error
