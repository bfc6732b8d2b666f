# SPDX-License-Identifier: Apache-2.0
"""MongoDB: a register is a document, and so is each element of a set."""

import socket
from typing import Any

import pymongo
import pymongo.errors

from attempt import Client, Failed, Indeterminate, Message, Tls

# Refused before anything was done: NotWritablePrimary, NotPrimaryNoSecondaryOk,
# NotPrimaryOrSecondary, Unauthorized, AuthenticationFailed (execCommandDatabase in
# service_entry_point_common.cpp). Not as write concern errors, and not from a router, which can
# report the last of its own tries.
DEFINITE = (10107, 13435, 13436, 13, 18)


def code_of(error: Exception) -> Any:
    """pymongo's exception for a node that is not the primary has the code only in its details."""
    details = getattr(error, "details", None)
    return getattr(error, "code", None) or (
        details.get("code") if isinstance(details, dict) else None)


def name_of(error: Exception) -> str:
    code, details = code_of(error), getattr(error, "details", None)
    name = details.get("codeName") if isinstance(details, dict) else None
    return f"error_{code}" + (f": {name}" if name else "") if code else type(error).__name__


def term_of(hello: Message) -> Message:
    """The end of the election's id. A standalone server and a router have none."""
    return {"term": int(str(hello["electionId"])[-8:], 16)} if "electionId" in hello else {}


class NamedContext:
    """Replaces pymongo's SSLContext, which can verify only the name that it connects to."""

    check_hostname = verify_mode = True

    def __init__(self, tls: Tls, node: Message) -> None:
        self.tls, self.node = tls, node
        self.refusal = ""  # of the last handshake, which may be that of pymongo's own thread

    def wrap_socket(self, plain: socket.socket, **_options: Any) -> socket.socket:
        try:
            secure = self.tls.wrap(plain, self.node)
        except Failed as error:
            self.refusal = str(error)
            raise ConnectionError(self.refusal) from error
        self.refusal = ""
        return secure


class Protocol(Client):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.clients: dict[str, tuple[int, Any]] = {}  # by node, with their timeouts
        self.contexts: dict[str, NamedContext] = {}
        self.database: Any = None
        self.standalone = False

    def reach(self) -> Any:
        """One client for each node, which asks no other and sends nothing twice."""
        node, ms, options = self.request["node"], self.request["timeout_ms"], self.options
        timeout, client = self.clients.get(node, (0, None))
        if ms / 2 < timeout < ms + 500:
            return client
        if client is not None:
            client.close()
        more: Message = {}
        if options["user"]:
            more.update(username=options["user"], password=str(options["password"]),
                        authSource=options["auth_database"])
        if self.tls:  # pymongo has no option for a context; MongoClient() calls this function
            context = self.contexts[node] = NamedContext(self.tls, self.request)
            pymongo.client_options.get_ssl_context = lambda *_args, **_options: context
            more.update(tls=True)
        concern = str(options["write_concern"])
        client = pymongo.MongoClient(
            self.request["host"], self.request["port"], directConnection=True, retryWrites=False,
            retryReads=False, w=int(concern) if concern.isdigit() else concern,
            connectTimeoutMS=ms, serverSelectionTimeoutMS=ms, socketTimeoutMS=ms, **more)
        self.clients[node] = ms, client
        return client

    def find(self, collection: str, wanted: Message) -> list[Message]:
        """From the primary alone: on a direct connection pymongo would take a secondary's word."""
        level = "local" if self.standalone else self.options["read_concern"]
        reply = self.database.command(
            "find", collection, filter=wanted, batchSize=1_000_000, singleBatch=True,
            readConcern={"level": level}, **{"$readPreference": {"mode": "primary"}})
        return list(reply["cursor"]["firstBatch"])

    def record(self, reply: Message) -> None:
        """The write's oplog entry. One that changed nothing has none, and returns another's."""
        if "opTime" in reply and ("upserted" in reply or reply.get("nModified", reply["n"])):
            term, stamp = reply["opTime"]["t"], reply["opTime"]["ts"]
            self.facts["position"] = [term, stamp.time << 32 | stamp.inc]

    def read(self, args: Message) -> Message:
        if self.capability == "set":
            return {"value": [found["_id"] for found in self.find("sets", {"k": args["key"]})]}
        found = self.find("registers", {"_id": args["key"]})
        return {"value": found[0]["v"] if found else None}

    def write(self, args: Message) -> Message:
        self.record(self.database.registers.update_one(
            {"_id": args["key"]}, {"$set": {"v": args["value"]}}, upsert=True).raw_result)
        return {}

    def cas(self, args: Message) -> Message:
        """An update that matches nothing does not ask the majority, so a deposed primary can
        respond to it. A read confirms the mismatch."""
        done = self.database.registers.update_one(
            {"_id": args["key"], "v": args["expected"]}, {"$set": {"v": args["value"]}})
        if done.matched_count:
            self.record(done.raw_result)
            return {"code": "ok"}
        try:
            found = self.read(args)
        except pymongo.errors.PyMongoError as error:
            raise Failed(f"mismatch_unconfirmed: {name_of(error)}") from error
        if found["value"] == args["expected"]:
            raise Failed("mismatch_unconfirmed: conflict")
        return {"code": "value_mismatch", **found}

    def add(self, args: Message) -> Message:
        """As a command, because insert_one does not return the reply."""
        reply = self.database.command(
            "insert", "sets", documents=[{"_id": args["value"], "k": args["key"]}],
            writeConcern=self.database.write_concern.document)
        if error := reply.get("writeConcernError"):
            raise pymongo.errors.WriteConcernError(error["errmsg"], error["code"], error)
        for error in reply.get("writeErrors", []):
            raise pymongo.errors.WriteError(error["errmsg"], error["code"], error)
        self.record(reply)
        return {}

    def attempt(self, function: str, args: Message) -> Message:
        try:
            client = self.reach()
            hello = client.admin.command("ismaster")
        except pymongo.errors.PyMongoError as error:
            context = self.contexts.get(self.request["node"])
            raise Failed(context and context.refusal or name_of(error)) from error
        if function == "status" and "primary" not in hello and not hello["ismaster"]:
            raise Failed("no_primary")
        if function == "status":
            return {"role": "primary" if hello["ismaster"] else "backup", **term_of(hello)}
        if not hello["ismaster"]:
            raise Failed("not_primary")
        self.facts.update(term_of(hello))
        self.standalone = "setName" not in hello and "msg" not in hello
        self.database = client[self.options["database"]]
        try:
            return dict(getattr(self, function)(args))
        except pymongo.errors.PyMongoError as error:
            # A write concern error comes after the write.
            definite = function == "read" or (
                code_of(error) in DEFINITE and hello.get("msg") != "isdbgrid"
                and not isinstance(error, pymongo.errors.WriteConcernError))
            raise (Failed if definite else Indeterminate)(name_of(error)) from error
