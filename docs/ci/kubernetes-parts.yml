# SPDX-License-Identifier: Apache-2.0
# Kubernetes 1.33 or later: a hunt in eight pods, each with local nodes.
#   kubectl apply -f kubernetes-parts.yml
#   kubectl wait --for=condition=complete --timeout=2h job/ordeal-parts
#   kubectl delete job ordeal-parts --cascade=foreground
# Then apply kubernetes-merge.yml, even if the wait has failed.  Do not delete by
# this file: that would also delete the volume with all results.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ordeal-results
spec:
  # It only collects the results: each part has a directory of its own.
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 50Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: ordeal-parts
spec:
  completionMode: Indexed
  completions: 8 # and PARTS below
  parallelism: 8
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: Ignore # an evicted pod starts again, and continues its part
        onPodConditions:
          - type: DisruptionTarget
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      shareProcessNamespace: true # process 1 then reaps orphans
      terminationGracePeriodSeconds: 120
      # Some volumes, such as NFS, cannot be mounted with this.  Then remove it and
      # the device below, and make 'privileged: true' the container's whole
      # securityContext.
      hostUsers: false
      securityContext:
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
      containers:
        - name: part
          image: example.org/ordeal-kv # packaging/Containerfile, with your system
          workingDir: /tmp
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
            # Nodes are user namespaces, each with mounts and a /proc of its own.
            seccompProfile:
              type: Unconfined
            appArmorProfile:
              type: Unconfined
            procMount: Unmasked
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              example.org/fuse: "1" # /dev/fuse, as your device plugin names it
          env:
            - {name: SYSTEM, value: /project/kv}
            - {name: PARTS, value: "8"}
            - {name: BUDGET, value: 1h}
            - {name: RESULTS, value: /results}
            - {name: HOME, value: /tmp}
          command: [sh, -c]
          args:
            - |
              part=$((JOB_COMPLETION_INDEX + 1))
              out=$RESULTS/parts/$part
              # The part learns from the newest merge.
              last=$(ls -d "$RESULTS"/hunts/* 2>/dev/null | tail -n 1)
              mkdir -p "$out/hunts/${last##*/}"
              [ -z "$last" ] || cp "$last"/*.json "$out/hunts/${last##*/}"
              [ -d "$out/findings" ] || [ ! -d "$RESULTS/findings" ] || cp -r "$RESULTS/findings" "$out"
              ordeal hunt "$SYSTEM" --part "$part/$PARTS" --budget "$BUDGET" --lanes 2 --output "$out" &
              trap 'kill $!; wait; exit 143' TERM
              # The merge gives the verdict.
              wait $! || [ $? -le 5 ]
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: ordeal-results
