#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Redis applies half of a transaction whose write to the AOF was cut short.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

set_both() { printf 'multi\nset %s 1\nset %s 1\nexec\n' "$1" "$2" | redis >/dev/null; }

start_redis
set_both a b
kill_redis
truncate -s -18 appendonlydir/*.incr.aof # inside the second SET
for restart in 1 2; do
    [ $restart = 1 ] || kill_redis
    start_redis
    echo "restart $restart: a='$(redis get a)' b='$(redis get b)'"
    set_both c d
done
[ "$(redis get a)" = "$(redis get b)" ]
