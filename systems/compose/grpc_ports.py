# SPDX-License-Identifier: Apache-2.0
"""Where a service of a compose file, or a container of a pod, serves gRPC."""

import re
from typing import Any, NamedTuple

from project import Json, Service, mapping, sequence, text

USUAL_PORT = 50051


class Found(NamedTuple):
    port: int
    status: Json | None  # the health check, if a probe uses it


def health(port: str, service: str) -> Found:
    return Found(int(port), {"method": "grpc.health.v1.Health/Check",
                             **({"json": {"service": service}} if service else {})})


def by_probes(spec: Json, test: Any) -> list[Found]:
    probes = [mapping(spec.get(f"{kind}Probe")) for kind in ("readiness", "liveness", "startup")]
    found = [health(text(call["port"]), text(call.get("service"))) for one in probes
             if text((call := mapping(one.get("grpc"))).get("port")).isdecimal()]
    for words in test, *(mapping(one.get("exec")).get("command") for one in probes):
        command = text(words) or " ".join(map(text, sequence(words)))
        if port := re.search(r"grpc.health.probe\b.*-addr[= ]\S*:([0-9]+)", command):
            service = re.search(r"-service[= ]([\w.]+)", command)
            found.append(health(port[1], service[1] if service else ""))
    return found


def by_names(ports: list[Any]) -> list[Found]:
    return [Found(int(number), None) for port in map(mapping, ports)
            if (number := text(port.get("containerPort") or port.get("target"))).isdecimal()
            and re.search(r"\bgrpc\b(?!-web|-gateway)",
                          f"{text(port.get('name'))} {text(port.get('app_protocol'))}", re.I)]


def find(service: Service) -> Found | None:
    """A port's name outweighs a probe, which may have a port of its own."""
    spec: Json = getattr(service, "spec", service.keys)
    probed = by_probes(spec, mapping(service.keys.get("healthcheck")).get("test"))
    named = by_names(sequence(spec.get("ports")))
    ranked = [*(one for one in probed if Found(one.port, None) in named), *named, *probed,
              *[Found(USUAL_PORT, None)] * (USUAL_PORT in service.ports)]
    return next((one for one in ranked if 0 < one.port < 65536), None)
