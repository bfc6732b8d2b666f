# SPDX-License-Identifier: Apache-2.0
"""On a node: node.py asynchronous|strict etcd|etcd3 DATA NODE NODE=ADDRESS...
           node.py member DATA NODE NODE=ADDRESS...
           node.py prepare DATA

The first form becomes Patroni, which runs PostgreSQL; the second becomes a
member of etcd.  All nodes begin with the same database, so none copies
another's.
"""

import glob
import json
import os
import pwd
import subprocess
import sys
from typing import Any

SCHEMA = """
CREATE ROLE client LOGIN;
CREATE DATABASE t OWNER client;
\\c t client
CREATE TABLE registers (k bigint PRIMARY KEY, v bigint NOT NULL);
CREATE TABLE lists (k bigint PRIMARY KEY, v bigint[] NOT NULL);
CREATE TABLE cells (k bigint PRIMARY KEY, v bigint NOT NULL);
CREATE TABLE accounts (k bigint PRIMARY KEY, v bigint NOT NULL);
CREATE TABLE sets (k bigint, v bigint, PRIMARY KEY (k, v));
CREATE TABLE queues (id bigserial PRIMARY KEY, k bigint NOT NULL, v bigint NOT NULL);
CREATE SEQUENCE ids;
"""


def programs_dir() -> str:
    return max(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: int(path.split("/")[4]))


def as_postgres(words: list[str]) -> list[str]:
    """PostgreSQL refuses to run as root, and a local node has no other user: here root has another number."""
    user = pwd.getpwnam("postgres")
    return ["unshare", "--user", f"--map-user={user.pw_uid}", f"--map-group={user.pw_gid}", "--", *words]


def prepare(data: str) -> int:
    def run(program: str, *words: str, script: str = "") -> None:
        subprocess.run(as_postgres([f"{programs_dir()}/{program}", *words]), input=script, text=True, check=True)

    where = f"--pgdata={data}/postgresql"
    run("initdb", where, "--encoding=UTF8", "--locale=C", "--data-checksums", "--no-sync", "--auth=trust")
    run("pg_ctl", "start", where, "--timeout=300", f"--options=-k {data} -c listen_addresses= -c fsync=off")
    run("psql", "--quiet", f"--host={data}", "--set=ON_ERROR_STOP=1", "postgres", script=SCHEMA)
    run("pg_ctl", "stop", where, "--timeout=300")
    return 0


def patroni_settings(mode: str, store: str, data: str, node: str, members: dict[str, str]) -> dict[str, Any]:
    address = members[node]
    # One node alone has no standby to wait for.
    strict = mode == "strict" and len(members) > 1
    return {
        "scope": "t",
        "name": node,
        "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
        store: {"host": "127.0.0.1:2379"},  # the version of etcd's API
        "bootstrap": {
            "dcs": {
                # Less than the defaults (30, 10, 10): a failover takes some fifteen seconds.
                "ttl": 15,
                "loop_wait": 3,
                "retry_timeout": 6,
                "synchronous_mode": strict,
                "synchronous_mode_strict": strict,
                "postgresql": {
                    "use_pg_rewind": True,
                    "parameters": {"max_connections": 150, "max_wal_size": "64MB", "min_wal_size": "32MB"},
                },
            },
        },
        "postgresql": {
            "listen": "0.0.0.0:5432",
            "connect_address": f"{address}:5432",
            "data_dir": f"{data}/postgresql",
            "bin_dir": programs_dir(),
            "pgpass": f"{data}/pgpass",
            "use_unix_socket": True,
            "use_unix_socket_repl": True,
            "basebackup": [{"checkpoint": "fast"}],
            "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "postgres"}},
            "parameters": {
                "unix_socket_directories": data,
                "shared_buffers": "16MB",
                "jit": "off",
                # A client may turn to another node in the middle.
                "idle_in_transaction_session_timeout": "5s",
            },
            "pg_hba": ["local all,replication all trust", "host t client all trust"]
            + [f"host all,replication postgres {peer}/32 trust" for peer in members.values()],
        },
    }


def etcd_words(data: str, node: str, members: dict[str, str]) -> list[str]:
    options = {
        "name": node,
        "data-dir": f"{data}/etcd",
        "listen-client-urls": "http://127.0.0.1:2379",
        "advertise-client-urls": "http://127.0.0.1:2379",
        "listen-peer-urls": f"http://{members[node]}:2380",
        "initial-advertise-peer-urls": f"http://{members[node]}:2380",
        "initial-cluster": ",".join(f"{name}=http://{address}:2380" for name, address in members.items()),
        "enable-v2": "true",
        "heartbeat-interval": "250",
        "election-timeout": "2500",
        "logger": "zap",
        "log-level": "warn",
    }
    return ["etcd", *(f"--{name}={value}" for name, value in options.items())]


def patroni_words(mode: str, store: str, data: str, node: str, members: dict[str, str]) -> list[str]:
    with open(f"{data}/patroni.json", "w", encoding="utf-8") as file:
        json.dump(patroni_settings(mode, store, data, node, members), file, indent=1)
    return ["patroni", f"{data}/patroni.json"]


def remove_unwritten_locks(data: str) -> None:
    """PostgreSQL refuses to start if a crash has left a lock file without its pid."""
    for path in glob.glob(f"{data}/postgresql/postmaster.pid") + glob.glob(f"{data}/.s.*.lock"):
        with open(path, "rb") as file:
            if not file.read(1).isdigit():
                os.unlink(path)


def main() -> int:
    if sys.argv[1] == "prepare":
        return prepare(sys.argv[2])
    if sys.argv[1] == "member":
        data, node, *peers = sys.argv[2:]
        words = etcd_words(data, node, dict(peer.split("=") for peer in peers))
    else:
        mode, store, data, node, *peers = sys.argv[1:]
        remove_unwritten_locks(data)
        words = patroni_words(mode, store, data, node, dict(peer.split("=") for peer in peers))
    words = as_postgres(words)
    os.execvp(words[0], words)


if __name__ == "__main__":
    sys.exit(main())
