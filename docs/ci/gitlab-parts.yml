# SPDX-License-Identifier: Apache-2.0
# GitLab CI: a hunt in four jobs.  Include it in .gitlab-ci.yml, and add a nightly
# schedule.  The runners need privileged containers.
# It needs .ci/ordeal-ci.py, and job tokens that may push.
.ordeal-hunt:
  image: debian:13-slim
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  timeout: 90m
  variables:
    ORDEAL_TARBALL: https://example.org/ordeal.tar.gz # from './bootstrap tarball'
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    BUDGET: 1h
    GIT_DEPTH: "0" # a finding concerns the commits that descend from it
    RUNNER_SCRIPT_TIMEOUT: 75m # leaves time for after_script and the artifacts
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
    - python3 .ci/ordeal-ci.py restore
  after_script:
    - export PATH="$HOME/ordeal/bin:$PATH"
    - ordeal recover --output runs || true
    - python3 .ci/ordeal-ci.py pack "runs-$CI_JOB_ID.tar.gz" 90 || true
    - python3 .ci/ordeal-ci.py save # a retry would replace the artifact
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs-$CI_JOB_ID.tar.gz]

ordeal-part:
  extends: .ordeal-hunt
  parallel: 4
  script:
    # The merge gives the verdict.
    - ordeal hunt "$SYSTEM" --part "$CI_NODE_INDEX/$CI_NODE_TOTAL" --budget "$BUDGET" --output runs || [ $? -le 5 ]

ordeal-merge:
  extends: .ordeal-hunt
  needs: [ordeal-part]
  script:
    - mkdir ordeal-parts
    - find . -maxdepth 1 -name 'runs-*.tar.gz' -exec tar -xf {} -C ordeal-parts \;
    - status=0; ordeal merge ordeal-parts --output runs || status=$?
    - unsaved=0; python3 .ci/ordeal-ci.py save || unsaved=$?
    - python3 .ci/ordeal-ci.py issues
    - test $status = 0 || exit $status
    - exit $unsaved
  artifacts:
    reports:
      junit: runs/hunts/*/junit.xml
