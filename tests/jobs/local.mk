# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/story.py %D%/lasting.py %D%/revived.py \
	%D%/libraries/bullmq/app.js \
	%D%/libraries/bullmq/package.json \
	%D%/libraries/bullmq/system.yaml \
	%D%/libraries/celery/app.py \
	%D%/libraries/celery/system.yaml \
	%D%/libraries/graphile-worker/app.js \
	%D%/libraries/graphile-worker/package.json \
	%D%/libraries/graphile-worker/system.yaml \
	%D%/libraries/install.sh \
	%D%/libraries/kit.js \
	%D%/libraries/pg-boss/app.js \
	%D%/libraries/pg-boss/package.json \
	%D%/libraries/pg-boss/system.yaml \
	%D%/libraries/temporal/app.js \
	%D%/libraries/temporal/package.json \
	%D%/libraries/temporal/system.yaml \
	%D%/libraries/temporal/workflows.js
