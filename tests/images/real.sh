#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Images from other tools and from a registry, PostgreSQL's entrypoint, and the
# gate for three etcd services of a compose file, as an ordinary user.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
need fuse etcd skopeo umoci docker-registry
cd "$work" || exit 99
etcd_project cluster3

# ---- other formats ----
one() {
    printf 'name: one\nclient: python3 cluster3/client.py\ncapabilities: [register]\nnodes: 1\nimage: %s\n' "$1"
    printf 'ports: [2379]\ncommand: --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://n1:2379\n'
}
# pulled REFERENCE: it unpacks to the tree that umoci makes.
pulled() {
    rm -rf cache/containers
    one "$1" >one.yaml
    "$ordeal" system pull one.yaml && diff -r --no-dereference cache/containers/*/root reference/rootfs
}
skopeo copy -q docker-archive:cluster3/etcd.tar oci:layout:v1
mkdir -p top/usr/bin top/var/lib
touch top/var/lib/.wh.etcd top/usr/bin/new && ln top/usr/bin/new top/usr/bin/hard && ln -s /usr/bin top/sbin
tar -C top -cf top.tar . && umoci raw add-layer --image layout:v1 --tag v2 top.tar
umoci unpack --rootless --image layout:v2 reference
check 'an OCI layout with two images' pulled ./layout:v2
skopeo copy -q --dest-compress-format zstd --dest-compress-level 1 oci:layout:v2 oci-archive:zstd.tar
check 'an OCI archive with zstd layers' pulled ./zstd.tar
skopeo copy -q oci:layout:v2 docker-archive:saved.tar:example/etcd:2
check "a saved image with links to its layers" pulled ./saved.tar:example/etcd:2

port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: "127.0.0.1:%s"}\n' \
    "$work/registry" "$port" >registry.yaml
timeout 600 docker-registry serve registry.yaml >registry.log 2>&1 &
registry=$!
until curl -s "http://127.0.0.1:$port/v2/" >/dev/null; do
    kill -0 $registry || bail_out "the registry ended: $(tail -n 1 registry.log)"
    sleep 0.1
done
skopeo copy -q --dest-tls-verify=false --digestfile digest oci:layout:v2 "docker://127.0.0.1:$port/etcd:2"
one "127.0.0.1:$port/etcd:absent" >one.yaml
check_status 'a tag that the registry lacks' 3 "$ordeal" system pull one.yaml
check '... is named' grep "image '127.0.0.1:$port/etcd:absent': skopeo: .*unknown" err
check 'a registry reference with a tag and a digest' pulled "127.0.0.1:$port/etcd:2@$(cat digest)"
kill $registry
check_status 'the pulled image runs without its registry' 0 \
    "$ordeal" run ./one.yaml --nemesis none --time 2s --quiet
check "the bundle has the registry's digest" json_is runs/latest/nodes/n1/one.image.json \
    "j['digest'] == '$(cat digest)'"

# ---- power cuts hit volumes ----
mkdir synced unsynced
one ../cluster3/etcd.tar | sed s,cluster3/client,../cluster3/client, >synced/system.yaml
sed 's/^command:/& --unsafe-no-fsync/' synced/system.yaml >unsynced/system.yaml
cat >cut.yaml <<'END'
id: cut
workload: {name: register, clients: 2, rate: 20}
window: 6s
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: power-cut, target: all, policy: drop, at: 2s, duration: 100ms}]
END
check_status 'etcd keeps its writes over a power cut' 0 "$ordeal" run cut.yaml --system ./synced --record-disks --quiet
check_status '... and in the states that a crash can leave' 0 "$ordeal" crash-states runs/latest --states 2
"$ordeal" run cut.yaml --system ./unsynced --quiet >out 2>&1
check 'without fsync it loses them' json_is runs/latest/manifest.json 'j["status"] == "violation"'
"$ordeal" report runs/latest --issue >out 2>&1
check 'the bug report has the image' sh -c 'tar -tf issue-*.tar.gz | grep "system/outside/.*/etcd.tar"'

# ---- as an ordinary user ----
as_user() {
    if [ "$(id -u)" != 0 ]; then
        "$@"
        return
    fi
    chown -hR 64321:64321 "$work"
    setpriv --reuid=64321 --regid=64321 --clear-groups --no-new-privs env PATH=/usr/bin:/bin HOME="$work" "$@"
}
[ "$(id -u)" != 0 ] || need public-build

if have 'PostgreSQL' package:postgresql; then
    bin=$(dirname "$(find /usr/lib/postgresql -name initdb | sort | tail -n 1)")
    mkdir -p pg/etc pg/usr/share pg/var/run/postgresql pg/usr/local/bin
    image_add_shell pg
    image_add pg "$bin/postgres" "$bin/initdb" "$bin/psql" /usr/bin/setpriv \
        "${bin%/*}/lib/plpgsql.so" "${bin%/*}/lib/dict_snowball.so"
    cp -RL /usr/share/postgresql pg/usr/share
    mkdir pg/usr/share/zoneinfo && cp -L /usr/share/zoneinfo/GMT pg/usr/share/zoneinfo
    printf 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n' >pg/etc/passwd
    printf 'root:x:0:\npostgres:x:999:\n' >pg/etc/group
    # It drops privileges whoever runs it, which is harder than the official image's check.
    cat >pg/usr/local/bin/entrypoint.sh <<'END'
#!/bin/sh
set -e
chown -R postgres:postgres "$PGDATA" /var/run/postgresql
chmod 700 "$PGDATA"
drop='/usr/bin/setpriv --reuid=postgres --regid=postgres --init-groups'
[ -s "$PGDATA/PG_VERSION" ] || $drop initdb --auth=trust --no-sync
exec $drop "$@"
END
    chmod +x pg/usr/local/bin/entrypoint.sh
    tar -C pg -cf pg-layer.tar .
    image_save pg.tar '{"Entrypoint":["entrypoint.sh"],"Cmd":["postgres","-h","*"],"StopSignal":"SIGINT",
        "Env":["PATH=/usr/local/bin:/bin:'"$bin"'","PGDATA=/var/lib/postgresql/data"],
        "Volumes":{"/var/lib/postgresql/data":{}}}' pg-layer.tar
    one ./pg.tar | sed -e /^command/d -e s/2379/5432/ >pg.yaml
    cat >>pg.yaml <<'END'
setup: until in-image psql -Atc 'select current_user' >{data}/user; do sleep 0.2; done
END
    check_status 'PostgreSQL starts from an entrypoint that drops privileges' 0 as_user "$ordeal" up ./pg.yaml
    check '... and answers' as_user "$ordeal" exec n1 grep -x postgres /data/db/user
    check '... and leaves nothing' as_user "$ordeal" down
fi

check_status 'the compose file is imported' 0 as_user "$ordeal" system import cluster3/compose.yaml
sed 's/^/# /' out
echo 'status: true' >>cluster3/system.yaml
# Without FUSE the class 'power' is BLOCKED, which no gate passes with.
as_user sh -c '[ -r /dev/fuse ] && [ -w /dev/fuse ]' ||
    echo 'tolerates: [crash, partition, pause, clock, network]' >>cluster3/system.yaml
check_status 'its gate passes' 0 as_user "$ordeal" gate ci --system ./cluster3 --provider local --quiet
sed 's/^/# /' out
check 'no runtime directory is left' [ -z "$(find "$work" -name kept)" ]
done_testing
