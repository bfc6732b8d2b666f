#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""own-failure.py run|gate|machines [SIGNAL:NAME...]: kills and stops each of Ordeal's own
processes in turn, under a correct system. None makes a violation, or a pass without its evidence.

The processes are found in the tree of a first run. With names, it takes only those, and each must
make the run infra."""
import concurrent.futures
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

ORDEAL = os.path.abspath(os.environ.get("ORDEAL_BUILDDIR", "build") + "/ordeal")
PASSED, VIOLATION, UNKNOWN, INFRA = 0, 1, 2, 3
STOP_S = 8  # well beyond recovery_s
SERVER = '''
import http.server, os, pathlib, sys

class Registers(http.server.BaseHTTPRequestHandler):
    def answer(self):
        _, key, *values = self.path.split("/")
        file = pathlib.Path(sys.argv[1], key)
        old = file.read_text() if file.exists() else ""
        status = 412 if values[:-1] not in ([], [old]) else 200 if values or old else 404
        if values and status == 200:
            with file.open("w") as out:
                out.write(values[-1])
                out.flush()
                os.fsync(out.fileno())
        print("served", flush=True)
        return status, b"" if values else old.encode()

    def do_GET(self):
        try:
            status, body = self.answer()
        except OSError:
            os.abort()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_POST = do_GET

server = http.server.HTTPServer(("", 7000), Registers)
server.handle_error = lambda *_: None  # a client has gone
server.serve_forever()
'''
SYSTEM = {
    "name": "correct", "nodes": 1, "ports": [7000], "failover": False, "recovery_s": 3,
    "files": {"/data/opt/correct.py": "correct.py"},
    "start": "exec python3 -S /data/opt/correct.py {data}",
    "protocol": {"name": "http", "requests": {"register": {
        "read": {"path": "/{key}", "value": "body", "absent": [404]},
        "write": {"method": "PUT", "path": "/{key}/{value}"},
        "cas": {"method": "POST", "path": "/{key}/{expected}/{value}", "mismatch": [412]}}}}}
ROW = {"id": "calm", "window": "6s", "workload": {"name": "register", "rate": 20, "clients": 2}}
PLACE = {"system": "../correct", "provider": "local"}
FILES = {"correct/system.yaml": SYSTEM, "calm.yaml": ROW | PLACE,
         "suite.yaml": {"id": "suite", "description": "a row", "runs": [{"scenario": ROW}]} | PLACE}
COMMANDS = {"run": ["run", "../calm.yaml"], "gate": ["gate", "../suite.yaml"],
            "machines": ["run", "reservation_contention-control", "--window", "1m"]}


def load(path: Path) -> Any:
    return json.loads(path.read_text())


def own_processes(pid: int, above: str = "") -> dict[str, int]:
    """Returns one pid for each path of names in the tree, without the system's processes."""
    found: dict[str, int] = {}
    with contextlib.suppress(OSError):
        words = Path(f"/proc/{pid}/cmdline").read_bytes()
        if words and b"/data/opt/correct.py" not in words:
            path = f"{above}/{Path(f'/proc/{pid}/comm').read_text().strip()}"
            found[path] = pid
            for children in Path(f"/proc/{pid}/task").glob("*/children"):
                for child in children.read_text().split():
                    found = own_processes(int(child), path) | found
    return found


class Case:
    def __init__(self, work: Path, name: str, command: str) -> None:
        self.dir = work / name
        self.dir.mkdir()
        self.env = os.environ | {"ORDEAL_OUTPUT": str(self.dir / "runs")}
        with open(self.dir / "out", "w") as out:
            self.process = subprocess.Popen([ORDEAL, *COMMANDS[command], "--seed", name],
                                            cwd=self.dir, env=self.env, stdout=out, stderr=out)
        while self.process.poll() is None and not self.is_under_load():
            time.sleep(0.1)

    def bundles(self) -> list[Path]:
        return sorted({path.parent.resolve() for path in self.dir.glob("runs/**/history.ordeal")})

    def is_under_load(self) -> bool:
        with contextlib.suppress(OSError):
            return any(status["phase"] == "load" and status.get("attempts", {}).get("ok")
                       for status in (load(one / "status.json") for one in self.bundles()))
        return False

    def ordeal(self, *words: object) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([ORDEAL, *map(str, words)], cwd=self.dir, env=self.env, text=True,
                              capture_output=True, check=False)

    def hit(self, how: str, name: str) -> bool:
        """Continues a stopped process in the end, since nothing can watch the driver itself."""
        while self.process.poll() is None:
            with contextlib.suppress(StopIteration, ProcessLookupError):
                victim = os.pidfd_open(next(pid for path, pid in own_processes(
                    self.process.pid).items() if path == name or "/" not in name and
                    path.rpartition("/")[2].startswith(name)))
                signal.pidfd_send_signal(victim, signal.Signals["SIG" + how])
                if how == "STOP":
                    with contextlib.suppress(subprocess.TimeoutExpired, ProcessLookupError):
                        self.process.wait(STOP_S)
                    with contextlib.suppress(ProcessLookupError):
                        signal.pidfd_send_signal(victim, signal.SIGCONT)
                return True
            time.sleep(0.1)
        return False

    def mistakes_of(self, bundle: Path) -> list[str]:
        manifest, checked = load(bundle / "manifest.json"), self.ordeal("check", bundle).returncode
        failed = any("Ordeal itself failed" in one["text"] for one in manifest["reasons"])
        served = sum(one["ok"] for one in manifest["attempts"].values())
        return [text for wrong, text in (
            (manifest["status"] in ("violation", "dirty"), f"a run is {manifest['status']}"),
            (manifest.get("findings"), "a run has findings"),
            (checked == VIOLATION or failed and checked != UNKNOWN, f"check exits with {checked}"),
            (manifest["status"] == "passed" and
             (bundle / "nodes.log").read_text().count("served") < served,
             "a run passed, and its log is incomplete")) if wrong]

    def mistakes(self, wanted: int | None) -> list[str]:
        status = self.process.wait()
        # A driver finishes its run when its parent is killed.
        while any(load(one / "status.json")["state"] == "running" and
                  os.path.exists(f"/proc/{load(one / 'status.json')['pid']}/exe")
                  for one in self.bundles()):
            time.sleep(0.1)
        self.ordeal("recover")
        finished = [one for one in self.bundles() if (one / "manifest.json").exists()]
        found = [text for one in finished for text in self.mistakes_of(one)]
        if status == VIOLATION or wanted not in (None, status) or status == PASSED and not any(
                load(one / "manifest.json")["status"] == "passed" for one in finished):
            found.append(f"it exits with {status}")
        if wanted is not None and "Ordeal itself failed" not in (self.dir / "out").read_text():
            found.append("it does not say what failed")
        return found


def find_victims(work: Path, command: str) -> list[str]:
    """Those that last for a second; a shorter command has a deadline."""
    case = Case(work, "0", command)
    before = own_processes(case.process.pid)
    time.sleep(1)
    paths = sorted(before.keys() & own_processes(case.process.pid).keys())
    if case.process.wait() == VIOLATION or len(paths) < 6:
        sys.exit(f"Bail out! the first run has {paths}: {(case.dir / 'out').read_text()}")
    return [f"{how}:{path}" for path in paths for how in ("KILL", "STOP")]


def main(command: str, *named: str) -> None:
    host.need(*["vm"] if command == "machines" else ["local-nodes", "fuse"])
    with host.work_directory() as directory:
        work = Path(directory)
        (work / "correct").mkdir()
        (work / "correct/correct.py").write_text(SERVER)
        for name, keys in FILES.items():
            (work / name).write_text(json.dumps(keys))
        victims = named or find_victims(work, command)

        def try_one(number: int, victim: str) -> str:
            case = Case(work, str(number), command)
            hit = case.hit(*victim.split(":", 1))
            mistakes = case.mistakes(INFRA if named else None) + ["it was not found"] * (not hit)
            said = (case.dir / "out").read_text().splitlines()[-20:] * bool(mistakes)
            return "\n# ".join([f"{'not ' * bool(mistakes)}ok {number} - {victim}",
                                f"exit status {case.process.returncode}", *mistakes, *said])

        print(f"1..{len(victims)}")
        at_once = 1 if command == "machines" else host.CASES
        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            for line in pool.map(try_one, range(1, len(victims) + 1), victims):
                print(line, flush=True)


main(*sys.argv[1:])
