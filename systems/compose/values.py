# SPDX-License-Identifier: Apache-2.0
"""The project's text as system.yaml has it: templates escaped, secrets referred to by name, and
fixed addresses replaced."""

import re
from typing import Any

from caller import ask
from project import CHANGED, REFUSED, SOURCES, WARNING, Json, Project, Service, mapping, mentions

SECRET_MIN = 8  # a shorter one cannot be told from other text
REFERENCE = re.compile(r"\$\{secret:(\w+)\}")
DOWNSTREAM = re.compile(r"\{(\{downstream\.(?:url|address|port)\})")  # as literal() leaves it
SWARM = re.compile(r"\{\{ *\.((?:Task|Service|Node)\.[\w.]+) *\}\}")
SWARM_NAMES = {"Task.Slot": "{role_number}", "Task.Name": "{host}", "Service.Name": "{role}",
               "Node.Hostname": "{host}"}


def is_secret(name: str, value: str = "", private: bool = False) -> bool:
    """By its name or its value (base/secrets/recognize.h)."""
    return bool(ask("secret", name=name, value=value, private=private))


def stands_as_secret(value: str, text: str) -> bool:
    """Whether the text has the value as a credential (base/secrets/recognize.h)."""
    whole = re.compile(rf"(?<![\w-]){re.escape(value)}(?![\w-])")
    return value in text and any(map(whole.search, ask("credentials", text=text)))


def literal(text: str) -> str:
    """Returns a template that stands for the text (systems/words.h)."""
    return re.sub(r"\{(?=\{)|(?<!\$)\{(?=[A-Za-z])", "{{", text)


class Values:
    def __init__(self, project: Project) -> None:
        self.project = project
        written = ""
        for path in project.given["files"]:
            with open(path, errors="replace") as file:
                written += file.read()
        self.secrets: dict[str, Json] = {}  # by value
        self.by_variable: dict[tuple[str, str], Json] = {}  # by name and value
        names: dict[str, str] = {}
        settings = "\n".join(one.settings for one in project.services)
        # Of several variables with one value, that with a secret's name stands for it.
        for name, value, path in sorted(project.given["secrets"],
                                        key=lambda one: not is_secret(one[0])):
            if name == "PWD" or not value or not (is_secret(name, value, bool(path))
                                                  or stands_as_secret(value, settings)):
                continue
            if len(value) >= SECRET_MIN and value in written or not re.fullmatch(r"\w+", name):
                continue  # the compose file has it for all to read
            if len(value) < SECRET_MIN and not path:
                project.note(WARNING, f"${name}: it has fewer than {SECRET_MIN} characters, so "
                             "system.yaml has it in clear text")
            elif names.setdefault(name, value) != value:
                project.note(CHANGED, f"${name}: it has several values, so system.yaml has all but "
                             "the first in clear text")
            else:
                secret = {"secret": name, **({"file": project.relative(path)} if path else {})}
                self.secrets.setdefault(value, secret)
                self.by_variable.setdefault((name, value), secret)

    def whole(self, service: Service, name: str, value: str) -> Json | None:
        """A short value such as "admin" is the secret only where a secret is expected."""
        variable = mapping(service.keys.get(SOURCES)).get(name, name)
        secret = self.by_variable.get((variable, value)) or self.secrets.get(value)
        if secret and len(value) < SECRET_MIN:
            if name and not is_secret(name):
                return None
            self.project.note(WARNING, f"${secret['secret']}: it has fewer than {SECRET_MIN} "
                              "characters, so logs mask it only after a name such as 'password'")
        return secret

    def option(self, service: Service, value: str, name: str = "") -> Any:
        return self.whole(service, name, value) or value

    def in_file(self, service: Service, name: str, target: str) -> Any:
        """Returns the secret in a file of the container, or None."""
        volumes = service.role.get("volumes", [])
        return next(({"secret": name, "file": path}
                     for copy, path in service.role.get("files", {}).items()
                     if any(one.startswith(f"{copy}:{target}") for one in volumes)), None)

    def template(self, service: Service, text: str) -> str:
        for value, secret in self.secrets.items():
            if len(value) >= SECRET_MIN and value in text:
                text = text.replace(value, f"${{secret:{secret['secret']}}}")
                service.role.setdefault("env", {}).setdefault(secret["secret"], secret)
            elif stands_as_secret(value, text):
                service.note(CHANGED, f"${secret['secret']}: it is too short to be told from "
                             "other text, so system.yaml has it in clear text")
        parts = SWARM.split(text)
        for name in parts[1::2]:
            if name in SWARM_NAMES:
                service.note(CHANGED, f"{name}: Swarm's template becomes {SWARM_NAMES[name]}")
            else:
                service.note(REFUSED, f"{name}: only Swarm fills this template in")
        text = "".join(SWARM_NAMES.get(part, part) if index % 2 else literal(part)
                       for index, part in enumerate(parts))
        if "downstream" in mapping(self.project.keys.get("x-ordeal")):
            text = DOWNSTREAM.sub(r"\1", text)
        elif found := DOWNSTREAM.search(text):
            service.note(WARNING, f"{found[1]}: it stays text, because x-ordeal has no "
                         "'downstream'")
        for other in self.project.services:
            for address in other.addresses:
                if mentions(text, address):
                    text = re.sub(rf"(?<![\w.]){re.escape(address)}(?!\w|\.\d)",
                                  f"{{{other.role_name}.address}}", text)
                    service.note(CHANGED, "networks.ipv4_address: the node's own replaces each "
                                 "use of it")
        if mentions(text, "eth0"):
            service.note(CHANGED, "eth0: a node's interface is named 'cluster'")
        return re.sub(r"(?<![\w.-])eth0(?![\w-])", "cluster", text)

    def variable(self, service: Service, name: str, value: str) -> Any:
        secret = re.fullmatch(r"[A-Za-z_]\w*", name) and self.whole(service, name, value)
        return secret or self.template(service, value)

    def shell_word(self, service: Service, word: str) -> str:
        quoted = "'" + self.template(service, word).replace("'", "'\\''") + "'"
        return REFERENCE.sub("'\"$\\1\"'", quoted)

    def check_files(self, service: Service) -> None:
        """Mounted files are copied as they are."""
        for other in self.project.services:
            for address in other.addresses:
                if mentions("\n".join(service.mounted.values()), address):
                    service.note(REFUSED, f"networks.ipv4_address: a mounted file has {address}; "
                                 f"write {other.name} there")
        if service.addresses and re.search(
                re.escape(service.addresses[0].rsplit(".", 2)[0]) + r"\.\d+\.0/\d",
                service.settings):
            service.note(WARNING, "networks: its settings name the subnet; nodes are in "
                         "10.77.0.0/24")
