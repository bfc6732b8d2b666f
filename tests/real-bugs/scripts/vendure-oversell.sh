#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if two customers of a Vendure shop pay for its only item. Both begin their payment
# before either ends it; no requests overlap. It needs jq:
#   pg_virtualenv vendure-oversell.sh vendure/app
shop=$(realpath "$(dirname "$0")/../../applications/real/vendure/shop.js")
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
DATABASE_URL=$(database_url)
export DATABASE_URL NODE_PATH="$app/node_modules" HOST=127.0.0.1 PORT=23000 VENDURE_DISABLE_TELEMETRY=true
node "$shop" populate >server.log 2>&1 || give_up 'the shop cannot be populated'
serve http://$HOST:$PORT/health node "$shop"

# mutate USER API MUTATION: prints its result, and keeps the user's session in a file.
mutate() {
    touch "$1"
    jq -n --arg text "mutation { it: $3 }" '{query: $text}' |
        http -D headers -H "@$1" -d @- "http://$HOST:$PORT/$2-api" | jq -c '.data.it // .'
    sed -n 's/^vendure-auth-token:/Authorization: Bearer/p' headers | tr -d '\r' >token
    [ ! -s token ] || mv token "$1"
}

names='translations: [{languageCode: en, name: "last", slug: "last", description: ""}]'
mutate admin admin 'login(username: "admin", password: "not-a-secret") { __typename }'
mutate admin admin "createProduct(input: {$names}) { id }"
mutate admin admin 'createProductVariants(input: [{productId: 1, sku: "last", price: 100, stockOnHand: 1,
    translations: [{languageCode: en, name: "last"}]}]) { stockLevels { stockOnHand } }'
for user in ann bob; do
    mutate $user shop 'addItemToOrder(productVariantId: 1, quantity: 1) { __typename }'
    mutate $user shop "setCustomerForOrder(input: {emailAddress: \"$user@example.org\", firstName: \"$user\", lastName: \"B\"}) { __typename }"
    mutate $user shop 'setOrderShippingMethod(shippingMethodId: [1]) { __typename }'
    mutate $user shop 'transitionOrderToState(state: "ArrangingPayment") { __typename }'
done
for user in ann bob; do
    mutate $user shop 'addPaymentToOrder(input: {method: "invoice", metadata: {}}) { ... on Order { code state } }'
done | tee orders
grep -q PaymentSettled orders || give_up 'nobody could pay'
[ "$(grep -c PaymentSettled orders)" = 1 ]
