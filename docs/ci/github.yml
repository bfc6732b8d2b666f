# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: .github/workflows/ordeal.yml of your own repository.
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
  BUDGET: 90m
jobs:
  gate:
    # Later releases need Ordeal's AppArmor profile instead of the sysctl.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - name: Install Ordeal
        # Add the packages of your system to python3.
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends bubblewrap busybox nftables python3
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          curl -fsSL -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
          mkdir "$HOME/ordeal"
          tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
          echo "$HOME/ordeal/bin" >>"$GITHUB_PATH"
      - name: Gate
        run: ordeal gate "$SUITE" --system "$SYSTEM" --provider local --budget "$BUDGET" --output runs
      - name: Summary
        if: always()
        run: cat runs/gates/*/summary.md >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: bundles
          path: runs
