#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""No thread stays stalled and no signal is lost, whoever is killed."""
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Callable

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).parent / "../lib"))
import host  # noqa: E402

# Each thread sends itself signals and awaits their handler. A line is echoed once all have moved.
DAEMON = """
import os, signal, sys, threading, time
signal.signal(signal.SIGUSR1, lambda *_: None)
handled, wakeup = os.pipe2(0)
os.set_blocking(wakeup, False)
signal.set_wakeup_fd(wakeup)
rounds = [threading.Event() for _ in range(2)]
def work(done):
    while True:
        signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)
        os.read(handled, 1)
        done.set()
        time.sleep(0.002)
for done in rounds:
    threading.Thread(target=work, args=[done], daemon=True).start()
for line in sys.stdin:
    for done in rounds * 2:
        done.clear()
        done.wait()
    print(flush=True)
"""


def harm(*words: object) -> Any:
    program = Path(os.environ["ORDEAL_BUILDDIR"], "ordeal-harm")
    return json.loads(subprocess.check_output([program, *map(str, words)]))


def soon(condition: Callable[[], Any]) -> bool:
    deadline = time.monotonic() + 30
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.005)
    return True


def main() -> int:
    daemon = subprocess.Popen([sys.executable, "-c", DAEMON], bufsize=0,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def is_free() -> bool:
        untraced = soon(lambda: all("TracerPid:\t0" in path.read_text()
                                    for path in Path(f"/proc/{daemon.pid}/task").glob("*/status")))
        daemon.stdin.write(b"\n")
        return untraced and daemon.stdout.read(1) == b"\n"

    def stall(longest_ms: int, seed: int = 1, lease_s: int = 600) -> int:
        return harm("start", "s", lease_s, "stall", daemon.pid, longest_ms, seed)["pid"]

    def is_stalled() -> bool:
        return soon(lambda: harm("stalled", "s")["stalled_thread"])

    def survives_kill(seed: int) -> bool:
        holder = stall(20, seed)
        time.sleep(seed / 1000)
        os.kill(holder, signal.SIGKILL)
        return is_free()

    points = {"the daemon runs": is_free()}
    stall(1000)
    points["a heal ends a stall"] = \
        is_stalled() and not harm("stop", "s")["running"] and is_free()
    points["so does a kill of the holder, at any moment"] = all(map(survives_kill, range(30)))
    stall(1000, lease_s=1)
    points["so does the end of the lease"] = \
        soon(lambda: harm("status", "s")["state"] == "fired") and is_free()
    stall(1000)
    stalled = is_stalled()
    daemon.kill()
    points["a stalled daemon can be killed"] = stalled and soon(daemon.poll)
    for number, (name, ok) in enumerate(points.items(), 1):
        print(f"{'ok' if ok else 'not ok'} {number} - {name}")
    print(f"1..{len(points)}")
    return not all(points.values())


if __name__ == "__main__":
    if sys.argv[1:] == ["inside"]:
        sys.exit(main())
    host.need("namespaces")
    host.need("ptrace")
    os.execvp("unshare", ["unshare", "-rmp", "--kill-child", "--mount-proc", "sh", "-c",
                          'mount -t tmpfs tmpfs /run && "$@"; exit', "sh",
                          sys.executable, __file__, "inside"])
