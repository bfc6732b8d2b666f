# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: a nightly hunt on four runners, as .github/workflows/hunt.yml.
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
      - name: Learn from the last merge
        uses: actions/cache/restore@v4
        with:
          path: runs/hunts/*/*.json
          key: hunt-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: hunt-
      - name: Hunt
        # The merge gives the verdict.
        run: ordeal hunt "$SYSTEM" --part "$PART" --budget "$BUDGET" --output runs || [ $? -le 5 ]
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: part-${{ matrix.part }}-${{ github.run_attempt }}
          path: runs
  merge:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - name: Install Ordeal
        run: |
          curl -fsSL -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
          mkdir "$HOME/ordeal"
          tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
          echo "$HOME/ordeal/bin" >>"$GITHUB_PATH"
      - uses: actions/download-artifact@v4
        with:
          pattern: part-*
          path: parts
      - name: Merge
        run: ordeal merge parts --output runs
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: runs/hunts/*/*.json
          key: hunt-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: hunt-${{ github.run_attempt }}
          path: runs
