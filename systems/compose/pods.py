# SPDX-License-Identifier: Apache-2.0
"""Translates manifests into a system (docs/SYSTEM.md): finds the pods, their names and
their order of start."""

import contextlib
import copy
import re

import clients
import known
import kubelet
import names
import probes
import topology
import unfit
from caller import Refusal, within
from cluster import Cluster, Container, Pod, whole_number
from fields import WORKLOADS
from objects import OWN_FILE, at, maps, name_of
from project import (CHANGED, DROPPED, REFUSED, SCRIPT, UNTESTED, WARNING, Json, is_true, mapping,
                     sequence, text, valid_name)
from translate import describe

ALIASES_MAX = 32
PODS_MAX = 256  # before those that only watch are left out
CLASSES = ["crash", "partition", "pause", "power", "clock", "network"]
CLASS_OF_KEY = {"members": "membership", "downstream": "downstream"}
GENERATED = "start stop setup install prepare image services count nodes volumes".split()
WATCHERS = rf"{known.OBSERVERS}|metrics|.*reloader.*|.*-reload"
# A container that watches in order to act, unless it only reports on that.
ACTORS = r"^(?!.*(exporter|metrics)).*(failover|sentinel|leader|elect|quorum|split-?brain|fenc)"
MINIMUM_KEYS = {"HorizontalPodAutoscaler": "minReplicas", "ScaledObject": "minReplicaCount"}
TUNING = r"sysctl|transparent_hugepage|/proc/sys/|ulimit"


def hooks_of(workload: Json) -> list[str]:
    return re.findall(r"[\w-]+", text(mapping(at(workload, "metadata.annotations")).get(
        "helm.sh/hook")))


def note_lost_files(pod: Pod, spec: Json) -> None:
    """Of an init container that is left out. What else is wrong with it no longer matters."""
    notes, copies = copy.deepcopy(pod.cluster.notes), {}
    with contextlib.suppress(Refusal):
        absent = Container(pod, spec, True)
        copies = {one: absent.copies_for(one) for one in pod.containers if not one.is_init}
    pod.cluster.notes = notes
    for one, files in copies.items():
        if files:
            one.lacks += "".join(f"{content}\n" for path, content in files.items()
                                 if not re.search(SCRIPT, path))
            pod.note(WARNING, f"container {one.label}: it lacks {min(files)}, which "
                     f"{absent.label} would copy")


def hand_over(pod: Pod) -> None:
    """A file that an init container copies is a setting of the container that gets it."""
    for giver in (one for one in pod.containers if one.is_init):
        for one in (one for one in pod.containers if not one.is_init):
            files = giver.copies_for(one)
            giver.handed += files.values()
            one.mounted.update(files | one.mounted)
    for spec in maps(pod.spec.get("initContainers")):
        if spec.get("name") in pod.cluster.without:
            note_lost_files(pod, spec)


def add_containers(pod: Pod) -> None:
    cluster, regular = pod.cluster, maps(pod.spec.get("containers"))
    for index, spec in enumerate(maps(pod.spec.get("initContainers")) + regular):
        name, image = text(spec.get("name")), text(spec.get("image"))
        is_init = index < len(maps(pod.spec.get("initContainers")))
        base = re.sub("[:@].*", "", image.rsplit("/", 1)[-1])
        if cluster.omits(name):
            continue
        if name in cluster.keep:
            cluster.matched.add(name)
            pod.containers.append(Container(pod, spec, is_init))
        elif not is_init and spec is not regular[0] and not re.search(ACTORS, name) and any(
                re.fullmatch(WATCHERS, word) for word in (name, base)):
            pod.note(UNTESTED, f"container {name}: it looks like monitoring, or a reloader; "
                     f"'keep: [{name}]' in {OWN_FILE} keeps it")
        elif is_init and is_true(at(spec, "securityContext.privileged")) and re.search(
                TUNING, str([name, spec.get("command"), spec.get("args")])):
            pod.note(DROPPED, f"container {name}: it tunes the kernel, which a pod cannot do here")
        else:
            pod.containers.append(Container(pod, spec, is_init))
    if all(one.is_init for one in pod.containers):
        raise Refusal("its pods have no 'containers'")
    hand_over(pod)
    for one in pod.containers:
        one.ports = topology.tcp_ports(one, one.keys["ports"])
        if not one.is_init:
            topology.recognise(one)


def replicas_of(cluster: Cluster, workload: Json) -> int:
    """An autoscaler raises them to its minimum, unless they are 0."""
    count = whole_number(at(workload, "spec.replicas"), 1, "replicas")
    for scaler in cluster.all(*MINIMUM_KEYS):
        target, key = mapping(at(scaler, "spec.scaleTargetRef")), MINIMUM_KEYS[scaler["kind"]]
        if (target.get("kind") or "Deployment", target.get("name"), cluster.space_of(scaler)) == (
                workload["kind"], name_of(workload), cluster.space_of(workload)):
            least = whole_number(at(scaler, f"spec.{key}"), 1, key)
            if 0 < count < least:
                count = least
                cluster.note(CHANGED, f"replicas: they are {count}, the autoscaler's {key}",
                             name_of(workload))
    return count


def pods_of(cluster: Cluster, workload: Json) -> list[Pod]:
    spec, name = mapping(workload.get("spec")), name_of(workload)
    count = replicas_of(cluster, workload)
    first = whole_number(at(spec, "ordinals.start"), 0, "ordinals.start")
    if hooks_of(workload) and not {"pre-install", "post-install"} & set(hooks_of(workload)):
        cluster.note(DROPPED, "helm.sh/hook: an install does not run it", name)
        return []
    if count > topology.NODES_MAX:
        raise Refusal(f"'replicas' must be 0 to {topology.NODES_MAX}")
    if count == 0:
        cluster.note(DROPPED, "pods: 'replicas' is 0", name)
    if workload["kind"] == "DaemonSet":
        cluster.note(UNTESTED, "DaemonSet: it gets one pod", name)
    pods = [Pod(cluster, workload, first + index) for index in range(count)]
    for index, pod in enumerate(pods):
        if pod.kind == "StatefulSet" and spec.get("podManagementPolicy") != "Parallel":
            pod.predecessors = pods[:index]
        if pod.kind == "Pod" and pod.spec.get("restartPolicy") in ("Never", "OnFailure"):
            pod.kind = "Job"
        add_containers(pod)
    return pods


# ---- names ----


def name_roles(cluster: Cluster, pods: list[Pod]) -> None:
    """A pod's role has the pod's name, unless that is too long or means another node."""
    stems: dict[int, str] = {}
    for workload in {id(pod.workload): pod.workload for pod in pods}.values():
        own = [pod for pod in pods if pod.workload is workload]
        stem = name = valid_name(name_of(workload), 27).rstrip("-")
        number = 0
        while name in (*stems.values(), *topology.RESERVED) or re.fullmatch(r"n\d+", name) or any(
                host in (name + pod.suffix, f"{name}{pod.suffix}-1") for pod in own
                for other in pods if other is not pod for host in other.main.hosts):
            number += 1
            name = f"{stem[:23]}-s{number}"
        stems[id(workload)] = name
    for pod in pods:
        main = pod.main
        main.role_name = stems[id(pod.workload)] + pod.suffix
        first = next(one for one in pods if one.main is main.group[0])
        if pod.suffix:
            main.role["group"] = stems[id(first.workload)]
        if first.workload is not pod.workload:
            pod.note(CHANGED, f"pods: they count as replicas of {name_of(first.workload)}")
        hosts = [host for host in dict.fromkeys(main.hosts[1:])
                 if re.fullmatch(r"[\w.-]{1,253}", host, re.ASCII) and host != main.role_name]
        main.role["aliases"] = hosts[:ALIASES_MAX]
        if hosts[ALIASES_MAX:]:
            pod.note(DROPPED, f"host name '{hosts[ALIASES_MAX]}': clients resolve at most "
                     f"{ALIASES_MAX} of a pod")


# ---- the system ----


def spare_addresses(cluster: Cluster, pinned: list[Pod]) -> None:
    """The others get the class 'address' by their 'grace_period', where the provider has it."""
    own = cluster.own
    classes = sequence(own.get("tolerates")) or [*CLASSES, "address", *(
        name for key, name in CLASS_OF_KEY.items()
        if any(key in keys for keys in (own, *cluster.roles.values())))]
    for pod in pinned if "address" in classes else []:
        pod.main.role["tolerates"] = [name for name in classes if name != "address"]
        pod.note(UNTESTED, "pods: they keep their addresses, which stand for that of a Service")


def check_own(cluster: Cluster) -> None:
    workloads = [name_of(one) for one in cluster.all(*WORKLOADS)]
    for name, keys in (("", cluster.own), *cluster.roles.items()):
        place = f"{OWN_FILE}: roles: {name}" if name else OWN_FILE
        if name and name not in workloads:
            raise Refusal(f"{place}: there is no such workload; there are {', '.join(workloads)}")
        if key := next((key for key in GENERATED if key in keys), None):
            raise Refusal(f"{place}: '{key}' comes from the manifests"
                          + "; 'images' replaces an image" * (key == "image"))
        if name and "init" in keys:
            raise Refusal(f"{place}: 'init' belongs at the top level")
    for key, wanted, what in (("images", cluster.sources, "no container has the image"),
                              ("keep", cluster.keep, "no container is"),
                              ("without", cluster.without, "no object or container is")):
        for name in wanted:
            if name not in cluster.matched and name not in probes.OPTIONAL:
                raise Refusal(f"{OWN_FILE}: {key}: {what} '{name}'")


def find_pods(cluster: Cluster) -> list[Pod]:
    pods: list[Pod] = []
    for workload in sorted(cluster.all(*WORKLOADS), key=lambda one: (
            one["kind"] != "StatefulSet", one["kind"] == "Job",
            bool(re.search(known.VOTERS, name_of(one))))):
        with within(f"{workload['kind']} {name_of(workload)[:64]}"):
            pods += pods_of(cluster, workload)
        if len(pods) > PODS_MAX or len(cluster.all(*WORKLOADS)) > PODS_MAX:
            raise Refusal(f"there are more than {PODS_MAX} pods or workloads; a system has at most "
                          f"{topology.NODES_MAX} nodes")
    if all(pod.kind == "Job" for pod in pods):
        causes = [line for line in cluster.note_lines() if line.startswith(REFUSED)]
        raise Refusal("; ".join(["the manifests have no StatefulSet, Deployment or Pod that keeps "
                                 "running",
                                 *causes[:2]]))
    return pods


def images(given: Json) -> list[str]:
    cluster = Cluster(given)
    unfit.note_objects(cluster)
    return [one.source for pod in find_pods(cluster) for one in pod.containers]


def translate(given: Json) -> Json:
    cluster = Cluster(given)
    unfit.note_objects(cluster)
    unfit.note_fields(cluster)
    pods = find_pods(cluster)
    check_own(cluster)
    names.add_hosts(cluster, pods)
    cluster.services = [pod.main for pod in pods]
    topology.arrange(cluster)
    pods = [pod for pod in pods if pod.main in cluster.services]
    name_roles(cluster, pods)
    for pod in pods:
        topology.choose_ports(pod.main)
        if not pod.main.job:
            pod.main.role["after"] = [one.main.role_name for one in pods if one.main.job
                                      and "pre-install" in hooks_of(one.workload)]
    spare_addresses(cluster, names.add_services(cluster, pods))
    unfit.note_shared_claims(pods)
    if any(map(unfit.asks_dns, pods)):
        cluster.own["packages"] = list(dict.fromkeys(
            [*sequence(cluster.own.get("packages")), kubelet.DNS_SERVER]))
    names_file = names.write(cluster, pods)
    choice = clients.choose(cluster, cluster.secrets)
    for pod in pods:
        with within(f"{pod.kind} {name_of(pod.workload)[:64]}"):
            kubelet.add_role(pod, names_file)
            unfit.note_pod(pod)
    cluster.name = (choice.group or cluster.services)[0].workload
    return describe(cluster, choice, [one.source for pod in pods for one in pod.containers])
