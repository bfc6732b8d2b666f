# SPDX-License-Identifier: Apache-2.0
"""'ordeal shell': the commands of 'ordeal', line by line, each in a process of its own.

cmd-shell.c reads the options and becomes this program. A look at the cluster before and after a
line shows what it did to the active faults and to the load; 'undo' takes that back. Violations
that no command has printed, such as those of the load, are printed as they are found.

In a script the first command that fails ends it, and the clusters that it started. A terminal goes
on. Ctrl-C ends a command, or drops the line that is typed.
"""

import contextlib
import glob
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import termios
import textwrap
import threading
import time
from collections import deque
from collections.abc import Iterator
from typing import Any, NamedTuple

HISTORY_LINES = 2000
SCRIPT_BYTES_MAX = 1 << 20
PROMPT_MAX = 157
UNDO_MAX = 256
INFRA, USAGE = 3, 64  # exit statuses
SIGNALLED = 128  # plus the signal, as in other shells
CLUSTER = "ORDEAL_CLUSTER"
UNITS_S = {"us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}
SLEEP_MAX_S = 9e6
WATCH_INTERVAL_S = 1
VIOLATION, UNDECIDED = "VIOLATION  ", "undecided  "
WORDS = {"undo": "heal the latest fault, or take back the last change of the load",
         "use": "CLUSTER: the following lines are about this one",
         "sleep": "DURATION: wait, in scripts",
         "help": "this, and the commands",
         "exit": "leave; the cluster stays up"}


class Interrupted(Exception):
    """A signal came while the shell itself waited."""


class Load(NamedTuple):
    """The step that restores this load. The other kind of step is the id of a fault."""

    at_work: bool
    rate: float


class Look:
    """What 'ordeal shell --state' prints."""

    def __init__(self, seen: dict[str, Any]) -> None:
        self.clusters: list[dict[str, str]] = seen.get("clusters", [])
        self.names = [cluster["name"] for cluster in self.clusters]
        self.chosen: str = seen.get("chosen", "")  # its runtime directory
        self.state: dict[str, Any] = seen.get("state") or {}
        self.faults = {fault["id"]: fault for fault in self.state.get("faults", [])}
        self.findings: list[dict[str, Any]] = self.state.get("findings", [])
        self.withheld: dict[str, str] = self.state.get("withheld", {})  # reasons by checker
        load = self.state.get("load") or {}
        at_work = bool(load.get("at_work"))
        self.load = Load(at_work, load.get("rate") or 0 if at_work else 0)

    def prompt(self) -> str:
        """Returns "default [1 partition n2] 200/s> "."""
        text = next((one["name"] for one in self.clusters if one["dir"] == self.chosen), "ordeal")
        if self.faults:
            text += " [%s]" % ", ".join(" ".join([str(number), one["fault"], *one.get("nodes", [])])
                                        for number, one in self.faults.items())
        if self.state.get("stands_still"):
            text += " (paused)"
        elif self.load.at_work:
            text += f" {self.load.rate:g}/s" if self.load.rate > 0 else " full load"
        return f"{plain(text)[:PROMPT_MAX]}{' VIOLATION' * bool(self.findings)}> "


def plain(text: str) -> str:
    """Drops what would control the terminal."""
    return re.sub(r"\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0a-\x1f\x7f-\x9f]", "", text)


def fail(status: int, message: str) -> int:
    print(f"ordeal shell: {plain(message)}", file=sys.stderr, flush=True)
    return status


def usage_error(message: str) -> int:
    return fail(USAGE, f"{message}; see 'ordeal shell --help'")


def split(line: str) -> list[str]:
    """Returns the words before a comment, without "ordeal". ValueError: a quote has no end."""
    lexer = shlex.shlex(line, posix=True)
    lexer.whitespace_split, lexer.commenters = True, ""
    words = []
    while line[lexer.instream.tell():].lstrip(lexer.whitespace)[:1] not in ("", "#"):
        words.append(next(lexer))
    return words[1:] if words[:1] == ["ordeal"] else words


def seconds_of(text: str) -> float | None:
    """Reads "1m30s", and "2" as other shells do."""
    number = r"\d+\.?\d*(?:[eE][-+]?\d+)?"
    part = f"({number})({'|'.join(UNITS_S)})"
    text += "s" if re.fullmatch(number, text) else ""
    if not re.fullmatch(f"(?:{part})+", text):
        return None
    return sum(float(amount) * UNITS_S[unit] for amount, unit in re.findall(part, text))


def name_of_up(words: list[str]) -> str:
    """Returns the name that the words of 'up' give to the cluster; "" if they start none."""
    name = "default"
    for before, word in zip(words, words[1:]):
        if word in ("--help", "-h"):
            return ""
        if before == "--name":
            name = word
        elif word.startswith("--name="):
            name = word.removeprefix("--name=")
    return name


@contextlib.contextmanager
def terminal_restored() -> Iterator[None]:
    """A shell on a node takes the terminal, and cannot give it back: our group has no id there."""
    modes = None
    with contextlib.suppress(OSError, termios.error):
        modes = termios.tcgetattr(0) if os.tcgetpgrp(0) == os.getpgrp() else None
    yield
    if modes:
        signal.signal(signal.SIGTTOU, signal.SIG_IGN)
        with contextlib.suppress(OSError, termios.error):
            os.tcsetpgrp(0, os.getpgrp())
            termios.tcsetattr(0, termios.TCSADRAIN, modes)
        signal.signal(signal.SIGTTOU, signal.SIG_DFL)


class Shell:
    def __init__(self, program: str, options: list[str], until_finish: bool) -> None:
        self.program, self.options = program, options  # the options come before each command
        self.until_finish = until_finish  # a run waits for that, and has the terminal then
        self.steps: deque[int | Load] = deque(maxlen=UNDO_MAX)
        self.started: list[str] = []  # runtime directories of the clusters of its 'up' lines
        self.child: subprocess.Popen[bytes] | None = None
        self.shown: set[tuple[str, str]] = set()  # by cluster, and signature or checker
        self.signal = 0
        self.waiting = self.ended = False

    def on_signal(self, number: int, _frame: object) -> None:
        self.signal = number
        if self.child and number == signal.SIGTERM:
            self.child.terminate()
        if self.waiting:
            self.waiting = False
            raise Interrupted

    @contextlib.contextmanager
    def interruptible(self) -> Iterator[None]:
        with contextlib.suppress(Interrupted):
            self.waiting = True
            try:
                yield
            finally:
                self.waiting = False

    def run(self, *words: str) -> int:
        sys.stdout.flush()
        with terminal_restored():
            try:
                self.child = subprocess.Popen(["ordeal", *self.options, *words],
                                              executable=self.program, close_fds=False)
                status = self.child.wait()
            except OSError as error:
                status = fail(INFRA, f"{self.program}: {error.strerror}")
            self.child = None
        return status if status >= 0 else SIGNALLED - status

    def ask(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Asks cmd-shell.c, out of reach of the terminal's signals."""
        return subprocess.run(["ordeal", "shell", *words], executable=self.program, text=True,
                              errors="surrogateescape", stdin=subprocess.DEVNULL,
                              capture_output=True, start_new_session=True, check=False)

    def look(self) -> Look:
        return Look(json.loads(self.ask("--state").stdout or "{}"))

    def new_violations(self, look: Look) -> str:
        """Returns the lines of the findings that were not shown yet."""
        found = {one["signature"]: f"{VIOLATION}{one['anomaly']}: {one['text']}"
                 for one in look.findings}
        found |= {name: f"{UNDECIDED}{name}: {reason}" for name, reason in look.withheld.items()}
        lines = [plain(line) for key, line in found.items() if (look.chosen, key) not in self.shown]
        self.shown.update((look.chosen, key) for key in found)
        if sys.stderr.isatty():
            lines = [textwrap.fill(line, max(shutil.get_terminal_size().columns, 40),
                                   subsequent_indent=" " * len(VIOLATION)) for line in lines]
        return "".join(f"{line}\n" for line in lines)

    def follow_clusters(self, before: Look) -> Look:
        """Lines are about the cluster that was made last, and about none that has ended."""
        now, used = self.look(), os.environ.get(CLUSTER)
        if made := [name for name in now.names if name not in before.names]:
            os.environ[CLUSTER] = made[-1]
        elif used is not None and "/" not in used and used not in now.names:
            del os.environ[CLUSTER]
        else:
            return now
        return self.look()

    def command(self, words: list[str]) -> int:
        before = self.look()
        sys.stderr.write(self.new_violations(before))
        if words == ["check"] and before.state:
            words = [*words, "--cluster", before.chosen]
        status = SIGNALLED + self.signal if self.signal else self.run(*words)
        after = self.follow_clusters(before)
        violations = self.new_violations(after)
        if words[0] not in ("put", "get", "ask", "check"):  # these print their own
            sys.stderr.write(violations)
        if words[0] == "up" and status == 0 and after.names.count(name_of_up(words)) == 1:
            self.started.append(after.clusters[after.names.index(name_of_up(words))]["dir"])
        if before.chosen != after.chosen:
            self.steps.clear()
        elif before.state and after.state:
            if before.load != after.load:
                self.steps.append(before.load)
            self.steps.extend(fault for fault in after.faults if fault not in before.faults)
        self.ended |= self.until_finish and status == 0 and words[0] == "finish"
        return status

    def do_undo(self, *operands: str) -> int:
        """Prints and runs the line that takes the latest step back."""
        if operands:
            return usage_error("undo takes no operand")
        now = self.look()
        while now.state and self.steps:
            step = self.steps.pop()
            if isinstance(step, Load):
                line = f"load --rate {step.rate:.17g}" if step.at_work else "load --stop"
            elif step in now.faults:
                line = f"fault heal {step}"
            else:
                continue
            print(line)
            left = self.steps.copy()
            status = self.command(line.split())
            self.steps = left
            return status
        print("nothing is left to undo")
        return 0

    def do_use(self, *operands: str) -> int:
        if len(operands) != 1:
            return usage_error("use which cluster?")
        answer = self.ask("--state", "--cluster", operands[0])
        print(answer.stderr, end="", file=sys.stderr)
        if answer.returncode == 0:
            self.steps.clear()
            os.environ[CLUSTER] = operands[0]
        return answer.returncode

    def do_sleep(self, *operands: str) -> int:
        seconds = seconds_of(operands[0]) if len(operands) == 1 else None
        if seconds is None or seconds > SLEEP_MAX_S:
            return usage_error("sleep for how long? '2s'")
        with self.interruptible():
            time.sleep(0 if self.signal else seconds)
        return SIGNALLED + self.signal if self.signal else 0

    def do_help(self, *operands: str) -> int:
        if len(operands) == 1:
            return self.run("help", *operands)
        for word, summary in WORDS.items():
            print(f"  {word:<9} {summary}")
        return self.run("--help")

    def do_exit(self, *_operands: str) -> int:
        self.ended = True
        return 0

    def line(self, line: str) -> int:
        try:
            words = split(line)
        except ValueError:
            return usage_error("a quote has no end")
        if words and words[0] in WORDS:
            return int(getattr(self, f"do_{words[0]}")(*words[1:]))
        return self.command(words) if words else 0


def run_script(shell: Shell, path: str) -> int:
    """Reads it whole first, because its commands may read the same input."""
    name = "standard input" if path == "-" else path
    try:
        with open(0 if path == "-" else path, "rb", closefd=path != "-") as file:
            data = file.read(SCRIPT_BYTES_MAX + 1)
    except OSError as error:
        unreadable = path == "-" or isinstance(error, IsADirectoryError)
        return fail(INFRA if unreadable else USAGE, f"{name}: {error.strerror}")
    if len(data) > SCRIPT_BYTES_MAX:
        return fail(INFRA, f"{name}: longer than 1 MiB")
    signal.signal(signal.SIGINT, shell.on_signal)
    signal.signal(signal.SIGTERM, shell.on_signal)
    for number, line in enumerate(os.fsdecode(data.partition(b"\0")[0]).split("\n"), 1):
        status = shell.line(line)
        status = SIGNALLED + shell.signal if shell.signal else status
        if status != 0:
            fail(status, f"{name} line {number} ended with status {status}: {line}")
            for directory in filter(os.path.exists, shell.started):
                shell.run("down", "--cluster", directory)
        if status != 0 or shell.ended:
            return status
    return 0


def history_path() -> str:
    """Returns the path of the history file, or "" if the environment names no directory."""
    for variable, below in (("XDG_STATE_HOME", ""), ("HOME", "/.local/state")):
        if os.environ.get(variable, "").startswith("/"):
            return f"{os.environ[variable]}{below}/ordeal/history"
    return ""


class Editor:
    """Line editing, completion, and a history that outlasts the session."""

    def __init__(self, shell: Shell) -> None:
        import readline  # importing it makes input() use it, and may write to the terminal

        self.shell, self.readline = shell, readline
        self.found: list[str] = []
        self.path = history_path()
        self.history = deque(self.read_history(), maxlen=HISTORY_LINES)
        for line in self.history:
            readline.add_history(line)
        readline.set_completer_delims(" \t")
        readline.set_completer(self.complete)
        readline.parse_and_bind("bind ^I rl_complete" if "libedit" in str(readline.__doc__)
                                else "tab: complete")

    def read_history(self) -> list[str]:
        """Also reads libedit's format, which has a header and octal escapes."""
        try:
            with open(self.path, errors="replace") as file:
                lines = file.read().splitlines()
        except OSError:
            return []
        if lines[:1] == ["_HiStOrY_V2_"]:
            lines = [re.sub(r"\\([01][0-7]{2})", lambda code: chr(int(code[1], 8)), line)
                     for line in lines[1:]]
        return [line for line in lines if "\0" not in line]

    def remember(self, line: str) -> None:
        self.history.append(line)
        with contextlib.suppress(OSError):
            os.makedirs(os.path.dirname(self.path), 0o700, exist_ok=True)
            with open(os.open(self.path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w",
                      errors="surrogateescape") as file:
                file.writelines(f"{one}\n" for one in self.history)

    def candidates(self, before: str, begun: str) -> list[str]:
        """The words of the commands, or else files."""
        found = []
        with contextlib.suppress(ValueError):
            found = self.shell.ask("--complete", "--", *split(before), begun).stdout.splitlines()
        if not before.strip():
            found += [word for word in WORDS if word.startswith(begun)]
        found = found or [path + "/" * os.path.isdir(path)
                          for path in glob.glob(glob.escape(os.path.expanduser(begun)) + "*")]
        return [word if word.endswith(("=", "/")) else f"{word} " for word in found]

    def complete(self, begun: str, index: int) -> str | None:
        if index == 0:
            before = self.readline.get_line_buffer()[:self.readline.get_begidx()]
            self.found = self.candidates(before, begun)
        return self.found[index] if index < len(self.found) else None


@contextlib.contextmanager
def violations_shown(shell: Shell, look: Look, editor: Editor | None) -> Iterator[None]:
    """Prints new violations above the line that is being typed."""
    typed, writing = threading.Event(), threading.Lock()

    def watch() -> None:
        while look.state and not typed.wait(WATCH_INTERVAL_S):
            now = shell.look()
            with writing:
                if not typed.is_set() and (text := shell.new_violations(now)):
                    line = editor.readline.get_line_buffer() if editor else ""
                    print(f"\r\x1b[K{text}{look.prompt()}{plain(line)}", end="", flush=True)

    sys.stderr.write(shell.new_violations(look))
    threading.Thread(target=watch, daemon=True).start()
    try:
        yield
    finally:
        with writing:
            typed.set()


def run_terminal(shell: Shell) -> int:
    editor = None
    with contextlib.suppress(ImportError):  # a Python without readline still reads lines
        editor = Editor(shell)
    signal.signal(signal.SIGINT, shell.on_signal)
    signal.signal(signal.SIGQUIT, shell.on_signal)
    while not shell.ended:
        look, line, shell.signal = shell.look(), "", 0
        try:
            with violations_shown(shell, look, editor), shell.interruptible():
                line = input(look.prompt())
        except EOFError:
            shell.ended = True
        if line and editor:
            editor.remember(line)
        if shell.ended or shell.signal:
            print()
        else:
            shell.line(line)
            print(end="\n" if shell.signal else "")
    return 0


def main() -> int:
    source, script, last_command, program, verbose, debug = sys.argv[1:]
    options = [verbose] * bool(verbose) + ["--debug", debug] * bool(debug)
    shell = Shell(program, options, until_finish=last_command == "finish")
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    try:
        status = run_terminal(shell) if source == "terminal" else run_script(shell, script)
        sys.stdout.flush()
        return status
    except OSError as error:
        os._exit(fail(INFRA, f"{error.filename or 'standard output'}: {error.strerror}"))


if __name__ == "__main__":
    sys.exit(main())
