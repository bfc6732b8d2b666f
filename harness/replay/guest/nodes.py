# SPDX-License-Identifier: Apache-2.0
"""The local nodes of a frozen run, as the guest's /proc shows them."""
import glob
import os
import re
from typing import NamedTuple, Optional

NODE_PATH = "/run/ordeal/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class Refusal(Exception):
    """What was asked for does not exist at this moment."""


class Process(NamedTuple):
    resident: int
    name: str
    pid: int


def proc(pid: int | str, name: str) -> str:
    try:
        with open(f"/proc/{pid}/{name}", errors="surrogateescape") as stream:
            return stream.read()
    except OSError:
        return ""


def _processes() -> list[Process]:
    """Without zombies and threads of the kernel, which have no memory."""
    found = [Process(int((proc(pid, "statm") or "0 0").split()[1]), proc(pid, "comm").strip(),
                     int(pid)) for pid in os.listdir("/proc") if pid.isdigit()]
    return [process for process in found if process.resident > 0]


class Nodes:
    def __init__(self) -> None:
        self.processes = _processes()
        self.inits: dict[str, int] = {}
        for _, name, pid in self.processes:
            if name == "ordeal-datafs":  # it serves /data, so it must run
                with open("/sys/fs/cgroup/cgroup.procs", "w") as thawed:
                    thawed.write(str(pid))
            elif name == "ordeal-node":
                node = re.search(r"/(n\d+)/data /data ", proc(pid, "mountinfo"))
                if node and re.search(r"NSpid:.*\t1\n", proc(pid, "status")):
                    self.inits[node[1]] = pid

    def enter(self, node: str) -> list[str]:
        """Returns the words that run a command on the node."""
        if node not in self.inits:
            raise Refusal(f"{node} is powered off at this moment; --copy still reads its /data")
        return ["nsenter", "-t", str(self.inits[node]), "-U", "-m", "-n", "-p", "-i", "-u", "-r",
                "--preserve-credentials", "env", "-C", "/", f"PATH={NODE_PATH}"]

    def disk(self, node: str) -> Optional[str]:
        """Returns the directory that has 'data' of a node that is powered off."""
        found = glob.glob(f"/scratch/ordeal-0/*/{node}/data")
        return os.path.dirname(found[0]) if found and node not in self.inits else None

    def daemons(self, node: str) -> list[Process]:
        """Returns the processes that are not Ordeal's, the largest first."""
        if node not in self.inits:
            return []
        namespace = os.readlink(f"/proc/{self.inits[node]}/ns/pid")
        shims = {pid for _, name, pid in self.processes if name == "ordeal-shim"
                 and os.readlink(f"/proc/{pid}/ns/pid") == namespace}
        parents = {pid: int(proc(pid, "stat").rpartition(")")[2].split()[1])
                   for _, _, pid in self.processes}

        def is_of_service(pid: int) -> bool:
            return pid in shims or (pid in parents and is_of_service(parents[pid]))

        return sorted((process for process in self.processes if is_of_service(process.pid)
                       and process.name not in ("ordeal-shim", "ordeal-output")), reverse=True)
