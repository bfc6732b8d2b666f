# SPDX-License-Identifier: Apache-2.0
"""The options 'login' and 'setup' (docs/reference/HTTP.md).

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
from urllib.parse import unquote

import http_signs
from attempt import Failed, Indeterminate, Message, Misread, TransientMisread
from http_places import NOTHING, Condition, cookies_of, find, listed
from http_request import Request, parse_steps
from http_values import error_of, error_text, one_line
from http_wire import Wire
from templates import FILTERS, encoder, in_url, uuid_of
from web_messages import Response

LOCK_POLL_S = 0.01
# Ordeal remembers each run of 16 bytes of a secret (base/text/redact.h), and some servers change a
# cookie in every response. After so many changes, only adjacent runs are masked, to save memory.
COOKIE_CHANGES_MAX, MASKED_RUN = 32, 16
# What a request may make of a captured token.
FILTERED = [encoder(name, in_url) for name in FILTERS]
CREDENTIAL = re.compile("(token|secret|password|session|jwt|apikey)$")
# In other responses, a key is more often an id.
LOGIN_CREDENTIAL = re.compile(CREDENTIAL.pattern + "|(key|sessionid|ticket)$|^(access|refresh)$")


@contextmanager
def before_the_write(prefix: str = "") -> Iterator[None]:
    """Whatever goes wrong in here, the operation itself has not been sent."""
    try:
        yield
    except Indeterminate as error:
        raise Failed(f"{prefix}{error}", misread=isinstance(error, Misread)) from error


def credentials_in(response: Response, names: re.Pattern[str] = CREDENTIAL) -> list[str]:
    return [value for _, name, value in http_signs.fields(find(response, "/"))
            if isinstance(value, str) and names.search(name)]


def capture(step: Request, response: Response) -> Message:
    """No error quotes a successful response, because it may hold a token."""
    if step.meaning(response, False) != "ok":
        passing = response.status >= 500 or response.status in (408, 429)
        raise (Indeterminate if passing else Misread)(error_of(response))
    if step.undeclared_error(response, True):
        raise TransientMisread(f"an error inside a {response.status}: {error_text(response)}")
    values = {name: find(response, place) for name, place in step.captures.items()}
    for name, value in values.items():
        if value in (NOTHING, None, ""):
            places = [place for place, _, _ in http_signs.fields(find(response, "/"))]
            raise Misread(f"captures: no {step.captures[name]} in the response"
                          + f", which has {one_line(', '.join(places))}" * bool(places))
    return values


class Session:
    """The results of a login or a setup request are maps of "values", "cookies" and "secrets"."""

    def __init__(self, wire: Wire, greeting: Message, options: Message) -> None:
        self.wire, self.directory = wire, greeting.get("session")
        self.login, self.setup = parse_steps("login", options), parse_steps("setup", options)
        self.expired = [Condition("expired", one) for one in listed(options.get("expired") or 401)]
        self.personal = any("client" in step.names for step in self.login)
        self.logins: dict[str, Message] = {}  # by node
        self.prepared: dict[str, Message] = greeting.get("prepared", {})  # by the file's name
        self.varying: set[str] = set()  # the captures that are known to differ between objects
        self.cookie_changes = 0
        wire.captured = {name for step in self.login + self.setup for name in step.captures}

    def hide(self, secrets: Iterable[str]) -> None:
        for secret in secrets:
            bare = unquote(secret.strip('"').removeprefix("Bearer "))
            self.wire.facts.setdefault("secrets", []).extend(
                one for one in dict.fromkeys([secret, bare]) if one.isprintable())

    def share(self, name: str, make: Callable[[], Message], refused: str = "") -> Message:
        """Returns what a client has stored under the name, unless its "id" is 'refused'."""
        if not self.directory:
            return make()
        with open(os.path.join(self.directory, name), "a+", encoding="utf-8") as file:
            while True:
                with suppress(BlockingIOError):
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                if self.wire.left() < LOCK_POLL_S:
                    raise Indeterminate("timeout")
                time.sleep(LOCK_POLL_S)
            file.seek(0)
            with suppress(ValueError):  # it is new, or its writer was killed
                if (stored := json.load(file)).get("id") != refused:
                    self.hide(stored.get("secrets", []))
                    return dict(stored)
            made = make()
            file.truncate(0)
            json.dump(made, file)
            return made

    def send_login(self, values: Message) -> Message:
        made: Message = {"values": {}, "cookies": {}, "secrets": []}
        for step in self.login:
            response = self.wire.transmit(
                step, {**values, **made["values"], "operation": os.urandom(16).hex()},
                made["cookies"], private=True)
            made["cookies"] |= cookies_of(response)
            issued = [*cookies_of(response).values(), *credentials_in(response, LOGIN_CREDENTIAL),
                      *(find(response, place) for place in step.captures.values())]
            made["secrets"] += [one for one in issued if isinstance(one, str)]
            made["secrets"] += [write(one) for one in issued if isinstance(one, str)
                                and one.isprintable() for write in FILTERED]
            self.hide(dict.fromkeys(made["secrets"]))
            made["values"] |= capture(step, response)
        return made

    def log_in(self, values: Message) -> bool:
        """Returns False if it took another client's session, which may have expired too."""
        node, client, own_id = values["node"], values["client"], os.urandom(8).hex()
        with before_the_write("login: "):
            self.logins[node] = self.share(
                f"login-{node}" + f"-{client}" * self.personal,
                lambda: {"id": own_id, **self.send_login({"node": node, "client": client})},
                self.logins.get(node, {}).get("id", ""))
        return bool(self.logins[node]["id"] == own_id)

    def has_expired(self, response: Response) -> bool:
        return any(one.holds(response) for one in self.expired)

    def send_once(self, request: Request, values: Message, url: str) -> Response:
        login = self.logins.get(values["node"], {"values": {}, "cookies": {}})
        response = self.wire.transmit(request, login["values"] | values, login["cookies"], url)
        changed = dict(cookies_of(response).items() - login["cookies"].items())
        if changed:
            self.cookie_changes += 1
            self.hide(changed.values() if self.cookie_changes <= COOKIE_CHANGES_MAX else (
                one[:at + MASKED_RUN][-MASKED_RUN:] for value in changed.values()
                for one in {value, unquote(value)} for at in range(0, len(one), MASKED_RUN)))
            login["cookies"] |= changed
            for step in self.login:  # a header may have to repeat a cookie, against CSRF
                login["values"] |= {name: value for name, place in step.captures.items()
                                    if place.startswith("cookie:")
                                    and (value := find(response, place)) is not NOTHING}
        return response

    def send(self, request: Request, values: Message, url: str = "") -> Response:
        """Sends the request as a user that is logged in. A status logs in only if it must."""
        if not self.login:
            return self.wire.transmit(request, values, {}, url)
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
        secrets = [*credentials_in(response), *cookies_of(response).values()] + [
            value for name, place in step.captures.items()
            if CREDENTIAL.search(http_signs.letters(name))
            and isinstance(value := find(response, place), str)]
        if secrets:  # it is a login in all but name, but a captured key is still an id
            ids = [find(response, place) for place in step.captures.values()]
            secrets += [one for one in credentials_in(response, LOGIN_CREDENTIAL) if one not in ids]
        self.hide(secrets)
        return {"values": capture(step, response), "secrets": secrets}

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
            sent = request.names.union(*(one.names for one in self.wire.headers.values()))
            ids = {name: index for index, step in enumerate(self.setup)
                   if step.declared.get("each") == each for name in step.captures if name in sent}
            if ids and each not in sent and self.varying.isdisjoint(ids) and all(
                    self.is_constant(index, name) for name, index in ids.items()):
                raise Failed(f"setup: each {each} captured the same {', '.join(ids)}, so they "
                             "would share one object (check 'captures')", misread=True)
