# SPDX-License-Identifier: Apache-2.0
"""Imports compose files or manifests: reads them, adds the images' configurations, and translates.

import.c sends the options, and answers questions about YAML, variables and images.
"""

import contextlib
import copy
import os

import objects
import pods
import translate
from caller import Failure, Refusal, ask, serve, within
from load import PROJECT_NAME, Loader, absolute
from project import DROPPED, REFUSED, Json, is_true, mapping, sequence, text
from variables import Note, Variables

LIMIT_S = 120


def real_path(path: str) -> str:
    try:
        os.stat(path)
    except OSError as error:
        raise Refusal(f"'{path}': {error.strerror}") from None
    return os.path.realpath(path)


def files_of(request: Json, notes: list[Note]) -> list[str]:
    """A directory stands for its "compose.yaml" and its "compose.override.yaml"."""
    first, *others = request["files"]
    stem, dot, _ = (request["found"] or first).rpartition(".")
    overrides = [path for path in (f"{stem}.override.yaml", f"{stem}.override.yml")
                 if dot and os.path.exists(path)][:1]
    if request["found"]:
        return [request["found"], *overrides, *others]
    if overrides and not others:
        notes.append((DROPPED, None, f"{overrides[0]}: 'docker compose up' reads it too; name the "
                      "directory to include it"))
    return [first, *others]


def why_dropped(keys: Json, profiles: list[str]) -> str:
    own = sequence(keys.get("profiles"))
    if own and "*" not in profiles and not any(name in profiles for name in own):
        return "--profile enables none of their 'profiles'"
    if "0" in (keys.get("scale"), mapping(keys.get("deploy")).get("replicas")):
        return "'replicas' is 0"
    return ""


def select(services: Json, profiles: list[str], notes: list[Note]) -> None:
    if not services:
        raise Refusal("there is no map 'services' at the top level")
    for name, keys in list(services.items()):
        if not isinstance(keys, dict):
            raise Refusal(f"services: {name[:64]}: a service must be a map")
        if why := why_dropped(keys, profiles):
            notes.append((DROPPED, name, f"services: {why}"))
            del services[name]
    if not services:
        raise Refusal("no service is enabled; choose one with --profile")


def environment_of(keys: Json, variables: Variables) -> Json:
    """Completes "environment" from "env_file" and from the variables."""
    found: Json = {}
    for file in map(mapping, sequence(keys.get("env_file"))):
        if "format" in file:
            variables.notes.append((REFUSED, None,
                                    "env_file.format: the file is read as a .env file"))
        if is_true(file.get("required", True)) or os.path.exists(text(file.get("path"))):
            with within("env_file"):
                found = variables.read(text(file.get("path")), found)
    found |= mapping(keys.get("environment"))
    return {name: variables.get(name) if value is None else value for name, value in found.items()}


def read(request: Json) -> Json:
    """Returns what a Project is made of, still without images."""
    notes: list[Note] = []
    variables = Variables(notes)
    directory = real_path(os.path.dirname(request["found"] or request["files"][0]) or ".")
    if request["env_file"] is not None:
        variables.define(real_path(request["env_file"]))
    elif os.path.exists(default := absolute(directory, ".env")):
        variables.define(default)
    loader = Loader(variables, directory)
    for path in files_of(request, notes):
        loader.add(path)
    loader.unite_volumes()
    services = mapping(loader.project.get("services"))
    profiles = ",".join(request["profiles"] or [variables.get("COMPOSE_PROFILES") or ""])
    select(services, profiles.split(","), notes)
    for name, keys in services.items():
        with within(f"services: {name[:64]}"):
            keys["environment"] = environment_of(keys, variables)
    return {"project": loader.project, "name": variables.get(PROJECT_NAME), "notes": notes,
            "directory": directory, "files": loader.files, "secrets": variables.secrets}


def add_image(given: Json, image: str, offline: bool) -> None:
    config = ask("image", image=image, directory=given["directory"], offline=offline)
    if config is not None:
        given["images"][image] = config


def import_project(request: Json) -> Json:
    output, manifests = real_path(request["output"]), request["manifests"]
    convert = pods.translate if manifests else translate.translate
    try:
        given: Json = {**request, "output": output, "images": {}, "paths": {},
                       "has_client": os.path.exists(f"{output}/client.py"),
                       **(objects.read if manifests else read)(request)}
    except Failure as error:
        raise Refusal(error) from None  # the user has named each file
    for image in dict.fromkeys(pods.images(given) if manifests else (
            text(keys.get("image")) for keys in given["project"]["services"].values())):
        with contextlib.suppress(Failure):
            add_image(given, image, offline=True)
        if path := ask("image_path", image=image, directory=given["directory"]):
            given["paths"][image] = absolute(given["directory"], path), image[len(path):]
    result = convert(copy.deepcopy(given))
    # Only the images that the system keeps are pulled, and they may tell more.
    missing = [image for image in dict.fromkeys(result["images"]) if image not in given["images"]]
    if not request["pull"] or result["refused"] or not missing:
        return result
    for image in missing:
        add_image(given, image, offline=False)
    return convert(given)


if __name__ == "__main__":
    serve(import_project, LIMIT_S)
