#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# languages.sh [LANGUAGE...]: 'ordeal system new' writes a system that builds and passes
# 'system test' in each language. By night each also passes the gate 'ci'.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/examples/go.sh
. "$ORDEAL_SRCDIR/tests/examples/go.sh"
cd "${work:?}" || exit 99
wanted=" $* "

# refused STATUS MESSAGE COMMAND...
refused() {
    expected=$1 message=$2
    shift 2
    "$@" 2>err
    [ $? = "$expected" ] && grep -F -e "$message" err || ! cat err
}

check 'an unknown example is refused' refused 64 "no 'paxos'; there are: kv, raft, payments" \
    "${ordeal:?}" system new a --example paxos
check 'so is a language that the example lacks' refused 64 "--lang of raft: no 'go'; there are: python" \
    "$ordeal" system new a --example raft --lang go
check 'neither makes a directory' [ ! -e a ]
for pair in go:go rust:rustc java:javac; do
    check "a missing ${pair#*:} is named" refused 3 "${pair#*:} is not in PATH; install" \
        env PATH=/nonexistent "$ordeal" system new "no-${pair%:*}" --lang "${pair%:*}"
done
"$ordeal" system new cluster --example raft >/dev/null
check "raft's scenario names the new system" grep '^system: "./cluster"' cluster/failover.yaml
need_local_nodes

# example LANGUAGE NEED...
example() {
    language=$1
    shift
    case $wanted in '  ' | *" $language "*) ;; *) return ;; esac
    [ "$language" != go ] || have_go go || return
    have "$language" "$@" || return
    check "$language: it builds" "$ordeal" system new "kv-$language" --lang "$language"
    check "$language: it lacks nothing" "$ordeal" system test "./kv-$language"
    cp -R "kv-$language" "torn-$language"
    printf '%s\n' "install: printf '\\0\\0\\0\\0%s\\n' 7 >{data}/log" >>"torn-$language/system.yaml"
    check "$language: it drops a record whose first sector was lost" \
        "$ordeal" run "./torn-$language" --nemesis none --window 2s
    if [ "$language" = python ]; then # tests/gates/own-gate.sh runs its gate
        check "raft's scenario passes" "$ordeal" run ./cluster/failover.yaml
    elif [ -n "${ORDEAL_NIGHTLY-}" ] && have "$language: the gate" fuse; then
        check "$language: it passes the gate" "$ordeal" gate "./kv-$language"
    fi
}

example python python3
example go go
example rust rustc
example java javac package:openjdk-17-jre-headless
done_testing
