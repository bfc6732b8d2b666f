# SPDX-License-Identifier: Apache-2.0
"""Sends the requests of one attempt to the system's own nodes, and records them with their
responses. Ordeal masks secrets in that record, and then shortens it (systems/program/client.c)."""

import gzip
import io
import os
import re
import time
import zlib
from collections.abc import Iterable
from contextlib import suppress
from email.utils import parsedate_to_datetime
from typing import NamedTuple
from urllib.parse import quote, urljoin, urlsplit

from attempt import Failed, Message, Misread, OverLimit
from http_cookies import Cookies
from http_request import Request, parse_headers
from http_values import one_line
from templates import Template
from web import WebClient
from web_connection import BODY_BYTES_MAX, TOO_LARGE
from web_messages import Response, encode

RECORDED_BYTES_MAX = 300
RECORDED_MAX = 5  # requests of an attempt: the first two, and the last ones
GZIP_MAGIC = b"\x1f\x8b"  # servers confuse the names gzip and deflate
TOO_MANY, UNAVAILABLE = 429, 503
# Many servers send a fixed Retry-After that is far longer than their outage, and a client that
# slept so long would report no progress. Each 429 in a row doubles this limit.
PAUSE_FIRST_MAX_S = 5.0
SAME_HOST = ("localhost", "127.0.0.1", "0.0.0.0", "::1")
CREDENTIAL_HEADER = re.compile("(?i)auth|cookie|api-?key")
CREDENTIAL_WORDS = ("token", "api", "jwt", "password", "secret")  # faster to find than the field
CREDENTIAL_FIELD = re.compile(
    r'(?i)("(?:(?:access|refresh|id|auth|session)_?token|api_?key|jwt|password|(?:client_?)?secret'
    r'|token(?=" ?: ?"[^"]{16}))" ?: ?")[^"]+')


class Pause(NamedTuple):
    until: float
    longest_s: float
    status: int


def inflate(body: bytes) -> bytes:
    """Returns at most one byte more than the limit."""
    if body.startswith(GZIP_MAGIC):
        return gzip.GzipFile(fileobj=io.BytesIO(body)).read(BODY_BYTES_MAX + 1)
    stream = zlib.decompressobj()
    body = stream.decompress(body, BODY_BYTES_MAX + 1)
    if len(body) <= BODY_BYTES_MAX and (not stream.eof or stream.unused_data):
        raise EOFError
    return body


def decompress(response: Response) -> Response:
    if (codings := response.headers.get("Content-Encoding")) is None:
        return response
    for coding in reversed(codings.lower().split(",")):
        if coding.strip() in ("gzip", "x-gzip", "deflate") and response.body:
            try:
                response = response._replace(body=inflate(response.body))
            except (OSError, EOFError, zlib.error) as error:
                raise Misread(f"malformed_reply: damaged {coding.strip()}") from error
            if len(response.body) > BODY_BYTES_MAX:
                raise OverLimit(TOO_LARGE)
    return response


def retry_after_s(response: Response) -> float:
    """Returns 0 without a valid Retry-After. A date counts from the server's own clock."""
    asked, now = (response.headers.get(name, "") for name in ("Retry-After", "Date"))
    with suppress(ValueError):
        return max(0.0, float(asked))
    with suppress(ValueError, OverflowError):
        return float(parsedate_to_datetime(asked).timestamp() - (
            parsedate_to_datetime(now).timestamp() if now else time.time()))
    return 0


def describe_response(request: Request, response: Response) -> str:
    words = [str(response.status)]
    for name in request.read_headers:
        if value := response.headers.get(name):
            words.append(f"[{name}: {value}]")
    if response.body:
        text = response.body[:RECORDED_BYTES_MAX].decode(errors="replace").rstrip()
        if any(map(text.lower().__contains__, CREDENTIAL_WORDS)):
            text = CREDENTIAL_FIELD.sub(lambda found: found[1].ljust(len(found[0]), "*"), text)
        words.append(text)
    return " ".join(words).replace("\0", " ")


class Wire(WebClient):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.hosts = [line.split() for line in greeting.get("hosts", "").splitlines()]
        self.headers = parse_headers(options["headers"])
        self.captured: set[str] = set()  # the names of all captures
        self.basic = encode(f"{options['user']}:{options['password']}") if options["user"] else ""
        self.url = ""  # of the last request
        self.pauses: dict[str, Pause] = {}  # by node

    def locate(self, url: str) -> tuple[Message, str]:
        """Returns the node and the path of an absolute URL. Only a node's own address and ports
        are ever dialled, whatever the URL says."""
        parts, asked = urlsplit(url), self.request
        path = quote(parts._replace(scheme="", netloc="", fragment="").geturl() or "/",
                     safe="%/:=&?~+!$,;'@()*[]")
        names = {parts.hostname, *(line[0] for line in self.hosts if parts.hostname in line)}
        nodes = [node for node in (asked, *self.nodes)
                 if names & {node["host"], node["node"], node.get("role", "")}]
        for node in nodes:
            if parts.port in (node["port"], *node.get("ports", [])):
                return {**node, "port": parts.port}, path
        if nodes:
            return nodes[0], path
        if parts.hostname in SAME_HOST or parts.netloc in (
                self.authority(), self.options["headers"].get("Host")):
            return asked, path
        raise Misread(f"not followed, because it is not a node's address: {one_line(parts.netloc)}")

    def resolve(self, link: str) -> str:
        return urljoin(urljoin(f"http://{self.authority()}", self.url), link)

    def resolve_captured(self, link: str) -> str:
        """A link to the node that gave it becomes a path, which any node can then get."""
        node, path = self.locate(url := self.resolve(link))
        return path if all(node[key] == self.request[key] for key in ("node", "port")) else url

    def target(self, request: Request, values: Message, url: str) -> tuple[Message, str, str]:
        """Returns the node, the path, and the URL to which links in the response are relative."""
        if not url:
            url = request.path.fill(values)
            if not request.url_name:
                return self.request, url, url
            before, mark, query = url.partition("?")  # the link and the request may each have one
            url = urljoin(f"http://{self.authority()}/",
                          before + mark + query.replace("?", "&", "query" in request.declared))
        return *self.locate(url), url

    def await_pause(self, node: str) -> None:
        """Sends nothing unless half of the attempt's time is left after the pause."""
        pause, left_s = self.pauses[node], self.left()
        wait_s = max(pause.until - time.monotonic(), 0)
        time.sleep(min(wait_s, left_s))
        if wait_s > left_s / 2:
            self.facts["http_status"] = pause.status
            # The analyzer knows this prefix.
            raise Failed(f"http_{pause.status}_not_sent: the node gave a Retry-After")

    def note_pause(self, node: str, response: Response) -> None:
        last = self.pauses.pop(node, None)
        if response.status in (TOO_MANY, UNAVAILABLE) and self.capability:
            again = last and last.status == response.status == TOO_MANY
            longest_s = 2 * last.longest_s if last and again else PAUSE_FIRST_MAX_S
            if (wait_s := min(retry_after_s(response), longest_s)) > 0:
                self.pauses[node] = Pause(time.monotonic() + wait_s, longest_s, response.status)

    def header_templates(self, request: Request, values: Message) -> list[tuple[str, Template]]:
        """A read gets no idempotency key, and a login no token. Braces around anything but an
        argument are text. The other requests of a list get keys of their own."""
        found = {}
        for name, one in self.headers.items():
            if request.is_side_step and "operation" in one.names & values.keys():
                if request.method != "GET" and one.names <= values.keys():
                    key = one.fill(values | {"operation": os.urandom(16).hex()})
                    found[name.lower()] = name, Template([key])
            elif one.names <= values.keys():
                found[name.lower()] = name, one
            elif not (one.names - values.keys()) & {"operation", *self.captured}:
                found[name.lower()] = name, Template([str(self.options["headers"][name])])
        if self.basic and not ("authorization" in found
                               and found["authorization"][1].names & self.captured):
            found["authorization"] = "Authorization", Template([f"Basic {self.basic}"])
        for name, one in request.headers.items():
            found[name.lower()] = name, one
        return list(found.values())

    def transmit(self, request: Request, values: Message, jars: Iterable[Cookies], url: str = "",
                 private: bool = False) -> Response:
        """'url' replaces the request's path. A private request is recorded without its body, and
        its response too unless that is an error."""
        templates = self.header_templates(request, values)
        mutation, values = "operation" in values, {"operation": "", **values}
        node, path, url = self.target(request, values, url)
        if node["node"] in self.pauses:
            self.await_pause(node["node"])
        headers, shown = {}, [request.method, path]
        for name, one in templates:
            headers[name] = one.fill(values)
            if one.names and not (private or one.names & self.captured
                                  or CREDENTIAL_HEADER.search(name)):
                shown.append(f"[{name}: {headers[name]}]")
        for jar in jars:
            if cookies := jar.header(path):
                headers["Cookie"] = "; ".join(filter(None, [headers.get("Cookie"), cookies]))
        text = request.body.fill(values) if request.body else None
        body = None if text is None else text.encode()
        if body is not None and request.compressed:
            body = gzip.compress(body, mtime=0)  # a retry has the same bytes
        if text and not private:
            shown.append(text)
        record = [" ".join(shown).rstrip().replace("\0", " ")]
        records = self.facts.setdefault("exchange", [])
        if len(records) == RECORDED_MAX:
            records[2:4] = [["..."]]
        records.append(record)
        self.facts.pop("http_status", None)
        asked, hang_up_s = self.request, self.hang_up_s
        self.request, self.url = node, url
        if request.preparatory or not mutation:
            self.hang_up_s = None
        try:
            response = decompress(self.send(request.method, path, body, headers))
        finally:
            self.request, self.hang_up_s = asked, hang_up_s
        self.facts["http_status"] = response.status
        self.note_pause(node["node"], response)
        record.append(str(response.status) if private and response.status < 400 else
                      describe_response(request, response))
        return response
