# SPDX-License-Identifier: Apache-2.0
# GitLab CI: include it in .gitlab-ci.yml, and add a nightly schedule.  The runner
# needs privileged containers, or nodes in Kubernetes (--provider kubevirt).
ordeal:
  image: debian:13-slim
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables:
        SUITE: ci
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 2h
  variables:
    ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    SUITE: nightly
    BUDGET: 90m
  before_script:
    - apt-get update
    # Add the packages of your system to python3.
    - apt-get install -y --no-install-recommends ca-certificates curl bubblewrap busybox nftables python3
    - curl -fsSL -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
    - echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
    - mkdir "$HOME/ordeal"
    - tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
    - export PATH="$HOME/ordeal/bin:$PATH"
  script:
    - ordeal gate "$SUITE" --system "$SYSTEM" --provider local --budget "$BUDGET" --output runs
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs]
    reports:
      junit: runs/gates/*/junit.xml
