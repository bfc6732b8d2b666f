#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Programs that need more of Debian than a binary start in a guest: Redis (its
# libraries), PostgreSQL (a user, a cluster, /run), and one that runs on Java.
# And a user without any privilege builds the same image of etcd as root does.
# It downloads 200 MB once, so it is part of check-nightly.
#
# Functions are called by 'check'; '$' in quotes is for the guest's shell.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/guest.sh
. "$ORDEAL_SRCDIR/tests/lib/guest.sh"
memory_mib=384

config_make
truncate -s 256M "$work/data.img"

# within SECONDS COMMAND: in the guest, tried until it succeeds.
within() {
    end=$(($(date +%s) + $1))
    until guest "$2"; do
        [ "$(date +%s)" -lt "$end" ] || return 1
        sleep 1
    done
}

# guest_with PACKAGE: a guest whose image has it.
guest_with() {
    check_status "the image with $1 is built" 0 \
        "$ordeal" image build --packages "$1"
    image=$(cat "$work/out")
    check "a guest with $1 boots" guest_start
    [ -n "$qemu" ] || {
        done_testing
    }
}

guest_with redis-server
check 'Redis starts' guest 'mkdir /data/redis && svc start redis -- \
    /usr/bin/redis-server --dir /data/redis --appendonly yes --appendfsync always'
check 'and serves' within 30 '[ "$(redis-cli ping)" = PONG ]'
check 'what it wrote' guest 'redis-cli set a 1 && [ "$(redis-cli get a)" = 1 ]'
guest_cut

guest_with postgresql
check 'PostgreSQL starts, as its own user' guest \
    'cd /var/lib/postgresql/*/main && bin=$(ls -d /usr/lib/postgresql/*/bin) &&
     config=$(ls /etc/postgresql/*/main/postgresql.conf) &&
     svc start postgres -- /usr/bin/setpriv --reuid=postgres --regid=postgres \
        --init-groups "$bin/postgres" -D "$PWD" -c "config_file=$config"'
sql() {
    printf "cd /; setpriv --reuid=postgres --regid=postgres --init-groups psql -Atc '%s'" \
        "$1"
}
check 'and answers SQL' within 60 "$(sql 'select 1')"
guest 'tail -n 3 /data/log/postgres.log' | sed 's/^/# /'
check 'writes' guest "$(sql 'create table t (k int); insert into t values (7)')"
guest_cut
check 'boot after a power cut' guest_start
check 'its files are on the data disk' guest \
    'ls -d /data/root/var/lib/postgresql/*/main/base'
guest_cut

guest_with default-jre-headless
check 'Java starts' guest 'java -XX:+UseSerialGC -Xmx64m -version'
guest 'free -m' | sed 's/^/# /'
guest_cut

# What the user gets is a cache with the packages, and nothing else.
user=64321
as_user() {
    setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs env -i \
        PATH=/usr/bin:/bin ORDEAL_CACHE_DIR="$work/cache" "$@"
}
cache_fill() {
    mkdir -p "$work/cache/debs" && for from in "$("$ordeal" image path)" "$1"; do
        json "$from/manifest.json" \
            '"\n".join(p["sha256"] for p in j["packages"])'
    done | while read -r sha; do
        cp "$1/../../debs/$sha.deb" "$work/cache/debs/" || return 1
    done && chmod 711 "$work" && chown -R "$user" "$work/cache"
}
if have 'a user without privileges builds an image' root public-build; then
    check_status 'the image with etcd-server is built' 0 \
        "$ordeal" image build --packages etcd-server
    image=$(cat "$work/out")
    check 'its packages are in the cache' cache_fill "$image"
    check_status 'a user without privileges builds it' 0 \
        as_user "$ordeal" image build --packages etcd-server
    check 'without a download' not grep -q downloading "$work/err"
    check 'with the same bytes' cmp "$image/root.img" \
        "$(cat "$work/out")/root.img"
fi
done_testing
