# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Service
metadata: {name: peers, namespace: lab}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: peer, port: 2380}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: lab}
spec:
  replicas: 3
  serviceName: peers
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      terminationGracePeriodSeconds: 10
      initContainers:
        - name: peers
          image: example.invalid/etcd:3
          command:
            - sh
            - -ec
            - |
              peer() { echo $1; }
              for pod in etcd-0 etcd-1 etcd-2; do
                printf '%s=http://%s:2380,' $pod $(peer $pod.peers.lab.svc.cluster.local)
              done | sed 's/,$//' >/shared/cluster
              peer $(hostname -f) >/shared/self
          volumeMounts: [{name: shared, mountPath: /shared}]
      containers:
        - name: etcd
          image: example.invalid/etcd:3
          command:
            - sh
            - -c
            - >-
              exec etcd --name $(POD) --data-dir /var/lib/etcd/data
              --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$(POD_IP):2379
              --listen-peer-urls http://0.0.0.0:2380 --initial-cluster $(cat /shared/cluster)
              --initial-advertise-peer-urls http://$(cat /shared/self):2380
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          readinessProbe: {httpGet: {path: /health, port: client}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: shared, mountPath: /shared}
      volumes:
        - {name: shared, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
