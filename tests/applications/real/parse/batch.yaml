# SPDX-License-Identifier: Apache-2.0
# The same increment inside a batch, whose request id Parse Server ignores.
name: ./parse
protocol:
  requests:
    counter:
      add:
        path: /parse/batch
        json:
          requests:
            - {method: PUT, path: '/parse/classes/Score/{score}', body: {points: {__op: Increment, amount: '{value}'}}}
        ok: [/0/success]
      read: {path: '/parse/classes/Score/{score}', value: /points}
