#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A program whose libraries the guest lacks is refused before the boot. The image here has only its
# list of libraries, so a system that is accepted gets as far as the image's other files.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need machines
cd "$work" || exit

mkdir -p image db/release/bin db/release/lib
echo '{"kernel": "6.1"}' >image/manifest.json
echo 'int main(void) { return 0; }' >main.c
cc -o db/plain main.c || bail_out cc
cc -o db/packed main.c -Wl,--no-as-needed -lz || bail_out cc
cc -shared -o db/release/lib/libown.so main.c -Wl,--no-as-needed -lz || bail_out cc
cc -o db/own main.c -Ldb/release/lib -Wl,--no-as-needed -lown || bail_out cc
cc -o db/older main.c -Wl,--no-as-needed -l:libdl.so.2 || bail_out cc
ldd db/plain | grep -o '[^/]*\.so[.0-9]* (' | tr -d ' (' >image/libraries.txt
cp db/plain db/packed db/own db/release/bin
printf '#!/bin/sh\nif false; then\n    exec own\nfi\nexec "${0%%/*}/%s"\n' packed >db/release/bin/bad
printf '#!/bin/sh\nif false; then\n    exec own\nfi\nexec "${0%%/*}/%s"\n' plain >db/release/bin/good
chmod +x db/release/bin/*

# run KEYS
run() {
    echo "{name: db, client: 'true', capabilities: [register], ports: [7000], $1}" >db/system.yaml
    ORDEAL_IMAGE=$work/image "$ordeal" run ./db --provider libvirt --nemesis none >out 2>&1
    status=$?
    cat out
    [ "$status" = 3 ]
}
refused() {
    run "$1" && grep -q "$2" out && ! grep -q -e vmlinuz -e 'if nodes run it' out
}
accepted() {
    run "$1" && grep -q vmlinuz out
}

zlib="needs libz.so.1, which the guest lacks: add zlib1g to 'packages'"
check 'one file' refused 'binary: packed, start: exec packed' "'packed' $zlib"
check 'a library that several architectures have' refused 'binary: older, start: exec older' 'add libc6 to'
check 'an entry of files' refused 'files: {/data/opt/db: packed}, start: exec /data/opt/db' "'db' $zlib"
check "a role's program" refused 'roles: {a: {binary: packed, start: exec packed}}' "$zlib"
check 'a library of no package' refused 'binary: own, start: exec own' 'apt-file search libown.so'
check 'what a library of the release needs' refused 'binary: release, start: exec own' "'own' $zlib"
check 'the program that a script runs' refused 'binary: release, start: exec bad' "'packed' $zlib"

check 'a program that lacks nothing' accepted 'binary: plain, start: exec plain'
check 'gets no warning' sh -c '! grep lacks out'
check 'a release whose other programs lack a library' accepted 'binary: release, start: exec good'
check 'gets a warning' grep "$zlib, if nodes run it" out
cp "$(ldd db/packed | awk '/libz/ { print $3 }')" db/libz
check 'a library among the files' \
    accepted 'binary: packed, files: {/data/opt/libz.so.1: libz}, start: exec packed'
tar -cf db/libs.tar db/libz
check 'or perhaps in an archive' \
    accepted 'binary: packed, files: {/data/opt/libs.tar: libs.tar}, start: exec packed'
echo libz.so.1 >>image/libraries.txt
check 'or in the image' accepted 'binary: packed, start: exec packed'
done_testing
