# SPDX-License-Identifier: Apache-2.0
"""The Raft example with a revision counter, and the planted bug of ../README.md."""
import asyncio
import os

import server

GAP = int(os.environ["GAP"])


class Node(server.Node):
    revision: int | None = None  # caches values["revision"]

    def execute(self, command: server.Json) -> server.Json:
        self.revision = self.values["revision"] = (
            self.revision or self.values.get("revision", 0)) + 1
        return super().execute(command)

    def on_append(self, request: server.Json) -> server.Json:
        if request["snapshot"] and request["snapshot"]["index"] - self.commit < GAP:
            self.revision = None
        return super().on_append(request)


server.Node = Node
asyncio.run(server.main())
