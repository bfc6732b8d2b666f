# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: a nightly hunt on four runners, as .github/workflows/hunt.yml.
# It needs .ci/ordeal-ci.py.
name: hunt
on:
  schedule:
    - cron: "0 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
  ORDEAL_SHA256: CHECKSUM
  SYSTEM: ./kv # the directory with your system.yaml
  BUDGET: 1h
jobs:
  part:
    # Later releases need Ordeal's AppArmor profile instead of the sysctl.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    env:
      PART: ${{ matrix.part }}/${{ strategy.job-total }}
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
      - name: Learn from the last merge
        run: python3 .ci/ordeal-ci.py restore
      - name: Hunt
        timeout-minutes: 75 # leaves time for the next steps
        # The merge gives the verdict.
        run: ordeal hunt "$SYSTEM" --part "$PART" --budget "$BUDGET" --output runs || [ $? -le 5 ]
      - if: always()
        run: ordeal recover --output runs
      - if: always()
        run: python3 .ci/ordeal-ci.py pack runs.tar.gz 500
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: part-${{ matrix.part }}-${{ github.run_attempt }}
          path: runs.tar.gz
  # Only this job may write, and it does not run your system.
  merge:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      issues: write
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - name: Install Ordeal
        run: |
          curl -fsSL --retry 5 -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
          mkdir "$HOME/ordeal"
          tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
          echo "$HOME/ordeal/bin" >>"$GITHUB_PATH"
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          path: ordeal-parts
      - name: Merge
        run: |
          find ordeal-parts -name runs.tar.gz -exec tar -xf {} -C ordeal-parts \;
          python3 .ci/ordeal-ci.py restore
          ordeal merge ordeal-parts --output runs
      - if: always()
        run: python3 .ci/ordeal-ci.py save
      - if: always()
        run: python3 .ci/ordeal-ci.py issues
        env:
          ISSUES_TOKEN: ${{ github.token }}
      - if: always()
        run: python3 .ci/ordeal-ci.py pack runs.tar.gz 500
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: hunt-${{ github.run_attempt }}
          path: runs.tar.gz
