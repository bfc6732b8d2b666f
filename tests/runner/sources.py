# SPDX-License-Identifier: Apache-2.0
"""Identifies the sources that a test ran on."""
import hashlib
import os
import subprocess
from pathlib import Path

OUTPUT_FOLDERS = ("__pycache__", "autom4te.cache", "runs")


def find_commit(source: Path) -> str:
    return subprocess.check_output([source / "packaging/find-commit"], text=True).strip()


def list_files(source: Path, build: Path) -> list[Path]:
    """Returns git's files in a clone, and otherwise all that are not output."""
    if (source / ".git").exists() and find_commit(source):
        names = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"],
                                        cwd=source)
        return [source / os.fsdecode(name) for name in names.split(b"\0") if name]
    files: list[Path] = []
    for folder, folders, file_names in os.walk(source):
        folders[:] = [name for name in folders
                      if name not in OUTPUT_FOLDERS and Path(folder, name).resolve() != build]
        files += (Path(folder, name) for name in file_names)
    return files


def digest(source: Path, build: Path) -> str:
    """Covers names, modes and contents, so it ignores whether an edit was committed."""
    total = hashlib.sha256()
    for path in sorted(filter(Path.is_file, list_files(source, build))):
        data = path.read_bytes()
        head = (str(path.relative_to(source)), path.stat().st_mode & 0o100, len(data))
        total.update(ascii(head).encode() + data)
    return total.hexdigest()
