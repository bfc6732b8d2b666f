# SPDX-License-Identifier: Apache-2.0
"""What the pods of jobs and of 'fetch' have in common: one claim, and so one host."""

from typing import Any

Json = dict[str, Any]

CLAIM, RUNS = "ordeal-runs", "/runs"
NIGHTLY, RELEASE = "ordeal-nightly", "ordeal-release"
LABEL = "ordeal.job"
# Annotations of the claim, by which 'fetch' finds an image that can read it.
IMAGE, ARCHITECTURE = "ordeal.image", "ordeal.architecture"
SETTINGS = "ordeal.settings"  # an annotation of a job's pod
# These settings say how this host reaches the cluster, so a job has none of them.
WORKSTATION_KEYS = ("kubeconfig", "context", "transport", "command", "service")


def pod(name: str, image: str, architecture: str, container: Json, spec: Json) -> Json:
    """Returns a pod's template. Any storage class can serve pods that share a host."""
    together = {"labelSelector": {"matchExpressions": [{"key": LABEL, "operator": "Exists"}]},
                "topologyKey": "kubernetes.io/hostname"}
    rights = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]},
              "seccompProfile": {"type": "RuntimeDefault"}}
    claim = {"name": "runs", "persistentVolumeClaim": {"claimName": CLAIM}}
    return {
        "metadata": {"labels": {LABEL: name}},
        "spec": {
            "serviceAccountName": "ordeal",
            "restartPolicy": "Never",
            "nodeSelector": {"kubernetes.io/arch": architecture},
            "affinity": {
                "podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [together]}},
            "containers": [{"name": "driver", "image": image, **container,
                            "securityContext": rights}],
            **spec,
            "volumes": [claim, *spec.get("volumes", [])],
        },
    }
