# SPDX-License-Identifier: Apache-2.0
"""Manifests as a Project: each pod is a Service, with the settings that the kubelet would give its
containers."""

import base64
import binascii
import json
import math
import os
import re
import uuid
from collections import ChainMap, Counter
from collections.abc import Mapping
from fnmatch import fnmatch
from fractions import Fraction
from functools import cached_property
from typing import Any, NamedTuple

from caller import Refusal
from fields import WORKLOADS
from objects import OWN_FILE, WRITTEN, at, maps, name_of
from project import (CHANGED, REFUSED, WARNING, Json, Project, Service, is_true, mapping, sequence,
                     text)
from values import SECRET_MIN, Values, literal

# In a text, what only a run knows stands between two such marks: a template, or a secret's name.
MARK = "\0"
ADDRESS = f"{MARK}{{address}}{MARK}"
POD_MARK = "@ordeal-pod@"  # five characters that each new pod gets anew (systems/oci/enter.h)
VALUE_MAX = 128 << 10  # Linux passes no longer variable or argument
VALUES_MAX = 1 << 20  # of one container
ACCOUNT = "kube-api-access"  # the volume of the service account
ACCOUNT_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"
LABEL = r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?"
UNITS = {"": Fraction(1), "m": Fraction(1, 1000),
         **{unit: Fraction(1000 ** power) for power, unit in enumerate("kMGTP", 1)},
         **{f"{unit}i": Fraction(1024 ** power) for power, unit in enumerate("KMGTP", 1)}}
COPYING = r"\b(?:cp|cat|sed|envsubst|install|rsync) [^;&\n]*"
NODE_RESOURCES = {"cpu": "1", "memory": "1Gi"}


class File(NamedTuple):
    """Of a volume that the kubelet fills."""
    content: str  # with marks
    encoded: bool = False  # as base64
    mode: str = ""
    source: str = ""  # CONFIGMAP/KEY


def whole_number(value: Any, default: int, key: str) -> int:
    if value is None:
        return default
    if not re.fullmatch("[0-9]{1,9}", text(value)):
        raise Refusal(f"'{key}' must be a whole number")
    return int(value)


def quantity(value: Any) -> Fraction:
    found = re.fullmatch(r"([0-9]*\.?[0-9]+(?:e[0-9]{1,2})?)([A-Za-z]*)", text(value))
    if not found or found[2] not in UNITS:
        raise Refusal(f"'{text(value)[:40]}' is no quantity")
    return Fraction(found[1]) * UNITS[found[2]]


def octal(mode: Any) -> str:
    """YAML 1.1 reads 0755 as octal, and JSON has 493."""
    found = re.fullmatch("0o?([0-7]{1,4})|([0-9]{1,4})", text(mode) or "0644")
    if not found:
        raise Refusal(f"'{text(mode)[:40]}' is no mode of a file")
    return found[1] or f"{int(found[2]):o}"


def expand(value: str, variables: Mapping[str, str]) -> str:
    """Replaces $(NAME) if it is defined, and $$ by $."""
    added = 0

    def replace(found: re.Match[str]) -> str:
        nonlocal added
        new = "$" if found[1] is None else variables.get(found[1], found[0])
        added += len(new) - len(found[0])
        if added > 0 and len(value) + added > VALUE_MAX:
            raise Refusal(f"{found[0][:64]}: a value may expand to {VALUE_MAX >> 10} KiB")
        return new

    return re.sub(r"\$\$|\$\(([^)]{0,255})\)", replace, value)


def has_cluster_ip(service: Json) -> bool:
    return at(service, "spec.type") != "ExternalName" and "None" not in (
        at(service, "spec.clusterIP"), *sequence(at(service, "spec.clusterIPs")))


def may_create(rights: list[Json], *resources: str) -> bool:
    return any(set(resources) & set(map(text, sequence(rule.get("resources"))))
               and {"create", "*"} & set(map(text, sequence(rule.get("verbs")))) for rule in rights)


def guess_namespace(objects: list[Json], whole: str) -> tuple[str, str]:
    """Returns that of the objects which state none, and the evidence. 'helm template --namespace'
    may leave it out of the objects, and still put it into host names."""
    def spaces(*kinds: str) -> Counter[str]:
        return Counter(text(at(item, "metadata.namespace")) for item in objects
                       if item["kind"] in kinds)

    if (stated := spaces(*WORKLOADS)) and "" not in stated:
        return stated.most_common(1)[0][0], "the workloads state it"
    services = {name_of(item) for item in objects
                if item["kind"] == "Service" and not at(item, "metadata.namespace")}
    for found in re.finditer(rf"(?<![a-z0-9-])({LABEL})\.({LABEL})\.svc\b", whole):
        if found[1] in services:
            return found[2], f"the manifests name {found[0]}"
    if len(others := set(spaces("Service", "StatefulSet", "Deployment")) - {""}) == 1:
        return others.pop(), "a Service or a workload states it"
    return "default", "the manifests state none"


class Secrets(Values):
    """The values of Secrets go into one file, and system.yaml has only their names."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.path = f"{project.output}/{WRITTEN}/secrets.env"
        self.values: dict[str, str] = {}
        self.used: dict[str, str] = {}

    def mark(self, name: str, value: str) -> str:
        name = "SECRET_" + re.sub("[^A-Z0-9]", "_", name.upper())
        while self.values.setdefault(name, value) != value:
            name += "_"
        return value and f"{MARK}{name}{MARK}"

    def reference(self, name: str) -> Json:
        self.used[name] = re.sub(r'["\\$]', r"\\\g<0>", self.values[name])
        self.project.new_files[self.path] = "".join(
            f'{key}="{value}"\n'.replace("\r", "\\r") for key, value in self.used.items())
        return {"secret": name, "file": self.project.relative(self.path)}

    def declare(self, name: str) -> Json:
        """Returns its reference, and warns of a short value."""
        if len(self.values[name]) < SECRET_MIN:
            self.project.note(WARNING, f"Secret: a value of fewer than {SECRET_MIN} characters is "
                              "masked in logs only after a name such as 'password'", name)
        return self.reference(name)

    def named(self, marked: str) -> str:
        """Returns the text with the names of secrets for their values."""
        return "".join((part if part in self.values else "0.0.0.0") if index % 2 else part
                       for index, part in enumerate(marked.split(MARK)))

    def plain(self, marked: str) -> str:
        """Returns the text as a container sees it, to recognise settings in."""
        return "".join(self.values.get(part, "0.0.0.0") if index % 2 else part
                       for index, part in enumerate(marked.split(MARK)))

    def template(self, service: Service, text: str) -> str:
        result = ""
        for index, part in enumerate(text.split(MARK)):
            if index % 2 == 0:
                result += literal(part)
            elif part in self.values:
                service.role.setdefault("env", {})[part] = self.declare(part)
                result += f"${{secret:{part}}}"
            else:
                result += "{" * result.endswith("{") + part
        return result

    def variable(self, service: Service, name: str, value: str) -> Any:
        if value[1:-1] in self.values and value[0] == MARK and re.fullmatch(r"[A-Za-z_]\w*", name):
            return self.declare(value[1:-1])
        return self.template(service, value)

    def option(self, service: Service, value: str, name: str = "") -> Any:
        """A password may be one line of a Secret."""
        written = mapping(getattr(service, "variables", {})).get(name)
        if not value or (written is not None and MARK not in written):
            return value
        found = next((key for key, secret in self.values.items() if secret == value), "")
        if not found and (written or any(value in secret for secret in self.values.values())):
            found = self.mark(name or "login", value).strip(MARK)
        return self.reference(found) if found else value

    def in_file(self, service: Service, name: str, target: str) -> Any:
        return self.option(service, service.mounted.get(target, "").rstrip("\n")) or None


class Cluster(Project):
    OWN = OWN_FILE
    UNIT = "pods"
    SUFFIX = "-pods"

    def __init__(self, given: Json) -> None:
        self.own = dict(given["own"])
        self.roles = mapping(self.take("roles", dict, "a map of workloads to the keys of a role"))
        self.sources = mapping(self.take("images", dict, "a map of images to their replacements"))
        self.without = sequence(self.take("without", list, "a list of names"))
        self.keep = sequence(self.take("keep", list, "a list of containers"))
        chosen = self.take("namespace", str, "a name")
        super().__init__({**given, "name": "", "project": {"services": {}, "x-ordeal": self.own}})
        self.secrets = Secrets(self)
        self.matched: set[str] = set()  # of 'without', 'keep' and 'images'
        whole = json.dumps(given["objects"])
        self.namespace, reason = (chosen, f"{OWN_FILE} sets it") if chosen else guess_namespace(
            given["objects"], whole)
        if not re.fullmatch(LABEL, self.namespace):
            raise Refusal(f"'{self.namespace[:64]}' is no name of a namespace")
        self.facts["names"] = f"in the namespace {self.namespace}, because {reason}" + (
            f"; 'namespace' in {OWN_FILE} sets another" * (not chosen))
        domain = re.search(rf"\.{re.escape(self.namespace)}\.svc\.([a-z0-9.-]+\.[a-z]+)", whole)
        self.domain = domain[1] if domain else "cluster.local"
        # As with 'kubectl apply', a later object replaces an earlier one.
        self.objects = {(item["kind"], self.space_of(item), name_of(item)): item
                        for item in given["objects"]
                        if not self.omits(f"{item['kind']}/{name_of(item)}", item["kind"])}
        self.by_kinds: dict[tuple[str, ...], list[Json]] = {}

    def take(self, key: str, kind: type, what: str) -> Any:
        value = self.own.pop(key, None)
        items = value.values() if isinstance(value, dict) else sequence(value)
        if value is not None and not (isinstance(value, kind) and all(
                isinstance(item, dict if key == "roles" else str) for item in items)):
            raise Refusal(f"{OWN_FILE}: '{key}' must be {what}")
        return value

    def omits(self, *names: str) -> bool:
        found = [name for name in names if name in self.without]
        self.matched.update(found)
        return bool(found)

    def source_of(self, image: str) -> str:
        """A key of 'images' may lack the tag, and the first parts of the name."""
        for name in (image, re.sub("(:[^/:@]*)?(@.*)?$", "", image, count=1)):
            for key, source in self.sources.items():
                if f"/{name}".endswith(f"/{key}"):
                    self.matched.add(key)
                    return str(source)
        return image

    def space_of(self, item: Json) -> str:
        return text(at(item, "metadata.namespace")) or self.namespace

    def all(self, *kinds: str) -> list[Json]:
        if kinds not in self.by_kinds:
            self.by_kinds[kinds] = [item for key, item in self.objects.items() if key[0] in kinds]
        return self.by_kinds[kinds]

    def rights_of(self, account: str) -> list[Json]:
        """Returns the rules that are bound to the service account."""
        roles = {text(at(binding, "roleRef.name"))
                 for binding in self.all("RoleBinding", "ClusterRoleBinding")
                 if any(one.get("name") == account for one in maps(binding.get("subjects")))}
        return [rule for role in self.all("Role", "ClusterRole") if name_of(role) in roles
                for rule in maps(role.get("rules"))]

    @cached_property
    def maker_of_secrets(self) -> str:
        """Returns the first workload that may create them, or ""."""
        return next((f"{one['kind']} {name_of(one)}" for one in self.all("Job", "Deployment")
                     if may_create(self.rights_of(
                         text(at(one, "spec.template.spec.serviceAccountName"))), "secrets")), "")


class Pod:
    def __init__(self, cluster: Cluster, workload: Json, ordinal: int) -> None:
        self.cluster, self.workload, self.kind = cluster, workload, workload["kind"]
        template = workload if self.kind == "Pod" else at(workload, "spec.template")
        self.spec, self.metadata = mapping(at(template, "spec")), mapping(at(template, "metadata"))
        self.namespace = cluster.space_of(workload)
        self.suffix = "" if self.kind in ("Pod", "Job") else f"-{ordinal}"
        self.name = name_of(workload) + self.suffix
        self.own_name = self.name  # as the pod sees it
        if self.suffix and self.kind != "StatefulSet":
            revision = f"-{uuid.uuid5(uuid.NAMESPACE_DNS, name_of(workload)).hex[:10]}" * (
                self.kind == "Deployment")
            self.own_name = f"{name_of(workload)}{revision}-"[:58] + POD_MARK
        self.hostname = text(self.spec.get("hostname")) or self.own_name
        self.subdomain = text(self.spec.get("hostname") and self.spec.get("subdomain"))
        self.labels = dict(mapping(self.metadata.get("labels")))
        self.volumes = {text(one.get("name")): one for one in maps(self.spec.get("volumes"))}
        if self.kind == "StatefulSet":
            self.hostname, self.subdomain = self.name, text(at(workload, "spec.serviceName"))
            self.labels |= {"statefulset.kubernetes.io/pod-name": self.name,
                            "apps.kubernetes.io/pod-index": str(ordinal)}
            self.volumes |= {name_of(claim): {"persistentVolumeClaim": {}}
                             for claim in maps(at(workload, "spec.volumeClaimTemplates"))}
        self.containers: list[Container] = []  # in the order of their start
        self.predecessors: list[Pod] = []  # they must be ready before it is created
        self.services: list[Json] = []  # that select it
        self.guards: dict[Pod, set[int]] = {}  # ports that it reaches only while they are ready
        self.account = text(self.spec.get("serviceAccountName")
                            or self.spec.get("serviceAccount")) or "default"
        self.has_account = ACCOUNT not in self.volumes and is_true(next((
            keys["automountServiceAccountToken"] for keys in (self.spec, cluster.objects.get(
                ("ServiceAccount", self.namespace, self.account), {}))
            if keys.get("automountServiceAccountToken") is not None), True))
        if self.has_account:
            self.volumes[ACCOUNT] = {"downwardAPI": {"items": [
                {"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace"}}]}}

    @cached_property
    def kernel_hostname(self) -> str:
        whole = f"{self.hostname}.{self.subdomain}.{self.namespace}.svc.{self.cluster.domain}"
        return text(self.spec.get("hostnameOverride")) or (
            whole if self.subdomain and is_true(self.spec.get("setHostnameAsFQDN"))
            else self.hostname)

    @cached_property
    def links(self) -> dict[str, str]:
        """The variables of the Services in its namespace."""
        found: dict[str, str] = {}
        for service in self.cluster.all("Service") if is_true(
                self.spec.get("enableServiceLinks") or True) else ():
            ports = maps(at(service, "spec.ports"))
            if not ports or not has_cluster_ip(service) or (
                    self.cluster.space_of(service) != self.namespace):
                continue
            stem = re.sub(r"\W", "_", name_of(service).upper(), flags=re.ASCII)
            host = f"{name_of(service)}.{self.namespace}.svc.{self.cluster.domain}"
            found[f"{stem}_SERVICE_HOST"] = host
            for port in ports:
                number, protocol = text(port.get("port")), text(port.get("protocol")) or "TCP"
                url = f"{protocol.lower()}://{host}:{number}"
                link = f"{stem}_PORT_{number}_{protocol}"
                found.setdefault(f"{stem}_SERVICE_PORT", number)
                found.setdefault(f"{stem}_PORT", url)
                if name := text(port.get("name")).upper().replace("-", "_"):
                    found[f"{stem}_SERVICE_PORT_{name}"] = number
                found |= {link: url, f"{link}_PROTO": protocol.lower(), f"{link}_PORT": number,
                          f"{link}_ADDR": host}
        return found

    def is_read_only(self, mount: Json) -> bool:
        return is_true(mount.get("readOnly")) or is_true(
            at(self.volumes.get(text(mount.get("name"))), "persistentVolumeClaim.readOnly"))

    def note(self, fate: str, what: str) -> None:
        self.cluster.note(fate, what, name_of(self.workload))

    @cached_property
    def main(self) -> "Container":
        """The container that serves clients. Ask when all have been recognised."""
        return max((one for one in self.containers if not one.is_init), key=lambda one: (
            bool(one.protocol and one.keys["ports"]), bool(one.keys["ports"])))

    def field(self, path: str) -> str:
        maps_of = {"labels": self.labels, "annotations": mapping(self.metadata.get("annotations"))}
        if found := re.fullmatch(r"metadata\.(labels|annotations)(?:\['(.*)'\])?", path):
            return text(maps_of[found[1]].get(found[2])) if found[2] else "\n".join(
                f"{key}={json.dumps(value)}" for key, value in sorted(maps_of[found[1]].items()))
        if re.fullmatch(r"status\.(pod|host)IPs?", path):
            return ADDRESS
        fields = {"metadata.name": self.own_name, "metadata.namespace": self.namespace,
                  "metadata.uid": str(uuid.uuid5(uuid.NAMESPACE_DNS, self.name))[:-5] + POD_MARK,
                  "spec.nodeName": f"{MARK}{{node}}{MARK}",
                  "spec.serviceAccountName": self.account}
        if path not in fields:
            self.note(REFUSED, f"fieldRef: a pod has no field '{path}'")
        return fields.get(path, "")

    def resource(self, reference: Json, container: str) -> str:
        name = text(reference.get("containerName")) or container
        specs = maps(self.spec.get("containers")) + maps(self.spec.get("initContainers"))
        resources = next((one.get("resources") for one in specs if one.get("name") == name), None)
        bound, _, what = text(reference.get("resource")).partition(".")
        amount = at(resources, f"{bound}.{what}") or at(resources, f"limits.{what}")
        if amount is None and bound == "limits":
            amount = NODE_RESOURCES.get(what, "1Gi")
            self.note(CHANGED, f"resourceFieldRef: limits.{what} is not set, so it is {amount}")
        return str(math.ceil(quantity(amount or "0")
                             / (quantity(reference.get("divisor") or "1") or 1)))

    def downward(self, source: Json, container: str = "") -> str:
        if "resourceFieldRef" in source:
            return self.resource(mapping(source["resourceFieldRef"]), container)
        if "fileKeyRef" in source:  # it is refused with the other fields
            return ""
        return self.field(text(at(source, "fieldRef.fieldPath")))

    def data(self, kind: str, reference: Json, keys: list[str]) -> dict[str, File]:
        """Returns the entries of a ConfigMap or a Secret, which must have these keys."""
        name = text(reference.get("name") or reference.get("secretName"))
        item = self.cluster.objects.get((kind, self.namespace, name), {})
        clear, coded = ("stringData", "data") if kind == "Secret" else ("data", "binaryData")
        files = {}
        for key, value in mapping(item.get(coded)).items():
            packed = "".join(text(value).split())
            try:
                raw = base64.b64decode(packed, validate=True)
            except (binascii.Error, ValueError):
                raise Refusal(f"{kind} {name}: '{key}' is not base64") from None
            content = raw.decode(errors="replace")
            binary = "\0" in content or content.encode() != raw
            files[key] = File(packed if binary else content, binary)
        files |= {key: File(text(value)) for key, value in mapping(item.get(clear)).items()}
        if not all(re.fullmatch(r"(?!\.\.?$)[\w.-]+", one, re.ASCII)
                   for one in [*files, self.namespace, name or "-"]):
            raise Refusal(f"{kind} {name}: a name or a key has more than letters, digits and -._")
        missing = [key for key in keys if key not in files]
        if (missing or not item) and not is_true(reference.get("optional")):
            maker = self.cluster.maker_of_secrets if kind == "Secret" else ""
            maker = maker and f", and there is no API server in which the {maker} could make it"
            self.note(REFUSED, f"{kind} {name}: " + (
                f"it has no key '{missing[0]}'" if item else
                f"it is not among the manifests{maker}; add it"))
        return {key: file._replace(content=self.cluster.secrets.mark(f"{name}_{key}", file.content))
                if kind == "Secret" else file._replace(source=f"{self.namespace}.{name}/{key}")
                for key, file in files.items()}

    def project(self, source: Json, default_mode: Any) -> dict[str, File]:
        files = {}
        for key, kind in (("configMap", "ConfigMap"), ("secret", "Secret"), ("downwardAPI", "")):
            reference = mapping(source.get(key))
            items = maps(reference.get("items"))
            data = self.data(kind, reference, [text(one.get("key")) for one in items]
                             ) if kind and reference else {}
            for item in items or [{"key": name, "path": name} for name in data]:
                file = data.get(text(item.get("key"))) if kind else File(self.downward(item))
                if file:
                    files[inner_path(item.get("path"))] = file._replace(mode=octal(
                        item.get("mode") or reference.get("defaultMode") or default_mode))
        return files

    def files_of(self, name: str) -> dict[str, File]:
        volume = self.volumes.get(name, {})
        return {path: file for source in maps(at(volume, "projected.sources")) or [volume]
                for path, file in self.project(source, at(volume, "projected.defaultMode")).items()}

    @cached_property
    def files(self) -> dict[str, dict[str, File]]:
        """Of each mounted volume that the kubelet fills, by their paths in it."""
        mounted = {text(mount.get("name")) for one in self.containers for mount in one.mounts}
        return {name: self.files_of(name) for name, volume in self.volumes.items()
                if name in mounted
                and {"configMap", "secret", "downwardAPI", "projected"} & set(volume)}


def inner_path(path: Any) -> str:
    parts = [part for part in text(path).split("/") if part not in ("", ".")]
    if ".." in parts:
        raise Refusal(f"the path '{path[:80]}' leaves its volume")
    return "/".join(parts)


class Container(Service):
    """A pod's main container stands for the pod in the project."""

    def __init__(self, pod: Pod, spec: Json, is_init: bool) -> None:
        self.pod, self.spec, self.is_init = pod, spec, is_init
        self.label = text(spec.get("name"))
        self.mounts = maps(spec.get("volumeMounts"))
        if pod.has_account and not any(one.get("mountPath") == ACCOUNT_PATH for one in self.mounts):
            self.mounts.append({"name": ACCOUNT, "mountPath": ACCOUNT_PATH})
        self.size = 0  # of its variables and words
        self.variables = self.read_variables()  # with marks
        self.words: dict[str, list[str]] = {}
        for key, ours in (("command", "entrypoint"), ("args", "command")):
            words = spec.get(key) or []
            if not isinstance(words, list) or not all(isinstance(word, str) for word in words):
                raise Refusal(f"{self.label}: '{key}' must be a list of texts")
            if words:
                self.words[ours] = [self.expand(word, self.variables) for word in words]
        plain = pod.cluster.secrets.plain
        ports = sorted(maps(spec.get("ports")),
                       key=lambda port: "client" not in text(port.get("name")))
        super().__init__(pod.cluster, self.label, {
            "image": spec.get("image"), **{key: list(map(plain, words))
                                           for key, words in self.words.items()},
            "environment": {name: plain(value) for name, value in self.variables.items()},
            "healthcheck": {"test": at(spec, "readinessProbe.exec.command")},
            "ports": [text(port.get("containerPort")) for port in ports
                      if port.get("protocol") in (None, "TCP")],
            "x-ordeal": dict(mapping(pod.cluster.roles.get(name_of(pod.workload))))})
        if not self.image or not self.label:
            raise Refusal("a container needs a 'name' and an 'image'")
        self.workload = name_of(pod.workload)
        self.source = pod.cluster.source_of(self.image)
        self.config = mapping(self.project.images.get(self.source))
        self.own_settings = ""  # when 'settings' has those of the whole pod
        self.lacks = ""  # the files of an init container that is left out
        self.handed: list[str] = []  # the files that it only copies for others
        self.job = pod.kind == "Job"
        self.runs_once = spec.get("restartPolicy") != "Always" if is_init else self.job

    def expand(self, value: str, variables: dict[str, str]) -> str:
        value = expand(value, ChainMap(variables, self.pod.links))
        self.size += len(value)
        if self.size > VALUES_MAX:
            raise Refusal(f"{self.label}: its variables and arguments may expand to "
                          f"{VALUES_MAX >> 20} MiB")
        return value

    def read_variables(self) -> dict[str, str]:
        pod = self.pod
        found: dict[str, str] = {}
        kinds = {"configMap": "ConfigMap", "secret": "Secret"}
        for source in maps(self.spec.get("envFrom")):
            for key, kind in kinds.items():
                if reference := mapping(source.get(f"{key}Ref")):
                    found |= {text(source.get("prefix")) + name: file.content
                              for name, file in pod.data(kind, reference, []).items()
                              if not file.encoded}
        for entry in maps(self.spec.get("env")):
            name, source = text(entry.get("name")), mapping(entry.get("valueFrom"))
            if not source:
                found[name] = self.expand(text(entry.get("value")), found)
            elif not (keys := [key for key in kinds if f"{key}KeyRef" in source]):
                found[name] = pod.downward(source, self.label)
            else:
                reference = mapping(source[f"{keys[0]}KeyRef"])
                key = text(reference.get("key"))
                if file := pod.data(kinds[keys[0]], reference, [key]).get(key):
                    found[name] = file.content
                    if file.encoded:
                        pod.note(REFUSED, f"env: the value of {name} is not text")
        return found

    def sub_path(self, mount: Json) -> str:
        path = text(mount.get("subPath")) or expand(text(mount.get("subPathExpr")), self.variables)
        secrets = self.pod.cluster.secrets
        plain, named = secrets.plain(path), secrets.named(path)
        # The name of a file is a key of the manifests, and no secret.
        if plain in self.pod.files_of(text(mount.get("name"))):
            return plain
        if plain != named:
            self.pod.note(CHANGED, "subPathExpr: the directory has a Secret's name, not its value")
        return inner_path(named)

    @cached_property
    def mounted(self) -> dict[str, str]:
        texts = {}
        for mount in self.mounts:
            target, inner = text(mount.get("mountPath")).rstrip("/"), self.sub_path(mount)
            for path, file in self.pod.files_of(text(mount.get("name"))).items():
                if not file.encoded and (not inner or f"{path}/".startswith(f"{inner}/")):
                    texts[f"{target}/{path[len(inner):].lstrip('/')}".rstrip("/")] = re.sub(
                        r"(?m)^\s*#.*", "", self.pod.cluster.secrets.plain(file.content))
        return texts

    def neighbours(self) -> list[Service]:
        return [self, *(one for one in self.pod.containers if one is not self)]

    def copies_for(self, other: "Container") -> dict[str, str]:
        """Returns the files that it copies into a volume of the other, by their paths there."""
        places = {text(own.get("mountPath")).rstrip("/"): text(its.get("mountPath")).rstrip("/")
                  for own in self.mounts for its in other.mounts
                  if own.get("name") == its.get("name")
                  and self.sub_path(own) == other.sub_path(its)
                  and not self.pod.files_of(text(own.get("name")))}
        found = {}
        for line in re.findall(COPYING, f"{self.command}\n{self.scripts}"):
            *sources, goal = re.findall(r"(?<![\w}])/[\w./*-]+", line) or [""]
            for own, its in places.items():
                for path, content in self.mounted.items():
                    if f"{goal}/".startswith(f"{own}/") and any(
                            fnmatch(path, one) or path.startswith(one.rstrip("/.") + "/")
                            for one in sources):
                        name = goal[len(own):].strip("/.")
                        whole = "." in name and not name.endswith(".d") and ">>" not in line
                        found[os.path.join(its, name) if whole else
                              os.path.join(its, name, os.path.basename(path))] = content
        return found

    def port(self, port: Any) -> int:
        """Returns the number of a port that may be given by its name; 0 if it has none."""
        number = next((text(one.get("containerPort")) for one in maps(self.spec.get("ports"))
                       if one.get("name") == port), text(port))
        return int(number) if re.fullmatch("[0-9]{1,5}", number) else 0
