# SPDX-License-Identifier: Apache-2.0
# GitLab CI: include it in .gitlab-ci.yml, and add a nightly schedule.  The runner
# needs privileged containers, or nodes in Kubernetes (--provider kubevirt).
# It needs .ci/ordeal-ci.py, and job tokens that may push.
ordeal:
  image: debian:13-slim
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        SUITE: ci
        STOP: 'yes'
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 2h
  variables:
    ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    SUITE: nightly
    BUDGET: 90m
    GIT_DEPTH: "0" # a finding concerns the commits that descend from it
    RUNNER_SCRIPT_TIMEOUT: 105m # leaves time for after_script and the artifacts
    RUNNER_AFTER_SCRIPT_TIMEOUT: 10m # 5m by default
  before_script:
    - apt-get update
    # Add the packages of your system to python3.
    - apt-get install -y --no-install-recommends ca-certificates curl git bubblewrap busybox iproute2 nftables python3
    - curl -fsSL --retry 5 -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
    - echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
    - mkdir "$HOME/ordeal"
    - tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
    - export PATH="$HOME/ordeal/bin:$PATH"
  script:
    - python3 .ci/ordeal-ci.py restore
    - status=0; ordeal gate "$SUITE" --system "$SYSTEM" --provider local --budget "$BUDGET" ${STOP:+--stop-on-violation} --output runs || status=$?
    - test "$CI_PIPELINE_SOURCE" = schedule || exit $status
    - ordeal recover --output runs || true
    - unsaved=0; python3 .ci/ordeal-ci.py save || unsaved=$?
    - touch .ordeal-recorded
    - python3 .ci/ordeal-ci.py issues
    - test $status = 0 || exit $status
    - exit $unsaved
  after_script:
    - export PATH="$HOME/ordeal/bin:$PATH"
    - ordeal recover --output runs || true
    - python3 .ci/ordeal-ci.py pack runs.tar.gz 90 || true
    # The rest is for a night that has ended early, for example at its timeout.
    - test "$CI_PIPELINE_SOURCE" = schedule -a ! -e .ordeal-recorded || exit 0
    - python3 .ci/ordeal-ci.py save || true
    - python3 .ci/ordeal-ci.py issues
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs.tar.gz, runs/gates/*/report.html]
    reports:
      junit: runs/gates/*/junit.xml
