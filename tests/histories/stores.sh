#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal check' on runs, stores and archives: the settings of a run, joined
# files, and the limits on reading.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

cp -R "$ORDEAL_SRCDIR/tests/histories/runs" "$work/h"
chmod -R u+w "$work/h"
h=$work/h

# gives STATUS TEXT ARGUMENT...
gives() {
    gives_status=$1 gives_text=$2
    shift 2
    "$ordeal" check "$@" >"$work/said" 2>&1
    gives_got=$?
    cat "$work/said"
    [ "$gives_got" = "$gives_status" ] && grep -qF -e "$gives_text" "$work/said"
}

# run NAME STATUS TEXT: as a directory, and in an archive.
run() {
    check "$1" gives "$2" "$3" "$h/$1"
    tar -C "$h" -czf "$work/run.tar.gz" "$1"
    check "$1 in an archive" gives "$2" "$3" "$work/run.tar.gz"
}

run g-counter 0 '--model pn-counter'
run read-committed 0 '--model rw-register:read-committed'
run lin-kv 1 '--initial nil'
run repeats-a-field 0 'read as jepsen-file'
run code-page 0 'operations: 2'
run as-json 1 'was read as 1'
run empty-run 2 'no operation in the history'
run echo-run 0 'echo, meaning'
run etcd-report 0 'etcd, meaning'
check 'one file of a run has its settings' gives 1 '--initial nil' \
    "$h/lin-kv/history.edn"
check 'an option wins over them' gives 0 valid "$h/lin-kv" --initial 0
: >"$h/lin-kv/history.edn"
run lin-kv 1 jepsen.log
check 'one client of a report proves no violation' gives 2 'whole report' \
    "$h/etcd-report/client-2/operations.json"

clients=$h/one-file-a-client
check 'files of single clients name --join' gives 1 --join "$clients"/*
check 'joined they are valid' gives 0 'operations: 4' --join "$clients"/*
check 'also as a directory' gives 0 'operations: 4' --join "$clients"
check 'a missing file leaves no verdict' gives 64 missing --join \
    "$clients"/* "$work/missing"
check 'files without times are not joined' gives 64 'has no time' --join \
    "$h/read-committed/history.edn" "$h/read-committed/history.edn"
printf 'process,type,f,value,time\n0,invoke,write,1,1\n0,ok,write,1,2' >"$work/a.csv"
printf 'process,type,f,value,time\n1,invoke,read,,3\n1,ok,read,,4\n' >"$work/b.csv"
check 'a stale read shows in joined columns' gives 1 "4-5 $work/a.csv" --join \
    "$work/b.csv" "$work/a.csv"

gzip -dc "$ORDEAL_SRCDIR/tests/released/17d1fde/bundle-passed.jsonl.gz" >"$work/run.jsonl"
"$ordeal" history convert "$work/run.jsonl" --to "$work/whole.ordeal"
head -c -1 "$work/whole.ordeal" >"$work/cut.ordeal"
check 'a whole history is valid' gives 0 valid "$work/whole.ordeal"
check 'a truncated one is unknown' gives 2 incomplete "$work/cut.ordeal"

# Frames of zstd follow each other, so large inputs are made without packing.
python3 - "$work" <<'END'
import gzip, io, struct, sys, tarfile, zipfile

def frame(raw=b"", zero_blocks=0):
    blocks = [(0, len(raw), raw)] + [(1, 1 << 17, b"\0")] * zero_blocks
    return b"\x28\xb5\x2f\xfd\x00\x38" + b"".join(
        struct.pack("<I", size << 3 | kind << 1 | (i == len(blocks) - 1))[:3] + data
        for i, (kind, size, data) in enumerate(blocks))

def member(name, size):
    info = tarfile.TarInfo(name)
    info.size = size
    return info.tobuf()

def write(name, data):
    with open(f"{sys.argv[1]}/{name}", "wb") as f:
        f.write(data)

pair = (b"{:process 0, :type :invoke, :f :write, :value 1}\n"
        b"{:process 0, :type :ok, :f :write, :value 1}\n")
write("zeros.tar.zst", frame(member("run/history.edn", 3 << 30), (3 << 13) + 1))
write("loose.tar.zst", frame(member("a.edn", 64 << 20), 513))
write("padded.tar.zst", frame(member("run/history.edn", 65 << 20) + pair * 1000, 521))
write("long.edn.gz", gzip.compress(pair * 50000) * 400)
write("many.tar", b"".join(member(f"s/{i}/history.edn", len(pair)) + pair.ljust(512, b"\0")
                           for i in range(2000)) + bytes(1024))
odd = io.BytesIO()
with zipfile.ZipFile(odd, "w") as archive:
    archive.writestr("run/notes-\u00e9.txt", "no history")
    archive.writestr("run/history.edn", pair)
write("odd.zip", odd.getvalue().replace(b"notes-\xc3\xa9", b"notes-\xe9\xff"))
END
check 'a zip member whose name is not UTF-8 is skipped' gives 0 valid "$work/odd.zip"
# small COMMAND...: no file may grow beyond 8 MiB.
small() (
    ulimit -f 16384
    "$@"
)
check '3 GB of zeros are refused without being unpacked' \
    small gives 64 'no format' "$work/zeros.tar.zst"
check 'so are zeros under any name' small gives 64 'no format' "$work/loose.tar.zst"
check 'the cap covers unpacking' gives 2 --memory "$work/padded.tar.zst" --memory 32M
check 'the cap covers reading' gives 2 --memory "$work/long.edn.gz" --memory 32M
check 'the deadline covers reading' gives 2 --deadline "$work/long.edn.gz" \
    --deadline 100ms --format json
"$ordeal" check "$work/many.tar" >"$work/many"
check 'each of 2000 runs has its verdict' [ "$(grep -c '^valid' "$work/many")" = 2000 ]
done_testing
