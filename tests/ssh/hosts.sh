#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The provider ssh against three OpenSSH servers.  The test, the driver and the
# servers live in a user namespace whose network has no way out.  Its user has
# all capabilities there but is not root, because sshd cannot run as root with a
# single uid; so 'sudo' is a script, and tests/ssh/machines.sh covers root.
# With the argument 'network', it runs only the gates' network row.
if [ "${1-}" != inside ]; then
    # shellcheck source=tests/lib/tap.sh
    . "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
    need namespaces ssh sshd busybox nft tc python3 vxlan linux:5.12
    unshare --map-user=1000 --map-group=1000 --keep-caps -mnpf --mount-proc \
        --kill-child "$0" inside "$@"
    exit
fi
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
PATH=$PATH:/usr/sbin:/sbin
switch=$ORDEAL_SRCDIR/tests/ssh/host
export HOME="$work" ORDEAL_SSH="$work/hosts.yaml" ORDEAL_PROVIDER=ssh
export SSH_AUTH_SOCK="$work/agent"
cd "$work" || exit 99

# ---- the machines ----

mkdir bin disk
echo "tester:x:1000:1000::$work:/bin/sh" >passwd
mount -n --bind passwd /etc/passwd || bail_out 'cannot replace /etc/passwd'
cat >bin/sudo <<END
#!/bin/sh
[ ! -e $work/disk/no-sudo ] || { echo 'sudo: a password is required' >&2; exit 1; }
shift
exec "\$@"
END
chmod +x bin/sudo
ip -batch - <<END
link set lo up
link add lan address 02:00:00:00:00:ff up type bridge
address add 192.0.2.1/24 dev lan
END
for key in file-key agent-key; do ssh-keygen -q -t ed25519 -N '' -f $key; done
cat ./*-key.pub >authorized_keys
{ ssh-agent -a "$SSH_AUTH_SOCK" && ssh-add agent-key; } >/dev/null 2>&1
for h in h1 h2 h3; do
    mkdir -p $h/disk
    echo mine >$h/disk/file
    ssh-keygen -q -t ed25519 -N '' -f $h/key
    echo "[192.0.2.1${h#h}]:2222 $(cat $h/key.pub)" >>known_hosts
    cat >$h/sshd_config <<END
Port 2222
HostKey $work/$h/key
PidFile $work/$h/sshd.pid
AuthorizedKeysFile $work/authorized_keys
StrictModes no
KexAlgorithms curve25519-sha256
SetEnv PATH=$work/bin:/usr/bin:/bin
END
done
# h2 is hardened, and its login prints a greeting.
cat >>h2/sshd_config <<'END'
DisableForwarding yes
MaxSessions 1
ForceCommand printf 'Welcome'; exec sh -c "$SSH_ORIGINAL_COMMAND"
END
# h3 is reached through h1, which partitions cut off from it.  The
# configuration would accept any key.
cat >included <<END
Host h2
    HostName 192.0.2.12
    IdentityFile none
Host h3
    HostName 192.0.2.13
    ProxyJump h1
END
cat >ssh_config <<END
Include $work/included
Host h1
    HostName 192.0.2.11
Host h1 h3
    IdentityFile $work/file-key
    IdentityAgent none
Host *
    User tester
    Port 2222
    UserKnownHostsFile $work/known_hosts
    GlobalKnownHostsFile /dev/null
    StrictHostKeyChecking no
    ControlPath $work/master-%n
END
chmod 600 included ssh_config
for h in h1 h2 h3; do "$switch" on "$work" $h || bail_out "$h: $(cat $h/log)"; done

on() {
    pid=$(cat "$1/pid")
    shift
    nsenter -t "$pid" -m -n -p --preserve-credentials "$@"
}

# settings LINE...: the file $ORDEAL_SSH.
settings() {
    printf '%s\n' "hosts: ${hosts:-[h1, h2, h3]}" 'ssh_config: ssh_config' \
        "directory: $work/disk" 'data: directory' "$@" >"$ORDEAL_SSH"
}

# Rules, queues, devices, UDP sockets, mounts, files and processes of all hosts.
state() {
    for h in h1 h2 h3; do
        on $h sh -c 'nft -s list ruleset; tc qdisc; ip -br link; ss -Hlnu
            wc -l </proc/mounts; find "$0"' "$work/disk"
        on $h ps -eo stat=,comm= | sed -n 's/^[^Z][^ ]* *//p'
    done
}
# The last login may take a moment to end.
as_before() {
    for _ in $(seq 100); do
        state | diff before - >difference && return
        sleep 0.1
    done
    cat difference
    return 1
}
says() { grep -hF -e "$1" out err || ! cat out err; }
not() { ! "$@"; }
faults_confirmed() {
    json_is runs/latest/manifest.json \
        "{f['fault'] for f in j['faults'] if f['effect'] == f['heal'] == 'confirmed'} == set('$1'.split())"
}

on h1 nft 'add table inet mine; add chain inet mine input { type filter hook input priority 0; };
    add rule inet mine input tcp dport 23 drop'
on h1 sh -c 'sleep 9999 &'
state >before
check "the hosts have their owner's rule, file and process" \
    test "$(grep -c 'dport 23\|disk/file\|^sleep' before)" = 5

if [ "${2-}" = network ]; then
    # shellcheck source=tests/lib/power-gate.sh
    . "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
    # shellcheck source=tests/lib/lost-response.sh
    . "$ORDEAL_SRCDIR/tests/lib/lost-response.sh"
    settings
    check_retry_twins ssh
    done_testing
fi

# ---- refusals ----

scenario() {
    name=$1
    shift
    printf '%s\n' "id: $name" 'system: replica' \
        'workload: {name: block_register, clients: 3, rate: 100}' 'nemesis:' '  faults:' >"$name.yaml"
    printf '    - %s\n' "$@" >>"$name.yaml"
}
refused() {
    scenario refused "{fault: $1, at: 1s}"
    "$ordeal" run refused.yaml --time 10s >out 2>err
    [ $? = 64 ] && says "$2"
}
invalid() {
    "$ordeal" doctor --provider ssh --quick >out 2>err
    [ $? = 64 ] && says "$1"
}

ORDEAL_SSH='' check 'there are no default hosts' invalid 'set ORDEAL_SSH'
hosts='[-oProxyCommand=false]' settings
check 'a host cannot be an option of ssh' invalid 'must be a destination'
hosts='[h1, h1]' settings
check 'a host is listed once' invalid 'h1 is listed twice'
hosts='' settings 'power_off: "true"'
check 'power needs both commands' invalid 'must be set together'
hosts='' settings 'deny: [vm_kill]'
check 'a misspelt fault is not accepted as denied' invalid "'vm_kill' is no fault or class"
settings 'deny: [crash]'
check 'the owner can deny a class' refused kill "under 'deny'"
settings 'deny: [pause]'
check 'the owner can deny a fault' refused pause "under 'deny'"
settings
check 'clock faults need permission' refused clock-bump "add 'clock' to 'allow'"
check 'pressure needs permission' refused memory-pressure "add 'pressure' to 'allow'"
check "the host's file system is not filled" refused disk-fill 'data: image'
check 'or frozen' refused fs-freeze 'data: image'
check 'power faults need the commands' refused vm-stop "set 'power_off'"
check 'faults of a hypervisor are refused' refused vm-pause 'hypervisor'
check 'and resets between nodes' refused net-reset "set 'links: clients'"
settings "power_off: touch $work/off" 'power_on: "true"'
check 'a power switch needs permission too' refused vm-kill "add 'power' to 'allow'"
check 'and is not used without it' not test -e off
settings
check 'and no host was asked for any of this' not grep Accepted h1/log h2/log h3/log

grep -v 192.0.2.12 known_hosts >fewer_hosts
cp fewer_hosts fewer_hosts.before
settings 'known_hosts: fewer_hosts'
on h1 mount -n --bind "$work/passwd" "$(command -v nft)"
: >h3/disk/no-sudo
# The user's own connection has accepted the key, and must not vouch for it.
check 'the user has a master connection' ssh -F ssh_config -fNM h2
check_status 'up fails on hosts that are not fit' 3 "$ordeal" up
check 'it names a missing program' says "host 'h1': it lacks nft"
check 'an unknown key' says "host 'h2': its host key, or that of its jump host, is not in known_hosts"
check 'and a sudo with a password' says "host 'h3': the user must be root"
check 'the key was not added' cmp fewer_hosts fewer_hosts.before
on h1 umount -n "$(command -v nft)"
rm h3/disk/no-sudo
ssh -F ssh_config -q -O exit h2

# ---- runs ----

settings
scenario both '{fault: kill, target: primary, at: 500ms, duration: 500ms}' \
    '{fault: partition, target: n1, at: 2s, duration: 1s}'
check_status 'a run with a crash and a partition passes' 0 "$ordeal" run both.yaml --time 5s
check 'both faults are proven' faults_confirmed 'kill partition'
check 'the console has the kill' grep -q 'signal 9' runs/latest/nodes/n1/console.log \
    runs/latest/nodes/n2/console.log runs/latest/nodes/n3/console.log
check 'the bundle names no host' not grep -r '192\.0\.2\.' runs/latest/
check 'the hosts are as before' as_before
scenario clients \
    '{fault: net-reset, target: all, links: clients, on: {event: ok, nth: 10}, until: {event: ok, nth: 10}}' \
    '{fault: net-drop-response, target: all, on: {fault: net-reset, step: proved_healed}, until: {event: ok, nth: 10}}' \
    '{fault: net-drop, target: all, links: clients, on: {fault: net-drop-response, step: proved_healed}, duration: 500ms}' \
    '{fault: end-window, on: {fault: net-drop, step: proved_healed}}'
echo '  budget: {nodes_down: all}' >>clients.yaml
check_status 'a run with faults on the links of clients passes' 0 "$ordeal" run clients.yaml --time 2m
check 'they are proven' faults_confirmed 'net-reset net-drop-response net-drop'
check 'the nodes reach the downstream service' "$ORDEAL_SRCDIR/tests/downstream/service.py" ssh
check 'and its relays end with the run' as_before

# long_run FAULT: starts a run, and returns while that fault is active on n1.
long_run() {
    scenario long "{fault: $1, target: n1, at: 100ms, duration: 200s}"
    rm -rf runs
    "$ordeal" run long.yaml --time 300s >long.out 2>&1 &
    run=$!
    for _ in $(seq 600); do
        ! grep -qs '"injected"' runs/current/faults.jsonl || return 0
        kill -0 $run 2>/dev/null || break
        sleep 0.1
    done
    bail_out "no $1: $(tail -n 1 long.out)"
}
kill_driver() {
    kill -KILL "$(json runs/current/status.json 'j["pid"]')"
    wait $run
}
in_n1() { on h1 "$work/disk/ordeal-node/ordeal-host" enter "$1"; }

long_run partition
check_status 'a second driver is refused' 3 "$ordeal" up --name second
check 'and learns which run has the hosts' says 'in use by run 20'
check "a node cannot write the host's files" not in_n1 'touch /usr/ordeal-test'
check 'or set its clock' in_n1 '[ $((0x$(sed -n "s/^CapBnd:.//p" /proc/self/status) >> 25 & 1)) = 0 ]'
kill_driver
check 'after kill -9 the partition is still there' in_n1 'nft list tables | grep ordeal_'
check "but not in the host's firewall" not on h1 sh -c 'nft list tables | grep ordeal_'
check_status 'recover succeeds' 0 "$ordeal" recover
check 'it proves the heal' says 'partition: undone, heal confirmed'
check 'and collects the logs' test -s "$(echo runs/*/*/nodes/n3/console.log)"
check 'no rule, process or file is left' as_before

[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing

check_status 'doctor passes' 0 "$ordeal" doctor --provider ssh
check 'and describes each host' says 'h3 (192.0.2.13, Linux'

check_status 'up' 0 "$ordeal" up
check_status 'exec passes the exit status on' 7 "$ordeal" exec n3 sh -c 'hostname; exit 7'
check 'and runs in the node' says n3
check_status 'status' 0 "$ordeal" status
check 'finds a primary' says primary
settings 'allow: [pressure]'
check_status 'an edit of the settings does not reach a cluster that is up' 3 \
    "$ordeal" fault inject cpu-pressure
check 'and the refusal has its reason' says "add 'pressure' to 'allow'"
settings
check 'a session is killed' on h1 sh -c \
    'kill $(ps -eo pid=,args= | awk "/ordeal-host [l]ink/ { print \$1 }")'
check 'the driver logs in again after it lost a session' "$ordeal" fault inject kill --target n1
check_status 'down' 0 "$ordeal" down

check_status 'a system with a client program passes two trials' 0 "$ordeal" run \
    "$ORDEAL_SRCDIR/tests/raft" --workload register --nemesis pause,partition --time 15s \
    --rate 30 --trials 2
check 'on nodes that were reset' not says 'new nodes'

check_status 'a planted bug stops the run at its violation' 1 "$ordeal" run \
    reservation_contention-control --window 10m --bug double-allocation --stop-on-violation
check 'and the hosts are as before' as_before

settings "power_off: $switch off $work \$ORDEAL_HOST" "power_on: $switch on $work \$ORDEAL_HOST" \
    'allow: [power]'
scenario power '{fault: vm-stop, target: n2, at: 1s, duration: 2s}'
check_status 'a power cycle passes' 0 "$ordeal" run power.yaml --time 20s
check 'and is proven' faults_confirmed vm-stop
sed -i 's/n2, at: 1s, duration: 2s/n2, at: 1s, duration: 200s/' power.yaml
"$ordeal" run power.yaml --time 300s >long.out 2>&1 &
run=$!
while [ -e h2/sshd.pid ] && kill -0 $run; do sleep 0.1; done
kill_driver
check_status 'recover switches a host on again' 0 "$ordeal" recover
state | grep -v '^eth0@' >now
check 'and cleans it' sh -c "grep -v '^eth0@' before | diff - now"
state >before

settings 'lease: 5s'
long_run pause
kill_driver
check 'without recover the hosts clean themselves when the lease expires' as_before
check_status 'recover then succeeds too' 0 "$ordeal" recover

settings
on h2 nft 'add table inet wall; add chain inet wall input { type filter hook input priority 0; };
    add rule inet wall input udp dport 14790 drop'
check_status 'a firewall between the hosts fails the start' 3 "$ordeal" up
check 'with the port to open' says 'open UDP port 14790'
on h2 nft delete table inet wall

for h in h1 h2 h3; do on $h ip address add "2001:db8::${h#h}/64" dev eth0 nodad; done
hosts="[{host: h1, address: '2001:db8::1'}, {host: h2, address: '2001:db8::2'}]" settings
check_status 'hosts can reach each other over IPv6' 0 "$ordeal" doctor --provider ssh

hosts='' settings 'deny: [netem]'
check_status 'a hunt with two lanes passes' 0 "$ordeal" hunt replica --budget 45s --lanes 2 \
    --nemesis none --workload reservation_contention
check 'it takes one' grep '^lanes  *1\.0 .*limited by: hosts' "$work/out"
check 'and no trial finds its hosts in use' not grep -r 'in use by' runs
cat >suite.yaml <<END
id: two
runs:
  - {scenario: reservation_contention-control, window: 10s}
  - {scenario: block_register-control, window: 10s}
END
check_status 'so does a gate' 0 "$ordeal" gate suite.yaml --lanes 2
check 'in the end the hosts are as before' as_before
done_testing
