# SPDX-License-Identifier: Apache-2.0
"""The hardware of a guest: for a new run from this host, or again from a run's record."""
import base64
import binascii
import datetime
import json
import os
import re
import subprocess
from typing import BinaryIO, Optional

import cache
import layers
import machine
import needs
from common import (Failure, Json, Progress, output_of, sha256_of_file, sha256_of_stream, some,
                    spawn)

BASE_MEMORY_MIB = 1024  # for the kernel, the driver and the clients
MEMORY_MAX_MIB = 64 << 10
SPEED_MIN = 2  # instructions per ns: about one core of a host
DATE = datetime.datetime(2026, 1, 1)
ARCHIVED_FILES = "replay-files.tar"  # beside the bundle, in an archive of 'report --issue'


def root_image(places: Json, packages: list[str], progress: Progress) -> str:
    """Returns the directory of the image with these packages, built if necessary."""
    os.environ.pop("ORDEAL_GUEST_ARCH", None)
    image, wanted = (places["program"], "image"), ("--packages", ",".join(packages))
    path = output_of(*image, "path", *wanted).strip()
    if not path:
        progress.say("guest: building its root image, once for these packages; that needs a "
                     "Debian mirror and some minutes")
        build = spawn([*image, "build", *wanted], stdin=subprocess.DEVNULL, errors="replace",
                      stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        said = ""
        for said in filter(None, map(str.strip, build.stderr or ())):
            progress.say(said)
        build.wait()
        path = output_of(*image, "path", *wanted).strip()
        if not path:
            raise Failure("the guest's root image cannot be built: " + said)
    if not os.path.exists(os.path.join(path, "replay-initrd")):
        raise Failure("the guest kernel of this Debian release lacks the module nd_e820 or nd_pmem")
    return path


def _image_manifest(image: str) -> Json:
    with open(os.path.join(image, "manifest.json")) as stream:
        return json.load(stream)


def _identity(qemu: str, image: str, tars: tuple[BinaryIO, BinaryIO], size: Json) -> Json:
    manifest = _image_manifest(image)
    return {"qemu": machine.describe_qemu(qemu),
            "kernel": {"version": manifest["kernel"], "sha256": manifest["files"]["vmlinuz"],
                       "initrd_sha256": sha256_of_file(os.path.join(image, "replay-initrd"))},
            "image": {"sha256": manifest["files"]["root.img"]},
            "ordeal": {"sha256": sha256_of_stream(tars[0])},
            "files": {"sha256": sha256_of_stream(tars[1])},
            "machine": size}


def _versions(image: str) -> dict[str, str]:
    return {package["name"]: package["version"] for package in _image_manifest(image)["packages"]}


def _date(certificates: list[bytes]) -> str:
    """Returns the usual date, or the first moment at which all certificates are valid."""
    date = DATE
    for text in certificates:
        for body in re.findall(rb"-----BEGIN CERTIFICATE-----([\sA-Za-z0-9+/=]+)", text):
            try:
                validity = re.search(rb"\x30[\x1e\x20]\x17\x0d(\d{12})Z", base64.b64decode(body))
                if validity:
                    date = max(date, datetime.datetime.strptime(validity[1].decode(),
                                                                "%y%m%d%H%M%S"))
            except (binascii.Error, ValueError):
                continue
    return date.isoformat()


def _speed(nodes: Json) -> int:
    """A faster CPU costs nothing while the work is limited. Else the work grows with it."""
    return max(speed for speed in machine.APIC_DIVIDERS
               if nodes["rate_is_limited"] or speed <= max(SPEED_MIN, nodes["vcpus"]))


def for_run(places: Json, found: needs.Needs, nodes: Json,
            progress: Progress) -> tuple[machine.Hardware, Json]:
    """Also returns what a record needs, beside the identity, to make the hardware again."""
    qemu = machine.find_qemu()
    with progress.activity("hashing Ordeal's files"):
        listing, sources = layers.of_ordeal(places)
    with progress.activity("finding the packages that Ordeal needs"):
        own = needs.packages_of_ordeal(layers.programs(listing, sources), cache.key(listing))
    packages = sorted(found.packages | set(own))
    # The guest unpacks the files, and the driver copies a program or an image once more.
    memory_mib = (BASE_MEMORY_MIB + nodes["count"] * (nodes["memory_mib"] + nodes["data_disk_mib"])
                  + 3 * (found.bytes >> 20))
    memory_mib += -memory_mib % 256
    if memory_mib > MEMORY_MAX_MIB:
        raise Failure(f"the guest would need {memory_mib} MiB of memory; the limit is 64 GiB")
    size = {"memory_mib": memory_mib, "date": _date(found.certificates),
            "speed": _speed(nodes)}
    image = root_image(places, packages, progress)
    with progress.activity("packing its files"):
        tars = layers.build(listing, sources), layers.build(found.listing, {})
    recipe = {"image": os.path.basename(image), "packages": packages, "versions": _versions(image),
              "ordeal": cache.key(listing), "ordeal_version": places["version"],
              "files": found.listing, "files_may_leave": True}
    return machine.Hardware(qemu, image, tars, _identity(qemu, image, tars, size)), recipe


# ---- again ----

def _if_intact(layer: Optional[BinaryIO], digest: str) -> Optional[BinaryIO]:
    return layer if layer is not None and sha256_of_stream(layer) == digest else None


def recorded_files(record: Json, bundle: str) -> tuple[Optional[BinaryIO], list[str]]:
    """Returns the layer of the run's files if it can be had, and the files that have changed."""
    listing, digest = record["recipe"]["files"], record["identity"]["files"]["sha256"]
    archived = os.path.join(os.path.dirname(os.path.realpath(bundle)), ARCHIVED_FILES)
    if os.path.isfile(archived) and (layer := _if_intact(open(archived, "rb"), digest)):
        return layer, []
    changed = layers.changed(listing, {})
    layer = cache.find(cache.key(listing), "layer") if changed else layers.build(listing, {})
    return _if_intact(layer, digest), changed


def _files_again(record: Json, bundle: str, progress: Progress) -> BinaryIO:
    layer, changed = recorded_files(record, bundle)
    if layer is not None:
        if changed:
            progress.warn(f"changed: {some(changed)}; the replay uses the run's copy in the cache")
        return layer
    listing = dict(record["recipe"]["files"])
    if missing := [path for path in changed if not os.path.isfile(path)]:
        raise Failure(f"the run used {some(missing)}, which this host lacks; 'ordeal report "
                      "--issue' makes an archive that has the system's files")
    progress.warn(f"changed: {some(changed) or 'the layer of the files'}")
    listing |= {path: layers.file_entry(path) for path in changed}
    return layers.build(listing, {})


def _ordeal_again(places: Json, record: Json, progress: Progress) -> BinaryIO:
    listing, sources = layers.of_ordeal(places)
    if cache.key(listing) != record["recipe"]["ordeal"]:
        layer = _if_intact(cache.find(record["recipe"]["ordeal"], "layer"),
                           record["identity"]["ordeal"]["sha256"])
        progress.warn(f"changed: Ordeal; the run had another build of "
                      f"{record['recipe']['ordeal_version']}"
                      + ("" if layer is None else ", and the replay uses its copy in the cache"))
        if layer is not None:
            return layer
    return layers.build(listing, sources)


def for_record(places: Json, record: Json, bundle: str, progress: Progress) -> machine.Hardware:
    """Says what has changed since the run."""
    qemu, recipe, then = machine.find_qemu(), record["recipe"], record["identity"]
    with progress.activity("packing its files"):
        tars = _ordeal_again(places, record, progress), _files_again(record, bundle, progress)
    image = os.path.join(cache.top(), "images", recipe["image"])
    if os.path.exists(os.path.join(image, "manifest.json")):
        os.utime(image)  # the images that were used last stay
    else:
        image = root_image(places, recipe["packages"], progress)
    now = _identity(qemu, image, tars, then["machine"])
    for part, name in (("qemu", "QEMU or its firmware"), ("kernel", "the guest's kernel")):
        if now[part] != then[part]:
            progress.warn(f"changed: {name}; the run had {then[part]['version']}, "
                          f"and this host has {now[part]['version']}")
    if now["image"] != then["image"]:
        old, new = recipe["versions"], _versions(image)
        packages = [f"{name} ({old.get(name, 'none')}, now {new.get(name, 'none')})"
                    for name in sorted(old.keys() | new.keys()) if old.get(name) != new.get(name)]
        progress.warn(f"changed: the root image, in {some(packages)}" if packages else
                      "changed: the root image, though not its packages; copy images/"
                      f"{recipe['image']} from the cache of the run's host to {cache.top()}")
    return machine.Hardware(qemu, image, tars, now)
