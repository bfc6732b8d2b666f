#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if a restart loses the consumer that an XCLAIM without effect has created, or with
# the argument 'read', an XREADGROUP that got nothing.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

consumers() { redis xinfo groups s | sed -n '/^consumers$/{n;p;}'; }

start_redis
redis xgroup create s g 0 mkstream >/dev/null
case ${1-} in
read) redis xreadgroup group g c streams s '>' ;;
*) redis xclaim s g c 0 1-1 ;;
esac >/dev/null
before=$(consumers)
kill_redis
start_redis
echo "consumers: $before before the kill, $(consumers) after it"
[ "$before" = "$(consumers)" ]
