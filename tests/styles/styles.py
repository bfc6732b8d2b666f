#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""styles.py [KIND[:STYLE]...]: runs the services of styles.yaml on local nodes.

correct     it passes under the default faults
calm        it passes a short run without faults
disks       restarts on the recorded disks of such a run pass too
bug         its planted bug is found, and the witness shows the responses
audit       it is also found with a stock that the load cannot sell out
undeclared  without the key that its style needs, the run names that key and accuses nobody
No run leaves a password or a token in its output or its bundle.
"""
import gzip
import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent / "lib"))
import host  # noqa: E402

STYLES = yaml.safe_load((HERE / "styles.yaml").read_text())
PASSWORD = 'planted+pass"&word'
SECRET = re.compile(rb"planted(\+|%2B)pass|ssap\+detnalp|issued[0-9a-f]{4}")
ALL = ["bug", "audit:medusa", "undeclared", "disks:wallets", "correct"]
SHORT = ["--nemesis", "none", "--time", "3s", "--clients", "3", "--rate", "60"]
# What is removed from the description as JSON, and what the run must then say.
UNDECLARED = {
    "stripe": (r', "starting_after": "{cursor}"|, "next": {.*?}', "declare 'next'"),
    "azure": (r', "poll": .*"Failed"}}', "declare 'poll'"),
    "shopify": (r', "fail": \[.*?\]', "with /errors"),
    "google": (r"\|path", "reservation|path"),
    "couchdb": (r'"login": \[.*?\], ', "declare a 'login'"),
}


def describe(style: str, bug: bool) -> str:
    keys = {key: value for key, value in STYLES[style].items() if key != "finds"}
    if bug and style == "couchdb":  # it logs each new cookie, so no response may be abandoned
        keys["workloads"] = {"register": {"params": {"impatient_percent": 0}}}
    return json.dumps({
        **keys, "name": style, "nodes": 1, "ports": [8080], "recovery_s": 10,
        "files": {"/data/opt/server.py": str(HERE / "server.py")},
        "env": {"PASSWORD": {"secret": "STYLES_PASSWORD"}},
        "start": f"exec python3 /data/opt/server.py {{data}} {style} {'yes' if bug else 'no'}",
        "protocol": {"name": "http", **keys["protocol"]}})


def find_leaks(directory: Path) -> list[str]:
    return [f"{file} has a secret" for file in directory.rglob("*") if file.is_file()
            and SECRET.search((gzip.decompress if file.suffix == ".gz" else bytes)(
                file.read_bytes()))]


def check(work: Path, kind: str, style: str) -> list[str]:
    """Returns what is wrong."""
    directory, text = work / f"{kind}-{style}", describe(style, kind in ("bug", "audit"))
    if kind == "audit":
        kind, text = "bug", re.sub(r'("stock"|"quantity"): 3', r"\1: 100", text)
    directory.mkdir()
    (directory / "system.yaml").write_text(
        re.sub(UNDECLARED[style][0], "", text) if kind == "undeclared" else text)

    def ordeal(*words: str) -> tuple[int, str]:
        done = subprocess.run(
            [os.environ["ORDEAL_BUILDDIR"] + "/ordeal", *words], cwd=directory, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={**os.environ, "STYLES_PASSWORD": PASSWORD, "STYLES_KEY": PASSWORD[::-1]})
        (directory / f"{words[0]}.txt").write_text(done.stdout)
        return done.returncode, done.stdout

    status, said = ordeal("run", "./system.yaml", "--provider", "local", "--seed",
                          os.environ["ORDEAL_SEED"], *([] if kind == "correct" else SHORT),
                          *["--record-disks"] * (kind == "disks"))
    if kind == "disks" and status == 0:
        status, said = ordeal("crash-states", "--sweep", "--time", "30s")
    bundle = directory / "runs/latest"
    if status not in {"bug": [1], "undeclared": [0, 2, 3, 4]}.get(kind, [0]):
        return [f"exit status {status}", *said.splitlines()[-25:]]
    ordeal("history", "cat", str(bundle))
    wrong = find_leaks(directory)
    if style in ("square", "paypal", "couchdb") and kind != "undeclared" and not any(
            re.search(rb"credentials: \w+[ =]\*{8}", file.read_bytes())
            for file in (bundle / "nodes").rglob("*") if file.is_file()):
        wrong.append("no log has a masked credential")
    if kind == "undeclared" and UNDECLARED[style][1] not in said:
        wrong += ["the key is not named", *said.splitlines()[-25:]]
    if kind == "bug":
        found = [one["signature"] for one in
                 json.loads((bundle / "manifest.json").read_text())["findings"]]
        if not re.search(STYLES[style]["finds"], " ".join(found)):
            wrong.append(f"it found {found}")
        wrong += [f"{file.name} shows no response" for file in (
            directory / "run.txt", bundle / "summary.md", bundle / "report.html")
            if not re.search(r"  -(>|&gt;) [24]0\d", file.read_text())]
    return wrong


def main(work: Path) -> bool:
    cases = [(kind, style) for word in sys.argv[1:] or ALL
             for kind, _, only in [word.partition(":")]
             for style in ([only] if only else UNDECLARED if kind == "undeclared" else STYLES)]
    passed = True
    with ThreadPoolExecutor(host.CASES) as pool:
        for index, wrong in enumerate(pool.map(lambda case: check(work, *case), cases)):
            print(f"{'not ok' if wrong else 'ok'} {index + 1} - {': '.join(cases[index])}",
                  *wrong, sep="\n# ", flush=True)
            passed &= not wrong
    print(f"1..{len(cases)}")
    return passed


if __name__ == "__main__":
    host.need("local-nodes")
    with host.work_directory() as temporary:
        sys.exit(not main(Path(temporary)))
