# SPDX-License-Identifier: Apache-2.0
# Pods that write down what happens to them.
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: "correct \"horse\" $7\\", text: "two\nlines 'here'\n"}
data: {binary: AP8=}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {greeting: 'hello {node} $HOME', note.sh: "#!/bin/sh\necho \"$*\" >>/data/diary\n"}
---
apiVersion: v1
kind: Service
metadata: {name: all}
spec: {clusterIP: None, selector: {app: web}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  replicas: 2
  serviceName: all
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 3
      initContainers:
        - name: prepare
          image: box
          command: [sh, -c, '/settings/note.sh init $(ls /scratch); touch /scratch/prepared']
          volumeMounts: &mounts
            - {name: data, mountPath: /data, subPath: inner}
            - {name: scratch, mountPath: /scratch}
            - {name: settings, mountPath: /settings}
      containers:
        - name: web
          image: box
          command:
            - sh
            - -c
            - |
              trap '/settings/note.sh term' TERM
              /settings/note.sh start $(ls /scratch) $(ls /layer 2>/dev/null)
              touch /scratch/used /layer
              [ $(POD) = web-0 ] || wget -q -O /data/first http://web-0.all:7000/ready
              httpd -p 7000 -h /scratch
              sleep 1
              echo ready >/scratch/ready
              while :; do sleep 0.1; done
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}
            - {name: URL, value: 'http://$(POD):$(PASSWORD)@$(IP)/$$(POD)/$(UNSET)'}
          ports: [{name: http, containerPort: 7000}]
          readinessProbe: {httpGet: {path: /ready, port: http}}
          lifecycle: {preStop: {exec: {command: [sh, -c, '/settings/note.sh preStop; false']}}}
          volumeMounts:
            - {name: data, mountPath: /data, subPath: inner}
            - {name: scratch, mountPath: /scratch}
            - {name: settings, mountPath: /settings}
            - {name: login, mountPath: /login}
        - name: side
          image: box
          command: [sleep, '100000']
          volumeMounts: *mounts
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: settings, configMap: {name: settings, defaultMode: 493}}
        - name: login
          projected:
            sources:
              - secret: {name: login}
              - downwardAPI: {items: [{path: pod/labels, fieldRef: {fieldPath: metadata.labels}}]}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: form}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - {name: form, image: box, command: [wget, -q, -O, /seen, 'http://web-1.all:7000/ready']}
