#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# An Express application with PostgreSQL, a login and a worker, as it lies in its repository.
# It runs on virtual machines, or with ORDEAL_PROVIDER=local on local nodes.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
need npm
cp -r "$ORDEAL_SRCDIR/tests/applications/wallet" "$work" && cd "$work/wallet" || exit 99
cp env.example .env
npm install --ignore-scripts --no-audit --no-fund >"$work/fetch" 2>&1 ||
    bail_out "npm: $(tail -n 1 "$work/fetch")"

if [ "${ORDEAL_PROVIDER-}" != local ]; then
    check 'its image is built' "$ordeal" image build --packages nodejs,postgresql
    check 'it passes on machines' "$ordeal" run . --provider libvirt --nemesis partition,pause,kill \
        --clients 2 --rate 5 --time 2m --seed "$ORDEAL_SEED"
    done_testing
fi
need package:postgresql fuse
check 'system test misses nothing' "$ordeal" system test .
check 'it passes each run' "$ordeal" run . --repeat "${ORDEAL_TRIALS:-2}" --seed "$ORDEAL_SEED"
cp src/worker-bug.js src/worker.js
check_status 'the gate finds the double credit' 1 "$ordeal" gate . --seed "$ORDEAL_SEED"
check 'nothing is left' nothing_left
done_testing
