#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# offers.sh NAME: one short use of something that the README offers. Other shards go into depth.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99

# survives SYSTEM WORKLOAD FAULT: operations pace the run, so a slow host only slows it.
survives() {
    cat >fault.yaml <<END
id: fault
system: $1
workload: {name: $2, clients: 3, rate: 60}
window: 4m
nemesis:
  start_after: 0s
  faults:
    - {fault: $3, target: n1, duration: 2s, on: {event: ok, nth: 60}}
    - {fault: end-window, on: [{fault: $3, step: proved_healed}, {event: ok, nth: 60}]}
evidence: {operations: 100, faults: 1}
END
    check_status "$1 survives $3" 0 "$ordeal" run fault.yaml --provider local
    check 'which is proven' json_is runs/latest/manifest.json \
        "any(f['fault'] == '$3' and f['effect'] == f['heal'] == 'confirmed' for f in j['faults'])"
}

# Its run of the whole API and its gate take minutes, and run in the shard 'manuals'.
case_tutorial() {
    need local-nodes fuse package:postgresql package:python3-psycopg2
    # shellcheck source=tests/lib/page.sh
    . "$ORDEAL_SRCDIR/tests/lib/page.sh"
    follow TUTORIAL 'ordeal run . --time 20s   # exit status 1
ordeal gate .'
}

case_etcd() {
    need local-nodes etcd
    survives etcd register kill
}

case_compose() {
    need local-nodes fuse etcd
    # shellcheck source=tests/images/lib.sh
    . "$ORDEAL_SRCDIR/tests/images/lib.sh"
    etcd_project .
    check_status 'the containers of a compose file pass' 0 \
        "$ordeal" run compose.yaml --nemesis none --time 3s --rate 50 --clients 3
    check 'they ran from their image' json_is runs/latest/manifest.json 'j["host"]["system_images"]'
}

# has_no_own_rpath DIRECTORY: its programs look for libraries only beside themselves, and on nodes.
has_no_own_rpath() {
    find "$1" -type f -exec readelf -d {} + 2>/dev/null | sed -n 's/.*PATH).*\[\(.*\)\]/\1/p' |
        tr : '\n' | { ! grep -vE '^\$ORIGIN/|^/run/ordeal/lib$'; }
}

# As from a compiler that points programs to its own libraries.
pack_with_rpath() {
    mkdir -p tree/bin tree/lib && echo 'int main(void) {}' |
        cc -x c -o tree/bin/ordeal -Wl,-rpath,/opt/compiler/lib - &&
        "$ORDEAL_SRCDIR/packaging/make-tarball" tree tree/lib small && has_no_own_rpath tree
}

case_tarball() {
    need local-nodes patchelf
    check 'the tarball is made' make -s -C "$ORDEAL_BUILDDIR" tarball TARBALL=offered
    mv "$ORDEAL_BUILDDIR/offered.tar.gz" . || bail_out 'no tarball'
    tar -xf offered.tar.gz
    check 'it names its build' grep -F "$("$ordeal" --version)" offered/README
    check 'it has no RPATH of this host' has_no_own_rpath offered
    check 'even if the compiler adds one' pack_with_rpath
    ordeal=$work/offered/bin/ordeal
    check 'it has the example' "$ordeal" system new kv
    survives ./kv register kill
    check_status 'a planted bug is found' 1 \
        "$ordeal" run demo --provider local --bug double-allocation --stop-on-violation
}

"case_$1"
check 'nothing is left' nothing_left
done_testing
