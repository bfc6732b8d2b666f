# SPDX-License-Identifier: Apache-2.0
"""Names what manifests have and a run lacks. No object and no key goes unnamed."""

import re

import unread
from cluster import Cluster, Container, Pod, may_create
from fields import HARMLESS, IMITATED, KINDS, KUBERNETES, WORKLOADS
from objects import OWN_FILE, at, maps, name_of
from probes import PID_1
from project import DROPPED, REFUSED, UNTESTED, WARNING, Json, mapping, sequence, text

BUILT_IN = r"|apps|batch|policy|autoscaling|extensions|.*\.k8s\.io"
# The groups of custom resources that only watch, scale or expose pods.
BYSTANDERS = (r"monitoring\..*|.*\.(istio|openshift|traefik|cilium)\.io|(traefik|cilium)\.io"
              r"|keda\.sh|.*grafana.*|operator\.victoriametrics\.com|.*\.gke\.io"
              r"|cloud\.google\.com")

API_CALLS = (r"\bkubectl +[a-z$-]|KUBERNETES_SERVICE_HOST|kubernetes\.default\b"
             r"|serviceaccount/token|peer_discovery_k8s|peer_discovery_backend *= *k8s"
             r"|provider=k8s|PATRONI_KUBERNETES_\w+|DCS_ENABLE_KUBERNETES_API"
             r"|service_registration \"kubernetes\"|discovery.strategy\W+k8s|KUBE_PING"
             r"|kubernetes-api|\[kubernetes_discovery\]"
             r"|discovery.(type|provider)\W+(k8s|kubernetes)")
DNS_QUERIES = (r"(?m)(?:^|[;&|(`!]|\b(?:if|until|while|then|do)\b) *(?:dig|nslookup|drill) +[^\s=]"
               r"|(?i:discovery.srv)|\b_[\w-]+\._(?:tcp|udp)\.|mongodb\+srv|dnssrv\w*\+|peer-finder"
               r"|\.pod\.cluster\.local|^ *resolvers? +[\w.-]+|DNS_PING|(?i:dns.?srv|\bsrv[:_.-])"
               r"|\bhost +-t|peer_discovery_(backend *= *)?dns|akka-dns")
QUOTED = r""""(?:\\.|[^"\\\n])*"|'[^'\n]*'"""
# The second group matches unless the text goes into a pipe, a file or a variable.
PRINTS = (rf"""(?m)(?<![\w./-])(?:echo|printf) ((?:{QUOTED}|[^;&|\n>)`'"])*)"""
          r"($|(?=[;&]|\|\||> ?(?:&2|/dev/std|/proc/1/fd)))?")
FIXED_ADDRESS = r"\b((?:10\.\d+|172\.(?:1[6-9]|2\d|3[01])|192\.168)\.\d+\.\d+):\d"


def group_of(item: Json) -> str:
    return text(item["apiVersion"]).rpartition("/")[0]


def is_custom(group: str) -> bool:
    return not re.fullmatch(BUILT_IN, group) and not re.fullmatch(BYSTANDERS, group)


def note_objects(cluster: Cluster) -> None:
    """Custom resources then leave the cluster, since their kinds may have the names of others."""
    for key, item in list(cluster.objects.items()):
        kind, name = item["kind"], name_of(item)
        if is_custom(group_of(item)):
            cluster.note(REFUSED, f"{kind}: it is a custom resource of {group_of(item)}, and no "
                         "operator runs; import the objects that the operator makes of it", name)
            del cluster.objects[key]
        elif kind not in KUBERNETES:
            rule = next(rule for rule in KINDS if re.fullmatch(rule.fields, kind))
            if rule.fate != IMITATED:
                cluster.note(DROPPED if rule.fate == HARMLESS else rule.fate,
                             f"{kind}: {rule.text}", name)
    for name in cluster.without:
        cluster.note(UNTESTED, f"without: {OWN_FILE} leaves it out", name)


def note_fields(cluster: Cluster) -> None:
    """Those of a workload follow with its pods."""
    for item in cluster.objects.values():
        if item["kind"] in KUBERNETES and item["kind"] not in WORKLOADS:
            unread.check(cluster, name_of(item), unread.OF_MANIFESTS, item["kind"], item)


def note_shared_claims(pods: list[Pod]) -> None:
    """No partition would cut such a volume, and a copy for each pod is another system."""
    users: dict[tuple[str, str], dict[Pod, bool]] = {}
    for pod in pods:
        for mount in (mount for one in pod.containers for mount in one.mounts):
            volume = pod.volumes.get(text(mount.get("name")))
            if claim := text(at(volume, "persistentVolumeClaim.claimName")):
                writes = users.setdefault((pod.namespace, claim), {})
                writes[pod] = writes.get(pod, False) or not pod.is_read_only(mount)
    for (_, claim), writes in users.items():
        for pod in writes if len(writes) > 1 and any(writes.values()) else ():
            pod.note(REFUSED, f"persistentVolumeClaim {claim}: {len(writes)} pods share it, and "
                     "nodes share no files; give each a claim of its own, or run one pod")


def without_prose(script: str) -> str:
    """Leaves out comments, and what is printed only for people."""
    def commands_in(found: re.Match[str]) -> str:
        if found[2] is None:
            return found[0]
        return " ".join(re.findall(r"\$\((?:.*\)|.*)|`.*`", found[1]))

    script = re.sub(rf"({QUOTED})|(?<!\S)#.*", lambda found: found[1] or "", script)
    return re.sub(PRINTS, commands_in, script)


def in_effect(one: Container) -> str:
    """Returns what the container itself runs or reads."""
    words = [*sequence(one.keys.get("entrypoint")), *sequence(one.keys.get("command"))]
    hook = map(text, sequence(at(one.spec, "lifecycle.postStart.exec.command")))
    command, after = ("".join(("\n" if re.search(r"\s", word) else " ") + word for word in part)
                      for part in (words, hook))
    settings = one.own_settings.removeprefix(one.command)
    for content in one.handed:
        if any(content in other.own_settings for other in one.pod.containers if not other.is_init):
            settings = settings.replace(content, "")
    return "\n".join(map(without_prose, (command, settings, after, one.lacks)))


def asks_dns(pod: Pod) -> bool:
    """Whether it needs more than /etc/hosts."""
    return any(re.search(DNS_QUERIES, in_effect(one)) for one in pod.containers)


def note_needs(pod: Pod) -> None:
    rights, calls = pod.cluster.rights_of(pod.account), False
    for one in pod.containers:
        settings = in_effect(one)
        if found := re.search(API_CALLS, settings):
            calls = True
            pod.note(REFUSED, f"container {one.label}: it calls the API server "
                     f"({found[0].split()[0]}), and there is none")
        if re.search(PID_1, without_prose(one.own_settings)):
            pod.note(WARNING, f"container {one.label}: it uses PID 1, which here is not its own")
        if re.search(FIXED_ADDRESS, settings):
            pod.note(WARNING, f"container {one.label}: its settings have a fixed IP address, which "
                     "no pod has; use a name")
    if may_create(rights, "statefulsets", "deployments") or (
            rights and "operator" in pod.main.base):
        pod.note(REFUSED, "pods: they are an operator, which needs the API server; import the "
                 "objects that it makes")
    elif rights and not calls:
        pod.note(UNTESTED, "pods: they have rights on the API server, and there is none")


def as_run(pod: Pod) -> Json:
    """Returns its workload without the containers that are left out, and their volumes."""
    mounted = {text(mount.get("name")) for one in pod.containers for mount in one.mounts}
    spec = {**pod.spec, "initContainers": None,
            "containers": [{key: value for key, value in one.spec.items()
                            if key not in pod.cluster.without} for one in pod.containers],
            "volumes": [one for one in maps(pod.spec.get("volumes"))
                        if text(one.get("name")) in mounted]}
    if pod.workload["kind"] == "Pod":
        return {**pod.workload, "spec": spec}
    outer = mapping(pod.workload.get("spec"))
    return {**pod.workload,
            "spec": {**outer, "template": {**mapping(outer.get("template")), "spec": spec}}}


def note_injections(pod: Pod) -> None:
    for key, value in (pod.labels | mapping(pod.metadata.get("annotations"))).items():
        if re.search(r"inject(ion)?$", key) and text(value).lower() not in ("false", "disabled"):
            pod.note(UNTESTED, f"{key[:64]}: no webhook injects containers")


def note_pod(pod: Pod) -> None:
    note_needs(pod)
    note_injections(pod)
    unread.check(pod.cluster, name_of(pod.workload), unread.OF_MANIFESTS, pod.workload["kind"],
                 as_run(pod))
