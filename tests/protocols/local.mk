# SPDX-License-Identifier: Apache-2.0
TESTS += %D%/definite.py %D%/forgetful.sh %D%/mongodb-errors.py %D%/options.sh \
	%D%/outcomes.py
EXTRA_DIST += %D%/mongodb-errors.py %D%/options.sh %D%/outcomes.py %D%/servers.sh \
	%D%/consul.yaml %D%/etcd.yaml %D%/etcd-gateway.yaml %D%/minio.yaml \
	%D%/mysql.yaml %D%/nats.yaml %D%/postgres.yaml %D%/redis.yaml \
	%D%/seaweedfs-s3.yaml %D%/forgetful.sh %D%/forgetful.py %D%/definite.py
