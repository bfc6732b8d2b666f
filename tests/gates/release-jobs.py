#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Each job for virtual machines passes a good tag, and refuses a bad one with a notice.

Their one row names local nodes. tests/gates/release-job.py runs a job on machines.
"""
import concurrent.futures
import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

host.need("local-nodes", "git", "curl", "package:python3-yaml")
from jobs import Runner  # noqa: E402

JOBS = ["github", "gitlab", "systemd", "systemd_nightly", "kubevirt"]
BAD = "api/v2.0-rc1+b1"
ROW = {"id": "row", "provider": "local", "nodes": 1, "window": "1s",
       "workload": {"name": "register", "clients": 1, "rate": 100, "keys": 1}}


def test(job: str, home: Path) -> None:
    def has_notice() -> bool:
        return bool(runner.site.issues if job == "github" else runner.site.notices)

    runner = Runner(home, "./cut.yaml")
    runner.must('ordeal system new kv; mkdir -p ~/.config/ordeal\n'
                'echo "url = $NOTIFY_URL" >~/.config/ordeal/notify')
    runner.must("echo 'tolerates: []' >>kv/system.yaml")
    (runner.checkout / "cut.yaml").write_text(
        json.dumps({"id": "cut", "release": True, "runs": [{"scenario": ROW}]}))
    runner.tag("v1", "Add the server")
    assert getattr(runner, job)("v1") == 0 and not has_notice(), runner.log.read_text()[-3000:]
    runner.must(r"sed -i 's/self.values\[key\] = value/pass/' kv/server.py")
    runner.tag(BAD, "Drop the writes")
    assert getattr(runner, job)(BAD) == 1 and has_notice(), runner.log.read_text()[-3000:]
    page = runner.page().read_text()
    for text in "Do not release", "Add the server", "Drop the writes", "server.py", "repro.sh":
        assert text in page, text


def main() -> int:
    with host.work_directory() as work, concurrent.futures.ThreadPoolExecutor(host.CASES) as pool:
        cases = [pool.submit(test, job, Path(work, job)) for job in JOBS]
    for number, (job, case) in enumerate(zip(JOBS, cases), 1):
        print(f"{'not ok' if case.exception() else 'ok'} {number} - {job}")
        for line in str(case.exception() or "").splitlines():
            print("#  ", line)
    print(f"1..{len(JOBS)}")
    return any(case.exception() for case in cases)


if __name__ == "__main__":
    sys.exit(main())
