#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal kubevirt jobs' and 'fetch', with a real registry and API server.  The
# arguments are the parts of try-jobs.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

need_vm
need xorriso docker-registry skopeo bwrap nsenter
[ "$*" = refusals ] || need chromium
unset ORDEAL_PROVIDER DOCKER_CONFIG REGISTRY_AUTH_FILE
registry=127.0.0.1:$(python3 -c 'import socket
print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
cat >"$work/registry.yml" <<END
version: 0.1
http: {addr: "$registry"}
storage: {filesystem: {rootdirectory: "$work/registry"}}
END
setpriv --pdeathsig KILL docker-registry serve "$work/registry.yml" >"$work/registry.log" 2>&1 &

cp -R "$("$ordeal" image path)" "$work/guest"
start_cluster "$ORDEAL_BUILDDIR/kubevirt-sim" "$ORDEAL_SRCDIR/tests/kubevirt/launcher" "$work/guest"
"$ORDEAL_SRCDIR/tests/kubevirt/try-jobs" "$work/cluster" "$registry" "$@" && tap_passed=1
