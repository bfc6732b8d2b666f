#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if the repair tool gives up on an AOF with a torn tail. Valkey's programs must be
# first in PATH, under their names for Redis.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

start_redis
redis set a 1 >/dev/null
kill_redis
truncate -s +512 appendonlydir/*.incr.aof # a sector that was never written
trap 'rm -rf "$work"' EXIT
echo y | redis-check-aof --fix appendonlydir/appendonly.aof.manifest
