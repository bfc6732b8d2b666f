# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  configure.sh: |
    #!/bin/sh -e
    [ ! -e /data/redis.conf ] || exit 0
    self=$(hostname -f) first=cache-0.$(hostname -d)
    cat >/data/sentinel.conf <<END
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $self
    sentinel monitor main $first 6379 2
    sentinel down-after-milliseconds main 3000
    sentinel failover-timeout main 6000
    END
    cat >/data/redis.conf <<END
    dir /data
    protected-mode no
    appendonly yes
    appendfsync always
    repl-diskless-sync-delay 0
    replica-announce-ip $self
    END
    [ $self = $first ] || echo "replicaof $first 6379" >>/data/redis.conf
    sync
---
apiVersion: v1
kind: Service
metadata: {name: nodes}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: cache}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache}
spec:
  replicas: 3
  serviceName: nodes
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      initContainers:
        - name: configure
          image: example.invalid/redis:7
          command: [/scripts/configure.sh]
          volumeMounts: [{name: data, mountPath: /data}, {name: scripts, mountPath: /scripts}]
      containers:
        - name: sentinel
          image: example.invalid/redis:7
          args: [/data/sentinel.conf, --sentinel]
          ports: [{name: sentinel, containerPort: 26379}]
          readinessProbe: {tcpSocket: {port: sentinel}}
          volumeMounts: [{name: data, mountPath: /data}]
        - name: redis
          image: example.invalid/redis:7
          args: [/data/redis.conf]
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [redis-cli, -e, ping]}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: scripts, configMap: {name: scripts, defaultMode: 0755}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
