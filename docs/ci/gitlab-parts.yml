# SPDX-License-Identifier: Apache-2.0
# GitLab CI: a hunt in four jobs.  Include it in .gitlab-ci.yml, and add a nightly
# schedule.  The runners need privileged containers.
.ordeal-hunt:
  image: debian:13-slim
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  variables:
    ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    BUDGET: 1h
  before_script:
    - apt-get update
    # Add the packages of your system to python3.
    - apt-get install -y --no-install-recommends ca-certificates curl bubblewrap busybox nftables python3
    - curl -fsSL -o "$HOME/ordeal.tar.gz" "$ORDEAL_TARBALL"
    - echo "$ORDEAL_SHA256  $HOME/ordeal.tar.gz" | sha256sum -c
    - mkdir "$HOME/ordeal"
    - tar -xf "$HOME/ordeal.tar.gz" -C "$HOME/ordeal" --strip-components=1
    - export PATH="$HOME/ordeal/bin:$PATH"
  # The parts learn from the last merge.
  cache:
    key: ordeal-hunt
    paths: [runs/hunts/*/*.json]
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs]

ordeal-part:
  extends: .ordeal-hunt
  parallel: 4
  timeout: 90m
  cache:
    policy: pull
  script:
    # The merge gives the verdict.
    - ordeal hunt "$SYSTEM" --part "$CI_NODE_INDEX/$CI_NODE_TOTAL" --budget "$BUDGET" --output runs || [ $? -le 5 ]

ordeal-merge:
  extends: .ordeal-hunt
  needs: [ordeal-part]
  cache:
    policy: push
    when: always
  script:
    - mv runs ordeal-parts
    - ordeal merge ordeal-parts --output runs
  artifacts:
    reports:
      junit: runs/hunts/*/junit.xml
