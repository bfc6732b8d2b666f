# SPDX-License-Identifier: Apache-2.0
"""'ordeal kubevirt fetch': copies what is new on the jobs' claim into an output directory.

A pod of its own mounts the claim, since kubectl cannot enter one that has ended. Only regular
files that were asked for are written, each under its name once it is complete.
"""

import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import tarfile
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO

import pods
from caller import Failure, ask, serve
from pods import Json

LIMIT_S = 2 * 3600
START_S = 300  # the image is pulled, and the volume attached
GATES_SHOWN = 10
SETTINGS_FILE = "job-settings.yaml"  # repro.sh looks for it beside its bundle
PULL_FAILURES = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName")


class Kubectl:
    def __init__(self, request: Json) -> None:
        if shutil.which("kubectl") is None:
            raise Failure("it needs 'kubectl' in PATH")
        self.words = ["kubectl", *(f"--{key}={request[key]}"
                                   for key in ("kubeconfig", "context", "namespace")
                                   if key in request)]

    def run(self, *words: str, given: bytes = b"") -> bytes:
        done = subprocess.run([*self.words, *words], input=given, capture_output=True, check=False)
        if done.returncode != 0:
            raise self.failure(words[0], done.stderr)
        return done.stdout

    def get(self, *words: str) -> Json:
        found: Json = json.loads(self.run("get", *words, "--output=json") or b"{}")
        return found

    @staticmethod
    def failure(verb: str, said: bytes) -> Failure:
        return Failure(f"kubectl {verb}: {said.decode(errors='replace').strip()[-400:]}")


def suite_of(job: Json) -> str | None:
    suite: str | None = job["spec"]["template"]["metadata"].get("labels", {}).get(pods.LABEL)
    return suite


def warn_of_failures(kubectl: Kubectl, jobs: list[Json]) -> None:
    """A Job that fails before its gate has begun leaves no report, and events expire."""
    for job in {suite_of(job): job for job in jobs}.values():
        name = job["metadata"]["name"]
        logs = shlex.join([*kubectl.words, "logs", f"job/{name}"])
        for one in job.get("status", {}).get("conditions", []):
            if (one["type"], one["status"]) == ("Failed", "True"):
                ask("warning", text=f"{name} failed at {one['lastTransitionTime']} "
                                    f"({one.get('reason')}); see: {logs}")


def warn_of_jobs(kubectl: Kubectl, nightly: Json, jobs: list[Json]) -> None:
    """A Job whose pod is refused, or cannot start, looks like one that runs."""
    if nightly.get("suspend"):
        ask("warning", text=f"the CronJob {pods.NIGHTLY} is suspended")
    warn_of_failures(kubectl, jobs)
    active = tuple(job["metadata"]["name"] for job in jobs if not {"Complete", "Failed"} & {
        one["type"] for one in job.get("status", {}).get("conditions", [])})
    said = {}
    for event in kubectl.get("events", "--field-selector=type=Warning")["items"]:
        name = event["involvedObject"].get("name", "")
        if name.startswith(active) or (name, event.get("reason")) == (pods.NIGHTLY, "FailedCreate"):
            said[event.get("message", "")] = name
    for name in sorted(set(said.values())):
        # The longest has the cause; others only repeat a status.
        ask("warning", text=f"{name}: {max((m for m in said if said[m] == name), key=len)}")


def wait_until_running(kubectl: Kubectl, name: str, image: str) -> None:
    deadline = time.monotonic() + START_S
    while (status := kubectl.get(name)["status"])["phase"] != "Running":
        waiting = (status.get("containerStatuses") or [{}])[0].get("state", {}).get("waiting", {})
        if waiting.get("reason") in PULL_FAILURES:
            raise Failure(f"the cluster cannot pull '{image}': "
                          + waiting.get("message", waiting["reason"]).replace(image, "..."))
        if status["phase"] != "Pending" or time.monotonic() > deadline:
            why = [one["message"] for one in [waiting, status, *status.get("conditions", [])]
                   if one.get("message")]
            raise Failure(f"{name} did not start: {why[0] if why else status['phase']}")
        ask("alive")
        time.sleep(0.5)


@contextlib.contextmanager
def reader(kubectl: Kubectl) -> Iterator[str]:
    """If we are killed, the pod ends by itself, and the next fetch deletes it."""
    claim = kubectl.get("persistentvolumeclaim", pods.CLAIM, "--ignore-not-found")
    notes = claim.get("metadata", {}).get("annotations", {})
    if pods.IMAGE not in notes:
        raise Failure("this namespace has no jobs of 'ordeal kubevirt jobs'; name theirs with "
                      "--namespace")
    pod = pods.pod("fetch", notes[pods.IMAGE], notes[pods.ARCHITECTURE], {
        "command": ["sleep", str(LIMIT_S)],
        "resources": {"requests": {"cpu": "50m", "memory": "128Mi"},
                      "limits": {"cpu": "500m", "memory": "128Mi"}},
        "volumeMounts": [{"name": "runs", "mountPath": pods.RUNS, "readOnly": True}],
    }, {"automountServiceAccountToken": False, "terminationGracePeriodSeconds": 1})
    pod["metadata"]["generateName"] = "ordeal-fetch-"
    kubectl.run("delete", "pods", f"--selector={pods.LABEL}=fetch", "--wait=false",
                "--field-selector=status.phase!=Running,status.phase!=Pending")
    text = json.dumps({"apiVersion": "v1", "kind": "Pod", **pod}).encode()
    name = kubectl.run("create", "--filename=-", "--output=name", given=text).decode().strip()
    try:
        wait_until_running(kubectl, name, notes[pods.IMAGE])
        yield name
    finally:
        kubectl.run("delete", name, "--wait=false", "--ignore-not-found")


def list_results(kubectl: Kubectl, pod: str) -> dict[str, tuple[int, int]]:
    """Returns size and time by path, without the job's own files and unfinished bundles."""
    files = {}
    for line in kubectl.run("exec", pod, "--", "find", pods.RUNS, "-ignore_readdir_race",
                            "-path", f"{pods.RUNS}/.*", "-prune", "-o",
                            "-type", "f", "-printf", r"%s %Ts %P\0").split(b"\0")[:-1]:
        size, changed, name = os.fsdecode(line).split(" ", 2)
        if name.startswith("/") or ".." in name.split("/"):
            raise Failure(f"the pod lists a file outside its volume: {name!r}")
        files[name] = int(size), int(changed)

    def folders_with(file: str) -> tuple[str, ...]:
        return tuple(name.removesuffix(file) for name in files if name.endswith(f"/{file}"))

    finished = folders_with("manifest.json")
    running = tuple(one for one in folders_with("status.json") if not one.startswith(finished))
    return {name: facts for name, facts in files.items() if not name.startswith(running)}


def is_current(path: Path, facts: tuple[int, int]) -> bool:
    return path.is_file() and (path.stat().st_size, int(path.stat().st_mtime)) == facts


def unpack(stream: IO[bytes], wanted: set[str], output: Path) -> None:
    with tarfile.open(fileobj=stream, mode="r|gz") as tar:
        for member in tar:
            ask("alive")
            if not member.isfile() or member.name not in wanted:
                continue
            path = output / member.name
            new = path.with_name(".fetching")
            path.parent.mkdir(parents=True, exist_ok=True)
            source = tar.extractfile(member)
            assert source is not None
            try:
                with open(new, "wb") as file:
                    shutil.copyfileobj(source, file)
                new.chmod(member.mode & 0o755 | 0o600)
                os.utime(new, (member.mtime, member.mtime))
                new.rename(path)
            finally:
                new.unlink(missing_ok=True)


def copy(kubectl: Kubectl, pod: str, names: list[str], output: Path) -> None:
    """A gate that runs may change or prune a file meanwhile. The next fetch mends that."""
    command = ["exec", "--stdin", pod, "--", "sh", "-c",
               f"tar -cz -C {pods.RUNS} --hard-dereference --ignore-failed-read --null -T - "
               "|| [ $? = 1 ]"]
    with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as said:
        given.write(b"".join(os.fsencode(name) + b"\0" for name in names))
        given.seek(0)
        with subprocess.Popen([*kubectl.words, *command], stdin=given, stdout=subprocess.PIPE,
                              stderr=said) as process:
            assert process.stdout is not None
            try:
                unpack(process.stdout, set(names), output)
                process.stdout.read()
                complete = process.wait() == 0
            except (tarfile.TarError, EOFError):
                complete = False
            finally:
                process.kill()
        if not complete:
            said.seek(0)
            raise kubectl.failure("exec", said.read() + b" (fetch again to get the rest)")


def settings_for_reruns(request: Json, nightly: Json, jobs: list[Json]) -> Json:
    """Those of the newest job, with this host's way to the cluster. A Job may have expired."""
    spec = (jobs[-1] if jobs else nightly.get("jobTemplate", {})).get("spec", {})
    notes = spec.get("template", {}).get("metadata", {}).get("annotations", {})
    settings = {key: value for key, value in json.loads(notes.get(pods.SETTINGS, "{}")).items()
                if key not in pods.WORKSTATION_KEYS}
    settings |= {key: request[key] for key in ("namespace", *pods.WORKSTATION_KEYS)
                 if key in request}
    if "kubeconfig" in settings:
        settings["kubeconfig"] = os.path.abspath(settings["kubeconfig"])
    return settings


def save_settings(settings: Json, names: list[str], output: Path) -> None:
    """They lie beside the bundles, because a bundle's manifest lists all that is in it."""
    for folder in {(output / name).parent.parent for name in names if name.endswith("/repro.sh")}:
        with (contextlib.suppress(FileNotFoundError),  # it was pruned meanwhile
              tempfile.NamedTemporaryFile("w", dir=folder, prefix=".", delete=False) as new):
            json.dump(settings, new, indent=2)
            new.flush()
            os.rename(new.name, folder / SETTINGS_FILE)


def describe_gates(names: list[str], output: Path) -> list[Json]:
    gates = []
    for name in names:
        if name.count("/") == 2 and Path(name).match("gates/*/gate.json"):
            with contextlib.suppress(OSError, ValueError):
                gate = json.loads((output / name).read_bytes())
                page = (output / name).with_name("report.html")
                gates.append({"started_at": gate.get("started_at", ""),
                              "status": gate.get("status" if gate.get("state") == "finished"
                                                 else "state"),
                              "path": str(page if page.exists() else page.parent),
                              "directory": str(page.parent), "volume": pods.RUNS})
    return sorted(gates, key=lambda gate: gate["started_at"])[-GATES_SHOWN:]


def fetch(request: Json) -> list[Json]:
    """Returns the newest gates."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    kubectl, output = Kubectl(request), Path(request["output"])
    try:
        nightly = kubectl.get("cronjob", pods.NIGHTLY, "--ignore-not-found").get("spec", {})
        jobs = sorted(filter(suite_of, kubectl.get("jobs")["items"]),
                      key=lambda job: job["metadata"]["creationTimestamp"])
        warn_of_jobs(kubectl, nightly, jobs)
        with reader(kubectl) as pod:
            files = list_results(kubectl, pod)
            # A manifest marks its bundle as complete, so it comes last.
            new = sorted((name for name in files if not is_current(output / name, files[name])),
                         key=lambda name: (name.endswith("/manifest.json"), name))
            ask("info", text=f"fetching {len(new)} files, "
                             f"{sum(files[name][0] for name in new) >> 20} MiB")
            if new:
                copy(kubectl, pod, new, output)
        save_settings(settings_for_reruns(request, nightly, jobs), list(files), output)
    except OSError as error:
        raise Failure(f"'{error.filename or output}': {error.strerror}") from None
    except KeyboardInterrupt:
        raise Failure("interrupted") from None
    return describe_gates(list(files), output)


if __name__ == "__main__":
    serve(fetch, LIMIT_S)
