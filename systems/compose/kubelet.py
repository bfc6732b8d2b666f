# SPDX-License-Identifier: Apache-2.0
"""A pod as a role: each container is a service of one node, and so is ordeal-kubelet, which tells
them when to start (systems/kubelet/README.md).

The kubelet's service starts first, and prepares the volumes. It stops last, and its 'stop' deletes
the pod. A boot loses only POD; a kill loses nothing.
"""

import os
import re
import shlex
import zlib
from typing import Any

import limits
import probes
from cluster import MARK, POD_MARK, Container, File, Pod, has_cluster_ip, quantity, whole_number
from known import VOTERS
from mounts import HOST_DIRECTORIES
from names import HOST, forms, publishes
from objects import WRITTEN, at, maps
from probes import POD, quote
from project import (CHANGED, REFUSED, UNTESTED, WARNING, Json, is_true, mapping, sequence, text,
                     valid_name)
from topology import RESERVED
from translate import IDLE, image_path
from unread import OF_MANIFESTS
from values import REFERENCE, literal

# As in systems/kubelet/pod.h and systems/oci/enter.h.
HOSTS, CREATED = "/run/ordeal/pod.hosts", "/data/opt/pod.created"
POD_ID = "/data/opt/pod.id"
READY_PORT = 64998
KUBELET = "kubelet"  # the service
NAMES, RESOLVER = "/data/opt/pod.names", "/run/ordeal/pod.resolver"
IN_MEMORY, ON_DISK = "/run/ordeal/volumes", "/data/opt/volumes"
CONFIG_MAPS = "/data/opt/configmaps"
DONE = "/data/opt/job.done"
DNS_SERVER = "dnsmasq-base"  # its package
SERVICES_MAX = 8
GRACE_MAX_S = 120


def in_shell(word: str) -> str:
    """Quotes a word that may have the pod's name."""
    return f'"$(cat {POD_ID})"'.join(quote(part) if part else "" for part in word.split(POD_MARK))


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
            while one not in self.names and name in (*RESERVED, KUBELET, *self.names.values()):
                name += "-c"
            self.names.setdefault(one, name)
        self.directories: dict[str, str] = {}  # of the volumes that a new pod gets anew
        self.stores: dict[str, str] = {}  # the first volume of each claim and host path

    # ---- volumes ----

    def place(self, name: str) -> str:
        """Returns the volume's directory on the node."""
        volume, files = self.pod.volumes.get(name), self.pod.files.get(name)
        kind = next((key for key in volume or {} if key != "name"), "emptyDir")
        host = f"{text(at(volume, 'hostPath.path'))}/"
        if volume is None or not re.fullmatch(r"\w[\w.-]*", name, re.ASCII):
            self.pod.note(REFUSED, f"volumeMounts: there is no volume '{name}'")
        elif files is not None or kind in ("emptyDir", "ephemeral"):
            secret = any(part in self.secrets.values for file in (files or {}).values()
                         for part in file.content.split(MARK)[1::2])
            parent = IN_MEMORY if secret or at(volume, "emptyDir.medium") == "Memory" else ON_DISK
            return self.directories.setdefault(name, f"{parent}/{name}")
        elif kind == "hostPath" and (host == "//" or host.startswith((*HOST_DIRECTORIES, "/etc/"))):
            self.pod.note(REFUSED, f"hostPath: a node cannot mount the host's {host[:-1]}")
        elif kind == "hostPath":
            name = self.stores.setdefault(os.path.normpath(host), name)
        elif claim := text(at(volume, "persistentVolumeClaim.claimName")):
            if ("PersistentVolumeClaim", self.pod.namespace, claim) not in self.cluster.objects:
                self.pod.note(CHANGED, f"claimName: {claim} is not among the manifests, so it is "
                              "a new claim")
            name = self.stores.setdefault(claim, name)
        elif kind not in OF_MANIFESTS["Volume"]:
            self.pod.note(REFUSED, f"volumes: Ordeal does not know the type '{kind}' of '{name}'")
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
            read_only = (self.pod.is_read_only(mount) or name in self.pod.files) and not any(
                other.startswith(f"{target}/") for other in targets)
            volumes.append(place + literal(f"{inner and '/'}{inner}:{target}") + ":ro" * read_only)
            path = place + (inner and f"/{in_shell(inner)}")
            if name not in self.directories:
                commands.append(f"[ -e {path} ] || {{ mkdir -p {path}; sync; }}")
            elif inner:
                commands.append(f"[ -e {path} ] || mkdir -p {path}")
        # The VOLUME of an image belongs to one container, and each start makes a new one.
        for number, target in enumerate(mapping(one.config.get("Volumes"))):
            if os.path.normpath(target) not in targets:
                place = f"{ON_DISK}/.{self.names[one]}-{number}"
                volumes.append(f"{place}:{literal(target)}")
                commands.append(f"rm -rf {place}")
        volumes += [f"{source}:{target}" for source, target in (
            (HOSTS, "/etc/hosts"), (RESOLVER, "/etc/resolv.conf")) if target not in targets]
        if limit := self.memory_limit(one):
            volumes.append(limits.volume(self.pod.main, limit))
        return volumes, commands

    def memory_limit(self, one: Container) -> int:
        return int(quantity(at(one.spec, "resources.limits.memory")
                            or at(self.pod.spec, "resources.limits.memory") or "0"))

    def write(self, file: File) -> str:
        """Returns a command that prints the file."""
        decode = " | busybox base64 -d" * file.encoded
        if file.source:
            path = f"{self.cluster.output}/{WRITTEN}/{file.source}"
            self.cluster.new_files[path] = file.content
            copy = f"{CONFIG_MAPS}/{file.source}"
            self.role.setdefault("files", {})[copy] = self.cluster.relative(path)
            return f"cat {quote(copy)}{decode}"
        words = [in_shell(part) if index % 2 == 0 else
                 REFERENCE.sub(r'"$\1"', self.secrets.template(self.pod.main, MARK + part + MARK))
                 for index, part in enumerate(file.content.split(MARK)) if part]
        return f"printf %s {''.join(words) or quote('')}{decode}"

    def new_pod(self) -> list[str]:
        """The last five characters of its name count up, in letters that Kubernetes uses."""
        first = 10000 + zlib.crc32(self.pod.name.encode()) % 80000
        return [f"if [ ! -e {CREATED} ]; then",
                f"  id=$(cat {POD_ID} 2>/dev/null | tr bcd 013)",
                f"  printf %s $((${{id:-{first}}} + 1)) | tr 013 bcd >{POD_ID}",
                f"  rm -rf {IN_MEMORY} {ON_DISK}; mkdir {ON_DISK}",
                f"  sync {POD_ID} {ON_DISK} {os.path.dirname(ON_DISK)}", "fi"]

    def fill_volumes(self) -> list[str]:
        """For a new pod, and after a boot."""
        filled = [place for name, place in self.directories.items() if name in self.pod.files]
        domain = self.cluster.domain
        search = f"{self.pod.namespace}.svc.{domain} svc.{domain} {domain}"
        lines = [" ".join([f"rm -rf {HOSTS} {RESOLVER}", *filled]),
                 " ".join(["mkdir -p", POD, *self.directories.values()]),
                 f"printf '%s\\n' {quote(f'search {search}')} 'nameserver 127.0.0.1' "
                 f"'options ndots:5' >{RESOLVER}"]
        for name, directory in self.directories.items():
            for inner, file in self.pod.files.get(name, {}).items():
                path = quote(f"{directory}/{inner}")
                if "/" in inner:
                    lines.append("mkdir -p " + quote(f"{directory}/{os.path.dirname(inner)}"))
                lines.append(f"{self.write(file)} >{path}" + f"; chmod {file.mode} {path}" * (
                    file.mode != "644"))
        return [f"if [ ! -e {POD}/.filled ]; then",
                *(f"  {one}" for one in [*lines, f": >{POD}/.filled"]), "fi"]

    # ---- the kubelet's own service ----

    def restart(self, one: Container) -> str:
        """Returns the command for a container whose probe or hook has failed."""
        name = self.names[one]
        file = "" if one is self.pod.main else f"{name}."
        log = "daemon" if one is self.pod.main else name
        grace_s = next((whole_number(seconds, 0, "terminationGracePeriodSeconds") for key in (
            "livenessProbe", "startupProbe") if (seconds := at(
                one.spec, f"{key}.terminationGracePeriodSeconds"))), 0) or self.grace_s
        signal = (text(at(one.spec, "lifecycle.stopSignal")) or text(one.config.get("StopSignal"))
                  or "TERM").removeprefix("SIG")
        return (f"sh /data/opt/.ordeal/{file}stop.sh; sleep 1; "
                f"svc stop {name} --timeout {min(grace_s, GRACE_MAX_S)} --signal {quote(signal)} "
                f"|| svc kill {name}; tr '\\n' '\\0' </data/opt/{file}start.words | "
                f"xargs -0 svc start {name} --log /data/log/{log}.log --")

    def container_options(self, one: Container) -> list[str]:
        name = self.names[one]
        if one.runs_once:
            return [f"--container {name} --once"]
        options = [f"--{key.removesuffix('Probe')} "
                   + shlex.quote(f"{probes.numbers(one, key)} {probe}")
                   for key in probes.PROBES if (probe := probes.action(one, name, key))]
        if hook := probes.action(one, name, "lifecycle.postStart"):
            options.append(f"--post-start {shlex.quote(hook)}")
        if any(not option.startswith("--readiness") for option in options):
            options.append(f"--restart {shlex.quote(self.restart(one))}")
        return [f"--container {name}" + " --sidecar" * one.is_init, *options]

    def host_aliases(self) -> list[str]:
        lines = []
        for alias in maps(self.pod.spec.get("hostAliases")):
            address = text(alias.get("ip"))
            for host in map(text, sequence(alias.get("hostnames"))):
                if re.fullmatch(r"127[.0-9]+|::1", address) and HOST.fullmatch(host):
                    lines.append(f"{address} {host}")
                else:
                    self.pod.note(REFUSED if host in self.pod.main.settings else UNTESTED,
                                  f"hostAliases: '{host}' is not a pod; pods reach only one "
                                  "another")
        return lines

    def pod_options(self) -> list[str]:
        pod, cluster = self.pod, self.cluster
        own = [*forms(cluster, f"{pod.hostname}.{pod.subdomain}", pod.namespace)[:1]
               * bool(pod.subdomain), pod.hostname, pod.kernel_hostname]
        options = [f"--hostname {in_shell(' '.join(dict.fromkeys(own)))}",
                   *(f"--after {one.main.role_name}" for one in pod.predecessors),
                   *(f"--guard {one.main.role_name}:{','.join(map(str, sorted(ports - {0})))}"
                     for one, ports in pod.guards.items() if ports - {0})]
        if aliases := self.host_aliases():
            options.append("--aliases " + quote("\n".join(aliases)))
        if DNS_SERVER in sequence(cluster.own.get("packages")):
            options.append("--dns " + quote(
                f"host-record=kube-dns.kube-system.svc.{cluster.domain},127.0.0.1\n"
                f"synth-domain={pod.namespace}.pod.{cluster.domain},10.0.0.0/8"))
        if any(has_cluster_ip(one) and publishes(one) for one in pod.services):
            options.append("--publish")
        return options

    def service(self) -> Json:
        options = self.pod_options() + [option for one in self.pod.containers
                                        for option in self.container_options(one)]
        run = " \\\n  ".join([f"exec ordeal-kubelet run {self.pod.main.role_name} {NAMES}",
                              *options])
        return {"kubelet": True, "ports": [READY_PORT], "hit_by_default": True,
                "start": "\n".join(["set -e", *self.new_pod(), *self.fill_volumes(), run]),
                "stop": f"rm -rf {POD} {CREATED}; sync {os.path.dirname(CREATED)}"}

    # ---- containers ----

    def start(self, one: Container, directories: list[str]) -> str:
        name, forget = self.names[one], f"ordeal-enter --forget {self.names[one]}"
        lines = ["set -e", f"ordeal-kubelet turn {name}", *directories]
        if is_true(one.spec.get("stdin")):  # it stays open, and nobody writes to it
            lines.append(f"mkfifo {POD}/$$.in; exec <>{POD}/$$.in; rm {POD}/$$.in")
        if not one.runs_once:
            return "\n".join([*lines, forget, f"echo $$ >{POD}/{name}.began", f"exec in-{name}"])
        lines += [f"[ -e {POD}/{name} ] ||" + f" [ -e {DONE} ] ||" * one.job,
                  f"  until {forget}; in-{name}; do sleep 1; done"]
        lines += [f"touch {DONE}"] * (one.job and one is self.pod.containers[-1])
        return "\n".join([*lines, f"touch {POD}/{name}", IDLE])

    def stop(self, one: Container) -> str:
        """The pod is no longer ready when the hook runs."""
        files = f"{POD}/{self.names[one]}"
        hook = probes.action(one, self.names[one], "lifecycle.preStop")
        return f"rm -f {files}.asks" + (
            f"\n! rm {files}.began 2>/dev/null || timeout {self.grace_s} {hook} || "
            "echo preStop failed") * bool(hook)

    def keys(self, one: Container) -> Json:
        """Returns those that a role and a service share."""
        main = self.pod.main
        context = {**mapping(self.pod.spec.get("securityContext")),
                   **mapping(one.spec.get("securityContext"))}
        user, group = text(context.get("runAsUser")), text(context.get("runAsGroup"))
        convert = self.secrets.variable if one is main else (
            lambda service, _, value: self.secrets.template(service, value))
        env = {name: convert(main, name, value)
               for name, value in (self.pod.links | one.variables).items()}
        if limit := self.memory_limit(one):
            limits.add_variables(one, env, limit)
        keys: dict[str, Any] = {
            "image": image_path(self.cluster, one.source) or one.source,
            **{key: [self.secrets.template(main, word) for word in words]
               for key, words in one.words.items()},
            "hostname": literal(self.pod.kernel_hostname), "env": env,
            "user": user and f"{user}:{group}".rstrip(":"),
            "working_dir": text(one.spec.get("workingDir")),
            "stop_signal": text(at(one.spec, "lifecycle.stopSignal")), "stop": self.stop(one)}
        return {key: value for key, value in keys.items() if value}


def add_role(pod: Pod, names: str) -> None:
    """'names' is the path of their file."""
    kubelet, main = Kubelet(pod), pod.main
    mounts = {one: kubelet.mounts(one) for one in pod.containers}
    keys: dict[Container, Json] = {
        one: {**kubelet.keys(one), "volumes": volumes, "start": kubelet.start(one, commands)}
        for one, (volumes, commands) in mounts.items()}
    role, own = main.role, keys.pop(main)
    role["services"] = {KUBELET: kubelet.service()}
    role.setdefault("files", {})[NAMES] = names
    role.update(own, env={**role.get("env", {}), **own.get("env", {})} or None)
    for one, found in keys.items():
        if role["env"]:  # a service inherits those of its role
            found["env"] = {**dict.fromkeys(role["env"]), **found.get("env", {})}
        role["services"][kubelet.names[one]] = {**found, "hit_by_default": True}
    if len(role["services"]) >= SERVICES_MAX:
        pod.note(REFUSED, f"containers: a pod has at most {SERVICES_MAX - 1}; name some under "
                 "'without'")
    if main.job:
        role.update(job=True, setup=":")
        pod.note(CHANGED, "Job: it is repeated until it succeeds, and takes no faults")
        return
    role.update(helper=main.helper or None, restart=True, grace_period=f"{kubelet.grace_s}s")
    pod.note(CHANGED, "restartPolicy: it applies until all are ready; later exits are findings")
    if sum(not one.is_init for one in pod.containers) > 1:
        pod.note(UNTESTED, "containers: they stop one after the other, the server first")
    if main.protocol and not re.search(VOTERS, main.workload) and not any(
            volume.startswith("{data}") for volume in own["volumes"]):
        pod.note(WARNING, "volumes: the server has no claim, so a new pod loses all its data")
