# SPDX-License-Identifier: Apache-2.0
"""The container image of a job: a Debian root, Ordeal, and the system (harness/replay/pack.py).

The root is that of a guest image with the driver's packages. Its layer stays in that image's
directory, so a new build of the system packs and sends only its own files.
"""

import contextlib
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
from collections import Counter
from collections.abc import Iterator
from typing import IO, Any

import push
import skopeo
from caller import Failure, ask

EPOCH = 1700000000  # that of the guest image
LISTED_MAX = 100
PACKAGES = re.compile("(^|/)(node_modules|site-packages)$")
GUEST_ONLY = ("lost+found", "usr/lib/modules")


def as_root(info: tarfile.TarInfo) -> tarfile.TarInfo | None:
    if info.name in GUEST_ONLY:
        return None
    info.uid, info.gid, info.uname, info.gname, info.mtime = 0, 0, "", "", EPOCH
    return info


def write_root(image: str, tree: str, layer: IO[bytes]) -> None:
    """debugfs exits with 0 whatever happens. Only root could set the owners."""
    program = shutil.which("debugfs", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    if program is None:
        raise Failure("'debugfs' is missing: install the Debian package e2fsprogs")
    done = subprocess.run([program, "-R", "rdump / .", os.path.abspath(image)], cwd=tree,
                          env={"LC_ALL": "C"}, capture_output=True, errors="replace", check=False)
    errors = [line for line in done.stderr.splitlines()[1:] if "changing ownership" not in line]
    if errors or done.returncode != 0:
        raise Failure(f"'{image}' cannot be unpacked: {(errors or ['debugfs failed'])[0]}")
    with (push.compressing(layer) as packed,
          tarfile.TarFile(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as tar):
        for name in sorted(os.listdir(tree)):
            tar.add(f"{tree}/{name}", name, filter=as_root)


def compress(path: str, layer: IO[bytes]) -> None:
    with open(path, "rb") as tar, push.compressing(layer) as packed:
        shutil.copyfileobj(tar, packed)


def describe(packed: dict[str, Any]) -> Iterator[str]:
    """Names each file. Only of a large folder does it give the count."""
    sizes: dict[str, int] = packed["files"]
    counts = Counter(path.rpartition("/")[0] for path in sizes)
    for folder, count in list(counts.items()):
        while folder := folder.rpartition("/")[0]:
            counts[folder] += count
    rows: dict[str, list[int]] = {}
    for path, size in sizes.items():
        folders = [path[:at] for at, letter in enumerate(path) if letter == "/" and at > 0]
        large = [one for one in folders if counts[one] > LISTED_MAX]
        packages = [one for one in folders if PACKAGES.search(one)]
        name = f"{(packages or large[-1:])[0]}/" if packages or large else path
        rows.setdefault(name, []).append(size)
    yield "the image gets these files of this host:"
    for name, row in rows.items():
        yield f"  {name}" + (f" ({len(row):,} files, {sum(row) / 2**20:.1f} MiB)"
                             if name.endswith("/") else "")
    if packed["left_out"]:
        yield "left out; name what the system needs in 'uses':"
    for path, reason in packed["left_out"].items():
        yield f"  {path} ({reason})"


def publish(request: dict[str, Any]) -> str:
    """Returns the image's name with its digest."""
    packed = request["packed"]
    to, root = skopeo.destination(request, ""), request["root"]
    for line in describe(packed):
        ask("warning", text=line)
    environment = {"HOME": "/root", "LANG": "C.UTF-8", **packed["environment"]}
    if request["commit"]:
        environment["ORDEAL_COMMIT"] = request["commit"]
    config = {"Env": [f"{name}={value}" for name, value in environment.items()],
              "WorkingDir": packed["directory"], "Entrypoint": ["ordeal"]}
    with push.file_errors(), contextlib.ExitStack() as stack:
        layers = [stack.enter_context(push.kept_layer(
            root, "root", lambda tree, file: write_root(f"{root}/root.img", tree, file)))]
        for path in packed["layers"]:
            file = stack.enter_context(tempfile.TemporaryFile())
            compress(path, file)
            layers.append(push.layer_of(file))
        name = push.publish(to, layers, {"architecture": request["architecture"], "config": config})
    return name
