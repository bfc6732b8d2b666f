# SPDX-License-Identifier: Apache-2.0
"""Usage: releases.py CHANGE bug|honest DIRECTORY

Writes a system with two releases of the Raft example, in v1/ and v2/. Both deduplicate
requests. The candidate v2 makes the change, either correctly or with its planted bug.
"""

import shutil
import sys
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parents[2] / "systems/example/raft"
Edits = list[tuple[str, str, str]]  # file, old text, new text

BOTH: Edits = [
    ("raftd", "# SPDX", "#!/usr/bin/python3 -BS\n# SPDX"),
    ("raftd", "        self.commit = self.log.base ",
     "        self.load_keys(self.log.snapshot)\n        self.commit = self.log.base "),
    ("raftd", "self.log.install(snapshot)", "self.log.install(snapshot); self.load_keys(snapshot)"),
    ("raftd", '"values": dict(self.values)', '"values": dict(self.values), "done": {**self.done}'),
    ("raftd", "self.execute(command)", "self.execute_once(command)"),
    ("raftd", '"write", "cas"', '"write", "cas", "delete"'),
    ("raftd", "found = self.values.get(key)", '''found = self.values.get(key)
        if found and found < 0:  # a tombstone
            found = None
        if command["function"] == "delete" and found:
            command = {**command, "value": -found}'''),
    ("raftd", "    def status(", '''\
    def load_keys(self, snapshot):
        self.done = dict(snapshot.get("done", {}))

    def execute_once(self, command):
        if command["function"] == "read":
            return self.execute(command)
        if command["operation"] not in self.done:
            self.done[command["operation"]] = self.execute(command)
        return self.done[command["operation"]]

    def status('''),
]
OPEN_LOG = 'self.path = os.path.join(directory, "wal")'
PREVIOUS: Edits = [("storage.py", OPEN_LOG, OPEN_LOG + '''
        if os.path.exists(directory + "/raft.wal"):
            raise SystemExit("the data is of a newer release; downgrades are not supported")''')]


def migrate(*lines: str) -> Edits:
    """The log gets a new name, and these lines run if the old one exists."""
    return [("storage.py", OPEN_LOG, '''old, self.path = directory + "/wal", directory + "/raft.wal"
        if os.path.exists(old) and not os.path.exists(self.path):
            ''' + "; ".join(lines))]


def data(bug: bool) -> Edits:
    return migrate("pass" if bug else "os.rename(old, self.path)")


def migration(bug: bool) -> Edits:
    """The bug copies in place, so a crash leaves a file that looks migrated."""
    return migrate('new = open(self.path + "%s", "wb", 0)' % ("" if bug else ".tmp"),
                   'new.write(open(old, "rb").read())', "os.fsync(new.fileno())",
                   "os.rename(new.name, self.path)")


def fsync(bug: bool) -> Edits:
    """The bug flushes the migrated log only with the first new command.

    That log has a new name, because ext4 flushes a file that is renamed over another.
    """
    flush = "os.fsync(self.file.fileno())"
    return migrate(f"self.source, self.lazy = old, {bug}") + [
        ("storage.py", "class Log:", "class Log:\n    source, lazy = None, False"),
        ("storage.py", 'open(self.path, "rb")', 'open(self.source or self.path, "rb")'),
        ("storage.py", flush, "self.lazy or " + flush),
        ("storage.py", 'self.write({"after"',
         'self.lazy &= not any(e["command"] for e in entries); '
         'self.write({"after"')]


def tombstones(bug: bool) -> Edits:
    """The bug takes the tombstones in an old snapshot for values."""
    load = 'self.snapshot = record["snapshot"]'
    return migrate("os.rename(old, self.path)", f"self.revives = {bug}") + [
        ("storage.py", "class Log:", "class Log:\n    revives = False"),
        ("storage.py", load, load + '''
            for key, value in self.snapshot["values"].items():
                if self.revives and value:
                    self.snapshot["values"][key] = abs(value)''')]


def snapshot(bug: bool) -> Edits:
    """On disk, a snapshot's values move to the field 'state'."""
    missing = "{}" if bug else 'self.snapshot["values"]'
    return [("storage.py", '{"snapshot": self.snapshot,',
             '{"snapshot": {**self.snapshot, "values": {}}, "state": self.snapshot["values"],'),
            ("storage.py", 'self.snapshot = record["snapshot"]',
             'self.snapshot = record["snapshot"]; '
             f'self.snapshot["values"] = record.get("state", {missing})')]


def keys(bug: bool) -> Edits:
    """A snapshot's idempotency keys move to the field 'keys'."""
    missing = "{}" if bug else 'snapshot.get("done", {})'
    return [("raftd", '"done": {**self.done}', '"done": {**self.done}, "keys": {**self.done}'),
            ("raftd", 'snapshot.get("done", {})', f'snapshot.get("keys", {missing})')]


def message(bug: bool) -> Edits:
    """Messages abbreviate 'value'. The bug does not wait for the peer to offer that."""
    understood = "True" if bug else 'getattr(writer, "brief", False)'
    return [("raftd", 'writer.write(json.dumps(request).encode() + b"\\n")', f'''\
name = '"v":' if {understood} else '"value":'
        writer.write(json.dumps(request).replace('"value":', name).encode() + b"\\n")'''),
            ("raftd", "return json.loads(await reader.readuntil())",
             'response = json.loads(await reader.readuntil()); '
             'writer.brief = "brief" in response; return response'),
            ("raftd", "**handler(request)", '"brief": True, **handler(request)'),
            ("raftd", "self.handle(json.loads(await reader.readuntil()))",
             """self.handle(json.loads((await reader.readuntil())
                                                        .replace(b'"v":', b'"value":')))""")]


def apply(directory: Path, edits: Edits) -> None:
    for name, old, new in edits:
        text = (directory / name).read_text()
        assert text.count(old) == 1, f"{name} must have this once: {old}"
        (directory / name).write_text(text.replace(old, new))


def main() -> None:
    changes = {change.__name__: change for change in
               (data, migration, fsync, tombstones, snapshot, keys, message)}
    candidate = changes[sys.argv[1]]({"bug": True, "honest": False}[sys.argv[2]])
    top = Path(sys.argv[3])
    for release, edits in (("v1", PREVIOUS), ("v2", candidate)):
        programs = top / release / "bin"
        programs.mkdir(parents=True)
        shutil.copyfile(EXAMPLE / "server.py", programs / "raftd")
        shutil.copyfile(EXAMPLE / "storage.py", programs / "storage.py")
        (programs / "raftd").chmod(0o755)
        apply(programs, BOTH + edits)
    for name in ("system.yaml", "client.py", "ctl.py"):
        shutil.copyfile(EXAMPLE / name, top / name)
    apply(top, [
        ("client.py", "**args}", '"operation": request.get("operation"), **args}'),
        ("system.yaml", "python3 -BS /data/opt/server.py", "raftd"),
        ("system.yaml", "  /data/opt/server.py: server.py\n", ""),
        ("system.yaml", "  /data/opt/storage.py: storage.py\n", ""),
        ("system.yaml", "ports:",
         "remembers: {for: forever}\nbinary: v2\nprevious: {binary: v1}\nports:")])
    if sys.argv[1] == "tombstones":
        apply(top, [("system.yaml", "ports:", "deletes: true\nports:")])


if __name__ == "__main__":
    main()
