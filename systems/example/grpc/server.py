# SPDX-License-Identifier: Apache-2.0
"""server.py PORT DIRECTORY: serves kv.proto from SQLite. Replace it with your own server."""
import sqlite3
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc
import kv_pb2

port, directory = sys.argv[1:]
db = sqlite3.connect(f"{directory}/kv.db", isolation_level=None, check_same_thread=False)
db.executescript("PRAGMA journal_mode = wal; PRAGMA synchronous = extra;"
                 "CREATE TABLE IF NOT EXISTS kv (key TEXT PRIMARY KEY, value INTEGER)")


def get(request: Any, context: Any) -> Any:
    rows = db.execute("SELECT value FROM kv WHERE key = ?", [request.key]).fetchall()
    if not rows:
        context.abort(grpc.StatusCode.NOT_FOUND, "no such key")
    return kv_pb2.Entry(value=rows[0][0])


def put(request: Any, context: Any) -> Any:
    if not request.HasField("expected_value"):
        db.execute("REPLACE INTO kv VALUES (?, ?)", [request.key, request.value])
    elif not db.execute("UPDATE kv SET value = ? WHERE key = ? AND value = ?",
                        [request.value, request.key, request.expected_value]).rowcount:
        context.abort(grpc.StatusCode.ABORTED, "the key has another value")
    return kv_pb2.Entry(value=request.value)


server = grpc.server(ThreadPoolExecutor(1), [grpc.method_handlers_generic_handler("example.Store", {
    name: grpc.unary_unary_rpc_method_handler(
        serve, kind.FromString, kv_pb2.Entry.SerializeToString)
    for name, serve, kind in (("Get", get, kv_pb2.GetRequest), ("Put", put, kv_pb2.PutRequest))})])
server.add_insecure_port(f"0.0.0.0:{port}")
server.start()
server.wait_for_termination()
