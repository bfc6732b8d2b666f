# SPDX-License-Identifier: Apache-2.0
"""A server of Google's gRPC library for grpc-types.proto, and the engine as its client."""
import os
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402
from declared import BUILD, Engine  # noqa: E402

host.need("package:protobuf-compiler", "package:libprotobuf-dev", "package:python3-grpcio",
          "package:python3-protobuf")
import grpc  # noqa: E402
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory  # noqa: E402

HERE = os.environ["ORDEAL_SRCDIR"] + "/tests/protocols"
PROTO = f"{HERE}/grpc-types.proto"
COMMAND = [f"{BUILD}/ordeal-requests", "grpc"]
points: list[bool] = []


def protoc(*words: str, given: bytes = b"") -> bytes:
    return subprocess.run(["protoc", "-I", HERE, PROTO, *words], input=given, check=True,
                          stdout=subprocess.PIPE).stdout


DESCRIPTORS = protoc("--include_imports", "-o/dev/stdout")
FILES = descriptor_pb2.FileDescriptorSet.FromString(DESCRIPTORS).file
POOL = descriptor_pool.DescriptorPool()
for file in FILES:
    POOL.Add(file)
FACTORY = message_factory.MessageFactory(POOL)


def message_class(name: str) -> Any:
    return FACTORY.GetPrototype(POOL.FindMessageTypeByName(name))


def record(number: int, content: bytes) -> bytes:
    size, length = len(content), b""
    while size > 127:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


class Peer(grpc.GenericRpcHandler):
    """A method gets the iterator of its requests, and yields its responses, all as bytes."""

    def __init__(self, methods: dict[str, Callable[[Any, Any], Any]],
                 credentials: Any = None) -> None:
        self.methods, self.server = methods, grpc.server(ThreadPoolExecutor(4), [self])
        port = (self.server.add_secure_port("127.0.0.1:0", credentials) if credentials else
                self.server.add_insecure_port("127.0.0.1:0"))
        self.node = {"node": "n1", "host": "127.0.0.1", "port": port}
        self.server.start()

    def service(self, call: Any) -> Any:
        method = self.methods.get(call.method)
        return method and grpc.stream_stream_rpc_method_handler(method)


class Client(Engine):
    def __init__(self, node: Any, **options: Any) -> None:
        self.node = node
        super().__init__({"capability": "w"}, {"schema": PROTO, **options}, COMMAND)

    def ask(self, request: Any, **more: Any) -> Any:
        return self.respond({"id": 1, "function": "f", "args": {"value": 5}, "operation": "a1",
                             "timeout_ms": 60000, "request": request, **self.node, **more})

    def outcome(self, request: Any, **more: Any) -> tuple[str, Any]:
        answer = self.ask(request, **more)
        return answer["outcome"], answer.get("error") or answer["result"]


def expect(name: str, got: Any, wanted: Any) -> None:
    points.append(got == wanted)
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}"
          + ("" if points[-1] else f": {got!r:.2000}"), flush=True)


def finish() -> None:
    print(f"1..{len(points)}")
    sys.exit(not all(points))
