# SPDX-License-Identifier: Apache-2.0
# What 'ordeal system new' copies.
nobase_dist_pkgdata_DATA = docs/schemas/scenario.json docs/schemas/system.json \
	%D%/examples.yaml %D%/client.py %D%/server.py %D%/system.yaml \
	%D%/booking/api.py %D%/booking/schema.sql \
	%D%/booking/system.yaml \
	%D%/wallet/app.py %D%/wallet/openapi.yaml %D%/wallet/schema.sql \
	%D%/embedded/server.py %D%/embedded/store.py %D%/embedded/system.yaml \
	%D%/protocols/etcd.yaml %D%/protocols/mysql.yaml %D%/protocols/nats.yaml \
	%D%/protocols/postgres.yaml %D%/protocols/redis.yaml \
	%D%/go/client.go %D%/go/server.go %D%/go/system.yaml \
	%D%/grpc/kv.proto %D%/grpc/server.py %D%/grpc/system.yaml \
	%D%/java/Client.java %D%/java/Server.java %D%/java/system.yaml \
	%D%/jobs/api.py %D%/jobs/db.py %D%/jobs/schema.sql %D%/jobs/system.yaml \
	%D%/jobs/worker.py \
	%D%/payments/api.py %D%/payments/checker.py %D%/payments/client.py \
	%D%/payments/db.py %D%/payments/system.yaml \
	%D%/raft/client.py %D%/raft/ctl.py %D%/raft/failover.yaml \
	%D%/raft/server.py %D%/raft/storage.py %D%/raft/system.yaml \
	%D%/rust/client.rs %D%/rust/server.rs %D%/rust/system.yaml
nobase_dist_pkgdata_SCRIPTS = %D%/go/build.sh %D%/java/build.sh %D%/rust/build.sh
