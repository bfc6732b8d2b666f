#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""'ordeal merge' on made-up parts of a hunt, in every state in which CI may deliver them."""
import json
import os
import shutil
import subprocess
import sys
import traceback
import xml.etree.ElementTree as xml
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
from made_up_parts import Json, trial, write  # noqa: E402
import host  # noqa: E402

ORDEAL = os.environ["ORDEAL_BUILDDIR"] + "/ordeal"
STALE, LOST = "linearizable: register, stale read", "set-full: lost"
GOOD = [trial()] * 3
BAD = [trial(), trial(signatures=(STALE,))]
KNOWN = [{"signature": STALE, "link": "https://example.org/1"}]


def run(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ORDEAL, *words], capture_output=True, text=True, check=False)


def merge(status: int, problems: list[str], *words: str) -> Json:
    done = run("merge", *(words or ["in"]), "--output", "out", "--format", "json")
    assert done.returncode == status, (done.returncode, done.stderr, done.stdout[-1500:])
    hunt: Json = json.loads(done.stdout)
    assert [n["problem"] for n in hunt["parts"]["notes"]] == problems, hunt["parts"]
    return hunt


def two() -> None:
    """Parts 1 and 2 of 3."""
    write(Path("in/a b/runs/hunts/kv-1"), 1, 3, GOOD)
    write(Path("in/<i>"), 2, 3, GOOD)


def test_parts_are_found_at_any_depth_and_summed() -> None:
    two()
    write(Path("elsewhere"), 3, 3, GOOD, never_ran=["clock"])
    os.symlink("../elsewhere", "in/link")
    os.symlink(".", "in/loop")
    hunt = merge(0, [])
    assert (hunt["trial_count"], hunt["trials"], hunt["never_ran"]) == (9, {"passed": 9}, [])


def test_missing_parts_are_named() -> None:
    write(Path("in/2"), 2, 5, GOOD)
    merge(4, ["missing", "missing"])
    out = run("merge", "in", "--output", "out").stdout
    assert "not tested: part 1/5 is missing\nnot tested: parts 3 to 5 of 5 are missing" in out, out
    assert xml.parse(next(Path("out").rglob("junit.xml"))).find(".//error") is not None


def test_a_part_given_twice_counts_once_and_covers_no_other() -> None:
    two()
    shutil.copytree("in/<i>", "in/copy")
    hunt = merge(4, ["doubled", "missing"])
    assert hunt["trial_count"] == 6
    write(Path("in/3"), 3, 3, GOOD)
    assert merge(0, ["doubled"] * 2, "in", "in/3")["trial_count"] == 9


def test_a_second_run_of_a_part_hides_no_violation() -> None:
    write(Path("in/first"), 1, 1, BAD, state="interrupted")
    write(Path("in/second"), 1, 1, GOOD)
    merge(1, ["doubled", "unfinished"])


def test_an_unfinished_part_is_no_pass() -> None:
    write(Path("in/1"), 1, 2, GOOD, never_ran=["kill"])
    write(Path("in/2"), 2, 2, GOOD, state="running", never_ran=["kill"])
    assert merge(4, ["unfinished"])["never_ran"] == []


def test_a_killed_part_has_a_violation_only_in_a_bundle() -> None:
    part = write(Path("in/1"), 1, 1, GOOD, state="running")
    ledger = part / "ledger.jsonl"
    ledger.write_text("".join(ledger.read_text().splitlines(True)[:-1]) + '{"torn')
    (part / "lane-1.out").write_text('{"bundle": "/gone/trial/2026"}\n')
    (part / "trial/2026").mkdir(parents=True)
    (part / "trial/2026/manifest.json").write_text(json.dumps(
        {"faults": None, "findings": [{"signature": LOST, "checker": "set-full"}]}))
    hunt = merge(1, ["unfinished"])
    assert hunt["findings"][0]["signatures"] == [LOST]
    assert Path(hunt["directory"], hunt["findings"][0]["bundle"], "manifest.json").exists()


def test_a_broken_host_is_no_pass() -> None:
    two()
    write(Path("in/3"), 3, 3, [trial("infra")], part={"search": "infra"})
    merge(4, ["no-verdict"])


def test_a_part_that_tested_no_fault_is_no_pass() -> None:
    two()
    write(Path("in/3"), 3, 3, GOOD, no_fault_tested=True)
    merge(4, ["no-verdict"])


def test_a_system_that_failed_over_in_no_part_is_no_pass() -> None:
    stalled = [{"gap": "failover", "text": "the system never failed over"}]
    write(Path("in/1"), 1, 2, GOOD, gaps=stalled)
    write(Path("stalled"), 2, 2, GOOD, gaps=stalled)
    write(Path("failed over"), 2, 2, GOOD)
    assert merge(4, [], "in", "stalled")["gaps"] == stalled
    assert merge(0, [], "in", "failed over")["gaps"] == []


def test_an_argument_without_a_part_is_named() -> None:
    write(Path("in/1"), 1, 1, GOOD)
    Path("attempt.zip").write_bytes(b"PK")
    assert "unpack" in merge(4, ["damaged"], "in", "attempt.zip")["parts"]["notes"][0]["text"]
    Path("empty").mkdir()
    merge(0, ["ignored"], "in", "empty")


def test_passed_trials_keep_their_weight() -> None:
    write(Path("in/1"), 1, 1, [trial("unknown")] * 5 + [trial()] * 6)
    merge(0, [])


def test_another_build_is_named_whatever_the_paths() -> None:
    write(Path("in/1"), 1, 2, GOOD, build="b")
    write(Path("in/2"), 2, 2, GOOD)
    hunt = merge(4, ["other-build"])
    assert hunt["parts"]["notes"][0]["text"].startswith("part 1/2")
    assert hunt["other_build_trials"] == 3


def test_a_foreign_part_is_no_pass_and_its_violation_counts() -> None:
    two()
    write(Path("in/3"), 3, 3, GOOD)
    write(Path("other"), 1, 2, GOOD)
    assert merge(4, ["foreign"], "other", "in")["trial_count"] == 9
    write(Path("options"), 1, 3, BAD, part={"plan": "other options"})
    assert "bundle" in merge(1, ["foreign"], "in", "options")["findings"][0]


def test_a_damaged_part_is_named_and_its_violation_counts() -> None:
    two()
    harms = [("ledger.jsonl", lambda text: "".join(text.splitlines(True)[:2]), []),
             ("ledger.jsonl", lambda text: text.replace('"findings":[', '"findings":[1,'), []),
             ("ledger.jsonl", None, []), ("hunt.json", None, ["missing"]),
             ("hunt.json", lambda text: text[:99], ["missing"]),
             ("hunt.json", lambda text: text.replace('"format":1', '"format":2'), ["missing"]),
             ("hunt.json", lambda text: text.replace('"problems":[]', '"problems":7'), [])]
    for name, harm, more in harms:
        for trials, status in (GOOD, 4), (BAD, 1):
            file = write(Path("in/3"), 3, 3, trials) / name
            file.write_text(harm(file.read_text())) if harm else file.unlink()
            note = merge(status, ["damaged", *more])["parts"]["notes"][0]
            assert note["directory"].endswith("/in/3"), note
            shutil.rmtree("in/3")


def test_a_part_without_its_state_keeps_its_evidence() -> None:
    two()
    part = write(Path("in/3"), 3, 3, BAD)
    (part / "hunt.json").unlink()
    bundle = next(part.glob("finding-1/2*"))
    (bundle / "manifest.json").write_text("{}")
    hunt = merge(1, ["damaged", "missing"])
    shutil.rmtree("in")
    assert Path(hunt["directory"], hunt["findings"][0]["bundle"], "report.html").exists()


def test_one_bug_is_one_finding_with_the_best_evidence() -> None:
    crash = "unexpected_exit: kv, exit status 1"
    shrunk = {"needs": ["kill"], "shows": [STALE, LOST]}
    write(Path("in/1"), 1, 4, BAD)
    write(Path("in/2"), 2, 4, [trial(signatures=(STALE,), shrunk=shrunk)])
    write(Path("in/3"), 3, 4, [trial(signatures=(LOST,)), trial(signatures=(crash,))])
    write(Path("in/4"), 4, 4, [trial(signatures=(crash,), fault="pause")])
    hunt = merge(1, [])
    shutil.rmtree("in")
    assert [(f["signatures"], f["trials"]) for f in hunt["findings"]] == [
        ([STALE, LOST], 3), ([crash], 2)], hunt["findings"]
    out, first = Path(hunt["directory"]), hunt["findings"][0]
    assert (out / first["bundle"] / "report.html").read_text() == "of part 2"
    assert (out / first["scenario"]).read_text() == "id: of-part-2\n"
    assert "--system SYSTEM" in first["again"], first
    assert len(xml.parse(out / "junit.xml").findall(".//failure")) == 2


def test_the_same_anomaly_under_other_faults_is_another_finding() -> None:
    for index, fault in enumerate(["kill", "clock-jump"], 1):
        write(Path(f"in/{index}"), index, 2, [trial(
            signatures=(STALE,), fault=fault, shrunk={"needs": [fault], "shows": [STALE]})])
    assert len(merge(1, [])["findings"]) == 2


def test_a_finding_is_known_if_it_was_to_every_part() -> None:
    write(Path("in/1"), 1, 2, BAD, part={"known": KNOWN})
    write(Path("in/2"), 2, 2, BAD, part={"known": KNOWN})
    assert merge(0, [])["findings"][0]["known"] == "https://example.org/1"
    Path("none.yaml").write_text("# all are fixed\n")
    merge(1, [], "in", "--known", "none.yaml")
    write(Path("unaware"), 2, 2, BAD)
    merge(1, ["ignored"], "in/1", "unaware")
    write(Path("relinked"), 2, 2, BAD, part={"known": [{**KNOWN[0], "link": "#1", "note": "old"}]})
    merge(0, [], "in/1", "relinked")
    Path("known.yaml").write_text(json.dumps(KNOWN))
    merge(0, [], "in/1", "unaware", "--known", "known.yaml")


def test_suspects_are_weighed_across_parts() -> None:
    odd = {"signature": "log: odd", "kind": "log", "text": "odd", "count": 1}
    write(Path("in/1"), 1, 2, [trial(suspects=[odd])])
    write(Path("plain"), 2, 2, GOOD)
    merge(0, [], "in", "plain")
    merge(1, [], "in", "plain", "--strict")
    write(Path("routine"), 2, 2, [trial(suspects=[{"signature": "log: odd", "routine": True}])])
    merge(0, [], "in", "routine", "--strict")


def test_catalogues_are_joined() -> None:
    for index, other in (1, 2), (2, 1):
        write(Path(f"in/{index}"), index, 2, GOOD, catalogue={
            "trials": 10 + index, "plans": {"7": {"round": index}},
            "events": {"both": {"seen": index}, f"own {index}": {"seen": 1, "plan": "7"}},
            "walk": {"legs": {"all": {"done": True}, "one": {"done": index == 1}}, "points": {
                f"p{index}": {"round": 1, "survived": True, "earlier": False},
                f"p{other}": {"round": 1, "survived": True, "earlier": True}}}})
    hunt = merge(0, [])
    joined = json.loads(Path(hunt["directory"], "catalogue.json").read_text())
    assert (hunt["crash_points"]["survived"], hunt["crash_points"]["earlier"]) == (2, 0)
    plans = [joined["plans"][joined["events"][f"own {k}"]["plan"]] for k in (1, 2)]
    assert [plan["round"] for plan in plans] == [1, 2]
    assert (joined["trials"], joined["events"]["both"]["seen"]) == (12, 2)
    assert [name for name, leg in joined["walk"]["legs"].items() if leg["done"]] == ["all"]
    assert joined["walk"]["of_parts"]["1/2"]["legs"]["one"]["done"]


def test_the_hunt_of_a_killed_gate_counts() -> None:
    gate = write(Path("in/gates/nightly"), 1, 1, [trial(purpose="row", row=1)])
    part = json.loads((gate / "hunt.json").read_text())["part"]
    (gate / "hunt.json").unlink()
    (gate / "gate.json").write_text(json.dumps({
        "schema": 1, "suite": "nightly", "seed": "1", "state": "running",
        "part": {**part, "plan": "rows", "rows": 1, "gate": {"release": False}},
        "rows": [{"number": 1, "system": "kv", "shortened": False, "attempts": []}]}))
    write(Path("in/hunts/kv"), 1, 1, BAD, state="running", part={"of_gate": True})
    hunt = merge(1, ["unfinished"])["hunt"]
    assert STALE in hunt["text"] and Path(hunt["directory"], "catalogue.json").exists(), hunt


def test_a_merge_is_no_part_and_cannot_be_resumed() -> None:
    write(Path("in/1"), 1, 1, GOOD)
    first = merge(0, [])
    assert merge(0, [], "in", "out")["trial_count"] == 3
    assert "resume its parts" in run("hunt", "--resume", first["directory"]).stderr
    for words in ["out"], ["in", "out"]:
        done = run("merge", *words)
        assert done.returncode == 64 and "'out' holds a merge" in done.stderr, done
    Path("empty").mkdir()
    done = run("merge", "empty")
    assert done.returncode == 64 and "no result of 'hunt --part'" in done.stderr, done
    merge(4, ["damaged"], "in", "typo")


def test_names_stay_text_and_paths_stay_inside() -> None:
    Path("secret").mkdir()
    write(Path("in/<i>"), 1, 2, [trial(signatures=(STALE,), shrunk={"bundle": "../../secret"})],
          state="running")
    hunt = merge(1, ["unfinished", "missing"])
    assert "bundle" not in hunt["findings"][0]
    assert "in/&lt;i&gt;" in Path(hunt["directory"], "report.html").read_text()


def test_a_bad_part_option_is_refused() -> None:
    for command, word in zip(["hunt", "gate"] * 3, ["0/4", "5/4", "3", "1/4x", "-1/4", "1/10001"]):
        done = run(command, "replica", "--part=" + word)
        assert done.returncode == 64 and f"--part: '{word}' is not I/N" in done.stderr, done


def main() -> int:
    tests = {name: test for name, test in globals().items() if name.startswith("test_")}
    failures = 0
    for number, (name, test) in enumerate(tests.items(), 1):
        with host.work_directory() as work:
            os.chdir(work)
            try:
                test()
                print(f"ok {number} - {name[5:].replace('_', ' ')}")
            except Exception:
                failures += 1
                print(f"not ok {number} - {name[5:].replace('_', ' ')}")
                print("".join("# " + line for line in traceback.format_exc().splitlines(True)))
    print(f"1..{len(tests)}")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
