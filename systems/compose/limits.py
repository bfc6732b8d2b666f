# SPDX-License-Identifier: Apache-2.0
"""Shows a container its memory limit, by which runtimes and entrypoints size heaps and caches.
Nothing enforces the limit."""

import re

from caller import Refusal
from objects import WRITTEN
from project import Json, Service, sequence, text
from values import literal

COPIES = "/data/opt/limits"
CGROUP = "/sys/fs/cgroup"


def bytes_of(value: str) -> int:
    """Reads a size of a compose file, such as 512m or 1.5gb."""
    found = re.fullmatch(r"([0-9]{1,15}(?:\.[0-9]{1,9})?) ?([kmgt]?)i?b?", value or "0", re.I)
    if not found:
        raise Refusal(f"'{value[:40]}' is no size")
    return int(float(found[1]) * 1024 ** " kmgt".index(found[2].lower() or " "))


def volume(service: Service, limit: int) -> str:
    """Returns the files of both versions of cgroups, which the service's role gets."""
    project = service.project
    directory = f"{project.output}/{WRITTEN}/memory-{limit}"
    files = {"cgroup.controllers": "memory", "memory.max": limit, "memory.high": "max",
             "memory.swap.max": 0, "memory/memory.limit_in_bytes": limit,
             "memory/memory.soft_limit_in_bytes": limit}
    project.new_files.update({f"{directory}/{name}": f"{line}\n" for name, line in files.items()})
    service.role.setdefault("files", {})[f"{COPIES}/{limit}"] = project.relative(directory)
    return f"{COPIES}/{limit}:{CGROUP}:ro"


def add_variables(service: Service, env: Json, limit: int) -> None:
    """The JVM and .NET read those files only on a file system of cgroups."""
    of_image = dict(text(one).partition("=")[::2] for one in sequence(service.config.get("Env")))
    options = env.get("JAVA_TOOL_OPTIONS", literal(of_image.get("JAVA_TOOL_OPTIONS", "")))
    if isinstance(options, str):
        env["JAVA_TOOL_OPTIONS"] = f"-XX:MaxRAM={limit} {options}".rstrip()
    env.setdefault("DOTNET_GCTotalPhysicalMemory", f"0x{limit:x}")
