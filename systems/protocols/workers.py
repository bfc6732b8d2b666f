# SPDX-License-Identifier: Apache-2.0
"""The fork server and its workers. systems/program/workers.c is the other side, and has the
messages."""

import ctypes
import errno
import gc
import json
import os
import resource
import select
import socket
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import TextIO

from attempt import Links

Converse = Callable[[TextIO, TextIO, Links], None]
NAMESPACES = {"user": 0x10000000, "net": 0x40000000}  # CLONE_NEWUSER, CLONE_NEWNET
setns = ctypes.CDLL(None, use_errno=True).setns


def join_network(pid: int) -> None:
    """Does what ordeal-leash does for a program. The process must have no second thread yet."""
    files = {name: os.open(f"/proc/{pid}/ns/{name}", os.O_RDONLY) for name in NAMESPACES}
    for name, file in files.items():
        code = ctypes.get_errno() if setns(file, NAMESPACES[name]) < 0 else 0
        if code and (name, code) != ("user", errno.EINVAL):  # root's network has root's users
            raise OSError(code, f"joining the clients' {name} namespace: {os.strerror(code)}")
        os.close(file)


def run_client(converse: Converse, channel: socket.socket, log: int, links: Links) -> None:
    """An exception ends this client alone."""
    with suppress(OSError), channel, open(log, "w", 1, errors="replace") as errors:
        try:
            # The files of channel.makefile() are written in Python, and slow.
            with (open(channel.fileno(), closefd=False) as requests,
                  open(channel.fileno(), "w", encoding="utf-8", errors="replace",
                       closefd=False) as responses):
                if channel.recv(1, socket.MSG_PEEK):  # a client may end before its greeting
                    converse(requests, responses, links)
        except Exception:
            if not links.fenced:
                import traceback

                traceback.print_exc(file=errors)
        finally:
            links.fence()
            channel.shutdown(socket.SHUT_RDWR)


def run_worker(converse: Converse, driver: socket.socket, network: int) -> None:
    """Starts and ends clients. It never waits for one."""
    clients: dict[int, tuple[socket.socket, Links]] = {}
    events, first = select.poll(), True
    events.register(driver, select.POLLIN)
    while True:
        for file, _ in events.poll():
            if file in clients:
                events.unregister(file)
                channel, links = clients.pop(file)
                links.fence()
                with channel:
                    channel.shutdown(socket.SHUT_RDWR)
                continue
            if not (files := socket.recv_fds(driver, 64, 2)[1]):
                return
            if first:  # what libraries print goes to the first client's log
                os.dup2(files[1], 1)
                os.dup2(files[1], 2)
                if network:
                    join_network(network)
                first = False
            channel, links = clients[files[0]] = socket.socket(fileno=files[0]), Links()
            events.register(channel, select.POLLRDHUP)
            threading.Thread(target=run_client, args=(converse, channel.dup(), files[1], links),
                             daemon=True).start()


def serve_forks(converse: Converse, shares: bool) -> None:
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    with suppress(ValueError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    requests = socket.socket(fileno=0)
    gc.freeze()  # or each worker's collector would copy all pages
    while True:
        network, files, _, _ = socket.recv_fds(requests, 64, 1)
        if not files:
            return
        if (pid := os.fork()) == 0:
            try:
                os.dup2(files[0], requests.fileno())
                run_worker(converse, requests, int(network))
            except Exception as error:
                print(error, file=sys.stderr, flush=True)
            finally:
                os._exit(1)
        os.close(files[0])
        print("\n" + json.dumps({"worker": pid, "shares": shares}), flush=True)
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
