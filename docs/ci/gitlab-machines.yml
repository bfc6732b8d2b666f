# SPDX-License-Identifier: Apache-2.0
# GitLab CI: a nightly on virtual machines, and the release gate on a tag. Copy it to
# .ci/gitlab-machines.yml beside ordeal-ci.py, include it in .gitlab-ci.yml, and add a
# nightly schedule. Allow job tokens to push. Later stages wait for the gate, also at
# night: give the job that publishes your release the rule 'if: $CI_COMMIT_TAG'.
# The runners need privileged containers and a timeout of six hours, and should have /dev/kvm.
# A failure is posted to the masked variable NOTIFY_URL, a Slack or Mattermost webhook.
.ordeal-machines:
  image: debian:13
  variables:
    ORDEAL_DEBS: https://example.org/ordeal-debs.tar # ordeal_*.deb and ordeal-vm_*.deb
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    SUITE: nightly
    BUDGET: 3h
    GIT_DEPTH: "0" # a finding concerns the commits that descend from it
  before_script:
    - apt-get update
    # Add the packages of your system to python3.
    - apt-get install -y --no-install-recommends ca-certificates curl git python3
    - curl -fsSL --retry 5 -o "$HOME/ordeal.tar" "$ORDEAL_DEBS"
    - echo "$ORDEAL_SHA256  $HOME/ordeal.tar" | sha256sum -c
    - tar -xf "$HOME/ordeal.tar" -C "$HOME"
    - apt-get install -y --no-install-recommends "$HOME"/ordeal_*.deb "$HOME"/ordeal-vm_*.deb
    - getent passwd libvirt-qemu || useradd --system --user-group libvirt-qemu
  after_script:
    - |
      if [ "$CI_JOB_STATUS" != success ] && [ -n "${NOTIFY_URL-}" ]; then
        echo "url = \"$NOTIFY_URL\"" | curl -fsS --retry 5 -K - --json "{\"text\": \"Ordeal's $SUITE failed: $CI_JOB_URL\"}"
      fi

ordeal-plan:
  extends: .ordeal-machines
  rules: &in-parent
    - if: $CI_COMMIT_TAG && $CI_PIPELINE_SOURCE != "parent_pipeline"
      variables: &release
        SUITE: release-gate
        BUDGET: 320m # of each part
        SPLIT: 4h # the planned time of a part; the rest of the budget is a reserve
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    # Build your system here, and add its files to the artifacts: all parts need one build.
    - python3 .ci/ordeal-ci.py restore
    - |
      count=1
      if [ -n "${CI_COMMIT_TAG-}" ]; then
        count=$(ordeal plan "$SUITE" --system "$SYSTEM" --provider libvirt,local --split "$SPLIT")
      fi
      echo "{include: .ci/gitlab-machines.yml, ordeal-gate-part: {parallel: $count}}" >ordeal-child.yml
  artifacts:
    paths: [runs, ordeal-child.yml]

# Only a child pipeline can have a computed number of jobs. GitLab reads it from a small artifact.
ordeal-pipeline:
  image: debian:13
  rules: *in-parent
  needs: [ordeal-plan]
  script: [cat ordeal-child.yml]
  artifacts:
    paths: [ordeal-child.yml]

ordeal-machines:
  rules: *in-parent
  needs: [ordeal-pipeline]
  variables:
    PARENT_PIPELINE_ID: $CI_PIPELINE_ID
  trigger:
    include: [{artifact: ordeal-child.yml, job: ordeal-pipeline}]
    strategy: depend

ordeal-gate-part:
  extends: .ordeal-machines
  rules: &in-child
    - if: $CI_COMMIT_TAG && $CI_PIPELINE_SOURCE == "parent_pipeline"
      variables: *release
      when: always
    - if: $CI_PIPELINE_SOURCE == "parent_pipeline"
      when: always
  needs: [{pipeline: $PARENT_PIPELINE_ID, job: ordeal-plan}]
  timeout: 6h
  variables:
    RUNNER_SCRIPT_TIMEOUT: 340m # leaves time for after_script and the artifacts
    RUNNER_AFTER_SCRIPT_TIMEOUT: 15m # 5m by default
  script:
    - ordeal gate "$SUITE" --system "$SYSTEM" --provider libvirt,local --part "${CI_NODE_INDEX:-1}/$CI_NODE_TOTAL" --budget "$BUDGET" --output runs || [ $? -le 5 ]
  after_script:
    - ordeal recover --output runs || true
    - python3 .ci/ordeal-ci.py pack "runs-$CI_JOB_ID.tar.gz" 90 || true
    - python3 .ci/ordeal-ci.py save # a retry would replace the artifact
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs-*.tar.gz]

ordeal-gate:
  extends: .ordeal-machines
  rules: *in-child
  needs: [ordeal-gate-part]
  cache: # only for the report's comparison with the last pass
    key: ordeal-gates
    paths: [runs/gates/*/gate.json, runs/gates/*/ledger.jsonl]
  script:
    - mkdir ordeal-parts
    - find . -maxdepth 1 -name 'runs-*.tar.gz' -exec tar -xf {} -C ordeal-parts \;
    - python3 .ci/ordeal-ci.py restore
    - status=0; ordeal merge ordeal-parts --output runs || status=$?
    - unsaved=0; python3 .ci/ordeal-ci.py save || unsaved=$?
    - python3 .ci/ordeal-ci.py issues
    - find runs/gates -type f -mtime +90 -delete
    - test $status = 0 || exit $status
    - exit $unsaved
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs/gates/*/report.html, runs/gates/*/finding-*.yaml]
    reports:
      junit: runs/gates/*/junit.xml
