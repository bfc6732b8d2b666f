#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""cases.py [PATTERN...]: correct and broken variants of depot.py get the right verdicts.

A case named ok_* is a correct service, and one named bad_* has a bug. ORDEAL_PROGRAM names another
build to run them with.
"""
import concurrent.futures
import dataclasses
import fnmatch
import json
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Callable
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import host  # noqa: E402

Json = dict[str, Any]
ORDEAL = os.environ.get("ORDEAL_PROGRAM") or os.environ["ORDEAL_BUILDDIR"] + "/ordeal"
START = "exec /usr/bin/python3 -SB /data/opt/depot.py {data} "
VALUE, REFUSED = {"value": "/value"}, {"refused": [404, 409]}
TOKEN = {"result": {"token": "/value"}}
KEYS = {"for": "24h"}
# By workload and function: the arguments, and the further keys of the request.
API: dict[str, dict[str, tuple[str, Json]]] = {
    "register": {"read": ("key", VALUE), "write": ("key value", {}),
                 "cas": ("key expected value", {"mismatch": [409]})},
    "set": {"read": ("key", VALUE), "add": ("key value", {})},
    "counter": {"read": ("key", VALUE), "add": ("key value", {})},
    "queue": {"enqueue": ("key value", {}), "dequeue": ("key", VALUE), "drain": ("key", VALUE)},
    "bank": {"read": ("", VALUE), "transfer": ("from to amount", {"refused": [409]})},
    "unique_ids": {"generate": ("", VALUE)},
    "slots": {"allocate": ("", VALUE), "free": ("value", {})},
    "reservations": {"read": ("resource", VALUE),
                     "reserve": ("resource holder ttl_ms", REFUSED | TOKEN),
                     "confirm": ("resource holder", REFUSED),
                     "release": ("resource holder", REFUSED)},
    "lock": {"acquire": ("lock owner ttl_ms", {"fail": [409]} | TOKEN),
             "release": ("lock owner", {"absent": [404]})},
}
API["lease"] = API["lock"] | {"renew": ("lock owner", {"fail": [404]})}


@dataclasses.dataclass
class Case:
    system: Json
    command: str | Json  # the arguments of ordeal, or the keys of a scenario
    finds: str = ""  # a signature; the exit status is then 1, and otherwise 0
    holds: Callable[[Json], bool] = lambda result: True  # of manifest.json or gate.json


def system(workloads: str, switches: str = "", fail: tuple[int, ...] = (),
           http: Json | None = None, **keys: Any) -> Json:
    def request(path: str, args: str, more: Json) -> Json:
        codes = [*more.get("fail", []), *fail]
        return ({"method": "POST", "path": path} | more | ({"fail": codes} if codes else {})
                | ({"json": {name: "{%s}" % name for name in args.split()}} if args else {}))

    protocol = {"name": "http", **(http or {}), "requests": {
        name: {f: request(f"/{name}/{f}", *one) for f, one in API[name].items()}
        for name in workloads.split()}}
    if "remembers" in keys:
        protocol["headers"] = {"Idempotency-Key": "{operation}"}
    return ({"name": "depot", "files": {"/data/opt/depot.py": "depot.py"}, "ports": [8200],
             "protocol": protocol}
            | ({} if "roles" in keys else {"nodes": 1, "start": START + switches}) | keys)


def scenario(workload: str, seconds: int, *faults: Json, **params: Any) -> Json:
    return ({"workload": {"name": workload, "clients": 3, "rate": 40, **params},
             "window": f"{seconds}s"} | ({"nemesis": {"faults": faults}} if faults else {}))


def fault(name: str, at: str = "2s", duration: str = "500ms", **params: Any) -> Json:
    return {"fault": name, "target": "n1", "at": at, "duration": duration, **params}


def blames(how: str, name: str) -> Callable[[Json], bool]:
    return lambda result: (result["diagnosis"].get("blame"),
                           result["diagnosis"]["fault"]["fault"]) == (how, name)


def tiers(db: str = "", api: str = "", **db_keys: Any) -> Json:
    return {"db": {"start": START + db, **db_keys},
            "api": {"after": ["db"], "clients": True, "start": f"{START} upstream=db:8200 {api}"}}


def triggers(name: str, *moments: str, **met: bool) -> Callable[[Json], bool]:
    """The property lists each moment for just these roles, or else functions."""
    return lambda result: all(
        met == {t.get("role", t.get("function")): t["count"] > 0
                for p in result["properties"] if p["property"] == name
                for t in p.get("triggers", []) if t["moment"] == moment} for moment in moments)


GATE = "gate ./s ci --lanes 1 --nemesis "
TWICE = "duplicate_execution: effect applied twice"
WORKER = {"worker": {"start": "exec sleep 1000", "ports": []}}
EACH_ROLE = triggers("lost_write", "crash", "pause", "partition", db=True, api=True, worker=True)
KILLS = [fault("kill", f"{2 + 4 * i}s", "1500ms") for i in range(3)]
PAUSES = [fault("pause", f"{2 + 5 * i}s", "2500ms") for i in range(4)]
SHORT_LOCKS = {"clients": 5, "ttl_ms": 1200, "work_ms": 200}
LATE_LEASES = {"clients": 8, "ttl_ms": 600, "work_ms": 50, "renew_ms": 50}
EVENTUAL = {"promises": ["eventual"], "recovery_s": 4}
CLAIMS = {"http": {"in_progress": [425]}, "remembers": KEYS}
NEVER_FREED = system("slots", "slots=70", (409,), recovery_s=4)
del NEVER_FREED["protocol"]["requests"]["slots"]["free"]
TWO_HOLDERS = "linearizable: %s, mutual exclusion violation"

CASES = {
    # Readiness
    "ok_warm_up": Case(system("register", "warm=5"), scenario("register", 3)),
    "ok_warm_up_bank": Case(system("bank", "warm=5"), scenario("bank", 3)),
    "ok_warm_up_ids": Case(system("unique_ids", "warm=8"), scenario("unique_ids", 3)),
    "ok_sidecar_502": Case(
        system("register", f"load=5 port=8201 & {START} upstream=127.0.0.1:8201"),
        scenario("register", 3)),
    "ok_setup_504": Case(system("register", "timeout-at=3"), scenario("register", 3)),
    "ok_floats": Case(system("reservations", "floats"), scenario("reservations", 3)),
    # Grace periods and backlogs
    "ok_drain": Case(system("set", "drain=5", (503,), recovery_s=10),
                     scenario("set", 8, fault("stop", timeout="2s"))),
    "ok_paged_drain": Case(system("queue", "page=10"),
                           scenario("queue", 3, weights={"enqueue": 80, "dequeue": 20})),
    "ok_late_worker": Case(system("counter", "lag=2", **EVENTUAL), scenario("counter", 3)),
    "ok_long_backlog": Case(system("set", "lag=0 work=0.15", **EVENTUAL), scenario("set", 3)),
    "ok_late_queue": Case(system("queue", "lag=2", **EVENTUAL), scenario("queue", 3)),
    "bad_dropped_job": Case(system("set", "lag=1 bug-drop-job=9", **EVENTUAL), scenario("set", 3),
                            "set-full: lost", lambda result: result["diagnosis"]["count"] == 1),
    # Triggers
    "bad_second_endpoint_gate": Case(
        system("register counter", "bug-key-after=counter", remembers=KEYS), GATE + "crash", TWICE),
    "bad_orders_twice_gate": Case(
        system("unique_ids", "bug-key-after=/", remembers=KEYS), GATE + "crash",
        holds=triggers("duplicate_execution", "commit-crash", generate=False)),
    "bad_slots_twice": Case(
        system("slots", "bug-key-after=allocate", remembers=KEYS), "run ./s --time 15s",
        holds=triggers("duplicate_execution", "commit-crash", allocate=False, free=False)),
    "ok_all_retries": Case(
        system("counter", remembers=KEYS), "run ./s --time 45s",
        holds=triggers("duplicate_execution", "commit-crash", "late-retry", "concurrent-retry",
                       "retry-after-restart", add=True)),
    "bad_old_keys": Case(
        system("counter", "bug-key-lru=130", remembers=KEYS),
        scenario("counter", 20, *(fault("pause", f"{s}s", "100ms") for s in range(1, 18)),
                 clients=2, rate=20), TWICE),
    "bad_helper_db": Case(
        system("set", roles=tiers("bug-memory", "access-log={data}/access.log", helper=True)),
        "run ./s --time 12s", holds=triggers("durability", "total-crash", db=False)),
    "bad_side_service": Case(
        system("set", "upstream=127.0.0.1:8201",
               services={"db": {"start": START + "port=8201 bug-memory", "ports": [8201]}}),
        scenario("set", 5, fault("kill")), holds=triggers("durability", "total-crash", db=False)),
    "bad_flush_10ms_gate": Case(system("register", "bug-flush-every=0.01"),
                                "gate ./s ci --only *-early-ack-power",
                                "linearizable: register, stale read"),
    "bad_flush_10ms": Case(system("set", "bug-flush-every=0.01"), "run ./s --time 12s",
                           "set-full: lost"),
    "ok_log_rotation_gate": Case(
        system("set", "access-log=/data/log/access.log rotate"), GATE + "power",
        holds=triggers("durability", "held-fsync", add=True)),
    "ok_worker_reached": Case(system("set", roles=WORKER | tiers()), "run ./s", holds=EACH_ROLE),
    "ok_worker_reached_gate": Case(system("set", roles=tiers() | WORKER),
                                   GATE + "crash,pause,partition", holds=EACH_ROLE),
    # Liveness
    "bad_shard_stuck": Case(system("register", "bug-stuck=shard", (503,), recovery_s=4),
                            scenario("register", 5, fault("kill")), "availability: partial-outage"),
    "bad_shard_stuck_gate": Case(system("register", "bug-stuck=shard", (503,), recovery_s=5),
                                 "gate ./s ci --lanes 1 --nemesis crash",
                                 "availability: partial-outage"),
    "bad_cas_stuck": Case(system("register", "bug-stuck=cas", recovery_s=4),
                          scenario("register", 8, fault("kill"), fault("pause", "5s")),
                          "availability: partial-outage", blames("one_of", "pause")),
    "bad_false_failure": Case(system("set", "bug-false-failure=5", (503,)),
                              scenario("set", 6, clients=1), "set-full: failed write visible"),
    "bad_one_false_failure": Case(system("set", "bug-false-failure-at=50", (503,)),
                                  scenario("set", 6, clients=1), "set-full: failed write visible"),
    "ok_pool_exhausted": Case(NEVER_FREED, scenario("slots", 6)),
    "ok_pool_filled_by_hand": Case(system("slots", "slots=3", (409,), recovery_s=4),
                                   {"workload": "slots", "steps": [{"ask": "allocate"}] * 3}),
    "ok_key_lock": Case(system("counter", "claim=80", recovery_s=120, **CLAIMS),
                        scenario("counter", 14, *KILLS, clients=6, rate=100)),
    "bad_stuck_key": Case(system("counter", "claim=1e9", recovery_s=10, **CLAIMS),
                          scenario("counter", 14, *KILLS, clients=6, rate=100),
                          "availability: stuck-key"),
    "ok_old_key_lock": Case(system("counter", "relock=8", recovery_s=20, **CLAIMS),
                            scenario("counter", 10, fault("kill", "6s", "500ms"), rate=100)),
    "bad_stuck_old_key": Case(system("counter", "relock=1e9", recovery_s=10, **CLAIMS),
                              scenario("counter", 10, fault("kill", "6s", "500ms"), rate=100),
                              "availability: stuck-key"),
    "bad_stuck_throttled_key": Case(
        system("counter", "relock=1e9 throttle=7", recovery_s=10, **CLAIMS),
        scenario("counter", 10, fault("kill", "6s", "500ms"), rate=100), "availability: stuck-key"),
    # Locks and leases
    "ok_lock_expiry": Case(system("lock"), scenario("lock", 14, *KILLS, **SHORT_LOCKS)),
    "ok_lock_slow_rate": Case(system("lock"), scenario("lock", 16, clients=5, rate=4, ttl_ms=1200)),
    "ok_lock_short_ttl": Case(system("lock"), scenario("lock", 8, clients=5, ttl_ms=700)),
    "bad_stray_release": Case(
        system("reservations", "bug-any-holder=release"),
        scenario("reservations", 15, clients=8, ttl_ms=1500), "double_allocation",
        lambda result: "/release" in str(result["diagnosis"]["exchange"])),
    "ok_lock_delayed_grant": Case(
        system("lock", "slow-grant=0.8"),
        scenario("lock", 25, *PAUSES, clients=5, ttl_ms=2200, work_ms=400)),
    "ok_lock_keys": Case(system("lock", remembers=KEYS),
                         scenario("lock", 12, *PAUSES[:2], **SHORT_LOCKS, attempt_timeout_ms=1000)),
    "ok_lease_expiry": Case(system("lease"),
                            scenario("lease", 14, *KILLS, **LATE_LEASES, late_percent=20)),
    "bad_late_renewal": Case(system("lease", "bug-any-holder=renew"),
                             scenario("lease", 20, **LATE_LEASES), TWO_HOLDERS % "lease"),
    "bad_late_release": Case(system("lease", "bug-any-holder=release"),
                             "run ./s --nemesis none --time 25s", TWO_HOLDERS % "lease"),
    "bad_lock_in_memory": Case(
        system("lock", "bug-memory"),
        scenario("lock", 14, *(kill | {"duration": "1s"} for kill in KILLS), ttl_ms=8000),
        TWO_HOLDERS % "lock"),
    "bad_lock_never_expires": Case(
        system("lock", "bug-ttl-lost", recovery_s=4),
        scenario("lock", 8, fault("kill", "4s"), **SHORT_LOCKS | {"keys": 2, "work_ms": 600}),
        "availability: partial-outage"),
    "bad_leak_after_a_burst": Case(
        system("reservations", "bug-ttl-lost", recovery_s=4),
        scenario("reservations", 8, {"fault": "load", "at": "1s", "duration": "1s", "rate": 80},
                 fault("kill", "4s"), ttl_ms=2000), "pool_leak"),
    "bad_token_reset": Case(system("lock", "bug-token-reset", tokens="fencing"),
                            scenario("lock", 8, fault("kill", "4s"), **SHORT_LOCKS),
                            "fencing_tokens: nonmonotonic token",
                            blames("first_seen_after", "kill")),
}


def run(name: str, work: pathlib.Path) -> tuple[bool, str]:
    case, at = CASES[name], work / name
    (at / "s").mkdir(parents=True)
    shutil.copy(HERE / "depot.py", at / "s")
    (at / "s/system.yaml").write_text(json.dumps(case.system, indent=1))
    command = case.command
    if not isinstance(command, str):
        (at / "case.yaml").write_text(json.dumps({"id": "case", "system": "./s", **command}))
        command = "run ./case.yaml"
    done = subprocess.run(
        [ORDEAL, *command.split(), "--seed", os.environ.get("ORDEAL_SEED", "1")], cwd=at,
        env=os.environ | {"ORDEAL_OUTPUT": str(at / "runs"), "ORDEAL_PROVIDER": "local",
                          "ORDEAL_IGNORE_STARVATION": "1"},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    (at / "output").write_text(done.stdout)
    paths = [*at.glob("runs/gates/*/gate.json"), *at.glob("runs/*/*/manifest.json")]
    if not paths or done.returncode != int(bool(case.finds)):
        return False, f"{done.stdout}exit status {done.returncode}"
    result = json.loads(paths[0].read_text())
    found = [finding["signature"] for finding in result.get("findings", [])]
    return (not case.finds or case.finds in found) and case.holds(result), f"{done.stdout}{found}"


def main() -> int:
    host.need("namespaces", "fuse")
    names = [name for name in CASES
             if any(fnmatch.fnmatch(name, pattern) for pattern in sys.argv[1:] or ["*"])]
    failed = not names
    print(f"1..{len(names)}")
    with host.work_directory() as work, concurrent.futures.ThreadPoolExecutor(host.CASES) as pool:
        results = pool.map(lambda name: run(name, pathlib.Path(work)), names)
        for number, (name, (right, output)) in enumerate(zip(names, results), 1):
            print(f"{'ok' if right else 'not ok'} {number} - {name}", flush=True)
            if not right:
                failed = True
                print("\n".join("# " + line for line in output.splitlines()[-25:]))
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
