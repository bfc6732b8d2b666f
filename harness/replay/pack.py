# SPDX-License-Identifier: Apache-2.0
"""What a driver needs to test a system away from this host, for a container image.

That is what the guest of a deterministic run gets: Debian packages, Ordeal's own layer, and the
system's files at their paths. Secrets stay out of the layers.
"""
import os

import cache
import layers
import needs
from common import Failure, Json, plain

PACKAGES = ("ca-certificates", "curl")  # for a webhook
DATA = (*layers.DATA, "harness", "kubevirt")
NOT_NEEDED = ("ordeal-light", "ordeal-platter.so", "ordeal-sim")


def _store(listing: layers.Listing, sources: dict[str, str]) -> str:
    layers.build(listing, sources).close()
    return cache.path_of(cache.key(listing), "layer")


def _is_program(path: str) -> bool:
    with open(path, "rb") as file:
        return file.read(4) == b"\x7fELF"


def _printable(path: str) -> str:
    return plain(path.removeprefix(os.getcwd() + "/")).replace("\n", "?")


def pack(request: Json) -> Json:
    own_paths = [request["output"], cache.top(), request["kubeconfig"] or "",
                 *os.environ.get("KUBECONFIG", "").split(":")]
    secrets = set(needs.secret_variables(request["params"]))
    found = needs.Needs(request["params"], {os.path.realpath(path) for path in own_paths if path})
    for path in request["beside"]:
        found.add(os.path.abspath(path), read=False)
    found.add_system(request)
    base = request["params"].get("directory") or os.getcwd()
    for reference in needs.secret_references(request["params"]):
        path = os.path.join(base, reference.get("file", ""))
        if os.path.isfile(path):
            found.add(path, read=False)
            secrets.discard(reference["secret"])  # the file overrides the variable
    # A compiled program may embed a test's key, or a password that is a common word.
    for path in list(filter(_is_program, found.private)):
        found.private.remove(path)
        found.listing[path] = layers.file_entry(path)
    found.listing.setdefault(os.getcwd(), {"directory": True})

    places = request["places"]
    listing, sources = layers.of_ordeal(places, DATA, NOT_NEEDED)
    own = needs.packages_of_ordeal(layers.programs(listing, sources), cache.key(listing))
    if not own:
        raise Failure("no Debian package of this host has Ordeal's libraries; run this command on "
                      "Debian, where a container is enough")
    script = os.path.normpath(os.path.join(places["data"], "kubevirt/job.sh"))
    environment = found.environment
    environment.setdefault("PATH", []).extend(["/ordeal/bin", "/usr/sbin", "/usr/bin"])
    return {"packages": sorted({*PACKAGES, *own, *found.packages}),
            "layers": [_store(listing, sources), _store(found.listing, {})],
            "script": next(name for name, path in sources.items() if path == script),
            "directory": os.getcwd(),
            "tops": sorted({"/" + path.split("/")[1] for path in found.listing}),
            "environment": {name: ":".join(folders) for name, folders in environment.items()},
            "secrets": sorted(secrets),
            "private_files": sorted(found.private),
            "files": {_printable(path): os.path.getsize(path)
                      for path, entry in sorted(found.listing.items()) if "sha256" in entry},
            "left_out": {_printable(path): why for path, why in sorted(found.left_out().items())}}
