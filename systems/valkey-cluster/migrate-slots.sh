#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# migrate-slots.sh CLI: this primary moves a few slots to other primaries.
# Valkey 9 migrates them atomically, other servers key by key.
set -eu
program=$1

cli() {
    "$program" -e "$@"
}

# A line of CLUSTER NODES is "ID HOST:PORT@BUS FLAGS ...", with slots from field 9.
own_slots() {
    echo "$members" | awk '/myself/ { for (i = 9; i <= NF; i++) if ($i !~ /^\[/)
        for (slot = bound[split($i, bound, "-")]; slot >= bound[1] + 0; slot--) print slot }'
}

# Prints "SLOT ID HOST PORT" for up to four slots with keys and four others.
# The protocol's shard_slots name the shards, so these stay.
choose_moves() {
    {
        cli -r 4 randomkey | sed -n 's/^./cluster keyslot &/p' | cli
        own_slots | shuf -n 4
    } | sort -u | grep -vxE '0|5461|10923' | while read -r slot; do
        echo "$members" | awk -v slot="$slot" '$3 == "master" && NF > 8 {
            split($2, address, "[:@]"); print slot, $1, address[1], address[2] }' | shuf -n 1
    done
}

# Prints the states of the latest $1 exports.  Each value follows its name.
export_states() {
    cli cluster getslotmigrations | awk '
        name == "operation" { operation = $0 }
        name == "state" && operation == "EXPORT" { print }
        { name = $0 }' | head -n "$1"
}

# https://valkey.io/topics/atomic-slot-migration/
migrate_atomically() {
    count=$(echo "$moves" | wc -l)
    echo "$moves" | while read -r slot target _; do
        cli cluster migrateslots slotsrange "$slot" "$slot" node "$target"
    done
    while states=$(export_states "$count") &&
        echo "$states" | grep -qvxE 'success|failed|cancelled|'; do
        sleep 0.2
    done
    [ "$(echo "$states" | grep -cx success)" = "$count" ] && return
    echo "not all $count exports succeeded: ${states:-no response}" | xargs >&2
    return 1
}

# https://valkey.io/commands/cluster-setslot/
migrate_keys() {
    echo "$moves" | while read -r slot target host port; do
        cli -h "$host" cluster setslot "$slot" importing "$(cli cluster myid)"
        cli cluster setslot "$slot" migrating "$target"
        while key=$(cli cluster getkeysinslot "$slot" 1); [ -n "$key" ]; do
            cli migrate "$host" "$port" "$key" 0 5000
        done
        cli -h "$host" cluster setslot "$slot" node "$target"
        cli cluster setslot "$slot" node "$target"
    done
}

members=$(cli cluster nodes)
moves=$(choose_moves)
if [ -z "$(own_slots)" ] || [ -z "$moves" ]; then
    echo 'this node has no slots, or knows no other primary' >&2
    exit 1
elif cli cluster help | grep -q MIGRATESLOTS; then
    migrate_atomically
else
    migrate_keys
fi
