# SPDX-License-Identifier: Apache-2.0
"""As much of GitHub Actions and GitLab CI as the shipped jobs use.

Each job starts in an empty directory. Only artifacts, caches and the git origin outlive it.
"""
import fnmatch
import http.server
import json
import re
import shutil
import threading
from pathlib import Path
from typing import Any

import yaml


class Api(http.server.BaseHTTPRequestHandler):
    """The issues of both services, and a webhook."""
    server: "Site"

    def respond(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        issues, response = self.server.issues, []
        route = re.sub(r"\d+", "N", f"{self.command} {self.path.split('?')[0]}")
        number = int(re.findall(r"\d+", "0" + self.path)[-1])
        assert route == "POST /hook" or self.headers["Authorization"] == "Bearer token"
        if route == "POST /hook":
            self.server.notices.append(body["text"])
        elif route in ("GET /repos/a/b/issues", "GET /projects/N/issues"):
            response = issues[number - 1:number]
        elif route in ("POST /repos/a/b/issues", "POST /projects/N/issues"):
            key, text = ("number", "body") if "repos" in route else ("iid", "description")
            issues.append({key: len(issues), "title": body["title"], "state": "open",
                           "posts": [body[text]]})
        elif route in ("POST /repos/a/b/issues/N/comments", "POST /projects/N/issues/N/notes"):
            issues[number]["posts"].append(body["body"])
        elif route == "PATCH /repos/a/b/issues/N":
            issues[number]["state"] = body["state"]
        else:
            assert route == "PUT /projects/N/issues/N"
            issues[number]["state"] = {"close": "closed", "reopen": "open"}[body["state_event"]]
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    do_GET = do_POST = do_PUT = do_PATCH = respond


class Site(http.server.HTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Api)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.issues: list[Any] = []
        self.notices: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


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
        self.cached: list[str] = []

    def expand(self, values: dict[str, Any]) -> dict[str, str]:
        return {key: re.sub(r"\$\{\{ (.*?) }}", lambda m: str(evaluate(m[1], self.names)), str(one))
                for key, one in values.items()}

    def is_due(self, item: Any, status: int) -> bool:
        names = self.names | {"failure()": status != 0}
        return evaluate(item["if"], names) if "if" in item else status == 0

    def use(self, action: str, given: dict[str, str], job: Any, work: Path) -> None:
        if action == "actions/checkout@v4":
            self.runner.clone(self.tag, work, deep=given.get("fetch-depth") == "0",
                              may_push=job.get("permissions", {}).get("contents") == "write")
        elif action == "actions/upload-artifact@v4":
            assert given["name"] not in self.artifacts
            self.artifacts[given["name"]] = [file for pattern in given["path"].split()
                                             for file in work.glob(pattern)]
        elif action == "actions/cache@v4":
            self.cached = given["path"].split()
            copy_matches(self.runner.cache, self.cached, work)
        else:
            assert action == "actions/download-artifact@v4"
            for name in fnmatch.filter(self.artifacts, given.get("pattern") or given["name"]):
                to = work / given.get("path", "") / (name if "pattern" in given else "")
                to.mkdir(parents=True, exist_ok=True)
                for file in self.artifacts[name]:
                    shutil.copy(file, to)

    def run_job(self, job: Any, env: dict[str, Any]) -> int:
        work, status = self.runner.new_workspace(), 0
        env = env | job.get("env", {}) | {
            "HOME": work.parent, "GITHUB_REF_TYPE": self.names["github.ref_type"],
            "GITHUB_API_URL": self.runner.site.url, "GITHUB_REPOSITORY": "a/b",
            "GITHUB_SERVER_URL": "server", "GITHUB_RUN_ID": 7,
            **{f"GITHUB_{one}": work.parent / one for one in ("OUTPUT", "PATH", "STEP_SUMMARY")}}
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
                    "CI_PIPELINE_URL": "pipeline", "CI_JOB_URL": "job"}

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
