# SPDX-License-Identifier: Apache-2.0
openapi: 3.0.3
info: {title: shop, version: '1'}
paths:
  /items/{name}:
    parameters: [$ref: '#/components/parameters/name']
    get: {responses: {'200': {description: the item}}}
    put:
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [price]
              properties: {price: {type: integer}, colour: {type: string, enum: [red, blue]}}
      responses: {'200': {description: the item}}
    delete: {responses: {'200': {description: it is gone}}}
  /items/{name}/note:
    parameters: [$ref: '#/components/parameters/name']
    put:
      requestBody: {$ref: '#/components/requestBodies/text'}
      responses: {'200': {description: the item}}
  /items/{name}/archive:
    parameters: [$ref: '#/components/parameters/name']
    post: {responses: {'200': {description: the item}}}
  /items/{name}/tags:
    parameters: [$ref: '#/components/parameters/name']
    get: {responses: {'200': {description: in any order}}}
    post:
      requestBody: {$ref: '#/components/requestBodies/text'}
      responses: {'200': {description: the item}}
  /items/{name}/restock:
    parameters: [$ref: '#/components/parameters/name', $ref: '#/components/parameters/key']
    post: {responses: {'200': {description: the item}}}
  /items/{name}/sell:
    parameters: [$ref: '#/components/parameters/name', $ref: '#/components/parameters/key']
    post: {responses: {'200': {description: the item}}}
  /items/{name}/hold:
    parameters: [$ref: '#/components/parameters/name']
    get: {responses: {'200': {description: it expires by itself}}}
    post: {responses: {'200': {description: the item}}}
  /items/{name}/export:
    parameters: [$ref: '#/components/parameters/name']
    post: {responses: {'501': {description: always}}}
  /items/stats:
    get: {responses: {'200': {description: of this process}}}
components:
  parameters:
    name: {name: name, in: path, required: true, schema: {type: string}}
    key: {name: Idempotency-Key, in: header, required: true, schema: {type: string}}
  requestBodies:
    text:
      required: true
      content:
        application/json:
          schema: {type: object, required: [text], properties: {text: {type: string}}}
