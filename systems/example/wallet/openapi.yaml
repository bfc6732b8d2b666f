# SPDX-License-Identifier: Apache-2.0
openapi: 3.1.0
info: {title: Wallets, version: '1'}
paths:
  /wallets/{id}:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      responses:
        '200': {description: 'The balance, as {"balance": 5}'}
  /wallets/{id}/topups:
    parameters: [{$ref: '#/components/parameters/id'}]
    post:
      parameters: [{name: Idempotency-Key, in: header, schema: {type: string}}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [amount]
              properties: {amount: {type: integer, minimum: 1, maximum: 1000}}
      responses:
        '201': {description: The top-up is stored}
  /wallets/{id}/label:
    parameters: [{$ref: '#/components/parameters/id'}]
    get:
      responses:
        '200': {description: 'The label, as {"text": "holiday"}'}
    put:
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties: {text: {type: string, minLength: 1, maxLength: 40}}
      responses:
        '200': {description: The label is stored}
components:
  parameters:
    id: {name: id, in: path, required: true, schema: {type: integer, format: int64, minimum: 0}}
