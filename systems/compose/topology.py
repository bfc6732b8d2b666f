# SPDX-License-Identifier: Apache-2.0
"""How services relate: which run once, which only watch, which replicate one another, and their
names, ports and order of start. A compose file says little of that, so each guess is a note."""

import re
from typing import Any

import known
from caller import Refusal
from project import (CHANGED, DROPPED, REFUSED, WARNING, Project, Service, is_true, mapping,
                     mentions, node_count, sequence, text, valid_name)

NODES_MAX = 32
PORTS_MAX = 30  # of all roles together, beside that of a kubelet
RESERVED = "all main console daemon install prepare setup stop init image".split()


def words_of(name: str) -> list[str]:
    return re.findall("[a-z]+", name.lower())


def stem_of(name: str) -> str:
    """Returns "etcd" for "etcd1", "etcd-01" and "etcd_a"."""
    return re.sub(r"-?\d*(-\w)?$", "", valid_name(name), count=1) or valid_name(name)


def read_count(service: Service) -> None:
    count = mapping(service.keys.get("deploy")).get("replicas") or service.keys.get("scale") or "1"
    if not re.fullmatch("[0-9]{1,2}", text(count)) or not 0 < int(count) <= NODES_MAX:
        raise Refusal(f"services: {service.name}: 'replicas' must be 0 to {NODES_MAX}")
    service.count = int(count)


def tcp_ports(service: Service, items: list[Any]) -> list[int]:
    """Each is "[[ADDRESS:]PUBLISHED:]TARGET[-LAST][/PROTOCOL]", or the long form."""
    ports: list[int] = []
    for item in items:
        target = text(item).rsplit(":", 1)[-1] or (
            f"{mapping(item).get('target')}/{mapping(item).get('protocol') or 'tcp'}")
        found = re.fullmatch("([0-9]{1,5})(?:-([0-9]{1,5}))?(/tcp)?", target, re.I)
        first, last = (int(found[1]), int(found[2] or found[1])) if found else (0, 0)
        if 0 < first <= last < 65536:
            ports += range(first, min(last, first + PORTS_MAX) + 1)
        else:
            service.note(DROPPED, f"ports: {target} is no TCP port")
    return list(dict.fromkeys(ports))


def image_ports(service: Service) -> list[int]:
    return sorted(int(port.split("/")[0]) for port in mapping(service.config.get("ExposedPorts"))
                  if re.fullmatch("[0-9]{1,5}(/tcp)?", port))


# ---- what a service is ----


def server_of(service: Service) -> tuple[known.Known, str] | None:
    """Returns the server that it runs, and the evidence for that."""
    config = service.config
    program = " ".join([service.command, *map(text, sequence(config.get("Entrypoint"))),
                        *map(text, sequence(config.get("Cmd")))])
    variables = [text(one).split("=")[0] for one in sequence(config.get("Env"))]

    def starts(command: str, programs: str) -> bool:
        return bool(re.match(rf"(\S*(entrypoint|tini)\S* )?(?!'?-)\S*?({programs})( |'|$)",
                             command))

    if starts(service.program, known.PROXIES):
        return None
    # One image may have several servers.
    servers = [one for one in known.SERVERS if starts(service.program, one.programs)]
    for server in servers or known.SERVERS:
        if re.fullmatch(server.images, service.base):
            return server, "its image"
    for server in servers or known.SERVERS:
        if any(re.fullmatch(server.markers, name) for name in variables) or starts(
                program.strip(), server.programs) or starts(service.program, server.programs):
            return server, "its program"
    if any(re.fullmatch(images, service.base) for images in known.CLIENT_PORTS) or re.search(
            known.PROXIES, service.base):
        return None
    for server in known.SERVERS:
        if any(re.fullmatch(server.variables, name) for name in service.env):
            return server, "its variables"
    for server in known.SERVERS:
        if server.port in known.TELLING_PORTS and server.port in (
                service.ports or image_ports(service)):
            return server, f"its port {server.port}"
    return None


def runs_a_tool(service: Service) -> bool:
    """A server's image with its client or a script, and nothing that starts the server."""
    found = server_of(service)
    starts = found and re.search(rf"(^|[;&|'\"]|exec|\n)\s*\S*?({found[0].programs}(?![:@.-])"
                                 r"|entrypoint|run\.sh)", service.command)
    program = re.sub(r"^(\S*sh( -\w+)* )?['\"]?", "", service.command).split(" ")[0].strip("'\"")
    scripted = service.scripts and (re.search(r"\.(ba)?sh\b", service.command)
                                    or service.named_scripts(program))
    if found and found[0].programs != known.NEVER and scripted and not re.search(
            rf"{found[0].programs}(?![:@.-])|entrypoint|run\.sh|\bexec\b|\$\{{?@",
            f"{service.command}\n{service.scripts}"):
        return True
    last = re.split(r"[;&\n]\s*exec +", service.command)[-1]  # the rest only prepares it
    return bool(re.search(known.TOOLS, last)) and not starts


def is_job(service: Service) -> bool:
    if service.is_awaited("service_completed_successfully"):
        return True
    others = [other for other in service.project.services if other is not service]
    contacted = any(re.search(rf"(?<![\w.-]){re.escape(service.name)}:\d", other.settings)
                    for other in others)
    if service.ports or contacted or text(service.keys.get("restart")) in (
            "always", "unless-stopped") or service.is_awaited("service_healthy"):
        return False
    named = any(re.fullmatch(known.JOB_NAMES, word) for word in words_of(service.name))
    like_the_others = any(other.image == service.image and other.uses(service)
                          and other.command.split()[:1] == service.command.split()[:1]
                          for other in others)
    return (named and not like_the_others) or runs_a_tool(service)


def port_of(service: Service, server: known.Known) -> int | None:
    """Returns the port that its settings name. Only some images read a variable such as REDIS_PORT,
    so that counts if the file lists its port, and not the usual one."""
    moved = re.search(server.moved, "\n" + service.settings, re.I)
    if moved and int(moved[1]) == 0:  # the plain port is off
        moved = re.search(known.TLS_PORT, service.settings, re.I)
    if moved and 0 < int(moved[1]) < 65536:
        return int(moved[1])
    values = [service.env.get(f"{word.upper()}_PORT") for word in words_of(service.base)]
    return next((port for port in service.ports
                 if str(port) in values and server.port not in service.ports), None)


def is_consul_client(service: Service) -> bool:
    servers = [one for one in service.project.services
               if one.base == "consul" and re.search(known.CONSUL_SERVER, one.settings)]
    return service.base == "consul" and bool(servers) and service not in servers


def identify(service: Service) -> None:
    read_count(service)
    service.ports = tcp_ports(service, sequence(service.keys.get("ports"))
                              + sequence(service.keys.get("expose")))
    service.job = is_true(service.own["job"]) if "job" in service.own else is_job(service)
    recognise(service)


def recognise(service: Service) -> None:
    """Finds its protocol, its part and its clients' port. A pod's ports outweigh its script."""
    found = server_of(service)
    declared = bool(found and service.workload and found[0].port in service.ports)
    if service.job or not found or not declared and (
            runs_a_tool(service) or re.match(known.IDLE, service.command)):
        return
    server, service.evidence = found
    starts = re.finditer(rf"(?m)^\s*(exec +)?\S*{server.programs} .*", service.scripts)
    command = "\n".join([service.command, service.program, *[start[0] for start in starts][-1:]])
    flavor = re.search(known.FLAVORS, command) or re.search("(sentinel)", service.base)
    service.flavor = flavor[flavor.lastindex or 0] if flavor else ""
    if not service.flavor and "sentinel" in words_of(service.name) + words_of(service.command):
        service.flavor = "sentinel"
    if declared and service.flavor == "sentinel":
        service.flavor = ""
    if mode := text(service.env.get("MONGODB_SHARDING_MODE")):
        replica_set = text(service.env.get("MONGODB_REPLICA_SET_NAME"))
        service.flavor = mode if mode == "mongos" else replica_set or mode
    if shard := text(service.env.get("PATRONI_CITUS_GROUP")):
        service.flavor = f"citus-{shard}"
    if is_consul_client(service):
        service.flavor, service.ports = "agent", [known.CONSUL_GOSSIP]
        service.note(CHANGED, "services: it is no Consul server, so it gets no operations")
        return
    moved = port_of(service, server)
    if declared and moved not in service.ports:
        moved = None
    port = moved or server.port
    if service.flavor in ("sentinel", "master", "volume", "webdav", "yb-master") or (
            server.port == 8333 and service.flavor != "s3" and not re.search(r" -s3\b", command)):
        if not service.ports and service.flavor == "sentinel":
            service.ports = [port if moved else 26379]
        return
    if not moved and re.search("--(shard|config)svr", command):
        port = 27019 if "--configsvr" in command else 27018
    if service.ports and not moved and port not in service.ports:
        service.note(WARNING, f"ports: {port} is not listed, but is taken for the clients' port")
    service.protocol = server.protocol
    service.port_reason = "its settings name it" if moved else "it is the server's default"
    service.ports = [port, *(other for other in service.ports if other != port)]


# ---- groups ----


def are_replicas(a: Service, b: Service) -> bool:
    if a.job or b.job or (a.protocol, a.flavor) != (b.protocol, b.flavor):
        return False
    if a.workload:
        return a.workload == b.workload or bool(a.protocol) and (a.uses(b) or b.uses(a))
    same_stem = stem_of(a.name) == stem_of(b.name)
    if a.repository != b.repository:
        return bool(a.protocol) and not (a.image and b.image) and (a.uses(b) or b.uses(a))
    if not a.repository:  # both are built
        return same_stem or bool(a.protocol)
    program = [re.sub(r"(^| )'?-.*|\d+", "", one.command, flags=re.S) for one in (a, b)]
    related = words_of(a.name)[:1] == words_of(b.name)[:1] and (a.uses(b) or b.uses(a))
    return same_stem or bool(a.protocol or a.flavor) or (
        program[0] == program[1] and (related or bool(a.ports) and a.ports == b.ports))


def share_protocol(service: Service) -> None:
    """Often only one replica publishes the port that tells the protocol."""
    if service.protocol or service.ports or service.job or service.flavor:
        return
    for other in service.project.services:
        if other.protocol and other.repository == service.repository and (
                other.command.split()[:1] == service.command.split()[:1]):
            service.protocol, service.evidence = other.protocol, other.evidence
            service.ports = list(other.ports)
            return


def find_groups(project: Project) -> None:
    for service in project.services:
        share_protocol(service)
    for index, service in enumerate(project.services):
        for earlier in project.services[:index]:
            wanted = [text(one.own.get("group")) for one in (service, earlier)]
            if wanted[0] == wanted[1] if any(wanted) else are_replicas(earlier, service):
                earlier.group.append(service)
                service.group = earlier.group
                break


def note_groups(project: Project) -> None:
    taken = {service.role_name for service in project.services}
    for group in project.groups():
        if len(group) == 1:
            twins = [one for one in project.services if one.image == group[0].image != ""
                     and not (one.job or one.helper or one.flavor) and one.group is not group]
            if twins and not group[0].flavor:
                group[0].note(WARNING, "services: others have the same image, but they do not "
                              "look like replicas; if they are, give them one 'group'")
            continue
        words = [valid_name(service.name).split("-") for service in group]
        shared = words[0][0] if all(one[0] == words[0][0] for one in words) else ""
        stems = {stem_of(service.name) for service in group}
        name = text(group[0].own.get("group")) or (
            stems.pop() if len(stems) == 1 else shared or group[0].protocol or min(stems))
        if name in taken and group[0].flavor and not group[0].own.get("group"):
            name = valid_name(group[0].flavor.lstrip("-"))
        while name in taken or name in RESERVED:  # 'after' would mean the whole group
            name = f"{name[:24]}-group" if not name.endswith("-group") else f"g{name}"
        taken.add(name)
        for service in group:
            service.role["group"] = name
            service.note(CHANGED, f"services: they are the 'group' {name}, so they count as "
                         "replicas of one another")


def find_bystanders(project: Project) -> None:
    """Dashboards and monitoring are left out, and load generators take no faults."""
    def observes(one: Service) -> bool:
        return not one.protocol and any(
            re.fullmatch(known.OBSERVERS, name) for name in (one.base, stem_of(one.name)))

    def drives(one: Service) -> bool:
        named = any(re.fullmatch(known.DRIVERS, word) for word in words_of(one.name))
        return (named and not one.protocol and not (one.workload and one.ports)) or (
            node_count(one.group) == 1 and bool(re.match(known.IDLE, one.command)))

    doubtful = [one for one in project.services if not one.job and not one.own
                and (observes(one) or drives(one))]
    if all(one.job or one in doubtful for one in project.services):  # they are the system
        doubtful = [one for one in doubtful if len(one.group) == 1 < len(doubtful)
                    and any(len(other.group) > 1 for other in doubtful)]
    for one in project.services:
        one.helper = one in doubtful or is_true(one.own.get("helper"))
        if one.helper:
            one.group.remove(one)
            one.group = [one]
    needed = [one for one in doubtful
              if any(other.uses(one) for other in project.services if other not in doubtful)]
    for one in doubtful:
        if one not in needed and (observes(one) or "build" in one.keys):
            project.services.remove(one)
            project.left_out.append(one.name)
            one.note(DROPPED, "services: they look like dashboards, monitoring or load, which "
                     f"nothing needs; 'helper: true' in {project.OWN} keeps one")
        else:
            one.note(CHANGED, "services: they look like monitoring, load or tools, so they are "
                     "helpers, which take no faults")


# ---- names ----


def order_nodes(project: Project) -> None:
    """A service n2 becomes the node n2, where the others leave it that place."""
    numbered = {one: int(one.name[1:]) for one in project.services
                if re.fullmatch("n[1-9][0-9]?", one.name)}
    ordered = [one for one in project.services if one not in numbered]
    for one in sorted(numbered, key=numbered.__getitem__):
        ordered.insert(numbered[one] - 1, one)
    project.services = ordered


def name_roles(project: Project) -> None:
    """A role "db" also takes the host names "db-1", "db-2", ..."""
    def is_taken(service: Service, name: str) -> bool:
        numbered = [f"{name}-{number}" for number in range(1, service.count + 1)]
        return name in RESERVED or bool(re.fullmatch("n[0-9]+", name)) or any(
            host in (name, *numbered) or (other.role_name and re.fullmatch(
                re.escape(other.role_name) + r"-[0-9]+", name))
            for other in project.services if other is not service
            for host in (other.role_name, *other.hosts))

    for service in project.services:
        stem = name = valid_name(service.name)
        number = 0
        while is_taken(service, name):
            number += 1
            name = f"{stem}-s{number}"
        service.role_name = name
        if service.count > 1:
            service.role["count"] = service.count
            service.note(CHANGED, "replicas: the service's name resolves to the first; all have "
                         f"names such as {name}-2")


def add_aliases(project: Project) -> None:
    owners = {service.name: service for service in project.services}
    wanted = [(service, host) for service in project.services for host in service.hosts]
    for service in project.services:
        for link in map(text, sequence(service.keys.get("links"))):
            if (linked := project.find(link.split(":")[0])) and ":" in link:
                wanted.append((linked, link.split(":")[1]))
        extra = service.keys.get("extra_hosts")
        for pair in sequence(extra) + [f"{key}={value}" for key, value in mapping(extra).items()]:
            host, _, address = re.sub("^([^=:]*):", r"\1=", text(pair)).partition("=")
            owner = next((one for one in project.services if address in one.addresses), None)
            named = next((one for one, name in wanted if name == host), None)
            loopback = re.fullmatch(r"127\..*|\[?::1\]?", address)
            if owner:
                wanted.append((owner, host))
            elif loopback and (named not in (None, service) or service.count > 1):
                service.note(REFUSED if mentions(service.settings, host) else DROPPED,
                             f"extra_hosts: '{host}' means the same node on all nodes, so it "
                             "cannot mean localhost here")
            elif named or loopback:
                wanted.append((named or service, host))
                service.note(CHANGED, f"extra_hosts: '{host}' resolves to the node of "
                             f"{(named or service).name}, not to {address}")
            elif any(mentions(one.settings, host) for one in project.services):
                service.note(REFUSED, f"extra_hosts: '{host}' is not a node; nodes reach only "
                             "one another")
            else:
                service.note(DROPPED, "extra_hosts: nothing uses them")
        for joint in "-_":  # the names of its containers
            name = f"{project.name}{joint}{service.name}{joint}"
            if any(name in one.settings for one in project.services):
                wanted.append((service, name + "{role_number}"))
    for service, host in wanted:
        if not re.fullmatch(r"[\w.-]{1,200}(\{role_number\})?", host, re.ASCII):
            service.note(DROPPED, f"host name '{host}': it is not valid")
        elif owners.setdefault(host, service) is not service:
            service.note(DROPPED, f"host name '{host}': it resolves to {owners[host].name}")
        elif host != service.role_name and host not in service.role.setdefault("aliases", []):
            service.role["aliases"].append(host)


# ---- ports, and the order of start ----


def guess_ports(service: Service) -> None:
    """Often only one replica publishes its ports. Those of peers are usually higher."""
    usual = next((port for images, port in known.CLIENT_PORTS.items()
                  if re.fullmatch(images, service.base)), None)
    listening = [int(port) for port in re.findall(r"0\.0\.0\.0:([0-9]{1,5})", service.settings)]
    if not service.ports:
        service.ports = next((list(one.ports) for one in service.group if one.ports), [])
    if not service.ports:
        exposed = image_ports(service) if "entrypoint" not in service.keys and (
            len(service.group) > 1 or not service.command) else []
        guessed = [usual] if usual and not service.command else sorted(listening)[:1] or exposed
        service.ports = [port for port in guessed if 0 < port < 65536]
        if service.ports:
            service.port_reason = "none is listed, and its image or its settings have this one"
            service.note(CHANGED, f"ports: none is listed, so it serves on {service.ports[0]}")
    if usual in service.ports:
        service.ports.sort(key=lambda port: port != usual)
        service.port_reason = "it is the server's default"
    elif service.offered and not service.protocol and service.ports[0] not in service.offered:
        service.ports.sort(key=lambda port: port != service.offered[0])
        service.port_reason = "a Service offers it"


def fit_ports(project: Project) -> None:
    """The first port of each role goes first."""
    firsts = [port for one in project.services for port in one.ports[:1]]
    others = [port for one in project.services for port in one.ports]
    kept = list(dict.fromkeys(firsts + others))[:PORTS_MAX]
    for service in project.services:
        if not set(service.ports) <= set(kept):
            service.note(DROPPED,
                         f"ports: a system lists at most {PORTS_MAX}; nodes still reach all")
        if ports := [port for port in service.ports if port in kept]:
            service.role["ports"] = ports


def ancestors(service: Service) -> list[Service]:
    """Returns the services that it waits for, also through others."""
    found = [service]
    for one in found:
        found += [other for other in service.project.services
                  if other.role_name in one.role.get("after", []) and other not in found]
    return found[1:]


def add_order(service: Service) -> None:
    """Where it does not wait for a service, it still waits for what that one does."""
    wanted, seen = list(service.depends.items()), {service.name, *service.depends}
    for name, how in wanted:
        other = service.project.find(name)
        if other is None:
            if name not in service.project.left_out:
                service.note(DROPPED, f"depends_on: '{name}' is not imported")
        # 'after' waits until a role serves, and that may need a quorum.
        elif other.group is service.group and mapping(how).get("condition") != "service_healthy":
            service.note(DROPPED, "depends_on: the replicas of a group start together")
        elif other is service or service in ancestors(other):
            service.note(DROPPED, f"depends_on: '{name}' waits for this service")
        else:
            service.role.setdefault("after", []).append(other.role_name)
            continue
        indirect = service.project.depends.get(name, {})
        wanted += [one for one in indirect.items() if one[0] not in seen]
        seen.update(indirect)


def let_jobs_form(project: Project) -> None:
    """Some clusters serve only after a job has formed them. If the job waits for a proxy or the
    like, that must not wait for the cluster."""
    for job in (one for one in project.services if one.job):
        for between in (one for one in ancestors(job) if not one.job):
            for server in project.services:
                how = mapping(between.depends.get(server.name)).get("condition")
                if server.role_name in between.role.get("after", []) and server.protocol and (
                        how != "service_healthy" and re.search(known.UNFORMED, server.settings)):
                    between.role["after"].remove(server.role_name)
                    between.role["after"] += [name for name in server.role.get("after", [])
                                              if name not in between.role["after"]]
                    between.note(DROPPED, f"depends_on: {job.name} waits for it, and may have to "
                                 "form the cluster first")
                    if server.role_name not in job.role["after"]:
                        job.role["after"].append(server.role_name)


def arrange(project: Project) -> None:
    find_groups(project)
    find_bystanders(project)
    if node_count(project.services) > NODES_MAX:
        raise Refusal(f"there are {node_count(project.services)} containers; a system has at "
                      f"most {NODES_MAX} nodes")


def choose_ports(service: Service) -> None:
    if service.job or service.helper:
        service.ports = []
    else:
        guess_ports(service)


def find(project: Project) -> None:
    for service in project.services:
        identify(service)
    arrange(project)
    order_nodes(project)
    name_roles(project)
    note_groups(project)
    add_aliases(project)
    for service in project.services:
        choose_ports(service)
        add_order(service)
    let_jobs_form(project)
