#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if a SET with a malformed digest gets two replies, so that the next command gets
# the second. It needs Redis 8.4 or later.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

start_redis
last=$(printf 'set k old\nset k new ifdeq a get\necho mine\n' | redis --raw | grep . | tail -n 1)
echo "the reply to 'echo mine' is: $last"
[ "$last" = mine ]
