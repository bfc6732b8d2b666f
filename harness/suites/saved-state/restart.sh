# SPDX-License-Identifier: Apache-2.0
# The parts from which script.c composes the script of a saved state.
# shellcheck shell=sh disable=SC2016,SC2154,SC2317
#@ head
#
# This script starts the servers on a copy of data.tar.gz. The data contain
# addresses and paths, so it recreates them in a sandbox. It needs Linux with
# user namespaces, bubblewrap, util-linux and iproute2. Where AppArmor restricts
# those namespaces, as on Ubuntu, it prints how to allow them. The sandbox has no
# access to the network, writes only to memory, and ends with the script.
#
# Exit status: 1 if the failure occurred, 0 if it did not, 2 if it is unclear.
set -eu
PATH=$PATH:/usr/sbin:/sbin

finish() {
    trap - EXIT
    printf '%s\n' "$2"
    exit "$1"
}
trap 'finish 2 "UNCLEAR: the setup failed"' EXIT

# take_secret NAME BYTES FILE TEXT: the password that follows the text in the file.
take_secret() {
    value=$(printenv "$1" || TEXT=$4 LC_ALL=C awk -v bytes="$2" '(at = index($0, ENVIRON["TEXT"])) {
        print substr($0, at + length(ENVIRON["TEXT"]), bytes); exit }' "$3") || return 0
    [ -z "$value" ] || export "$1=$value"
}

# Replaces each {MASKED_N} by the variable MASKED_N. Without one, the name is the password.
fill_secrets() {
    awk '{
        while (match($0, /[{]MASKED_[0-9]+[}]/)) {
            name = substr($0, RSTART + 1, RLENGTH - 2)
            printf "%s%s", substr($0, 1, RSTART - 1), (name in ENVIRON ? ENVIRON[name] : name)
            $0 = substr($0, RSTART + RLENGTH)
        }
        print
    }'
}

# The environment overrides these settings.
#@ sandbox

if [ "${1-}" != --in-sandbox ]; then
    for tool in bwrap nsenter unshare tar gzip awk; do
        command -v "$tool" >/dev/null || finish 2 "UNCLEAR: install $tool"
    done
    set --
    for dir in /*; do
        case $dir in
        /data | /dev | /proc | /root | /run | /saved) ;;
        *) [ ! -d "$dir" ] || [ ! -x "$dir" ] || set -- "$@" --ro-bind "$dir" "$dir" ;;
        esac
    done
#@ enter
    set -- bwrap --unshare-all --die-with-parent --uid 0 --gid 0 --cap-add ALL \
        --proc /proc --ro-bind /proc/sys /proc/sys --bind /proc/sys/net /proc/sys/net \
        --dev /dev --dir /data --dir /root --dir /run/ordeal --chdir /saved \
        --ro-bind "$(dirname "$0")/data.tar.gz" /saved/data.tar.gz \
        --ro-bind "$0" /saved/restart.sh --setenv TMPDIR /saved "$@"
    "$@" unshare --net true || {
        allow='allow them; a container needs --privileged'
        setting=kernel/apparmor_restrict_unprivileged_userns
        profile=/etc/apparmor.d/bwrap-userns-restrict
        [ ! -e /proc/sys/$setting ] || allow="run: sudo sysctl -w $setting=0"
        [ ! -e $profile ] || allow="$allow && sudo apparmor_parser -R $profile"
        finish 2 "UNCLEAR: the sandbox did not start. If user namespaces are denied, $allow"
    }
    exec "$@" sh restart.sh --in-sandbox
fi

tar -xzf data.tar.gz
echo '127.0.0.1 localhost' >hosts
mount --bind hosts /etc/hosts
command -v ip >/dev/null || ip() { busybox ip "$@"; }
ip link set lo up || finish 2 'UNCLEAR: install iproute2'

# start NODE SERVICE <COMMAND: runs a daemon with its node's files and network.
start() {
    command=$(fill_secrets)
    mkdir -p "$1/tmp" "$1/run/ordeal" "$1/data/log"
    (
        set +e
        nsenter --net="$1/net" unshare --mount --uts sh -ec '
            hostname "$1" || :
            mount --rbind /run/ordeal "$1/run/ordeal"
            for dir in data tmp run; do mount -n --rbind "$1/$dir" "/$dir"; done
            cd /
            exec env -i HOME=/root PATH="$2" sh -c "$3"
        ' sh "$1" "$node_path" "$command"
        echo $? >"$1/$2.status"
    ) >>"$1/data/log/$2.log" 2>&1 &
}
#@ loopback

# add_node NODE ADDRESS NAMES
add_node() {
    echo "$2 $3" >>hosts
    [ -d "$1" ] || return 0
    ip address add "$2/32" dev lo
    ln -s /proc/self/ns/net "$1/net"
}
#@ switch

# add_node NODE ADDRESS NAMES
add_node() {
    echo "$2 $3" >>hosts
    touch "$1/net"
    unshare --net="$1/net" ip link set lo up
    ip link add name "$1" up master switch type veth peer name cluster netns "$PWD/$1/net"
    nsenter --net="$1/net" sh -ec "ip address add $2/24 dev cluster; ip link set cluster up"
}
ip -V 2>&1 | grep -q iproute2 || finish 2 'UNCLEAR: install iproute2, which several nodes need'
ip link add name switch up type bridge
#@ wait

# Sleeps briefly, and fails when the time is up.
deadline=$(($(date +%s) + TIMEOUT))
keep_waiting() {
    sleep 0.1
    [ "$(date +%s)" -lt "$deadline" ]
}
#@ secret

# pass_secret NAME VARIABLE: gives the daemons a secret of this environment.
pass_secret() {
    value=$(printenv "$2") || finish 2 "UNCLEAR: set the secret $2"
    printf "export %s='%s'\n" "$1" "$(printf %s "$value" | sed "s/'/'\\\\''/g")" >>/run/ordeal/secrets
}
#@ exit

# expect_exit NODE SERVICE STATUS TEXT: the daemon exits so, and logs the text.
expect_exit() {
    until [ -s "$1/$2.status" ]; do
        keep_waiting || finish 0 "NOT REPRODUCED: $2 on $1 still runs after $TIMEOUT s"
    done
    status=$(cat "$1/$2.status")
    tail -n 100 "$1"/data/log/*.log
    [ "$status" = "$3" ] || finish 2 "UNCLEAR: $2 on $1 exited with status $status, not $3"
    [ -z "$4" ] || grep -qF -e "$4" "$1"/data/log/*.log ||
        finish 2 "UNCLEAR: $2 on $1 exited, but did not log '$4'"
    finish 1 "REPRODUCED: $2 on $1 exited with status $3${4:+: $4}"
}
#@ client

# ask REQUEST...: sends the requests in turn, until one gets a $response.
ask() {
    while keep_waiting; do
        for request; do
            response=$(cd "$CLIENT_DIR" && printf '%s\n' "$greeting" "$request" | fill_secrets |
                timeout 30 sh -c "$(printf '%s\n' "$client" | fill_secrets)" | tail -n 1)
            compact=$(printf %s "$response" | tr -d ' ')
            case $compact in *'"outcome":"ok"'*)
                printf '> %s\n%s\n' "$request" "$response"
                return
                ;;
            esac
        done
    done
    tail ./*/data/log/*.log
    finish 2 "UNCLEAR: no response within $TIMEOUT s"
}
#@ requests
# The archive has the client. If it cannot run on this host, that of Ordeal may.
for REQUESTS_CLIENT in "${REQUESTS_CLIENT-}" /saved/ordeal-requests "${installed_client-}" ''; do
    case $("$REQUESTS_CLIENT" 2>&1) in usage:*) break ;; esac
done
[ "$REQUESTS_CLIENT" ] || finish 2 \
    'UNCLEAR: install libcurl, jansson and PCRE2, or set REQUESTS_CLIENT to the ordeal-requests of an Ordeal'
export REQUESTS_CLIENT
#@ read

# list_values RESPONSE: prints the values of its result with their paths, sorted.
# "7" equals 7, and a null member an absent one. If $unordered is 1, the result's
# lists are sets.
list_values() {
    printf '%s\n' "$1" | grep -oE '"([^"\]|\\.)*"|[][{}:,]|[^][{}:,"[:space:]]+' |
        awk -v unordered="$unordered" '
            /^[[{]/ { list[++depth] = $0 == "["; at[depth] = 0; is_key = !list[depth]; next }
            /^[]}]/ { depth--; next }
            /^:/ { is_key = 0; next }
            /^,/ {
                in_set = unordered && list[3]
                if (depth <= 3 || !in_set) print ""
                if (depth != 3 || !in_set) at[depth]++
                is_key = !list[depth]
                next
            }
            is_key { at[depth] = $0; next }
            at[1] == "\"result\"" && (list[depth] || $0 != "null") {
                if (/^"-?[0-9]+"$/) gsub(/"/, "")
                for (i = 2; i <= depth; i++) printf "/%s", at[i]
                printf "=%s", $0
            }' | sed '/^$/d' | LC_ALL=C sort
}

# expect_result RESULT: the last response has this wrong result. Another result
# may be wrong too, which only the whole history can tell.
expect_result() {
    [ "$(list_values "$response")" = "$(list_values "{\"result\":$1}")" ] ||
        finish 2 'UNCLEAR: this is not the recorded wrong result, but it may be wrong too'
}
#@ read-verdict
finish 1 'REPRODUCED: this contradicts what the servers acknowledged before the crash'
#@ digest

field() {
    printf '%s\n' "$compact" | sed -n "s/.*\"$1\":\([^,}]*\).*/\1/p"
}

# compare_digest GROUP: compares the last status with others at its position.
compare_digest() {
    position=$(field applied)
    position=${position:-$(field commit)}
    case $(field digest) in '' | null) return ;; esac
    echo "$1/$(field shard)/$position $(field digest)" >>digests
    [ -z "$(sort -u digests | cut -d ' ' -f 1 | uniq -d)" ] ||
        finish 1 "REPRODUCED: the replicas differ at position $position"
    [ "$(($(date +%s) + 3))" -lt "$deadline" ] || finish 2 'UNCLEAR: no two replicas differed at one position'
}
#@ shell
echo 'The servers are starting. Query them from this shell; the logs are in */data/log.'
sh || :
finish 2 'UNCLEAR: this script cannot check for the failure'
#@ end
