# SPDX-License-Identifier: Apache-2.0
"""The probes and hooks of a container, as commands for a shell on its node."""

import re
import shlex

from cluster import Container, expand, whole_number
from objects import at, maps
from project import REFUSED, mapping, sequence, text
from values import literal

POD = "/run/ordeal/pod"  # as in systems/kubelet/pod.h
PROBES = ("startupProbe", "readinessProbe", "livenessProbe")
OPTIONAL = (*PROBES, "preStop", "postStart")  # 'without' may name them
# In the order of ordeal-kubelet, with their defaults.
NUMBERS = {"initialDelaySeconds": 0, "periodSeconds": 10, "timeoutSeconds": 1,
           "successThreshold": 1, "failureThreshold": 3}
PID_1 = r"(/proc/|\bkill +(?:-[\w-]+ +(?:[A-Z]+ +)?)*)1\b"
# Each status below 400 is a success, also a redirect to another host.
JUDGE_STATUS = "/^ +HTTP/ {ok = $2 ~ /^[23]/} {said = $0} END {if (!ok) print said; exit !ok}"


def quote(word: str) -> str:
    return literal(shlex.quote(word))


def with_own_pid(words: list[str], service: str) -> str:
    """Quotes the words, and puts the container's process for PID 1."""
    kills = words[0].rpartition("/")[2] == "kill"
    marked = ["\0" if kills and word == "1" else re.sub(PID_1, "\\1\0", word) for word in words]
    return " ".join(f'"$(cat {POD}/{service}.runs)"'.join(map(quote, word.split("\0")))
                    for word in marked)


def action(one: Container, service: str, key: str) -> str:
    """Returns "" if the container has none. 'service' is its name on the node."""
    keys = mapping(at(one.spec, key))
    if not keys or one.pod.cluster.omits(key.rpartition(".")[2]):
        return ""
    if keys.get("sleep"):
        return f"sleep {whole_number(at(keys, 'sleep.seconds'), 0, 'seconds')}"
    if keys.get("exec"):
        words = list(map(text, sequence(at(keys, "exec.command")))) or ["true"]
        if key in PROBES:
            written = {text(entry.get("name")): text(entry["value"])
                       for entry in maps(one.spec.get("env")) if "value" in entry}
            words = [expand(word, written) for word in words]
        return f"in-{service} {with_own_pid(words, service)}"
    how = next((how for how in ("httpGet", "tcpSocket", "grpc") if keys.get(how)), "")
    if not how:
        one.pod.note(REFUSED, f"{key}: that of {one.label} has no handler, such as 'exec'")
    request = mapping(keys.get(how))
    port, host = one.port(request.get("port")), text(request.get("host"))
    host = quote(host) if host else "{address}"
    if not port:
        one.pod.note(REFUSED, f"{key}: {one.label} has no port '{text(request.get('port'))}'")
    if how == "grpc" and request.get("mode") in (None, "Plaintext"):
        return f"ordeal-kubelet grpc {host} {port} {quote(text(request.get('service')))}"
    if how == "httpGet" and request.get("scheme") in (None, "HTTP") and (
            request.get("protocol") in (None, "HTTP1")):
        headers = "".join(" --header " + quote(f"{header.get('name')}: {header.get('value')}")
                          for header in maps(request.get("httpHeaders")))
        path = quote("/" + text(request.get("path")).removeprefix("/"))
        return (f"busybox wget -qS -Y off -U kube-probe/1 -O /dev/null{headers} "
                f"http://{host}:{port}{path} 2>&1 | busybox awk {quote(JUDGE_STATUS)}")
    return f"busybox nc {host} {port} -e true"


def numbers(one: Container, key: str) -> str:
    """As in Kubernetes, 0 stands for the default."""
    return " ".join(str(whole_number(at(one.spec, f"{key}.{name}"), 0, name) or default)
                    for name, default in NUMBERS.items())
