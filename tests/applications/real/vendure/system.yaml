# SPDX-License-Identifier: Apache-2.0
# A Vendure shop with one item of each product. It checks the stock before the payment and allocates
# it afterwards, so concurrent checkouts buy the same item. See early.yaml.
name: vendure
binary: app
recovery_s: 120 # it starts slowly
files: {/data/opt/shop.js: shop.js}
knobs: {allocate: [default]}
env:
  ALLOCATE: '{allocate}'
  DATABASE_URL: '{db.url}'
  HOST: 0.0.0.0
  PORT: '3000'
  NODE_PATH: /data/opt/binary/node_modules
  VENDURE_DISABLE_TELEMETRY: 'true'
roles:
  db: {database: postgres, init: node /data/opt/shop.js populate}
  api: {start: exec node /data/opt/shop.js, ports: [3000]}
workloads:
  reservations: {params: {attempt_timeout_ms: 10000}} # a checkout takes hundreds of queries
protocol:
  name: http
  status: {path: /health}
  login:
    path: /admin-api
    json: {query: 'mutation { login(username: "admin", password: "not-a-secret") { __typename } }'}
    captures: {admin: 'header:vendure-auth-token'}
  setup:
    - each: resource
      path: /admin-api
      headers: {Authorization: 'Bearer {admin}'}
      json:
        query: 'mutation($p: CreateProductInput!) { createProduct(input: $p) { id } }'
        variables: {p: {translations: [{languageCode: en, name: 'p{resource}', slug: 'p{resource}', description: ''}]}}
      captures: {product: /data/createProduct/id}
    - each: resource
      path: /admin-api
      headers: {Authorization: 'Bearer {admin}'}
      json:
        query: 'mutation($v: CreateProductVariantInput!) { createProductVariants(input: [$v]) { id } }'
        variables:
          v: {productId: '{product}', sku: 'p{resource}', price: 100, stockOnHand: 1, translations: [{languageCode: en, name: item}]}
      captures: {variant: /data/createProductVariants/0/id}
  requests:
    reservations:
      reserve:
        - path: /shop-api
          json: {query: 'mutation { addItemToOrder(productVariantId: {variant}, quantity: 1) { __typename } }'}
          captures: {session_token: 'header:vendure-auth-token'}
          refused: [{/data/addItemToOrder/__typename: InsufficientStockError}]
        - path: /shop-api
          headers: {Authorization: 'Bearer {session_token}'}
          json:
            query: 'mutation($c: CreateCustomerInput!) { setCustomerForOrder(input: $c) { __typename } }'
            variables: {c: {emailAddress: 'c{holder}@example.org', firstName: A, lastName: B}}
        - path: /shop-api
          headers: {Authorization: 'Bearer {session_token}'}
          json: {query: 'mutation { setOrderShippingMethod(shippingMethodId: [1]) { __typename } }'}
        - path: /shop-api
          headers: {Authorization: 'Bearer {session_token}'}
          json: {query: 'mutation { transitionOrderToState(state: "ArrangingPayment") { __typename ... on OrderStateTransitionError { transitionError } } }'}
          refused: [{body: insufficient stock}]
        - path: /shop-api
          headers: {Authorization: 'Bearer {session_token}'}
          json: {query: 'mutation { addPaymentToOrder(input: { method: "invoice", metadata: { } }) { ... on Order { code } } }'}
          effect: true
          value: /data/addPaymentToOrder/code
      usage:
        path: /admin-api
        headers: {Authorization: 'Bearer {admin}'}
        json: {query: '{ productVariant(id: {variant}) { stockLevels { stockAllocated } } }'}
        value: /data/productVariant/stockLevels/0/stockAllocated
