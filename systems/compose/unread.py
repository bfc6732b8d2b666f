# SPDX-License-Identifier: Apache-2.0
"""Notes each key that the import does not read. No key goes unnamed."""

from typing import Any

from project import DROPPED, REFUSED, Project, Service, mapping, sequence, text

# Keys, their fate and the reason. Without a fate they are read; the last rule is for all others.
Rules = list[tuple[str, str, str]]
ONE_NETWORK = "all nodes share one network"
NO_SETTING = ("", DROPPED, "Ordeal has no such setting")
SERVICE: Rules = [
    ("image entrypoint command environment env_file user working_dir hostname container_name "
     "stop_signal volumes secrets configs ports expose depends_on links networks healthcheck "
     "deploy scale profiles extends build restart extra_hosts", "", ""),
    ("privileged cap_add devices device_cgroup_rules gpus runtime use_api_socket",
     REFUSED, "a container has no privileges and no devices"),
    ("network_mode pid ipc uts cgroup userns_mode volumes_from external_links",
     REFUSED, "each service is a node, and shares nothing with others"),
    ("dns dns_search dns_opt domainname mac_address",
     REFUSED, "nodes resolve and reach only one another"),
    ("post_start pre_stop", REFUSED, "write it as 'setup' or 'stop', with in-image"),
    ("stop_grace_period init", DROPPED, "Ordeal starts and stops the daemons"),
    ("mem_limit mem_reservation memswap_limit mem_swappiness cpus cpu_count cpu_shares cpu_quota "
     "cpu_period cpuset pids_limit shm_size ulimits sysctls blkio_config oom_kill_disable "
     "oom_score_adj cgroup_parent",
     DROPPED, "the node's settings apply; 'memory_mib' and 'vcpus' size machines"),
    ("logging", DROPPED, "the bundle has each service's output"),
    ("platform pull_policy", DROPPED, "images are pulled once, for this host's architecture"),
    NO_SETTING]
DEPLOY: Rules = [("replicas", "", ""), ("", DROPPED, "Ordeal places, sizes and restarts the nodes")]
NETWORK: Rules = [("aliases", "", ""),
                  ("ipv4_address ipv6_address", DROPPED, "nodes have addresses of their own"),
                  ("", DROPPED, ONE_NETWORK)]
MOUNT: Rules = [("type source target read_only", "", ""),
                ("", DROPPED, "a mount has no options but read_only")]
VOLUME: Rules = [("", DROPPED, "each run begins with new volumes")]
TOP: Rules = [("name version services volumes secrets configs include", "", ""),
              ("networks", DROPPED, ONE_NETWORK), NO_SETTING]
# Servers ask for these to run faster, and run without them.
OPTIONAL_CAPABILITIES = {"IPC_LOCK", "SYS_NICE", "SYS_RESOURCE", "SYS_PTRACE", "NET_BIND_SERVICE"}


def rule_for(key: str, rules: Rules) -> tuple[str, str, str]:
    return next((rule for rule in rules if key in rule[0].split()), rules[-1])


def check(project: Project, service: str | None, prefix: str, keys: Any, rules: Rules) -> None:
    for key, value in mapping(keys).items():
        _, fate, reason = rule_for(key, rules)
        harmless = value in (None, "false", "bridge", []) or (key == "cap_add" and {
            text(one).removeprefix("CAP_") for one in sequence(value)} <= OPTIONAL_CAPABILITIES)
        if fate and not key.startswith("x-"):
            project.note(DROPPED if harmless else fate, f"{prefix}{key}: {reason}", service)


def needless(service: Service) -> Rules:
    """Of keys that are refused elsewhere."""
    rules = []
    search = service.keys.get("dns_search")
    domains = tuple(f".{text(domain)}" for domain in sequence(search) or [search])
    if not any(host.endswith(domains) for one in service.project.services for host in one.hosts):
        rules.append(("dns_search dns_opt", DROPPED, "no node's name needs it"))
    if service.evidence == "its image" and not (
            service.scripts or service.keys.get("entrypoint") or service.keys.get("build")):
        rules.append(("privileged", DROPPED, "this server needs no privileges"))
    return rules


def note_all(project: Project) -> None:
    check(project, None, "", project.keys, TOP)
    for name, volume in mapping(project.keys.get("volumes")).items():
        check(project, name, "volumes.", volume, VOLUME)
    for service in project.services:
        name, keys = service.name, service.keys
        check(project, name, "", keys, needless(service) + SERVICE)
        check(project, name, "deploy.", keys.get("deploy"), DEPLOY)
        for key, rules in (("networks", NETWORK), ("volumes", MOUNT)):
            for item in mapping(keys.get(key)).values():
                check(project, name, f"{key}.", item, rules)
        for key in ("secrets", "configs"):
            for item in sequence(keys.get(key)):
                check(project, name, f"{key}.", item, MOUNT)
