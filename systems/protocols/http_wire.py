# SPDX-License-Identifier: Apache-2.0
"""Sends the requests of one attempt to the system's own nodes, and records them with their
responses. Ordeal masks secrets in that record, and then shortens it (systems/program/client.c)."""

import re
import zlib
from urllib.parse import quote, urljoin, urlsplit

from attempt import Message, Misread
from http_request import Request, parse_headers
from http_values import one_line
from templates import Template
from web import WebClient
from web_messages import Headers, Response, encode

BODY_BYTES_MAX = 64 << 20  # after decompression
RECORDED_BYTES_MAX = 300
RECORDED_MAX = 5  # requests of an attempt: the first two, and the last ones
GZIP, GZIP_OR_ZLIB = 31, 47  # zlib's wbits
SAME_HOST = ("localhost", "127.0.0.1", "0.0.0.0", "::1")
CREDENTIAL_HEADER = re.compile("(?i)auth|cookie|api-?key")
CREDENTIAL_WORDS = ("token", "api", "jwt", "password", "secret")  # faster to find than the field
CREDENTIAL_FIELD = re.compile(
    r'(?i)("(?:(?:access|refresh|id|auth|session)_?token|api_?key|jwt|password|(?:client_?)?secret'
    r'|token(?=" ?: ?"[^"]{16}))" ?: ?")[^"]+')


def decompress(response: Response) -> Response:
    encoding = response.headers.get("Content-Encoding", "").lower()
    if encoding not in ("gzip", "x-gzip", "deflate") or not response.body:
        return response
    stream = zlib.decompressobj(GZIP_OR_ZLIB)
    try:
        body = stream.decompress(response.body, BODY_BYTES_MAX)
    except zlib.error:
        body = b""
    if not stream.eof or stream.unused_data:
        raise Misread(f"malformed_reply: damaged {encoding}, or over {BODY_BYTES_MAX >> 20} MiB")
    return response._replace(body=body)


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
        self.captured: set[str] = set()  # the names that 'login' and 'setup' capture
        self.basic = encode(f"{options['user']}:{options['password']}") if options["user"] else ""
        self.url = ""  # of the last request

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

    def header_templates(self, request: Request, values: Message) -> list[tuple[str, Template]]:
        """A read gets no idempotency key, and a login no token. Braces around anything but an
        argument are text."""
        found = {}
        for name, one in self.headers.items():
            if one.names <= values.keys():
                found[name.lower()] = name, one
            elif not (one.names - values.keys()) & {"operation", *self.captured}:
                found[name.lower()] = name, Template([str(self.options["headers"][name])])
        if self.basic and not ("authorization" in found
                               and found["authorization"][1].names & self.captured):
            found["authorization"] = "Authorization", Template([f"Basic {self.basic}"])
        for name, one in request.headers.items():
            found[name.lower()] = name, one
        return list(found.values())

    def transmit(self, request: Request, values: Message, cookies: Headers, url: str = "",
                 private: bool = False) -> Response:
        """'url' replaces the request's path. A private request is recorded without its body, and
        its response too unless that is an error."""
        templates = self.header_templates(request, values)
        mutation, values = "operation" in values, {"operation": "", **values}
        node, path = self.locate(url) if url else (self.request, request.path.fill(values))
        headers = {name: one.fill(values) for name, one in templates}
        if cookies:
            headers["Cookie"] = "; ".join(
                filter(None, [headers.get("Cookie"), *map("=".join, cookies.items())]))
        text = request.body.fill(values) if request.body else None
        body = None if text is None else text.encode()
        if body is not None and request.compressed:
            stream = zlib.compressobj(wbits=GZIP)
            body = stream.compress(body) + stream.flush()
        shown = [] if private else [
            *(f"[{name}: {headers[name]}]" for name, one in templates
              if one.names and not one.names & self.captured
              and not CREDENTIAL_HEADER.search(name)), text or ""]
        record = [" ".join([request.method, path, *shown]).rstrip().replace("\0", " ")]
        records = self.facts.setdefault("exchange", [])
        if len(records) == RECORDED_MAX:
            records[2:4] = [["..."]]
        records.append(record)
        self.facts.pop("http_status", None)
        asked, hang_up_s = self.request, self.hang_up_s
        self.request, self.url = node, url or path
        if request.preparatory or not mutation:
            self.hang_up_s = None
        try:
            response = decompress(self.send(request.method, path, body, headers))
        finally:
            self.request, self.hang_up_s = asked, hang_up_s
        self.facts["http_status"] = response.status
        record.append(str(response.status) if private and response.status < 400 else
                      describe_response(request, response))
        return response
