# SPDX-License-Identifier: Apache-2.0
# The keys of system.yaml for each style of server.py. 'finds' matches the finding of its bug.
stripe: # forms, and pages by a cursor
  finds: duplicate
  remembers: {for: 24h}
  protocol:
    headers: {Idempotency-Key: '{operation}'}
    requests:
      set:
        add: {path: /v1/charges, form: {customer: '{key}', amount: '{value}', metadata: {email: a+b@example.org}}}
        read:
          path: /v1/charges
          query: {customer: '{key}', starting_after: '{cursor}'}
          value: /data/*/amount
          next: {cursor: /data/-1/id, while: /has_more}
adyen: # a refusal inside a 200
  finds: duplicate
  remembers: {for: 168h}
  workloads: &pay {pay: {model: none, operations: {pay: {args: {amount: {range: [1, 900]}}}}}}
  protocol:
    headers: {Idempotency-Key: '{operation}'}
    requests:
      pay:
        pay: {path: /payments, json: {amount: {value: '{amount}'}}, value: /pspReference, refused: [{/resultCode: Refused}]}
square: # a key in the body, and a secret inside a header
  finds: duplicate
  remembers: {for: 24h, reuse: refused}
  workloads: *pay
  protocol:
    headers: {Authorization: 'Bearer ${secret:STYLES_KEY}'}
    reused: [{status: 400, /errors/0/code: IDEMPOTENCY_KEY_REUSED}]
    requests:
      pay:
        pay: {path: /v2/payments, json: {idempotency_key: '{operation}', amount: '{amount}'}, value: /payment/id}
ec2: # XML; it checks no signatures
  finds: duplicate
  remembers: {for: 24h, reuse: refused}
  workloads: *pay
  protocol:
    reused: [{status: 400, body: IdempotentParameterMismatch}]
    requests:
      pay:
        pay: {path: /, form: {Action: RunInstances, MaxCount: '{amount}', ClientToken: '{operation}'}, value: body, match: '<instanceId>(.*?)<'}
paypal: # OAuth tokens that expire, and ids that the server chooses
  finds: duplicate|too high
  remembers: {for: 6h}
  protocol:
    user: shop
    password: {secret: STYLES_PASSWORD}
    login: {path: /oauth2/token, form: {grant_type: client_credentials}, captures: {token: /access_token}}
    headers: {Authorization: 'Bearer {token}', PayPal-Request-Id: '{operation|uuid}'}
    setup: &wallet {each: key, method: POST, path: /wallets, captures: {wallet: /id}}
    requests: &wallets
      counter:
        add: {path: '/wallets/{wallet}', json: {amount: '{value}'}}
        read: {path: '/wallets/{wallet}', value: /balance}
couchdb: # a cookie, and a revision for each write
  finds: linearizable
  protocol:
    login: [{path: /_session, form: {name: admin, password: {secret: STYLES_PASSWORD}}}]
    requests:
      register:
        read: {path: '/db/{key}', value: /count, version: /_rev, absent: [404]}
        write: &put {method: PUT, path: '/db/{key}', json: {_rev: '{version}', count: '{value}'}, succeeded: /rev, mismatch: [409]}
        cas: *put
        delete: {method: DELETE, path: '/db/{key}?rev={version}', mismatch: [409]}
medusa: # a stock
  finds: double_allocation
  workloads: {reservations: {params: {stock: 3, ttl_ms: 0}}}
  protocol:
    setup: [{each: resource, path: /items, json: {quantity: 3}, captures: {item: /id}}]
    requests:
      reservations:
        reserve: {path: /reservations, json: {item: '{item}'}, value: /id, refused: [409]}
        release: {method: DELETE, path: '/reservations/{reservation}', refused: [404]}
google: # UUIDs as keys, and names with slashes
  finds: pool_leak
  remembers: {for: 1h}
  protocol:
    requests:
      reservations:
        reserve: {path: '/v1/holds?requestId={operation|uuid}', json: {item: '{resource}'}, value: /name, refused: [409]}
        release: {method: DELETE, path: '/v1/{reservation|path}?requestId={operation|uuid}', refused: [404]}
shopify: # GraphQL, which throttles inside a 200
  finds: duplicate|too high
  remembers: {for: 24h}
  protocol:
    requests:
      counter:
        add:
          path: /graphql
          json:
            query: 'mutation { adjust { userErrors { message } } }'
            variables: {key: '{operation}', item: '{key}', delta: '{value}'}
          fail: [{/errors/0/extensions/code: THROTTLED}]
        read: {path: /graphql, json: {query: 'query { level { quantity } }', variables: {item: '{key}'}}, value: /data/level/quantity}
azure: # 202, and a job to poll
  finds: linearizable|stale
  protocol:
    requests:
      register:
        read: {path: '/things/{key}', value: /count, absent: [404]}
        write:
          method: PUT
          path: /things/{key}
          json: {count: '{value}'}
          poll: {url: 'header:Azure-AsyncOperation', until: {/status: Succeeded}, fail: {/status: Failed}}
pretix: # a seat shows the id of its reservation; the key is quoted as in the IETF draft
  finds: stale_read
  remembers: {for: 24h}
  protocol:
    headers: {Idempotency-Key: '"{operation|uuid}"'}
    requests:
      reservations:
        reserve: {path: /cartpositions, json: {item: '{resource}'}, value: /id, refused: [409]}
        release: {method: DELETE, path: '/cartpositions/{reservation}', refused: [404]}
        read: {path: '/seats/{resource}', value: /cartposition}
kubernetes: # versions in the body, and gzip
  finds: linearizable
  protocol:
    requests:
      register:
        read: {path: '/configmaps/k{key}', value: /data/count, version: /metadata/resourceVersion, absent: [404]}
        write: {method: PATCH, path: '/configmaps/k{key}', json: {data: {count: '{value|text}'}}}
        cas:
          method: PUT
          path: /configmaps/k{key}
          json: {metadata: {resourceVersion: '{version}'}, data: {count: '{value|text}'}}
          mismatch: [409]
wallets: # no secret is on its disks, so they can be recorded
  finds: duplicate|too high
  remembers: {for: 6h}
  protocol: {headers: {PayPal-Request-Id: '{operation}'}, setup: *wallet, requests: *wallets}
ledger: # pages by offset, which are not a snapshot
  finds: bank
  protocol:
    requests:
      bank:
        transfer: {path: /transfers, json: {from: '{from}', to: '{to}', amount: '{amount}'}, refused: [409]}
        read: {path: '/accounts?offset={offset}', value: /accounts, next: {offset: 0}}
