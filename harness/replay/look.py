# SPDX-License-Identifier: Apache-2.0
"""'ordeal replay --until': commands, cores and files of a frozen run.

guest/inspector.py answers the requests, and describes the frames.
"""
import contextlib
import json
import os
import re
import select
import shlex
import shutil
import signal
import sys
import tarfile
import tempfile
import termios
import time
import tty
from typing import IO, BinaryIO, Callable, Iterator, Optional

import bundles
import jobs
import layers
import moments
import replay
import shared
from common import Failure, Json, Progress, Refusal, plain, some, spawn
from machine import Machine

NODE = re.compile(r"n\d+")
# Seconds that the guest's clock may be ahead of the host's. It would race while the guest idles.
LEAD_MAX_S = 0.3


def _inspector() -> bytes:
    here = os.path.dirname(layers.GUEST_FILES)
    return jobs.pack({os.path.basename(name): bundles.read(here, name) for name in (
        "shared.py", "guest/inspector.py", "guest/nodes.py", "guest/core.py")})


def _write_all(fd: int, data: bytes) -> None:
    while data:
        data = data[os.write(fd, data):]


class Session:
    def __init__(self, machine: Machine) -> None:
        self.machine, self.box = machine, machine.box
        self.input: Optional[int] = None  # goes to the command in the guest
        self.started = (0.0, 0)  # host seconds and guest tick

    def send(self, kind: bytes, payload: bytes = b"") -> None:
        self.box.to_guest.put(kind, payload)
        self.started = time.monotonic(), self.box[shared.TICK]

    def _wait(self) -> None:
        lead_s = ((self.box[shared.TICK] - self.started[1]) * shared.TICK_NS / 1e9
                  - (time.monotonic() - self.started[0]))
        if self.box[shared.STATE] == shared.FINISHED:
            raise Failure(f"the inspection failed in the guest: {jobs.last_words(self.machine)}")
        if lead_s > LEAD_MAX_S and self.machine.running:
            self.machine.stop()
        elif lead_s <= 0 and not self.machine.running:
            self.machine.resume()
        self.machine.wait(0)
        inputs = [] if self.input is None or not self.box.to_guest.has_room() else [self.input]
        for fd in select.select(inputs, [], [], 0.005)[0]:
            data = os.read(fd, 4096)
            self.send(b"i", data)
            if not data:
                self.input = None

    def ask(self, request: Json, take: Callable[[bytes, bytes], object]) -> Json:
        """take() gets each frame before the result."""
        self.send(b"r", json.dumps(request).encode())
        while True:
            frame = self.box.to_host.get()
            if frame is None:
                self._wait()
            elif frame[0] != b"x":
                take(*frame)
            elif "error" in (result := json.loads(frame[1])):
                raise Refusal(result["error"])
            else:
                return result


def _show(kind: bytes, payload: bytes) -> None:
    _write_all(1 if kind == b"o" else 2, payload)


@contextlib.contextmanager
def _raw_terminal(session: Session) -> Iterator[None]:
    before = termios.tcgetattr(0)
    resized = signal.signal(signal.SIGWINCH, lambda *_: session.send(
        b"w", json.dumps(list(shutil.get_terminal_size())).encode()))
    try:
        tty.setraw(0)
        yield
    finally:
        signal.signal(signal.SIGWINCH, resized)
        termios.tcsetattr(0, termios.TCSADRAIN, before)


def run_command(session: Session, command: Optional[str], node: Optional[str], reads: bool) -> int:
    """Without a command it is a shell. 'reads': it gets our standard input."""
    request: Json = {"do": "run", "command": command, "node": node, "reads": reads}
    terminal = command is None and os.isatty(0)
    if terminal:
        request |= {"size": list(shutil.get_terminal_size()), "term": os.environ.get("TERM", "")}
    session.input = 0 if reads else None
    with _raw_terminal(session) if terminal else contextlib.nullcontext():
        status = session.ask(request, _show)["status"]
    session.input = None
    return status


def _create(directory: str, name: str, mode: int = 0o600) -> BinaryIO:
    """The guest chooses the name. Memory and data may hold secrets."""
    name = os.path.normpath("/" + name).lstrip("/")
    path = os.path.join(directory, name)
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    return open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb")


def copy(session: Session, node: str, path: str, directory: str, progress: Progress) -> str:
    with tempfile.TemporaryFile() as archive:
        result = session.ask({"do": "copy", "node": node, "path": path},
                             lambda kind, data: archive.write(data) if kind == b"o" else None)
        archive.seek(0)
        others = []
        with tarfile.open(fileobj=archive, mode="r:") as tar:
            for member in tar:
                stream = tar.extractfile(member) if member.isfile() else None
                if stream is not None:
                    with _create(directory, f"{node}/{member.name}", member.mode & 0o700) as out:
                        shutil.copyfileobj(stream, out)
                elif member.isdir() and bundles.is_plain(member.name):
                    os.makedirs(os.path.join(directory, node, member.name), 0o700, exist_ok=True)
                else:
                    others.append("/" + member.name)
    if others:
        progress.warn(f"left out, being no regular file: {some(others)}")
    if result["status"] != 0:
        raise Failure(f"{node}: some of '{path}' could not be read")
    return os.path.normpath(f"{directory}/{node}/{path}")


def dump_core(session: Session, target: str, directory: str, core: IO[bytes],
              progress: Progress) -> str:
    """Puts the program and its libraries below 'directory'. Returns commands for gdb."""
    files = [core]

    def take(kind: bytes, payload: bytes) -> None:
        if kind == b"f":
            files.append(_create(directory, "root/" + os.fsdecode(payload), 0o700))
        else:
            os.pwrite(files[-1].fileno(), payload[8:], int.from_bytes(payload[:8], "little"))

    node, _, process = target.partition(":")
    result = session.ask({"do": "core", "node": node, "process": process}, take)
    core.truncate(result["size"])
    for stream in files[1:]:
        stream.close()
    root, program = os.path.join(directory, "root"), os.path.normpath("/" + result["program"])
    for name, real in result["links"].items():
        with _create(root, name) as link:
            path = os.readlink(f"/proc/self/fd/{link.fileno()}")
        os.unlink(path)
        os.link(root + os.path.normpath("/" + real), path)
    progress.warn(f"{node}: core of {result['name']}"
                  + (f"; {node}:NAME chooses {some(result['others'])}" if result["others"] else ""))
    if not re.fullmatch(r"[^\x00-\x1f\"\\]+", program):
        raise Failure(f"gdb cannot load a program named '{program}'")
    commands = f'set sysroot root\nset solib-search-path root/sonames\nfile "root{program}"\n'
    if os.path.isfile(helpers := f"/usr/share/gdb/auto-load{program}-gdb.py"):
        commands += f"source {helpers}\n"
    return commands


def save_core(session: Session, target: str, directory: str, progress: Progress) -> str:
    directory = os.path.join(directory, plain(target).replace("/", "_") + ".core")
    shutil.rmtree(directory, ignore_errors=True)
    try:
        with _create(directory, "core") as core:
            commands = dump_core(session, target, directory, core, progress)
    except BaseException:
        shutil.rmtree(directory, ignore_errors=True)
        with contextlib.suppress(OSError):
            os.rmdir(os.path.dirname(directory))
        raise
    with _create(directory, "gdbinit") as script:
        script.write(os.fsencode(commands + "core-file core\n"))
    progress.say(f"open it with: gdb -cd {shlex.quote(directory)} -x gdbinit")
    return f"{directory}/core"


def debug(session: Session, target: str, progress: Progress) -> int:
    """The core has no name on the disk, so it ends with this process."""
    with tempfile.TemporaryDirectory(prefix="ordeal-gdb-") as directory, \
            tempfile.TemporaryFile() as core:
        commands = dump_core(session, target, directory, core, progress)
        session.machine.stop()
        commands += f"core-file /proc/{os.getpid()}/fd/{core.fileno()}\nbacktrace\n"
        with _create(directory, "gdbinit") as script:
            script.write(os.fsencode(commands))
        interrupt = signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C is for gdb
        status = spawn(["gdb", "-q", "-cd", directory, "-x", "gdbinit"]).wait()
        signal.signal(signal.SIGINT, interrupt)
    return status


def _check_options(request: Json) -> None:
    nodes = bundles.read_json(request["bundle"], "plan.json").get("nodes", 0)
    given = [(option, request[option]) for option in ("node", "gdb", "core")]
    for option, value in given + [("copy", value) for value in request["copy"]]:
        node, colon, rest = ("n1" if value is None else value).partition(":")
        if not NODE.fullmatch(node) or not 1 <= int(node[1:]) <= nodes:
            raise Refusal(f"--{option}: no node '{node}'; the run has n1 to n{nodes}")
        if option == "copy" and not rest.startswith("/"):
            raise Refusal("--copy takes a node and an absolute path, such as n1:/data")
        if colon and (not rest or option == "node"):
            raise Refusal(f"--{option}: '{value}' should be '{node}'")
    if request["node"] and request["exec"] is None and not request["shell"]:
        raise Refusal("--node goes with --exec or --shell")
    if request["exec"] is not None and request["shell"]:
        raise Refusal("give --exec or --shell, not both")
    if request["gdb"] and shutil.which("gdb") is None:
        raise Failure("--gdb runs this host's gdb: apt-get install gdb")


def look(request: Json, progress: Progress) -> int:
    record = bundles.read_record(request["bundle"])
    _check_options(request)
    timeline = moments.Timeline(request["places"]["program"], request["bundle"], record)
    tick = timeline.tick("violation" if request["until"] is None else request["until"])
    hardware, job = replay.prepare(request, record, progress)
    directory = request["output"] or f"at-{max(0, timeline.time_ns(tick)) / 1e9:.3f}s"
    idle = not request["copy"] and all(request[name] is None for name in ("core", "exec", "gdb"))
    paths = sys.stdout if request["exec"] is None else sys.stderr
    status = 0
    with moments.freeze(hardware, job, record, timeline, tick, _inspector(), progress) as machine:
        progress.warn(f"frozen at {timeline.describe(tick)}")
        session = Session(machine)
        for node, _, path in (value.partition(":") for value in request["copy"]):
            print(plain(copy(session, node, path, directory, progress)), file=paths, flush=True)
        if request["exec"] is not None:
            status = run_command(session, request["exec"], request["node"],
                                 not os.isatty(0) and request["gdb"] is None)
        if request["core"] is not None:
            print(save_core(session, request["core"], directory, progress), file=paths, flush=True)
        if request["shell"] or (idle and os.isatty(0)):
            status = run_command(session, None, request["node"], True)
        if request["gdb"] is not None:
            status = debug(session, request["gdb"], progress)
    return status
