# SPDX-License-Identifier: Apache-2.0
# Files are named one by one, so that binaries beside them stay out of archives.
EXTRA_DIST += %D%/README.md %D%/known/etcd.yaml %D%/known/zookeeper.yaml \
	%D%/etcd-revision.yaml %D%/etcd-snapshot-crash.yaml \
	%D%/libraft-figure8.yaml %D%/libraft-truncation.yaml %D%/ovsdb-twice.yaml \
	%D%/zookeeper-epoch.yaml %D%/zookeeper-sync-exception.yaml \
	%D%/libraft/bug %D%/libraft/client.py %D%/libraft/raftd.c \
	%D%/libraft/system.yaml \
	%D%/minio/client.py %D%/minio/policy.json %D%/minio/system.yaml \
	%D%/ovsdb/client.py %D%/ovsdb/db.ovsschema %D%/ovsdb/system.yaml
EXTRA_DIST += %D%/mongodb/system.yaml %D%/redis/system.yaml \
	%D%/rocksdb/store.py %D%/rocksdb/system.yaml
EXTRA_DIST += %D%/postgres-ids.yaml %D%/postgres/system.yaml
EXTRA_DIST += %D%/patroni-rewind.yaml
EXTRA_DIST += %D%/webdis-wrong-client.yaml %D%/webdis/system.yaml
EXTRA_DIST += %D%/redis-io-threads.yaml \
	%D%/redis/acked-before-logged.py
EXTRA_DIST += %D%/scripts/bullmq-half-open.js \
	%D%/scripts/celery-half-open.py \
	%D%/scripts/celery-lost-task.sh \
	%D%/scripts/graphile-worker-exit.js \
	%D%/scripts/kea-no-fsync.sh \
	%D%/scripts/mongodb-empty-journal.sh \
	%D%/scripts/parse-batch-retry.sh \
	%D%/scripts/parse-lost-write.sh \
	%D%/scripts/parse.sh \
	%D%/scripts/pouchdb-create-crash.sh \
	%D%/scripts/prefect-double-release.sh \
	%D%/scripts/prefect-leaked-slot.sh \
	%D%/scripts/etcd-api.sh \
	%D%/scripts/nats-restarts.py \
	%D%/scripts/redis-idle-claim.sh \
	%D%/scripts/redis-rewrite-pending.sh \
	%D%/scripts/redis-two-replies.sh \
	%D%/scripts/redis-torn-multi.sh \
	%D%/scripts/redis.sh \
	%D%/scripts/unsynced-write.sh \
	%D%/scripts/valkey-unrepairable-aof.sh \
	%D%/scripts/vendure-oversell.sh \
	%D%/scripts/web.sh
