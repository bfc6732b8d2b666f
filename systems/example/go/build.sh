#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the server and the client into bin/. Run it after each change.
set -eu
command -v go >/dev/null || {
    echo "go is not in PATH; install Go 1.19 or later (Debian: golang-go), then run $0" >&2
    exit 1
}
cd "$(dirname "$0")"
mkdir -p bin
export CGO_ENABLED=0 # static programs run on any node
go build -o bin/server server.go
go build -o bin/client client.go
