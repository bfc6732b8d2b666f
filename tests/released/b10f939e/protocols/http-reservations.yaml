# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
ports: [8000]
remembers: {requests_per_client: 100, reuse: refused}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  duplicate: header:Idempotent-Replayed
  in_progress: [425]
  reused: [422]
  requests:
    reservations:
      reserve:
        path: /seats/{resource}/bookings
        json: {customer: '{holder}', ttl_ms: '{ttl_ms}'}
        value: /booking
        result: {token: /booking}
        refused: [409]
      confirm: {method: PUT, path: '/seats/{resource}/bookings/{reservation}', refused: [404]}
      release: {method: DELETE, path: '/seats/{resource}/bookings/{reservation}', refused: [404]}
      read: {path: '/seats/{resource}', value: /customer}
