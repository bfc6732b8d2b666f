#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the server and the client into bin/. Run it after each change.
set -eu
command -v javac >/dev/null || {
    echo "javac is not in PATH; install JDK 17 or later (Debian: default-jdk-headless), then run $0" >&2
    exit 1
}
cd "$(dirname "$0")"
mkdir -p bin
javac --release 17 -d bin/classes Server.java Client.java
jar --create --file bin/kv.jar -C bin/classes .
