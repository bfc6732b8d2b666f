# SPDX-License-Identifier: Apache-2.0
"""The state of a merged gate: the model's, with the rows of all parts."""

from parts import Json, Part, PartSet


class Gate:
    def __init__(self, model: Json, hunt: str | None) -> None:
        self.part = model.pop("part")
        self.state: Json = {**model, **self.part["gate"], "spent_ns": 0}
        self.rows: dict[int, Json] = {}
        for key in "hunt", "pending", "status":
            self.state.pop(key, None)
        if hunt is not None:
            self.state["hunt"] = {"directory": hunt, "done": True}

    def take(self, p: Part, state: Json) -> None:
        if not p.counts:
            return
        for row in state["rows"]:
            if row.get("calibration"):
                continue  # it comes back from the ledger
            for attempt in row["attempts"]:
                if attempt.get("bundle"):
                    attempt["bundle"] = p.locate(attempt["bundle"])
            self.rows.setdefault(int(row["number"]), row)["shortened"] |= row["shortened"]
        if state["seed"] != self.state["seed"]:
            self.state["seeds_differ"] = True
        # One failover shows that the system can fail over.
        calibration = state.get("calibration", {})
        if calibration.get("measured") and not calibration.get("stalled"):
            self.state["calibration"] = calibration
        self.state["spent_ns"] += p.spent

    def finish(self, found: PartSet) -> Json:
        if not found.incomplete and len(self.rows) != self.part["rows"]:
            found.incomplete = True
            found.notes.append({"problem": "damaged", "text": "a part's gate.json lacks rows"})
        return {**self.state, "rows": [self.rows[number] for number in sorted(self.rows)]}
