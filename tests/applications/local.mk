# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += \
	%D%/checkout/server.py %D%/checkout/system.yaml \
	%D%/lists/server.py %D%/lists/system.yaml \
	%D%/real/install \
	%D%/real/kea/agent.conf %D%/real/kea/dhcp4.conf \
	%D%/real/kea/postgres.yaml %D%/real/kea/system.yaml \
	%D%/real/parse/batch.yaml %D%/real/parse/config.json \
	%D%/real/parse/no-crashes.yaml %D%/real/parse/system.yaml \
	%D%/real/prefect/system.yaml \
	%D%/real/vendure/early.yaml %D%/real/vendure/shop.js %D%/real/vendure/system.yaml \
	%D%/servers/etcd/system.yaml \
	%D%/servers/radicale/system.yaml \
	%D%/servers/json-server/package.json %D%/servers/json-server/system.yaml \
	%D%/shop/server.py \
	%D%/shop/system.yaml \
	%D%/wallet/env.example \
	%D%/wallet/migrations/1700000000000_init.sql \
	%D%/wallet/package.json \
	%D%/wallet/src/api.js \
	%D%/wallet/src/db.js \
	%D%/wallet/src/worker-bug.js \
	%D%/wallet/src/worker.js \
	%D%/wallet/system.yaml
