#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Size breaks nothing in silence: a long TMPDIR, large prepared data and a flood of logs.
# The daemon's memory, descriptors and disk are sampled through restarts and power cuts.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "$work" || exit 99
TMPDIR="$work/a long directory, as CI services have them/$(printf '%0120d' 0)"
export ORDEAL_CACHE_DIR="$work/cache" TMPDIR
mkdir -p "$TMPDIR"
mib=20
[ -z "${ORDEAL_NIGHTLY-}" ] || mib=280

# system NAME: a correct server, which first runs the script on standard input.
system() {
    cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/home/faulty" "$1"
    cat >"$1/first.sh"
    sed -i '/^files:/s|}|, /data/opt/first.sh: first.sh}|; /^recovery_s:/s/3/60/
        /^start:/s|exec|. /data/opt/first.sh; exec|' "$1/system.yaml"
}

# The child is an orphan, with 64 MiB and 200 descriptors.
system large <<'END'
(python3 -S -c 'import os, time
held = b"x" * (64 << 20), [os.dup(0) for _ in range(200)]
time.sleep(1000)' &)
END
echo "prepare: cd {data}; head -c ${mib}M /dev/urandom >old; cksum old >sum" >>large/system.yaml
intact() { "$ordeal" ssh n1 -- 'cd /data/db && cksum old | cmp - sum'; }
used_mib() { du -smx "$TMPDIR" | cut -f1; }
samples() { cat "$TMPDIR"/ordeal-*/*/n1-resources.csv; }
# sampled COUNT: waits until so many starts of the daemon were seen with their child.
sampled() {
    for _ in $(seq 600); do
        samples | awk -F, -v disk=$((mib << 20)) -v count="$1" '
            $2 == "faulty" && $4 == 2 && $5 > 64 * 2^20 && $6 > 200 && $7 > disk &&
                !seen[$3]++ {starts++}
            END {exit starts < count}' && return
        sleep 0.1
    done
    samples
    return 1
}

check 'a cluster comes up with large prepared data' "$ordeal" up --system ./large
check 'which are whole' intact
check 'they lie below a long TMPDIR' test "$(used_mib)" -ge $mib
check 'a sample counts the children' sampled 1
check 'the power is cut' "$ordeal" fault inject power-cut --target n1
check 'and comes back' "$ordeal" fault heal all
check 'samples go on after a power cut' sampled 2
check 'the data are still whole' intact
link=$(find "/tmp/ordeal-$(id -u)" -maxdepth 1 -lname "$TMPDIR/*")
check 'and on the disk once' test "$(du -smx "$link"/*/n1 | cut -f1)" -lt $((mib * 3 / 2))
kill -KILL "$(cut -d' ' -f1 "$TMPDIR"/ordeal-*/*/owner)"
check 'a reboot empties /tmp' rm "$link"
check 'recover finds the cluster' "$ordeal" recover
check 'and leaves nothing' test -z "$(ls "$TMPDIR")" -a ! -L "$link"

# 70 MB precede the finding, and 70 MB follow it.
system loud <<'END'
yes "$(printf '%03999d' 0)" | head -n 18000 >/data/flood
{ cat /data/flood; echo 'the cause'; echo 'BUG: the effect'; cat /data/flood; } >/data/all
mv /data/all /data/log/flood.log
END
printf '%s\n' 'id: loud' 'workload: {name: register, clients: 1, rate: 30}' 'window: 2s' >loud.yaml
check_status 'a finding in a flood of logs is a violation' 1 \
    "$ordeal" run ./loud.yaml --system ./loud --seed "$ORDEAL_SEED"
bundle=runs/latest
check 'nodes.log has the line before it' grep -c ' the cause$' $bundle/nodes.log
check 'within its limit' test "$(wc -c <$bundle/nodes.log)" -le $((64 << 20))
check 'it marks the gaps' grep '^\[ordeal: .* dropped here' $bundle/nodes.log
check 'the report says so' grep -c 'nodes.log exceeded 64 MiB' $bundle/report.html
check 'the bundle has the samples' grep ',faulty,' $bundle/nodes/n1/resources.csv
check 'and so has its page' grep -c '"faulty":{"memory_kib":\[' $bundle/report.html
done_testing
