# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Faults by hand on the cluster that is up: for scripts that source tap.sh.
# shellcheck disable=SC2154 # of tap.sh

# row FAULT: how the matrix injects it, as 'ordeal fault inject' takes it.
# shellcheck disable=SC2016
row() {
    case $1 in
    null | stop | pause | thread-stall | partition) echo "--target n1" ;;
    command) # without blanks, since callers split this into words
        echo '--target n2 act=mkdir${IFS}/run/x proof=test${IFS}-d${IFS}/run/x heal=rm${IFS}-rf${IFS}/run/x'
        ;;
    kill) echo "--target primary" ;;
    crash-point) echo "--target primary point=before-append within=40s" ;;
    clock-bump | clock-strobe | clock-drift | clock-freeze) echo "--target n2" ;;
    net-drop | net-hold | net-reset | net-drop-next) echo "--target n3" ;;
    net-drop-response) echo "--target all" ;;
    net-delay) echo "--target n3 delay=200ms" ;;
    net-loss | net-duplicate | net-corrupt | net-reorder)
        echo "--target n3 ${1#net-}=0.5"
        ;;
    data-rollback) echo "--target all" ;;
    net-rate) echo "--target n3 rate=64000" ;;
    power-cut | vm-reset | vm-pause | vm-throttle | vm-balloon | vm-nmi | \
        vm-link-down | vm-rollback | vm-stop | vm-kill | vm-replace | \
        vm-migrate | vm-evict | vm-unplug | vm-partition) echo "--target n2" ;;
    disk-error | disk-full | disk-slow | disk-stall | disk-lying-flush | \
        disk-corrupt | disk-stale) echo "--target n3" ;;
    disk-fill | fs-freeze | file-truncate | file-flip | file-rollback | \
        memory-pressure | cpu-pressure | netem) echo "--target n1" ;;
    *) return 1 ;;
    esac
}

# The records of the cluster that is up.
records() {
    "$ordeal" fault facts --format json >"$work/facts.json" &&
        json "$work/facts.json" 'j["records"]'
}

serves() {
    for _ in $(seq 60); do
        "$ordeal" status --format json >"$work/status.json" 2>/dev/null &&
            json_is "$work/status.json" \
                'sorted(n["role"] for n in j) == ["backup", "backup", "primary"]' \
                >/dev/null && return 0
        sleep 1
    done
    cat "$work/status.json"
    return 1
}

# Commands to all nodes, one after the other: the primary gets to work.
# It replaces its background shell, so that killing that ends the writes.
writes() {
    exec python3 - "$work/ports.json" <<'END' >/dev/null 2>&1
import json, sys, time, urllib.request
ports = [n["client_port"] for n in json.load(open(sys.argv[1]))]
for i in range(1, 400):
    for port in ports:
        body = json.dumps({"operation": "%032x" % (int(time.time() * 1e6) + port),
                           "client": 1, "command": "create_resource",
                           "resource": i}).encode()
        try:
            urllib.request.urlopen(urllib.request.Request(
                "http://127.0.0.1:%d/v1/command" % port, body,
                {"Content-Type": "application/json"}), timeout=1).read()
        except Exception:
            pass
    time.sleep(0.1)
END
}

# inject FAULT OPTION VALUE: with writers where there is nothing to harm without;
# a rollback needs files that changed some seconds ago, and since.
inject() {
    args=$(row "$1")
    writer=
    case $1 in
    crash-point | file-rollback)
        # Not in the background: 'status' would wait for the injection to end.
        "$ordeal" status --format json >"$work/ports.json"
        writes &
        writer=$!
        [ "$1" = crash-point ] || sleep 5
        ;;
    net-drop-response) "$ordeal" load reservation_contention --rate 20 >/dev/null ;;
    esac
    # shellcheck disable=SC2086
    "$ordeal" fault inject "$1" $args "$2" "$3" >"$work/injected" 2>&1
    injected=$?
    cat "$work/injected"
    [ -z "$writer" ] || kill "$writer" 2>/dev/null
    [ "$1" != net-drop-response ] || "$ordeal" load --stop >/dev/null 2>&1
    return "$injected"
}

# matrix_row FAULT: everything that is asked of it.
matrix_row() {
    inject "$1" --format text >"$work/row.inject" 2>&1 || {
        cat "$work/row.inject"
        id=$(sed -n 's/^fault \([0-9]*\) .*/\1/p' "$work/row.inject" | head -n 1)
        [ -n "$id" ] && "$ordeal" fault heal "$id"
        return 1
    }
    id=$(sed -n 's/^fault \([0-9]*\) .*/\1/p' "$work/row.inject" | head -n 1)
    "$ordeal" fault heal "$id" >"$work/row.heal" 2>&1 || {
        cat "$work/row.heal"
        return 1
    }
    grep -q 'its effect was confirmed' "$work/row.heal" || {
        cat "$work/row.heal"
        return 1
    }
    "$ordeal" fault heal "$id" >"$work/row.again" 2>&1 || {
        cat "$work/row.again"
        return 1
    }
}
