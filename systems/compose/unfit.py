# SPDX-License-Identifier: Apache-2.0
"""Names what manifests have and a run lacks. No object and no key goes unnamed."""

import re
from typing import Any

from cluster import Cluster, Container, Pod
from objects import OWN_FILE, at, maps, name_of
from project import CHANGED, DROPPED, REFUSED, WARNING, Json, mapping, sequence, text
from unread import NO_SETTING, Rules, rule_for

WORKLOADS = ("StatefulSet", "Deployment", "ReplicaSet", "ReplicationController", "DaemonSet", "Pod",
             "Job")
READ = (*WORKLOADS, "Service", "ConfigMap", "Secret", "PersistentVolumeClaim", "Namespace")
BUILT_IN = r"|apps|batch|policy|autoscaling|extensions|.*\.k8s\.io"
# The groups of custom resources that only watch, scale or expose pods.
BYSTANDERS = (r"monitoring\..*|.*\.(istio|openshift|traefik|cilium)\.io|(traefik|cilium)\.io"
              r"|keda\.sh|.*grafana.*|operator\.victoriametrics\.com|.*\.gke\.io"
              r"|cloud\.google\.com")
REASONS = [
    ("ServiceAccount|(Cluster)?Role(Binding)?|CustomResourceDefinition|.*Webhook.*",
     "there is no API server"),
    ("PodDisruptionBudget", "Ordeal's budget says how many pods may be down"),
    ("NetworkPolicy|Ingress.*|.*Route|Gateway", "all pods share one network, with their clients"),
    ("HorizontalPodAutoscaler|ScaledObject", "the number of pods does not follow the load"),
    ("CronJob", f"declare it under 'actions' in {OWN_FILE}"),
    (".*", "a run has no use for it")]

PLACED = "each pod has a node of its own"
WORKLOAD: Rules = [
    ("replicas selector template serviceName podManagementPolicy volumeClaimTemplates ordinals",
     "", ""),
    ("updateStrategy strategy revisionHistoryLimit minReadySeconds progressDeadlineSeconds",
     DROPPED, f"'previous' in {OWN_FILE} tests an upgrade"), NO_SETTING]
POD: Rules = [
    ("containers initContainers volumes terminationGracePeriodSeconds hostname subdomain "
     "restartPolicy securityContext shareProcessNamespace hostAliases", "", ""),
    ("affinity nodeSelector nodeName tolerations topologySpreadConstraints priorityClassName "
     "schedulerName hostNetwork hostPID hostIPC", DROPPED, PLACED),
    ("serviceAccount serviceAccountName automountServiceAccountToken", DROPPED,
     "there is no API server"),
    ("dnsPolicy dnsConfig", DROPPED, "names resolve through /etc/hosts"),
    ("imagePullSecrets", DROPPED, "images are pulled with the logins of skopeo"), NO_SETTING]
CONTAINER: Rules = [
    ("name image command args env envFrom ports volumeMounts workingDir readinessProbe lifecycle "
     "securityContext restartPolicy", "", ""),
    ("volumeDevices", REFUSED, "a container has no devices"),
    ("livenessProbe startupProbe", DROPPED, "nothing restarts a container that hangs"),
    ("resources", DROPPED, "the node's settings apply; 'memory_mib' and 'vcpus' size machines"),
    ("imagePullPolicy", DROPPED, "images are pulled once"), NO_SETTING]
PROBE: Rules = [("exec httpGet tcpSocket grpc", "", ""),
                ("", DROPPED, "it is tried each second after a start, until it succeeds")]
SECURITY: Rules = [("runAsUser runAsGroup capabilities", "", ""),
                   ("privileged", REFUSED, "a container has no privileges and no devices"),
                   ("fsGroup fsGroupChangePolicy supplementalGroups supplementalGroupsPolicy "
                    "runAsNonRoot", DROPPED, "a container has one user, who owns all files"),
                   ("sysctls", DROPPED, "the node's kernel settings apply"), NO_SETTING]

API_CALLS = (r"\bkubectl +[a-z$-]|KUBERNETES_SERVICE_HOST|kubernetes\.default\b"
             r"|serviceaccount/token|peer_discovery_k8s|peer_discovery_backend *= *k8s"
             r"|provider=k8s|PATRONI_KUBERNETES_\w+|DCS_ENABLE_KUBERNETES_API"
             r"|service_registration \"kubernetes\"|discovery.strategy\W+k8s|KUBE_PING"
             r"|kubernetes-api")
DNS_QUERIES = (r"(?m)(?:^|[;&|(`!]|\b(?:if|until|while|then|do)\b) *(?:dig|nslookup|drill) +[^\s=]"
               r"|(?i:discovery.srv)|\b_[\w-]+\._(?:tcp|udp)\.|mongodb\+srv|dnssrv\w*\+|peer-finder"
               r"|\.pod\.cluster\.local|^ *resolvers? +[\w.-]+|DNS_PING")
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
        elif kind not in READ:
            reason = next(reason for kinds, reason in REASONS if re.fullmatch(kinds, kind))
            cluster.note(DROPPED, f"{kind}: {reason}", name)
    for name in cluster.without:
        cluster.note(DROPPED, f"without: {OWN_FILE} leaves it out", name)


def rights_of(pod: Pod) -> list[Json]:
    """Returns the rules that are bound to its service account."""
    account = pod.spec.get("serviceAccountName") or pod.spec.get("serviceAccount") or "default"
    roles = [at(binding, "roleRef.name")
             for binding in pod.cluster.all("RoleBinding", "ClusterRoleBinding")
             if any(one.get("name") == account for one in maps(binding.get("subjects")))]
    return [rule for role in pod.cluster.all("Role", "ClusterRole") if name_of(role) in roles
            for rule in maps(role.get("rules"))]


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


def note_needs(pod: Pod) -> None:
    rights, calls = rights_of(pod), False
    for one in pod.containers:
        settings = in_effect(one)
        if found := re.search(API_CALLS, settings):
            calls = True
            pod.note(REFUSED, f"container {one.label}: it calls the API server "
                     f"({found[0].split()[0]}), and there is none")
        if found := re.search(DNS_QUERIES, settings):
            word = re.findall(r"[\w.+-]{2,}", re.sub(r"\b(if|until|while|then|do)\b", "", found[0]))
            pod.note(REFUSED, f"container {one.label}: it asks a DNS server ({word[0]}), and there "
                     "is only /etc/hosts; list the peers by name")
        if re.search(FIXED_ADDRESS, settings):
            pod.note(WARNING, f"container {one.label}: its settings have a fixed IP address, which "
                     "no pod has; use a name")
    manages = any({"statefulsets", "deployments"} & set(map(text, sequence(rule.get("resources"))))
                  and {"create", "*"} & set(map(text, sequence(rule.get("verbs"))))
                  for rule in rights)
    if manages or (rights and "operator" in pod.main.base):
        pod.note(REFUSED, "pods: they are an operator, which needs the API server; import the "
                 "objects that it makes")
    elif rights and not calls:
        pod.note(WARNING, "pods: they have rights on the API server, and fail if they need them")


def note_keys(pod: Pod, prefix: str, keys: Any, rules: Rules) -> None:
    """Charts set many, so those with one reason share a line."""
    found: dict[tuple[str, str], list[str]] = {}
    for key, value in mapping(keys).items():
        _, fate, reason = rule_for(key, rules)
        if fate and value and value != "false":
            found.setdefault((fate, reason), []).append(key)
    for (fate, reason), names in found.items():
        pod.note(fate, f"{prefix}{', '.join(names)}: {reason}")


def note_pod(pod: Pod) -> None:
    note_needs(pod)
    if pod.workload["kind"] != "Pod":
        note_keys(pod, "", pod.workload.get("spec"), WORKLOAD)
    note_keys(pod, "", pod.spec, POD)
    note_keys(pod, "securityContext.", pod.spec.get("securityContext"), SECURITY)
    for host in (text(host) for one in maps(pod.spec.get("hostAliases"))
                 for host in sequence(one.get("hostnames"))):
        pod.note(REFUSED if host in pod.main.settings else DROPPED,
                 f"hostAliases: '{host}' is not a pod; pods reach only one another")
    if pod.kind not in ("StatefulSet", "Job") and pod.suffix:
        pod.note(CHANGED, "pods: they are numbered, and a new pod has the name of the old one")
    for volume in pod.volumes.values():
        for source in maps(at(volume, "projected.sources")):
            if "serviceAccountToken" in source:
                pod.note(DROPPED, "serviceAccountToken: there is no API server")
    for one in pod.containers:
        note_keys(pod, "", one.spec, CONTAINER)
        note_keys(pod, "readinessProbe.", one.spec.get("readinessProbe"), PROBE)
        note_keys(pod, "securityContext.", one.spec.get("securityContext"), SECURITY)
        for name in map(text, sequence(at(one.spec, "securityContext.capabilities.add"))):
            needed = name.removeprefix("CAP_") in ("ALL", "SYS_ADMIN", "NET_ADMIN", "SYS_MODULE")
            pod.note(REFUSED if needed else DROPPED, f"capabilities: a container lacks {name}")
