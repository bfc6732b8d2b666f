# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/README.md %D%/current-checksum.yaml %D%/one-block.yaml \
	%D%/stale-cache.yaml %D%/stale-snapshot.yaml \
	%D%/raft/revisions.py %D%/raft/system.yaml \
	%D%/store/server.py %D%/store/store.py %D%/store/system.yaml
