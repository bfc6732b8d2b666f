# SPDX-License-Identifier: Apache-2.0
# Pods whose probes follow files, and a Deployment that uses them.
apiVersion: v1
kind: Service
metadata: {name: peers}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: http, port: 7000}]}
---
apiVersion: v1
kind: Service
metadata: {name: all}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, ports: [{port: 7000}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  serviceName: peers
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: side
          image: probes
          restartPolicy: Always
          command: [sh, -c, 'sleep 2; echo side >>/state/diary; exec sleep 100000']
          startupProbe: {exec: {command: [grep, side, /state/diary]}, timeoutSeconds: 60, failureThreshold: 60}
          volumeMounts: &state [{name: state, mountPath: /state}]
      containers:
        - name: db
          image: probes
          command: [sh, -c, 'echo start >>/state/diary; exec httpd -f -p 7000 -h /state']
          ports: [{containerPort: 7000}]
          lifecycle:
            postStart: {exec: {command: [sh, -c, 'sleep 1; echo hook >>/state/diary; ! rm /state/fail']}}
            preStop: {exec: {command: [sh, -c, 'grep -q httpd /proc/1/cmdline && echo preStop >>/state/diary']}}
          readinessProbe:
            {exec: {command: [test, '!', -e, /state/unready]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1}
          livenessProbe:
            {exec: {command: [test, '!', -e, /sick]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 2}
          resources: {limits: {memory: 64Mi}}
          volumeMounts: *state
      volumes: [{name: state, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  template:
    spec:
      hostAliases: [{ip: 127.0.0.1, hostnames: [self.example]}]
      containers:
        - name: app
          image: probes
          command: [sh, -c, 'nslookup front; exec httpd -f -p 7001']
          env:
            - {name: BACKEND, value: 'front:7000'}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          # The cluster comes up only if 304 is a success, and if the shell's input stays open.
          readinessProbe: {httpGet: {port: 7002}, timeoutSeconds: 60}
        - name: unchanged
          image: probes
          command: [nc, -ll, -p, '7002', -e, sh, -c, 'grep -q "^.$"; printf "HTTP/1.1 304 Same\r\n\r\n"']
        - {name: shell, image: probes, command: [sh], stdin: true}
