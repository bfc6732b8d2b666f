#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The shipped release job for GitHub, on three virtual machines.

A good candidate passes. One that ignores the data of its predecessor is refused. The suite is
cut to the rows of 'ci', and a short crash walk on local nodes.
"""
import json
import sys
from pathlib import Path
from typing import Any, Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

host.need("vm", "local-nodes", "fuse", "git", "curl", "package:python3-yaml")
import yaml  # noqa: E402
from jobs import Runner  # noqa: E402

DESCRIBE = """
ordeal system new kv
cp kv/server.py kv/server-1.py
cat >>kv/system.yaml <<END
tolerates: [crash, partition, power, upgrade]
previous: {files: {/data/opt/server.py: server-1.py}}
END
echo '# Release 2.' >>kv/server.py
ordeal plan ./kv ci --provider libvirt,local --measure --write cut.yaml
ordeal plan ./kv release-gate --provider libvirt,local --write whole.yaml
"""


def cut_suite(checkout: Path) -> None:
    # As YAML 1.1, the key 'on' would become true.
    cut, whole = (yaml.safe_load((checkout / name).read_text().replace(" on:", " 'on':"))
                  for name in ("cut.yaml", "whole.yaml"))
    walk = next(row for row in whole["runs"] if row.get("class") == "crash-points")
    walk["scenario"]["window"] = walk["min_window"]
    walk["scenario"]["evidence"]["operations"] = 30
    cut.update(id="release-gate", release=True, runs=[*cut["runs"], walk])
    (checkout / "cut.yaml").write_text(json.dumps(cut))


def release(runner: Runner, tag: str, subject: str) -> tuple[int, Any, str]:
    """Returns the job's exit status, the gate's state and its page."""
    runner.tag(tag, subject)
    status = runner.github(tag)
    page = runner.page()
    return status, json.loads(page.with_name("gate.json").read_text()), page.read_text()


def points(runner: Runner) -> Iterator[tuple[str, bool]]:
    runner.must(DESCRIBE)
    cut_suite(runner.checkout)
    status, gate, page = release(runner, "v2", "Release 2")
    yield "a good candidate passes", status == 0 and "passes the release gate" in page
    cells = gate["promises"][0]["cells"]
    for name in "crash", "partition", "power", "upgrade", "crash-points":
        providers = {gate["rows"][number - 1]["provider"] for number in cells[name]["rows"]}
        yield f"{name} has held", (cells[name]["state"] == "proven" and
                                   ("local" if name == "crash-points" else "libvirt") in providers)
    runner.must(r"""sed -i 's/^import sys/&\nsys.argv[3] += ".v2"/' kv/server.py""")
    status, gate, page = release(runner, "v3", "Rename the log")
    yield "a bad candidate is refused", status == 1 and "Do not release" in page
    failed = {row["scenario"].removeprefix("retest-") for row in gate["rows"]
              if row.get("status") != "passed"}
    upgrades = {row["scenario"] for row in gate["rows"] if row.get("class") == "upgrade"}
    yield "by its upgrades alone", bool(failed) and failed <= upgrades
    yield "the page names the change", "Rename the log" in page and "Release 2" in page


def main() -> int:
    results = []
    with host.work_directory() as work:
        runner = Runner(Path(work), "./cut.yaml")
        for name, ok in points(runner):
            results.append(ok)
            print(f"{'ok' if ok else 'not ok'} {len(results)} - {name}", flush=True)
        sys.stderr.write(runner.log.read_text())
    print(f"1..{len(results)}")
    return not all(results)


if __name__ == "__main__":
    sys.exit(main())
