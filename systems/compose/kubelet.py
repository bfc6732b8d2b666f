# SPDX-License-Identifier: Apache-2.0
"""A pod as a role: its containers are the services of one node, whose commands do what the kubelet
does.

Each container waits for the mark of the one before it, and then leaves its own in POD. A graceful
stop removes the mark, and so does a boot; a kill does not. A start that finds no mark begins a new
pod, with empty volumes but for the claims, and with the init containers.
"""

import os
import re
import shlex
from typing import Any

from cluster import MARK, Container, File, Pod, expand, whole_number
from known import VOTERS
from mounts import HOST_DIRECTORIES
from objects import WRITTEN, at, maps
from project import CHANGED, REFUSED, WARNING, Json, is_true, mapping, sequence, text, valid_name
from topology import RESERVED
from translate import IDLE, image_path
from values import REFERENCE, literal

POD = "/run/ordeal/pod"
IN_MEMORY, ON_DISK = "/run/ordeal/volumes", "/data/opt/volumes"
CONFIG_MAPS = "/data/opt/configmaps"
BEGUN, DONE = "/data/opt/pod.begun", "/data/opt/job.done"  # they outlast a pod
READINESS = "readiness"  # the service that opens READY_PORT when the probes have passed
READY_PORT = 64998
SERVICES_MAX = 8
GRACE_MAX_S = 120
PROBE_S = 30
OPTIONAL = ("readinessProbe", "preStop", "postStart")  # 'without' may name them


def quote(word: str) -> str:
    return literal(shlex.quote(word))


def connects(host: str, port: int) -> str:
    return f"busybox nc -w 2 {host} {port} -e true"


class Kubelet:
    def __init__(self, pod: Pod) -> None:
        self.pod, self.cluster, self.role = pod, pod.cluster, pod.main.role
        self.secrets = pod.cluster.secrets
        grace_s = whole_number(pod.spec.get("terminationGracePeriodSeconds"), 30,
                               "terminationGracePeriodSeconds")
        self.grace_s = min(max(grace_s, 1), GRACE_MAX_S)
        if grace_s > GRACE_MAX_S:
            pod.note(CHANGED, f"terminationGracePeriodSeconds: it is at most {GRACE_MAX_S}")
        self.names = {pod.main: pod.main.role_name}  # of their services
        for one in pod.containers:
            name = valid_name(one.label, 27)
            while one not in self.names and name in (*RESERVED, READINESS, *self.names.values()):
                name += "-c"
            self.names.setdefault(one, name)
        self.directories: dict[str, str] = {}  # of the volumes that a new pod gets anew

    # ---- volumes ----

    def place(self, name: str) -> str:
        """Returns the volume's directory on the node."""
        volume, files = self.pod.volumes.get(name), self.pod.files.get(name)
        kind = next((key for key in volume or {} if key != "name"), "emptyDir")
        host = f"{text(at(volume, 'hostPath.path'))}/"
        claim = text(at(volume, "persistentVolumeClaim.claimName"))
        if volume is None or not re.fullmatch(r"\w[\w.-]*", name, re.ASCII):
            self.pod.note(REFUSED, f"volumeMounts: there is no volume '{name}'")
        elif files is not None or kind in ("emptyDir", "ephemeral"):
            secret = any(part in self.secrets.values for file in (files or {}).values()
                         for part in file.content.split(MARK)[1::2])
            parent = IN_MEMORY if secret or at(volume, "emptyDir.medium") == "Memory" else ON_DISK
            return self.directories.setdefault(name, f"{parent}/{name}")
        elif kind == "hostPath" and (host == "//" or host.startswith((*HOST_DIRECTORIES, "/etc/"))):
            self.pod.note(REFUSED, f"hostPath: a node cannot mount the host's {host[:-1]}")
        elif kind == "hostPath" or claim:
            self.pod.note(CHANGED, f"{kind}: each pod keeps a '{name}' of its own, at first empty")
        elif kind != "persistentVolumeClaim":
            self.pod.note(REFUSED, f"volumes: the type '{kind}' of '{name}' is not supported")
        return f"{{data}}/{name}"

    def mounts(self, one: Container) -> tuple[list[str], list[str]]:
        """Returns its 'volumes', and the commands that make their directories."""
        volumes, commands = [], []
        targets = [os.path.normpath("/" + text(mount.get("mountPath")).lstrip("/"))
                   for mount in one.mounts]
        for mount, target in zip(one.mounts, targets):
            name, inner = text(mount.get("name")), one.sub_path(mount)
            place = self.place(name)
            if ":" in target + inner:
                self.pod.note(REFUSED, f"volumeMounts: the path {target} has a colon")
            read_only = (is_true(mount.get("readOnly")) or name in self.pod.files) and not any(
                other.startswith(f"{target}/") for other in targets)
            volumes.append(place + literal(f"{inner and '/'}{inner}:{target}") + ":ro" * read_only)
            path = place + (inner and f"/{quote(inner)}")
            if name not in self.directories:
                commands.append(f"[ -e {path} ] || {{ mkdir -p {path}; sync; }}")
            elif inner:
                commands.append(f"[ -e {path} ] || mkdir -p {path}")
        # Kubernetes does not keep the VOLUME of an image.
        for number, target in enumerate(mapping(one.config.get("Volumes"))):
            if os.path.normpath(target) not in targets:
                volumes.append(f"{ON_DISK}/.{self.names[one]}-{number}:{literal(target)}")
        return volumes, commands

    def write(self, file: File) -> str:
        """Returns a command that prints the file."""
        decode = " | busybox base64 -d" * file.encoded
        if file.source:
            path = f"{self.cluster.output}/{WRITTEN}/{file.source}"
            self.cluster.new_files[path] = file.content
            copy = f"{CONFIG_MAPS}/{file.source}"
            self.role.setdefault("files", {})[copy] = self.cluster.relative(path)
            return f"cat {quote(copy)}{decode}"
        words = [quote(part) if index % 2 == 0 else
                 REFERENCE.sub(r'"$\1"', self.secrets.template(self.pod.main, MARK + part + MARK))
                 for index, part in enumerate(file.content.split(MARK)) if part]
        return f"printf %s {''.join(words) or quote('')}{decode}"

    def new_pod(self) -> list[str]:
        lines = []
        if self.pod.previous:
            ready = connects(self.pod.previous.main.role_name, READY_PORT)
            lines += [f"until [ -e {BEGUN} ] || {ready} 2>/dev/null; do sleep 0.5; done",
                      f"touch {BEGUN}; sync {BEGUN} {os.path.dirname(BEGUN)}"]
        lines += [f"rm -rf {IN_MEMORY} {ON_DISK}",
                  " ".join(["mkdir -p", POD, ON_DISK, *self.directories.values()])]
        for name, directory in self.directories.items():
            for inner, file in self.pod.files.get(name, {}).items():
                path = quote(f"{directory}/{inner}")
                if "/" in inner:
                    lines.append("mkdir -p " + quote(f"{directory}/{os.path.dirname(inner)}"))
                lines.append(f"{self.write(file)} >{path}" + f"; chmod {file.mode} {path}" * (
                    file.mode != "644"))
        return [f'if [ -z "$(ls {POD} 2>/dev/null)" ]; then', *(f"  {one}" for one in lines), "fi"]

    # ---- probes and hooks ----

    def action(self, one: Container, key: str, limit_s: int) -> str:
        """Returns the command of a probe or a hook; "" without one."""
        keys = mapping(at(one.spec, key))
        if not keys or self.cluster.omits(key.rpartition(".")[2]):
            return ""
        if "sleep" in keys:
            return f"sleep {min(whole_number(at(keys, 'sleep.seconds'), 0, 'seconds'), limit_s)}"
        if "exec" in keys:
            words = list(map(text, sequence(at(keys, "exec.command")))) or ["true"]
            if key.endswith("Probe"):
                written = {text(entry.get("name")): text(entry["value"])
                           for entry in maps(one.spec.get("env")) if "value" in entry}
                words = [expand(word, written) for word in words]
            return f"timeout {limit_s} in-{self.names[one]} {' '.join(map(quote, words))}"
        how = next((how for how in ("httpGet", "tcpSocket", "grpc") if how in keys), "")
        request = mapping(keys.get(how))
        port, host = one.port(request.get("port")), text(request.get("host"))
        host = quote(host) if host else "{address}"
        if not port:
            self.pod.note(REFUSED, f"{key}: {one.label} has no port '{text(request.get('port'))}'")
        if how == "httpGet" and request.get("scheme") in (None, "HTTP"):
            headers = "".join(" --header " + quote(f"{header.get('name')}: {header.get('value')}")
                              for header in maps(request.get("httpHeaders")))
            path = quote("/" + text(request.get("path")).removeprefix("/"))
            return (f"timeout {limit_s} busybox wget -q -Y off -O /dev/null{headers} "
                    f"http://{host}:{port}{path}")
        if how != "tcpSocket":
            self.pod.note(CHANGED, f"{key}: with HTTPS or gRPC it only connects")
        return connects(host, port)

    def readiness(self, awaited: bool) -> Json | None:
        probes = {one: self.action(one, "readinessProbe", PROBE_S)
                  for one in self.pod.containers if not one.runs_once}
        if not (awaited or self.pod.main.job or any(probes.values())):
            return None
        lines = [f"until [ -e {POD}/{self.names[self.pod.containers[-1]]} ]; do sleep 0.2; done",
                 *(f"until {probe}; do sleep 1; done" for probe in probes.values() if probe),
                 f"exec busybox httpd -f -p {READY_PORT} -h {POD}"]
        # A pod may become ready only after the user's 'init', which waits for all ports.
        ports = {} if "init" in self.cluster.own and not self.pod.main.job else {
            "ports": [READY_PORT]}
        return {"start": "\n".join(lines), **ports, "hit_by_default": True}

    # ---- containers ----

    def start(self, one: Container, directories: list[str]) -> str:
        containers, name = self.pod.containers, self.names[one]
        index = containers.index(one)
        lines = ["set -e", *(self.new_pod() if index == 0 else [
            f"until [ -e {POD}/{self.names[containers[index - 1]]} ]; do sleep 0.2; done"])]
        lines += directories
        forget = f"ordeal-enter --forget {name}"
        if one.runs_once:
            over = DONE if one.job else f"{POD}/{self.names[containers[-1]]}"
            lines += [f"[ -e {POD}/{name} ] || [ -e {over} ] ||",
                      f"  until {forget}; in-{name}; do sleep 1; done"]
            lines += [f"touch {DONE}"] * (one.job and one is containers[-1])
            return "\n".join([*lines, f"touch {POD}/{name}", IDLE])
        lines += [forget, f"touch {POD}/{name}"]
        if hook := self.action(one, "lifecycle.postStart", GRACE_MAX_S):
            lines.append(f"({hook} &)")
        return "\n".join([*lines, f"exec in-{name}"])

    def stop(self, one: Container) -> str:
        mark, hook = f"{POD}/{self.names[one]}", self.action(one, "lifecycle.preStop", self.grace_s)
        return f"[ ! -e {mark} ] || {hook} || echo preStop failed\n" * bool(hook) + f"rm -f {mark}"

    def keys(self, one: Container) -> Json:
        """Returns those that a role and a service share."""
        main = self.pod.main
        context = {**mapping(self.pod.spec.get("securityContext")),
                   **mapping(one.spec.get("securityContext"))}
        user, group = text(context.get("runAsUser")), text(context.get("runAsGroup"))
        convert = self.secrets.variable if one is main else (
            lambda service, _, value: self.secrets.template(service, value))
        keys: dict[str, Any] = {
            "image": image_path(self.cluster, one.source) or one.source,
            **{key: [self.secrets.template(main, word) for word in words]
               for key, words in one.words.items()},
            "hostname": literal(self.pod.hostname),
            "env": {name: convert(main, name, value) for name, value in one.variables.items()},
            "user": user and f"{user}:{group}".rstrip(":"),
            "working_dir": text(one.spec.get("workingDir")),
            "stop_signal": text(at(one.spec, "lifecycle.stopSignal")), "stop": self.stop(one)}
        return {key: value for key, value in keys.items() if value}


def add_role(pod: Pod, awaited: bool) -> None:
    """'awaited': the next pod starts when this one is ready."""
    kubelet, main = Kubelet(pod), pod.main
    mounts = {one: kubelet.mounts(one) for one in pod.containers}
    keys: dict[Container, Json] = {
        one: {**kubelet.keys(one), "volumes": volumes, "start": kubelet.start(one, commands)}
        for one, (volumes, commands) in mounts.items()}
    role, own = main.role, keys.pop(main)
    role.update(own, env={**role.get("env", {}), **own.get("env", {})} or None)
    role["services"] = {}
    for one, found in keys.items():
        if role["env"]:  # a service inherits those of its role
            found["env"] = {**dict.fromkeys(role["env"]), **found.get("env", {})}
        role["services"][kubelet.names[one]] = {**found, "hit_by_default": True}
    if readiness := kubelet.readiness(awaited):
        role["services"][READINESS] = readiness
    if len(role["services"]) >= SERVICES_MAX:
        pod.note(REFUSED, f"containers: a pod has at most {SERVICES_MAX - 1}, and its probes; name "
                 "some under 'without'")
    role["services"] = role["services"] or None
    if main.job:
        role.update(job=True, setup=":")
        pod.note(CHANGED, "Job: it is repeated until it succeeds, and takes no faults")
        return
    role.update(helper=main.helper or None, restart=True, grace_period=f"{kubelet.grace_s}s")
    pod.note(CHANGED, "restartPolicy: it applies until all are ready; later exits are findings")
    if main.protocol and not re.search(VOTERS, main.workload) and not any(
            volume.startswith("{data}") for volume in own["volumes"]):
        pod.note(WARNING, "volumes: the server has no claim, so a new pod loses all its data")
