# SPDX-License-Identifier: Apache-2.0
"""Ordeal's client for raftd: one HTTP request for each line, on a new connection."""

import json
import socket
import sys

NOT_LEADER = 421
ROLES = {1: "backup", 3: "primary"}


def path_of(function: str, args: dict) -> str:
    if function == "status":
        return "/status"
    if function == "read":
        return f"/read?s={args['key']}"
    compare = int(function == "cas")
    return f"/add?c={compare}&s={args['key']}&d={args['value']}&e={args.get('expected', 0)}"


def result_of(function: str, answer: dict) -> dict:
    if function == "status":
        role = ROLES.get(answer["state"], "candidate")
        return {"role": role, "term": answer["term"], "commit": answer["commit"]}
    value = None if answer["val"] < 0 else answer["val"]
    if function == "read":
        return {"value": value}
    if answer["dup"]:  # the comparison failed
        return {"code": "value_mismatch", "value": value}
    return {"code": "ok"}


def outcome_of(function: str, status: int, answer: dict) -> dict:
    if status == NOT_LEADER:
        redirect = {"redirect": f"n{answer['leader']}"} if answer["leader"] else {}
        return {"outcome": "fail", "error": "not_leader", **redirect}
    if status != 200:
        return {"outcome": "unknown", "error": "leadership_lost"}
    return {"outcome": "ok", "result": result_of(function, answer)}


def attempt(question: dict) -> dict:
    path = path_of(question["function"], question["args"])
    try:
        server = socket.create_connection((question["host"], question["port"]),
                                          question["timeout_ms"] / 1000)
    except OSError:
        return {"outcome": "fail", "error": "no_connection"}
    try:
        with server:
            server.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            reply = server.makefile("rb").read()
        if not reply:
            return {"outcome": "unknown", "error": "connection_closed"}
        head, body = reply.split(b"\r\n\r\n")
        status = int(head.split()[1])
        answer = json.loads(body)
    except (OSError, ValueError) as error:
        return {"outcome": "unknown", "error": type(error).__name__}
    return outcome_of(question["function"], status, answer)


def main() -> None:
    sys.stdin.readline()
    print('{"protocol":1}', flush=True)
    for line in sys.stdin:
        question = json.loads(line)
        print(json.dumps({"id": question["id"], **attempt(question)}), flush=True)


if __name__ == "__main__":
    main()
