# SPDX-License-Identifier: Apache-2.0
"""The client program of a system with a 'protocol' (docs/CLIENTS.md).

client.py NAME          speaks docs/CLIENTS.md; the first line has the options
client.py NAME --fork   does so for many clients (workers.py)
client.py NAME --check  reads one line, and exits with 64 for wrong options, 3 without the driver
"""

import importlib
import json
import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Any, TextIO

if sys.version_info < (3, 10):  # load() may have chosen it
    sys.exit(f"it needs its driver in Python 3.10 or later, but '{sys.executable}' is older")

from attempt import BadOption, Client, Links, is_secret_reference
from web_messages import compact

# The Debian package and the PyPI project of each driver's module.
DRIVERS = {
    "amqp": ("python3-amqp", "amqp"),
    "botocore": ("python3-botocore", "botocore"),
    "bson": ("python3-pymongo", "pymongo"),
    "kazoo": ("python3-kazoo", "kazoo"),
    "psycopg2": ("python3-psycopg2", "psycopg2-binary"),
    "pymongo": ("python3-pymongo", "pymongo"),
    "pymysql": ("python3-pymysql", "PyMySQL"),
}
SECOND_PYTHON = "ORDEAL_SECOND_PYTHON"


def load(name: str) -> Any:
    """Debian's Python goes first. The one in PATH may be that of a virtual environment."""
    try:
        return importlib.import_module(f"{name}_client")
    except ModuleNotFoundError as error:
        module = str(error.name).split(".")[0]
        if module not in DRIVERS:
            raise
    import shutil  # it is slow to load

    other = shutil.which("python3")
    if other not in (None, sys.executable) and SECOND_PYTHON not in os.environ:
        os.environ[SECOND_PYTHON] = "1"
        os.execv(str(other), [str(other), "-BXutf8", *sys.argv])
    package, project = DRIVERS[module]
    print(f"it needs the driver {module} on this host: apt-get install {package}, "
          f"or pip install {project}", file=sys.stderr)
    sys.exit(3)


def reveal(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(reveal, value))
    if not isinstance(value, dict):
        return value
    if is_secret_reference(value):
        return os.environ[value["secret"]]
    return {key: reveal(item) for key, item in value.items()}


def make_client(protocol: type[Client], requests: TextIO) -> Client:
    greeting = json.loads(requests.readline())
    return protocol(greeting, reveal(greeting["options"]))


def converse(protocol: type[Client], encode: Callable[[Any], str], requests: TextIO,
             responses: TextIO, links: Links) -> None:
    client = make_client(protocol, requests)
    client.links = links
    responses.write('{"protocol":1}\n')
    responses.flush()
    for line in requests:
        responses.write(encode(client.respond(json.loads(line))) + "\n")
        responses.flush()


def main() -> None:
    protocol = load(sys.argv[1]).Protocol
    try:
        if "--check" in sys.argv:
            make_client(protocol, sys.stdin)
        elif "--fork" in sys.argv:
            from workers import serve_forks

            serve_forks(partial(converse, protocol, compact), protocol.SHARES_PROCESS)
        else:
            converse(protocol, json.dumps, sys.stdin, sys.stdout, Links())
    except BadOption as error:
        print(error, file=sys.stderr)
        sys.exit(64)


if __name__ == "__main__":
    main()
