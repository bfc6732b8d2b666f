# SPDX-License-Identifier: Apache-2.0
# The functions that clients implement, by capability (docs/WORKLOADS.md). Operations by hand and
# declared HTTP requests are checked against them.
#   args       the arguments, with their types (workloads/by-hand.c). "?": it may be absent
#   reads      it is no mutation, and has the further argument "claim"
#   alias      the command, "put" or "get", that stands for it
#   value      the type of the result's value (requests/values.c). "?": it may be undeclared
#   refusal    the key of a request that lists its refusals, which are results
#   refusable  it has such refusals only if its request lists them under 'refused'
#   exhausts   it takes from a pool, so a response under 'refused' is the value null
#   decides    a request must tell a refusal from a success
#   removes    it succeeds if its object is absent
#   optional   the workload runs without it; "extra": and most systems leave it out
#   spare      the arguments that a request need not send
#   advised    those that it should send, though a history can be valid without them
#   from       the arguments that repeat a field of an earlier result, as [function, field]
#   grant      it also gets each other field of this function's result, unless that is 'uncarried'
#   anonymous  its arguments cannot serve as an idempotency key
#   deferrable a 202 acknowledges it, because no read must show it at once
#   grows      nothing else removes items from its list, so its pages need not be a snapshot
#   partial    it may return only the first items, because the workload asks for the rest
stock:
  register:
    read: {args: {key: number}, reads: true, alias: get, value: number}
    write: {args: {key: number, value: number}, alias: put}
    cas:
      {args: {key: number, expected: number, value: number}, value: 'number?', refusal: mismatch,
       decides: true, optional: true}
    delete: {args: {key: number}, removes: true, optional: extra}
  kv:
    get: {args: {key: number}, reads: true, alias: get, value: text}
    put: {args: {key: number, value: text}, alias: put, optional: true}
    append: {args: {key: number, value: text}, optional: true}
    delete: {args: {key: number}, removes: true, optional: extra}
  set:
    add: {args: {key: number, value: number}, alias: put}
    read: {args: {key: number}, reads: true, alias: get, value: numbers, grows: true}
  counter:
    add: {args: {key: number, value: number}, alias: put, anonymous: true}
    read: {args: {key: number}, reads: true, alias: get, value: number}
  queue:
    enqueue: {args: {key: number, value: number}, alias: put, deferrable: true}
    dequeue: {args: {key: number}, alias: get, value: number, optional: true, anonymous: true}
    drain: {args: {key: number}, reads: true, value: numbers, grows: true, partial: true}
  log:
    send: {args: {key: number, value: number}, alias: put, value: number}
    poll:
      {args: {key: number, offset: number}, reads: true, value: pairs, spare: [offset], grows: true,
       partial: true}
  append:
    txn: {args: {value: appends}, value: steps}
  rw:
    txn: {args: {value: writes}, value: steps}
  long_fork:
    txn: {args: {value: writes}, value: steps}
  watch:
    write: {args: {value: appends}}
    watch: {args: {value: appends}, reads: true, value: steps}
  bank:
    transfer:
      {args: {from: nullable, to: number, amount: number}, advised: [to], anonymous: true,
       refusable: true}
    read: {reads: true, value: pairs}
  monotonic:
    inc: {args: {counter: number}, value: pairs, advised: [counter], anonymous: true}
    read: {args: {counters: 'number?'}, reads: true, value: pairs}
  unique_ids:
    generate: {value: any, anonymous: true, deferrable: true}
  slots:
    allocate:
      {args: {holder: 'number?', ttl_ms: 'number?', count: 'number?'}, value: bundle,
       anonymous: true, exhausts: true}
    free:
      {args: {value: bundle, holder: 'number?', id: 'token?', token: 'token?'}, grant: allocate,
       from: {id: [allocate, id], token: [allocate, token]}, removes: true, refusable: true,
       optional: true, advised: [value]}
    renew:
      {args: {value: bundle, holder: 'number?', id: 'token?', token: 'token?', ttl_ms: 'number?'},
       grant: allocate, from: {id: [allocate, id], token: [allocate, token]}, refusal: refused,
       decides: true, optional: extra}
    confirm:
      {args: {value: bundle, holder: 'number?', id: 'token?', token: 'token?'}, grant: allocate,
       from: {id: [allocate, id], token: [allocate, token]}, refusal: refused, decides: true,
       optional: extra}
    write:
      {args: {value: bundle, holder: 'number?', id: 'token?', token: 'token?'}, grant: allocate,
       from: {id: [allocate, id], token: [allocate, token]}, refusal: refused, decides: true,
       optional: extra}
    read: {reads: true, value: tokens, optional: extra}
  reservations:
    reserve:
      {args: {resource: number, holder: number, ttl_ms: 'number?', stock: 'number?',
              resources: 'numbers?'},
       value: 'token?', refusal: refused, decides: true, spare: [holder]}
    confirm:
      {args: {resource: number, holder: number, reservation: 'token?', token: 'token?',
              resources: 'numbers?'},
       grant: reserve, from: {reservation: [reserve, value], token: [reserve, token]},
       refusal: refused, spare: [holder], optional: true}
    release:
      {args: {resource: number, holder: number, reservation: 'token?', token: 'token?',
              resources: 'numbers?'},
       grant: reserve, from: {reservation: [reserve, value], token: [reserve, token]},
       refusal: refused, spare: [holder], optional: true}
    renew:
      {args: {resource: number, holder: number, reservation: 'token?', token: 'token?',
              resources: 'numbers?', ttl_ms: 'number?'},
       grant: reserve, from: {reservation: [reserve, value], token: [reserve, token]},
       refusal: refused, decides: true, spare: [holder], optional: extra}
    write:
      {args: {resource: number, holder: number, reservation: 'token?', token: 'token?',
              resources: 'numbers?'},
       grant: reserve, from: {reservation: [reserve, value], token: [reserve, token]},
       refusal: refused, decides: true, spare: [holder], optional: extra}
    read: {args: {resource: number}, reads: true, value: token, optional: true}
    usage: {args: {resource: number, stock: 'number?'}, reads: true, value: number, optional: extra}
  jobs:
    submit:
      {args: {job: number, lane: 'number?'}, value: 'token?', advised: [job], deferrable: true,
       refusable: true}
    state:
      {args: {job: number, id: 'token?'}, from: {id: [submit, value]}, reads: true, value: text,
       optional: extra}
  lock:
    acquire: {args: {lock: number, owner: 'number?', ttl_ms: number}, spare: [lock, ttl_ms]}
    release:
      {args: {lock: number, owner: 'number?', token: 'token?'}, from: {token: [acquire, token]},
       grant: acquire, spare: [lock], removes: true, optional: true}
  lease:
    acquire: {args: {lock: number, owner: number, ttl_ms: number}, spare: [lock, owner, ttl_ms]}
    renew:
      {args: {lock: number, owner: number, token: 'token?'}, from: {token: [acquire, token]},
       grant: acquire, spare: [lock, owner], optional: true}
    release:
      {args: {lock: number, owner: number, token: 'token?'}, from: {token: [acquire, token]},
       grant: acquire, spare: [lock, owner], removes: true, optional: true}
  locked_register:
    acquire: {args: {lock: number, ttl_ms: number}, spare: [lock, ttl_ms], anonymous: true}
    release:
      {args: {lock: number, token: 'token?'}, from: {token: [acquire, token]}, spare: [lock],
       grant: acquire, removes: true, optional: true}
    read: {args: {key: number}, reads: true, alias: get, value: number}
    cas:
      {args: {key: number, expected: nullable, value: number, lock: number, token: 'token?'},
       from: {token: [acquire, token]}, value: 'number?', refusal: mismatch,
       spare: [expected, lock], advised: [key]}
uncarried:
  [value, code, request, setup_captures, shard, client, mutation, claim, node, operation, key,
   expected, lock, owner, holder, resource, resources, stock, count, ttl, ttl_s, ttl_ms]
# The API of the reference replica (docs/dev/FORMATS.md), for operations by hand only.
reference:
  block:
    get_block: {args: {block: number}, reads: true, alias: get}
    write: {args: {block: number, value: number}, alias: put}
    cas: {args: {block: number, expected: number, value: number}}
    tick: {args: {slot: number}, reads: true}
  allocator:
    create_resource: {args: {resource: number}}
    reserve: {args: {resource: number, holder: number, ttl: number}}
    reserve_bundle: {args: {resources: numbers, holder: number, ttl: number}}
    confirm: {args: {lease: id, holder: number, epoch: number}}
    release: {args: {lease: id, holder: number, epoch: number}}
    revoke: {args: {lease: id}}
    reclaim: {args: {lease: id}}
    get_resource: {args: {resource: number}, reads: true}
    get_lease: {args: {lease: id}, reads: true}
    tick: {args: {slot: number}, reads: true}
  quota:
    create_bucket: {args: {bucket: number, limit: number, initial: number, refill: number}}
    debit: {args: {bucket: number, amount: number}}
    get_bucket: {args: {bucket: number}, reads: true}
    tick: {args: {slot: number}, reads: true}
  pool:
    create_pool: {args: {pool: number, total: number}}
    place_hold: {args: {pool: number, hold: number, quantity: number, deadline: number}}
    confirm_hold: {args: {hold: number}}
    release_hold: {args: {hold: number}}
    expire_hold: {args: {hold: number}}
    get_pool: {args: {pool: number}, reads: true}
    get_hold: {args: {hold: number}, reads: true}
    tick: {args: {slot: number}, reads: true}
