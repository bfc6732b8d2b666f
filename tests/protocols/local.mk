# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/consul.yaml %D%/etcd-gateway.yaml \
	%D%/minio.yaml %D%/mysql.yaml \
	%D%/seaweedfs-s3.yaml %D%/forgetful.py %D%/store.py
EXTRA_DIST += %D%/drivers.py %D%/driver-servers.sh %D%/unruly.py
EXTRA_DIST += tests/styles/server.py tests/styles/styles.yaml
