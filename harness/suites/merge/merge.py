# SPDX-License-Identifier: Apache-2.0
"""Joins the parts of a gate or a hunt (harness/suites/gate/part.h) in a new directory.

It decides nothing about trials: 'ordeal merge' then judges the directory's ledger as it
does that of any gate or hunt. The parts are only read.
"""

import gc
import json
import os
import secrets
import time
from pathlib import Path
from typing import Any

import caller
import gates
import hunts
from parts import FORMAT, MALFORMED, Json, PartSet, search
from trials import Ledger

LIMIT_S = 6 * 3600


def common_known(found: PartSet) -> list[Any]:
    """Returns the entries that every part had, whatever their links and notes."""
    def terms(entry: Any) -> str:
        return json.dumps({**entry, "link": None, "note": None} if isinstance(entry, dict)
                          else entry, sort_keys=True)

    lists = [p.part.get("known") or [] for p in found.parts if p.part]
    sets = [set(map(terms, entries)) for entries in lists]
    common = set.intersection(*sets)
    if any(one != common for one in sets):
        found.notes.append({"problem": "ignored", "text": "known findings that only some parts "
                            "have are ignored; --known sets them for all"})
    return [entry for entry in lists[0] if terms(entry) in common]


def merge(found: PartSet, request: Json, hunt: str | None = None) -> str:
    """Returns the new directory. 'hunt' is the merge of a gate's hunts."""
    is_gate, model, now = found.model.is_gate, found.model.load(), time.gmtime()
    name = os.path.basename(model["suite" if is_gate else "system"])
    out = Path(request["output"], "gates" if is_gate else "hunts",
               f"{name}-{time.strftime('%Y%m%dT%H%M%SZ', now)}-{secrets.token_hex(2)}").resolve()
    out.mkdir(parents=True)
    result: gates.Gate | hunts.Hunt = gates.Gate(model, hunt) if is_gate else hunts.Hunt(model, out)
    times: list[str] = []
    with open(out / "ledger.jsonl", "w") as file:
        ledger = Ledger(file)
        for part in found.parts:
            state = part.load()
            ledger.take(found, part, state)
            times += [state[key] for key in ("started_at", "ended_at")
                      if part.counts and isinstance(state.get(key), str)]
            try:
                if part.is_gate == is_gate:
                    result.take(part, state)
            except MALFORMED:
                found.refuse(part, "damaged", "is damaged")
    ledger.name_other_builds(found)
    found.name_missing()
    state = result.finish(found)
    known = request["known"] or [] if "known" in request else common_known(found)
    # A merge of old parts must not look like a recent run.
    times = times or [time.strftime("%Y-%m-%dT%H:%M:%SZ", now)]
    if is_gate:
        state["ended_at"] = max(times)
        if "known_file" in request:
            state["known_file"] = request["known_file"]
    state.update(
        state="finished", started_at=min(times),
        strict=request["strict"] or any(p.strict for p in found.parts),
        parts={"format": FORMAT, "count": found.count, "incomplete": found.incomplete,
               "notes": found.notes})
    (out / "known-findings.yaml").write_text(json.dumps(known, indent=1, ensure_ascii=False))
    (out / found.model.file).write_text(json.dumps(state))
    return str(out)


def work(request: Json) -> Json:
    try:
        found = search(request["dirs"], request["output"])
        if not found.model.is_gate:
            return {"hunt": merge(found, request)}
        inner = [p.fresh() for p in found.parts if p.part.get("of_gate")]
        hunt = merge(PartSet(inner, []), request) if inner else None
        return {"gate": merge(found, request, hunt), "hunt": hunt}
    except OSError as error:
        raise caller.Failure(f"{error.filename or request['output']}: {error.strerror or error}")


if __name__ == "__main__":
    gc.set_threshold(100_000)  # records have no cycles, and searching them takes long
    caller.serve(work, LIMIT_S)
