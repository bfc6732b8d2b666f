#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Real releases: etcd 3.3 to 3.4 as directories, and as images in a role.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/upgrades/lib.sh
. "$ORDEAL_SRCDIR/tests/upgrades/lib.sh"
need_local_nodes
need fuse
cp -r "$ORDEAL_SRCDIR/tests/upgrades/etcd" . && chmod u+w etcd
# Both releases have this prefix.
sed 's|/v3/|/v3beta/|' "$ORDEAL_SRCDIR/tests/systems/own-etcd/client.py" >etcd/client.py
for version in 3.3 3.4; do
    need_release "etcd=$version"
    ln -s "${release:?}" "etcd/$version"
done
logged() { # logged TEXT: in the last gate
    find "${gate_output:?}" -name '*.log*' -exec zgrep -ih "$1" {} + | grep -m1 .
}

check_status 'etcd 3.3 upgrades to 3.4' 0 gate ./etcd ci --nemesis upgrade,rollback
check 'the upgrade held' cell_is upgrade proven
check 'and so did the rollback of a mixed cluster' cell_is rollback proven
check 'etcd itself saw the upgrade' logged 'cluster version from 3.3 to 3.4'

# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
for version in 3.3 3.4; do
    image_add "root-$version" "$work/etcd/$version/bin/etcd"
    mv "root-$version$work/etcd/$version/bin/etcd" "root-$version/etcd"
    tar -C "root-$version" -cf layer.tar .
    image_save "etcd/$version.tar" '{"Entrypoint":["/etcd"],"Volumes":{"/var/lib/etcd":{}}}' layer.tar
done
check_status 'so do their images' 0 gate ./etcd/images.yaml ci --only '*-full-stop-upgrade'
check 'on the same volumes' logged 'cluster version from 3.3 to 3.4'
check 'both images are part of the build' grep -r ', previous sha256:' --include=ledger.jsonl -l "$gate_output"
cp etcd/3.4.tar etcd/3.3.tar
sed -i '/--snapshot-count/d' etcd/images.yaml
check_status 'one image may have two names' 0 gate ./etcd/images.yaml ci --only '*-full-stop-upgrade'
check 'but that tests no upgrade' grep "^not tested.*'previous' is identical" out

printf 'name: etcd\nprevious: {binary: etcd/3.4/bin/etcd}\n' >built-in.yaml
check_status "the built-in system upgrades to Debian's release" 0 upgrade built-in.yaml 'target: all'
check 'with its old data' upgrade_is held
check 'nothing is left' nothing_left
done_testing
