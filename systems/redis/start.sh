#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# start.sh configure DATA NODE ADDRESS FIRST ...: writes the configurations, once;
# Redis itself changes them when another node becomes primary.
# start.sh wait DATA ADDRESS ...: until the sentinel knows all others.
# start.sh run DATA: Redis, for users' files that replace 'start'.
set -eu
what=$1 data=$2
if [ "$what" = configure ]; then
    address=$4 first=$5
    {
        echo 'bind 0.0.0.0'
        echo 'protected-mode no'
        echo "replica-announce-ip $address"
        echo "dir $data"
        echo 'appendonly yes'
        echo 'appendfsync always'
        [ "$address" = "$first" ] || echo "replicaof $first 6379"
    } >"$data/redis.conf"
    {
        echo 'bind 0.0.0.0'
        echo 'port 26379'
        echo 'protected-mode no'
        echo "sentinel announce-ip $address"
        echo "dir $data"
        echo "sentinel monitor m $first 6379 2"
        echo 'sentinel down-after-milliseconds m 3000'
        echo 'sentinel failover-timeout m 10000'
    } >"$data/sentinel.conf"
    sync "$data/redis.conf" "$data/sentinel.conf" "$data" # or a power cut empties them
    exit
fi
if [ "$what" = wait ]; then
    others=$(($# - 3))
    until printf 'SENTINEL MASTER m\r\n' | busybox nc -w 1 127.0.0.1 26379 | tr -d '\r' |
        awk -v others=$others '
            last == "num-slaves" && $0 == others { found++ }
            last == "num-other-sentinels" && $0 == others { found++ }
            !/^\$/ { last = $0 }
            END { exit found != 2 }'; do
        sleep 0.5
    done
    exit
fi
exec /data/opt/redis-server "$data/redis.conf"
