# SPDX-License-Identifier: Apache-2.0
"""Compares declared HTTP requests with the functions of their workloads (harness/run/slips.h).

A slip is fatal if no correct server could pass the workload, or if a pass would mean nothing.
"""

import itertools
import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

import caller
from attempt import BadOption, Message
from http_request import (RETRIES, SENT, Request, parse_headers, parse_requests, parse_rules,
                          parse_statuses, parse_steps, suggest)

LIMIT_S = 60
BUILT_IN = ("node", "client", "operation")
SLOTS_HINT = "; if the server chooses the resource, use the workload 'slots'"


class Slip(NamedTuple):
    text: str
    fatal: bool = False
    unsent: str = ""  # the argument that a request leaves out
    path: tuple[str, ...] = ()  # the keys that lead to it

    def below(self, *keys: str) -> "Slip":
        return self._replace(text=": ".join([*keys, self.text]), path=keys + self.path)


def own_functions(declaration: Message) -> Message:
    """Describes a user's operations as functions.yaml does. Those of 'setup' and 'final' must
    succeed."""
    functions: Message = {
        name: {"args": dict((one or {}).get("args") or {}), "optional": True,
               "reads": (one or {}).get("mutation") is False}
        for name, one in declaration["operations"].items()}
    for key in "setup", "final":
        for step in declaration.get(key, []):
            one = functions.setdefault(step["function"], {"args": {}, "reads": key == "final"})
            one.update(args=one["args"] | (step.get("args") or {}), optional=False)
    return {name: {**one, "own": declaration.get("model", "none"), "spare": list(one["args"])}
            for name, one in functions.items()}


def misspelling(declared: Message, name: str) -> Slip | None:
    """Explains what looks like the placeholder {name}, and is none."""
    word = re.escape(name)
    for key in SENT:
        text = json.dumps(declared.get(key))
        if re.search(rf'\{{"{word}(\|\w+)?": null\}}', text):
            return Slip(f"YAML reads {{{name}}} as a map; "
                        f"write it in quotes, '{{{name}}}'").below(key)
        if found := re.search(
                rf"\{{\{{ *{word} *\}}\}}|\{{ +{word} *\}}|(?<=/):{word}\b|\${word}\b|<{word}>",
                text):
            return Slip(f"{found[0]} is no placeholder; write {{{name}}}").below(key)
    return None


def has_field(request: Request | None, field: str) -> bool:
    return request is not None and any(
        field in (*one.declared, *one.declared.get("result", {})) for one in request.steps)


def has_version(requests: dict[str, Request]) -> bool:
    read = requests.get("read") or requests.get("get")
    return read is not None and "version" in read.declared


def in_step(request: Request, step: Request, slip: Slip) -> Slip:
    at = request.steps.index(step)
    return slip if len(request.steps) == 1 else slip._replace(
        text=f"request {at + 1}: {slip.text}", path=(str(at), *slip.path))


def check_known(request: Request, known: list[str], taken: set[str]) -> Iterator[Slip]:
    """A request of a list also knows what earlier ones have captured."""
    for step in request.steps:
        usable = [word for word in known if step is request or word != "version"]
        usable += [step.pages.kind] if step.pages else []
        polled = step.poll.request.names - step.poll.captures.keys() if step.poll else set()
        for word in sorted((step.names | polled) - set(usable)):
            key = next(key for key in (*SENT, "poll")
                       if "{" + word in json.dumps(step.declared.get(key), ensure_ascii=False))
            yield in_step(request, step, Slip(f"{{{word}}} is no argument; {suggest(word, usable)}",
                                              True).below(key))
        for word in sorted(step.captures.keys() & taken):
            yield in_step(request, step, Slip(
                f"the name '{word}' is taken; choose another", True).below("captures"))
        known = [*known, *step.captures]


def check_effect(request: Request) -> Iterator[Slip]:
    if "effect" not in request.declared and any(one.method != "GET" for one in request.before):
        yield Slip("no request has 'effect: true', so the last one is taken to have the effect, "
                   "and the operation has failed if an earlier one times out")


def check_placeholders(name: str, function: Message, requests: dict[str, Request],
                       shared: set[str], captured: dict[str, str]) -> Iterator[Slip]:
    """'captured' has the names that 'login' and 'setup' capture, with their 'each'."""
    request, args = requests[name], function.get("args", {})
    sent, sources = request.sends | shared, function.get("from", {})
    known = [*args, *BUILT_IN, *["claim"] * function.get("reads", False),
             *["version"] * (name == "cas" or not function.get("reads") and has_version(requests)),
             *(word for word, each in captured.items() if each in ("", *args, *BUILT_IN))]
    sent |= {captured[word] for word in sent & captured.keys()}
    unknown = list(check_known(request, known, {*args, *BUILT_IN, "version"}))
    yield from unknown
    for word, (source, field) in sources.items():
        if word in request.sends and not has_field(requests.get(source), field):
            yield Slip(f"{{{word}}} is never known; '{source}' must say where its response has "
                       f"the {field}", True)
    if unknown:  # the request is never sent
        return
    for word in [*args, *BUILT_IN]:
        if word in sent or (word == "expected" and "version" in sent):
            continue
        # What an earlier response returned, such as a reservation's id, names the object.
        needed = word in args and word not in function.get("spare", []) and not (
            args[word].endswith("?") or (word != "value" and sent & sources.keys()))
        why = next((in_step(request, one, slip) for one in request.steps
                    if (slip := misspelling(one.declared, word))), None) or (
            word == "expected" and misspelling(request.declared, "version"))
        if why or needed:
            hint = SLOTS_HINT if (name, word) == ("reserve", "resource") else ""
            yield (why or Slip(f"the request never sends {{{word}}}{hint}"))._replace(
                fatal=needed and word not in function.get("advised", []), unsent=word)


def check_response(function: Message, request: Request, mutation: bool) -> Iterator[Slip]:
    declared, refusal = request.declared, function.get("refusal")
    if "refusable" in function and request.declares("refused"):
        refusal = "refused"
    if request.pages and mutation:
        yield Slip("only a read can have 'next'", True, path=("next",))
    if not function.get("value", "?").endswith("?") and not has_field(request, "value"):
        yield Slip("it must have 'value', the place of the result in the response", True)
    if function.get("decides") and not any(
            map(request.declares, ("mismatch", "refused", "succeeded"))):
        yield Slip(f"it must have '{refusal}' or 'succeeded', to tell a refusal from a success",
                   True)
    if "exhausts" in function and not any(map(request.declares, ("refused", "absent"))) and any(
            key == "fail" and one.status not in (429, 502, 503) for key, one in request.rules):
        yield Slip("if one of these responses means that the pool is exhausted, list it under "
                   "'refused'; under 'fail' it counts as an outage", path=("fail",))
    for key in () if refusal or function.get("own") else ("mismatch", "absent"):
        if key == "mismatch" and "version" in request.names:
            continue
        if key in declared and not (key == "absent" and {"value", "removes"} & set(function)):
            yield Slip(f"'{key}' has no meaning for this function, so such a response is "
                       "indeterminate; list it under 'fail' if nothing happened", path=(key,))
    rules = [rule for rule in request.rules
             if rule[0] != "ok" and (mutation or rule[0] not in RETRIES)]
    successes = [one.status for key, one in request.rules if key == "ok" and not one.places]
    for key, one in rules:
        if key in ("in_progress", "reused") and not one.places and one.status in (
                successes if "ok" in declared else (200, 201, 204)):
            yield Slip(f"'{key}' lists {one.status}, which means success; tell them apart by the "
                       "body, or list the successes under 'ok'", True, path=(key,))
    for (first, one), (second, other) in itertools.combinations(rules, 2):
        alike = {first, second} in ({first}, {"absent", refusal}, {"fail", "in_progress"})
        if not alike and (one.status, one.places) == (other.status, other.places):
            yield Slip(f"'{first}' and '{second}' list the same response; tell them apart by the "
                       f"body, as in {{status: {one.status or 409}, /error: busy}}",
                       second in RETRIES, path=(second,))


def check_holder(requests: dict[str, Request], shared: set[str]) -> Iterator[Slip]:
    users = [name for name, one in requests.items() if "holder" in one.sends
             or (name == "read" and not has_field(requests.get("reserve"), "value"))]
    if users and "reserve" in requests and "holder" not in requests["reserve"].sends | shared:
        yield Slip(f"reserve: the request never sends {{holder}}; '{users[0]}' needs it", True,
                   path=("reserve",))


def keys_of(request: Request, shared: Message) -> list[str]:
    """Returns the headers, strings and parts of the path that contain {operation}."""
    declared = request.declared
    headers = {name.lower(): one for name, one in (shared | declared.get("headers", {})).items()}
    words = [*map(str, headers.values()),
             *json.dumps([declared.get(key) for key in ("json", "form", "query")]).split('"'),
             *re.split(r'[/?&"\s]', f"{declared['path']} {declared.get('body', '')}")]
    return [word for word in words if re.search(r"\{operation[|}]", word)]


def check_essentials(name: str, requests: dict[str, Request]) -> None:
    """Raises what a function of this name cannot lack, in any workload."""
    if name in ("read", "get") and not any(map(requests[name].declares, ("value", "result"))):
        raise BadOption("'value' must say where the response has the value", "value")
    if name == "cas" and not any(map(requests[name].declares, ("mismatch", "succeeded"))):
        raise BadOption("'mismatch' or 'succeeded' must say when it did not swap", "mismatch")
    if name == "cas" and "version" in requests[name].names and not has_version(requests):
        raise BadOption("{version} needs a 'read' with a 'version'")


class Description:
    """The keys of a system.yaml, as the user wrote them."""

    def __init__(self, given: Message) -> None:
        self.given, self.options = given, given["protocol"]
        self.own = given.get("workloads", {})
        self.headers = self.options.get("headers", {})
        self.shared = {name for one in parse_headers(self.headers).values() for name in one.names}
        self.steps = [(key, step) for key in ("login", "setup")
                      for step in parse_steps(key, self.options)]
        self.captured = {name: step.declared.get("each", "") for _, step in self.steps
                         for name in step.captures}

    def functions(self, workload: str) -> Any:
        if "operations" in self.own.get(workload, {}):
            return own_functions(self.own[workload])
        if "generator" in self.own.get(workload, {}):
            return None
        return self.given["stock"].get(workload)

    def declared_requests(self) -> list[Message]:
        return [step.declared for workload, declared in self.options["requests"].items()
                for one in parse_requests(["requests", workload], declared, self.options).values()
                for step in one.steps]

    def check_retries(self, workload: str, name: str, function: Message,
                      request: Request) -> Iterator[Slip]:
        remembers = self.given.get("remembers")
        if remembers is None and "remembers" not in self.given.get("promises", []):
            return
        listed = remembers.get("functions") if isinstance(remembers, dict) else None
        if listed is not None and not {name, f"{workload}.{name}"} & set(listed):
            return
        keys = keys_of(request, self.headers)
        if keys and all(re.search(r"\{node[|}]", key) for key in keys):
            yield Slip("the idempotency key contains {node}, so a retry at another node has a new "
                       "key; use {operation} alone",
                       "remembers" not in self.given.get("promises", []))
        # Clients that hold locks never reuse a key.
        reused = keys and (remembers or {}).get("reuse") == "refused" and (
            "acquire" not in self.given["stock"].get(workload, {}))
        if reused and function.get("args") and "reused" not in dict(request.rules):
            yield Slip("no response is declared for a key with other arguments; "
                       "'reuse: refused' needs one, such as 'reused: [422]'", True)
        unsent = sorted({arg for arg, kind in function.get("args", {}).items()
                         if not str(kind).endswith("?")} - request.sends - self.shared
                        - {self.captured.get(word) for word in request.sends})
        if reused and unsent and (
                name not in ("free", "release", "confirm") and "version" not in request.names):
            yield Slip(f"the request never sends {{{unsent[0]}}}, so the server cannot see that a "
                       "reused key has other arguments; send it, or remove 'reuse'", True)
        if "version" in request.names - function.get("args", {}).keys():
            if listed:
                yield Slip(f"a {name} by {{version}} reads first, so it cannot be retried; remove "
                           "it from 'functions' of 'remembers'", True)
        elif "operation" not in request.names | self.shared:
            if listed is None:
                yield Slip("the request never sends {operation}, so it is not retried or checked "
                           "for duplicate execution; send an idempotency key, or list the "
                           "deduplicated 'functions' under 'remembers'")
            elif function.get("anonymous") or not request.names:
                yield Slip("the request never sends {operation}, so no server can recognize its "
                           "retry; send an idempotency key", True)

    def check_workload(self, workload: str) -> Iterator[Slip]:
        declared, functions = self.options["requests"], self.functions(workload)
        requests = (parse_requests(["requests", workload], declared[workload], self.options)
                    if workload in declared else {})
        for name in requests:
            try:
                check_essentials(name, requests)
            except BadOption as error:
                raise error.below("requests", workload, name) from None
        if functions is None:
            if workload not in self.own and requests:
                yield Slip("there is no such workload; "
                           + suggest(workload, [*self.own, *self.given["stock"]]))
            return
        missing = [name for name, one in functions.items()
                   if name not in requests and not one.get("optional")]
        for name, request in requests.items():
            if name not in functions:
                yield Slip(f"the workload has no function '{name}'; {suggest(name, functions)}",
                           bool(missing), path=(name,))
                continue
            function, mutation = functions[name], not functions[name].get("reads")
            for slip in itertools.chain(
                    check_placeholders(name, function, requests, self.shared, self.captured),
                    (in_step(request, request, one)
                     for one in check_response(function, request, mutation)),
                    check_effect(request) if mutation else (),
                    self.check_retries(workload, name, function, request) if mutation else ()):
                yield slip.below(name)
        if "token" in self.captured and any(
                "token" in one.get("args", {}) and (
                    "own" in one or any(has_field(other, "token") for other in requests.values()))
                for one in functions.values()):
            yield Slip("{token} is both captured and an argument; give the capture another name",
                       True)
        if functions is self.given["stock"]["reservations"]:
            yield from check_holder(requests, self.shared)
        for name in missing if requests else functions:
            yield Slip(f"it must have a request for '{name}'", True)

    def check_steps(self, arguments: set[str], generated: bool) -> None:
        """A step knows what earlier ones have captured, and with 'each' the arguments."""
        known = set(BUILT_IN)
        for key, step in self.steps:
            each = step.declared.get("each")
            if each and key == "login":
                raise BadOption("only a request of 'setup' can have 'each'", "each").below(key)
            if each and each not in arguments and not generated:
                raise BadOption(f"each: '{each}' is not an argument; "
                                + suggest(each, sorted(arguments)), "each").below(key)
            for word in sorted(step.names - known - (arguments | {each} if each else set())):
                raise BadOption(f"{{{word}}} is not known here; " + (
                    f"add 'each: {word}'" if key == "setup" and word in arguments else
                    suggest(word, sorted(known)))).below(key)
            for word in sorted(step.captures.keys() & (arguments - {"token"})):
                raise BadOption(f"captures: '{word}' is the name of an argument; choose another",
                                "captures").below(key)
            known |= step.captures.keys()

    def check_shared(self) -> Iterator[Slip]:
        parse_rules(self.options, (*RETRIES, "expired"))
        for request in parse_statuses(self.options.get("status", {})).values():
            for word in sorted(request.names - {*BUILT_IN, *self.captured}):
                raise BadOption(f"status: {{{word}}} is no argument; there is only {{node}}",
                                "status")
        known = {*BUILT_IN, *(word for workload in self.options["requests"]
                              for one in (self.functions(workload) or {}).values()
                              for word in one.get("args", {}))}
        generated = any("generator" in one for one in self.own.values())
        self.check_steps(known, generated)
        known |= self.captured.keys() | {name for one in self.declared_requests()
                                         for name in one.get("captures", {})}
        if not generated:
            for word in sorted(self.shared - known):
                yield Slip(f"headers: {{{word}}} is no argument; "
                           + (f"a secret is ${{secret:{word}}}"
                              if f"${{{word}}}" in json.dumps(self.headers) else
                              suggest(word, sorted(known))), True, path=("headers",))
        for word in sorted(known):
            if why := misspelling({"headers": self.headers}, word):
                yield why._replace(unsent=word)

    def check_same(self) -> None:
        fields = sorted({"code"}.union(*(
            {"value", "position"} & set(one) | set(one.get("result", {}))
            for one in self.declared_requests())))
        for name in self.given.get("remembers", {}).get("same", []):
            if not any(f"{name}.".startswith(f"{field}.") for field in fields):
                raise caller.Refusal(f"remembers: same: no request declares the field '{name}'; "
                                     + suggest(name, fields), "remembers", "same")

    def slips(self) -> Iterator[Message]:
        workloads = dict.fromkeys([
            *self.options["requests"], *self.given.get("capabilities", []),
            *(name for name, one in self.own.items() if "operations" in one)])
        shared = list(self.check_shared())
        # A server that deduplicates takes all requests with one literal key for the same.
        deduplicates = "remembers" in (*self.given, *self.given.get("promises", []))
        for workload in workloads:
            for slip in shared + [one.below("requests", workload)
                                  for one in self.check_workload(workload)]:
                yield {"workload": workload, "text": f"protocol: {slip.text}",
                       "unsent": slip.unsent, "path": ["protocol", *slip.path],
                       "fatal": slip.fatal or (deduplicates and slip.unsent == "operation")}
        self.check_same()


def find_slips(given: Message) -> list[Message]:
    try:
        return list(Description(given).slips())
    except BadOption as error:
        raise caller.Refusal(f"protocol: {error}", "protocol", *error.path) from None


if __name__ == "__main__":
    caller.serve(find_slips, LIMIT_S)
