# SPDX-License-Identifier: Apache-2.0
"""The options 'login' and 'setup' (docs/CLIENTS.md).

All clients of a cluster share their results, through files in a private directory. So a server
sees one login for each node, and each setup request once. The lock on a file makes the other
clients wait for the one that sends the request.
"""

import fcntl
import json
import os
import re
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, TextIO
from urllib.parse import quote_plus, unquote

import http_signs
from attempt import Failed, Indeterminate, Message, Misread, OverLimit, TransientMisread
from http_cookies import Cookies
from http_places import NOTHING, Condition, cookies_of, find, listed
from http_request import Capture, Request, parse_steps, url_name
from http_values import error_of, error_text, one_line
from http_wire import Wire
from templates import FILTERS, encoder, in_url, text_of, uuid_of
from web_messages import Response, encode

LOCK_POLL_S = 0.01
# Ordeal remembers each run of 16 bytes of a secret (base/text/redact.h), and some servers change a
# cookie in every response. After so many changes, only adjacent runs are masked, to save memory.
COOKIE_CHANGES_MAX, MASKED_RUN = 32, 16
# What a request may make of a captured token.
FILTERED = [encoder(name, in_url) for name in FILTERS]
CREDENTIAL = re.compile("(token|secret|password|session|jwt|apikey)$")
# In other responses, a key is more often an id.
LOGIN_CREDENTIAL = re.compile(CREDENTIAL.pattern + "|(key|sessionid|ticket)$|^(access|refresh)$")
CREDENTIAL_COOKIE = re.compile("(?i)^[^=]*(auth|csrf|xsrf|jwt|sess|sid|token)|; *httponly")


@contextmanager
def before_the_write(prefix: str = "") -> Iterator[None]:
    """Whatever goes wrong in here, the operation itself has not been sent."""
    try:
        yield
    except Indeterminate as error:
        raise Failed(prefix * (not isinstance(error, OverLimit)) + str(error),
                     misread=isinstance(error, Misread)) from error


def try_lock(file: TextIO) -> bool:
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def is_rejection(status: int) -> bool:
    """Returns whether this status of an error is not about the moment."""
    return 300 <= status < 500 and status not in (408, 429)


def url_names(declared: Any) -> set[str]:
    """Returns the placeholders with which the paths of any requests begin."""
    if isinstance(declared, dict):
        return {url_name(declared.get("path"))} | url_names(list(declared.values()))
    return set().union(*map(url_names, declared)) if isinstance(declared, list) else set()


def credentials_in(response: Response, names: re.Pattern[str] = CREDENTIAL) -> list[str]:
    return [value for _, name, value in http_signs.fields(find(response, "/"))
            if isinstance(value, str) and names.search(name)]


def cut(response: Response, capture: Capture) -> Any:
    value = find(response, capture.place)
    if capture.match is None or value in (NOTHING, None):
        return value
    return found[1] if (found := re.search(capture.match, text_of(value))) else NOTHING


def require_success(step: Request, response: Response) -> None:
    if step.meaning(response, False) != "ok":
        final = response.status < 300 or is_rejection(response.status)
        raise (Misread if final else Indeterminate)(error_of(response))
    if step.undeclared_error(response, True):
        raise TransientMisread(f"an error inside a {response.status}: {error_text(response)}")


def captured_credentials(step: Request, response: Response) -> list[str]:
    return [value for name, one in step.captures.items()
            if any(CREDENTIAL.search(http_signs.letters(text)) for text in (name, one.place))
            and isinstance(value := cut(response, one), str)]


def secret_cookies(response: Response, asked: Message, known: Iterable[str] = ()) -> list[str]:
    """A cookie that repeats an argument or a part of the response is data, such as the id of a
    cart, unless it looks like a credential or its name is 'known' as one."""
    shown = " ".join([text_of(asked["args"]), response.headers.get("Location", ""),
                      response.body.decode(errors="replace")])
    return [value for line in response.headers.get_all("Set-Cookie", [])
            for name, value in Cookies([line]).values().items()
            if name in known or CREDENTIAL_COOKIE.search(line)
            or unquote(value.strip('"')) not in shown]


class Session:
    """The results of a login or a setup request are maps of "values", "secrets" and "cookies", as
    Set-Cookie lines."""

    def __init__(self, wire: Wire, greeting: Message, options: Message) -> None:
        self.wire, self.directory = wire, greeting.get("session", "")
        self.login, self.setup = parse_steps("login", options), parse_steps("setup", options)
        self.expired = [Condition("expired", one) for one in listed(options.get("expired") or 401)]
        self.personal = any("client" in step.names for step in self.login)
        self.logins: dict[str, Message] = {}  # by node
        self.jars: dict[str, Cookies] = {}  # of those logins
        self.own: Cookies | None = None  # of an operation that is a list of requests
        self.own_lines: list[str] = []
        self.followed = url_names([options.get(key) for key in ("login", "setup", "requests")])
        self.prepared: dict[str, Message] = greeting.get("prepared", {})  # by the file's name
        self.varying: set[str] = set()  # the captures that are known to differ between objects
        self.changes = 0  # of cookies and other short-lived secrets
        wire.captured = {name for step in self.login + self.setup for name in step.captures}

    def hide(self, secrets: Iterable[str]) -> None:
        for secret in secrets:
            bare = unquote(secret.strip('"').removeprefix("Bearer "))
            self.wire.facts.setdefault("secrets", []).extend(
                one for one in dict.fromkeys([secret, bare]) if one.isprintable())

    def hide_short_lived(self, secrets: list[str]) -> None:
        self.changes += bool(secrets)
        self.hide(secrets if self.changes <= COOKIE_CHANGES_MAX else (
            one[:at + MASKED_RUN][-MASKED_RUN:] for value in secrets
            for one in {value, unquote(value)} for at in range(0, len(one), MASKED_RUN)))

    def capture(self, step: Request, *responses: Response) -> Message:
        """Takes each value from the first response that has it. No error quotes a response,
        because it may hold a token."""
        values = {}
        for name, one in step.captures.items():
            found = [value for response in responses
                     if (value := cut(response, one)) not in (NOTHING, None, "")]
            if not found and find(responses[0], one.place) not in (NOTHING, None, ""):
                raise Misread(f"captures: {one.place} does not match '{one.match}'")
            if not found:
                places = [place for place, _, _ in http_signs.fields(find(responses[0], "/"))]
                raise Misread(f"captures: no {one.place} in the response"
                              + f", which has {one_line(', '.join(places))}" * bool(places))
            values[name] = (self.wire.resolve_captured(text_of(found[0])) if name in self.followed
                            else found[0])
        return values

    @contextmanager
    def locked(self, name: str) -> Iterator[TextIO]:
        """Opens a shared file for reading and appending."""
        with open(os.path.join(self.directory, name), "a+", encoding="utf-8") as file:
            while not try_lock(file):
                if self.wire.left() < LOCK_POLL_S:
                    raise Indeterminate("timeout")
                time.sleep(LOCK_POLL_S)
            file.seek(0)
            yield file

    def share(self, name: str, make: Callable[[], Message], refused: str = "") -> Message:
        """Returns what a client has stored under the name, unless its "id" is 'refused'."""
        if not self.directory:
            return make()
        with self.locked(name) as file:
            with suppress(ValueError):  # it is new, or its writer was killed
                if (stored := json.load(file)).get("id") != refused:
                    self.hide(stored.get("secrets", []))
                    return dict(stored)
            made = make()
            file.truncate(0)
            json.dump(made, file)
            return made

    def send_login_step(self, step: Request, values: Message, cookies: list[str]) -> Response:
        """OAuth form-encodes a client's credentials (RFC 6749, 2.3.1), but many servers take them
        as they are. So a token request that is rejected tries the encoded ones."""
        def send() -> Response:
            return wire.transmit(step, {**values, "operation": os.urandom(16).hex()},
                                 [Cookies(cookies)], private=True)

        wire, plain = self.wire, self.wire.basic
        response = send()
        if response.status not in (400, 401) or not (
                plain and step.body and "grant_type" in step.body.format):
            return response
        wire.basic = encode(":".join(quote_plus(str(wire.options[key]))
                                     for key in ("user", "password")))
        try:
            self.hide([wire.basic])
            return response if wire.basic == plain else send()
        finally:
            wire.basic = plain

    def send_login(self, values: Message) -> Message:
        made: Message = {"values": {}, "cookies": [], "secrets": []}
        for step in self.login:
            response = self.send_login_step(step, values | made["values"], made["cookies"])
            made["cookies"] += response.headers.get_all("Set-Cookie", [])
            issued = [*cookies_of(response).values(), *credentials_in(response, LOGIN_CREDENTIAL),
                      *(cut(response, one) for one in step.captures.values())]
            made["secrets"] += [one for one in issued if isinstance(one, str)]
            made["secrets"] += [write(one) for one in issued if isinstance(one, str)
                                and one.isprintable() for write in FILTERED]
            self.hide(dict.fromkeys(made["secrets"]))
            require_success(step, response)
            made["values"] |= self.capture(step, response)
        return made

    def log_in(self, values: Message) -> bool:
        """Returns False if it took another client's session, which may have expired too."""
        node, client, own_id = values["node"], values["client"], os.urandom(8).hex()
        with before_the_write("login: "):
            self.logins[node] = self.share(
                f"login-{node}" + f"-{client}" * self.personal,
                lambda: {"id": own_id, **self.send_login({"node": node, "client": client})},
                self.logins.get(node, {}).get("id", ""))
        self.jars[node] = Cookies(self.logins[node]["cookies"])
        return bool(self.logins[node]["id"] == own_id)

    def has_expired(self, response: Response) -> bool:
        return any(one.holds(response) for one in self.expired)

    def begin_own(self, lines: list[str]) -> None:
        self.own, self.own_lines = Cookies(lines), lines

    def keep_cookies(self, node: str, response: Response) -> None:
        """An operation with cookies of its own changes only those that the login already has."""
        shared = self.jars.get(node) or Cookies()
        before = shared.values()
        for line in response.headers.get_all("Set-Cookie"):
            if self.own and line.partition("=")[0].strip() not in before:
                self.own.add(line)
                self.own_lines.append(line)
            else:
                shared.add(line)
        login = self.logins.get(node, {"values": {}, "cookies": []})
        self.hide_short_lived([one for one in secret_cookies(
            response, self.wire.request, Cookies(login["cookies"]).values())
            if one not in before.values()])
        for step in self.login:  # a header may have to repeat a cookie, against CSRF
            login["values"] |= {name: value for name, one in step.captures.items()
                                if one.place.startswith("cookie:")
                                and (value := cut(response, one)) is not NOTHING}

    def send_once(self, request: Request, values: Message, url: str) -> Response:
        node = values["node"]
        response = self.wire.transmit(
            request, self.logins[node]["values"] | values if node in self.logins else values,
            filter(None, (self.jars.get(node), self.own)), url)
        if (self.login or self.own) and "Set-Cookie" in response.headers:
            self.keep_cookies(node, response)
        return response

    def send(self, request: Request, values: Message, url: str = "") -> Response:
        """Sends the request as a user that is logged in. A status logs in only if it must."""
        if not self.login:
            return self.send_once(request, values, url)
        if values["node"] not in self.logins and (
                self.wire.capability or request.names & self.wire.captured):
            self.log_in(values)
        fresh = False
        while self.has_expired(response := self.send_once(request, values, url)):
            if fresh:
                raise Failed(error_of(response, " after a login"), misread=True)
            if self.wire.left() < LOCK_POLL_S:
                raise Failed(error_of(response))
            fresh = self.log_in(values)
        return response

    def send_setup(self, step: Request, values: Message) -> Message:
        response = self.send(step, {**values, "operation": os.urandom(16).hex()})
        secrets = [*credentials_in(response), *secret_cookies(response, self.wire.request),
                   *captured_credentials(step, response)]
        if secrets:  # it is a login in all but name, but a captured key is still an id
            ids = [cut(response, one) for one in step.captures.values()]
            secrets += [one for one in credentials_in(response, LOGIN_CREDENTIAL) if one not in ids]
        self.hide(secrets)
        require_success(step, response)
        return {"values": self.capture(step, response), "secrets": secrets}

    def prepare(self, values: Message) -> Message:
        """Returns the values, with what 'setup' has captured for them."""
        for index, step in enumerate(self.setup):
            each = step.declared.get("each")
            if each and each not in values:
                continue
            name = f"setup-{index}" + (f"-{uuid_of(values[each])}" if each else "")
            if name not in self.prepared:
                with before_the_write("setup: "):
                    self.prepared[name] = self.share(name, partial(self.send_setup, step, values))
                captured = self.prepared[name]["values"]
                self.wire.facts.setdefault("captures", {})[name] = {"values": captured}
            values = self.prepared[name]["values"] | values
        return values

    def try_setup(self, values: Message) -> None:
        """This attempt is not recorded, so a later one must report the captures."""
        before = dict(self.prepared)
        try:
            self.prepare(values)
        finally:
            self.prepared = before

    def is_constant(self, index: int, name: str) -> bool:
        """Returns whether a setup request has run several times, and always captured the same."""
        captured = []
        for path in Path(self.directory).glob(f"setup-{index}-*") if self.directory else ():
            with suppress(ValueError):  # another client is still waiting for the response
                captured.append(json.loads(path.read_bytes())["values"].get(name))
        if any(one != captured[0] for one in captured):
            self.varying.add(name)
        return len(captured) > 1 and name not in self.varying

    def require_own_object(self, request: Request, values: Message) -> None:
        """Refuses a request that would be the same for all keys. Once a capture has varied, its
        place is declared correctly, so a repeated id is the server's doing and is checked."""
        for each in {step.declared.get("each") for step in self.setup} & values.keys():
            sent = request.sends.union(*(one.names for one in self.wire.headers.values()))
            ids = {name: index for index, step in enumerate(self.setup)
                   if step.declared.get("each") == each for name in step.captures if name in sent}
            if ids and each not in sent and self.varying.isdisjoint(ids) and all(
                    self.is_constant(index, name) for name, index in ids.items()):
                raise Failed(f"setup: each {each} captured the same {', '.join(ids)}, so they "
                             "would share one object (check 'captures')", misread=True)
