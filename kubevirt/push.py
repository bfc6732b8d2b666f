# SPDX-License-Identifier: Apache-2.0
"""Packs the guest image as an OCI image of one layer, and pushes it (container.h).

The same files give the same digests, so a second push sends only the manifest.
"""

import contextlib
import fcntl
import gzip
import hashlib
import json
import os
import shutil
import tarfile
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO, Any, NamedTuple

import skopeo
from caller import Failure, ask, serve

MEDIA_TYPE = "application/vnd.oci.image."
OWNER = 107  # QEMU's user in KubeVirt's launcher
CONTENT = {"boot": ["initrd", "vmlinuz"], "disk": ["root.img"]}
LIMIT_S = 2 * 3600


class Layer(NamedTuple):
    file: IO[bytes]
    descriptor: dict[str, Any]
    unpacked: str  # the digest of its tar file


def digest_of(file: IO[bytes] | gzip.GzipFile) -> str:
    sha = hashlib.sha256()
    file.seek(0)
    while data := file.read(1 << 20):
        sha.update(data)
    return f"sha256:{sha.hexdigest()}"


def entry(name: str, kind: bytes, mode: int, size: int = 0) -> tarfile.TarInfo:
    info = tarfile.TarInfo(name)
    info.type, info.mode, info.size, info.uid, info.gid = kind, mode, size, OWNER, OWNER
    return info


def compressing(layer: IO[bytes]) -> gzip.GzipFile:
    return gzip.GzipFile("", "wb", compresslevel=6, fileobj=layer, mtime=0)


def pack(directory: str, layer: IO[bytes]) -> None:
    with (compressing(layer) as packed,
          tarfile.TarFile(fileobj=packed, mode="w", format=tarfile.USTAR_FORMAT) as tar):
        for folder, names in CONTENT.items():
            tar.addfile(entry(folder, tarfile.DIRTYPE, 0o755))
            for name in names:
                with open(f"{directory}/{name}", "rb") as file:
                    size = os.fstat(file.fileno()).st_size
                    tar.addfile(entry(f"{folder}/{name}", tarfile.REGTYPE, 0o444, size), file)


def encode(value: Any) -> bytes:
    return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()


def descriptor(kind: str, content: IO[bytes]) -> dict[str, Any]:
    return {"mediaType": MEDIA_TYPE + kind, "digest": digest_of(content), "size": content.tell()}


def layer_of(file: IO[bytes]) -> Layer:
    file.seek(0)
    unpacked = digest_of(gzip.GzipFile(mode="rb", fileobj=file))
    return Layer(file, descriptor("layer.v1.tar+gzip", file), unpacked)


@contextlib.contextmanager
def kept_layer(directory: str, name: str,
               write: Callable[[str, IO[bytes]], None]) -> Iterator[Layer]:
    """Yields a layer that stays in a guest image's directory until that image changes.

    'write' gets a scratch directory. The next call removes what a killed one left.
    """
    path, note = Path(directory, f"{name}.tar.gz"), Path(directory, f"{name}.layer.json")
    work = Path(directory, ".layer")
    with open(f"{directory}/manifest.json", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(work, ignore_errors=True)
        stamps = [Path(directory, part).stat().st_ctime_ns
                  for parts in CONTENT.values() for part in parts]
        try:
            known = json.loads(note.read_bytes()) if path.exists() else {}
        except (OSError, ValueError):
            known = {}
        if known.get("stamps") != stamps:
            ask("info", text=f"packing '{directory}'")
            note.unlink(missing_ok=True)
            (work / "tree").mkdir(parents=True)
            try:
                with open(work / "layer", "w+b") as new:
                    write(f"{work}/tree", new)
                    layer = layer_of(new)
                    os.fsync(new.fileno())
                os.rename(work / "layer", path)
            finally:
                shutil.rmtree(work, ignore_errors=True)
            known = {"stamps": stamps, "descriptor": layer.descriptor, "unpacked": layer.unpacked}
            note.write_bytes(encode(known))
    with open(path, "rb") as file:
        yield Layer(file, known["descriptor"], known["unpacked"])


@contextlib.contextmanager
def file_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        what = f"'{error.filename}'" if error.filename else "a temporary file for the image"
        raise Failure(f"{what}: {error.strerror or error}") from None


def publish(to: skopeo.Destination, layers: list[Layer], config: dict[str, Any]) -> str:
    """Returns the image's name with its digest. Without a tag, the digest makes one."""
    ask("info", text=f"sending {sum(layer.descriptor['size'] for layer in layers) >> 20} MiB")
    blobs = {layer.descriptor["digest"]: layer.file for layer in layers}
    with tempfile.TemporaryFile() as file:
        file.write(encode({**config, "os": "linux", "rootfs": {
            "type": "layers", "diff_ids": [layer.unpacked for layer in layers]}}))
        of_config = descriptor("config.v1+json", file)
        manifest = encode({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json",
                           "config": of_config, "layers": [layer.descriptor for layer in layers]})
        digest = skopeo.copy(to._replace(tag=to.tag or hashlib.sha256(manifest).hexdigest()[:32]),
                             manifest, blobs | {of_config["digest"]: file})
    return f"{to.host}/{to.name}@{digest}"


def push(request: dict[str, Any]) -> str:
    directory = request["directory"]
    to = skopeo.destination(request, os.path.basename(directory))
    with (file_errors(),
          kept_layer(directory, "guest", lambda _, file: pack(directory, file)) as layer):
        return publish(to, [layer], {"architecture": request["architecture"]})


if __name__ == "__main__":
    serve(push, LIMIT_S)
