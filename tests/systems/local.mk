# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/etcd-runs.yaml %D%/own-etcd/system.yaml \
	%D%/own-etcd/client.py
