# SPDX-License-Identifier: Apache-2.0
# A correct Redis. After each start it answers from an empty database, until it is ready.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  template:
    spec:
      containers:
        - name: db
          image: loading
          command: [redis-server]
          args: [--dir, /data, --appendonly, 'yes', --appendfsync, always, --protected-mode, 'no']
          lifecycle:
            postStart:
              exec:
                command:
                  - sh
                  - -ec
                  - |
                    until redis-cli -e swapdb 0 1; do sleep 0.1; done
                    sleep 1
                    { sleep 1; redis-cli swapdb 0 1; touch /loaded; } &
          readinessProbe: {exec: {command: [test, -e, /loaded]}, timeoutSeconds: 60}
          resources: {limits: {memory: 1Gi}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
