# SPDX-License-Identifier: Apache-2.0
name: ./tickets/for-good.yaml
protocol:
  name: http
  setup: {each: resource, path: '/act/find/{resource}', captures: {event: /value}}
  requests:
    reservations:
      reserve: {method: POST, path: '/act/reserve/{event}/{holder}', succeeded: /value}
