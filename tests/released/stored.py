# SPDX-License-Identifier: Apache-2.0
"""Points of still-works for a release that has home/ and written.tar.xz.

Together they are a user's working directory, with gates, a hunt and a shrink that were
interrupted. Each point runs this build in a copy of its own, and returns what is wrong.
"""
import glob
import hashlib
import json
import os
import subprocess
import tempfile
from typing import Any, Callable

Json = dict[str, Any]
RECORDED_IN = b"/srv/ordeal"


def load(path: str) -> Any:
    with open(path) as file:
        return json.load(file)


def unpack(archive: str, to: str) -> None:
    subprocess.run(["tar", "xf", archive, "--no-same-owner", "-m", "-C", to], check=True)


def relocate(home: str) -> None:
    """Replaces the directory in which the files were recorded, and renews the checksums."""
    paths = [os.path.join(top, name) for top, _, names in os.walk(home) for name in names]
    for path in filter(os.path.isfile, paths):
        with open(path, "r+b") as file:
            data = file.read()
            if RECORDED_IN in data and b"\0" not in data:
                file.seek(0)
                file.write(data.replace(RECORDED_IN, home.encode()))
                file.truncate()
    for path in paths:
        if path.endswith("/manifest.json"):
            manifest = load(path)
            for entry in manifest["files"]:
                with open(os.path.join(os.path.dirname(path), entry["path"]), "rb") as file:
                    data = file.read()
                entry.update(size=len(data), sha256=hashlib.sha256(data).hexdigest())
            with open(path, "w") as out:
                json.dump(manifest, out)


def differences(**pairs: tuple[Any, Any]) -> list[str]:
    return [f"{name} is {got}, not {wanted}" for name, (got, wanted) in pairs.items()
            if got != wanted]


class Home:
    """A copy of the user's working directory."""

    def __init__(self, ordeal: str, release: str, work: str) -> None:
        private = os.path.realpath(tempfile.mkdtemp(dir=work))
        self.ordeal, self.release, self.path = ordeal, release, private + "/home"
        self.env = dict(os.environ, XDG_RUNTIME_DIR=private, TMPDIR=private,
                        ORDEAL_CACHE_DIR=private + "/cache", ORDEAL_OUTPUT=self.path + "/runs",
                        ORDEAL_IGNORE_STARVATION="1")
        subprocess.run(["cp", "-r", "--no-preserve=mode", release + "/home", self.path], check=True)
        unpack(release + "/written.tar.xz", self.path)
        relocate(self.path)

    def run(self, words: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([self.ordeal, *words.split()], cwd=self.path, env=self.env,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              errors="replace", timeout=300, check=False)

    def json(self, words: str) -> tuple[int, Json]:
        done = self.run(words + " --format json")
        try:
            return done.returncode, json.loads(done.stdout)
        except ValueError:
            raise RuntimeError(f"{words}: exit status {done.returncode}: {done.stderr}") from None

    def stored(self, pattern: str) -> Any:
        return load(glob.glob(f"{self.path}/{pattern}")[0])

    def accept(self, signature: str) -> None:
        with open(self.path + "/known-findings.yaml", "a") as file:
            print(f"- {{signature: {json.dumps(signature)}, link: issue-2}}", file=file)


def statuses(gate: Json) -> dict[str, str]:
    return {row["scenario"]: row.get("status", row["state"]) for row in gate["rows"]}


def seeds(rows: list[Json]) -> list[list[str]]:
    return [[attempt["seed"] for attempt in row["attempts"]] for row in rows]


def killed_gate(home: Home) -> list[str]:
    """It runs the missing rows only, and fails until its new finding is accepted."""
    old = home.stored("gate-killed/gates/*/gate.json")
    directory = glob.glob(home.path + "/gate-killed/gates/*")[0]
    status, gate = home.json("gate --resume last --output gate-killed")
    home.accept("linearizable: register")
    accepted_status, accepted = home.json("gate --output gate-killed --resume " + directory)
    return differences(
        status=(status, 1),
        rows=(statuses(gate), {"known": "passed", "new": "violation", "passed": "passed",
                               "interrupted": "passed", "pending": "passed"}),
        finished_rows=(seeds(gate["rows"][:3]), seeds(old["rows"][:3])),
        findings=({finding["state"] for finding in gate["findings"]}, {"known", "new"}),
        accepted_status=(accepted_status, 0),
        accepted_rows=(seeds(accepted["rows"]), seeds(gate["rows"])))


def derived_gate(home: Home) -> list[str]:
    """The stored canary and the stored row still prove their promise."""
    old = home.stored("gate-derived/gates/*/gate.json")
    status, gate = home.json("gate --resume last --output gate-derived")
    return differences(
        status=(status, 0),
        rows=(statuses(gate), dict.fromkeys(statuses(old), "passed")),
        finished_rows=(seeds(gate["rows"][:2]), seeds(old["rows"][:2])),
        calibration=(gate["calibration"]["start_ns"], old["calibration"]["start_ns"]),
        written_suite=(home.run("plan ./derived.yaml").returncode, 0))


def hunt(home: Home) -> list[str]:
    """It runs further trials, and keeps its known finding and its new one."""
    old = home.stored("hunt/hunts/*/hunt.json")
    status, new = home.json(
        f"hunt --resume last --output hunt --lanes 1 --budget {old['spent_ms'] + 25000}ms")

    def kept(before: Json) -> bool:
        return any(after["number"] == before["number"] and after["trials"] >= before["trials"]
                   and all(after.get(key) == before[key]
                           for key in ("known", "bundle", "scenario") if key in before)
                   and ("known" in after) == ("known" in before) for after in new["findings"])

    scenario = glob.glob(home.path + "/hunt/hunts/*/finding-2/scenario.yaml")[0]
    return differences(
        status=(status, 1), state=(new["state"], "finished"), seed=(new["seed"], old["seed"]),
        more_trials=(new["trial_count"] > old["trial_count"], True),
        lost_findings=([one["title"] for one in old["findings"] if not kept(one)], []),
        scenario=(home.run("plan " + scenario).returncode, 0))


def shrink(home: Home) -> list[str]:
    """It counts its stored runs, and ends with a scenario without the needless fault."""
    old = home.stored("shrink/shrinks/*/report.json")
    _, at_once = home.json("shrink --resume last --output shrink --budget 1ms")
    status, new = home.json("shrink --resume last --output shrink --budget 10m --lanes 4")
    return differences(
        stored_runs=(at_once["runs"], old["runs"]), status=(status, 0),
        more_runs=(new["runs"] > old["runs"], True), faults=(new["plan"]["faults"], []))


def known_signatures(home: Home) -> list[str]:
    """Each signature still matches in a new run; roles, an image and an own workload pass."""
    status, gate = home.json("gate ./signatures.yaml --known signatures-known.yaml --lanes 6")
    return differences(
        status=(status, 0),
        rows=({name: one for name, one in statuses(gate).items() if one != "passed"}, {}),
        unmatched=([f"{one['state']}: {one['signature']}" for one in gate["findings"]
                    if one["state"] != "known"], []))


def crash_states(home: Home) -> list[str]:
    """The record of file operations gives the disk states of a power cut."""
    done = home.run("crash-states disks/latest --moments 2 --states 1")
    return [] if done.returncode == 0 else (done.stdout + done.stderr).splitlines()


def histories(home: Home) -> list[str]:
    """Stored histories have the signatures and the anomaly names of findings.json."""
    runs, wrong = home.env["ORDEAL_OUTPUT"], []
    os.mkdir(runs)
    unpack(home.release + "/histories.tar.xz", runs)
    promised = load(home.release + "/findings.json")
    for name in promised:
        with open(f"{runs}/{name}/saved/status.json", "w") as out:
            json.dump({"state": "running", "phase": "report", "scenario": name}, out)
    home.run("recover")
    for name, old in promised.items():
        first = load(f"{runs}/{name}/saved/manifest.json").get("diagnosis", {"others": []})
        findings = home.json(f"check {runs}/{name}/saved/history.ordeal")[1]["findings"]
        now = {"anomalies": {one.get("anomaly") for one in [first, *first["others"]]},
               "signatures": {one.get(key) for one in findings for key in ("signature", "former")}}
        wrong += [f"{name}: '{one}' is not among {now[kind]}"
                  for kind in now for one in old[kind] if one not in now[kind]]
    return wrong


# Each has its name, and what it needs of the host.
POINTS: list[tuple[str, list[str], Callable[[Home], list[str]]]] = [
    ("known findings match by their signatures", ["local-nodes"], known_signatures),
    ("a gate that was killed is resumed", ["local-nodes"], killed_gate),
    ("a derived gate is resumed", ["local-nodes"], derived_gate),
    ("a hunt is resumed", ["local-nodes"], hunt),
    ("a shrink is resumed", ["local-nodes"], shrink),
    ("recorded file operations are replayed", ["local-nodes", "fuse"], crash_states),
    ("histories keep their signatures and anomaly names", [], histories),
]
