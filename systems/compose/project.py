# SPDX-License-Identifier: Apache-2.0
"""The model of an import, and the notes that it makes: a compose project as main.py hands it over.
cluster.py gives manifests the same form."""

import os
import re
import shlex
from functools import cached_property
from typing import Any

import fields
import known

Json = dict[str, Any]

REFUSED = fields.REFUSED  # the system may not work without it
UNTESTED = fields.UNTESTED  # verdicts list it
DROPPED = "dropped"
CHANGED = "changed"
WARNING = "warning"
# load.py adds these keys to a service.
SOURCES = "x-sources"  # for each entry of its environment, the variable that it consists of
WRITTEN_IMAGE = "x-written-image"  # before interpolation
NAME_MAX = 24  # of 32, so that a suffix fits
FILE_BYTES_MAX = 1 << 16  # of a mounted file that is searched for settings
NOTE_NAMES_MAX = 8
NOTES_MAX = 100  # of one fate
FILES_MAX = 40  # of a mounted directory
SCRIPT = r"\.(sh|bash|js|sql|py)$"
RUN_BY_IMAGES = r"\.d/|/docker-entrypoint|^/entrypoint|/s?bin/|^/opt/bitnami/"
SWARM_SLOT = r"\{\{ *\.Task\.Slot *\}\}"
BOOLEANS = {spell(str(value)): value for value in (True, False)
            for spell in (str.lower, str.title, str.upper)}
TEXTS = "command start setup user password database access_key secret_key token".split()


def mapping(value: Any) -> Json:
    return value if isinstance(value, dict) else {}


def sequence(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []


def text(value: Any) -> str:
    return value if isinstance(value, str) else ""


def is_true(value: Any) -> bool:
    """YAML 1.1 has several words for it."""
    return value is True or text(value).lower() in ("true", "yes", "on")


def typed(value: Any) -> Any:
    """The scalars of a compose file arrive as text. The values of variables stay so."""
    if isinstance(value, dict):
        return {key: item if key in TEXTS or (key.isupper() and isinstance(item, str))
                else typed(item) for key, item in value.items()}
    if isinstance(value, list):
        return list(map(typed, value))
    if re.fullmatch("0|[1-9][0-9]{0,9}", text(value)):
        return int(value)
    return BOOLEANS.get(text(value), value)


def valid_name(name: str, most: int = NAME_MAX) -> str:
    start = "" if re.match("[A-Za-z]", name) else "s"
    return start + re.sub("[^a-z0-9]", "-", name[:most].lower())


def mentions(settings: str, host: str) -> bool:
    return bool(re.search(rf"(?<![\w.-]){re.escape(host)}(?![\w-]|\.\d)", settings))


def read_settings(path: str, target: str) -> dict[str, str]:
    """Returns a mounted file, or the small files in a mounted directory, by their new paths."""
    try:
        names = [os.path.join(path, name) for name in sorted(os.listdir(path))[:FILES_MAX]]
    except (OSError, ValueError):
        names = [path]
    texts = {}
    for name in filter(os.path.isfile, names):
        try:
            with open(name, "rb") as file:
                data = file.read(FILE_BYTES_MAX)
        except OSError:
            continue
        if b"\0" not in data:
            texts[target + name[len(path):]] = re.sub(r"(?m)^\s*#.*", "",
                                                      data.decode(errors="replace"))
    return texts


class Service:
    def __init__(self, project: "Project", name: str, keys: Json) -> None:
        self.project, self.name, self.keys = project, name, keys
        self.image = text(keys.get("image"))
        self.config: Json = mapping(project.images.get(self.image))  # {}: not at hand
        self.env: Json = mapping(keys.get("environment"))
        self.own: Json = mapping(keys.get("x-ordeal"))  # keys of its role, from the user
        self.depends: Json = dict(mapping(keys.get("depends_on")))
        for link in sequence(keys.get("links")):
            self.depends.setdefault(text(link).split(":")[0], {})
        self.role: Json = {}
        self.role_name = ""
        self.workload = ""  # of a pod: its StatefulSet or the like
        self.count = 1
        self.ports: list[int] = []
        self.offered: list[int] = []  # of a pod: those of its Services with a cluster IP
        self.port_reason = "it is the first that is listed"
        self.protocol = ""  # that it serves
        self.evidence = ""  # for the protocol
        self.flavor = ""  # the part that it plays, among services of one image
        self.group: list[Service] = [self]  # its replicas, with itself
        self.shares: list[str] = []  # the volumes that it fills for others, as a job
        self.fetches: dict[str, Service] = {}  # those that a job fills for it
        self.job = self.helper = False

    def note(self, fate: str, what: str) -> None:
        self.project.note(fate, what, self.workload or self.name)

    @cached_property
    def repository(self) -> str:
        """The image without its tag: versions may be mixed."""
        return re.sub("[:@][^/]*$", "", self.image)

    @cached_property
    def base(self) -> str:
        """The last part of the repository, without its edition."""
        return re.sub(r"(-enterprise|-ee|-oss|-fips|-ubi\d*)*(\.(tar|tgz|tar\.\w+))?$", "",
                      self.repository.rsplit("/", 1)[-1].lower()[-200:])

    @cached_property
    def command(self) -> str:
        """The entrypoint and the command that the file gives."""
        parts = [self.keys.get(key) for key in ("entrypoint", "command")]
        return " ".join(part if isinstance(part, str) else shlex.join(map(text, sequence(part)))
                        for part in parts if part)

    @cached_property
    def program(self) -> str:
        """The command, or what its 'sh -c' script ends with."""
        script = re.fullmatch(r"(?s)\S*sh(?: -\w+)* -\w*c (['\"]?)(.*)\1", self.command)
        if not script:
            return self.command
        lines = re.split(r"\n|;|&&", re.sub(r"\\\n", " ", script[2]).strip())
        return " ".join(lines[-1].split()).removeprefix("exec ")

    @cached_property
    def mounted(self) -> dict[str, str]:
        """The texts of its files, by their paths in the container."""
        project, texts = self.project.keys, {}
        for target, volume in mapping(self.keys.get("volumes")).items():
            source = text(mapping(volume).get("source"))
            if mapping(volume).get("type") == "bind" and self.project.is_near(source):
                texts.update(read_settings(source, target))
        for grant in sequence(self.keys.get("configs")):
            name = text(mapping(grant).get("source"))
            config = mapping(mapping(project.get("configs")).get(name))
            target = text(mapping(grant).get("target")) or name
            texts.update({target: text(config["content"])} if "content" in config
                         else read_settings(text(config.get("file")), target))
        return texts

    def neighbours(self) -> list["Service"]:
        """Those that may write its settings, itself first."""
        return [self]

    def named_scripts(self, start: str) -> list[str]:
        """Returns the paths of the mounted scripts that a text names, also through others."""
        texts, found = [start], []
        for one in texts:
            for path, script in self.mounted.items():
                directory, name = os.path.split(path)
                if path not in found and (re.search(SCRIPT, name) or "." not in name) and (
                        mentions(one, name) or f"{directory}/*" in one):
                    found.append(path)
                    texts.append(script)
        return found

    @cached_property
    def scripts(self) -> str:
        """Those that its command runs."""
        return "\n".join(self.mounted[path] for path in self.named_scripts(self.command)
                         ).replace("\\\n", " ")

    @cached_property
    def settings(self) -> str:
        """Returns its whole configuration as one text, without scripts that are run by hand."""
        check = mapping(self.keys.get("healthcheck")).get("test")
        parts = [self.command, *(f"{key}={value}" for key, value in self.env.items()),
                 text(check), *map(text, sequence(check))]
        stock = any(re.fullmatch(server.images, self.base) for server in known.SERVERS)
        active = [path for path in self.mounted
                  if not (stock and re.search(SCRIPT, path)) or re.search(RUN_BY_IMAGES, path)]
        active += self.named_scripts("\n".join(parts + [self.mounted[path] for path in active]))
        return "\n".join(parts + [one for path, one in self.mounted.items() if path in active])

    @cached_property
    def hosts(self) -> list[str]:
        """Its host names, its own name first."""
        names = [self.name, text(self.keys.get("container_name")), text(self.keys.get("hostname"))]
        for network in mapping(self.keys.get("networks")).values():
            names += map(text, sequence(mapping(network).get("aliases")))
        return [re.sub(SWARM_SLOT, "{role_number}", name) for name in dict.fromkeys(names) if name]

    @cached_property
    def addresses(self) -> list[str]:
        networks = mapping(self.keys.get("networks")).values()
        return list(filter(None, (text(mapping(one).get("ipv4_address")) for one in networks)))

    def uses(self, other: "Service") -> bool:
        return other is not self and (other.name in self.depends or any(
            mentions(self.settings, host) for host in other.hosts + other.addresses))

    def is_awaited(self, condition: str) -> bool:
        return any(mapping(other.depends.get(self.name)).get("condition") == condition
                   for other in self.project.services)


class Project:
    OWN = "x-ordeal"  # where the user writes Ordeal's keys
    UNIT = "services"  # the key of notes about a whole service
    SUFFIX = "-compose"  # of a name that a system which ships has too

    def __init__(self, given: Json) -> None:
        self.given = given
        self.keys: Json = given["project"]
        self.name: str = given["name"]
        self.directory: str = given["directory"]
        self.output: str = given["output"]
        self.images: Json = given["images"]
        self.notes: dict[str, dict[str, dict[str, None]]] = {
            fate: {} for fate in (REFUSED, DROPPED, CHANGED, UNTESTED, WARNING)}
        for fate, service, what in given["notes"]:
            self.note(fate, what, service)
        self.services = [Service(self, name, keys) for name, keys in self.keys["services"].items()]
        self.depends = {one.name: one.depends for one in self.services}  # also of those left out
        self.left_out: list[str] = []
        self.facts: dict[str, str] = {}  # further rows of the summary
        self.new_files: dict[str, str] = {}  # path: text

    def note(self, fate: str, what: str, service: str | None = None) -> None:
        """'what' is "KEY: REASON"."""
        services = self.notes[fate].setdefault(what, {})
        if service:
            services[service] = None

    def find(self, name: str) -> Service | None:
        """A pod also goes by the names of its workload and its Services."""
        return next((one for one in self.services if one.name == name), None) or next(
            (one for one in self.services if one.workload and name in (one.workload, *one.hosts)),
            None)

    def groups(self) -> list[list[Service]]:
        """Those that take faults."""
        return [service.group for service in self.services
                if service.group[0] is service and not service.helper and not service.job]

    def relative(self, path: str) -> str:
        """Returns the path as seen from the result; absolute if they share only the root."""
        if os.path.commonpath([path, self.output]) == "/":
            return path
        seen = os.path.relpath(path, self.output)
        return seen if seen.split("/")[0] in (".", "..") else f"./{seen}"

    def is_near(self, path: str) -> bool:
        """Whether the path belongs to the project, and not to the host."""
        return path.startswith("/") and (
            os.path.commonpath([path, self.directory]) != "/" or self.relative(path)[0] == ".")

    def lines_of(self, fate: str) -> list[str]:
        lines = []
        notes = by_reason(self.notes[fate]) if fate == UNTESTED else self.notes[fate]
        for what, services in notes.items():
            key, colon, reason = what.partition(": ")
            names = f" ({', '.join(shortened(list(services), NOTE_NAMES_MAX))})" if services else ""
            lines.append(f"{self.UNIT if key == 'services' else key}{names}{colon}{reason}")
        return shortened(lines, NOTES_MAX)

    def note_lines(self) -> list[str]:
        return [f"{fate} {line}" for fate in self.notes for line in self.lines_of(fate)]


def by_reason(notes: dict[str, dict[str, None]]) -> dict[str, dict[str, None]]:
    """Joins the notes that have one reason, since each is a line of every verdict."""
    joined: dict[str, tuple[dict[str, None], dict[str, None]]] = {}
    for what, services in notes.items():
        key, _, reason = what.partition(": ")
        keys, names = joined.setdefault(reason, ({}, {}))
        keys.update(dict.fromkeys(key.split(", ")))
        names.update(services)
    return {f"{', '.join(shortened(list(keys), NOTE_NAMES_MAX))}: {reason}": names
            for reason, (keys, names) in joined.items()}


def shortened(items: list[str], most: int) -> list[str]:
    return items[:most] + [f"and {len(items) - most} more"] * (len(items) > most)


def node_count(group: list[Service]) -> int:
    return sum(service.count for service in group)


def names_of(services: list[Service]) -> str:
    return ", ".join(one.name + (f" x{one.count}" if one.count > 1 else "") for one in services)
