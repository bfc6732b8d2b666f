#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Each job for virtual machines passes a good tag, and refuses a bad one with a notice.

Their one row names local nodes. tests/e2e/release-job.py runs a job on machines.
"""
import concurrent.futures
import http.server
import json
import sys
import threading
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

host.need("local-nodes", "git", "curl", "package:python3-yaml")
from jobs import Runner  # noqa: E402

JOBS = ["github", "gitlab", "systemd", "systemd_nightly", "kubevirt"]
ROW = {"id": "row", "provider": "local", "nodes": 1, "window": "1s",
       "workload": {"name": "register", "clients": 1, "rate": 100, "keys": 1}}
posted: dict[str, str] = {}


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        posted[self.path[1:]] = json.loads(body)["text"]
        self.send_response_only(204)
        self.end_headers()


def test(job: str, home: Path, url: str) -> None:
    def has_notice() -> bool:
        return "failed" in posted.get(job, "") + (home / "noted").read_text()

    runner = Runner(home, "./cut.yaml")
    runner.env["NOTIFY_URL"] = url
    runner.must('ordeal system new kv; mkdir -p ~/.config/ordeal; : >~/noted\n'
                'echo "url = $NOTIFY_URL" >~/.config/ordeal/notify')
    (runner.checkout / "cut.yaml").write_text(
        json.dumps({"id": "cut", "release": True, "runs": [{"scenario": ROW}]}))
    runner.tag("v1", "Add the server")
    assert getattr(runner, job)("v1") == 0 and not has_notice(), runner.log.read_text()[-3000:]
    runner.must(r"sed -i 's/self.values\[key\] = value/pass/' kv/server.py")
    runner.tag("v2", "Drop the writes")
    assert getattr(runner, job)("v2") == 1 and has_notice(), runner.log.read_text()[-3000:]
    page = max(home.glob("**/gates/*/report.html")).read_text()
    for text in "Do not release", "Add the server", "Drop the writes", "server.py", "repro.sh":
        assert text in page, text


def main() -> int:
    server = http.server.HTTPServer(("127.0.0.1", 0), Webhook)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with host.work_directory() as work, concurrent.futures.ThreadPoolExecutor(host.CASES) as pool:
        cases = [pool.submit(test, job, Path(work, job),
                             f"http://127.0.0.1:{server.server_port}/{job}") for job in JOBS]
    for number, (job, case) in enumerate(zip(JOBS, cases), 1):
        print(f"{'not ok' if case.exception() else 'ok'} {number} - {job}")
        for line in str(case.exception() or "").splitlines():
            print("#  ", line)
    print(f"1..{len(JOBS)}")
    return any(case.exception() for case in cases)


if __name__ == "__main__":
    sys.exit(main())
