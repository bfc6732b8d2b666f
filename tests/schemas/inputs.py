#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The schemas of system.yaml and of scenarios agree with Ordeal's reader.

Every such file of the tree is valid. Each map has the keys that the reader takes,
and both refuse any other. The reader's keys come from its error message, or from
its source where the message has no list. A TAP test.
"""
from __future__ import annotations

import glob
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

host.need("package:python3-jsonschema", "package:python3-yaml")
import jsonschema  # noqa: E402
import yaml  # noqa: E402

SOURCE = os.path.abspath(os.environ["ORDEAL_SRCDIR"])
ORDEAL = os.path.abspath(os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal"))
Json = dict[str, Any]
Place = Callable[[Json], Json]  # puts further keys into one map of a valid file
UNKNOWN = {"zzzzzzzzzz": 1}  # resembles no key, so the reader lists its keys
count = failures = 0


class Loader(yaml.SafeLoader):
    """YAML 1.2, as Ordeal and editors read it: 'on' is a word."""

    yaml_implicit_resolvers = {
        first: [(tag, re.compile("^(true|false)$") if tag.endswith(":bool") else pattern)
                for tag, pattern in found]
        for first, found in yaml.SafeLoader.yaml_implicit_resolvers.items()}


def point(name: str, found: Iterable[str]) -> None:
    global count, failures
    wrong = list(found)
    count += 1
    failures += bool(wrong)
    print("not " * bool(wrong) + f"ok {count} - {name}")
    for line in wrong[:20]:
        print("#   " + line.strip())


def read(path: str) -> str:
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        return file.read()


def load(path: str) -> Any:
    return yaml.load(read(path), Loader)


def ordeal(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ORDEAL, *words], text=True, capture_output=True, check=False,
                          timeout=120)


def validator(path: str) -> jsonschema.Draft7Validator:
    schema = json.loads(read(path))
    resolver = jsonschema.RefResolver("file://" + os.path.join(SOURCE, path), schema)
    return jsonschema.Draft7Validator(schema, resolver=resolver)


SYSTEM = validator("docs/schemas/system.json")
SCENARIO = validator("docs/schemas/scenario.json")


def problems(schema: jsonschema.Draft7Validator, value: Any, name: str = "") -> list[str]:
    return [f"{name}: {'/'.join(map(str, error.absolute_path))}: {error.message[:200]}"
            for error in schema.iter_errors(value)]


# ---- files ----


def without(value: Json, *keys: str) -> Json:
    return {key: item for key, item in value.items() if key not in keys}


def shipped() -> Iterator[tuple[str, jsonschema.Draft7Validator, Json]]:
    """Systems and scenarios, and the parts of which scenarios are composed."""
    for path in sorted(path for top in ("systems", "scenarios", "tests") for path in
                       glob.glob(top + "/**/*.yaml", root_dir=SOURCE, recursive=True)):
        value = None if "compose" in path or "/kubernetes/" in path else load(path)
        if not isinstance(value, dict):
            continue
        if path.endswith("/system.yaml") or path.startswith("tests/protocols/"):
            yield path, SYSTEM, value
        elif path.startswith("scenarios/families/"):
            yield path, SCENARIO, {
                "id": "x", **without(value, "nemeses", "evidence_under", "listed_workload")}
        elif path.startswith("scenarios/nemesis/"):
            yield path, SCENARIO, scenario(
                nemesis=without(value, "description", "window", "evidence", "failure"))
        elif "workload" in value and "id" in value:
            yield path, SCENARIO, value
        elif isinstance(value.get("runs"), list):
            yield from ((path, SCENARIO, row["scenario"]) for row in value["runs"]
                        if isinstance(row["scenario"], dict))


def check_files() -> None:
    files = list(shipped())
    for schema, name in (SYSTEM, "systems"), (SCENARIO, "scenarios"):
        jsonschema.Draft7Validator.check_schema(schema.schema)
        mine = [(path, value) for path, its, value in files if its is schema]
        released = sum(path.startswith("tests/released/") for path, _ in mine)
        point(f"{len(mine)} {name} are valid, {released} of them released",
              [line for path, value in mine for line in problems(schema, value, path)]
              if len(mine) > 30 and released else ["too few files"])
        point(f"each key of {name} has a description", undescribed(schema.schema))


def undescribed(part: Any) -> Iterator[str]:
    if isinstance(part, list):
        for item in part:
            yield from undescribed(item)
    elif isinstance(part, dict):
        yield from (key for key, value in part.get("properties", {}).items()
                    if "description" not in value and "/properties/" not in value.get("$ref", ""))
        yield from undescribed(list(without(part, "if", "properties").values()))


def check_templates() -> None:
    """A new system refers only to files in its own directory, wherever that moves."""
    found = []
    for example in "kv", "raft", "payments", "booking", "jobs":
        ordeal("system", "new", example, "--example", example).check_returncode()
        os.rename(example, "moved-" + example)
    for path in map(os.path.abspath, glob.glob("moved-*/*.yaml")):
        named = re.search(r"^# yaml-language-server: \$schema=(\.schemas/\S+)$", read(path), re.M)
        found += problems(validator(os.path.join(os.path.dirname(path), named[1])), load(path),
                          path) if named else [path + " names no schema"]
    point("new systems are valid by the schemas that they name",
          found if len(glob.glob("moved-*/*.yaml")) >= 4 else ["too few files"])
    point("every template names its schema", [
        path for path in glob.glob("systems/example/*/system.yaml", root_dir=SOURCE)
        if "\n# yaml-language-server: $schema=.schemas/system.json\n" not in read(path)])


# ---- keys ----


def system(**keys: Any) -> Json:
    return {"name": "mine", "capabilities": ["register"], "ports": [7000], "start": "true",
            **({} if "protocol" in keys else {"client": "true"}), **keys}


def scenario(**keys: Any) -> Json:
    return {"id": "mine", "provider": "local", "workload": "register", "system": "etcd", **keys}


def own(**keys: Any) -> Json:
    return system(workloads={"mine": keys})


def operation(keys: Json) -> Json:
    return own(model="none", operations={"put": keys})


def request(keys: Json, **options: Any) -> Json:
    return system(protocol={"name": "http", **options,
                            "requests": {"register": {"read": {"path": "/", **keys}}}})


def fault(**keys: Any) -> Json:
    return scenario(nemesis={"faults": [{"fault": "kill", **keys}]})


def refusal(value: Json) -> str:
    """The reader's message, or "" if it takes the system or scenario."""
    with open("scenario.yaml", "w", encoding="utf-8") as file:
        json.dump(value if "id" in value else scenario(system="./system.yaml"), file)
    with open("system.yaml", "w", encoding="utf-8") as file:
        json.dump(value, file)
    done = ordeal("plan", "./scenario.yaml")
    return " ".join(done.stderr.split()) if done.returncode else ""


def compare(described: Iterable[str], taken: Iterable[str]) -> list[str]:
    described, taken = set(described), set(taken)
    return ([f"the schema lacks '{key}'" for key in sorted(taken - described)] +
            [f"the reader refuses '{key}'" for key in sorted(described - taken)])


def differences(described: Iterable[str], *places: Place,
                taken: Iterable[str] = ()) -> Iterator[str]:
    """Compares a map's keys in the schema with those that the reader takes in these places.

    'taken' replaces the list in the reader's message.
    """
    listed: set[str] = set()
    for place in places:
        valid, wrong = place({}), place(UNKNOWN)
        schema = SCENARIO if "id" in valid else SYSTEM
        yield from problems(schema, valid)
        if schema.is_valid(wrong):
            yield f"the schema takes {wrong}"
        message = refusal(wrong)
        if not re.search(r"unknown (key|parameter) 'z+'", message):
            yield f"the reader says of {wrong}: {message}"
        if found := re.search(r"\(there are: ([\w, ]+)\)", message):
            listed |= set(found[1].split(", "))
    yield from compare(described, taken or listed)


def in_source(path: str, pattern: str) -> set[str]:
    """The strings in each match, with macros expanded."""
    text = " ".join(re.findall(pattern, read(path), re.S))
    parts = "base/program", "systems", "nodes"
    headers = "".join(read(header) for part in parts for header in
                      glob.glob(part + "/**/*.h", root_dir=SOURCE, recursive=True))
    for macro in re.findall(r"\b[A-Z]+_[A-Z_]+\b", text):
        text += "".join(re.findall(rf"#define {macro}\b(.*)", headers.replace("\\\n", "")))
    return set(re.findall(r'"([a-z_]+)"', text))


def branch(part: Json, key: str, value: str) -> Json:
    """What a schema adds when the key has this value."""
    return next(case["then"] for case in part["allOf"] if
                jsonschema.Draft7Validator(case["if"]).is_valid({key: value}))


def check_system_keys() -> None:
    parts = SYSTEM.schema["definitions"]

    def check(name: str, *places: Place, taken: Iterable[str] = ()) -> None:
        point(f"system.yaml: keys of {name}",
              differences(parts[name]["properties"], *places, taken=taken))

    check("system", lambda more: system(**more), taken=parts["system"]["properties"])
    check("role", lambda more: system(roles={"db": more}), taken=parts["role"]["properties"])
    check("daemon", lambda more: system(services={"other": {"start": "true", **more}}))
    check("process", lambda more: system(services={"other": {"process": "x", **more}}))
    check("members", lambda more: system(members={"list": "x", "remove": "x", "add": "x", **more}))
    check("action", lambda more: system(actions={"compact": {"run": "true", **more}}))
    check("each", lambda more: system(start=["true", {"each": "{node}", **more}]))
    check("secret", lambda more: system(env={"KEY": {"secret": "PATH", **more}}))
    check("workload", lambda more: own(operations={"put": None}, model="none", **more))
    check("generated_workload", lambda more: own(generator="true", model="none", **more))
    check("test_command", lambda more: own(command="true", **more))
    check("operation", operation)
    check("drawn", lambda more: operation({"args": {"key": {"range": [0, 1], **more}}}))
    check("step", lambda more: own(operations={"put": None}, model="none",
                                   setup=[{"function": "put", **more}]))
    check("request", request, lambda more: request({}, status={"path": "/", **more}),
          lambda more: request({}, status={"api": {"path": "/", **more}}))
    check("login", lambda more: request({}, login={"path": "/", **more}))
    check("setup_request", lambda more: request({}, setup=[{"path": "/", **more}]))
    check("next", lambda more: request({"next": {"url": "/next", **more}}))
    check("poll", lambda more: request({"poll": {"url": "/job", **more}}))
    protocols = load("systems/protocols/protocols.yaml")
    found = compare(parts["protocol"]["properties"]["name"]["enum"], protocols)
    found += compare(parts["protocol"]["properties"],
                     ["name", *(key for one in protocols.values() for key in one["options"])])
    for name in protocols:
        found += differences(branch(parts["protocol"], "name", name)["propertyNames"]["enum"],
                             lambda more, name=name: system(protocol={"name": name, **more}))
    point("system.yaml: protocols and their options", found)


def check_scenario_keys() -> None:
    parts = {**SCENARIO.schema["definitions"], "scenario": SCENARIO.schema}

    def check(name: str, *places: Place, taken: Iterable[str] = ()) -> None:
        point(f"scenarios: keys of {name}",
              differences(parts[name]["properties"], *places, taken=taken))

    def taken_by(*functions: str) -> set[str]:
        bodies = re.findall(rf"^scenario_(?:{'|'.join(functions)})\(.*?^}}",
                            read("harness/scenario/scenario.c"), re.S | re.M)
        return set(re.findall(r'scenario_take\w*\(&?r,\s*"(\w+)"', "".join(bodies)))

    sizes = in_source("nodes/provider.h", r"#define NODE_SIZE_KEYS")
    paced = in_source("harness/scenario/scenario.h", r"#define SCENARIO_PACED_KEY \S+")
    adaptive = in_source("harness/scenario/scenario.h", r"#define SCENARIO_ADAPTIVE_KEY \S+")
    secrets = in_source("harness/scenario/system-secrets.h", r"#define SYSTEM_SECRETS_KEY \S+")
    check("scenario", lambda more: scenario(**more),
          taken=taken_by("read", r"take_\w+") | sizes | paced | adaptive | secrets)
    check("evidence", lambda more: scenario(evidence=more), taken=taken_by("read_evidence"))
    check("links", lambda more: scenario(links=more), taken=taken_by("read_links"))
    parameters = {key for path in glob.glob("workloads/**/*.[ch]", root_dir=SOURCE, recursive=True)
                  for key in re.findall(r'\{[\s\\]*"(\w+)", -?\d+, [^{}"]*, &',
                                        read(path))}
    parameters |= {"name", "weights", "level", "calls"} | taken_by("read_load")
    check("workload", lambda more: scenario(workload={"name": "register", **more}),
          taken=parameters)
    point("scenarios: stock workloads take only those",
          compare(parts["workload"]["then"]["propertyNames"]["enum"], parameters))
    check("tamper", lambda more: scenario(tamper={"function": "write", "how": "deny", **more}))
    check("schedule", lambda more: scenario(nemesis=more))
    check("block", lambda more: scenario(nemesis={"tracks": [more]}))
    check("flip_flop", lambda more: scenario(nemesis={"flip_flop": {
        "faults": [{"fault": "kill"}], **more}}))
    check("budget", lambda more: scenario(nemesis={"budget": more}))
    check("part_budget", lambda more: scenario(nemesis={"budget": {"each_shard": more}}))
    sources = re.search(r"must name the event: (.*)", refusal(fault(on={})))
    assert sources
    check("trigger", *(lambda more, key=key: fault(on={
        key: parts["trigger"]["properties"][key].get("enum", ["x"])[0], **more})
        for key in sources[1].split(", ")))
    found = compare(parts["provider"]["properties"]["name"]["enum"], re.findall(
        r"&provider_(\w+)_ops", read("nodes/registry.c")))
    for name in parts["provider"]["properties"]["name"]["enum"]:
        found += differences([*branch(parts["provider"], "name", name)["properties"],
                              *without(parts["provider"]["properties"], "name")],
                             lambda more, name=name: scenario(provider={"name": name, **more}))
    point("scenarios: providers and their parameters", found)
    check_faults(parts)


def check_faults(parts: Json) -> None:
    common = in_source("nemesis/plan/schedule.c", r"\nschedule_read_params\(.*?\};")
    names = [one["fault"] for one in json.loads(ordeal("fault", "list", "--format", "json").stdout)]
    names += [name.replace("_", "-") for name in
              re.findall(r"&control_(\w+)_ops", read("nemesis/fault/registry.c"))]
    found = compare(parts["fault"]["properties"], common)
    found += compare(parts["fault"]["properties"]["fault"]["enum"], names)
    point("scenarios: faults, and the keys of all", found)
    found, parameters = [], set()
    for name in parts["fault"]["properties"]["fault"]["enum"]:
        its = branch(parts["fault"], "fault", name)
        parameters |= set(its["properties"])
        found += [f"{name}: {line}" for line in compare(patterned(its), common) + list(differences(
            its["properties"], lambda more, name=name: fault(fault=name, **more)))]
    point("scenarios: parameters of each fault", found)
    point("scenarios: keys of stagger", differences(
        [*parts["stagger"]["properties"], *patterned(parts["stagger"])],
        lambda more: scenario(nemesis={"stagger": {"fault": "kill", **more}}),
        taken=common - {"at", "on", "weight"} | parameters | in_source(
            "nemesis/plan/schedule.c", r'json_object_del\(copy, "\w+"')))


def patterned(part: Json) -> list[str]:
    """The keys in a pattern such as ^(a|b)$."""
    return re.findall(r"\w+", "".join(part["patternProperties"]))


def check_typos() -> None:
    for schema, place, key, typo, value in (
            (SYSTEM, system, "recovery_s", "recovery", 10),
            (SCENARIO, scenario, "window", "windwo", "10s"),
            (SCENARIO, fault, "duration", "duraton", "1s")):
        right, wrong = place(**{key: value}), place(**{typo: value})
        point(f"both take '{key}' and refuse '{typo}'",
              problems(schema, right) + [refusal(right)] * bool(refusal(right)) +
              ["the schema takes it"] * schema.is_valid(wrong) +
              ["the reader takes it"] * (f"unknown key '{typo}'" not in refusal(wrong)))


with host.work_directory() as work:
    os.chdir(work)
    check_files()
    check_templates()
    check_system_keys()
    check_scenario_keys()
    check_typos()
print(f"1..{count}")
sys.exit(1 if failures else 0)
