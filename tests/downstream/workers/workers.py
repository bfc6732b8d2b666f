# SPDX-License-Identifier: Apache-2.0
"""workers.py NAME: runs one of these workers for each PUT /jobs/N, until it returns true."""
import itertools
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlencode

serial = itertools.count(1)
tried: set[int] = set()


def call(path: str, body: object = None, key: str = "", form: bool = False) -> tuple[int, bytes]:
    link = HTTPConnection(os.environ["PROVIDER"].removeprefix("http://"), timeout=30)
    text = urlencode(body) if form and isinstance(body, dict) else json.dumps(body)
    kind = "application/x-www-form-urlencoded" if form else "application/json"
    link.request("GET" if body is None else "POST", path, None if body is None else text,
                 {"Content-Type": kind, "Idempotency-Key": key})
    response = link.getresponse()
    return response.status, response.read()


def changed_body(job: int) -> bool:
    return call("/charges", {"job": job, "amount": next(serial)}, f"order-{job}")[0] == 200


def changed_card(job: int) -> bool:
    body = {"job": job, "cardToken": f"tok_{next(serial)}"}
    return call("/charges", body, f"order-{job}")[0] == 200


def respelled_body(job: int) -> bool:
    """A retry has another encoding, another order of keys, and the number of its attempt."""
    again = job in tried
    tried.add(job)
    body = {"amount": 5, "job": job, "attempt": 2} if again else {"attempt": 1, "job": job,
                                                                  "amount": 5.0}
    return call("/charges", body, f"order-{job}", form=again)[0] == 200


def one_key_two_paths(job: int) -> bool:
    return all(call(path, {"job": job}, f"order-{job}")[0] == 200
               for path in ("/invoices", "/payments"))


def look_first(job: int) -> bool:
    """It suits a provider without idempotency keys."""
    if job in tried and call(f"/payouts/{job}")[0] == 200:
        return True
    tried.add(job)
    return call("/payouts", {"job": job})[0] == 200


def look_in_vain(job: int) -> bool:
    call(f"/payouts/{job}")
    return call("/payouts", {"job": job})[0] == 200


def mail(job: int, size: int) -> bool:
    status = call("/mail", {"job": job, "pdf": "A" * size}, f"mail-{job}")[0]
    return status < 500 and status not in (409, 429)


def attachment(job: int) -> bool:
    return mail(job, 1_500_000 if job % 7 == 0 else 9)


def huge_attachment(job: int) -> bool:
    return mail(job, 33 << 20 if next(serial) == 5 else 9)


def prefixed(job: int) -> bool:
    return call("/charges", {"job": f"order-{job}"}, f"order-{job}")[0] == 200


def checks_response(job: int) -> bool:
    """The client of SQS verifies a checksum in the response."""
    return b"MD5OfMessageBody" in call("/", {"job": job})[1]


def run(work: Callable[[int], bool], job: int) -> None:
    for _ in range(20):
        try:
            if work(job):
                return
        except OSError:
            pass
        time.sleep(0.3)


class Api(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        threading.Thread(target=run, args=[globals()[sys.argv[1]], int(self.path[6:])]).start()
        self.send_response(202)
        self.end_headers()


ThreadingHTTPServer(("", 8080), Api).serve_forever()
