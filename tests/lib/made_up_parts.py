# SPDX-License-Identifier: Apache-2.0
"""Parts of a hunt that never ran, with the files that real ones have."""
import hashlib
import json
from pathlib import Path
from typing import Any

Json = dict[str, Any]
FAULTS = ["kill", "pause", "net-drop", "power-cut", "clock-jump", "net-delay"]


def compact(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


def trial(status: str = "passed", signatures: tuple[str, ...] = (), fault: str = "kill",
          **more: Any) -> Json:
    return {"status": "violation" if signatures else status,
            "findings": [{"signature": s, "checker": s.split(":")[0], "text": "seen"}
                         for s in signatures],
            "reasons": [] if status == "passed" else [
                {"status": status, "cause": "evidence", "name": "operations", "text": "too few"}],
            "faults": [{"kind": fault, "primary": True, "injected": 2, "confirmed": 2}], **more}


def write(path: Path, index: int, count: int, trials: list[Json], *, build: str = "a",
          definition: Json | None = None, catalogue: Json | None = None,
          part: Json | None = None, **more: Any) -> Path:
    """Each signature that leads a trial becomes a finding, with a bundle."""
    host = f"/builds/runner{index}/runs/hunts/kv"
    own = hashlib.sha256(str(path).encode()).hexdigest()
    plan = compact(definition or {"id": "trial"})
    findings: dict[str, Json] = {}
    lines, by_status = [], dict[str, int]()
    path.mkdir(parents=True)
    for k, t in enumerate(trials):
        run = f"20260101T000000Z-{own[:4]}{k:04x}"
        first = {"ordeal-ledger": 1, "id": f"{own[:10]}{k:06x}", "purpose": "search",
                 "state": "started", "started_ns": 10**18 + k * 10**10 + index,
                 "scenario": "trial", "pid": 4000 + k, "start_ticks": 9000 + k, "stem": "lane-1"}
        lines += [f'{compact(first)[:-1]},"definition":{plan}}}', compact({
            **first, "state": "finished", "ended_ns": 10**18 + (k + 1) * 10**10,
            "workload": "register", "seed": "72864069715814", "bundle": f"{host}/trial/{run}",
            "operations": 1000, "build": {"subject": own, "definition": "d" * 64,
                                          "files": build * 64, "version": "1.0"},
            **{key: value for key, value in t.items() if key != "shrunk"}})]
        by_status[t["status"]] = by_status.get(t["status"], 0) + 1
        signatures = [f["signature"] for f in t["findings"]]
        if signatures and signatures[0] not in findings:
            folder = f"finding-{len(findings) + 1}"
            (path / folder / run).mkdir(parents=True)
            (path / folder / run / "report.html").write_text(f"of part {index}")
            (path / folder / "scenario.yaml").write_text(f"id: of-part-{index}\n")
            findings[signatures[0]] = {
                "number": len(findings) + 1, "title": signatures[0], "text": "seen",
                "lead": signatures[0], "checker": t["findings"][0]["checker"], "trials": 1,
                "signatures": signatures, "found_ms": 1000, "bundle": f"{folder}/{run}",
                "scenario": f"{folder}/scenario.yaml", **t.get("shrunk", {})}
    ledger = ("\n".join(lines) + "\n").encode()
    (path / "ledger.jsonl").write_bytes(ledger)
    (path / "catalogue.json").write_text(compact(catalogue or {"events": {}, "plans": {}}))
    (path / "hunt.json").write_text(compact({
        "ordeal-hunt": 1, "state": "finished", "system": "kv", "provider": "local",
        "seed": str(index), "options": {"system": f"/builds/runner{index}/kv"}, "directory": host,
        "budget_ms": 3600000, "spent_ms": 3600000, "trial_count": len(trials),
        "operations": 1000 * len(trials), "trials": by_status, "faults": {"kill": len(trials)},
        "workloads": {"register": len(trials)}, "findings": list(findings.values()),
        "problems": [], "gaps": [], "never_ran": [], "no_fault_tested": False,
        "part": {"format": 1, "index": index, "count": count, "id": own[:16],
                 "plan": f"of {count}", "ledger": hashlib.sha256(ledger).hexdigest(),
                 "search": "violation" if findings else "passed", **(part or {})}, **more}))
    return path
