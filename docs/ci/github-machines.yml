# SPDX-License-Identifier: Apache-2.0
# GitHub Actions: a nightly on virtual machines, and the release gate on a tag.
# It needs .ci/ordeal-ci.py. Give the job that publishes your release 'needs: gate', and
# "if: github.ref_type == 'tag'": without that, it also publishes after each nightly.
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
  BUDGET: ${{ github.ref_type == 'tag' && '320m' || '3h' }} # of each part
  SPLIT: 4h # the planned time of a release gate's part; the rest of the budget is a reserve
jobs:
  plan:
    runs-on: ubuntu-24.04
    container: &machines
      image: debian:13
      options: --privileged --init # for /dev/kvm, /dev/fuse and namespaces
    outputs:
      parts: ${{ steps.plan.outputs.parts }}
    steps:
      - &install
        name: Install Ordeal
        # Add the packages of your system to python3.
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git python3
          curl -fsSL --retry 5 -o "$HOME/ordeal.tar" "$ORDEAL_DEBS"
          echo "$ORDEAL_SHA256  $HOME/ordeal.tar" | sha256sum -c
          tar -xf "$HOME/ordeal.tar" -C "$HOME"
          apt-get install -y --no-install-recommends "$HOME"/ordeal_*.deb "$HOME"/ordeal-vm_*.deb
          getent passwd libvirt-qemu || useradd --system --user-group libvirt-qemu
          git config --global --add safe.directory "$PWD"
      - &checkout
        uses: actions/checkout@v7
        with:
          fetch-depth: 0 # a finding concerns the commits that descend from it
      # Build your system here, and add its files to candidate.tar: all parts need one build.
      - name: Plan
        id: plan
        run: |
          python3 .ci/ordeal-ci.py restore
          tar -cf candidate.tar runs
          count=1
          if [ "$GITHUB_REF_TYPE" = tag ]; then
            count=$(ordeal plan "$SUITE" --system "$SYSTEM" --provider libvirt,local --split "$SPLIT")
          fi
          echo "parts=[$(seq -s, "$count")]" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v7
        with:
          name: candidate
          path: candidate.tar
          overwrite: true
  part:
    needs: plan
    runs-on: ubuntu-24.04
    container: *machines
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    env:
      PART: ${{ matrix.part }}/${{ strategy.job-total }}
    steps:
      - *install
      - *checkout
      - uses: actions/download-artifact@v8
        with:
          name: candidate
      - name: Gate
        timeout-minutes: 340 # leaves time for the next steps
        run: |
          tar -xf candidate.tar
          ordeal gate "$SUITE" --system "$SYSTEM" --provider libvirt,local --part "$PART" --budget "$BUDGET" --output runs || [ $? -le 5 ]
      - if: always()
        run: ordeal recover --output runs
      - if: always()
        run: python3 .ci/ordeal-ci.py pack runs.tar.gz 500
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: part-${{ matrix.part }}-${{ github.run_attempt }}
          path: runs.tar.gz
          retention-days: 30
  # It gives the verdict. Only this job may write, and it does not run your system.
  gate:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    container: debian:13
    permissions:
      contents: write
      issues: write
    steps:
      - *install
      - *checkout
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          path: ordeal-parts
      - uses: actions/cache@v6 # only for the report's comparison with the last pass
        with:
          key: ordeal-gates-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ordeal-gates-
          path: |
            runs/gates/*/gate.json
            runs/gates/*/ledger.jsonl
      - name: Merge
        run: |
          find ordeal-parts -name runs.tar.gz -exec tar -xf {} -C ordeal-parts \;
          python3 .ci/ordeal-ci.py restore
          ordeal merge ordeal-parts --output runs
          find runs/gates -type f -mtime +90 -delete
      - if: always()
        run: python3 .ci/ordeal-ci.py save
      - if: always()
        run: python3 .ci/ordeal-ci.py issues
        env:
          ISSUES_TOKEN: ${{ github.token }}
      - if: always()
        run: cat runs/gates/*/summary.md >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: report-${{ github.run_attempt }}
          path: |
            runs/gates/*/report.html
            runs/gates/*/finding-*.yaml
