#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Parse Server executes a batch again that has the same request id. It needs jq:
#   pg_virtualenv parse-batch-retry.sh parse/app
# shellcheck source=tests/real-bugs/scripts/parse.sh
. "$(dirname "$0")/parse.sh"

# twice ID CURL-ARGUMENT...
twice() {
    id=$1
    shift
    for _ in 1 2; do parse -H "X-Parse-Request-Id: $id" -w '\n' "$@"; done
}
count() { parse "$url/classes/$1" | jq '.results | length'; }

twice one -d '{"n": 1}' $url/classes/Plain
twice other -d '{"requests": [{"method": "POST", "path": "/parse/classes/Batched", "body": {"n": 1}}]}' $url/batch
echo "objects: $(count Plain) by the plain route, $(count Batched) by the batch"
[ "$(count Plain)" = 1 ] || give_up 'the option has no effect at all'
[ "$(count Batched)" != 0 ] || give_up 'no batch is executed'
[ "$(count Batched)" = 1 ]
