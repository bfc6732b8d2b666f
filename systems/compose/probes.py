# SPDX-License-Identifier: Apache-2.0
"""The probes and hooks of a container, as commands for a shell on its node."""

import shlex

from cluster import Container, expand, whole_number
from objects import at, maps
from project import REFUSED, mapping, sequence, text
from values import literal

PROBES = ("startupProbe", "readinessProbe", "livenessProbe")
OPTIONAL = (*PROBES, "preStop", "postStart")  # 'without' may name them
# In the order of ordeal-kubelet, with their defaults.
NUMBERS = {"initialDelaySeconds": 0, "periodSeconds": 10, "timeoutSeconds": 1,
           "successThreshold": 1, "failureThreshold": 3}


def quote(word: str) -> str:
    return literal(shlex.quote(word))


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
        return f"in-{service} {' '.join(map(quote, words))}"
    how = next((how for how in ("httpGet", "tcpSocket", "grpc") if keys.get(how)), "")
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
        return (f"busybox wget -q -Y off -U kube-probe/1 -O /dev/null{headers} "
                f"http://{host}:{port}{path}")
    return f"busybox nc {host} {port} -e true"


def numbers(one: Container, key: str) -> str:
    """As in Kubernetes, 0 stands for the default."""
    return " ".join(str(whole_number(at(one.spec, f"{key}.{name}"), 0, name) or default)
                    for name, default in NUMBERS.items())
