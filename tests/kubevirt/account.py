# SPDX-License-Identifier: Apache-2.0
"""An operator of a real API server: kubectl, and the driver with the rights that the
shipped Role gives to its service account."""

import fcntl
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from client import Client

SOURCE = Path(__file__).resolve().parents[2]
ORDEAL = f"{os.environ['ORDEAL_BUILDDIR']}/ordeal"
SPACE = "ordeal"
ROLE = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{SPACE}/roles/ordeal"
# What only some settings and faults need, and a run without them is not refused for.
SOMETIMES = {
    "services": "create patch get",
    "persistentvolumeclaims": "get delete",
    "pods/eviction": "create",
    "networkpolicies": "create patch delete",
    "virtualmachineinstances/vnc": "get",
    "virtualmachineinstances/vnc/screenshot": "get",
}
KINDS = {
    "configmaps": "/api/v1",
    "secrets": "/api/v1",
    "persistentvolumeclaims": "/api/v1",
    "pods": "/api/v1",
    "virtualmachines": "/apis/kubevirt.io/v1",
    "virtualmachineinstances": "/apis/kubevirt.io/v1",
}
# What KubeVirt adds to the role 'admin', of the resources that Ordeal uses
# (newAdminClusterRole in its rbac/cluster.go).  It has no virtualmachines/migrate.
KUBEVIRT_ADMIN = [
    ("kubevirt.io", "virtualmachines virtualmachineinstances",
     "get delete create update patch list watch deletecollection"),
    ("subresources.kubevirt.io", "virtualmachines/start virtualmachines/stop"
     " virtualmachineinstances/pause virtualmachineinstances/unpause"
     " virtualmachineinstances/reset", "update"),
    ("subresources.kubevirt.io", "virtualmachineinstances/portforward"
     " virtualmachineinstances/vnc virtualmachineinstances/vnc/screenshot", "get"),
]


class Operator:
    """The administrator's client, and the driver as the service account runs it."""

    def __init__(self, where: Path) -> None:
        self.where = where
        self.client = Client(str(where / "kubeconfig"))
        self.output = Path(os.environ["ORDEAL_OUTPUT"])

    def ask(self, method: str, path: str, body: Any = None, **more: Any) -> Any:
        """A request of the administrator, which must end well."""
        row = {"method": method, "path": path, "body": body}
        status, answer = self.client.exchange(row | more)
        assert status < 300 or status == 404, (path, answer)
        return answer

    def kubectl(self, *words: str) -> str:
        """What it prints."""
        command = [str(self.where / "kubectl"), "--kubeconfig", str(self.where / "kubeconfig")]
        answer = subprocess.run([*command, "-n", SPACE, *words], capture_output=True, text=True,
                                check=False, timeout=60)
        return answer.stdout + answer.stderr

    def appoint(self, user: str) -> None:
        """Makes a user the administrator of the namespace."""
        roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
        labels = {"rbac.authorization.k8s.io/aggregate-to-admin": "true"}
        rules = [{"apiGroups": [group], "resources": resources.split(), "verbs": verbs.split()}
                 for group, resources, verbs in KUBEVIRT_ADMIN]
        self.ask("POST", roles, {"metadata": {"name": "kubevirt.io:admin", "labels": labels},
                                 "rules": rules})
        self.kubectl("create", "rolebinding", user, "--clusterrole=admin", f"--user={user}")
        deadline = time.monotonic() + 120
        while not all(word in json.dumps(self.ask("GET", f"{roles}/admin"))
                      for word in ("virtualmachines", "pods/eviction", "pods/log")):
            assert time.monotonic() < deadline, "the role 'admin' was not aggregated"
            time.sleep(0.1)

    def install(self) -> str:
        """The manifests, and the driver's own way in: their account's token alone."""
        self.kubectl("create", "namespace", SPACE)
        self.appoint("alice")
        manifests = SOURCE / "kubevirt/manifests"
        files = [f"--filename={manifests}/{name}.yaml" for name in ("role", "account")]
        said = self.kubectl("apply", "--as=alice", *files)
        said += self.kubectl("apply", "--as=alice", f"--filename={manifests}/migrate.yaml")
        said += self.kubectl("apply", f"--filename={manifests}/migrate.yaml")
        token = self.where / "token"
        token.touch(0o600)
        token.write_text(self.kubectl("create", "token", "ordeal"))
        config = json.loads((self.where / "kubeconfig").read_text())
        config["users"][0]["user"] = {"tokenFile": "token"}
        config["clusters"][0]["cluster"]["tls-server-name"] = "kubernetes"
        (self.where / "account").write_text(json.dumps(config))
        settings = {"namespace": SPACE, "image": "registry.example/ordeal:1"}
        (self.where / "settings.yaml").write_text(json.dumps(settings))
        os.environ["KUBECONFIG"] = str(self.where / "account")
        os.environ["ORDEAL_KUBEVIRT"] = str(self.where / "settings.yaml")
        return said

    def ordeal(self, *words: str) -> tuple[int, str]:
        """Its exit status, and all that it says."""
        answer = subprocess.run([ORDEAL, *words], capture_output=True, text=True, check=False,
                                timeout=300)
        return answer.returncode, answer.stdout + answer.stderr

    def objects(self) -> list[str]:
        """All that runs have left in the namespace."""
        found = []
        for kind, group in KINDS.items():
            path = f"{group}/namespaces/{SPACE}/{kind}?labelSelector=ordeal.run"
            for item in self.ask("GET", path)["items"]:
                found.append(f"{kind}/{item['metadata']['name']}")
        return found

    def start(self, *words: str) -> "Driver":
        """A run, in the background."""
        return Driver(self, words)


class Driver:
    """A run whose driver can be stopped at any moment."""

    def __init__(self, operator: Operator, words: tuple[str, ...]) -> None:
        self.link = operator.output / "current"
        self.log = operator.where / "run.log"
        before = self.bundle()
        with self.log.open("w") as log:
            self.process = subprocess.Popen([ORDEAL, "run", *words], stdout=log, stderr=log)
        while self.bundle() in ("", before) or not (self.link / "status.json").exists():
            self.must_run()
            time.sleep(0.001)
        self.name = self.bundle()
        self.status_file = operator.output / self.name / "status.json"
        self.pid = json.loads(self.status_file.read_text())["pid"]

    def bundle(self) -> str:
        """What the run under way writes; nothing when there is none."""
        return os.readlink(self.link) if self.link.is_symlink() else ""

    def must_run(self) -> None:
        """Fails with what it said."""
        assert self.process.poll() is None, self.log.read_text()

    def phase(self) -> str:
        """Where it is: once its bundle is whole, only the teardown is left."""
        if self.bundle() != self.name:
            return "teardown"
        word: str = json.loads(self.status_file.read_text())["phase"]
        return word

    def fault(self) -> str:
        """What is in force."""
        status = json.loads(self.status_file.read_text())
        name: str = status.get("faults", {}).get("current", "")
        return name

    def stop_when(self, condition: Callable[[], Any], step_s: float = 0.002) -> None:
        """It goes on in steps, and stands still when that is true."""
        while True:
            os.kill(self.pid, signal.SIGSTOP)
            while Path(f"/proc/{self.pid}/stat").read_text().rpartition(") ")[2][0] not in "TZ":
                time.sleep(0.001)
            if condition():
                return
            os.kill(self.pid, signal.SIGCONT)
            time.sleep(step_s)
            self.must_run()

    def stop_in(self, phases: list[str]) -> None:
        """Stops it in the first of these phases, however short that is."""
        bundle = os.open(self.status_file.parent, os.O_RDONLY)
        try:
            # The kernel stops the driver each time that it replaces status.json.
            fcntl.fcntl(bundle, fcntl.F_SETOWN, self.pid)
            fcntl.fcntl(bundle, fcntl.F_SETSIG, signal.SIGSTOP)
            fcntl.fcntl(bundle, fcntl.F_NOTIFY, fcntl.DN_RENAME | fcntl.DN_MULTISHOT)
            self.stop_when(lambda: self.phase() in phases)
        finally:
            os.close(bundle)

    def kill(self) -> None:
        """As the kernel does it when memory is short."""
        os.kill(self.pid, signal.SIGKILL)
        self.process.wait(60)
