# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: a nightly on virtual machines, and the release gate on a tag.
# Give the job that publishes your release 'needs: gate'.
name: ordeal-machines
on:
  schedule:
    - cron: "0 1 * * *"
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
env:
  ORDEAL_DEBS: https://example.org/ordeal-debs.tar # ordeal_*.deb and ordeal-vm_*.deb
  ORDEAL_SHA256: CHECKSUM
  SYSTEM: ./kv # the directory with your system.yaml
  SUITE: ${{ github.ref_type == 'tag' && 'release-gate' || 'nightly' }}
  # A release gate that does not fit is insufficient. 'ordeal plan' prints its time.
  BUDGET: ${{ github.ref_type == 'tag' && '330m' || '3h' }}
jobs:
  gate:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --privileged --init # for /dev/kvm, /dev/fuse and namespaces
    timeout-minutes: 360
    steps:
      - name: Install Ordeal
        # Add the packages of your system to python3.
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git python3
          curl -fsSL -o "$HOME/ordeal.tar" "$ORDEAL_DEBS"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar" | sha256sum -c
          tar -xf "$HOME/ordeal.tar" -C "$HOME"
          apt-get install -y --no-install-recommends "$HOME"/ordeal_*.deb "$HOME"/ordeal-vm_*.deb
          getent passwd libvirt-qemu || useradd --system --user-group libvirt-qemu
          git config --global --add safe.directory "$PWD"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the report lists the commits since the last pass
      - uses: actions/cache@v4 # earlier passes
        with:
          key: ordeal-gates-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ordeal-gates-
          path: |
            runs/gates/*/gate.json
            runs/gates/*/ledger.jsonl
      # Build your system here.
      - name: Gate
        run: ordeal gate "$SUITE" --system "$SYSTEM" --provider libvirt,local --budget "$BUDGET" --output runs
      - name: Summarize and prune
        if: always()
        run: |
          cat runs/gates/*/summary.md >>"$GITHUB_STEP_SUMMARY"
          find runs/gates -type f -mtime +90 -delete
          ordeal prune runs --keep 1 --size 1G --yes
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: report
          path: runs/gates/*/report.html
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: bundles
          path: runs
          retention-days: 30
  notify:
    needs: gate
    if: always() && needs.gate.result != 'success' # a timeout counts as cancelled
    runs-on: ubuntu-24.04
    permissions:
      issues: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - run: gh issue create --title "Ordeal's $SUITE failed on $GITHUB_REF_NAME" --body "$GITHUB_SERVER_URL/$GH_REPO/actions/runs/$GITHUB_RUN_ID"
