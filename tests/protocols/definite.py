#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The definite errors in systems/protocols/README.md: each client's outcome for each error.

Scripted objects replace the drivers. Only the points of TLS use pymongo, on loopback.
"""
import functools
import importlib
import io
import json
import os
import socket
import socketserver
import ssl
import struct
import subprocess
import sys
import threading
from contextlib import suppress
from typing import Any
from unittest import mock

sys.dont_write_bytecode = True
PROTOCOLS = os.environ["ORDEAL_SRCDIR"] + "/systems/protocols"
sys.path[:0] = [PROTOCOLS, os.environ["ORDEAL_SRCDIR"] + "/tests/lib"]
import host  # noqa: E402

FAIL, UNKNOWN = "fail", "unknown"
OPTIONS = {"user": "", "password": "", "database": "d", "prefix": "", "isolation": "serializable",
           "topology": "multi-primary", "wait": 0, "stream": "s", "access_key": "", "bucket": "b",
           "secret_key": "", "sync": False, "write_concern": 1, "read_concern": "local",
           "queue_type": "quorum", "vhost": "/", "token": ""}
NODE = {"node": "n1", "host": "127.0.0.1", "port": 1}
points: list[bool] = []


class Error(Exception):
    """The base of each driver's exceptions."""


def kind(name: str, base: type = Error) -> Any:
    return type(name, (base,), {})


def expect(name: str, got: Any, wanted: Any) -> None:
    points.append(got == wanted)
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}: {got}")


def load(name: str, modules: str = "", **contents: Any) -> Any:
    """Imports a client. Each of its driver's modules has these contents."""
    driver = mock.MagicMock(**contents)
    driver.errors = driver
    sys.modules.update(dict.fromkeys(modules.split(), driver))
    return importlib.import_module(f"{name}_client")


def start(module: Any, capability: str = "register", **options: Any) -> Any:
    return module.Protocol({"capability": capability, "nodes": [NODE]}, {**OPTIONS, **options})


def request(function: str, **args: Any) -> Any:
    return {"id": 1, "function": function, **NODE, "timeout_ms": 20000,
            "args": {"key": 1, "value": 5, "expected": 4, **args}}


def outcome(client: Any, function: str = "write", **args: Any) -> Any:
    return client.respond(request(function, **args))["outcome"]


def failing_at(start_of_statement: str, error: Exception) -> Any:
    def ask(text: str, *_values: Any) -> list[Any]:
        if text.startswith(start_of_statement):
            raise error
        return []
    return ask


def postgres() -> None:
    module = load("postgres", "psycopg2 psycopg2.extensions", Error=Error)
    for statement, code, text, detail, wanted in (
            ("INSERT", "57P01", "", None, FAIL),
            ("INSERT", None, "", None, FAIL),
            ("INSERT", "40001", "current transaction is expired or aborted", None, FAIL),
            ("COMMIT", "40001", "could not serialize access", None, FAIL),
            ("COMMIT", "40001", "restart transaction: RETRY_SERIALIZABLE", None, FAIL),
            ("COMMIT", "40P01", "", None, FAIL),
            ("COMMIT", "23505", "", None, FAIL),
            ("COMMIT", "40001", "Operation expired: Heartbeat", None, UNKNOWN),
            ("COMMIT", "40001", "Unknown transaction, could be recently aborted", None, UNKNOWN),
            ("COMMIT", "40001", "", "Transaction 1 expired or aborted by a conflict", UNKNOWN),
            ("COMMIT", "40003", "result is ambiguous", None, UNKNOWN),
            ("COMMIT", "08P01", "server conn crashed?", None, UNKNOWN),
            ("COMMIT", "57P01", "", None, UNKNOWN),
            ("COMMIT", None, "", None, UNKNOWN)):
        error: Any = Error()
        error.pgcode, error.diag = code, mock.Mock(message_primary=text, message_detail=detail)
        client = start(module)
        client.connection, client.reach = mock.Mock(notices=[]), mock.Mock()
        client.ask = failing_at(statement, error)
        expect(f"postgres: {code} at {statement} ({detail or text})", outcome(client), wanted)


def mysql() -> None:
    module = load("mysql", "pymysql pymysql.constants pymysql.constants.CLIENT", MySQLError=Error)
    client = start(module)
    client.connect = lambda: setattr(client, "connection", mock.Mock())
    for statement, codes, wanted in (
            ("REPLACE", (1020, 1047, 1205, 1213, 2013), FAIL), ("COMMIT", (1213,), FAIL),
            ("COMMIT", (1020, 1047, 1180, 1205, 2013, 3100, 3101, 9007), UNKNOWN)):
        for code in codes:
            client.ask = failing_at(statement, Error(code, ""))
            expect(f"mysql: {code} at {statement}", outcome(client), wanted)
    client.ask = failing_at("SET autocommit = 0", Error(2013, ""))
    expect("mysql: no write before autocommit is off", outcome(client), FAIL)
    client = start(module)
    client.dial = mock.Mock()
    module.pymysql.Connection.return_value.connect.side_effect = RuntimeError("'cryptography' is")
    expect("mysql: a login names the package that it lacks",
           "python3-cryptography" in client.respond(request("write"))["error"], True)


def redis() -> None:
    module = load("redis")
    refusal = module.Refusal
    refused = ("BUSY CLUSTERDOWN LOADING MASTERDOWN MISCONF NOAUTH NOPERM NOREPLICAS OOM READONLY "
               "TRYAGAIN").split()
    for name, replies, wanted in (
            *((code, [refusal(code + " text")], FAIL) for code in refused),
            *((code + " of WAIT", ["OK", refusal(code)], UNKNOWN)
              for code in ("CLUSTERDOWN", "MOVED 1 n1:1", "UNBLOCKED")),
            ("redirects without end", [refusal("MOVED 1 n1:1")] * 5, FAIL),
            ("a reset after a redirect", [refusal("MOVED 1 n1:1"), OSError()], UNKNOWN),
            ("too few replicas", ["OK", 0], UNKNOWN), ("ERR", [refusal("ERR text")], UNKNOWN)):
        server = mock.Mock(**{"call.side_effect": replies, "link.fileno.return_value": 3})
        client = start(module, wait=1)
        client.reach = mock.Mock(return_value=server)
        expect(f"redis: {name}", outcome(client), wanted)


def etcd() -> None:
    client = start(load("etcd"))
    for status, text, wanted in (
            (401, "invalid auth token", FAIL), (403, "permission denied", FAIL),
            (400, "revision of auth store is old", FAIL), (404, "requested lease not found", FAIL),
            (408, "context canceled", UNKNOWN), (503, "no leader", UNKNOWN),
            (504, "context deadline exceeded", UNKNOWN)):
        client.send = mock.Mock(return_value=(status, {}, text.encode()))
        expect(f"etcd: {text}", outcome(client), wanted)
    module = importlib.import_module("etcd_watch")
    for line, wanted in (b"", "reset"), (b'{"result":{"canceled":true}}\n', "watch_ended"):
        stream, got = mock.Mock(**{"return_value.lines.get.return_value": line}), ""
        try:
            with mock.patch.object(module, "Stream", stream):
                module.Watch("w1").catch_up(
                    mock.Mock(), {"kvs": [{"mod_revision": 2, "create_revision": 2}]})
        except module.Indeterminate as error:
            got = str(error)
        expect(f"etcd: a watch that ends with {line!r}", got, wanted)


def mongodb() -> None:
    concern = kind("WriteConcernError")
    module = load("mongodb", "bson pymongo pymongo.errors", PyMongoError=Error,
                  WriteConcernError=concern)
    refused = (10107, 13435, 13436, 13, 18)
    for server, exception, codes, wanted in (
            ({"setName": "mongod"}, Error, refused, FAIL),
            ({"setName": "mongod"}, Error, (91, 189, 11600, 11602, None), UNKNOWN),
            ({"setName": "mongod"}, concern, (10107,), UNKNOWN),
            ({"msg": "isdbgrid"}, Error, refused, UNKNOWN)):
        for code in codes:
            error, driver, client = exception(), mock.MagicMock(), start(module)
            error.code = code
            driver.admin.command.return_value = {"ismaster": True, **server}
            driver["d"].command.side_effect = error
            client.reach = mock.Mock(return_value=driver)
            expect(f"mongodb: {exception.__name__} {code} of {server}", outcome(client), wanted)
    start(module).respond(request("status"))
    given = module.pymongo.MongoClient.call_args.kwargs
    expect("mongodb: no retries", (given["retryWrites"], given["retryReads"]), (False, False))


def s3() -> None:
    module = load("s3", "botocore.auth botocore.awsrequest botocore.credentials",
                  **{"Credentials.return_value.access_key": ""})

    def attempt(function: str, code: str, etag: str = "e") -> Any:
        def send(method: str, *_rest: Any) -> Any:
            if method == "GET" and function != "read":
                body = b"4" if function == "cas" else b"<IsTruncated>false</IsTruncated>"
                return module.Response(200, {"ETag": etag}, body)
            return module.Response(400 if code else 200, {}, f"<Code>{code}</Code>".encode())
        client = start(module, "slots" if function == "take" else "register")
        client.send, client.conditions_work = send, True
        return outcome(client, function)

    for functions, codes, wanted in (
            ("write", "InvalidAccessKeyId InvalidBucketName NoSuchBucket NotImplemented "
             "RequestTimeTooSkewed SignatureDoesNotMatch XMinioServerNotInitialized", FAIL),
            ("read", "AccessDenied InternalError", FAIL),
            ("cas", "PreconditionFailed NoSuchKey", FAIL), ("take", "PreconditionFailed", FAIL),
            ("write delete", "AccessDenied NoSuchKey PreconditionFailed SlowDown", UNKNOWN),
            ("cas", "ConditionalRequestConflict InternalError", UNKNOWN),
            ("take", "NoSuchKey", UNKNOWN)):
        for function in functions.split():
            for code in codes.split():
                expect(f"s3: {code} of {function}", attempt(function, code), wanted)
    expect("s3: no PUT without an ETag to match", attempt("cas", "", etag=""), FAIL)


def s3_conditions() -> None:
    module = importlib.import_module("s3_client")

    def serve(mode: str, method: str, path: str, _body: Any, headers: Any) -> Any:
        given = headers.get("If-Match")
        holds = {"right": given == '"e"', "unquoted": given == "e", "ignored": True,
                 "only parsed in quotes": '"' not in str(given)}.get(mode)
        if mode == "down":
            raise module.Indeterminate("timeout")
        if headers and not holds and "/slots/" not in path:
            return module.Response(412, {}, b"<Code>PreconditionFailed</Code>")
        return module.Response(200, {"ETag": '"e"'},
                               b"<IsTruncated>false</IsTruncated>" if "?" in path else b"4")

    for function, modes, wanted in (
            ("cas", ["right"], "ok"), ("cas", ["unquoted"], "ok"), ("take", ["right"], "ok"),
            ("cas", ["ignored"], "fail unsupported"), ("take", ["ignored"], "fail unsupported"),
            ("cas", ["refused"], "fail unsupported"), ("cas", ["down"], "fail timeout"),
            ("cas", ["only parsed in quotes"], "fail unsupported"),
            ("cas", ["ignored", "right"], "ok"), ("cas", ["right", "ignored"], "ok")):
        client = start(module, "slots" if function == "take" else "register")
        for mode in modes:
            client.send = functools.partial(serve, mode)
            response = client.respond(request(function))
        expect(f"s3: {function} where conditions are {', then '.join(modes)}",
               f"{response['outcome']} {response.get('error', '')}".split(":")[0].strip(), wanted)
    for status, closed in (200, False), (412, True):
        client, link = start(module), mock.Mock()
        client.connect = mock.Mock(return_value=link)
        link.getresponse.return_value = mock.Mock(status=status, length=0, read=bytes)
        client.respond(request("write"))
        expect(f"s3: whether a {status} ends the connection", link.close.called, closed)


def nats_deadlines() -> None:
    """Each line of the server takes 0.1 s of a scripted clock. It sends only PINGs."""
    module = load("nats")
    for more, lines in ({"timeout_ms": 950}, 10), ({"timeout_ms": 3, "hang_up": True}, 3):
        client, link = start(module), mock.Mock()
        client.dial, read = mock.Mock(return_value=link), link.makefile.return_value.readline
        read.side_effect = [b"INFO {}\n", b"PONG\n", *[b"PING\n"] * 99, b""]
        with mock.patch("time.monotonic", lambda: read.call_count / 10):
            response = client.respond(request("write") | more)
        expect(f"nats: a write with {more} is sent, and ends in time",
               (response["outcome"], response["error"], read.call_count),
               (UNKNOWN, "timeout", lines))


def nats() -> None:
    module = load("nats")
    for info, wanted in (b"", "reset"), (b"INFO {", "reset"), (b"220 hi\n", "malformed_reply"):
        client = start(module)
        client.dial = mock.Mock(**{"return_value.makefile.return_value": io.BytesIO(info)})
        expect(f"nats: the greeting {info!r}", client.respond(request("write"))["error"], wanted)
    for code, text, wanted in (
            (None, "no responders", FAIL), (10054, "too large", FAIL),
            (10071, "wrong last sequence: 8", FAIL), (10071, "wrong last sequence: 6", UNKNOWN),
            (10071, "wrong last sequence: 0", UNKNOWN), (10071, "another text", UNKNOWN),
            (10060, "", UNKNOWN), (10070, "", UNKNOWN), (10077, "", UNKNOWN), (10023, "", UNKNOWN)):
        module.Connection = mock.Mock(**{"return_value.ask.side_effect": [
            {"message": {"data": "NA==", "seq": 7}},
            {"seq": 0, "error": {"err_code": code, "description": text}} if code else {},
            {"message": {"data": "NA==", "seq": 8}}]})
        expect(f"nats: {code} after message 7 ({text})", outcome(start(module), "cas"), wanted)
    module.Connection = mock.Mock(**{"return_value.ask.side_effect": [
        {"seq": 0, "error": {"err_code": 10077}}, {"state": {"last_seq": 3}}]})
    expect("nats: no listing after a failed publish", outcome(start(module, "set"), "read"), FAIL)


def zookeeper() -> None:
    errors = {name: kind(name) for name in
              ("BadVersionError", "NodeExistsError", "NoNodeError", "KazooTimeoutError", "Lost")}
    module = load("zookeeper", "kazoo.client kazoo.exceptions kazoo.handlers.threading",
                  KazooException=Error, **errors)
    for capability, function, call, name, wanted in (
            ("register", "cas", "get", "Lost", FAIL),
            ("register", "cas", "set", "BadVersionError", FAIL),
            ("register", "cas", "set", "Lost", UNKNOWN),
            ("register", "write", "set", "KazooTimeoutError", UNKNOWN),
            ("set", "add", "create", "NodeExistsError", UNKNOWN),
            ("lock", "acquire", "create", "Lost", FAIL),
            ("lock", "release", "delete", "NoNodeError", FAIL),
            ("lock", "release", "delete", "Lost", UNKNOWN)):
        session = mock.Mock(**{"get_async.return_value.get.return_value": (b"4", mock.Mock()),
                               f"{call}_async.return_value.get.side_effect": errors[name]})
        client = start(module, capability)
        client.connect = mock.Mock(return_value=session)
        expect(f"zookeeper: {name} at {call} of {function}",
               outcome(client, function, lock=1, token="t"), wanted)
    for capability, function in ("register", "write"), ("unique_ids", "generate"):
        session, client = mock.Mock(last_zxid=1), start(module, capability)
        if function == "write":
            session.set_async.return_value.get.side_effect = errors["NoNodeError"]
        session.create_async = lambda *_, include_data=False: mock.Mock(
            **{"get.side_effect": Error if include_data else None})
        client.connect = mock.Mock(return_value=session)
        expect(f"zookeeper: a first {function} without create2", outcome(client, function), "ok")


def amqp() -> None:
    nack = kind("MessageNacked", Exception)
    module = load("amqp", "amqp amqp.exceptions", AMQPError=Error, MessageNacked=nack,
                  NotFound=kind("NotFound"))
    connection = module.amqp.Connection.return_value
    connection.drain_events.side_effect = socket.timeout
    for function, method, error, wanted in (
            ("enqueue", "queue_declare", Error, FAIL), ("dequeue", "basic_get", OSError, FAIL),
            ("enqueue", "basic_publish_confirm", nack, UNKNOWN),
            ("enqueue", "basic_publish_confirm", OSError, UNKNOWN)):
        connection.channel.return_value = mock.Mock(**{f"{method}.side_effect": error})
        expect(f"amqp: {error.__name__} at {method}", outcome(start(module), function), wanted)
    channel = connection.channel.return_value = mock.Mock()
    first, second = (mock.Mock(body="5", delivery_tag=tag) for tag in (1, 2))
    channel.basic_get.side_effect = [first, None, second, None]
    client = start(module, "queue")
    with mock.patch("time.sleep"):
        outcomes = [outcome(client, "drain", key=1)]
    module.QUIET_S = 0
    outcomes.append(outcome(client, "drain", key=2))
    expect("amqp: the messages of a failed drain are not acknowledged",
           (outcomes, channel.basic_ack.call_args_list),
           ([FAIL, "ok"], [mock.call(2, multiple=False)]))


def create_if_missing(name: str, client: Any, missing: bool) -> bool:
    """Writes to a server that may lack the object, and returns whether the client creates it."""
    module, server = sys.modules[f"{name}_client"], mock.MagicMock(notices=[])
    client.connect = mock.Mock(return_value=server)
    sign = "CREATE"
    if name in ("postgres", "mysql"):
        error: Any = Error(1146, "")
        error.pgcode, error.diag = "42P01", mock.Mock()
        server.ask.side_effect = failing_at(client.PUT if missing else "-", error)
        client.ask = server.ask
        client.reach = client.connect = lambda: setattr(client, "connection", server)
    elif name == "s3":
        server.signed.return_value = module.Response(404 if missing else 200, {},
                                                     b"<Code>NoSuchBucket</Code>")
        client.signed, sign = server.signed, "'PUT', ''"
    elif name == "nats":
        server.ask.return_value = {"error": {"err_code": 10059}} if missing else {"seq": 1}
        module.Connection.return_value = server
        client.capability = "" if missing else "register"
    elif name == "zookeeper":
        server.set_async.side_effect = module.NoNodeError
        client.capability, sign = "unique_ids", "create_async"
    else:
        module.amqp.Connection.return_value.channel.return_value = server
        outcome(client, "enqueue")
        return not server.queue_declare.call_args.kwargs.get("passive")
    outcome(client)
    return sign in str(server.mock_calls)


def vanished_objects(directory: str) -> None:
    for name in "postgres", "mysql", "s3", "nats", "zookeeper", "amqp":
        os.mkdir(session := f"{directory}/{name}")
        greeting = {"capability": "register", "nodes": [NODE], "session": session}
        first, _, again = (
            create_if_missing(name, load(name).Protocol(greeting, OPTIONS | {"create": True}), gone)
            for gone in (True, False, True))
        expect(f"{name}: an object is created, but not again", (first, again), (True, False))


def unused_objects(directory: str) -> None:
    """The object vanishes before any write has succeeded on it."""
    for name in "postgres", "mysql", "s3", "nats", "amqp":
        os.mkdir(session := f"{directory}/unused-{name}")
        greeting = {"capability": "register", "nodes": [NODE], "session": session}
        first, second = (load(name).Protocol(greeting, OPTIONS | {"create": True}) for _ in "12")
        module = sys.modules[f"{name}_client"]
        if name == "amqp":
            first.reach(first.nodes[0], 0).declare("1")
        elif name == "nats":
            module.Connection.return_value.ask.side_effect = TimeoutError
            outcome(first)
        elif name == "s3":
            first.signed = mock.Mock(return_value=module.Response(
                404, {}, b"<Code>NoSuchKey</Code>"))
            outcome(first, "read")
        else:
            create_if_missing(name, first, True)
        expect(f"{name}: nor is one without a write", create_if_missing(name, second, True), False)


def late_objects(directory: str) -> None:
    """No client has seen the object when the load begins, or on a restart from saved disks."""
    os.mkdir(session := f"{directory}/late")
    open(f"{session}/load-began", "w").close()
    for name in "postgres", "mysql", "s3", "nats", "zookeeper", "amqp":
        for more in {"session": session}, {"prepared": {"load-began": True}}:
            client = load(name).Protocol({"capability": "register", "nodes": [NODE], **more},
                                         OPTIONS | {"create": True})
            expect(f"{name}: nothing is created after the load began ({min(more)})",
                   create_if_missing(name, client, True), False)


class Mongod(socketserver.StreamRequestHandler):
    """It responds to each OP_QUERY and OP_MSG as a standalone server does to 'ismaster'."""

    FIELDS = b"".join(b"\x10%s\0%s" % (name, struct.pack("<i", value)) for name, value in
                      ((b"ok", 1), (b"ismaster", 1), (b"maxWireVersion", 17)))

    def handle(self) -> None:
        document = struct.pack("<i", len(self.FIELDS) + 5) + self.FIELDS + b"\0"
        with suppress(OSError, struct.error):
            while True:
                size, number, _, code = struct.unpack("<4i", self.rfile.read(16))
                self.rfile.read(size - 16)
                code, head = (code, bytes(5)) if code == 2013 else (1, bytes(16) + b"\1\0\0\0")
                self.wfile.write(struct.pack("<4i", 16 + len(head + document), 0, number, code)
                                 + head + document)


def mongodb_tls(directory: str) -> None:
    if skip := host.skip("package:python3-pymongo"):
        return expect("mongodb: TLS" + skip, None, None)
    cert, key = f"{directory}/cert.pem", f"{directory}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=n1",
                    "-addext", "subjectAltName=DNS:n1", "-out", cert, "-keyout", key],
                   check=True, capture_output=True)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=cert)
    context.load_cert_chain(cert, key)
    for name, option, demand, wanted in (
            ("the node's name", {"ca": cert}, ssl.CERT_NONE, "ok"),
            ("a key in its own file", {"ca": cert, "cert": cert, "key": key}, ssl.CERT_REQUIRED,
             "ok"),
            ("another name", {"ca": cert, "name": "n2"}, ssl.CERT_NONE, "tls: Hostname mismatch"),
            ("an unknown CA", True, ssl.CERT_NONE, "tls: self")):
        context.verify_mode = demand
        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Mongod) as server:
            server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, daemon=True).start()
            lines = ({"options": {**OPTIONS, "tls": option}},
                     {**request("status"), "port": server.server_address[1],
                      "timeout_ms": 20000 if wanted == "ok" else 3000})
            said = subprocess.run(["/usr/bin/python3", "-B", PROTOCOLS + "/client.py", "mongodb"],
                                  input="\n".join(map(json.dumps, lines)), text=True,
                                  stdout=subprocess.PIPE).stdout
            server.shutdown()
        response = json.loads(said.splitlines()[-1])
        expect(f"mongodb: TLS with {name}",
               response.get("error", response.get("outcome", ""))[:len(wanted)], wanted)


for table in (postgres, mysql, redis, etcd, mongodb, s3, s3_conditions, nats_deadlines, nats,
              zookeeper, amqp):
    table()
with host.work_directory() as temporary:
    vanished_objects(temporary)
    unused_objects(temporary)
    late_objects(temporary)
    mongodb_tls(temporary)
print(f"1..{len(points)}")
sys.exit(not all(points))
