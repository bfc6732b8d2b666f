# SPDX-License-Identifier: Apache-2.0
# The operations of catalog.py.
openapi: 3.0.3
info: {title: catalog, version: '1'}
paths:
  /catalog/get:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: &done {default: {description: a value}}}
  /catalog/lookup:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: *done}
  /catalog/create:
    post: {requestBody: {$ref: '#/components/requestBodies/price'}, responses: *done}
  /catalog/update:
    post: {requestBody: {$ref: '#/components/requestBodies/settings'}, responses: *done}
  /catalog/remove:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: *done}
  /catalog/annotate:
    post: {requestBody: {$ref: '#/components/requestBodies/note'}, responses: *done}
  /catalog/archive:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: *done}
  /catalog/tag:
    post: {requestBody: {$ref: '#/components/requestBodies/tag'}, responses: *done}
  /catalog/untag:
    post: {requestBody: {$ref: '#/components/requestBodies/tag'}, responses: *done}
  /catalog/restock:
    post: {requestBody: {$ref: '#/components/requestBodies/quantity'}, responses: *done}
  /catalog/sell:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: *done}
  /catalog/copy:
    post: {requestBody: {$ref: '#/components/requestBodies/name'}, responses: *done}
components:
  requestBodies:
    name:
      required: true
      content:
        application/json:
          schema:
            required: [name]
            properties: {name: {type: string}}
    price:
      required: true
      content:
        application/json:
          schema:
            required: [name, price]
            properties: {name: {type: string}, price: {type: integer}}
    settings:
      required: true
      content:
        application/json:
          schema:
            required: [name]
            properties: {name: {type: string}, price: {type: integer}, limit: {type: integer}, colour: {enum: [red, blue]}}
    note:
      required: true
      content:
        application/json:
          schema:
            required: [name, note]
            properties: {name: {type: string}, note: {type: string}}
    tag:
      required: true
      content:
        application/json:
          schema:
            required: [name, tag]
            properties: {name: {type: string}, tag: {type: string, enum: [new, sale, rare]}}
    quantity:
      required: true
      content:
        application/json:
          schema:
            required: [name, quantity]
            properties: {name: {type: string}, quantity: {type: integer, minimum: 1}}
