#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The start that 'system new --protocol grpc' writes works, and its mistakes are named with their lines.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need package:protobuf-compiler package:python3-grpcio package:python3-protobuf
ordeal=${ordeal:?}
cd "${work:?}" || exit 99
export ORDEAL_PROVIDER=local

# mistake EDIT PATTERN
mistake() {
    sed "$1" kv/system.yaml >kv/wrong.yaml
    "$ordeal" plan kv/wrong.yaml >said 2>&1
    status=$?
    cat said
    [ "$status" = 64 ] && grep -q -e "wrong.yaml:[0-9]*: .*$2" said
}

check 'a start is written' "$ordeal" system new kv --protocol grpc
check 'it lacks nothing' "$ordeal" system test ./kv
check 'an unknown method' mistake 's,Store/Get,Store/Gett,' "read: .*did you mean 'Store/Get'"
check 'an unknown field' mistake 's/expected_value/expected_valeu/' "did you mean 'expected_value'"
check 'a wrong type' mistake "s/value: '{value}'}}/value: '{value}', expected_value: many}}/" 'must be an integer'
check 'a wrong place' mistake 's,value: /value,value: /valeu,' "did you mean 'value'"
check 'a status of HTTP' mistake 's/NOT_FOUND/404/' 'must list gRPC statuses'
check 'an unknown argument' mistake 's/{value}/{valeu}/' '{valeu} is no argument'
check 'a missing schema' mistake 's/schema: kv.proto/schema: lost.proto/' 'schema.*lost.proto'
check 'a schema that is none' mistake 's/schema: kv.proto/schema: server.py/' 'neither a .proto file'
printf 'syntax = "proto3";\nimport "lost/types.proto";\n' >kv/other.proto
check 'a missing import' mistake 's/schema: kv.proto/schema: [kv.proto, other.proto]/' "lost/types.proto.*'imports'"
done_testing
