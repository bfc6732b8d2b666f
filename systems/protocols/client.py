# SPDX-License-Identifier: Apache-2.0
"""The client program of a system with a 'protocol' (docs/PROTOCOLS.md).

client.py NAME          speaks the protocol of docs/CLIENTS.md; the first line has the options
client.py NAME --check  reads that line, and exits with 64 for wrong options, 3 without the driver
"""

import importlib
import json
import os
import shutil
import sys
from typing import Any

from attempt import BadOption, Client, Secret

# The Debian package and the PyPI project of each driver's module.
DRIVERS = {
    "amqp": ("python3-amqp", "amqp"),
    "botocore": ("python3-botocore", "botocore"),
    "bson": ("python3-pymongo", "pymongo"),
    "kazoo": ("python3-kazoo", "kazoo"),
    "psycopg2": ("python3-psycopg2", "psycopg2-binary"),
    "pymongo": ("python3-pymongo", "pymongo"),
    "pymysql": ("python3-pymysql", "PyMySQL"),
    "redis": ("python3-redis", "redis"),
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
    other = shutil.which("python3")
    if other not in (None, sys.executable) and SECOND_PYTHON not in os.environ:
        os.environ[SECOND_PYTHON] = "1"
        os.execv(str(other), [str(other), "-BXutf8", *sys.argv])
    package, project = DRIVERS[module]
    print(f"it needs the driver {module} on this host: apt-get install {package}, "
          f"or pip install {project}", file=sys.stderr)
    sys.exit(3)


def reveal(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    if "secret" in value:
        return Secret(os.environ[value["secret"]])
    return {key: reveal(item) for key, item in value.items()}


def main() -> None:
    module = load(sys.argv[1])
    greeting = json.loads(sys.stdin.readline())
    try:
        client: Client = module.Protocol(greeting, reveal(greeting["options"]))
    except BadOption as error:
        print(error, file=sys.stderr)
        sys.exit(64)
    if "--check" in sys.argv:
        return
    write = sys.stdout.write
    write('{"protocol":1}\n')
    sys.stdout.flush()
    for line in sys.stdin:
        write(json.dumps(client.respond(json.loads(line))) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
