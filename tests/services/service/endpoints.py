# SPDX-License-Identifier: Apache-2.0
"""The data and its operations. The method ENDPOINT_FUNCTION serves /ENDPOINT/FUNCTION."""
from __future__ import annotations

from outbox import Outbox
from switches import BUG, Handling, bug, oddity

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from storage import Json

POOL_SIZE = 24
SHORT_TTL_MS = 1200
STOCK = 3 if oddity("stock") else 1
BATCH = 5 if oddity("batches") else None
GONE, REFUSED, ABORTED = 410, 409, 423  # an abort is not stored under its idempotency key


class Refusal(Exception):
    """Ends a command without an effect. The argument is the HTTP status."""


class Endpoints(Outbox):
    def __init__(self) -> None:
        self.data: Json = {}  # values are replaced, never changed in place
        self.seen = self.data
        self.command: Json = {}

    def check(self, name: str, default: Any = None) -> Any:
        """Returns the value on which a command bases its decision."""
        if self.seen.get(name) != self.data.get(name) and bug(BUG):
            return self.seen.get(name, default)
        return self.data.get(name, default)

    def register_read(self, key: int) -> Any:
        return self.data.get(f"register/{key}")

    def register_write(self, key: int, value: int) -> None:
        self.data[f"register/{key}"] = value

    def register_cas(self, key: int, expected: int, value: int) -> None:
        if self.check(f"register/{key}") != expected and not bug("cas-unconditional"):
            raise Refusal(REFUSED)
        self.register_write(key, value)

    def register_delete(self, key: int) -> None:
        self.data.pop(f"register/{key}", None)

    def set_read(self, key: int) -> Any:
        return self.data.get(f"set/{key}", [])

    def set_add(self, key: int, value: int) -> None:
        self.data[f"set/{key}"] = list({value, *self.set_read(key)})

    def counter_read(self, key: int) -> Any:
        return self.data.get(f"counter/{key}", 0)

    def counter_add(self, key: int, value: int) -> None:
        self.data[f"counter/{key}"] = self.counter_read(key) + value

    def append_txn(self, value: list[Any]) -> list[Any]:
        written: Json = {}
        steps = []
        for action, key, element in value:
            name = f"list/{key}"
            if BUG == "abort-keeps-writes" and self.seen.get(name) != self.data.get(name):
                if written and bug(BUG):
                    self.data.update(written)
                raise Refusal(ABORTED)
            before = self.check(name, [])
            if action == "append":
                if BUG == "write-skew" and before != self.data.get(name, []):
                    raise Refusal(ABORTED)
                written[name] = [*written.get(name, before), element]
            elif name in written and not bug("own-writes-unseen"):
                element = written[name]
            else:
                element = before
            steps.append([action, key, element])
        self.data.update(written)
        return steps

    def bank_read(self) -> list[list[int]]:
        return sorted([int(name[8:]), balance] for name, balance in self.data.items()
                      if name.startswith("account/"))

    def bank_transfer(self, source: int | None, to: int | None, amount: int) -> None:
        if source is not None:
            balance = self.check(f"account/{source}", 0)
            if balance < amount:
                raise Refusal(REFUSED)
            self.data[f"account/{source}"] = balance - amount
        if to is not None:
            self.data[f"account/{to}"] = self.check(f"account/{to}", 0) + amount

    def unique_ids_generate(self, clock: int = 0) -> Any:
        step = 2**40 + 1 if oddity("large-ids") else 1
        self.data["id"] = self.data.get("id", 0) + step
        if clock > self.data["id"] or (0 < clock < self.data["id"] - 100 and bug("ids-from-clock")):
            self.data["id"] = clock
        return self.data["id"]

    def claim_ids(self, last: int) -> None:
        self.data["id"] = last

    def slots_allocate(self) -> int | None:
        free = set(range(POOL_SIZE)) - set(self.check("slots", []))
        if not free:
            return POOL_SIZE - 1 if bug("full-pool-grants") else None
        self.data["slots"] = [*self.data.get("slots", []), min(free)]
        return min(free)

    def slots_free(self, value: int) -> None:
        self.data["slots"] = [one for one in self.data.get("slots", []) if one != value]

    def reservations_read(self, resource: int) -> Any:
        return self.data.get(f"seat/{resource}", {}).get("holder")

    def seat_of(self, resource: int, holder: int | None) -> str | None:
        """Returns the name of a unit of the resource that has this holder."""
        names = [f"seat/{resource}" + "+" * unit for unit in range(STOCK)]
        return next((one for one in names if self.check(one, {}).get("holder") == holder), None)

    def reservations_reserve(self, resource: int, holder: int, ttl_ms: int = SHORT_TTL_MS) -> Any:
        if not (seat := self.seat_of(resource, None)):
            raise Refusal(REFUSED)
        self.grant(seat, holder, ttl_ms)
        return self.unique_ids_generate()

    def reservations_confirm(self, resource: int, holder: int) -> None:
        if not (seat := self.seat_of(resource, holder)) and not bug("confirm-unchecked"):
            raise Refusal(REFUSED)
        self.grant(seat or f"seat/{resource}", holder, 0)

    def reservations_release(self, resource: int, holder: int) -> None:
        if not (seat := self.seat_of(resource, holder)) and not (
                f"seat/{resource}" in self.data and bug("release-unchecked")):
            raise Refusal(REFUSED)
        del self.data[seat or f"seat/{resource}"]

    def grant(self, name: str, holder: int, ttl_ms: int) -> None:
        """A delayed renewal must not shorten a lease."""
        ttl_ms = min(ttl_ms, SHORT_TTL_MS) if oddity("short-ttl") else ttl_ms
        since = max(self.command["at"], self.data.get(name, {}).get("since", 0))
        self.data[name] = {"holder": holder, "ttl_ms": ttl_ms, "since": since}

    def unconfirmed(self) -> dict[tuple[str, float], int]:
        """Returns the TTL of each reservation or lock that can expire, by its name and start."""
        return {(name, seat["since"]): seat["ttl_ms"] for name, seat in self.data.items()
                if name.startswith("seat/") and seat["ttl_ms"]}

    def expire(self, name: str, since: float) -> None:
        if (name, since) in self.unconfirmed():
            del self.data[name]

    def lock_name(self, lock: int) -> str:
        return f"seat/{self.command['endpoint']}/{lock}"

    def lock_acquire(self, lock: int, ttl_ms: int) -> Any:
        if self.lock_name(lock) in self.data and not bug("held-lock-granted"):
            raise Refusal(REFUSED if oddity("stored-refusals") else ABORTED)
        token = self.unique_ids_generate()
        if oddity("handles"):
            token = token * 618033 % 1000003
        self.grant(self.lock_name(lock), token, ttl_ms)
        return token

    def holds(self, lock: int, token: Any) -> bool:
        return bool(self.data.get(self.lock_name(lock), {}).get("holder") == int(token))

    def lock_release(self, lock: int, token: Any) -> None:
        if not self.holds(lock, token):
            raise Refusal(GONE)
        del self.data[self.lock_name(lock)]

    def lease_renew(self, lock: int, token: Any) -> Any:
        name = self.lock_name(lock)
        if not self.holds(lock, token) and not (name in self.data and bug("lost-lease-renewed")):
            raise Refusal(GONE)
        self.grant(name, self.data[name]["holder"], self.data[name]["ttl_ms"])
        return self.data[name]["ttl_ms"]

    def locked_register_read(self, key: int) -> Any:
        return self.data.get(f"guarded/{key}")

    def locked_register_cas(self, key: int, value: int, lock: int, token: Any) -> None:
        if not self.holds(lock, token):
            raise Refusal(GONE)
        self.data[f"guarded/{key}"] = value

    lease_acquire = locked_register_acquire = lock_acquire
    lease_release = locked_register_release = lock_release

    def kv_get(self, key: int) -> Any:
        return self.data.get(f"kv/{key}", "")

    def kv_put(self, key: int, value: str) -> None:
        self.data[f"kv/{key}"] = value

    def kv_append(self, key: int, value: str) -> None:
        self.kv_put(key, self.kv_get(key) + value)

    def push(self, name: str, item: Any) -> int:
        """Appends to a list, and returns the item's index."""
        self.data[name] = [*self.data.get(name, []), item]
        return len(self.data[name]) - 1

    def queue_enqueue(self, key: int, value: int) -> None:
        self.push(f"queue/{key}", value)

    def queue_dequeue(self, key: int) -> Any:
        return next(iter(self.queue_drain(key, 1)), None)

    def queue_drain(self, key: int, count: int | None = BATCH) -> Any:
        messages = self.data.get(f"queue/{key}", [])
        self.data[f"queue/{key}"] = messages[count:] if count else []
        return messages[:count]

    def log_send(self, key: int, value: int) -> int:
        return self.push(f"log/{key}", value)

    def log_poll(self, key: int, offset: int) -> Any:
        return list(enumerate(self.data.get(f"log/{key}", [])))[offset:]

    def rw_txn(self, value: list[Any]) -> list[Any]:
        steps = []
        for action, key, element in value:
            name = f"{self.command['endpoint']}/{key}"
            if action == "w":
                self.data[name] = element
            steps.append([action, key, self.data.get(name)])
        return steps

    long_fork_txn = rw_txn

    def watch_write(self, value: list[Any]) -> None:
        for _, key, element in value:
            self.push(f"watch/{key}", element)

    def watch_watch(self, value: list[Any]) -> list[Any]:
        return [["r", key, self.data.get(f"watch/{key}", [])] for _, key, _ in value]

    def monotonic_inc(self, counter: int) -> list[Any]:
        self.data[f"monotonic/{counter}"] = self.data.get(f"monotonic/{counter}", 0) + 1
        return [[counter, self.data[f"monotonic/{counter}"]]]

    def monotonic_read(self) -> list[Any]:
        return sorted([int(name[10:]), value] for name, value in self.data.items()
                      if name.startswith("monotonic/"))

    credits_add, credits_read = counter_add, counter_read

    def orders_place(self, item: int) -> Any:
        return self.unique_ids_generate()

    def later_add(self, function: str, **args: int) -> None:
        number = self.data["jobs"] = self.data.get("jobs", 0) + 1
        self.data[f"job/{number}"] = self.command | {"f": function, "args": args}

    def later_read(self) -> list[int]:
        return [int(name[4:]) for name in self.data if name.startswith("job/")]

    def later_finish(self, run: list[int], remove: list[int]) -> None:
        for name in (f"job/{number}" for number in run if f"job/{number}" in self.data):
            job = self.data[name]
            with Handling(job):
                if "ran" not in job or bug("job-removed-late"):
                    getattr(self, job["f"])(**job["args"])
            self.data[name] = job | {"ran": True}
        for number in remove:
            self.data.pop(f"job/{number}", None)
