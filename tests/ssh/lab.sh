# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# For tests that source tests/lib/tap.sh first: virtual machines as SSH hosts
# with a power switch. They are the cluster "lab" of 'ordeal up', whose system
# stands for their owner's services.
unset ORDEAL_PROVIDER
need ssh
need_vm
export ORDEAL_SSH="$work/hosts.yaml"
cd "$work" || exit 99

on() { "$ordeal" exec --cluster lab "$1" -- sh -c "$2"; }

# start_lab [ARGUMENT of 'ordeal up'...]
start_lab() {
    "$ordeal" up --name lab "$@" >out 2>&1 || bail_out "$(tail -n 1 out)"
    lab=$(echo ordeal-*/*/cluster.json)
    json "$lab" '"\n".join(n["name"] + " " + n["host_key"] for n in j["nodes"])' >known_hosts
    cat >ssh_config <<END
User root
IdentityFile $(json "$lab" 'j["nodes"][0]["key"]')
ProxyCommand $ordeal dial --cluster lab %h 22
END
    cat >"$ORDEAL_SSH" <<END
ssh_config: ssh_config
known_hosts: known_hosts
directory: /data
data_disk_mib: 48
allow: [clock, pressure, power]
power_off: $ordeal fault inject power-cut --cluster lab --target \$ORDEAL_HOST
power_on: $ordeal fault heal power-cut --cluster lab
hosts:
END
    for n in $(json "$lab" '" ".join(n["name"] for n in j["nodes"])'); do
        echo "  - {host: $n, address: 10.77.0.1${n#n}}" >>"$ORDEAL_SSH"
        # The image has no udev to load the module on demand.
        on "$n" 'echo modprobe loop >/data/boot; sync; modprobe loop'
    done
}
