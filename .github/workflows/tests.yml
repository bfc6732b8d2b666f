# SPDX-License-Identifier: Apache-2.0
# Ordeal's own tests: CI for each change, and each night the shards of tests/table.
name: tests
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        name: List the shards
        shell: bash
        run: |
          {
            echo ci
            if [ "$GITHUB_REF_TYPE" = tag ] || [[ $GITHUB_EVENT_NAME =~ ^(schedule|workflow_dispatch)$ ]]; then
              tests/run --list nightly search | awk '{ print ($1 == "search" ? "search:" : "") $2 }' | uniq
            fi
          } | jq -Rnr '"shards=\([inputs])"' >>"$GITHUB_OUTPUT"
  run:
    name: ${{ matrix.shard }}
    needs: plan
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init # for /dev/kvm, /dev/fuse and namespaces
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.plan.outputs.shards) }}
    env:
      SHARD: ${{ matrix.shard }}
    steps:
      - name: Prepare the host
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git procps python3
          git config --global --add safe.directory "$PWD"
          sysctl -ew kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some tests clone the checkout
          persist-credentials: false
      # It fetches the tools and the servers that Debian lacks.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC 16 and Node.js 26
        run: |
          packaging/install-gcc /usr/local
          micromamba create -y -q -p /usr/local/lib/node-26 -c conda-forge --override-channels nodejs=26
          ln -s /usr/local/lib/node-26/bin/node /usr/local/lib/node-26/bin/npm /usr/local/bin
      - name: Run
        run: |
          case $SHARD in
          ci) .ci/run ;;
          search:*) ./bootstrap check "$SHARD" --time 5m ;;
          *) ./bootstrap check "$SHARD" ;;
          esac
      - name: Compare the bookings with the costs
        if: ${{ !cancelled() }}
        run: |
          tests/run --costs
          tar -czf test-logs.tar.gz -C build test-logs
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: logs-${{ strategy.job-index }}
          path: test-logs.tar.gz
          retention-days: 14
