# SPDX-License-Identifier: Apache-2.0
"""The cookies of one session. http.cookiejar parses them, and applies Path, Max-Age and Expires."""

from collections.abc import Iterable
from http.cookiejar import Cookie, CookieJar, DefaultCookiePolicy
from types import SimpleNamespace
from typing import Any
from urllib.request import Request

ORIGIN = "http://node.invalid"  # the jar needs a URL, which nothing dials


class Policy(DefaultCookiePolicy):
    """Ignores Domain and Secure: they describe the proxy that a system has in production."""

    def set_ok(self, cookie: Cookie, request: Request) -> bool:
        return True

    def domain_return_ok(self, domain: str, request: Request) -> bool:
        return True

    def return_ok(self, cookie: Cookie, request: Request) -> bool:
        return not cookie.is_expired()


class Cookies:
    def __init__(self, lines: Iterable[str] = ()) -> None:
        self.jar = CookieJar(Policy())
        for line in lines:
            self.add(line)

    def add(self, line: str) -> None:
        """Applies one Set-Cookie header. A cookie without a Path goes to all paths."""
        headers = SimpleNamespace(get_all=lambda name, _: [line] * (name == "Set-Cookie"))
        response: Any = SimpleNamespace(info=lambda: headers)
        self.jar.extract_cookies(response, Request(f"{ORIGIN}/"))

    def header(self, path: str) -> str:
        request = Request(ORIGIN + path)
        self.jar.add_cookie_header(request)
        return request.get_header("Cookie", "")

    def values(self) -> dict[str, str]:
        return {one.name: one.value or "" for one in self.jar}
