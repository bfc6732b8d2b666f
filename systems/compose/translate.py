# SPDX-License-Identifier: Apache-2.0
"""Translates a merged compose project into a system (docs/SYSTEM.md). describe() ends
that of manifests too."""

import os
import re
import shlex
from typing import Any

import clients
import known
import limits
import mounts
import topology
import unread
from caller import Refusal
from objects import at
from project import (CHANGED, DROPPED, REFUSED, UNTESTED, WARNING, WRITTEN_IMAGE, Json, Project,
                     Service, is_true, mapping, names_of, sequence, text, typed, valid_name)
from values import Values

SHARING_PORT = 64999  # on which a job serves the volumes that it has filled
HEALTH_TRIES = 120  # of a health check that no service waits for
LINE_MAX = 1000
IDLE = "exec sleep 100000000"
ORDER = ("count group job helper clients after aliases ports image entrypoint command hostname env "
         "user working_dir stop_signal volumes files restart grace_period tolerates start setup "
         "stop services").split()


def image_path(project: Project, image: str) -> str:
    """Returns an image on this host as system.yaml names it; "" for one of a registry."""
    path = project.given["paths"].get(image)
    return project.relative(path[0]) + str(path[1]) if path else ""


def image_of(service: Service) -> str:
    """A built image gets a path: a registry may have a stranger's of that name."""
    project, image = service.project, service.image
    if path := image_path(project, image):
        return path
    builder = next((one for one in project.services if one.keys.get("build") and (
        one.image == image if image else one.keys["build"] == service.keys.get("build"))), None)
    if builder is None:
        written = text(service.keys.get(WRITTEN_IMAGE))
        if "$" in written and re.search(r"^$|^[/:@]|[/:@]$|/:|:-", image):
            raise Refusal(f"'image': {written} becomes '{image}'; set its variable in the "
                          "environment, in .env or with --env-file")
        if not image:
            raise Refusal("it has no 'image'")
        return image
    name = builder.image.rsplit("/", 1)[-1]
    if any(one.image.endswith(f"/{name}") for one in project.services if one.image != image):
        name = builder.image
    name = valid_name(name.removesuffix(":latest") or builder.name, 100)
    archive = project.relative(f"{project.directory}/{name}.tar")
    if not os.path.exists(f"{project.directory}/{name}.tar"):
        service.note(REFUSED, f"build: build the image, and 'docker save' it as {archive}")
    return archive


def add_text(service: Service, values: Values) -> None:
    keys, role = service.keys, service.role
    for name, value in service.env.items():
        if value is None:
            service.project.note(DROPPED, f"${name}: it is not set")
        elif not isinstance(value, str):
            raise Refusal(f"environment: '{name}' must be text")
        else:
            converted = values.variable(service, name, value)
            role.setdefault("env", {})[name] = converted
    for key in ("entrypoint", "command", "hostname"):
        if isinstance(keys.get(key), str):
            role[key] = values.template(service, keys[key])
        elif isinstance(keys.get(key), list):
            if not all(isinstance(word, str) for word in keys[key]):
                raise Refusal(f"'{key}': each item must be text; put text with ': ' in quotes")
            role[key] = [values.template(service, word) for word in keys[key]]
    role.update({key: keys[key] for key in ("user", "working_dir", "stop_signal") if keys.get(key)})
    values.check_files(service)
    if re.search(r"(advertis|announce)\S*[= ]\S*(localhost|127\.0\.0\.1|host\.docker\.internal)",
                 service.settings, re.I):
        service.note(WARNING, "services: it advertises localhost, at which no client reaches it; "
                     "advertise its name")
    addresses = ["0.0.0.0", *(one for other in service.project.services for one in other.addresses)]
    for address in re.findall(r"(?i)(?:advertis|announce)\S*[= ]\S*?\b(\d+\.\d+\.\d+\.\d+)",
                              service.settings):
        if address not in addresses and not address.startswith("127."):
            service.note(WARNING, f"services: it advertises {address}, which is not a node; "
                         "advertise its name")


def add_memory_limit(service: Service) -> None:
    if limit := limits.bytes_of(text(at(service.keys, "deploy.resources.limits.memory")
                                     or service.keys.get("mem_limit"))):
        service.role.setdefault("volumes", []).append(limits.volume(service, limit))
        limits.add_variables(service, service.role.setdefault("env", {}), limit)


def health_test(service: Service, values: Values) -> str:
    """Returns the command of the file's health check, or else of the image's; "" without one."""
    check = mapping(service.keys.get("healthcheck"))
    test = check.get("test")
    if test is None and service.is_awaited("service_healthy"):
        test = mapping(service.config.get("Healthcheck")).get("Test")
    words = ["CMD-SHELL", test] if isinstance(test, str) else list(map(text, sequence(test)))
    if is_true(check.get("disable")) or len(words) < 2:
        return ""
    quoted = " ".join(values.shell_word(service, word) for word in words[1:])
    return f"in-image {quoted}" if words[0] == "CMD" else f"in-image /bin/sh -c {quoted}"


def add_life_cycle(service: Service, values: Values) -> None:
    role, restart = service.role, text(service.keys.get("restart"))
    restarts = restart.startswith(("on-failure", "always", "unless-stopped"))
    fetch = [f"[ -e {{data}}/{name} ] || {{ busybox wget -Y off -qO- http://{job.role_name}:"
             f"{SHARING_PORT}/{name}.tar | tar -xC {{data}}; sync; }};"
             for name, job in service.fetches.items()]
    if service.job:
        role["job"] = True
        if restarts or fetch or service.shares:
            role["setup"] = [*fetch, "until in-image; do sleep 1; done" if restarts else "in-image",
                             *(f"&& tar -C {{data}} -cf {{data}}/{name}.tar {name}"
                               for name in service.shares)]
        if service.shares:
            role["start"] = f"exec busybox httpd -f -p {SHARING_PORT} -h {{data}}"
        service.note(CHANGED, "services: it is a 'job', which runs once and takes no faults")
        return
    if not service.ports and (len(service.group) == 1 or service.helper):
        role["start"] = [*fetch, f"in-image && {IDLE}"]
        service.note(CHANGED, "services: it has no ports, so it may end with status 0")
    elif fetch:
        role["start"] = [*fetch, "exec in-image"]
    if service.helper:
        role["helper"] = True
    if restarts:
        role["restart"] = True
        service.note(CHANGED, "restart: it applies until all nodes serve; later exits are findings")
    test = health_test(service, values)
    if test and service.is_awaited("service_healthy"):
        role["setup"] = f"until {test}; do sleep 1; done"
    elif test:  # it may set something up, or need a service that starts later
        role["setup"] = (f"for try in $(seq {HEALTH_TRIES}); do {test} && break; sleep 1; "
                         "done >/dev/null 2>&1 &")
    if test:
        service.note(CHANGED, "healthcheck: 'setup' repeats its test until it first succeeds")
    elif service.is_awaited("service_healthy"):
        service.note(WARNING, "healthcheck: it has none, so others wait for its port")


def rebased(value: Any, steps: list[str], base: str) -> Any:
    """Puts 'base' before the paths that these keys lead to; "*" stands for each item."""
    if not steps:
        return os.path.join(base, value) if value and isinstance(value, str) else value
    if isinstance(value, list) and steps[0] == "*":
        return [rebased(item, steps[1:], base) for item in value]
    if isinstance(value, dict):
        return {key: rebased(item, steps[1:], base) if steps[0] in (key, "*") else item
                for key, item in value.items()}
    return value


def own_keys(project: Project, keys: Any) -> Json:
    """The paths of x-ordeal start at the project, and those of system.yaml beside that file."""
    own: Json = typed(mapping(keys))
    if project.output == project.directory:
        return own
    here = project.relative(project.directory)
    for steps in project.given["path_keys"]:
        own = rebased(own, steps, here)
    if text(own.get("client")):
        own["client"] = f"cd {shlex.quote(here)} && {own['client']}"
    for workload in map(mapping, mapping(own.get("workloads")).values()):
        workload["directory"] = os.path.join(project.directory, text(workload.get("directory")))
    return own


def role_of(service: Service) -> Json:
    role = {key: service.role[key] for key in ORDER if service.role.get(key) is not None
            and (service.role[key] != [] or key in ("entrypoint", "command"))}
    for key in ("start", "setup"):
        if isinstance(role.get(key), list) and len(role[key]) == 1:
            role[key] = role[key][0]
    own = own_keys(service.project, service.own)
    return {**role, **own, **{key: {**role[key], **own[key]} for key in ("env", "files")
                              if key in role and isinstance(own.get(key), dict)}}


def summarize(project: Project, choice: clients.Choice, protocol: Any) -> list[str]:
    group, services = choice.group, project.services
    name = protocol if isinstance(protocol, str) else mapping(protocol).get("name")
    user = mapping(protocol).get("user") or mapping(protocol).get("access_key")
    name = name or next((one.protocol for one in group if one.protocol in known.OWN_CLIENTS), None)
    how = "client.py" if not name else name + (
        f", known by {group[0].evidence}" if choice.protocol == protocol and group else "")
    served = [one for one in group if one.ports]
    rows = {
        "system": f"{names_of(group[0].group if choice.protocol else group)} ({how})"
                  if group else "",
        "clients": ", ".join(f"{one.name}:{one.ports[0]}" for one in group if one.ports)
                   + (f", as {user}" if isinstance(user, str) else ""),
        "why": f"{served[0].workload or served[0].name}, because {choice.reason}; port "
               f"{served[0].ports[0]}, because {served[0].port_reason}. 'clients' and 'ports' of "
               f"a role in {project.OWN} set others" if served else "",
        **project.facts,
        "faults": names_of([one for one in services if not one.job and not one.helper]),
        "helpers": names_of([one for one in services if one.helper]),
        "jobs": names_of([one for one in services if one.job]),
        "left out": ", ".join(project.left_out),
        "promise": clients.promise(choice) if group else ""}
    return [f"{word:<9}{line}" for word, line in rows.items() if line]


def translate(given: Json) -> Json:
    project = Project(given)
    values = Values(project)
    topology.find(project)
    for service in project.services:
        try:
            service.role["image"] = image_of(service)
            add_text(service, values)
        except Refusal as error:
            raise Refusal(f"services: {service.name}: {error}") from None
        mounts.add(service)
        add_memory_limit(service)
    choice = clients.choose(project, values)
    for service in project.services:
        add_life_cycle(service, values)
    unread.note_all(project)
    return describe(project, choice,
                    [one.image for one in project.services if one.image == one.role["image"]])


def printable(line: str) -> str:
    """It goes to a terminal and into a comment, which several characters end."""
    return re.sub("[^ -~]", "?", line[:LINE_MAX])


def describe(project: Project, choice: clients.Choice, images: list[str]) -> Json:
    """Returns the answer for import.c. 'images' are those that a run needs."""
    given = project.given
    for service in choice.group:
        if service.ports:
            service.role["clients"] = True
            if (ports := sequence(typed(service.own.get("ports")))) and all(
                    isinstance(port, int) for port in ports):
                service.ports, service.port_reason = ports, f"{project.OWN} sets it"
    topology.fit_ports(project)
    name = valid_name(project.name)
    system: Json = {"name": name + project.SUFFIX * (name in given["built_in"])}
    own = own_keys(project, project.keys.get("x-ordeal"))
    if mapping(choice.protocol).get("name") in known.OWN_CLIENTS:
        system.update(known.OWN_CLIENTS[mapping(choice.protocol)["name"]])
    elif choice.protocol and (given.get("connect") or not given["has_client"]):
        system["protocol"] = choice.protocol
        if choice.protocol != {"name": "http"} and choice.protocol["name"] != "grpc" and (
                not clients.fails_over(choice)):
            system["failover"] = False
    if isinstance(own.get("protocol"), dict) and own["protocol"].get(
            "name", mapping(choice.protocol).get("name")) == mapping(choice.protocol).get("name"):
        own["protocol"] = {**mapping(choice.protocol), **own["protocol"]}
    system.update(own)
    if "client" in system:
        system.pop("protocol", None)
    if "isolation" not in system:
        system.update(clients.weaker_isolation(choice, system.get("protocol")))
    if isinstance(mapping(system.get("protocol")).get("password"), str):
        project.note(CHANGED, "password: the project has it in clear text, and so does system.yaml")
    answered = "protocol" in system or "client" in system or given["has_client"]
    if "protocol" not in system:
        system.setdefault("client", "python3 client.py")
        system.setdefault("capabilities", ["register"])
    if untested := sequence(own.get("untested")) + list(map(printable, project.lines_of(UNTESTED))):
        system["untested"] = untested
    system["roles"] = {service.role_name: role_of(service) for service in project.services}
    lines = project.note_lines() + summarize(project, choice, system.get("protocol"))
    notes = "".join(printable(line) + "\n" for line in lines)
    return {"system": system, "notes": notes, "refused": len(project.notes[REFUSED]),
            "question": "" if answered and choice.group else printable(choice.question),
            "files": project.new_files, "images": images}
