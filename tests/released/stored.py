# SPDX-License-Identifier: Apache-2.0
"""Points of still-works for a release that has home/ and written.tar.xz.

Together they are a user's working directory, with gates, hunts and a shrink that were
interrupted or ran in parts. Each point runs this build in a copy of its own, and returns what
is wrong.
"""
import contextlib
import glob
import hashlib
import html
import http.client
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, NamedTuple

Json = dict[str, Any]
RECORDED_IN = b"/srv/ordeal"


def load(path: str) -> Any:
    with open(path) as file:
        return json.load(file)


def unpack(archive: str, to: str) -> None:
    subprocess.run(["tar", "xf", archive, "--no-same-owner", "-m", "-C", to], check=True)


def relocate(home: str) -> None:
    """Replaces the directory in which the files were recorded, and renews the checksums.

    Finished parts and the record of findings stay as they are, like those that were downloaded
    from another machine."""
    paths = [os.path.join(top, name) for top, _, names in os.walk(home) for name in names
             if not top.startswith((home + "/gate-parts", home + "/hunt-parts"))
             and "/findings/" not in top + "/"]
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
        private = os.path.realpath(work)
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
                              errors="replace", timeout=900, check=False)

    def json(self, words: str) -> tuple[int, Json]:
        done = self.run(words + " --format json")
        try:
            return done.returncode, json.loads(done.stdout)
        except ValueError:
            raise RuntimeError(f"{words}: exit status {done.returncode}: {done.stderr}") from None

    def interrupt(self, words: str, condition: Callable[[], bool]) -> None:
        """Runs a command until the condition holds."""
        with subprocess.Popen([self.ordeal, *words.split()], cwd=self.path, env=self.env,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
            try:
                while process.poll() is None and not condition():
                    time.sleep(0.5)
            finally:
                process.terminate()

    def find(self, pattern: str) -> str:
        return glob.glob(f"{self.path}/{pattern}")[0]

    def stored(self, pattern: str) -> Any:
        return load(self.find(pattern))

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
    directory = home.find("gate-killed/gates/*")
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


def failed_gate(home: Home) -> list[str]:
    """A gate with no time for a row still learns the release's finding, and its scenario."""
    old = home.stored("gate-failed/gates/*/gate.json")
    _, new = home.json("gate ./nightly.yaml --system ./invents.yaml --output gate-failed "
                       "--budget 1s")
    tracked = [f for f in new["tracked"] if f["state"] == "open" and "scenario" in f]
    return differences(gates=(new["record"]["earlier_gates"], 1),
                       signatures=({s for f in tracked for s in f["signatures"]},
                                   {f["signature"] for f in old["findings"]
                                    if f["state"] == "new"}))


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


def gate_with_upgrade(home: Home) -> list[str]:
    """It keeps its rows, and the interrupted one still switches a node's binary."""
    old = home.stored("gate-versions/gates/*/gate.json")
    status, gate = home.json("gate --resume last --output gate-versions --lanes 2")
    done = sum(row["state"] == "done" for row in old["rows"])
    return differences(
        status=(status, 0), rows=(statuses(gate), dict.fromkeys(statuses(old), "passed")),
        finished_rows=(seeds(gate["rows"][:done]), seeds(old["rows"][:done])),
        switched=(gate["rows"][done]["attempts"][-1]["faults_confirmed"] > 0, True))


def session(home: Home) -> list[str]:
    status = home.run("run session.yaml").returncode
    return differences(
        status=(status, 1),
        signature=(home.stored("runs/latest/manifest.json")["findings"][0]["signature"],
                   "linearizable: register, value never written"))


def bisection(home: Home) -> list[str]:
    """It keeps its stored runs, and names the commit that has planted the bug."""
    ledger = Path(home.find("bisect/bisects/*/ledger.jsonl"))
    old = ledger.read_text()
    done = home.run(f"bisect --resume {ledger.parent} --lanes 2")
    return differences(status=(done.returncode, 0),
                       commit=("Plant the bug" in done.stdout.splitlines()[-1], True),
                       kept_runs=(ledger.read_text().startswith(old), True))


def saved_state(home: Home) -> list[str]:
    """Its scenario fails again, and its bug report has its script."""
    issue = home.run("report state/latest --issue --output issue")
    status = home.run("run state/latest/state/scenario.yaml --stop-on-violation").returncode
    old, run = home.stored("state/latest/manifest.json"), home.stored("runs/latest/manifest.json")
    return differences(
        issue=(issue.returncode, 0), status=(status, 1),
        has_its_script=("restart.sh" in Path(home.path, "issue.md").read_text(), True),
        same_finding=(old["findings"][0]["signature"] in
                      [one.get(key) for one in run["findings"] for key in ("signature", "former")],
                      True))


def hunt(home: Home) -> list[str]:
    """It runs further trials, and keeps its known finding and its new one."""
    old = home.stored("hunt/hunts/*/hunt.json")
    resume = "hunt --resume last --output hunt --lanes 1 --quiet --budget "
    home.interrupt(resume + "4m", lambda: sum(old["trials"].values())
                   < sum(home.stored("hunt/hunts/*/hunt.json")["trials"].values()))
    status, new = home.json(resume + "1s")

    def kept(before: Json) -> bool:
        return any(after["number"] == before["number"] and after["trials"] >= before["trials"]
                   and all(after.get(key) == before[key]
                           for key in ("known", "bundle", "scenario") if key in before)
                   and ("known" in after) == ("known" in before) for after in new["findings"])

    scenario = home.find("hunt/hunts/*/finding-2/scenario.yaml")
    return differences(
        status=(status, 1), state=(new["state"], "finished"), seed=(new["seed"], old["seed"]),
        more_trials=(new["trial_count"] > old["trial_count"], True),
        lost_findings=([one["title"] for one in old["findings"] if not kept(one)], []),
        scenario=(home.run("plan " + scenario).returncode, 0))


def shrink(home: Home) -> list[str]:
    """It counts its stored runs, and ends with a scenario without the needless fault."""
    old = home.stored("shrink/shrinks/*/report.json")
    _, at_once = home.json("shrink --resume last --output shrink --budget 1ms")
    status, new = home.json("shrink --resume last --output shrink --budget 10m --lanes 2")
    return differences(
        stored_runs=(at_once["runs"], old["runs"]), status=(status, 0),
        more_runs=(new["runs"] > old["runs"], True), faults=(new["plan"]["faults"], []))


def known_signatures(home: Home) -> list[str]:
    """Each signature still matches in a new run, and the rows without a bug pass."""
    # The payments example has a planted race, which provoked retries find without a fault.
    for schema in glob.glob(home.path + "/shop/db.py"):
        subprocess.run(["sed", "-i", "s/key TEXT/key TEXT UNIQUE/", schema], check=True)
    # The changelog's step for a code that no manual has shown.
    for server in Path(home.path).glob("faulty/server.py"):
        server.write_text(server.read_text().replace('"insufficient_funds"', '"refused"'))
    # This server must exit under load: an exit during the final reads has another signature.
    until_exit = "1m\\n      nemesis: {faults: [{fault: end-window, on: {event: fail}}]}"
    subprocess.run(["sed", "-i", f"/id: register-exit/,/window:/s/1s$/{until_exit}/",
                    home.path + "/signatures.yaml"], check=True)
    status, gate = home.json("gate ./signatures.yaml --known signatures-known.yaml --lanes 3")
    return differences(
        status=(status, 0),
        rows=({name: one for name, one in statuses(gate).items() if one != "passed"}, {}),
        unmatched=([f"{one['state']}: {one['signature']}" for one in gate["findings"]
                    if one["state"] != "known"], []))


def http_systems(home: Home) -> list[str]:
    """Correct servers pass, also one that promises 'remembers' without a window."""
    # The changelog's step for a server that ignores the key.
    for system in Path(home.path).glob("web/system.yaml"):
        system.write_text(system.read_text().replace("{Idempotency-Key: '{operation}'}", "{}"))
    status, gate = home.json("gate ./http.yaml --lanes 2")
    return differences(
        status=(status, 0), findings=(gate["findings"], []),
        rows=(statuses(gate), dict.fromkeys(statuses(gate), "passed")))


def protocols(home: Home) -> list[str]:
    """Each protocol accepts its options."""
    home.env["RELEASED_SECRET"] = "not-a-secret"
    plans = [home.run("plan ci --provider local --system " + path)
             for path in glob.glob(home.release + "/protocols/*.yaml")]
    return [done.stderr for done in plans if done.returncode != 0]


def problems(merged: Json) -> list[str]:
    return sorted(note["problem"] for note in merged["parts"]["notes"])


def gate_parts(home: Home) -> list[str]:
    """They merge as they did. A killed or missing part is no pass."""
    old = home.stored("merged-gate-parts/gates/*/gate.json")
    status, new = home.json("merge gate-parts")
    killed_status, killed = home.json("merge gate-part-killed gate-parts/2")
    alone_status, alone = home.json("merge gate-parts/2")
    return differences(
        status=(status, 0), rows=(statuses(new), statuses(old)), release=(new["release"], True),
        seeds=(seeds(new["rows"]), seeds(old["rows"])), lost_keys=(old.keys() - new.keys(), set()),
        killed=((killed_status, problems(killed)), (4, ["unfinished"])),
        alone=((alone_status, problems(alone)), (4, ["missing"])))


def continued_part(home: Home) -> list[str]:
    """This build finishes a killed part, which then merges with a part of the release."""
    old = home.stored("gate-part-killed/gates/*/gate.json")
    old["part"]["place"] = hashlib.sha256(f"{home.path}/faulty".encode()).hexdigest()
    with open(home.find("gate-part-killed/gates/*/gate.json"), "w") as out:
        json.dump(old, out)
    status, part = home.json(
        "gate ./parts.yaml --system ./faulty --part 1/2 --output gate-part-killed")
    merged_status, merged = home.json("merge gate-part-killed gate-parts/2")
    return differences(
        status=(status, 0), finished_row=(seeds(part["rows"][:1]), seeds(old["rows"][:1])),
        merged=((merged_status, problems(merged)), (0, [])))


def groups(hunt: Json) -> list[tuple[list[str], int, bool]]:
    return sorted((sorted(one["signatures"]), one["trials"], "known" in one)
                  for one in hunt["findings"])


def hunt_parts(home: Home) -> list[str]:
    """The parts of a hunt without findings, and of one with two, merge as they did."""
    wrong = []
    for name, old_status in ("hunt-parts", 0), ("hunt-parts-bugs", 1):
        old = home.stored(f"merged-{name}/hunts/*/hunt.json")
        status, new = home.json("merge " + name)
        bundles = [os.path.join(new["directory"], one["bundle"])
                   for one in new["findings"] if "bundle" in one]
        wrong += [f"{name}: {line}" for line in differences(
            status=(status, old_status), findings=(groups(new), groups(old)),
            problems=(problems(new), problems(old)), lost_keys=(old.keys() - new.keys(), set()),
            bundles=({home.run("check " + path).returncode for path in bundles},
                     {1} if old["findings"] else set()),
            crash_points=({key: new["crash_points"].get(key) for key in old["crash_points"]},
                          old["crash_points"]),
            **{key: (new.get(key), old[key]) for key in ("trials", "faults", "operations")})]
    return wrong


def merges(home: Home) -> list[str]:
    """The next hunt learns from a stored merge, and no merge takes one for a part."""
    old = home.stored("merged-hunt-parts/hunts/*/hunt.json")
    _, new = home.json("hunt ./one-workload.yaml --part 1/2 --budget 1s --output merged-hunt-parts")
    os.rename(home.path + "/merged-gate-parts", home.path + "/gate-parts/merged")
    status, merged = home.json("merge gate-parts")
    return differences(
        survived=(new.get("crash_points", {}).get("survived"), old["crash_points"]["survived"]),
        beside_its_parts=((status, problems(merged)), (0, [])))


def crash_states(home: Home) -> list[str]:
    """The record of file operations gives the disk states of a power cut."""
    done = home.run("crash-states disks/latest --moments 2 --states 1")
    return [] if done.returncode == 0 else (done.stdout + done.stderr).splitlines()


def histories(home: Home) -> list[str]:
    """The histories of all releases have the signatures and anomaly names of findings.json."""
    runs, wrong = home.env["ORDEAL_OUTPUT"], []
    os.mkdir(runs)
    for archive in glob.glob(home.release + "/../*/histories.tar.xz"):
        unpack(archive, runs)
    promised = load(home.release + "/findings.json")
    for name in promised:
        with open(f"{runs}/{name}/saved/status.json", "w") as out:
            json.dump({"state": "running", "phase": "report", "scenario": name}, out)
    home.run("recover")
    for name, old in promised.items():
        manifest = load(f"{runs}/{name}/saved/manifest.json")
        first = manifest.get("diagnosis", {"others": []})
        findings = home.json(f"check {runs}/{name}/saved/history.ordeal")[1]["findings"]
        findings += manifest.get("findings", [])
        now = {"anomalies": {one.get("anomaly") for one in [first, *first["others"]]},
               "signatures": {one.get(key) for one in findings for key in ("signature", "former")}}
        wrong += [f"{name}: '{one}' is not among {now[kind]}"
                  for kind in now for one in old[kind] if one not in now[kind]]
    return wrong


def unpack_deterministic(home: Home) -> None:
    os.mkdir(home.path + "/exact")
    unpack(home.release + "/deterministic.tar.xz", home.path + "/exact")


def deterministic_record(home: Home) -> list[str]:
    """A replay reads the record and the job, and only then finds that QEMU is missing."""
    unpack_deterministic(home)
    home.env["PATH"] = tempfile.mkdtemp(dir=home.path)
    os.symlink(sys.executable, home.env["PATH"] + "/python3")
    checked, intact = home.run("check exact"), home.run("replay exact")
    record = home.stored("exact/replay.json")
    with open(home.path + "/exact/replay.json", "w") as out:
        json.dump(dict(record, job={}), out)
    return differences(
        check=(checked.returncode, 1), replay=(intact.returncode, 3),
        reason=("qemu" in intact.stderr.lower() or intact.stderr, True),
        damaged=(home.run("replay exact").returncode, 64))


def deterministic_replay(home: Home) -> list[str]:
    """A guest with this build runs the stored job, and finds its violation."""
    unpack_deterministic(home)
    home.env["ORDEAL_CACHE_DIR"] = os.environ.get("ORDEAL_CACHE_DIR", "")  # has the root image
    done = home.run("replay exact --format json")
    if done.returncode not in (0, 2):
        return done.stderr.splitlines() or [f"exit status {done.returncode}"]
    replay = json.loads(done.stdout)
    return differences(status=(replay["status"], "violation"),
                       explained=(replay["identical"] or "changed: Ordeal" in done.stderr, True))


def unshown(ordeal: str, root: Path, env: dict[str, str]) -> list[str]:
    """Returns what 'ordeal serve' omits of the runs, gates and hunts below the directory.

    It does not list the trials of shrinks and bisections.
    """
    results = [(kind, path) for kind, pattern in (("gates", "gates/*/gate.json"),
                                                  ("hunts", "hunts/*/hunt.json"),
                                                  ("runs", "2*/manifest.json"))
               for path in root.glob(f"**/{pattern}")
               if not {"shrinks", "bisects"} & {*path.relative_to(root).parts}]
    wrong = [] if results else ["no result is stored"]
    with subprocess.Popen([ordeal, "serve", ".", "--port", "0"], cwd=root, env=env,
                          stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            address = server.stdout.readline().split("/")[2]
            for kind, path in results:
                state, place = load(str(path)), path.parent.relative_to(root)
                with contextlib.closing(http.client.HTTPConnection(address)) as connection:
                    connection.request("GET", f"/{kind}/{place}/")
                    page = html.unescape(connection.getresponse().read().decode())
                if kind == "runs":
                    wanted = [f'badge {state["status"]}',
                              *(one["checker"] for one in state.get("checkers", [])
                                if one["verdict"] != "not_applicable")]
                else:
                    wanted = ['id="decision"', *(row["scenario"] for row in state.get("rows", []))]
                    wanted += [f.get("signature") or f["title"] for f in state.get("findings", [])]
                wrong += [f"{place} lacks {text}" for text in wanted if text not in page]
        finally:
            server.terminate()
    return wrong


def pages(home: Home) -> list[str]:
    return unshown(home.ordeal, Path(home.path), home.env)


class Point(NamedTuple):
    name: str
    file: str  # only a release with this file has the point
    needs: list[str]  # of the host
    test: Callable[[Home], list[str]]


NODES = ["local-nodes"]
POINTS = [
    Point("a hunt is resumed", "home", NODES, hunt),
    Point("known findings match by their signatures", "home/signatures.yaml", NODES,
          known_signatures),
    Point("a gate that was killed is resumed", "home/suite.yaml", NODES, killed_gate),
    Point("a failed gate opens its finding", "home/nightly.yaml", NODES, failed_gate),
    Point("a derived gate is resumed", "home/derived.yaml", NODES, derived_gate),
    Point("a gate with an upgrade is resumed", "home/versions", NODES, gate_with_upgrade),
    Point("a saved session fails again", "home/mail", NODES, session),
    Point("a saved state opens", "home/state.yaml", NODES + ["fuse"], saved_state),
    Point("a shrink is resumed", "home", NODES, shrink),
    Point("a bisection is resumed", "home/bisected.yaml", NODES + ["git"], bisection),
    Point("recorded file operations are replayed", "home/disks.yaml", NODES + ["fuse"],
          crash_states),
    Point("histories keep their signatures and anomaly names", "findings.json", [], histories),
    Point("systems with 'protocol: http' pass", "home/http.yaml", NODES, http_systems),
    Point("every option of a protocol", "protocols", NODES, protocols),
    Point("the parts of a gate merge", "home/parts.yaml", [], gate_parts),
    Point("a killed part is continued", "home/parts.yaml", NODES, continued_part),
    Point("the parts of a hunt merge", "home/parts.yaml", [], hunt_parts),
    Point("the merges of parts open", "home/parts.yaml", NODES, merges),
    Point("runs, gates and hunts are shown", "written.tar.xz", [], pages),
    Point("a deterministic bundle opens", "deterministic.tar.xz", [], deterministic_record),
]
if os.environ.get("ORDEAL_NIGHTLY"):
    POINTS.append(Point("a deterministic run is repeated", "deterministic.tar.xz",
                        ["x86-64", "vm"], deterministic_replay))
