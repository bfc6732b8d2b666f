# SPDX-License-Identifier: Apache-2.0
"""Answers the host's requests in a guest whose run is frozen.

    to the guest   r  a request, as JSON          to the host   o, e  a command's output and errors
                   i  input; empty at its end                   p     an offset and data of a file
                   w  the terminal's new size                   f     the name of the next file
                                                                x     the result, as JSON
"""
import fcntl
import json
import mmap
import os
import re
import select
import struct
import subprocess
import termios
import time
from typing import Any

import shared
from nodes import Nodes, Refusal

POLL_S = 0.005
PIECE_BYTES = shared.Ring.PAYLOAD_MAX - 8
BUNDLE = "/scratch/runs/current"
CRASHES = "/scratch/crashes"
BOX = shared.Mailbox(mmap.mmap(os.open("/dev/mem", os.O_RDWR), shared.SIZE, offset=shared.ADDRESS))


def send(kind: bytes, payload: bytes) -> None:
    while not BOX.to_host.has_room(len(payload)):
        time.sleep(POLL_S)
    BOX.to_host.put(kind, payload)


def resize(terminal: int, size: list[int]) -> None:
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HH4x", size[1], size[0]))


def relay(child: subprocess.Popen, outputs: dict[int, bytes], to_child: int) -> dict[str, Any]:
    """Ends with the child, also if its background processes still hold the outputs."""
    pending, ended = b"", False
    os.set_blocking(to_child, False)
    while True:
        running = child.poll() is None
        ready = select.select(list(outputs), [], [], POLL_S)[0]
        for fd in ready:
            try:
                data = os.read(fd, PIECE_BYTES)
            except OSError:  # the end of a terminal
                data = b""
            if data:
                send(outputs[fd], data)
            else:
                del outputs[fd]
        if not running and not ready:
            return {"status": child.returncode if child.returncode >= 0 else 128 - child.returncode}
        kind, payload = (None if pending else BOX.to_guest.get()) or (b"", b"")
        if kind == b"w":
            resize(to_child, json.loads(payload))
        elif kind == b"i":
            pending, ended = payload, not payload
        try:
            pending = pending[os.write(to_child, pending):] if pending else pending
        except OSError as error:
            pending = pending if isinstance(error, BlockingIOError) else b""
        if ended and child.stdin is not None:
            child.stdin.close()


def run_piped(argv: list[str], reads: bool = False) -> dict[str, Any]:
    child = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE)
    assert child.stdin and child.stdout and child.stderr
    to_child = child.stdin.fileno() if reads else os.open(os.devnull, os.O_WRONLY)
    if not reads:
        child.stdin.close()
    return relay(child, {child.stdout.fileno(): b"o", child.stderr.fileno(): b"e"}, to_child)


def run(nodes: Nodes, request: dict[str, Any]) -> dict[str, Any]:
    enter = nodes.enter(request["node"]) if request["node"] else []
    if request["command"] is not None:
        return run_piped([*enter, "sh", "-c", request["command"]], request["reads"])
    if "size" not in request:
        return run_piped([*enter, "sh"], reads=True)
    terminal, theirs = os.openpty()
    resize(terminal, request["size"])
    prompt = f"{request['node'] or 'guest'} (frozen):\\w\\$ "
    child = subprocess.Popen(["setsid", "-c", *enter, "bash", "--norc"],
                             stdin=theirs, stdout=theirs, stderr=theirs,
                             env={**os.environ, "TERM": request["term"], "PS1": prompt})
    os.close(theirs)
    return relay(child, {terminal: b"o"}, terminal)


def copy(nodes: Nodes, request: dict[str, Any]) -> dict[str, Any]:
    node, path = request["node"], os.path.normpath(request["path"]).lstrip("/")
    disk = nodes.disk(node) if path.split("/")[0] == "data" else None
    enter = [] if disk else nodes.enter(node)
    if subprocess.call([*enter, "test", "-e", os.path.join(disk or "/", path)]) != 0:
        raise Refusal(f"{node} has no '/{path}' at this moment")
    return run_piped([*enter, "tar", "-c", "--hard-dereference", "--one-file-system",
                      "-C", disk or "/", "--", path or "."])


def send_file(name: str | None, data: bytes) -> None:
    """Without a name it is the core."""
    if name is not None:
        send(b"f", os.fsencode(name))
    for at in range(0, len(data), PIECE_BYTES):
        send(b"p", at.to_bytes(8, "little") + data[at:at + PIECE_BYTES])


def crash(directory: str) -> dict[str, Any]:
    """Sends what guest.sh has kept. gdb asks for libraries by their sonames."""
    import tarfile

    with open(f"{directory}/core", "rb") as core, open(f"{directory}/program") as program:
        result: dict[str, Any] = {"size": os.path.getsize(core.name), "links": {}, "others": [],
                                  "program": program.read().strip(), "name": "its last crash"}
        send_file(None, mmap.mmap(core.fileno(), 0, prot=mmap.PROT_READ))  # type: ignore[arg-type]
    with tarfile.open(f"{directory}/files.tar") as tar:
        for member in tar:
            send_file(member.name, tar.extractfile(member).read())  # type: ignore[union-attr]
            if soname := re.search(r"[^/]*\.so(\.\d+)?", os.path.basename(member.name)):
                result["links"][f"/sonames/{soname[0]}"] = member.name
    return result


def core(nodes: Nodes, request: dict[str, Any]) -> dict[str, Any]:
    from core import Core  # ctypes is slow to load

    node, wanted = request["node"], request["process"]
    daemons = nodes.daemons(node)
    has_crashed = os.path.exists(f"{CRASHES}/{node}/core")
    if has_crashed and (wanted == "crash" or not (wanted or daemons)):
        return crash(f"{CRASHES}/{node}")
    chosen = [daemon for daemon in daemons if wanted[:15] in ("", daemon.name, str(daemon.pid))]
    if not chosen:
        raise Refusal(f"{node} has no process '{wanted}'; it has "
                      + ", ".join(daemon.name for daemon in daemons) if daemons else
                      f"the daemon of {node} is not running at this moment, and has dumped no "
                      "core; look earlier, as with --until violation-100ms")
    pid, dump = chosen[0].pid, Core(chosen[0].pid)
    for offset, data in dump.pieces(PIECE_BYTES):
        send(b"p", offset.to_bytes(8, "little") + data)
    for path, mapping in dump.programs.items():
        try:
            with open(f"/proc/{pid}/map_files/{mapping.start:x}-{mapping.end:x}", "rb") as stream:
                data = stream.read()
        except OSError:  # only the node's own user may read its /data
            data = subprocess.run(["nsenter", "-t", str(nodes.inits[node]), "-U",
                                   "--preserve-credentials", "cat", f"/proc/{pid}/root{path}"],
                                  stdout=subprocess.PIPE).stdout
        send_file(path, data)
    names = [daemon.name for daemon in daemons]
    return {"size": dump.size, "program": os.readlink(f"/proc/{pid}/exe"),
            "links": dump.library_names(), "name": f"the process {chosen[0].name}",
            "others": [d.name if names.count(d.name) == 1 else f"{d.pid} ({d.name})"
                       for d in daemons if d.pid != pid] + ["crash"] * has_crashed}


def main() -> None:
    nodes = Nodes()
    os.chdir(BUNDLE if os.path.isdir(BUNDLE) else "/")
    os.environ["ORDEAL_OUTPUT"] = os.path.dirname(BUNDLE)
    while True:
        kind, payload = BOX.to_guest.get() or (b"", b"")
        if kind != b"r":
            time.sleep(POLL_S)
            continue
        request = json.loads(payload)
        try:
            result = {"run": run, "copy": copy, "core": core}[request["do"]](nodes, request)
        except Refusal as refusal:
            result = {"error": str(refusal)}
        send(b"x", json.dumps(result).encode())


main()
