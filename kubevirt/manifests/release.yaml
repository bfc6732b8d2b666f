# SPDX-License-Identifier: Apache-2.0
# The release gate, with the settings and the claims of nightly.yaml. On a tag, your
# pipeline pushes that file's image under the tag, and then runs:
#   job=$(sed "s/:TAG$/:$TAG/" release.yaml | kubectl create -f - -o name)
#   kubectl wait "$job" --for=jsonpath='{.status.conditions[0].status}'=True --timeout=24h
#   [ "$(kubectl get "$job" -o jsonpath='{.status.succeeded}')" = 1 ]
apiVersion: batch/v1
kind: Job
metadata:
  generateName: ordeal-release-
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 604800
  template:
    spec:
      serviceAccountName: ordeal
      restartPolicy: Never
      terminationGracePeriodSeconds: 300
      containers:
      - name: driver
        image: registry.example/lab/kv-gate:TAG
        workingDir: /project
        command: [sh, /etc/ordeal/gate.sh, release-gate]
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
          claimName: ordeal-releases
      - name: findings
        persistentVolumeClaim:
          claimName: ordeal-findings
      - name: settings
        configMap:
          name: ordeal-settings
