# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/express-race.yaml %D%/middleware.yaml.in %D%/mongodb.yaml \
	%D%/nats.yaml %D%/orders.js %D%/prepare %D%/redis.yaml %D%/stuck-key.yaml
