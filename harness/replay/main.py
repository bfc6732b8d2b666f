# SPDX-License-Identifier: Apache-2.0
"""Deterministic runs (harness/replay/README.md). harness/run/guest.c starts this program.

'ordeal replay' becomes it, with its request as the argument. Other commands call it
(base/program/python.h).
"""
import json
import os
import signal
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = HERE, os.path.join(HERE, "..", "..", "base", "program")

import caller  # noqa: E402
import look  # noqa: E402
import machine  # noqa: E402
import pack  # noqa: E402
import probe  # noqa: E402
import replay  # noqa: E402
import run  # noqa: E402
from common import EXIT_INFRA, EXIT_USAGE, Failure, Json, Progress, Refusal, plain  # noqa: E402

LOOKS = ("until", "exec", "gdb", "core", "node")
SIGNALS_POLL_S = 0.25


def dispatch(request: Json, progress: Progress) -> Json:
    verb = request["verb"]
    if verb == "run":
        run.run(request, progress)
        return {}
    if verb == "pack":
        return pack.pack(request)
    if verb == "doctor":
        return {"rows": probe.doctor(request, progress)}
    if verb == "files":
        return replay.files_of(request)
    if verb == "emulator":
        return machine.describe_qemu(machine.find_qemu())
    if os.path.isfile(os.path.join(request["bundle"], "ISSUE.md")):  # of 'report --issue'
        request["bundle"] = os.path.join(request["bundle"], "bundle")
    if request["output"] is not None and request["core"] is None and not request["copy"]:
        raise Refusal("--output goes with --core or --copy")
    if not (request["shell"] or request["copy"]) and all(request[name] is None for name in LOOKS):
        return {"status": replay.replay(request, progress)}
    if request["json"]:
        raise Refusal("--format json is for a whole replay, without --until")
    return {"status": look.look(request, progress)}


def answer(message: Json) -> Json:
    request = {**message["request"], "verb": message["verb"], "places": message["places"]}
    progress = Progress(request.get("quiet", False))
    try:
        return dispatch(request, progress)
    except Failure as failure:
        raise type(failure)(plain(str(failure)))
    except OSError as error:
        raise Failure(plain(f"{error.filename or 'this host'}: {error.strerror}"))
    except KeyboardInterrupt:
        raise Failure("interrupted")
    finally:
        progress.clear()


def answer_caller(message: Json) -> Json:
    """The caller counts the signals, also those that only it gets. Each becomes a SIGUSR1 here."""
    seen = caller.ask("signals")

    def poll(*_: object) -> None:
        nonlocal seen
        before, seen = seen, caller.ask("signals")
        signal.setitimer(signal.ITIMER_REAL, SIGNALS_POLL_S)
        if seen > before:
            signal.raise_signal(signal.SIGUSR1)

    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    for signo in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signo, lambda *_: None)
    signal.signal(signal.SIGALRM, poll)
    signal.setitimer(signal.ITIMER_REAL, SIGNALS_POLL_S)
    try:
        return answer(message)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def command(message: Json) -> int:
    for signo in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(signo, signal.default_int_handler)
    try:
        return answer(message)["status"]
    except Failure as failure:
        print(f"ordeal {message['verb']}: {failure}", file=sys.stderr)
        return EXIT_USAGE if isinstance(failure, Refusal) else EXIT_INFRA


if sys.argv[-1].startswith("{"):
    sys.exit(command(json.loads(sys.argv[-1])))
caller.serve(answer_caller, limit_s=0)
