# SPDX-License-Identifier: Apache-2.0
"""Who is the system, who gets its operations, by which protocol and as which user."""

import re
from collections.abc import Callable
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit

import grpc_ports
import known
import topology
from caller import Refusal
from project import (CHANGED, WARNING, Json, Project, Service, is_true, mapping, names_of,
                     node_count, text, typed)
from values import Values

EXAMPLE = "--connect PROTOCOL://[USER@]SERVICE[:PORT][/DATABASE]"
DECLARED = {"http": "HTTP", "grpc": "gRPC"}  # the protocols whose requests the user declares
COORDINATORS = ("zookeeper", "etcd", "http")
PROMISES = {
    "amqp": "each confirmed message is delivered at least once",
    "postgres": "strictly serializable transactions, and no acknowledged commit is lost",
    "mysql": "strictly serializable transactions, and no acknowledged commit is lost"}
PROMISE = "linearizable operations, and no acknowledged write is lost"


class Choice(NamedTuple):
    group: list[Service]  # the system
    protocol: Json | None
    question: str  # if there is no protocol
    reason: str = ""  # for the group


def settings_of(project: Project) -> str:
    return "\n".join(f"{one.image}\n{one.settings}" for one in project.services)


def declared_protocol(project: Project) -> str:
    """Returns the protocol of the project's own requests, or ""."""
    own = mapping(project.keys.get("x-ordeal")).get("protocol")
    name = text(own) or text(mapping(own).get("name"))
    return name if name in DECLARED else "http" if "requests" in mapping(own) else ""


def speak_grpc(group: list[Service], port: int | None) -> Json:
    """Clients use the given port, or else the one that serves gRPC."""
    protocol: Json = {"name": "grpc"}
    for one in group:
        if (found := grpc_ports.find(one)) and port in (None, found.port):
            one.ports = list(dict.fromkeys([found.port, *one.ports]))
            one.port_reason = "it serves gRPC"
            protocol |= {"status": found.status} if found.status else {}
    return protocol


def choose_api(project: Project) -> list[list[Service]]:
    """Returns the groups that can be an application's server. Each sign narrows them, unless
    none has it. Without an application, a store that may speak HTTP is the system."""
    def is_store(one: Service) -> bool:
        return bool(one.evidence or re.search(known.SQL_PROXIES, one.base)) or any(
            re.fullmatch(images, one.base) for images in known.CLIENT_PORTS)

    groups = [group for group in project.groups() if group[0].ports and not is_store(group[0])]
    apps = [one for group in groups for one in group]
    signs: list[Callable[[Service], Any]] = [
        lambda one: declared_protocol(project) == "grpc" and grpc_ports.find(one),
        lambda one: one.keys.get("ports"),
        lambda one: re.search(known.PROXIES, one.base) and any(map(one.uses, apps)),
        lambda one: {"api", "backend"} & set(topology.words_of(one.name)),
        lambda one: any(map(one.uses, project.services))]
    for sign in signs:
        groups = [group for group in groups if any(map(sign, group))] or groups
    return groups or [group for group in choose_group(project)
                      if group[0].protocol in ("", "http", "etcd", "s3")]


def choose_group(project: Project) -> list[list[Service]]:
    """Returns the groups that can be the system. What a replicated group uses is its coordinator
    or its store; a single service that uses a server is its application or its proxy."""
    groups = [group for group in project.groups()
              if any(one.ports for one in group) and group[0].flavor != "agent"]

    def serves(group: list[Service], user: list[Service]) -> bool:
        stateful = user[0].protocol or user[0].evidence or any(
            re.fullmatch(images, user[0].base) for images in known.CLIENT_PORTS)
        coordinates = group[0].protocol in COORDINATORS
        return user is not group and user[0].flavor != "sentinel" and bool(
            stateful or (node_count(user) > 1 and (coordinates or not group[0].protocol))) and any(
            a.uses(b) and not b.uses(a) for a in user for b in group) and not (
            group[0].protocol and not coordinates and not user[0].protocol and user[0].evidence)

    top = [group for group in groups if not any(serves(group, user) for user in groups)] or groups
    top = [group for group in groups if group[0].flavor == "mongos"] or top
    spoken = [group for group in top if group[0].protocol]
    replicated = [group for group in top if node_count(group) > 1]
    return [group for group in replicated if group in spoken] or (
        spoken if len(top) == len(spoken) or not any(
            re.fullmatch(images, group[0].base) for group in replicated
            for images in known.CLIENT_PORTS) else []) or replicated or top


def value_at_start(service: Service, word: str, depth: int = 4) -> str | None:
    """Follows a word of its settings through variables, files, and the placeholders that sed
    replaces. Returns None if only a run can tell."""
    if depth == 0:
        return None
    if named := re.fullmatch(r"\$\{?(\w+)(?::?[-?][^}]*)?\}?", word):
        for one in service.neighbours():
            if named[1] in one.env:
                return text(one.env[named[1]])
        # A script may escape the value for sed.
        found = re.search(rf"""\b{named[1]}="?(?:\$\((?:echo|printf)[^$|\n]*(\$[\w{{}}]+)"? *"""
                          r"""(?:\| *sed |\))|(\$\([^)]*\)|\$[\w{}]+)"?(?![^\s;']))""",
                          service.settings)
        return value_at_start(service, found[1] or found[2], depth - 1) if found else None
    if read := re.fullmatch(r"""\$\((?:cat |< ?)"?([^\s"]+)"?\)""", word):
        return next((one.mounted[read[1]].rstrip("\n") for one in service.neighbours()
                     if read[1] in one.mounted), None)
    if found := re.search(rf"\bs([/|#,@~:!%]){re.escape(word)}\1((?:\$\([^)]*\)|.)*?)\1",
                          service.settings):
        return value_at_start(service, found[2].strip("'\""), depth - 1)
    return None if re.match(r"\$\(|`|\$2[aby]\$", word) else word


def login(group: list[Service], option: str, server: known.Known, values: Values) -> Any:
    """Its sources are variables, each also with _FILE, and patterns of settings."""
    unknown = None
    for source in server.logins[option].split():
        for service in group:
            if source.isupper() and text(service.env.get(source)):
                return values.option(service, service.env[source], source)
            target = text(service.env.get(source + "_FILE"))
            if target and (secret := values.in_file(service, source, target)):
                return secret
            if not source.isupper() and (
                    found := re.search(source, re.sub(server.of_peers, "", service.settings))):
                if (value := value_at_start(service, found[1])) is not None:
                    return values.option(service, value)
                unknown = service
    if unknown:
        unknown.note(WARNING, f"services: Ordeal cannot tell the {option} that clients need; set "
                     f"it under 'protocol' in {unknown.project.OWN}")
    return None


def describe_protocol(group: list[Service], server: known.Known, values: Values) -> Json:
    settings = "\n".join(f"{one.image}\n{one.settings}" for one in group)
    protocol: Json = {"name": server.protocol, **server.options}
    for option in server.logins:
        if (value := login(group, option, server, values)) is not None:
            protocol[option] = value
    if server.protocol in ("etcd", "mongodb") and "password" in protocol:
        protocol.setdefault("user", "root")
    if server.protocol == "mysql" and re.search("wsrep|galera|xtradb", settings, re.I):
        protocol.update(topology="multi-primary", isolation="repeatable-read")
    if server.protocol == "redis" and re.search(r"cluster-enabled\W+yes|_NODES=", settings):
        protocol["topology"] = "cluster"
    if group[0].flavor == "mongos":
        protocol["topology"] = "routers"
    return protocol


def warn(group: list[Service], protocol: Json) -> None:
    """Warns of a cluster that nothing in the file forms, as its authors do that by hand."""
    project, name = group[0].project, protocol["name"]
    everything, own = settings_of(project), "\n".join(one.settings for one in group)
    missing = ""
    if protocol.get("topology") == "cluster" and not re.search(
            r"--cluster\W+create|CLUSTER_CREATOR|cluster meet|trib", everything, re.I):
        missing = "forms the cluster; add 'init: in-image redis-cli --cluster create ...'"
    if name == "mongodb" and "replSet" in everything and not re.search(
            "initiate|REPLICA_SET_MODE", everything, re.I):
        missing = "calls rs.initiate(); add it as 'init', with in-image"
    if name == "nats" and not re.search(r"-js\b|jetstream", own, re.I):
        missing = "enables JetStream, which the clients need; add --jetstream"
    if group[0].base.startswith("cockroach") and "--join" in own and not re.search(
            r"\binit\b|COCKROACH_INIT", everything):
        missing = "runs 'cockroach init'; add it as 'init', with in-image"
    if missing:
        project.note(WARNING, f"services: nothing in the file {missing}", group[0].name)
    if re.search(r"tls-port|tlsMode\W+require|certs-dir|client.urls\W+https", own, re.I) and (
            "tls" not in protocol):
        project.note(WARNING, "services: it seems to need TLS; set the protocol's option 'tls'",
                     group[0].name)
    if name == "postgres" and not {"password", "topology"} & set(protocol) and "trust" not in own:
        group[0].note(WARNING, "services: the file has no password; if clients need one, use "
                      f"--connect '{group[0].name}?password=VARIABLE'")
    for one in group:
        for image, present, absent, advice in known.OBSTACLES:
            if re.fullmatch(image, one.base) and re.search(present, one.settings) and not re.search(
                    absent, one.settings):
                one.note(WARNING, f"services: {advice}")
    for users in project.groups():
        if name in COORDINATORS and node_count(users) > 1 and not users[0].ports and any(
                users[0].uses(one) for one in group):
            project.note(WARNING, "services: they may be the system, and the other its coordinator;"
                         f" then use --connect {users[0].name}:PORT", names_of(users))


def with_data(group: list[Service]) -> list[Service]:
    """A witness only votes. That of repmgr takes writes, and would pass for a second primary."""
    kept = [one for one in group if not any(
        re.fullmatch(known.VOTERS, word) for word in topology.words_of(one.name))] or group
    for one in group:
        if one not in kept:
            one.note(CHANGED, "services: it looks like a witness, so it gets no operations")
    return kept


def keep_joined(group: list[Service], server: known.Known) -> list[Service]:
    """Servers that know nothing of one another would contradict each other."""
    project = group[0].project
    if node_count(group) == 1 or group[0].flavor == "mongos" or re.search(
            server.replicated, settings_of(project), re.I):
        return group
    first = next((one for one in group if re.search("primary|master|source|coordinator", one.name)),
                 group[0])
    project.note(WARNING, "services: nothing in the file joins them, so only "
                 f"{first.name} gets operations; --connect {first.name} gives them to all",
                 ", ".join(one.name for one in group))
    return [first]


def follow_url(project: Project, url: str, protocols: Json, values: Values) -> Choice:
    parts = urlsplit(url if "://" in url else f"//{url}")
    name = parts.netloc.rsplit("@", 1)[-1].split(":")[0]
    service = project.find(name)
    scheme = {"postgresql": "postgres", "mongo": "mongodb"}.get(parts.scheme, parts.scheme)
    if service is None or service.job:
        raise Refusal(f"--connect: no service '{name}'; there are {names_of(project.services)}")
    if scheme and scheme not in (*protocols, *known.OWN_CLIENTS):
        raise Refusal(f"--connect: no protocol '{scheme}'; there are "
                      + ", ".join(sorted([*protocols, *known.OWN_CLIENTS])))
    if parts.password:
        raise Refusal("--connect: others can read a password there; write ?password=VARIABLE, "
                      "and export the variable")
    found = topology.server_of(service)
    server = found[0] if found and scheme in ("", found[0].protocol) else None
    declared = declared_protocol(project)
    if not scheme and declared == "grpc":
        scheme, server = declared, None
    if not server and (wanted := scheme or declared) in DECLARED:
        if declared != wanted:
            raise Refusal(f"--connect: {DECLARED[wanted]} needs its requests; add "
                          f"'protocol: {{name: {wanted}, requests: ...}}' to {project.OWN}")
        server = known.Known(wanted, "", 0)
    elif scheme and not server:
        plain = [one for one in known.SERVERS if one.protocol == scheme and not one.options]
        server = plain[0] if plain else known.Known(scheme, "",
                                                    protocols[scheme]["system"]["ports"][0])
    try:
        port = parts.port or (server.port if server and server.protocol != service.protocol else 0)
    except ValueError as error:
        raise Refusal(f"--connect: {error}") from error
    for one in service.group:
        one.helper, one.evidence = False, "--connect"
        one.port_reason = "--connect implies it" if port else one.port_reason
        one.ports = list(dict.fromkeys([port or next(iter(one.ports), 0), *one.ports]))
    if service.ports[0] == 0:
        raise Refusal(f"--connect: {name} has no port; write {name}:PORT")
    if server is None:
        return Choice(service.group, None, f"name the protocol of {name}: {EXAMPLE}")
    # A proxy has the logins of the servers behind it.
    behind = [one for one in project.services if one.protocol == server.protocol]
    protocol = describe_protocol(service.group + behind, server, values)
    if server.protocol == "grpc":
        protocol = speak_grpc(service.group, parts.port)
    if parts.username:
        protocol["access_key" if scheme == "s3" else "user"] = unquote(parts.username)
    if parts.path.strip("/"):
        if server.protocol in DECLARED:
            raise Refusal("--connect: the path belongs in the "
                          f"'{'method' if server.protocol == 'grpc' else 'path'}' of each request")
        key = {"s3": "bucket", "amqp": "vhost"}.get(server.protocol, "database")
        protocol[key] = unquote(parts.path[1:])
    for key, value in parse_qsl(parts.query):
        secret = key in ("password", "secret_key", "token")
        protocol[key] = {"secret": value} if secret else typed({key: value})[key]
    return Choice(with_data(service.group), protocol, "")


def choose_clients(project: Project, values: Values) -> Choice:
    given = project.given
    if given.get("connect"):
        return follow_url(project, given["connect"], given["protocols"], values)
    marked = [one for one in project.services if is_true(one.own.get("clients"))]
    declared = declared_protocol(project)
    groups = [marked] if marked else choose_api(project) if declared else choose_group(project)
    if declared and len(groups) != 1:
        options = " or ".join(f"--connect {group[0].name}" for group in groups)
        return Choice([], None, f"name the service that gets the {DECLARED[declared]} requests: "
                      + (options or f"--connect {declared}://SERVICE:PORT"))
    if not groups:
        return Choice([], None, f"no service has a port; name the one that clients use: {EXAMPLE}")
    if len(groups) > 1:
        options = " or ".join(f"--connect {group[0].name}" for group in groups)
        return Choice([one for group in groups for one in group], None,
                      f"several services can be the system; choose one: {options}")
    group, found = groups[0], topology.server_of(groups[0][0])
    if declared == "grpc":
        return Choice(group, speak_grpc(group, None), "")
    if not declared and not group[0].protocol and (served := grpc_ports.find(group[0])):
        return Choice(group, None, f"{names_of(group)}: port {served.port} serves gRPC; add "
                      f"'protocol: {{name: grpc, requests: ...}}' to {project.OWN}")
    if not found or not group[0].protocol:
        return Choice(group, None, f"Ordeal knows no protocol of {names_of(group)}; name it, or "
                      f"another service: {EXAMPLE}")
    protocol = describe_protocol(group, found[0], values)
    warn(group, protocol)
    return Choice(group if marked else keep_joined(with_data(group), found[0]), protocol, "")


def choose(project: Project, values: Values) -> Choice:
    choice = choose_clients(project, values)
    if project.given.get("connect"):
        reason = "--connect names it"
    elif any(is_true(one.own.get("clients")) for one in choice.group):
        reason = f"{project.OWN} names it"
    elif sum(any(one.ports for one in group) for group in project.groups()) == 1:
        reason = "nothing else has ports"
    elif declared_protocol(project):
        reason = "it looks like the application that gets the requests"
    elif choice.group and choice.group[0].protocol:
        reason = "it speaks a known protocol, and is no mere store of another service"
    else:
        reason = "it is no mere store of another service"
    return choice._replace(reason=reason)


def fails_over(choice: Choice) -> bool:
    found = topology.server_of(choice.group[0])
    return node_count(choice.group) > 1 and (found is None or bool(
        re.search(found[0].fails_over, settings_of(choice.group[0].project), re.I)))


def weaker_isolation(choice: Choice, protocol: Any) -> Json:
    """Returns the key 'isolation' for a server that promises less than its protocol's default."""
    found = topology.server_of(choice.group[0]) if choice.group else None
    if (found and found[0].isolation and found[0].protocol == mapping(protocol).get("name")
            and protocol.get("isolation", "serializable") == "serializable"):
        return {"isolation": found[0].isolation}
    return {}


def promise(choice: Choice) -> str:
    protocol, found = mapping(choice.protocol), topology.server_of(choice.group[0])
    words = PROMISES.get(protocol.get("name", ""), PROMISE)
    if weaker_isolation(choice, protocol):
        words = words.removeprefix("strictly ")
    if protocol.get("isolation", "serializable") != "serializable":
        words = (f"transactions at {protocol['isolation']}, linearizable registers, and no "
                 "acknowledged commit is lost")
    caveat = found[0].caveat if found and found[0].protocol == protocol.get("name") else ""
    if caveat == known.ASYNCHRONOUS and protocol.get("topology") == "multi-primary":
        caveat = "Galera's reads can be stale, unless wsrep_sync_wait is set."
    elif caveat == known.ASYNCHRONOUS and not fails_over(choice):
        caveat = "Only the primary gets operations, and no replica takes over."
    return f"{words}. {caveat}".rstrip()
