# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: s3, access_key: me, secret_key: {secret: RELEASED_SECRET}, cas: false}
