# SPDX-License-Identifier: Apache-2.0
"""The styles of HTTP APIs (../features.yaml): sessions, pages, polling, and the forms of ids."""
from __future__ import annotations

import json
import os
from time import monotonic

from switches import oddity

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from raft import Reply
    from storage import Json

SESSION_S = 5
PAGE_SIZES = {"set_read": 40, "bank_read": 5}
POLLED = ("register_write", "set_add", "counter_add", "kv_append", "queue_enqueue")
DECLINING = ("bank", "reservations")
JOB_STATES = {202: "running", 200: "done", 503: "failed"}
FIRST_WALLET, FIRST_RESERVATION = 5000, 10**12
IN_XML = ("counter_read", "unique_ids_generate", "orders_place")


def parse_form(form: str) -> Json:
    return {name: value if name == "request_id" else int(value) for name, _, value in
            (pair.partition("=") for pair in form.split("&") if pair)}


class Request:
    def __init__(self, target: str, headers: dict[str, str], body: str) -> None:
        self.path, _, query = target.partition("?")
        self.endpoint, self.action, self.rest = [*self.path[1:].split("/", 2), "", ""][:3]
        self.args = parse_form(query) | (
            json.loads(body) if body.startswith("{") else parse_form(body))
        self.key = self.args.pop("request_id", None) or headers.get("idempotency-key")
        if self.endpoint == "graphql":
            self.endpoint, self.action = self.args["query"].split()[2].split("_")
            self.args = self.args["variables"]
        if self.action == "write" and "expected" in self.args:
            self.action = "cas"
        self.function, self.headers = f"{self.endpoint}_{self.action}", headers
        self.extra_headers: list[str] = []  # of the response
        self.extra_fields: Json = {}

    def render(self, status: int, value: Any) -> tuple[int, str]:
        """Returns the status and the body of the response."""
        if oddity("refusals-in-200") and status == 409 and self.endpoint in DECLINING:
            return 200, '{"result": "declined"}'
        if oddity("xml") and self.function in IN_XML:
            return status, f'<?xml version="1.0"?>\n<response><value>{value}</value></response>'
        document = {"value": value, **self.extra_fields}
        is_query = self.path == "/graphql" and self.action == "read"
        return status, json.dumps({"data": document} if is_query else document)

    def command(self) -> Json:
        return {"f": self.function, "args": self.args, "key": self.key, "at": monotonic(),
                "endpoint": self.endpoint, "operation": self.headers.get("x-request-id", self.key)}


class Styles:
    """Stands between requests and a backend. A restart ends all sessions and forgets all jobs."""

    def __init__(self, serve: Callable[[Json, Reply], None]) -> None:
        self.backend = serve
        self.sessions: dict[str, float] = {}
        self.jobs: dict[str, int] = {}

    def serve(self, request: Request, reply: Reply) -> None:
        if request.endpoint == "login":
            self.log_in(request, reply)
        elif not self.is_authorized(request):
            reply(401, None)
        elif oddity("uuid-keys") and request.key and [
                len(part) for part in request.key[1:-1].split("-")] != [8, 4, 4, 4, 12]:
            reply(400, None)
        elif request.endpoint == "wallets":
            reply(201, FIRST_WALLET + request.args["key"])
        elif request.endpoint == "operations":
            state = JOB_STATES.get(self.jobs.get(request.action, 0))
            reply(200 if state else 500 if request.action in self.jobs else 404, state)
        elif oddity("polling") and request.function in POLLED:
            self.accept(request, reply)
        elif oddity("cursors") and request.function == "set_read":
            self.read_after(request, reply)
        elif oddity("pages") and request.function in PAGE_SIZES:
            self.read_page(request, reply)
        elif oddity("ids-with-slashes") and request.function == "reservations_reserve":
            self.backend(request.command(), lambda status, value: reply(status, f"holds/{value}"))
        elif oddity("seats-show-ids") and request.function in (
                "reservations_reserve", "reservations_read"):
            self.backend(request.command(), lambda status, value: reply(
                status, value and FIRST_RESERVATION + request.args.get("holder", value)))
        elif oddity("ids-in-cookies") and request.function == "unique_ids_generate":
            self.open_cart(request, reply)
        elif request.rest and not request.rest.startswith("holds/"):
            reply(404, None)
        else:
            self.backend(request.command(), reply)

    def log_in(self, request: Request, reply: Reply) -> None:
        token = os.urandom(12).hex()
        self.sessions[token] = monotonic() + SESSION_S
        if oddity("cookie-login"):
            request.extra_headers.append(f"Set-Cookie: session={token}; Path=/")
        reply(200, token if oddity("token-login") else None)

    def is_authorized(self, request: Request) -> bool:
        if oddity("api-key") and request.headers.get("x-api-key") != (
                "key " + os.environ["API_KEY"].lower()):
            return False
        token = request.headers.get("cookie" if oddity("cookie-login") else "authorization", "")
        return not (oddity("cookie-login") or oddity("token-login")) or (
            monotonic() < self.sessions.get(token[-24:], 0))

    def accept(self, request: Request, reply: Reply) -> None:
        job = os.urandom(8).hex()
        self.jobs[job] = 202
        self.backend(request.command(), lambda status, _: self.jobs.update({job: status}))
        request.extra_headers.append(f"Location: /operations/{job}")
        reply(202, None)

    def open_cart(self, request: Request, reply: Reply) -> None:
        """Ordeal masks such an id, since it is a credential too."""
        def name(status: int, number: Any) -> None:
            if status != 200:
                return reply(status, number)
            request.extra_headers.append(f"Set-Cookie: cart=cart-{number:020}; HttpOnly")
            reply(status, f"cart-{number:020}")

        self.backend(request.command(), name)

    def read_after(self, request: Request, reply: Reply) -> None:
        after, size = request.args.pop("after", -1), PAGE_SIZES[request.function]

        def cut(status: int, items: Any) -> None:
            rest = sorted(one for one in items or () if one > after)
            request.extra_fields["has_more"] = len(rest) > size
            reply(status, rest[:size])

        self.backend(request.command(), cut)

    def read_page(self, request: Request, reply: Reply) -> None:
        start = request.args.pop("offset", 0)
        end = start + PAGE_SIZES[request.function]

        def cut(status: int, items: Any) -> None:
            if items and items[end:]:
                query = "&".join(f"{name}={value}"
                                 for name, value in (request.args | {"offset": end}).items())
                request.extra_headers.append(f'Link: <{request.path}?{query}>; rel="next"')
            reply(status, items and sorted(items)[start:end])

        self.backend(request.command(), cut)
