# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Builds images from this host's programs. For tests that source tests/lib/tap.sh.
export ORDEAL_CACHE_DIR="${ORDEAL_CACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ordeal}"
if [ -d "$ORDEAL_CACHE_DIR/images" ]; then
    mkdir "${work:?}/cache" && ln -s "$ORDEAL_CACHE_DIR/images" "$work/cache/images"
fi
ORDEAL_CACHE_DIR=$work/cache

# image_add ROOT PROGRAM...: copies the programs and their libraries to their own paths, with the
# loader's cache, without which it finds none in /usr/local.
image_add() {
    image_root=$1
    shift
    for image_file in "$@" /etc/ld.so.cache \
        $(ldd "$@" 2>/dev/null | grep -v ':$' | grep -o '/[^ ]*' | sort -u); do
        mkdir -p "$image_root${image_file%/*}"
        cp "$image_file" "$image_root$image_file"
    done
}

# image_add_shell ROOT
image_add_shell() {
    image_add "$1" /bin/busybox
    for image_file in $(busybox --list); do
        [ -e "$1/bin/$image_file" ] || ln -s busybox "$1/bin/$image_file"
    done
}

# image_save FILE CONFIG LAYER...: writes what 'docker save' would. CONFIG is JSON.
image_save() (
    file=$1 config=$2 layers='' ids=''
    shift 2
    dir=$(mktemp -d)
    for layer; do
        id=$(sha256sum <"$layer" | cut -c1-64)
        mkdir -p "$dir/$id" && cp "$layer" "$dir/$id/layer.tar"
        layers="$layers${layers:+,}\"$id/layer.tar\"" ids="$ids${ids:+,}\"sha256:$id\""
    done
    printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":[%s]}}' \
        "$(dpkg --print-architecture)" "$config" "$ids" >"$dir/config.json"
    printf '[{"Config":"config.json","RepoTags":["test/image:1"],"Layers":[%s]}]' "$layers" >"$dir/manifest.json"
    (cd "$dir" && tar -cf - ./*) >"$file"
    rm -rf "$dir"
)

# etcd_project DIR: a compose file with three etcd services, their image, which
# has no shell, and a client.
etcd_project() {
    mkdir -p "$1" "$work/etcd-root/var/lib/etcd"
    image_add "$work/etcd-root" /usr/bin/etcd
    tar -C "$work/etcd-root" -cf "$work/etcd-layer.tar" .
    image_save "$1/etcd.tar" '{"Entrypoint":["/usr/bin/etcd"],"User":"999:999",
        "Env":["ETCD_DATA_DIR=/var/lib/etcd"],"Volumes":{"/var/lib/etcd":{}}}' "$work/etcd-layer.tar"
    rm -rf "$work/etcd-root" "$work/etcd-layer.tar"
    cp "$ORDEAL_SRCDIR/tests/images/compose.yaml" "$ORDEAL_SRCDIR/tests/images/client.py" "$1"
}

# etcd_power_cut PROVIDER FAULT: imports that project, and turns all machines off.
etcd_power_cut() {
    etcd_project "$work/cluster3"
    check_status 'the compose file is imported' 0 "${ordeal:?}" system import "$work/cluster3/compose.yaml"
    printf 'status: true\nrecovery_s: 180\nmemory_mib: 256\ndata_disk_mib: 384\n' >>"$work/cluster3/system.yaml"
    cat >"$work/cut.yaml" <<END
id: image-power-cut
system: $work/cluster3
workload: {name: register, clients: 2, rate: 5}
window: 30s
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: $2, target: all, at: 15s, duration: 1s}]
evidence: {operations: 10, faults: 1}
END
    check_status 'etcd from an image keeps its writes over a power cut' 0 \
        "$ordeal" run "$work/cut.yaml" --provider "$1" --quiet
    sed 's/^/# /' "$work/out"
    check 'it wrote nothing outside its volume' json_is "$work/runs/latest/nodes/n3/etcd3.image.json" \
        'j["outside"] == [] and j["user"]["uid"] == 999'
}

# pods_project NAME ENTRYPOINT PROGRAM...: the directory NAME with kubernetes/NAME.yaml, and an image
# of a shell and the programs.
pods_project() {
    pods_name=$1 pods_entrypoint=$2
    shift 2
    mkdir -p "$pods_name/root/etc"
    image_add_shell "$pods_name/root"
    image_add "$pods_name/root" /usr/bin/getent "$@"
    echo 'multi on' >"$pods_name/root/etc/host.conf"
    ln -s redis-check-rdb "$pods_name/root/usr/bin/redis-server"
    tar -C "$pods_name/root" -cf layer.tar .
    image_save "$pods_name/image.tar" "{\"Entrypoint\":[\"$pods_entrypoint\"],\"Volumes\":{\"/own\":{}}}" layer.tar
    rm -rf "$pods_name/root" layer.tar
    cp "$ORDEAL_SRCDIR/tests/images/kubernetes/$pods_name.yaml" "$pods_name"
    echo "images: {$pods_name: ./image.tar}" >"$pods_name/ordeal.yaml"
}
