# SPDX-License-Identifier: Apache-2.0
"""Services: which names lead to which pods, and when. ordeal-kubelet resolves them from one file
(systems/kubelet/README.md)."""

import re
from collections import Counter

from caller import Refusal
from cluster import LABEL, Cluster, Pod, has_cluster_ip
from objects import WRITTEN, at, maps, name_of
from project import REFUSED, UNTESTED, WARNING, Json, is_true, mapping, sequence, text

SERVICES_MAX = 500
HOST = re.compile(r"[\w.-]{1,253}", re.ASCII)


def selected(cluster: Cluster, service: Json, pods: list[Pod]) -> list[Pod]:
    """A Job has ended, and so has left its Services, before the test begins."""
    selector = mapping(at(service, "spec.selector"))
    return [pod for pod in pods if selector and pod.kind != "Job"
            and pod.namespace == cluster.space_of(service)
            and all(pod.labels.get(key) == value for key, value in selector.items())]


def publishes(service: Json) -> bool:
    return is_true(at(service, "spec.publishNotReadyAddresses"))


def forms(cluster: Cluster, name: str, namespace: str) -> list[str]:
    """Returns what the search domains of a pod make equal, the whole name first."""
    return [f"{name}.{namespace}.svc.{cluster.domain}", f"{name}.{namespace}.svc",
            f"{name}.{namespace}", name]


def target_port(port: Json, pod: Pod) -> int:
    return max(one.port(port.get("targetPort") or text(port.get("port")))
               for one in pod.containers)


def add_hosts(cluster: Cluster, pods: list[Pod]) -> None:
    """The main container now stands for its pod. Its hosts are those that clients resolve."""
    if len(cluster.all("Service")) > SERVICES_MAX:
        raise Refusal(f"there are {len(cluster.all('Service'))} Services; the limit is "
                      f"{SERVICES_MAX}")
    for pod in pods:
        main = pod.main
        for one in pod.containers:
            one.own_settings = one.settings
        main.name, main.hosts = pod.name, [pod.name]
        main.settings = "\n".join([main.settings] + [one.settings for one in pod.containers
                                                     if one is not main])
        main.ports = list(dict.fromkeys(main.ports + [
            port for one in pod.containers for port in one.ports if main.ports]))
        if pod.subdomain:
            main.hosts += forms(cluster, f"{pod.hostname}.{pod.subdomain}", pod.namespace)
            if not any(name_of(one) == pod.subdomain and selected(cluster, one, [pod])
                       for one in cluster.all("Service")):
                pod.note(WARNING, f"serviceName: no Service {pod.subdomain} selects the pods, so "
                         "their names do not resolve")
    everything = "\n".join(pod.main.settings for pod in pods)
    for service in sorted(cluster.all("Service"), key=lambda one: name_of(one) not in everything):
        for pod in selected(cluster, service, pods):
            pod.main.hosts += forms(cluster, name_of(service), cluster.space_of(service))
            pod.services.append(service)
    for pod in pods:
        if re.search(rf"{re.escape(cluster.domain)}\.(?!\w)", everything):
            pod.main.hosts += [f"{one}." for one in pod.main.hosts if one.endswith(cluster.domain)]
        offered = [target_port(port, pod) for service in pod.services if has_cluster_ip(service)
                   for port in maps(at(service, "spec.ports"))]
        pod.main.offered = [port for port in offered if port in pod.main.ports]


def dials(pod: Pod, name: str, rest: str = r"(:\d|\.[a-z$])") -> bool:
    """Whether its settings have the name as a host, and not as one that it advertises."""
    if name not in pod.main.settings:
        return False
    settings = re.sub(r"(?i)(advertis|announce)[\w.-]*[= :'\"]+\S+", "", pod.main.settings)
    return bool(re.search(rf"(?<![\w.-])(?<![^/]/){re.escape(name)}{rest}", settings))


def check_ports(cluster: Cluster, service: Json, behind: Pod, users: list[Pod]) -> None:
    name = name_of(service)
    declared = [number for one in behind.containers for number in one.ports]
    for port in maps(at(service, "spec.ports")):
        outer, inner = text(port.get("port")), target_port(port, behind)
        target = inner or text(port.get("targetPort"))
        if declared and inner not in declared and port.get("protocol") in (None, "TCP"):
            cluster.note(UNTESTED, f"targetPort: no container declares {target}, and clients "
                         "connect to the pods directly", name)
        if str(inner) != outer and any(
                not dials(pod, name, r"[\w.-]*:\d")
                or dials(pod, name, rf"[\w.-]*:{re.escape(outer)}\b") for pod in users):
            cluster.note(REFUSED, f"Service {name}: nothing forwards its port {outer} to "
                         f"{target}; make them equal")


def add_guards(service: Json, behind: list[Pod], users: list[Pod]) -> None:
    """A cluster IP leads to no unready pod, even for a client that has resolved it long ago. A
    pod that may also know the other's own address is left alone."""
    for user in users if not publishes(service) else ():
        for pod in behind:
            if pod.main not in user.main.group and not any(
                    (publishes(other) or not has_cluster_ip(other))
                    and name_of(other) in user.main.settings for other in pod.services):
                user.guards.setdefault(pod, set()).update(
                    target_port(port, pod) for port in maps(at(service, "spec.ports")))


def add_services(cluster: Cluster, pods: list[Pod]) -> list[Pod]:
    """Returns the pods that others reach at an address which Kubernetes would keep."""
    pinned, alone = [], []
    counts = Counter(map(name_of, cluster.all("Service")))
    for service in cluster.all("Service"):
        name, behind = name_of(service), selected(cluster, service, pods)
        stem = name.upper().replace("-", "_") + "_SERVICE_"
        space = re.escape(cluster.space_of(service))
        users = [pod for pod in pods if dials(pod, name, rf"(:\d|\.{space}\b)")
                 or stem in pod.main.settings or (behind and pod not in behind and (
                     pod.workload is not behind[0].workload and dials(pod, name, r"(?![\w-])")))]
        if users and not behind:
            cluster.note(REFUSED, f"Service {name}: it leads to no pod of the manifests; nodes "
                         "reach only one another")
        for other in sorted({found for pod in pods if name in pod.main.settings for found in
                             re.findall(rf"(?<![\w-]){re.escape(name)}\.({LABEL})\.svc\b",
                                        pod.main.settings)} - {cluster.space_of(service)}):
            cluster.note(REFUSED, f"Service {name}: pods look for it in the namespace {other}, "
                         f"but it is in {cluster.space_of(service)}")
        if counts[name] > 1:
            cluster.note(REFUSED, f"Service {name}: it is in several namespaces, which share their "
                         "host names here")
        if not has_cluster_ip(service) or not behind:
            continue
        check_ports(cluster, service, behind[0], users)
        add_guards(service, behind, users)
        alone += behind if len(behind) == 1 else []
        # Through a Service of them all, replicas only find someone to join.
        if any(not (pod.main.job or pod.main.helper or pod in behind) for pod in users):
            pinned += behind
        if any(dials(pod, name, r"(?![\w-])") for pod in pods):
            cluster.note(UNTESTED, "clusterIP: its name leads to all ports of its pods, and from "
                         "their replicas also to unready ones", name)
        if users and len(behind) > 1:
            cluster.note(UNTESTED, "clusterIP: a pod reaches another pod of the Service only when "
                         "it resolves the name again", name)
    # Scripts put the names together if each replica has a Service of its own.
    return pinned + [pod for pod in alone if len(pod.main.group) > 1 and all(
        other in alone for other in pods if other.workload is pod.workload)]


def lines_of(cluster: Cluster, service: Json, behind: list[Pod]) -> list[str]:
    """The names of pods come first, since a reverse lookup takes the first line."""
    name, space = name_of(service), cluster.space_of(service)
    when = "exists" if publishes(service) else "ready"
    roles = ",".join(pod.main.role_name for pod in behind)
    whole, lines = forms(cluster, name, space)[0], []

    def hosts(name: str) -> str:
        found = forms(cluster, name, space)
        return " ".join(filter(HOST.fullmatch, [*found, f"{found[0]}."]))

    targets = {}
    for pod in behind:
        label = pod.hostname if pod.subdomain == name else pod.main.role_name
        targets[pod] = whole if has_cluster_ip(service) else f"{label}.{whole}"
        if pod.subdomain == name or not has_cluster_ip(service):
            lines.append(f"host {when} {pod.main.role_name} {hosts(f'{label}.{name}')}")
    lines.append(f"{'service' if has_cluster_ip(service) else 'host'} {when} {roles} {hosts(name)}")
    for port in maps(at(service, "spec.ports")):
        named = f"_{text(port.get('name'))}._{text(port.get('protocol')).lower() or 'tcp'}.{whole}"
        for record in filter(HOST.fullmatch, [whole, *[named] * bool(port.get("name"))]):
            lines += [f"srv {'always' if has_cluster_ip(service) else when} {pod.main.role_name} "
                      f"{record},{targets[pod]},{target_port(port, pod)},0,100"
                      for pod in (behind[:1] if has_cluster_ip(service) else behind)
                      if HOST.fullmatch(targets[pod])]
    return lines


def write(cluster: Cluster, pods: list[Pod]) -> str:
    """Returns the path of the file."""
    lines = []
    for service in sorted(cluster.all("Service"), key=has_cluster_ip):
        if behind := selected(cluster, service, pods):
            lines += lines_of(cluster, service, behind)
    for number, pod in enumerate(pods, 1):
        own = filter(HOST.fullmatch, map(text, sequence(pod.main.own.get("aliases"))))
        lines.append(" ".join(["host always", pod.main.role_name, f"n{number}", *own]))
    path = f"{cluster.output}/{WRITTEN}/names"
    cluster.new_files[path] = "".join(f"{line}\n" for line in lines)
    return cluster.relative(path)
