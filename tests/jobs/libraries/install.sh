#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# install.sh NAME DIRECTORY: makes DIRECTORY/NAME a system that 'ordeal run' and 'ordeal hunt' take.
# It needs Node.js 26, and micromamba for Temporal's server. Celery comes from Debian's packages.
set -eu
here=$(dirname "$0")
mkdir -p "$2"
cp -r "$here/kit.js" "$here/$1" "$2"
cd "$2/$1"
if [ -e package.json ]; then
    npm install --ignore-scripts --no-audit --no-fund
    # Nodes look in /usr/bin first, where Debian's Node.js is.
    ln -sf "$(node -p process.execPath)" node
fi
if [ "$1" = temporal ]; then
    micromamba create -qy -p "$PWD/../temporal-server" -c conda-forge temporalio-cli
    cp ../temporal-server/bin/temporal .
    node -e "require('@temporalio/worker').bundleWorkflowCode({workflowsPath: require.resolve('./workflows.js')})
        .then(({code}) => require('fs').writeFileSync('bundle.js', code))"
fi
