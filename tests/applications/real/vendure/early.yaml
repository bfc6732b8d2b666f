# SPDX-License-Identifier: Apache-2.0
# The same shop allocates its stock in the request that checks it, so that request is the effect.
name: ./vendure
knobs: {allocate: [early]}
protocol:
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
          effect: true
          refused: [{body: insufficient stock}]
        - path: /shop-api
          headers: {Authorization: 'Bearer {session_token}'}
          json: {query: 'mutation { addPaymentToOrder(input: { method: "invoice", metadata: { } }) { ... on Order { code } } }'}
          value: /data/addPaymentToOrder/code
      usage:
        path: /admin-api
        headers: {Authorization: 'Bearer {admin}'}
        json: {query: '{ productVariant(id: {variant}) { stockLevels { stockAllocated } } }'}
        value: /data/productVariant/stockLevels/0/stockAllocated
