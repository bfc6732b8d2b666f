# SPDX-License-Identifier: Apache-2.0
# etcd's API on its JSON gateway, in the form of the key 'api' (docs/API-SOURCES.md).
volatile:
  - '* header.member_id'
  - '* header.raft_term'
  - '* responses.*.*.header.member_id'
  - '* responses.*.*.header.raft_term'
  - lease.timetolive TTL
values:
  name: ['{prefix}/a', '{prefix}/b', '{prefix}/c']
  key: ['{name|base64}']
  first: ['{prefix}/']
  last: ['{prefix}0'] # '0' follows '/'
  later: ['{prefix}0', '{prefix}/c', '{prefix}/b']
  text: [a, b, c, 'v{n}', 'v{n}', '']
  value: ['{text|base64}']
  flag: [true, true, true, false]
  seldom: [false, false, false, true]
  small: [1, 2, 3, 0]
  revision: {from: revision, choice: [0, 1, 9000000000000]} # the latest, the first, a future one
  bound: {from: revision, choice: [0, 1]}
  # Servers choose the ids of leases, so that no call can name that of another workload.
  lease: {from: ID, choice: ['0']}
  session: {from: ID, choice: ['1']} # with 0, a lock would make a lease that expires
  ttl: [100000, 200000, 9000000000]
  order: [ASCEND, DESCEND, NONE]
  sort: [KEY, VERSION, CREATE, MOD, VALUE]
  result: [EQUAL, NOT_EQUAL, GREATER, LESS]
  put:
    - {key: '{key}', value: '{value}', 'prev_kv?': '{flag}'}
    - {key: '{key}', value: '{value}'}
    - {key: '{key}', value: '{value}', 'prev_kv?': '{flag}', 'ignore_lease?': '{seldom}'}
    - {key: '{key}', ignore_value: true}
  range:
    - {key: '{key}', 'revision?': '{revision}', 'count_only?': '{seldom}', 'keys_only?': '{seldom}'}
    - key: '{first|base64}'
      range_end: '{later|base64}'
      limit?: '{small}'
      revision?: '{revision}'
      sort_order?: '{order}'
      sort_target?: '{sort}'
      keys_only?: '{flag}'
      count_only?: '{flag}'
      min_mod_revision?: '{bound}'
      max_mod_revision?: '{bound}'
      min_create_revision?: '{bound}'
      max_create_revision?: '{bound}'
  delete:
    - {key: '{key}', 'prev_kv?': '{flag}'}
    - {key: '{key}', range_end: '{later|base64}', 'prev_kv?': '{flag}'}
  compare:
    - {key: '{key}', target: VALUE, result: '{result}', value: '{value}'}
    - {key: '{key}', target: VERSION, result: '{result}', version: '{small}'}
    - {key: '{key}', target: CREATE, result: '{result}', create_revision: '{bound}'}
    - {key: '{key}', target: MOD, result: '{result}', mod_revision: '{bound}'}
    - {key: '{key}', target: LEASE, result: '{result}', lease: 0}
    - {key: '{first|base64}', range_end: '{last|base64}', target: VERSION, result: '{result}',
       version: '{small}'}
  step:
    - {request_put: '{put}'}
    - {request_put: '{put}'}
    - {request_range: '{range}'}
    - {request_range: '{range}'}
    - {request_delete_range: '{delete}'}
    - {request_txn: '{txn}'}
  txn:
    - {success: ['{step}', '{step...}']}
    - {compare: ['{compare}'], success: ['{step}'], failure: ['{step...}']}
    - {compare: ['{compare...}'], success: ['{step...}'], failure: ['{step...}']}
  user: ['{prefix}u', '{prefix}u', '{prefix}v']
  role: ['{prefix}r', '{prefix}r', '{prefix}s']
  access: [READ, WRITE, READWRITE]
  permission: [{permType: '{access}', key: '{key}', 'range_end?': '{later|base64}'}]
  lock: ['{prefix}/lock{n}'] # a lock that is held would block
  election: ['{prefix}/election{n}']
  held: {from: key, choice: ['{key}']}
operations:
  kv.put: {area: kv, creates: true, weight: 3, path: /v3/kv/put, json: '{put}'}
  kv.deleterange: {area: kv, path: /v3/kv/deleterange, json: '{delete}'}
  kv.txn: {area: kv, weight: 3, path: /v3/kv/txn, json: '{txn}'}
  kv.compaction:
    {area: kv, deletes: true, path: /v3/kv/compaction,
     json: {revision: '{revision}', 'physical?': '{flag}'}}
  kv.range: {area: kv, mutation: false, path: /v3/kv/range, json: '{range}'}
  kv.range-local:
    {area: '*', mutation: false, path: /v3/kv/range,
     json: {key: '{first|base64}', range_end: '{last|base64}', serializable: true}}

  lease.grant: {area: lease, creates: true, path: /v3/lease/grant, json: {TTL: '{ttl}'}}
  lease.put:
    {area: lease, weight: 3, path: /v3/kv/put,
     json: {key: '{key}', value: '{value}', lease: '{lease}', 'prev_kv?': '{flag}'}}
  lease.move: {area: lease, path: /v3/kv/put, json: {key: '{key}', ignore_value: true, lease: '{lease}'}}
  lease.txn:
    area: lease
    path: /v3/kv/txn
    json:
      compare?: [{key: '{key}', target: LEASE, result: '{result}', lease: '{lease}'}]
      success: [{request_put: {key: '{key}', value: '{value}', lease: '{lease}'}}]
      failure: ['{step...}']
  lease.keepalive: {area: lease, path: /v3/lease/keepalive, json: {ID: '{lease}'}}
  lease.revoke: {area: lease, deletes: true, path: /v3/lease/revoke, json: {ID: '{lease}'}}
  lease.timetolive: {area: lease, mutation: false, path: /v3/lease/timetolive, json: {ID: '{lease}'}}
  lease.leases:
    {area: lease, mutation: false, path: /v3/lease/leases, json: {},
     left_out: it has the expiring leases of other workloads}
  lock.lock: {area: lease, path: /v3/lock/lock, json: {name: '{lock|base64}', lease: '{session}'}}
  lock.unlock: {area: lease, path: /v3/lock/unlock, json: {key: '{held}'}}
  election.campaign:
    {area: lease, path: /v3/election/campaign, json: {name: '{election|base64}', lease: '{session}', value: '{value}'}}

  auth.user.add:
    {area: auth, creates: true, path: /v3/auth/user/add,
     json: {name: '{user}', options: {no_password: true}}}
  auth.role.add: {area: auth, creates: true, path: /v3/auth/role/add, json: {name: '{role}'}}
  auth.user.changepw:
    {area: auth, deletes: true, path: /v3/auth/user/changepw, json: {name: '{user}', password: '{text}'}}
  auth.user.grant: {area: auth, path: /v3/auth/user/grant, json: {user: '{user}', role: '{role}'}}
  auth.user.revoke: {area: auth, path: /v3/auth/user/revoke, json: {name: '{user}', role: '{role}'}}
  auth.user.delete: {area: auth, deletes: true, path: /v3/auth/user/delete, json: {name: '{user}'}}
  auth.role.grant:
    {area: auth, weight: 3, path: /v3/auth/role/grant, json: {name: '{role}', 'perm?': '{permission}'}}
  auth.role.revoke:
    {area: auth, path: /v3/auth/role/revoke,
     json: {role: '{role}', key: '{key}', 'range_end?': '{later|base64}'}}
  auth.role.delete: {area: auth, deletes: true, path: /v3/auth/role/delete, json: {role: '{role}'}}
  auth.user.get: {area: auth, mutation: false, path: /v3/auth/user/get, json: {name: '{user}'}}
  auth.role.get: {area: auth, mutation: false, path: /v3/auth/role/get, json: {role: '{role}'}}
  auth.user.list: {area: auth, mutation: false, path: /v3/auth/user/list, json: {}}
  auth.role.list: {area: auth, mutation: false, path: /v3/auth/role/list, json: {}}

  maintenance.defragment:
    {area: kv, deletes: true, path: /v3/maintenance/defragment, json: {},
     left_out: it stalls a node}
  maintenance.alarm: {left_out: it can stop all writes}
  maintenance.status: {mutation: false, left_out: it is about one node}
  maintenance.hash: {mutation: false, left_out: it is about one node}
  maintenance.snapshot: {mutation: false, left_out: its response is a stream}
  maintenance.transfer-leadership: {left_out: it changes the cluster's members or leader}
  maintenance.downgrade: {left_out: it changes the whole server}
  cluster.member: {left_out: it changes the cluster's members or leader}
  auth.enable: {left_out: it may change who has access}
  auth.disable: {left_out: it may change who has access}
  auth.authenticate: {left_out: it handles credentials}
  watch: {mutation: false, left_out: it waits for events; the workload 'watch' tests it}
  election.proclaim: {left_out: it needs the whole response to a campaign}
  election.resign: {left_out: it needs the whole response to a campaign}
  election.observe: {mutation: false, left_out: it waits for events}
