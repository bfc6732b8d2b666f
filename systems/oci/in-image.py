# SPDX-License-Identifier: Apache-2.0
"""in-image.py ROOT COMMAND VARIABLE...: runs a test command in an unpacked image, on this host.

The image is read-only, but for a new /tmp. The command keeps this process's network and host
names, and gets the image's variables, ORDEAL_* and those that are named.
"""

import json
import os
import shutil
import sys

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def mounts(root: str, directory: str, own: tuple[str, ...]) -> list[str]:
    """Entry by entry, so that mount points which the image lacks can be made."""
    words = []
    for name in os.listdir(root + directory) if os.path.isdir(root + directory) else []:
        path = f"{directory}/{name}"
        if path in own:
            continue
        if os.path.islink(root + path):
            words += ["--symlink", os.readlink(root + path), path]
        else:
            words += ["--ro-bind", root + path, path]
    return words


def main() -> None:
    root, command, *names = sys.argv[1:]
    with open(f"{os.path.dirname(root)}/image.json") as file:
        config = json.load(file)["config"] or {}
    variables = {"PATH": PATH, "HOME": "/tmp"}
    variables.update(one.split("=", 1) for one in config.get("Env") or [] if "=" in one)
    variables.update((name, value) for name, value in os.environ.items()
                     if name in names or name.startswith("ORDEAL_"))
    etc = [] if os.path.islink(f"{root}/etc") else mounts(root, "/etc", ("/etc/hosts",))
    os.execve(shutil.which("bwrap") or "/usr/bin/bwrap", [
        "bwrap", "--unshare-user", "--unshare-pid", "--die-with-parent",
        *mounts(root, "", ("/dev", "/etc", "/proc", "/tmp")), *etc,
        "--ro-bind", "/etc/hosts", "/etc/hosts", "--dev", "/dev", "--proc", "/proc",
        "--ro-bind", "/proc/sys", "/proc/sys",
        "--tmpfs", "/tmp", "--chdir", config.get("WorkingDir") or "/",
        "--", "/bin/sh", "-c", command], variables)


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        print(f"a test command in an image needs bubblewrap: {error}", file=sys.stderr)
        sys.exit(127)
