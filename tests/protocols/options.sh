#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What the key 'protocol' supplies, and that mistakes in it are named before a node is made.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
ordeal=${ordeal:?}
cd "${work:?}" || exit 99
export ORDEAL_PROVIDER=local

# refused WORDS PROTOCOL [LINE]
refused() {
    printf 'name: mine\nstart: exec false\nprotocol: %s\n%s\n' "$2" "${3-}" >mine.yaml
    "$ordeal" run ./mine.yaml --nemesis none --time 1s >said 2>&1
    grep -F -e "$1" said || ! cat said
}
check 'an unknown protocol' refused 'postgres, mysql' postgress
check 'an unknown option' refused "'pasword'" '{name: redis, pasword: x}'
check 'an unknown level' refused 'serializable, repeatable-read' '{name: mysql, isolation: snapshot}'
check 'a number for text' refused "'password' must be text" '{name: redis, password: 007}'
check 'a secret that is not set' refused 'UNSET_PASSWORD is not set' \
    '{name: redis, password: {secret: UNSET_PASSWORD}}'
echo 'OTHER=value' >.env
check 'a file without the secret' refused 'has no line DB=VALUE' \
    '{name: redis, password: {secret: DB, file: .env}}'
check 'a client beside it' refused "'protocol' replaces 'client'" redis 'client: ./client'
check 'http without requests' refused "needs 'requests'" http

printf 'name: patroni\nprotocol: {isolation: read-committed}\n' >changed.yaml
check 'a file changes one option of a system' "$ordeal" plan ./changed.yaml --nemesis none

printf 'name: mine\nstart: exec false\nprotocol: {name: s3, cas: false}\n' >plain.yaml
"$ordeal" plan ./plain.yaml --workload slots --nemesis none >said 2>&1
check "'cas: false' leaves out slots" [ $? = 64 ]

need_local_nodes
# with_old_python ARGUMENT...: runs Ordeal where /usr/bin/python3 is that of RHEL 9.
with_old_python() {
    # shellcheck disable=SC2016
    PATH=$work/newer:/usr/bin:/bin unshare -rm sh -c 'mount --bind old /usr/bin/python3 && exec "$@"' \
        sh "$ordeal" "$@" >said 2>&1
}
printf '#!/bin/sh\necho Python 3.9.21\n' >old && chmod +x old
with_old_python run ./plain.yaml --nemesis none
check 'a client names the Python that it needs' grep 'Python 3.10 or later.* is 3.9' said
echo 'services: {web: {image: web, ports: [80]}}' >compose.yaml
with_old_python system import compose.yaml
check '... and so do other programs' grep 'Python 3.10 or later.* is 3.9' said
check 'declared requests need none' \
    with_old_python plan "$ORDEAL_SRCDIR/tests/protocols/etcd-gateway.yaml" --nemesis none
mkdir newer && cp /usr/bin/python3 newer
with_old_python system import compose.yaml
check_status 'a newer one in PATH is used' 1 grep 'Python 3.10 or later' said

check 'a read without a value' refused "read: 'value' must say" \
    '{name: http, requests: {register: {read: {path: /}}}}' 'ports: [80]'
check 'a missing certificate' refused "ca: 'absent.pem'" '{name: etcd, tls: {ca: absent.pem}}'
check '... also for declared requests' refused "ca: 'absent.pem': No such file" \
    "{name: http, tls: {ca: absent.pem}, requests: {unique_ids: {generate: {path: /, value: body}}}}" \
    'ports: [80]'
mkdir hidden
echo 'raise ModuleNotFoundError(name="kazoo")' >hidden/kazoo.py
export PYTHONPATH="$work/hidden"
check 'a missing driver, with its package' refused 'apt-get install python3-kazoo' zookeeper
done_testing
