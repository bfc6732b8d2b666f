# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: .github/workflows/ordeal.yml of your own repository. It needs .ci/ordeal-ci.py.
name: ordeal
on:
  pull_request:
  schedule:
    - cron: "0 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
  ORDEAL_SHA256: CHECKSUM
  SYSTEM: ./kv # the directory with your system.yaml
  SUITE: ${{ github.event_name == 'pull_request' && 'ci' || 'nightly' }}
  STOP: ${{ github.event_name == 'pull_request' && 'yes' || '' }}
  BUDGET: 90m
jobs:
  gate:
    # Later releases need Ordeal's AppArmor profile instead of the sysctl.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # a finding concerns the commits that descend from it
      - name: Install Ordeal
        # Add the packages of your system to python3.
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends bubblewrap busybox iproute2 nftables python3
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          curl -fsSL --retry 5 -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
          mkdir "$HOME/ordeal"
          tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
          echo "$HOME/ordeal/bin" >>"$GITHUB_PATH"
      - name: Restore the findings
        run: python3 .ci/ordeal-ci.py restore
      - name: Gate
        timeout-minutes: 105 # leaves time for the next steps
        run: ordeal gate "$SUITE" --system "$SYSTEM" --provider local --budget "$BUDGET" ${STOP:+--stop-on-violation} --output runs
      - name: Summary
        if: always()
        run: cat runs/gates/*/summary.md >>"$GITHUB_STEP_SUMMARY"
      - if: always()
        run: ordeal recover --output runs
      - if: always()
        run: python3 .ci/ordeal-ci.py pack runs.tar.gz 500
      - uses: actions/upload-artifact@v7
        if: always() && (failure() || github.event_name != 'pull_request')
        with:
          name: runs
          path: runs.tar.gz
          overwrite: true
          retention-days: 30
  # Only this job may write, and it does not run your system.
  record:
    needs: gate
    if: always() && github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      issues: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: runs
      - run: tar -xf runs.tar.gz
      - if: always()
        run: python3 .ci/ordeal-ci.py save
      - if: always()
        run: python3 .ci/ordeal-ci.py issues
        env:
          ISSUES_TOKEN: ${{ github.token }}
