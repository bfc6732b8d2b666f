# SPDX-License-Identifier: Apache-2.0
"""What 'docker login' and 'podman login' keep of a registry: a password, or its helper program."""

import base64
import json
import os
import subprocess
from typing import Any

from caller import ask

HUB_API = "registry-1.docker.io"
HELPER_TIMEOUT_S = 60


def member(value: Any, *keys: str) -> str:
    """Returns the string at this path of a JSON value, or ""."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, str) else ""


def parse(data: bytes) -> Any:
    """Returns None for what is not JSON."""
    try:
        return json.loads(data)
    except ValueError:
        return None


def api_host(host: str) -> str:
    """Only Docker Hub serves its API from another host."""
    return HUB_API if host in ("docker.io", "index.docker.io") else host


def place(variable: str, name: str = "", below_home: str = "") -> str:
    """Returns the path below $VARIABLE, or else below $HOME; "" if neither applies."""
    home = os.environ.get("HOME")
    directory = os.environ.get(variable) or (below_home and home and f"{home}/{below_home}")
    return directory + name if directory else ""


def from_helper(helper: str, host: str) -> str:
    program = f"docker-credential-{helper}"
    try:
        done = subprocess.run([program, "get"], input=host.encode(), capture_output=True,
                              timeout=HELPER_TIMEOUT_S, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        ask("warning", text=f"{program}: {error}, continuing")
        return ""
    user, password = (member(parse(done.stdout), key) for key in ("Username", "Secret"))
    if done.returncode != 0 or not (user or password):
        return ""
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def from_config(config: Any, host: str) -> str:
    """Docker files its login to Docker Hub under a URL, and Podman under a name."""
    keys = (["https://index.docker.io/v1/", "docker.io", host] if api_host(host) == HUB_API
            else [host, f"https://{host}"])
    for key in keys:
        if auth := member(config, "auths", key, "auth"):
            return f"Basic {auth}"
        if helper := member(config, "credHelpers", key):
            return from_helper(helper, key)
    store = member(config, "credsStore")
    return store and from_helper(store, keys[0])


def authorization(host: str) -> str:
    """Returns the value of the header Authorization; "" if the user is not logged in."""
    for path in (place("REGISTRY_AUTH_FILE"), place("DOCKER_CONFIG", "/config.json", ".docker"),
                 place("XDG_RUNTIME_DIR", "/containers/auth.json")):
        try:
            with open(path, "rb") as file:
                config = parse(file.read(1 << 20))
        except OSError:
            continue
        if found := from_config(config, host):
            return found
    return ""


def authority(host: str) -> str | None:
    """Returns the certificate file of the registry's own CA, if it has one."""
    directories = [place("XDG_CONFIG_HOME", "/containers", ".config"), "/etc/containers",
                   "/etc/docker"]
    paths = (f"{directory}/certs.d/{host}/ca.crt" for directory in directories if directory)
    return next((path for path in paths if os.path.exists(path)), None)
