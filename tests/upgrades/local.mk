# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/lib.sh %D%/releases.py %D%/etcd/system.yaml %D%/etcd/images.yaml
