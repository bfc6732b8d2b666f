# SPDX-License-Identifier: Apache-2.0
"""As much of GitHub Actions and GitLab CI as the shipped jobs use.

Each job starts in an empty directory. Only artifacts, caches and the git origin outlive it.
"""
import fnmatch
import http.server
import itertools
import json
import os
import re
import shutil
import subprocess
import threading
from pathlib import Path
from typing import Any

import yaml


class Api(http.server.BaseHTTPRequestHandler):
    """The issues of both services, a webhook, and git."""
    server: "Site"

    def send(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def serve_git(self, body: bytes) -> tuple[int, dict[str, str], bytes]:
        path, _, query = self.path.partition("?")
        head, _, rest = subprocess.check_output(["git", "http-backend"], input=body, env={
            "PATH": os.environ["PATH"], "GIT_PROJECT_ROOT": str(self.server.home),
            "GIT_HTTP_EXPORT_ALL": "1", "REMOTE_USER": "job", "REQUEST_METHOD": self.command,
            "PATH_INFO": path, "QUERY_STRING": query,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", "")}
        ).partition(b"\r\n\r\n")
        return 200, dict(line.split(": ", 1) for line in head.decode().splitlines()), rest

    def serve_api(self, body: Any) -> tuple[int, Any]:
        issues = self.server.issues
        route = re.sub(r"\d+", "N", f"{self.command} {self.path.split('?')[0]}")
        number = int(re.findall(r"\d+", "0" + self.path)[-1])
        assert route == "POST /hook" or self.headers["Authorization"] == "Bearer token"
        if route == "POST /hook":
            self.server.notices.append(body["text"])
        elif route in ("GET /repos/a/b/issues", "GET /projects/N/issues"):
            return 200, issues[::-1][number - 1:number]
        elif route in ("POST /repos/a/b/issues", "POST /projects/N/issues"):
            key, text = ("number", "body") if "repos" in route else ("iid", "description")
            issues.append({key: len(issues), "title": body["title"], "state": "open",
                           "posts": [body[text]]})
        elif issues[number].get("transferred"):
            return 410, {"message": "This issue is gone"}
        elif route in ("POST /repos/a/b/issues/N/comments", "POST /projects/N/issues/N/notes"):
            if issues[number].get("locked" if "repos" in route else "discussion_locked"):
                return 403, {"message": "The issue is locked"}
            issues[number]["posts"].append(body["body"])
        elif route == "PATCH /repos/a/b/issues/N":
            issues[number]["state"] = body["state"]
        else:
            assert route == "PUT /projects/N/issues/N"
            issues[number]["state"] = {"close": "closed", "reopen": "open"}[body["state_event"]]
        return 200, {}

    def fail(self, body: bytes) -> None:
        """In turn as a rate limit, a bad gateway and a broken connection."""
        site = self.server
        if self.path.startswith(("/origin/", "/hook")):
            return self.send(503, {}, b"")
        if self.command == "POST" and self.path.endswith("/issues"):
            self.serve_api(json.loads(body))  # only the response is lost
        status = next(site.failures)
        if status in (403, 429):
            site.not_before_s = site.now_s() + 200
            self.send(status, {"Retry-After": "200"}, b"{}")
        elif status is not None:
            self.send(status, {}, b"<html>")

    def respond(self) -> None:
        site, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        # Each try of a push has a commit of its own.
        request = self.command, self.path, b"" if self.path.endswith("receive-pack") else body
        assert site.now_s() >= site.not_before_s, "Retry-After was ignored"
        if site.flaky and request not in site.seen:
            site.seen.add(request)
            self.fail(body)
        elif site.odd_responses:
            self.send(200, {}, site.odd_responses.pop())
        elif self.path.startswith("/origin/"):
            self.send(*self.serve_git(body))
        else:
            status, response = self.serve_api(json.loads(body or "{}"))
            self.send(status, {}, json.dumps(response).encode())

    do_GET = do_POST = do_PUT = do_PATCH = respond


class Site(http.server.HTTPServer):
    """If it is 'flaky', it fails each request that is not in 'seen'."""

    def __init__(self, home: Path) -> None:
        super().__init__(("127.0.0.1", 0), Api)
        self.home, self.url = home, f"http://127.0.0.1:{self.server_port}"
        self.issues: list[Any] = []
        self.notices: list[str] = []
        self.flaky, self.not_before_s = False, 0.0
        self.seen: set[Any] = set()
        self.odd_responses: list[bytes] = []  # to the next requests
        self.failures = itertools.cycle([429, 502, 403, None])
        self.sleeps = home / "sleeps"  # of the jobs, in seconds
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def now_s(self) -> float:
        return sum(map(float, self.sleeps.read_text().split())) if self.sleeps.exists() else 0


def copy_matches(top: Path, patterns: list[str], to: Path) -> None:
    for file in (one for pattern in patterns for one in top.glob(pattern)):
        (to / file.relative_to(top)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, to / file.relative_to(top))


def evaluate(expression: str, names: dict[str, Any]) -> Any:
    words = {"&&": "and", "||": "or", "fromJSON": "loads"}
    return eval(re.sub(r"""'[^']*'|"[^"]*"|(&&|\|\||\$?[A-Za-z][\w.-]*(?:\(\))?)""",
                       lambda m: (words.get(m[1]) or repr(names[m[1]])) if m[1] else m[0],
                       expression), {"loads": json.loads})


class GitHub:
    """One run of a workflow. 'runner' is a jobs.Runner."""

    def __init__(self, runner: Any, tag: str, night: bool) -> None:
        self.runner, self.tag = runner, tag
        self.artifacts: dict[str, list[Path]] = {}
        self.names: dict[str, Any] = {
            "github.ref_type": "branch" if night else "tag", "github.run_attempt": 1,
            "github.event_name": "schedule" if night else "push", "github.token": "token",
            "github.run_id": 7, "always()": True}
        if night and runner.branch != "main":
            self.names["github.event_name"] = "workflow_dispatch"
        self.ref = f"refs/heads/{runner.branch}" if night else f"refs/tags/{tag}"
        self.cached: list[str] = []

    def expand(self, values: dict[str, Any]) -> dict[str, str]:
        return {key: re.sub(r"\$\{\{ (.*?) }}", lambda m: str(evaluate(m[1], self.names)), str(one))
                for key, one in values.items()}

    def is_due(self, item: Any, status: int) -> bool:
        names = self.names | {"failure()": status != 0}
        return evaluate(item["if"], names) if "if" in item else status == 0

    def use(self, action: str, given: dict[str, str], job: Any, work: Path) -> None:
        if action == "actions/checkout@v7":
            self.runner.clone(self.tag, work, deep=given.get("fetch-depth") == "0",
                              may_push=job.get("permissions", {}).get("contents") == "write")
        elif action == "actions/upload-artifact@v7":
            assert given["name"] not in self.artifacts
            self.artifacts[given["name"]] = [file for pattern in given["path"].split()
                                             for file in work.glob(pattern)]
        elif action == "actions/cache@v6":
            self.cached = given["path"].split()
            copy_matches(self.runner.cache, self.cached, work)
        else:
            assert action == "actions/download-artifact@v8"
            names = fnmatch.filter(self.artifacts, given.get("pattern") or given["name"])
            for name in names:
                to = work / given.get("path", "") / (name if len(names) > 1 else "")
                to.mkdir(parents=True, exist_ok=True)
                for file in self.artifacts[name]:
                    shutil.copy(file, to)

    def run_job(self, job: Any, env: dict[str, Any]) -> int:
        work, status = self.runner.new_workspace(), 0
        env = env | job.get("env", {}) | {
            "HOME": work.parent, "GITHUB_REF_TYPE": self.names["github.ref_type"],
            "GITHUB_API_URL": self.runner.site.url, "GITHUB_REPOSITORY": "a/b",
            "GITHUB_SERVER_URL": "server", "GITHUB_RUN_ID": 7, "GITHUB_REF": self.ref,
            "GITHUB_EVENT_NAME": self.names["github.event_name"],
            "GITHUB_EVENT_PATH": work.parent / "event.json",
            **{f"GITHUB_{one}": work.parent / one for one in ("OUTPUT", "PATH", "STEP_SUMMARY")}}
        env["GITHUB_EVENT_PATH"].write_text('{"repository": {"default_branch": "main"}}')
        for step in job["steps"]:
            if not self.is_due(step, status):
                continue
            if "uses" in step:
                self.use(step["uses"], self.expand(step.get("with", {})), job, work)
                continue
            env["GITHUB_OUTPUT"].write_text("")
            ended = self.runner.sh(step["run"], work, **self.expand(env | step.get("env", {})))
            status = status or ended
            for name, value in re.findall("(.*?)=(.*)", env["GITHUB_OUTPUT"].read_text()):
                self.names[f"steps.{step['id']}.outputs.{name}"] = value
        copy_matches(work, [] if status else self.cached, self.runner.cache)
        return status

    def run(self, workflow: Any) -> int:
        status = 0
        for name, job in workflow["jobs"].items():
            if not self.is_due(job, status):
                continue
            matrix = job.get("strategy", {}).get("matrix", {"part": [1]})
            parts = json.loads(self.expand(matrix)["part"])
            for part in parts:
                self.names |= {"matrix.part": part, "strategy.job-total": len(parts)}
                status = max(status, self.run_job(job, workflow["env"]))
            for key, value in self.expand({} if status else job.get("outputs", {})).items():
                self.names[f"needs.{name}.outputs.{key}"] = value
        return status


def merged(base: Any, over: Any) -> Any:
    if not isinstance(base, dict) or not isinstance(over, dict):
        return over
    return base | {key: merged(base.get(key), value) for key, value in over.items()}


class GitLab:
    """One pipeline, with its children."""

    def __init__(self, runner: Any, tag: str, night: bool) -> None:
        self.runner, self.tag = runner, tag
        self.artifacts: dict[str, list[tuple[Path, Path]]] = {}
        self.env = {"GITLAB_CI": "true", "CI_COMMIT_TAG": "" if night else tag,
                    "CI_PIPELINE_SOURCE": "schedule" if night else "push", "CI_PROJECT_ID": "7",
                    "CI_API_V4_URL": runner.site.url, "ISSUES_TOKEN": "token",
                    "CI_PIPELINE_URL": "pipeline", "CI_JOB_URL": "job", "CI_DEFAULT_BRANCH": "main",
                    **({"CI_COMMIT_BRANCH": runner.branch} if night else {})}

    def run_job(self, name: str, job: Any, env: dict[str, str]) -> int:
        work = self.runner.new_workspace()
        env = env | {"HOME": str(work.parent), "CI_JOB_ID": work.parent.name}
        self.runner.clone(self.tag, work, deep=env.get("GIT_DEPTH") == "0", may_push=True)
        cached = job.get("cache", {}).get("paths", [])
        copy_matches(self.runner.cache, cached, work)
        for need in job.get("needs", []):
            for top, path in self.artifacts[need if isinstance(need, str) else need["job"]]:
                to = work / path.relative_to(top)
                shutil.copytree(path, to) if path.is_dir() else shutil.copy(path, to)
        status = self.runner.sh("\n".join(job.get("before_script", []) + job["script"]),
                                work, **env)
        self.runner.sh("\n".join(job.get("after_script", [])), work, **env,
                       CI_JOB_STATUS="failed" if status else "success")
        copy_matches(work, [] if status else cached, self.runner.cache)
        self.artifacts.setdefault(name, []).extend(
            (work, path) for pattern in job["artifacts"]["paths"]
            for path in work.glob(pattern.replace("$CI_JOB_ID", env["CI_JOB_ID"])))
        return status

    def run_child(self, include: Any) -> int:
        (top, path), = self.artifacts[include["job"]]
        assert path == top / include["artifact"]
        child = yaml.safe_load(path.read_text())
        return self.run(merged(yaml.safe_load((top / child.pop("include")).read_text()), child),
                        CI_PIPELINE_SOURCE="parent_pipeline")

    def run(self, jobs: Any, **variables: str) -> int:
        status, env = 0, self.env | variables
        names = {f"${name}": value for name, value in env.items()}
        for name, own in jobs.items():
            job = merged(jobs.get(own.get("extends")), own)
            rule = next((one for one in job.get("rules", []) if evaluate(one["if"], names)), None)
            if name[0] == "." or rule is None or (status and rule.get("when") != "always"):
                continue
            if "trigger" in job:
                status = self.run_child(job["trigger"]["include"][0])
                continue
            for index in range(count := job.get("parallel", 1)):
                status = max(status, self.run_job(
                    name, job, env | job.get("variables", {}) | rule.get("variables", {}) |
                    {"CI_NODE_INDEX": str(index + 1), "CI_NODE_TOTAL": str(count)}))
        return status
