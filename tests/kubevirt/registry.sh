#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal image push' to a real registry, without and with TLS and a password;
# what comes back is what was sent.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

need docker-registry openssl skopeo
need_image

# A copy of it, of which each part is short, and where 'push' may leave its note.
images=$(dirname "$image")
export HOME="$work" ORDEAL_CACHE_DIR="$work/cache"
unset DOCKER_CONFIG REGISTRY_AUTH_FILE XDG_CONFIG_HOME
export XDG_RUNTIME_DIR="$work"
short="$work/cache/images/$(basename "$image")"
mkdir -p "$short"
cp -R -P "$images/by-recipe" "$work/cache/images/"
for part in "$image"/*; do
    case $part in *.tar.gz | *.layer.json) continue ;; esac
    head -c 700000 "$part" >"$short/$(basename "$part")"
done
"$ORDEAL_SRCDIR/tests/kubevirt/try-registry" "$short"
