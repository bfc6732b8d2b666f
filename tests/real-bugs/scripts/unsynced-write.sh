#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if rclone's WebDAV server or PouchDB Server acknowledges a write that is only in the
# page cache, where a power cut loses it. It needs strace:
#   micromamba create -p ./rclone -c conda-forge rclone=1.73.3
#   unsynced-write.sh rclone rclone
#   npm install --prefix pouchdb pouchdb-server@4.2.0
#   unsynced-write.sh pouchdb pouchdb
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
url=http://127.0.0.1:25985

# With -D, the server is this shell's child, and strace ends with it.
serve_traced() {
    serve $url/ strace -D -f -y -s 4096 -o calls \
        -e trace=openat,write,writev,pwrite64,sendto,fsync,fdatasync,msync,sync,syncfs "$@"
}

case ${2-} in
rclone)
    mkdir files
    serve_traced rclone serve webdav files --addr 127.0.0.1:25985 --config /dev/null
    ;;
pouchdb)
    serve_traced "$app/node_modules/.bin/pouchdb-server" --host 127.0.0.1 --port 25985
    http -f -X PUT $url/first || give_up 'no database can be created'
    url=$url/first
    ;;
*)
    echo "usage: $0 DIRECTORY rclone|pouchdb" >&2
    exit 2
    ;;
esac

http -f -X PUT -H 'X-Couch-Full-Commit: true' -d '{"paid": "order-7"}' $url/receipt >/dev/null ||
    give_up 'the write was refused'
sleep 1
sed -n '/write.*order-7/,/HTTP\/1.1 201/p' calls >between
grep -q 'HTTP/1.1 201' between || give_up 'strace saw no write before the response'
grep -E 'order-7|HTTP/1.1 201|sync[a-z]*\(' between | cut -c 1-200
grep -qE 'sync[a-z]*\(' between || grep -qE "O_D?SYNC.*<$work/" calls
