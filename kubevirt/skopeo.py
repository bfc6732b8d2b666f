# SPDX-License-Identifier: Apache-2.0
"""Pushes an image with skopeo, which knows registries, their logins and their certificates.

skopeo gets blobs, and a login from Docker's store, as open files without a name. So no secret is
in its arguments or on a disk, and a push that is killed leaves no large file.
"""

import base64
import ctypes
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import IO, Any, NamedTuple

from caller import Failure, Refusal, ask

PR_SET_PDEATHSIG = 1
HELPER_TIMEOUT_S = 60
# The skopeo of Debian 12 retries after errors of the network, but not after these.
SERVER_ERROR = b"unexpected HTTP status: 5"
PAUSES_S = (0, 1, 2, 4)
LOOPBACK = re.compile(r"(localhost|127(\.\d+){3})(:\d+)?")
HUB, HUB_LOGIN = ("docker.io", "index.docker.io"), "https://index.docker.io/v1/"


class Destination(NamedTuple):
    host: str
    name: str
    tag: str
    is_verified: bool  # skopeo speaks plain HTTP only if it may also accept any certificate


def destination(request: dict[str, Any], default_tag: str) -> Destination:
    reference = request["reference"]
    parts = re.fullmatch(r"([^/]*)/([a-z0-9._-][a-z0-9._/-]*)(?::(.*))?", reference)
    # Without a dot or a port the first word would be a name of Docker's.
    if not parts or not re.search("[.:]|^localhost$", parts[1]):
        raise Refusal(f"'{reference[:200]}' is not the address of an image: "
                      "HOST[:PORT]/NAME[:TAG], with a name in lower case")
    if shutil.which("skopeo") is None:
        raise Failure("'skopeo' is missing: install the package skopeo")
    return Destination(parts[1], parts[2], parts[3] or default_tag,
                       not (request["plain_http"] or LOOPBACK.fullmatch(parts[1])))


def stored_login(host: str) -> dict[str, str] | None:
    """Asks Docker's 'credsStore', the one place that skopeo does not know."""
    directory = os.environ.get("DOCKER_CONFIG") or os.path.expanduser("~/.docker")
    try:
        config = json.loads(Path(directory, "config.json").read_bytes())
        program = f"docker-credential-{config['credsStore']}"
        if os.environ.get("REGISTRY_AUTH_FILE") or host in config.get("credHelpers", {}):
            return None
    except (OSError, ValueError, LookupError, TypeError):
        return None
    try:
        done = subprocess.run([program, "get"], input=(HUB_LOGIN if host in HUB else host).encode(),
                              capture_output=True, timeout=HELPER_TIMEOUT_S, check=False)
        answer = json.loads(done.stdout)
        user, secret = answer["Username"], answer["Secret"]
    except (OSError, subprocess.TimeoutExpired) as error:
        ask("warning", text=f"{program}: {error}, continuing")
        return None
    except (ValueError, LookupError, TypeError):  # it has none
        return None
    if user == "<token>":
        return {"auth": base64.b64encode(b"<token>:").decode(), "identitytoken": secret}
    return {"auth": base64.b64encode(f"{user}:{secret}".encode()).decode()} if secret else None


def end_with_parent() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def copy(to: Destination, manifest: bytes, blobs: dict[str, IO[bytes]]) -> str:
    """Returns the manifest's digest, which changes if the registry needs another format."""
    with (tempfile.TemporaryDirectory(prefix="ordeal-push-") as image,
          open(os.memfd_create("login"), "w", encoding="utf-8") as auth):
        Path(image, "manifest.json").write_bytes(manifest)
        for digest, blob in blobs.items():
            blob.flush()
            Path(image, digest.partition(":")[2]).symlink_to(f"/proc/self/fd/{blob.fileno()}")
        # The policy is for images of others, and this one has just been written.
        command = ["skopeo", "--insecure-policy", "copy", "--quiet", "--retry-times=3",
                   f"--dest-tls-verify={str(to.is_verified).lower()}",
                   f"--digestfile={image}/digest"]
        if login := stored_login(to.host):
            print(json.dumps({"auths": {to.host: login}}), file=auth, flush=True)
            command.append(f"--dest-authfile=/proc/self/fd/{auth.fileno()}")
        command += [f"dir:{image}", f"docker://{to.host}/{to.name}:{to.tag}"]
        files = [auth.fileno(), *(blob.fileno() for blob in blobs.values())]
        for pause_s in PAUSES_S:
            time.sleep(pause_s)
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True,
                                  check=False, pass_fds=files, preexec_fn=end_with_parent)
            if done.returncode == 0:
                return Path(image, "digest").read_text(encoding="ascii").strip()
            if SERVER_ERROR not in done.stderr:
                break
    reason = done.stderr.decode(errors="replace").strip().rpartition("msg=")[2]
    advice = (" (if it has no TLS, add --plain-http)" if "HTTP response to HTTPS" in reason else
              " (log in to it with 'docker login' or 'podman login')"
              if re.search("unauthorized|authentication|denied", reason) else "")
    raise Failure(f"registry '{to.host}': skopeo: {reason[-300:]}{advice}")
