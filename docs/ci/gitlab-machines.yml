# SPDX-License-Identifier: Apache-2.0
# GitLab CI: a nightly on virtual machines, and the release gate on a tag. Include
# it in .gitlab-ci.yml, and add a nightly schedule. The runner needs privileged
# containers, and should have /dev/kvm. Later stages wait for the gate.
# A failure is posted to the masked variable NOTIFY_URL, a Slack or Mattermost webhook.
ordeal-machines:
  image: debian:13
  rules:
    - if: $CI_COMMIT_TAG
      variables:
        SUITE: release-gate
        BUDGET: 330m # if it does not fit, it is insufficient; 'ordeal plan' prints its time
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 6h
  variables:
    ORDEAL_DEBS: https://example.org/ordeal-debs.tar # ordeal_*.deb and ordeal-vm_*.deb
    ORDEAL_SHA256: CHECKSUM
    SYSTEM: ./kv # the directory with your system.yaml
    SUITE: nightly
    BUDGET: 3h
    GIT_DEPTH: "0" # the report lists the commits since the last pass
  cache: # earlier passes
    key: ordeal-gates
    paths: [runs/gates/*/gate.json, runs/gates/*/ledger.jsonl]
  before_script:
    - apt-get update
    # Add the packages of your system to python3.
    - apt-get install -y --no-install-recommends ca-certificates curl git python3
    - curl -fsSL -o "$HOME/ordeal.tar" "$ORDEAL_DEBS"
    - echo "$ORDEAL_SHA256  $HOME/ordeal.tar" | sha256sum -c
    - tar -xf "$HOME/ordeal.tar" -C "$HOME"
    - apt-get install -y --no-install-recommends "$HOME"/ordeal_*.deb "$HOME"/ordeal-vm_*.deb
    - getent passwd libvirt-qemu || useradd --system --user-group libvirt-qemu
  script:
    - ordeal gate "$SUITE" --system "$SYSTEM" --provider libvirt,local --budget "$BUDGET" --output runs
  after_script:
    - |
      if [ "$CI_JOB_STATUS" != success ] && [ -n "${NOTIFY_URL-}" ]; then
        echo "url = \"$NOTIFY_URL\"" | curl -fsS -K - --json "{\"text\": \"Ordeal's $SUITE failed: $CI_JOB_URL\"}"
      fi
    - find runs/gates -type f -mtime +90 -delete
    - ordeal prune runs --keep 1 --size 1G --yes
  artifacts:
    when: always
    expire_in: 30 days
    paths: [runs]
    reports:
      junit: runs/gates/*/junit.xml
