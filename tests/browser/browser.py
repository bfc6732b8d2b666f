# SPDX-License-Identifier: Apache-2.0
"""A headless Chromium that a test drives over a pair of pipes.

The DevTools protocol over --remote-debugging-pipe: JSON objects that end with
a NUL.  No driver program and no package are needed beside the browser.
"""
from __future__ import annotations

import glob
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
         "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--hide-scrollbars", "--remote-debugging-pipe",
         "--window-size=1200,900", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


def find() -> str:
    """The browser: $CHROMIUM, or the one on PATH.  Skips the test without."""
    program = os.environ.get("CHROMIUM") or "chromium"
    host.need(program)
    return program


class Page:
    """One tab.  Everything that its console or the browser complains of is
    kept in 'complaints'."""

    def __init__(self, program: str) -> None:
        self.profile = tempfile.mkdtemp(prefix="ordeal-browser.")
        to_browser, self.write_fd = os.pipe()
        self.read_fd, from_browser = os.pipe()
        words = [program, *FLAGS, f"--user-data-dir={self.profile}"]
        if os.geteuid() == 0:
            words.append("--no-sandbox")
        # The browser reads file descriptor 3 and writes 4.
        script = f'exec "$@" 3<&{to_browser} 4>&{from_browser}'
        self.process = subprocess.Popen(
            ["bash", "-c", script, "bash", *words, "about:blank"],
            pass_fds=[to_browser, from_browser], stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            start_new_session=True, env=os.environ | dict.fromkeys(
                ("XDG_CONFIG_HOME", "XDG_CACHE_HOME", "TMPDIR"), self.profile))
        os.close(to_browser)
        os.close(from_browser)
        self.buffer = b""
        self.number = 0
        self.session: str | None = None
        self.complaints: list[str] = []
        self.own: tuple[str, ...] = ("file:", "data:")  # what it may fetch
        self.loaded = False
        self.documents: set[str] = set()  # those that are loaded, by loaderId
        self._attach()

    def _attach(self) -> None:
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True,
                                 targetId=target["targetId"])["sessionId"]
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(domain + ".enable")
        self.call("Page.setLifecycleEventsEnabled", enabled=True)

    def close(self) -> None:
        """Ends the browser, in order if it can."""
        try:
            self.session = None
            self.call("Browser.close")
            self.process.wait(10)
        except (OSError, RuntimeError, subprocess.TimeoutExpired):
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
        os.close(self.write_fd)
        os.close(self.read_fd)
        shutil.rmtree(self.profile, ignore_errors=True)

    def _receive(self, deadline: float) -> dict[str, Any]:
        while b"\0" not in self.buffer:
            left = deadline - time.monotonic()
            if left <= 0 or not select.select([self.read_fd], [], [], left)[0]:
                raise RuntimeError("the browser does not answer")
            data = os.read(self.read_fd, 1 << 20)
            if not data:
                raise RuntimeError("the browser ended")
            self.buffer += data
        message, self.buffer = self.buffer.split(b"\0", 1)
        return json.loads(message)

    def _hear(self, message: dict[str, Any]) -> None:
        """Events: the page is loaded, or something complains."""
        method, params = message.get("method"), message.get("params", {})
        if method == "Page.lifecycleEvent" and params["name"] == "load":
            self.loaded = True
            self.documents.add(params["loaderId"])
        elif method == "Runtime.exceptionThrown":
            detail = params["exceptionDetails"]
            self.complaints.append(detail.get("exception", {}).get(
                "description", detail["text"]))
        elif method == "Runtime.consoleAPICalled" and \
                params["type"] in ("error", "warning", "assert"):
            self.complaints.append(str(params["args"]))
        elif method == "Log.entryAdded" and \
                params["entry"]["level"] in ("error", "warning"):
            self.complaints.append(params["entry"]["text"])
        elif method == "Network.requestWillBeSent" and \
                not params["request"]["url"].startswith(self.own):
            self.complaints.append("fetches " + params["request"]["url"])

    def call(self, method: str, timeout: float = 300, **params: Any) -> Any:
        """One command and its result."""
        self.number += 1
        number = self.number
        message: dict[str, Any] = {"id": number, "method": method,
                                   "params": params}
        if self.session is not None:
            message["sessionId"] = self.session
        os.write(self.write_fd, json.dumps(message).encode() + b"\0")
        deadline = time.monotonic() + timeout
        while True:
            answer = self._receive(deadline)
            if answer.get("id") != number:
                self._hear(answer)
            elif "error" in answer:
                raise RuntimeError(f"{method}: {answer['error']}")
            else:
                return answer["result"]

    def spent(self) -> float:
        """Seconds of a processor that all its processes took so far: what
        else the machine does makes no difference."""
        ticks = 0
        for path in glob.glob("/proc/[0-9]*/stat"):
            try:
                with open(path, encoding="utf-8") as stat:
                    words = stat.read().rsplit(")", 1)[1].split()
            except OSError:
                continue
            if int(words[3]) == self.process.pid:
                ticks += int(words[11]) + int(words[12])
        return ticks / os.sysconf("SC_CLK_TCK")

    def open(self, path: str) -> None:
        """Loads a file, or an address, and waits until the page says that it
        is loaded."""
        self.complaints = []
        document = self.call(
            "Page.navigate", url=path if path.startswith("http:")
            else "file://" + os.path.abspath(path))["loaderId"]
        while document not in self.documents:
            self.loaded = False
            self.wait_loaded()

    def wait_loaded(self) -> None:
        """After what makes the browser load a page."""
        deadline = time.monotonic() + 300
        while not self.loaded:
            self._hear(self._receive(deadline))

    def ask(self, expression: str) -> Any:
        """The value of an expression, also of a promise."""
        answer = self.call("Runtime.evaluate", expression=expression,
                           awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(str(answer["exceptionDetails"]))
        return answer["result"].get("value")

    def becomes(self, expression: str) -> bool:
        """Whether an expression becomes true within a minute."""
        deadline = time.monotonic() + 60
        while not self.ask(expression):
            if time.monotonic() > deadline:
                return False
            time.sleep(0.05)
        return True

    def press(self, key: str) -> None:
        """One key, down and up."""
        text = "\r" if key == "Enter" else key if len(key) == 1 else ""
        for kind in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=kind, key=key,
                      text=text if kind == "keyDown" else "")

    def point(self, x: float, y: float) -> None:
        """Moves the mouse."""
        self.call("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)
