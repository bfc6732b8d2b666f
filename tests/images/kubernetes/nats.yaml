# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Secret
metadata: {name: login}
data: {password: YmF0dGVyeS1zdGFwbGUtOQ==}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  nats.conf: |
    server_name: $POD
    http_port: 8222
    jetstream {store_dir: /data}
    cluster {
      name: bus
      port: 6222
      routes: [nats://bus-0.bus:6222, nats://bus-1.bus:6222, nats://bus-2.bus:6222]
    }
---
apiVersion: v1
kind: Service
metadata: {name: bus}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: bus}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: bus}
spec:
  replicas: 3
  serviceName: bus
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: bus}}
  template:
    metadata: {labels: {app: bus}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: nats
          image: example.invalid/nats:2
          args: [--config, /etc/nats/nats.conf, --user, app, --pass, $(PASSWORD)]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}
          ports: [{containerPort: 4222}, {containerPort: 6222}, {name: monitor, containerPort: 8222}]
          readinessProbe: {httpGet: {path: '/healthz?js-server-only=true', port: monitor}}
          volumeMounts:
            - {name: settings, mountPath: /etc/nats}
            - {name: data, mountPath: /data}
      volumes: [{name: settings, configMap: {name: settings}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
