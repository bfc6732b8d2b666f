# SPDX-License-Identifier: Apache-2.0
"""'ordeal kubevirt jobs': pushes the driver's image, and returns the manifests.

A pod has its settings in an annotation, not in a ConfigMap. So the next 'kubectl apply' changes
neither a gate that runs, nor the other job.
"""

import hashlib
import json
import re
import shlex
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import driver_image
import pods
from caller import Refusal, ask, serve
from pods import SETTINGS, WORKSTATION_KEYS, Json
from push import LIMIT_S

SECRET, SECRET_BYTES_MAX = "ordeal-secrets", 1 << 20
CHECKER_GIB = 4  # where the check of a hard history gives up
VERDICTS = [1, 2, 3, 4, 5, 64, 70]  # the exit statuses of a gate that has ended by itself
# Not every YAML parser takes these in quotes.
UNPRINTABLE = re.compile("[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")


def scalar(value: Any) -> str:
    return UNPRINTABLE.sub(lambda found: f"\\u{ord(found[0]):04x}",
                           json.dumps(value, ensure_ascii=False))


def yaml_lines(value: Any) -> Iterator[str]:
    """All values are JSON, so no text can become structure. The keys are ours."""
    def is_nested(inner: Any) -> bool:
        return bool(inner) and isinstance(inner[0] if isinstance(inner, list) else inner, dict)

    if isinstance(value, list):
        for item in value:
            yield from (("  " if i else "- ") + line for i, line in enumerate(yaml_lines(item)))
        return
    for key, inner in value.items():
        if is_nested(inner):
            yield f"{key}:"
            yield from ("  " * isinstance(inner, dict) + line for line in yaml_lines(inner))
        else:
            yield f"{key}: {scalar(inner)}"


def secret_key(path: str) -> str:
    name = re.sub(r"[^\w.-]", "_", Path(path).name, flags=re.ASCII)[:100]
    return f"{hashlib.sha256(path.encode()).hexdigest()[:8]}-{name}"


def variables(secrets: list[str]) -> list[Json]:
    uid = {"fieldPath": "metadata.labels['batch.kubernetes.io/controller-uid']"}
    return [{"name": "ORDEAL_PROVIDER", "value": "kubevirt"},
            {"name": "ORDEAL_KUBEVIRT", "value": "/etc/ordeal/settings.yaml"},
            {"name": "ORDEAL_OUTPUT", "value": pods.RUNS},
            # 'ordeal recover' finds the VMs of a killed pod there.
            {"name": "TMPDIR", "value": f"{pods.RUNS}/.tmp"},
            {"name": "JOB_UID", "valueFrom": {"fieldRef": uid}},
            {"name": "NOTIFY_URL", "valueFrom": {
                "secretKeyRef": {"name": "ordeal-notify", "key": "url", "optional": True}}},
            *({"name": name, "valueFrom": {"secretKeyRef": {"name": SECRET, "key": name}}}
              for name in secrets)]


def template(request: Json, name: str, image: str) -> Json:
    packed, lanes = request["packed"], request["lanes"]
    words = ["sh", packed["script"], "release-gate" if request["release"] else "nightly",
             request["system"], f"{request['budget_s']}s", str(lanes)]
    container = {
        "command": [word.replace("$", "$$") for word in words],  # or $(NAME) would be expanded
        "env": variables(packed["secrets"]),
        "resources": {"requests": {"cpu": f"{500 * lanes}m", "memory": f"{lanes}Gi"},
                      "limits": {"cpu": str(1 + lanes), "memory": f"{CHECKER_GIB + lanes}Gi"}},
        "volumeMounts": [{"name": "runs", "mountPath": pods.RUNS},
                         {"name": "settings", "mountPath": "/etc/ordeal"},
                         *({"name": "secrets", "mountPath": path, "subPath": secret_key(path)}
                           for path in packed["private_files"])],
    }
    field = {"fieldPath": f"metadata.annotations['{SETTINGS}']"}
    volumes: list[Json] = [{"name": "settings", "downwardAPI": {
        "items": [{"path": "settings.yaml", "fieldRef": field}]}}]
    if packed["private_files"]:
        keys = [{"key": secret_key(path), "path": secret_key(path),
                 "mode": Path(path).stat().st_mode & 0o755} for path in packed["private_files"]]
        volumes.append({"name": "secrets", "secret": {"secretName": SECRET, "items": keys}})
    pod = pods.pod(name, image, request["architecture"], container, {
        "shareProcessNamespace": True,  # process 1 then reaps orphans
        "terminationGracePeriodSeconds": 300, "volumes": volumes})
    settings = {key: value for key, value in request["settings"].items()
                if key not in WORKSTATION_KEYS}
    pod["metadata"]["annotations"] = {SETTINGS: scalar(settings | {"transport": "direct"})}
    return pod


def job(request: Json, image: str) -> Json:
    """A verdict ends the Job. An evicted pod is always replaced, a killed one three times."""
    name = pods.RELEASE if request["release"] else pods.NIGHTLY
    spec = {
        # A slow row may exceed the budget, and an evicted pod may wait for a host.
        "activeDeadlineSeconds": request["budget_s"] * 3 // 2 + 3600,
        "backoffLimit": 3,
        "podFailurePolicy": {"rules": [
            {"action": "Ignore",
             "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]},
            {"action": "FailJob", "onExitCodes": {"operator": "In", "values": VERDICTS}}]},
        "template": template(request, name, image),
    }
    if request["release"]:
        return {"kind": "Job",
                "metadata": {"name": time.strftime(f"{name}-%Y%m%d-%H%M%S", time.gmtime())},
                "spec": {"ttlSecondsAfterFinished": 7 * 86400, **spec}}
    return {"kind": "CronJob", "metadata": {"name": name},
            "spec": {"schedule": "0 1 * * *", "concurrencyPolicy": "Forbid",
                     "jobTemplate": {"spec": spec}}}


def rights(namespace: str) -> Iterator[str]:
    here = Path(__file__).parent  # an installation has no folder of manifests
    for name in "role.yaml", "account.yaml":
        path = here / name if (here / name).exists() else here / "manifests" / name
        text = re.sub(r"(?m)^#.*\n", "", path.read_text(encoding="utf-8"))
        yield text.replace("\nmetadata:\n", f"\nmetadata:\n  namespace: {scalar(namespace)}\n")


def manifests(request: Json, image: str) -> str:
    namespace = request["settings"]["namespace"]
    annotations = {pods.IMAGE: image, pods.ARCHITECTURE: request["architecture"]}
    claim: Json = {"kind": "PersistentVolumeClaim",
                   "metadata": {"name": pods.CLAIM, "annotations": annotations},
                   "spec": {"accessModes": ["ReadWriteOnce"],
                            "resources": {"requests": {"storage": "10Gi"}}}}
    if "storage_class" in request["settings"]:
        claim["spec"]["storageClassName"] = request["settings"]["storage_class"]
    objects: list[Json] = [{"apiVersion": "v1", **claim},
                           {"apiVersion": "batch/v1", **job(request, image)}]
    for one in objects:
        one["metadata"]["namespace"] = namespace
    return ("# For 'kubectl apply'. 'ordeal kubevirt fetch' gets the reports.\n"
            "# 'kubectl delete -f' would delete them too, and the record of findings.\n"
            + "---\n".join([*rights(namespace),
                            *("\n".join(yaml_lines(one)) + "\n" for one in objects)]))


def advise_on_secrets(packed: Json, namespace: str) -> None:
    words = [f'--from-file={name}=<(printf %s "${name}")' for name in packed["secrets"]]
    words += [shlex.quote(f"--from-file={secret_key(path)}={path}")
              for path in packed["private_files"]]
    if words:
        ask("warning", text="declared secrets and private keys stay out of the image. Run this in "
                            "bash, now and when they change:")
        are_set = "".join(f': "${{{name}:?}}" && ' for name in packed["secrets"])
        ask("warning", text=f"{are_set}kubectl -n {namespace} create secret generic {SECRET} "
                            f"{' '.join(words)} --dry-run=client -o yaml"
                            " | kubectl apply --server-side -f -")


def jobs(request: Json) -> str:
    if pods.RUNS in request["packed"]["tops"]:
        raise Refusal(f"the job's volume would hide the system's files in '{pods.RUNS}'; move them")
    sizes = {path: Path(path).stat().st_size for path in request["packed"]["private_files"]}
    if sum(sizes.values()) > SECRET_BYTES_MAX:
        raise Refusal(f"'{max(sizes, key=sizes.__getitem__)}' is private, and too large for a "
                      "Kubernetes Secret. Move its credentials out; if it has none and git "
                      "ignores it, name only its directory, in 'uses'")
    text = manifests(request, driver_image.publish(request))
    advise_on_secrets(request["packed"], request["settings"]["namespace"])
    return text


if __name__ == "__main__":
    serve(jobs, LIMIT_S)
