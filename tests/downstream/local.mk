# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += \
	%D%/libraries.sh \
	%D%/libraries/bullmq/app/app.js \
	%D%/libraries/bullmq/app/package.json \
	%D%/libraries/bullmq/system.yaml \
	%D%/libraries/dbos/app/app.js \
	%D%/libraries/dbos/app/package.json \
	%D%/libraries/dbos/system.yaml \
	%D%/libraries/graphile/app/app.js \
	%D%/libraries/graphile/app/package.json \
	%D%/libraries/graphile/system.yaml \
	%D%/libraries/kit.js \
	%D%/libraries/semaphore/app/client.js \
	%D%/libraries/semaphore/app/package.json \
	%D%/libraries/semaphore/system.yaml \
	%D%/libraries/stripe/app/app.js \
	%D%/libraries/stripe/app/package.json \
	%D%/libraries/stripe/system.yaml \
	%D%/obstacles.py \
	%D%/provider.py \
	%D%/service.py \
	%D%/shop/probe.py \
	%D%/shop/shop.py \
	%D%/shop/system.yaml \
	%D%/workers/workers.py
