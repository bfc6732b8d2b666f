#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal serve' over synthetic runs and those of an earlier release, asked by
# curl on loopback: pages, files, the archive, and that nothing else gets out.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need curl
export ORDEAL_CACHE_DIR="$work/cache" no_proxy='*'

runs=$work/runs
python3 "$ORDEAL_SRCDIR/tests/lib/synthetic_runs.py" "$runs" 300 || exit 99
real=sample/20260101T000000Z-0001
mkdir -p "$runs/sample"
cp -r "$ORDEAL_SRCDIR"/tests/released/59e6642/bundle-violation "$runs/$real" || exit 99

gate=tiny-20261220T130751Z-679a
mkdir -p "$runs/gates/$gate" && cp "$ORDEAL_SRCDIR"/tests/released/59e6642/gate.json "$runs/gates/$gate/"

# What lies outside, and ways to it.
echo 'not for you' >"$work/secret"
ln -s "$work/secret" "$runs/$real/link.txt"
ln -s "$work" "$runs/$real/out"
ln -s "$work" "$runs/away"
ln -s "$runs/gates/$gate" "$runs/gates/away"
"$ordeal" report "$runs/$real" >"$work/out" || exit 99
echo 'not in the manifest' >"$runs/$real/added.txt"
mkdir -p "$runs/other" && echo '{"name": "an extension"}' >"$runs/other/manifest.json"
mkdir -p "$runs/broken/20260101T000000Z-0002" &&
    echo '{"schema": 1,' >"$runs/broken/20260101T000000Z-0002/manifest.json"

start() {
    rm -f "$work/url"
    "$ordeal" serve "$runs" --port 0 "$@" >"$work/url" 2>"$work/serve.err" &
    server=$!
    tries=0
    while [ ! -s "$work/url" ] && [ "$tries" -lt 300 ] && kill -0 "$server" 2>/dev/null; do
        tries=$((tries + 1))
        sleep 0.1
    done
    url=$(sed 's,/$,,' "$work/url")
}
stop() {
    kill "$server" && wait "$server"
}
trap 'kill "$server" 2>/dev/null; tap_end' EXIT

# get STATUS PATH [OPTION...]: the answer is in $work/body.
get() {
    get_status=$1 get_path=$2
    shift 2
    got=$(curl -sS -m 30 --path-as-is -o "$work/body" -D "$work/head" \
        -w '%{http_code}' "$@" "$url$get_path")
    [ "$got" = "$get_status" ] || { echo "$get_path: $got, expected $get_status"; return 1; }
    not_found -q 'not for you' "$work/body" || { echo "$get_path: got out"; return 1; }
}
has() { grep -qF -- "$1" "$work/body" || { echo "no '$1'"; return 1; }; }
has_not() { not_found -qF -- "$1" "$work/body" || { echo "there is '$1'"; return 1; }; }
header() { grep -qiF -- "$1" "$work/head" || { cat "$work/head"; return 1; }; }

start
check 'it listens on loopback and says where' grep -q '^http://127\.0\.0\.1:[0-9]*/$' "$work/url"
check 'the list' get 200 /
check 'counts all runs that are ours' has '302 runs'
check 'names a manifest that cannot be read' has damaged
check 'passes over those of others' has_not other/manifest
check "users' text stays text" has '&lt;/script&gt;&lt;script&gt;'
check 'and never becomes a script' has_not "<script>alert"
check 'older ones' get 200 '/?from=200'
check 'are the rest' has newer
check 'a filter' get 200 '/?scenario=queue-cut&status=violation'
check 'finds the bad ones' has stale_read
check 'and only those' has_not '>lock-cut</a>'
check 'a filter knows the words of findings' get 200 '/?text=Stale+Read'
check 'and finds their runs' has "/runs/$real/"
check 'a filter of nonsense' get 200 "/?scenario='%22%3E&night=x&from=-9&text=%00&checker=%FF"
check 'finds nothing' has '0 runs'
check 'trends' get 200 /trends
check 'tell since when a scenario is bad' has "/runs/queue-cut/20260331T171700Z-0031/"
check 'the trend of one' get 200 '/trends?scenario=queue-cut'
check 'has its runs' has data-time

check 'gates' get 200 /gates
check 'are listed' has "/gates/$gate/"
check 'one gate' get 200 "/gates/$gate/"
check 'has its rows and claims' has 'A resource is never held by two live leases.'

newest=queue-cut/20260331T215700Z-0009
check 'two runs' get 200 "/compare?run=$newest&run=$real"
check 'beside each other, with checkers' has '<th scope="row">≠ stale_read'
check 'more runs than fit' get 200 "/compare?$(printf "run=$real&%.0s" $(seq 33))"
check 'are not dropped silently' has 'Only the first 32'
for path in "/runs/$real" "/gates/$gate"; do
    check "$path needs no final slash" get 302 "$path"
    check 'and leads to its page' header "Location: $path/"
done
check "a bundle's own link to its gate" get 302 "/runs/gates/$gate/report.html"
check 'leads to the page of the gate' header "Location: /gates/$gate/"
check 'one run' get 200 "/runs/$real/"
check 'has its files' has "/runs/$real/history.ordeal"
check 'but none that the manifest does not name' has_not added.txt
check 'a file' get 200 "/runs/$real/summary.md"
check 'is the file' cmp "$work/body" "$runs/$real/summary.md"
check 'as plain text' header 'text/plain'
check 'the report' get 200 "/runs/$real/report.html"
check 'is a page' header 'Content-Type: text/html'
check 'in a sandbox' header 'sandbox allow-scripts;'
check 'the history' get 200 "/runs/$real/history.ordeal"
check 'is the same' cmp "$work/body" "$runs/$real/history.ordeal"

unpack() { mkdir "$work/unpacked" && tar -xzf "$work/body" -C "$work/unpacked"; }
same() {
    mv "$runs/$real/added.txt" "$work/" # what the manifest names, and that
    rm "$runs/$real/link.txt" "$runs/$real/out"
    diff -r "$runs/$real" "$work/unpacked/${real##*/}"
}
check 'the bundle as one download' get 200 "/download/$real.tar.gz"
check 'is a .tar.gz' unpack
check 'of the same files' same
ln -s "$work/secret" "$runs/$real/link.txt"
ln -s "$work" "$runs/$real/out"

for path in /../secret /runs/../secret "/runs/$real/../../../../secret" \
    "/runs/$real/%2e%2e/%2e%2e/%2e%2e/secret" "/runs/$real/..%2f..%2f..%2fsecret" \
    "/runs/$real/%252e%252e/secret" "/runs/$real/link.txt" "/runs/$real/out/secret" \
    "/runs/$real//summary.md" "/runs/$real/./summary.md" "/runs/$real/added.txt" \
    "/runs/away/secret" "/runs//$work/secret" "/runs/$real/..%5c..%5csecret" \
    /download/../secret.tar.gz "/download/$real/..tar.gz" /download/.tar.gz \
    /runs/other/manifest.json /runs/ /runs /nowhere /gates/../ /gates/%2e%2e/ /gates/away/ "/gates/$gate/gate.json"; do
    check "no way out: ${path#"/runs/$real"}" get 404 "$path"
done
sed 's,"summary.md","../../../secret",; s,"repro.sh","link.txt",' \
    "$runs/$real/manifest.json" >"$work/m" && mv "$work/m" "$runs/$real/manifest.json"
check 'a manifest that names what is outside opens nothing' get 404 "/runs/$real/../../../secret"
check 'nor does one that names a link' get 404 "/runs/$real/link.txt"
check 'and the archive' get 200 "/download/$real.tar.gz"
tar -tzf "$work/body" >"$work/names" || rm "$work/names"
check 'has neither' not_found -E 'secret|link.txt' "$work/names"

check 'writing is refused' get 405 / -X POST -d x=y
check 'deleting, too' get 405 "/runs/$real/" -X DELETE
check 'another host is not us' get 421 / -H 'Host: rebound.example'
check 'nor one with our port' get 421 / -H "Host: rebound.example:${url##*:}"
check 'localhost is' get 200 / -H 'Host: localhost:9'
check 'pages run no script of others' header "script-src 'self'"
run_finishes() {
    python3 "$ORDEAL_SRCDIR/tests/lib/synthetic_runs.py" "$work/more" 301 &&
        mv "$work"/more/register-control/* "$runs/register-control/" 2>/dev/null
    sleep 1.1
    get 200 / && has '303 runs'
}
check 'a new run appears' run_finishes
check 'SIGTERM ends it in order' stop
check 'it complained of nothing' sh -c '! grep . "$1"' sh "$work/serve.err"

start --name ci.example
check 'it may have a name' get 200 / -H 'Host: CI.example:8000'
check 'the index is used again' get 200 /
stop
for file in "$work"/cache/runs/*.sqlite; do echo nonsense >"$file"; done
start
check 'an index that is damaged is made anew' get 200 /
check 'from the bundles' has '303 runs'
stop
check_status 'a port that is taken or wrong is told' 64 "$ordeal" serve "$runs" --port 70000
check_status 'no directory' 64 "$ordeal" serve "$work/nowhere"
check_status 'an address that is none' 64 "$ordeal" serve "$runs" --address localhost
done_testing
