#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Large inputs are read, or refused within caps on memory and CPU time.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit

# capped MIB STATUS TEXT ARGUMENT...: with that address space and 10 s of CPU time.
capped() {
    mib=$1 expected=$2 text=$3
    shift 3
    prlimit --as=$((mib << 20)) --cpu=10 "$ordeal" "$@" >out 2>&1
    got=$?
    echo "exit status $got"
    cat out
    [ "$got" = "$expected" ] && grep -qF -- "$text" out
}

# write FILE EXPRESSION: of Python.
write() {
    python3 -c "print($2)" >"$1"
}

service='services: {db: {image: redis}}'
write text.yaml "'$service\nx-a: &a ' + 'a' * 500000 + '\nx-b: [' + '*a, ' * 15000 + ']'"
check 'aliases of a long text' capped 500 64 'aliases expand to more than 8 MiB' \
    system import text.yaml -o text
write key.yaml "'$service\nx-a: &a\n  ? ' + 'a' * 500000 + '\n  : 1\nx-b: [' + '*a, ' * 5000 + ']'"
check 'aliases of a long key' capped 500 64 'aliases expand to more than 8 MiB' \
    system import key.yaml -o key
write deep.yaml "'$service\nx-0: &a0 1\n' + ''.join(
    f'x-{i + 1}: &a{i + 1} ' + '[' * 14 + f'*a{i}' + ']' * 14 + '\n' for i in range(50))"
check 'aliases that nest' capped 500 64 'aliases nest to more than 32 levels' \
    system import deep.yaml -o deep
write many.yaml "'$service\nx-0: &a0 1\n' + ''.join(
    f'x-{i + 1}: &a{i + 1} [' + f'*a{i}, ' * 9 + ']\n' for i in range(11))"
check 'aliases that multiply' capped 500 64 'aliases expand to more than 20000 values' \
    system import many.yaml -o many
write usual.yaml "'$service\nx-a: &a ' + 'a' * 20000 + '\nx-b: [' + '*a, ' * 100 + ']'"
check 'a script that a hundred services share' capped 500 0 '' system import usual.yaml -o usual

# The reader's first block ends at each byte of a record.
yaml_histories() {
    python3 -c '
for pad in range(70):
    with open(f"long/{pad}.yaml", "w") as out:
        out.write("#" + " " * pad + "\n")
        for i in range(1300):
            for kind in "invoke", "ok":
                out.write(f"- process: 0\n  type: {kind}\n  f: write\n  value: {i}\n")
' && for history in long/*.yaml; do
        "$ordeal" check "$history" >out 2>&1 || { cat out && return 1; }
    done
}
mkdir long
check 'a long YAML history is read, wherever its blocks end' yaml_histories
printf -- '- {process: 0, type: %s, f: write, value: 1}\n' invoke ok >alias.yaml
printf -- '- process: 0\n  type: %s\n  f: write\n  value: %s\n' invoke '&v 2' ok '*v' >>alias.yaml
check 'an alias in a history is not taken for a value' \
    capped 500 64 'alias.yaml:6: anchors and aliases' check alias.yaml

python3 -c '
import gzip, sys
sys.stdout.buffer.write(
    gzip.compress(b"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":\"")
    + gzip.compress(b"a" * (4 << 20), 1) * 80)' >line.jsonl.gz
check 'a line beyond --memory' capped 1000 2 'raise --memory' check line.jsonl.gz --memory 200M
echo '{"process":1,"type":"invoke","f":"read"}' | gzip | cat - line.jsonl.gz >second.jsonl.gz
check 'a line beyond the limit' capped 1000 64 ':2: a line or record of more than 256 MiB' \
    check second.jsonl.gz

# system FILE [INSTALL]
system() {
    mkdir -p db
    cat >db/system.yaml <<END
name: db
client: 'true'
capabilities: [register]
ports: [7000]
nodes: 3
files: {/data/opt/model: $1}
install: ${2:-exit 0}
start: exec sleep 100
END
}
system /dev/zero
check 'an endless entry of files' capped 500 64 'neither a file nor a directory' plan ./db ci
system model
truncate -s 257M db/model
check 'a file beyond the limit' capped 500 64 'larger than 256 MiB' run ./db --provider local

need local-nodes
seq 5000000 >db/model
system model "sha256sum /data/opt/model >&2; exit 1"
check 'a file of several pieces arrives whole' \
    capped 4000 3 "$(sha256sum <db/model | cut -d' ' -f1)" system test ./db --provider local
done_testing
