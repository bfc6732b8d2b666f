# SPDX-License-Identifier: Apache-2.0
"""Packs the guest image as an OCI image of one layer, and pushes it (container.h).

The same files give the same digests, so a second push sends only the manifest.
"""

import contextlib
import gzip
import hashlib
import io
import json
import os
import shutil
import tarfile
import tempfile
from collections.abc import Iterator
from typing import IO, Any

import skopeo
from caller import Failure, ask, serve
from registry import Registry

MEDIA_TYPE = "application/vnd.oci.image."
OWNER = 107  # QEMU's user in KubeVirt's launcher
CONTENT = {"boot": ["initrd", "vmlinuz"], "disk": ["root.img"]}
LIMIT_S = 2 * 3600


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


def upload(registry: Registry, manifest: bytes, blobs: dict[str, IO[bytes]]) -> str:
    """Returns the manifest's digest."""
    for digest, content in blobs.items():
        registry.put_blob(digest, content)
    registry.put_manifest(MEDIA_TYPE + "manifest.v1+json", manifest)
    return digest_of(io.BytesIO(manifest))


@contextlib.contextmanager
def file_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        what = f"'{error.filename}'" if error.filename else "a temporary file for the image"
        raise Failure(f"{what}: {error.strerror or error}") from None


def uses_skopeo(registry: Registry) -> bool:
    """skopeo speaks plain HTTP only if it may also accept any certificate."""
    return registry.api.startswith("https:") and shutil.which("skopeo") is not None


def connect(request: dict[str, Any], default_tag: str) -> Registry:
    registry = Registry(request["reference"], default_tag, request["plain_http"])
    registry.detect_tls()
    if not uses_skopeo(registry):
        registry.check()
    return registry


def publish(registry: Registry, layers: list[IO[bytes]], config: dict[str, Any]) -> str:
    """Returns the image's name with its digest. Without a tag, the digest makes one."""
    of_layers = [descriptor("layer.v1.tar+gzip", layer) for layer in layers]
    ask("info", text=f"sending {sum(one['size'] for one in of_layers) >> 20} MiB"
                     f"{' by skopeo' if uses_skopeo(registry) else ''}")
    blobs, unpacked = {}, []
    for one, layer in zip(of_layers, layers):
        blobs[one["digest"]] = layer
        layer.seek(0)
        unpacked.append(digest_of(gzip.GzipFile(mode="rb", fileobj=layer)))
    with tempfile.TemporaryFile() as file:
        file.write(encode({**config, "os": "linux",
                           "rootfs": {"type": "layers", "diff_ids": unpacked}}))
        of_config = descriptor("config.v1+json", file)
        manifest = encode({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json",
                           "config": of_config, "layers": of_layers})
        registry.tag = registry.tag or hashlib.sha256(manifest).hexdigest()[:32]
        digest = (skopeo.copy if uses_skopeo(registry) else upload)(
            registry, manifest, blobs | {of_config["digest"]: file})
    return f"{registry.host}/{registry.name}@{digest}"


def push(request: dict[str, Any]) -> str:
    directory = request["directory"]
    registry = connect(request, os.path.basename(directory))
    ask("info", text=f"packing '{directory}'")
    with file_errors(), tempfile.TemporaryFile() as layer:
        pack(directory, layer)
        return publish(registry, [layer], {"architecture": request["architecture"]})


if __name__ == "__main__":
    serve(push, LIMIT_S)
