# SPDX-License-Identifier: Apache-2.0
"""The fake's machines at the addresses of their pods, for the transport 'direct'.

The addresses must be local ones, as in the network of tests/kubevirt/own-network.
"""

import contextlib
import select
import socket
import threading
from collections.abc import Callable

Place = tuple[str, int]


def join(client: socket.socket, local: int) -> None:
    """Moves bytes until either side ends."""
    with contextlib.suppress(OSError), client:
        with socket.create_connection(("127.0.0.1", local)) as server:
            while True:
                ready = select.select([client, server], [], [])[0][0]
                if not (data := ready.recv(65536)):
                    return
                (server if ready is client else client).sendall(data)


def serve(places: Callable[[], dict[Place, int]]) -> None:
    """Listens at the current places, each of which leads to a port on loopback."""
    listeners: dict[Place, socket.socket] = {}
    while True:
        wanted = places()
        for place in listeners.keys() - wanted.keys():
            listeners.pop(place).close()
        for place in wanted.keys() - listeners.keys():
            listeners[place] = socket.create_server(place)
        for ready in select.select(list(listeners.values()), [], [], 0.02)[0]:
            arguments = ready.accept()[0], wanted[ready.getsockname()]
            threading.Thread(target=join, args=arguments, daemon=True).start()
