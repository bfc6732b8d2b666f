#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# drivers.sh [PROTOCOL...]: the clients log in over TLS, with Debian's Python and libraries, and
# with the newest of conda-forge.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need namespaces micromamba
cd "${work:?}" || exit 99
for package in mongodb minio-server; do
    need_release "$package"
    PATH=$PATH:${release:?}/bin
done
micromamba create -y -q -p "$work/newest" -c conda-forge --override-channels --no-pyc 'python>=3.13' \
    amqp botocore kazoo psycopg2 pymongo pymysql >fetch 2>&1 ||
    bail_out "micromamba: $(tail -n 1 fetch)"
find newest/conda-meta -printf '# %f\n' | grep -E ' (python-3|amqp|botocore|kazoo|psycopg|pym)'

[ $# -gt 0 ] || set -- postgres mysql redis etcd http mongodb s3 nats zookeeper amqp
for protocol; do
    mkdir "$protocol"
    check "$protocol" unshare -rnpf --mount-proc --kill-child --wd "$protocol" /usr/bin/python3 -B \
        "$ORDEAL_SRCDIR/tests/protocols/drivers.py" "$protocol" /usr/bin/python3 "$work/newest/bin/python3"
done
done_testing
