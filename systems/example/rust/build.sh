#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the server and the client into bin/. Run it after each change.
set -eu
command -v rustc >/dev/null || {
    echo "rustc is not in PATH; install Rust 1.63 or later (Debian: rustc), then run $0" >&2
    exit 1
}
rustc --version >/dev/null 2>&1 || {
    echo "rustc has no toolchain; choose one with 'rustup default stable', then run $0" >&2
    exit 1
}
cd "$(dirname "$0")"
mkdir -p bin
rustc --edition 2021 -O -o bin/server server.rs
rustc --edition 2021 -O -o bin/client client.rs
