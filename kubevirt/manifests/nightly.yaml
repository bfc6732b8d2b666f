# SPDX-License-Identifier: Apache-2.0
# Runs your system's nightly gate from inside the cluster; bundles go to the claim, and
# so does what 'ordeal recover' needs when a driver's pod was ended. The image is
# the driver's (see Containerfile) with your system:
#   FROM ordeal-driver
#   COPY kv /project/kv
#   ARG COMMIT
#   ENV ORDEAL_COMMIT=$COMMIT
# A failure is posted to a Slack or Mattermost webhook, if this secret exists:
#   kubectl create secret generic ordeal-notify --from-file=url
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordeal-settings
data:
  settings.yaml: | # docs/reference/KUBEVIRT.md, "Settings"
    namespace: ordeal
    image: registry.example/lab/ordeal:latest
    transport: direct
  gate.sh: | # its arguments are those of 'ordeal gate'
    ordeal recover
    ordeal prune --size 7G --failures --yes
    ordeal gate "$@" --system ./kv --provider kubevirt --lanes 4 &
    trap 'kill $! && wait $!' TERM
    wait $! && exit
    status=$?
    [ -z "${NOTIFY_URL-}" ] || printf 'url = %s\n' "$NOTIFY_URL" |
      curl -fsS -K - --json "{\"text\": \"Ordeal's $1 failed in the pod $(uname -n)\"}"
    exit $status
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ordeal-runs
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ordeal-releases # for release.yaml, which may run beside a nightly
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ordeal-findings # shared, so that a night's finding blocks a release
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ordeal-nightly
spec:
  schedule: "0 1 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: ordeal
          restartPolicy: Never
          terminationGracePeriodSeconds: 300
          containers:
          - name: driver
            image: registry.example/lab/kv-gate:latest
            workingDir: /project
            command: [sh, /etc/ordeal/gate.sh, nightly, --budget, 6h]
            env:
            - {name: ORDEAL_KUBEVIRT, value: /etc/ordeal/settings.yaml}
            - {name: ORDEAL_OUTPUT, value: /runs}
            - {name: TMPDIR, value: /runs}
            - name: NOTIFY_URL
              valueFrom:
                secretKeyRef: {name: ordeal-notify, key: url, optional: true}
            volumeMounts:
            - {name: runs, mountPath: /runs}
            - {name: findings, mountPath: /runs/findings}
            - {name: settings, mountPath: /etc/ordeal}
          volumes:
          - name: runs
            persistentVolumeClaim:
              claimName: ordeal-runs
          - name: findings
            persistentVolumeClaim:
              claimName: ordeal-findings
          - name: settings
            configMap:
              name: ordeal-settings
