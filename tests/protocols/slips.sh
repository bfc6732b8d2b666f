#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A slip in declared HTTP requests is named with its line, and never blamed on the server.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
ordeal=${ordeal:?}
cd "${work:?}" || exit 99
export ORDEAL_PROVIDER=local
cp "$ORDEAL_SRCDIR/tests/protocols/store.py" .
cat >right.yaml <<'END'
name: web
protocol:
  name: http
  headers: {Accept: text/plain}
  requests:
    register:
      read: {path: '/{key}', value: body, version: 'header:ETag', absent: [404]}
      write: {method: PUT, path: '/{key}', body: '{value}'}
      cas: {path: '/{key}', headers: {If-Match: '{version}'}, json: {v: '{value}'}, mismatch: [409]}
    slots:
      allocate: {method: POST, path: /slots, value: /id}
      free: {method: DELETE, path: '/slots/{value}'}
    shop:
      pay: {path: /pay, json: {order: '{order}'}}
workloads: {shop: {model: none, operations: {pay: {args: {order: {unique: true}}}}}}
nodes: 1
ports: [7000]
files: {/data/opt/store.py: store.py}
start: exec python3 /data/opt/store.py {data}
actions: {break: 'touch {data}/broken'}
END

# says STATUS PATTERN ARGUMENT...: ordeal ends with that status, and prints the pattern.
says() {
    wanted=$1 pattern=$2
    shift 2
    "$ordeal" "$@" >said 2>&1
    got=$?
    cat said
    [ "$got" = "$wanted" ] && grep -q -e "$pattern" said
}
# slip STATUS LINE PATTERN EDIT [WORKLOAD]
slip() {
    sed "$4" right.yaml >web.yaml
    check "$3" says "$1" "web.yaml:$2: .*$3" plan ./web.yaml --nemesis none --workload "${5:-register}"
}
silent() {
    sed "$1" right.yaml >web.yaml
    says 0 . plan "${2:-./web.yaml}" && ! grep warning: said
}
remembers='/^nodes/a promises: [remembers]'

check 'a correct file' silent ''
check 'a lock needs no response for a reused key' silent "s|text/plain|'{operation}'|; 7,15d
s|register:|lock: {acquire: {@, fail: 409}, release: {@}}|; s|@|path: '/{lock}/{owner}/{ttl_ms}'|
s|@|path: '/{lock}/{owner}'|; /^nodes/a remembers: {reuse: refused}"
check 'a single status' silent 's/\[404\]/404/'
echo '{id: one, system: ./web.yaml, nodes: 1, workload: {name: register, keys: 1}}' >one.yaml
check 'one key needs no {key}' silent 's/{key}/0/' ./one.yaml
slip 64 9 'reads {version} as a map' "s/'{version}'/{version}/"
slip 64 9 'reads {value} as a map' "s/v: '{value}'/v: {value}/"
slip 64 7 '{{key}} is no placeholder' 's/{key}/{&}/'
slip 64 8 "did you mean 'value'" '8s/{value}/{val}/'
slip 64 9 'never sends {expected}' 's/{version}/1/'
slip 64 8 "no function 'put'" 's/write:/put:/'
slip 64 6 "a request for 'write'" /write:/d
slip 64 7 "did you mean 'absent'" s/absent/absnet/
slip 64 7 'must list HTTP statuses' s/404/4xx/
slip 64 7 'never sends {cursor}' 's|absent:|next: {cursor: /next}, &|'
slip 64 7 "a place goes under 'cursor'" 's|absent:|next: {offset: /next}, &|'
slip 64 8 'poll: {job} is' "s|PUT,|& poll: {path: '/{job}'},|"
slip 64 4 "add 'each: key'" "4s|.*|  setup: {path: '/{key}'}|"
steps="s|write: \(.*\)|write:\n        - {method: POST, path: /carts, captures: {cart: /id}}\n        - \1|"
check 'a list of requests' silent "$steps; s|PUT, path: '|PUT, effect: true, path: '{cart}|"
slip 0 8 "no request has 'effect: true'" "$steps"
slip 64 9 "did you mean 'captures'" "$steps; s/captures/capture/"
slip 64 9 'request 1: .*{cart} is no argument' "$steps; s|/carts|'/{cart}'|"
slip 64 9 "'key' is taken" "$steps; s/cart:/key:/"
slip 64 9 'must have one group' "$steps; s|cart: /id|cart: {value: /id, match: x}|"
slip 64 10 "'fail' cannot follow" "$steps; s|/carts,|& effect: true,|; s/PUT,/& fail: 409,/"
slip 64 2 'UNSET_KEY is not set' "s|text/plain|'Bearer \${secret:UNSET_KEY}'|"
slip 64 9 'list the same response' '4s/.*/  in_progress: [409]/'
slip 64 11 "must have 'value'" 's|, value: /id||' slots
check '... also for a hunt with other workloads' says 64 web.yaml:11: hunt ./web.yaml
slip 64 4 'reads {operation} as a map' "s|text/plain|{operation}|; $remembers"
slip 64 4 "did you mean 'operation'" "s|text/plain|'{operation_id}'|; $remembers"
slip 64 11 'no server can recognize' '/^nodes/a remembers: {functions: [allocate]}' slots
slip 64 8 'key contains {node}' "s|text/plain|'{node}-{operation}'|; /^nodes/a remembers: {}"
slip 64 8 "needs one, such as 'reused" "s|text/plain|'{operation}'|; /^nodes/a remembers: {reuse: refused}"
slip 64 8 '201, which means success' '4s/.*/  in_progress: [201]/'
slip 64 17 "did you mean 'shop.pay'" '/^nodes/a remembers: {functions: [write, shop.pya]}'
slip 64 5 "did you mean 'write'" '2,15c client: cat\ncapabilities: [register]
/^nodes/a remembers: {functions: [wirte]}'
slip 64 17 "field '/value'; did you mean 'value'" '/^nodes/a remembers: {same: [value.id, /value]}'
slip 64 15 'workloads: slots: [^s]' 's/^workloads: {/&slots: {params: {poolsize: 8}}, /'
slip 64 10 'never sends {holder}' "11,12d; s|slots:|reservations: {reserve: {@, refused: 409}, \
release: {@}, read: {@, value: /v}}|; s|@|path: '/{resource}'|g" reservations
slip 64 4 'a secret is .{secret:KEY}' "s|text/plain|'Bearer \${KEY}'|"
slip 64 14 "did you mean 'order'" 's/{order}/{ordre}/' shop
slip 64 12 'free: path: {box} is no argument' '11s|value: /id|value: /slot, result: {id: /id}|; 12s/{value}/{box}/' slots
slip 64 12 "declare it under 'result' too" "11s|allocate: .*|allocate: [{path: /boxes, captures: {box: /id}}, \
{path: '/{box}', effect: true, value: /id}]|; 12s/{value}/{box}/" slots
slip 64 12 '{id} is never known' '12s/{value}/{id}/' slots
slip 64 10 '{token} is never known' "11,12d; s|slots:|lock: {acquire: {path: '/{owner}'}, release: {path: '/{token}'}}|" lock
slip 64 7 ':key is no placeholder' 's/{key}/:key/; 10,15d'
for command in run gate hunt 'system test'; do
    # shellcheck disable=SC2086 # one command has two words
    check "... also for $command" says 64 web.yaml:7: $command ./web.yaml
done

# A correct server passes with these.
slip 0 9 "no function 'compare-and-set'" s/cas:/compare-and-set:/
slip 0 10 "did you mean 'slots'" s/slots:/slot:/
slip 0 11 "allocate: it must have" 's|, value: /id||'
slip 0 11 'the pool is exhausted' 's|value: /id|&, fail: [409]|' slots
slip 0 8 "'absent' has no meaning" 's/PUT,/& absent: [404],/'
slip 0 8 'key contains {node}' "s|text/plain|'{node}-{operation}'|; $remembers"
slip 0 8 'never sends {operation}' "$remembers"

need_local_nodes
sed '9,15d' right.yaml >web.yaml
cat >short.yaml <<'END'
id: short
system: ./web.yaml
nodes: 1
workload: {name: register, clients: 2, rate: 100, keys: 2, weights: {read: 1, write: 1, cas: 8}}
window: 3s
nemesis: {start_after: 0s, faults: [{fault: action, name: break, at: 200ms, duration: 50ms}]}
evidence: {window_operations: 1, operations: 1}
END
check 'a store without cas passes, and the verdict says so' \
    says 0 "^note .*no request is declared: 'cas'" run ./short.yaml --provider local --seed "$ORDEAL_SEED"
check "a suspect has the server's text, and its former signature" json_is runs/latest/manifest.json \
    '[(s["signature"], s["former"]) for s in j["suspects"]] ==
     [("client error: the field ttl is required", "client error: http_400")]'
"$ordeal" history cat runs/latest >events
check 'cas is not sent' sh -c 'grep -qw write events && ! grep -w cas events'
sed -i s/PUT/POST/ web.yaml
check "system test quotes the server" says 3 'http_400: the field ttl is required' system test ./web.yaml
cat >client.sh <<'END'
read -r line && echo '{"protocol": 1}'
read -r line && echo '{"id": 1, "outcome": "ok", "result": {"value": 9223372036854775808}}'
END
sed '2,15c client: sh client.sh\ncapabilities: [unique_ids]' right.yaml >web.yaml
check "a client program's id that is too large" says 3 'send it as a string' system test ./web.yaml
done_testing
