# SPDX-License-Identifier: Apache-2.0
"""What a run uses of this host, and so what its guest needs.

That is the system's directory, the packages and paths that its description names, and what can be
seen from there: programs in commands, shared libraries, and imports of Python. Whatever belongs to
a Debian package comes as that package. Everything else comes as a file, at its own path,
if artifacts/outbound.h lets it leave.
"""
import ast
import fnmatch
import glob
import json
import os
import re
import shutil
import signal
import stat
from typing import Iterator
from urllib.parse import unquote_to_bytes

import cache
import caller
import layers
from common import Json, Refusal, output_of, sha256

# What local nodes need, beside the base image.
PACKAGES = ("bubblewrap", "mount", "netbase", "procps", "python3")
# Naming these would only make another root image of the same contents.
ALWAYS_THERE = re.compile("bash|busybox.*|coreutils|dash|debianutils|diffutils|findutils|grep|gzip|"
                          "hostname|libc-bin|libgcc-s1|mawk|perl-base|sed|tar|util-linux|"
                          r"(lib)?python3[.\d]*-(minimal|stdlib)")
BYTES_MAX = 4 << 30
TEXT_BYTES_MAX = 1 << 20  # of scripts and certificates that are read
FILES_MAX = 200_000
CONTAINERS = "/root/.cache/ordeal/containers"
OF_NO_USE = ("site-packages", "test", "*.a")  # in a standard library
NODE_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
OF_NODES = re.compile(r"/(data|dev|proc|run|sys|var|etc)(/|$)")
COMMAND_WORD = re.compile(r"(?:^#!|^|[;|&(`]|\b(?:exec|then|else|do|if|until|while|env)\s)"
                          r"\s*(?:\w+=\S*\s+)*(?=([\w.+/-]+)(?:\s|$))", re.M)
PATH_WORD = re.compile(r"(?<![\w.+/}-])([\w.+-]*/[\w.+/-]+|[\w+-]+\.\w+)")
LOCATE_MODULES = """
import importlib.util, json, os, sys
specs = [importlib.util.find_spec(name) for name in sys.argv[1:]
         if name not in getattr(sys, "stdlib_module_names", ())]
print(json.dumps({"prefixes": [sys.prefix, sys.base_prefix], "program": sys.executable,
                  "library": os.path.dirname(os.__file__),
                  "modules": {s.name: s.origin for s in specs if s and s.has_location}}))
"""


def owners(paths: set[str]) -> dict[str, str]:
    """Returns the package of each path that has one. dpkg may know it without '/usr'."""
    asked = {spelling: path for path in paths if not re.search(r"[][*?\\]", path)
             for spelling in (path, path.removeprefix("/usr"))}
    found = {}
    for line in output_of("dpkg-query", "--search", *asked).splitlines() if asked else ():
        packages, _, spelling = line.partition(": ")
        if spelling in asked and not packages.startswith("diversion"):
            found[asked[spelling]] = re.split("[:,]", packages)[0]
    return found


def _commands(tree: object) -> Iterator[str]:
    if isinstance(tree, str):
        yield tree
    elif isinstance(tree, list):
        yield " ".join(part for part in tree if isinstance(part, str))
    elif isinstance(tree, dict):
        for inner in tree.values():
            yield from _commands(inner)


def secret_references(tree: object) -> Iterator[Json]:
    if isinstance(tree, dict) and isinstance(tree.get("secret"), str):
        yield tree
    if isinstance(tree, str):
        yield from ({"secret": name} for name in re.findall(r"\$\{secret:(\w+)\}", tree))
    elif isinstance(tree, (dict, list)):
        for inner in tree.values() if isinstance(tree, dict) else tree:
            yield from secret_references(inner)


def secret_variables(params: Json) -> list[str]:
    return sorted({reference["secret"] for reference in secret_references(params)} & {*os.environ})


def _outbound(params: Json, path: str) -> Iterator[tuple[str, str, str, bool]]:
    """Yields each path with its fate, the reason, and whether to follow a link."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])  # its handler asks too
    try:
        rows = caller.ask("outbound", params=params, path=path)
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGALRM])
    for name, fate, reason, follow in rows:
        yield os.fsdecode(unquote_to_bytes(name)), fate, reason, follow


class Needs:
    def __init__(self, params: Json, own: set[str]) -> None:
        """'own': paths of Ordeal's output and cache, which no guest needs."""
        self.packages = set(PACKAGES)
        self.listing: layers.Listing = {}
        self.private: set[str] = set()  # files with a secret: no cache may get them
        self.environment: dict[str, list[str]] = {}  # directories for PATH and PYTHONPATH
        self.certificates: list[bytes] = []
        self.bytes = 0
        self.uses_working_directory = False
        self.params, self.own = params, own
        self.at_home: dict[str, str] = {}  # what stays here, and why
        self.trees: set[str] = set()
        self.candidates: set[str] = set()  # files that may belong to a package
        self.imports: set[str] = set()

    # ---- files ----

    def _resolve(self, path: str) -> str:
        """Returns the real path, and adds the links and directories on the way to it."""
        done, parts, hops = "/", path.split("/"), 0
        while parts and hops < 40:
            done = os.path.normpath(os.path.join(done, parts.pop(0)))
            if os.path.islink(done):
                target, hops = os.readlink(done), hops + 1
                if os.path.dirname(done) != "/" or not target.startswith("usr/"):
                    self.listing[done] = {"link": target}
                done = "/" if target.startswith("/") else os.path.dirname(done)
                parts = target.split("/") + parts
            elif parts[:1] == [".."]:
                self.listing.setdefault(done, {"directory": True})
        return done

    def add(self, path: str, read: bool = True, skipped: tuple[str, ...] = ()) -> None:
        """Adds a file or a tree. 'read': also what its programs use."""
        top = self._resolve(path)
        if top in self.trees or not os.access(top, os.R_OK):
            return
        self.trees.add(top)
        unwanted = tuple(f"{own}/" for own in self.own if not top.startswith(f"{own}/"))
        for path, fate, reason, follow in _outbound(self.params, top):
            if f"{path}/".startswith(unwanted) or any(
                    fnmatch.filter(path[len(top):].split("/"), pattern) for pattern in skipped):
                continue
            mode = os.lstat(path).st_mode
            if fate == "stays":
                self.at_home[path] = reason
            elif fate == "private" and re.search("[\ud800-\udfff]", path):
                self.at_home[path] = "private, and its name is not UTF-8"
            elif stat.S_ISDIR(mode):
                self.listing[path] = {"directory": True, "mode": layers.mode_of(path)}
            elif stat.S_ISLNK(mode):
                self.listing[path] = {"link": os.readlink(path)}
                self.candidates |= {path} if follow else set()
            elif path not in self.listing and path not in self.private:
                self._add_file(path, read, fate == "private")

    def left_out(self) -> dict[str, str]:
        """Returns the reason for each path that the guest lacks."""
        lacking = {path: reason for path, reason in self.at_home.items()
                   if path not in self.listing and path not in self.private}
        for path, entry in self.listing.items():
            real = os.path.realpath(path) if "link" in entry else "/"
            if (real != "/" and not real.startswith("/usr/") and os.path.exists(real)
                    and real not in self.listing and real not in self.private):
                lacking[path] = "the target of this link"
        return lacking

    def _add_file(self, path: str, read: bool, is_private: bool) -> None:
        size = os.path.getsize(path)
        self.bytes += size
        if self.bytes > BYTES_MAX or len(self.listing) > FILES_MAX:
            raise Refusal(f"the system's files exceed 4 GiB or {FILES_MAX:,} files at '{path}': "
                          "move system.yaml and the client into a directory of their own")
        if is_private:
            self.private.add(path)
        else:
            self.listing[path] = layers.file_entry(path)
        with open(path, "rb") as stream:
            text = stream.read(size if size < TEXT_BYTES_MAX else 4)
        if b"-----BEGIN CERTIFICATE-----" in text:
            self.certificates.append(text)
        if text[:4] == b"\x7fELF":
            self.add_libraries(path)
        elif read and size < TEXT_BYTES_MAX:
            self._read_script(path, text)

    def add_libraries(self, program: str) -> None:
        needed = re.findall(r"\(NEEDED\).*\[(.*)\]", output_of("readelf", "-d", program))
        listed = output_of("ldd", program) if needed else ""
        found = dict(re.findall(r"(\S+) => (/.*) \(0x", listed))
        self.candidates |= {found[name] for name in needed if name in found}

    def _read_script(self, path: str, data: bytes) -> None:
        first = data.partition(b"\n")[0] if data.startswith(b"#!") else b""
        if path.endswith(".sh") or first.endswith(b"sh"):
            self._add_programs(re.sub(r"(?m)^\s*#(?!!).*", "", data.decode(errors="replace")), None)
        elif layers.mode_of(path) & 0o100 and "/site-packages/" not in path:  # not a mere module
            self._add_programs(first.decode(errors="replace"), None)
        if path.endswith(".py") or b"python" in first:
            self.read_imports(data)

    def read_imports(self, source: bytes) -> None:
        try:
            nodes = list(ast.walk(ast.parse(source)))
        except (SyntaxError, ValueError):
            return
        for node in nodes:
            if isinstance(node, ast.Import):
                self.imports |= {alias.name.partition(".")[0] for alias in node.names}
            elif isinstance(node, ast.ImportFrom) and node.module and node.level == 0:
                self.imports.add(node.module.partition(".")[0])

    # ---- programs ----

    def _add_package(self, name: str) -> None:
        if not ALWAYS_THERE.fullmatch(name):
            self.packages.add(name)

    def _extend(self, variable: str, folder: str) -> None:
        if folder not in self.environment.setdefault(variable, []):
            self.environment[variable].append(folder)

    def _add_programs(self, command: str, base: str | None) -> None:
        for word in COMMAND_WORD.findall(command):
            if word.startswith("/") and not OF_NODES.match(word):
                self.candidates.add(word)
            elif "/" not in word and word != "python3":  # _add_modules() chooses that one
                program = shutil.which(word, path=NODE_PATH) or shutil.which(word)
                if program is not None:
                    self.candidates.add(program)
                if program is not None and not program.startswith(("/usr/bin/", "/usr/sbin/")):
                    self._extend("PATH", os.path.dirname(program))
        for word in PATH_WORD.findall(command) if base is not None else ():
            path = os.path.join(base or "", word)
            if not OF_NODES.match(word) and os.path.isfile(path):
                self.candidates.add(path)
                self.uses_working_directory |= base == os.getcwd() and word[0] != "/"

    def _add_modules(self) -> None:
        """Debian's interpreter serves unless only the one in PATH has a module."""
        names = sorted(name for name in self.imports if name != "__main__"
                       and not any(p.endswith((f"/{name}.py", f"/{name}")) for p in self.listing))
        for python in ("/usr/bin/python3", shutil.which("python3")):
            if python is None or not names:
                continue
            found = json.loads(output_of(python, "-c", LOCATE_MODULES, *names) or '{"modules": {}}')
            owned = owners({os.path.realpath(path) for path in found["modules"].values()})
            for name, path in found["modules"].items():
                names.remove(name)
                if os.path.realpath(path) in owned:
                    self._add_package(owned[os.path.realpath(path)])
                    continue
                site = os.path.dirname(path.removesuffix("/__init__.py"))
                self._extend("PYTHONPATH", site)
                self.add(site, read=False)
                if found["prefixes"][1] != "/usr":
                    self._extend("PATH", os.path.dirname(found["program"]))
                    self.candidates.add(found["program"])

    def _add_interpreter(self, python: str) -> None:
        """Adds a virtual environment, and a standard library that is not Debian's."""
        found = json.loads(output_of(python, "-c", LOCATE_MODULES) or '{"prefixes": []}')
        for prefix in found["prefixes"]:
            if os.path.exists(f"{prefix}/pyvenv.cfg"):
                self.add(prefix, read=False)
            elif prefix != "/usr":
                self.add(found["library"], False, OF_NO_USE)

    def settle(self) -> None:
        """Each candidate becomes a package or a file, which may bring further candidates."""
        seen: set[str] = set()
        self._add_modules()
        while self.candidates:
            paths = {path for path in self.candidates - seen if os.path.isfile(path)}
            seen |= self.candidates
            self.candidates = set()
            owned = owners({os.path.realpath(path) for path in paths})
            for path in sorted(paths):
                package = owned.get(os.path.realpath(path))
                if re.search(r"/bin/python[\d.]*$", path) and not path.startswith("/usr/bin/"):
                    self._add_interpreter(path)
                if package is None:
                    self.add(path)
                    continue
                self._add_package(package)
                if not path.startswith(("/usr/bin/", "/usr/sbin/", "/usr/lib", "/bin/", "/lib")):
                    self._resolve(path)

    # ---- a system ----

    def _add_image(self, image: Json, directory: str | None) -> None:
        """The guest gets the unpacked tree, and an empty file for the archive."""
        facts, digest = image["facts"], image["facts"]["id"].removeprefix("sha256:")
        self.listing[f"{CONTAINERS}/{digest}"] = {"container": digest}
        self.listing[f"{CONTAINERS}/{sha256(image['reference'].encode())}.json"] = {
            "text": json.dumps({"id": facts["id"], "digest": facts.get("digest")})}
        self.bytes += facts["bytes"]
        if image["path"]:
            path = self._resolve(os.path.join(directory or os.getcwd(), image["path"]))
            self.listing[path] = {"text": ""}
            self.own.add(path)
            self.uses_working_directory |= directory is None and not os.path.isabs(image["path"])

    def add_system(self, request: Json) -> None:
        params, listed = request["params"], request["needs"]
        directory = params.get("directory")
        base = directory or os.getcwd()
        self.packages |= set(request["packages"])
        for image in request["images"]:
            self._add_image(image, directory)
        shipped = os.path.realpath(os.path.join(request["places"]["data"], "systems"))
        for path in (directory, request["description"]):
            if path is not None and not os.path.realpath(path).startswith(shipped + "/"):
                self.add(os.path.abspath(path))
            elif path is not None and os.path.isdir(path):
                for entry in os.scandir(path):  # Ordeal's layer has them
                    with open(entry.path if entry.is_file() else os.devnull, "rb") as stream:
                        self._read_script(entry.path, stream.read())
        for path in listed["copied"]:
            whole = os.path.join(base, path) if isinstance(path, str) else shipped
            if not (os.path.realpath(whole) + "/").startswith(shipped + "/"):
                self.add(whole)
                # The scenario's own 'binary' has been made absolute.
                self.uses_working_directory |= (
                    directory is None and not os.path.isabs(path)
                    and f"/./{path.removeprefix('./')}" not in request["scenario"])
        for word in listed["used"]:
            self._add_use(word, base)
        self.candidates |= {os.path.join(base, path) for path in listed["credentials"]
                            if isinstance(path, str) and not OF_NODES.match(path)}
        on_nodes = [] if request["images"] else listed["node_commands"]
        for value in listed["host_commands"] + on_nodes:
            for command in _commands(value):
                self._add_programs(command, base)
        self._add_programs(request["checker"] or "", os.getcwd())
        if "protocol" in params:
            protocol = params["protocol"]
            name = protocol["name"] if isinstance(protocol, dict) else protocol
            self._add_client(f"{shipped}/protocols/{name}_client.py")
        if any(word.endswith(".proto") for word in listed["used"]):
            self._add_programs("protoc", None)
            self.candidates |= set(glob.glob("/usr/include/google/protobuf/*.proto"))
        self.settle()

    def _add_client(self, path: str) -> None:
        """The driver itself sends declared requests."""
        if os.path.exists(path):
            with open(path, "rb") as stream:
                self.read_imports(stream.read())

    def _add_use(self, word: str, base: str) -> None:
        path = os.path.join(base, os.path.expanduser(word))
        if re.fullmatch(r"[a-z0-9][a-z0-9+.-]+", word) and not os.path.exists(path):
            self.packages.add(word)
        elif not os.path.exists(path):
            raise Refusal(f"'uses': there is no '{path}'")
        else:
            self.add(path, read=False)
            if os.path.isdir(os.path.join(path, "bin")):
                self._extend("PATH", os.path.normpath(os.path.join(path, "bin")))


def packages_of_ordeal(programs: list[str], key: str) -> list[str]:
    """Returns the packages of the libraries that Ordeal's layer lacks."""
    if (known := cache.find(key, "packages")) is not None:
        with known:
            return json.load(known)
    needs = Needs({}, set())
    for program in programs:
        needs.add_libraries(program)
    own = {os.path.realpath(program) for program in programs}
    packages = sorted(set(owners({os.path.realpath(p) for p in needs.candidates} - own).values()))
    with cache.store(key, "packages") as stream:
        stream.write(json.dumps(packages).encode())
    return packages
