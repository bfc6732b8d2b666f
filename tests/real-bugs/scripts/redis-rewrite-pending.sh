#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if a rewrite of the AOF as commands drops the pending entry of a deleted message.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

pending() { redis xpending s g | head -n 1; }
rewritten() { ls appendonlydir/*.base.aof && redis info persistence | grep 'aof_rewrite_in_progress:0'; }

start_redis
redis >/dev/null <<'END'
config set aof-use-rdb-preamble no
xadd s 1-1 a 1
xgroup create s g 0
xreadgroup group g c streams s >
xdel s 1-1
bgrewriteaof
END
await rewritten
before=$(pending)
kill_redis
start_redis
echo "pending: $before before the kill, $(pending) after it"
[ "$before" = "$(pending)" ]
