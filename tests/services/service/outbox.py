# SPDX-License-Identifier: Apache-2.0
"""A job queue with leases, and a worker that calls Ordeal's downstream service for each job."""
from __future__ import annotations

import json
import os
import socket
from time import monotonic

import network
from switches import FirstStart, bug, log_truth, oddity

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from raft import Reply
    from storage import Json

LEASE_S = 2
DELAY_S = 1.5 * oddity("delayed-jobs")
POLL_S = 0.1
STALL_AFTER_S = 1
BATCH = 4 if oddity("job-batches") else 1  # a batch fails as a whole
LARGE_BYTES, TOO_LARGE = 33 << 20, 413
STEPS = ("charge", "receipt")[:1 + oddity("two-steps")]


class Outbox:
    """The endpoints of the store."""
    data: Json
    command: Json

    def jobs_submit(self, job: int, lane: int) -> None:
        if f"state/{job}" in self.data:
            return
        if job % 10 == 0 and bug("job-dropped"):
            self.data[f"state/{job}"] = "failed"
            return
        self.data[f"state/{job}"] = "pending"
        self.data[f"outbox/{job}"] = {"job": job, "lane": lane, "until": 0, "attempt": 0,
                                      "due": self.command["at"] + DELAY_S}

    def jobs_state(self, job: int) -> Any:
        return self.data.get(f"state/{job}")

    def jobs_due_read(self) -> list[Json]:
        jobs = [one for name, one in self.data.items() if name.startswith("outbox/")]
        busy = {one["lane"] for one in jobs if one["until"] > self.command["at"]}
        return [one for one in jobs if max(one["until"], one["due"]) <= self.command["at"] and (
            not oddity("serial-lanes") or one["lane"] not in busy or bug("lanes-ignored"))][:BATCH]

    def jobs_claim(self) -> list[Json]:
        batch = [one | {"until": self.command["at"] + LEASE_S, "attempt": one["attempt"] + 1}
                 for one in self.jobs_due_read()]
        for one in batch:
            if one["attempt"] == 1 and one["job"] % 2 == 0 and bug("lease-not-stored"):
                one["until"] = 0
            self.data[f"outbox/{one['job']}"] = one
        if oddity("at-most-once"):
            self.jobs_acknowledge(batch)
        return batch

    def jobs_acknowledge(self, batch: list[Json], state: str = "done") -> None:
        """A worker that has lost its lease must not free the lane of its successor."""
        for one in batch:
            if self.data.get(f"outbox/{one['job']}") == one and not (
                    one["attempt"] == 1 and one["job"] % 5 == 0 and bug("ack-ignored")):
                del self.data[f"outbox/{one['job']}"]
                self.data[f"state/{one['job']}"] = state


def provider() -> tuple[str, int]:
    address, port = os.environ["DOWNSTREAM"].split()
    return address, int(port)


def upload(request: str, then: Callable[[int], None]) -> None:
    """As send(), with a thread for a body that a connection cannot buffer."""
    from concurrent.futures import ThreadPoolExecutor  # too slow for each start

    def transfer() -> int:
        with socket.create_connection(provider()) as link:
            link.sendall(request.encode())
            return int(link.recv(12)[9:] or 0)

    def wait() -> None:
        if not status.done():
            return network.later(POLL_S, wait)
        then(0 if status.exception() else status.result())

    status = ThreadPoolExecutor(1).submit(transfer)
    wait()


def send(request: str, then: Callable[[int], None]) -> None:
    """Passes on the status of the response, or 0."""
    link = network.connect(*provider(),
                           lambda one: one.close() if b"\r\n\r\n" in one.input else None)
    link.on_close = lambda: then(int(link.input[9:12] or 0))
    link.write(request.encode())


def post(step: str, job: Json, then: Callable[[int], None]) -> None:
    def check(status: int) -> None:
        if status == 200 and oddity("strict-sdk"):  # it wants a checksum that no response has
            log_truth("obstructed")
            return network.later(POLL_S, lambda: post(step, job, then))
        if status == TOO_LARGE:  # no retry can succeed
            log_truth("obstructed")
            log_truth("abandoned")
            status = 200
        then(status)

    key = f"Idempotency-Key: {job['job']}" if oddity("exactly-once") else "Accept: */*"
    if job["attempt"] > 1 and bug("key-per-attempt"):
        key += f"-{job['attempt']}"
    body = json.dumps({"job": job["job"], "lane": job["lane"]})
    if is_large := oddity("large-calls") and job["job"] % 4000 == 0:
        body = body.ljust(LARGE_BYTES)
    request = (f"POST /{step} HTTP/1.1\r\nHost: payments\r\n{key}\r\nContent-Length: {len(body)}"
               f"\r\nContent-Type: application/json\r\n\r\n{body}")
    (upload if is_large else send)(request, check)


def perform(step: str, job: Json, then: Callable[[int], None]) -> None:
    """With lookups, a redelivered job skips the steps that have taken effect."""
    def decide(status: int) -> None:
        if status == 404:
            return post(step, job, then)
        if oddity("undeclared-lookups"):
            log_truth("obstructed")
        then(status)

    if job["attempt"] > 1 and (oddity("lookups") or oddity("undeclared-lookups")):
        send(f"GET /{step}/{job['job']} HTTP/1.1\r\nHost: payments\r\n\r\n", decide)
    else:
        post(step, job, then)


class Caller:
    """One slot of a worker."""

    def __init__(self, store: Callable[[Json, Reply], None], first_start: FirstStart) -> None:
        self.store, self.first_start = store, first_start
        self.poll()

    def ask(self, function: str, reply: Reply, **args: Any) -> None:
        self.store({"f": function, "args": args, "at": monotonic()}, reply)

    def poll(self, *_: Any) -> None:
        self.ask("jobs_due_read", self.claim)

    def claim(self, status: int, due: Any) -> None:
        if status != 200 or not due:
            return network.later(POLL_S, self.poll)
        if self.first_start.has_worked(STALL_AFTER_S) and bug("workers-stall-until-restart"):
            return
        self.ask("jobs_claim", self.begin)

    def begin(self, status: int, batch: Any) -> None:
        if status != 200 or not batch:
            return self.poll()
        self.work(batch, [(step, job) for job in batch for step in STEPS], 200)

    def work(self, batch: list[Json], calls: list[tuple[str, Json]], status: int) -> None:
        if status in (429, 503) and (oddity("dead-letters") or bug("gives-up-at-once")):
            self.ask("jobs_acknowledge", self.poll, batch=batch, state="failed")
        elif status != 200 and not (status in (429, 503) and bug("error-acknowledged")):
            self.poll()
        elif calls:
            perform(*calls[0], lambda answer: self.work(batch, calls[1:], answer))
        else:
            self.ask("jobs_acknowledge", self.poll, batch=batch)
