#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Plays the scheduler and a kubelet for the pods of Ordeal's jobs, on the real API server.

A container is a bwrap sandbox. It has only the files of its image, pulled from a registry on
loopback, and what its pod names. Its network is that of kubevirt-sim's pods, with one way out: to
the API server. Limits and affinities are not enforced.

As a program it is kubectl, but runs 'exec' in such a sandbox: no kubelet serves that request.
"""

import base64
import contextlib
import hashlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

from client import Client

ACCOUNT = "/run/secrets/kubernetes.io/serviceaccount"
LISTEN = """import socket, sys
listener = socket.create_server(("127.0.0.1", 6443))
socket.send_fds(socket.socket(fileno=0), [b"."], [listener.fileno()])"""


def pull(image: str, store: Path) -> tuple[Path, Any]:
    """Returns the unpacked root, and the configuration. skopeo verifies the digests."""
    assert image.startswith("127.0.0.1:"), image
    place = store / hashlib.sha256(image.encode()).hexdigest()[:16]
    if not (place / "root").exists():
        place.mkdir(parents=True, exist_ok=True)
        subprocess.run(["skopeo", "copy", "--quiet", "--src-tls-verify=false", f"docker://{image}",
                        f"dir:{place}"], check=True, capture_output=True, text=True)
        (place / "root").mkdir()
        for layer in json.loads((place / "manifest.json").read_text())["layers"]:
            subprocess.run(["tar", "-xzf", place / layer["digest"][7:], "-C", place / "root"],
                           check=True)
    config = json.loads((place / "manifest.json").read_text())["config"]["digest"][7:]
    return place / "root", json.loads((place / config).read_text()).get("config")


def processes() -> list[Path]:
    return list(Path("/proc").glob("[0-9]*"))


def pump(source: socket.socket, sink: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class Kubelet:
    def __init__(self, cluster: Path, store: Path) -> None:
        self.dir, self.store = cluster, store
        self.client = Client(str(cluster / "kubeconfig"))
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.signalled: set[str] = set()
        self.enter = ["nsenter", f"--target={self.find_wire()}", "--user", "--net",
                      "--preserve-credentials"]
        ours, theirs = socket.socketpair()
        subprocess.run([*self.enter, sys.executable, "-c", LISTEN], stdin=theirs, check=True)
        listener = socket.socket(fileno=socket.recv_fds(ours, 1, 1)[1][0])
        threading.Thread(target=self.forward, args=[listener], daemon=True).start()

    def find_wire(self) -> str:
        for process in processes():
            with contextlib.suppress(OSError):
                if ((process / "cwd").samefile(self.dir)
                        and (process / "cmdline").read_bytes() == b"sleep\0infinity\0"):
                    return process.name
        raise AssertionError("kubevirt-sim has no network of pods")

    def forward(self, listener: socket.socket) -> None:
        while True:
            inner = listener.accept()[0]
            outer = socket.create_connection(("127.0.0.1", int(self.client.server.split(":")[1])))
            for ends in (inner, outer), (outer, inner):
                threading.Thread(target=pump, args=ends, daemon=True).start()

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        status, answer = self.client.send({"method": method, "path": path, "body": body,
                                           "type": kind})
        assert status < 300 or status == 404, (path, answer)
        return answer

    @staticmethod
    def field(pod: Any, reference: Any) -> str:
        found = re.fullmatch(r"metadata\.(labels|annotations)\['(.*)'\]", reference["fieldPath"])
        assert found, reference
        return str(pod["metadata"][found[1]][found[2]])

    def secret(self, space: str, name: str) -> dict[str, bytes]:
        data = self.ask("GET", f"{space}/secrets/{name}").get("data", {})
        return {key: base64.b64decode(value) for key, value in data.items()}

    def environment(self, pod: Any, space: str) -> dict[str, str]:
        found = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "6443"}
        for one in pod["spec"]["containers"][0].get("env", []):
            source = one.get("valueFrom", {})
            if key := source.get("secretKeyRef"):
                data = self.secret(space, key["name"])
                if key["key"] in data or not key.get("optional"):
                    found[one["name"]] = data[key["key"]].decode()
            else:
                found[one["name"]] = self.field(pod, source["fieldRef"]) if source else one["value"]
        return found

    def volume(self, pod: Any, space: str, volume: Any, home: Path) -> Path:
        if claim := volume.get("persistentVolumeClaim"):
            assert "spec" in self.ask("GET", f"{space}/persistentvolumeclaims/{claim['claimName']}")
            place = self.dir / "volumes" / pod["metadata"]["namespace"] / claim["claimName"]
        else:
            place = home / volume["name"]
        place.mkdir(parents=True, exist_ok=True)
        for item in volume.get("downwardAPI", {}).get("items", []):
            (place / item["path"]).write_text(self.field(pod, item["fieldRef"]))
        for item in volume.get("secret", {}).get("items", []):
            data = self.secret(space, volume["secret"]["secretName"])
            (place / item["path"]).write_bytes(data[item["key"]])
        return place

    def account(self, pod: Any, space: str, home: Path) -> Path:
        path = f"{space}/serviceaccounts/{pod['spec']['serviceAccountName']}/token"
        (place := home / "account").mkdir()
        token = self.ask("POST", path, {"spec": {"expirationSeconds": 86400}})["status"]["token"]
        (place / "token").write_text(token)
        (place / "ca.crt").write_bytes((self.dir / "ca.crt").read_bytes())
        (place / "namespace").write_text(pod["metadata"]["namespace"])
        return place

    def sandbox(self, pod: Any, space: str, home: Path) -> list[str]:
        container = pod["spec"]["containers"][0]
        root, config = pull(container["image"], self.store)
        subprocess.run(["cp", "-al", root, home / "root"], check=True)
        words = [*self.enter, "bwrap", "--die-with-parent", "--unshare-pid", "--unshare-uts",
                 "--cap-drop", "ALL", "--hostname", pod["metadata"]["name"], "--clearenv",
                 "--bind", home / "root", "/", "--proc", "/proc", "--dev", "/dev",
                 "--chdir", config["WorkingDir"]]
        variables = dict(one.split("=", 1) for one in config["Env"]) | self.environment(pod, space)
        for name, value in variables.items():
            words += ["--setenv", name, value]
        volumes = {one["name"]: self.volume(pod, space, one, home)
                   for one in pod["spec"]["volumes"]}
        for mount in container["volumeMounts"]:
            words += ["--ro-bind" if mount.get("readOnly") else "--bind",
                      volumes[mount["name"]] / mount.get("subPath", ""), mount["mountPath"]]
        if pod["spec"].get("automountServiceAccountToken", True):
            words += ["--ro-bind", self.account(pod, space, home), ACCOUNT]
        return list(map(str, words))

    def report(self, pod: Any, path: str, phase: str, state: Any) -> None:
        container = pod["spec"]["containers"][0]
        self.ask("PATCH", f"{path}/status", {"status": {"phase": phase, "containerStatuses": [
            {"name": container["name"], "image": container["image"], "state": state}]}})

    def start(self, pod: Any, space: str, path: str) -> None:
        name = pod["metadata"]["name"]
        (home := self.dir / "pods" / name).mkdir(parents=True)
        self.ask("POST", f"{path}/binding",
                 {"metadata": {"name": name}, "target": {"name": "node1"}})
        try:
            sandbox = self.sandbox(pod, space, home)
        except subprocess.CalledProcessError as error:
            self.report(pod, path, "Pending",
                        {"waiting": {"reason": "ErrImagePull", "message": error.stderr}})
            return
        (home / "sandbox").write_text(json.dumps(sandbox))
        command = [word.replace("$$", "$") for word in pod["spec"]["containers"][0]["command"]]
        with open(home / "log", "wb") as log:
            self.running[name] = subprocess.Popen([*sandbox, *command], stdin=subprocess.DEVNULL,
                                                  stdout=log, stderr=log)
        self.report(pod, path, "Running", {"running": {}})

    def signal(self, name: str, number: int) -> None:
        """To the container's command, below bwrap and its process 1."""
        pid = self.running[name].pid
        for _ in range(2):
            pid = min(int(p.name) for p in processes() if self.parent(p) == pid)
        os.kill(pid, number)

    @staticmethod
    def parent(process: Path) -> int:
        with contextlib.suppress(OSError):
            return int((process / "stat").read_text().rpartition(")")[2].split()[1])
        return 0

    def log(self, name: str) -> str:
        path = self.dir / "pods" / name / "log"
        return path.read_text() if path.exists() else ""

    def step(self) -> None:
        for pod in self.ask("GET", "/api/v1/pods?labelSelector=ordeal.job")["items"]:
            name, leaves = pod["metadata"]["name"], "deletionTimestamp" in pod["metadata"]
            space = f"/api/v1/namespaces/{pod['metadata']['namespace']}"
            path = f"{space}/pods/{name}"
            if name not in self.running:
                if leaves:
                    self.ask("DELETE", path, {"gracePeriodSeconds": 0})
                elif "nodeName" not in pod["spec"]:
                    self.start(pod, space, path)
            elif (status := self.running[name].poll()) is not None:
                self.report(pod, path, "Failed" if status else "Succeeded",
                            {"terminated": {"exitCode": status if status >= 0 else 128 - status}})
                del self.running[name]
            elif leaves and name not in self.signalled:
                self.signalled.add(name)
                self.signal(name, signal.SIGTERM)
                grace = threading.Timer(pod["metadata"]["deletionGracePeriodSeconds"],
                                        self.running[name].kill)
                grace.daemon = True
                grace.start()
        time.sleep(0.3)


def kubectl(words: list[str]) -> None:
    cluster = Path(os.environ["KUBECONFIG"]).parent
    if "exec" in words:
        name = words[words.index("--") - 1].removeprefix("pod/")
        sandbox = json.loads((cluster / "pods" / name / "sandbox").read_text())
        os.execvp(sandbox[0], sandbox + words[words.index("--") + 1:])
    os.execv(cluster / "kubectl", ["kubectl", f"--cache-dir={cluster}/cache", *words])


if __name__ == "__main__":
    kubectl(sys.argv[1:])
