#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What the import concludes from Kubernetes manifests. No image is needed.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99
given=$ORDEAL_SRCDIR/tests/images/kubernetes
export ORDEAL_CACHE_DIR="$work/cache"

# imports STATUS PATTERN...: of $from, or standard input. The output or system.yaml has each pattern,
# and none after a !.
imports() {
    rm -f system.yaml client.py
    "$ordeal" system import "${from:--}" -o . >said 2>&1
    [ $? = "$1" ] || ! cat said || return
    shift
    [ ! -e system.yaml ] || tr -d ' \n"'\' <system.yaml >>said
    for pattern; do
        case $pattern in
        !*) not_found -qE -e "${pattern#!}" said ;;
        *) grep -qE -e "$pattern" said ;;
        esac || ! cat said || ! echo "wrong: $pattern" || return
    done
}
# edited NAME SCRIPT STATUS PATTERN...: imports kubernetes/NAME.yaml after sed has changed it.
edited() {
    sed "$2" "$given/$1.yaml" >edited.yaml
    shift 2
    imports "$@" <edited.yaml
}
object() { printf '$a ---\\\n{apiVersion: %s, kind: %s, metadata: {name: %s}, spec: {%s}}' "$@"; }

check 'a StatefulSet is a group of pods' imports 0 '^system +etcd-0, etcd-1, etcd-2 \(etcd' \
    'etcd-2:group:etcd' 'etcd-1\.peers\.lab\.svc\.cluster\.local' 'POD_IP:.address.' \
    'grace_period:10s' '!pod.begun' <"$given/etcd.yaml"
"$ordeal" plan ci --system . --provider local >rows 2>&1
check 'a gate restarts them at new addresses' grep -- -moved-n1 rows
"$ordeal" plan ci --system . --provider kubevirt >rows 2>&1
check '... and does without that where it cannot' sh -c 'grep -- -crash rows && ! grep "has address" rows'
cp system.yaml clean.yaml
check 'CRLF, a byte order mark and a repeated key change nothing' \
    edited etcd '1s/^/\xef\xbb\xbf/; s/^  replicas: 3/  replicas: 1\n&/; s/$/\r/' 0
check '... at all' cmp system.yaml clean.yaml
check 'the server is found beside its sidecar, and pods start in order' imports 0 \
    '^clients +cache-0:6379' 'sentinel:image' 'nc-w2cache-164998' '!failover:false' <"$given/redis.yaml"
check 'a Secret stays out of system.yaml' imports 0 'password:.?secret:SECRET_LOGIN_PASSWORD' \
    '!battery' <"$given/nats.yaml"
check '... and only its owner reads it' [ "$(stat -c %a ordeal-files/secrets.env)" = 600 ]

check 'an emptyDir for data is named' \
    edited etcd '/volumeClaimTemplates/,$d; s/{name: data, mountPath/{name: shared, mountPath/' 0 \
    '^warning volumes .etcd.: .*no claim'
check 'what is dropped is listed' edited etcd "s/readinessProbe/livenessProbe/
    $(object policy/v1 PodDisruptionBudget most '')" 0 '^dropped livenessProbe' \
    '^dropped PodDisruptionBudget .most.'
check 'a custom resource is refused' edited etcd "$(object db.example/v1 Cluster main '')" 64 \
    '^refused Cluster .main.: it is a custom resource of db.example'
check 'so is a call to the API server' edited etcd 's/peer() {/& kubectl get pods;/' 64 \
    '^refused container peers .etcd.: .*API server .kubectl'
check 'and a query for DNS records' edited etcd 's/--listen-peer-urls/--discovery-srv peers &/' 64 \
    '^refused container etcd .etcd.: .*DNS server .discovery-srv'
check 'and a missing Secret' edited nats 's/^metadata: {name: login}/metadata: {name: other}/' 64 \
    '^refused Secret login .bus.: it is not among'
front='selector: {app: etcd}, ports: [{port: 2379, targetPort'
check 'pods behind a Service that is in use keep their addresses' edited etcd \
    "$(object v1 Pod app "containers: [{name: app, image: app, args: ['front:2379']}]")
    $(object v1 Service front "$front: client}]")" 0 \
    '^changed pods .etcd.: they keep their addresses' 'tolerates:.crash[a-z,]*,network.start'
check 'a port that it would map is refused' edited etcd \
    "s/peer() {/& echo front:2379;/; $(object v1 Service front "$front: peer}]")" 64 \
    'nothing forwards its port 2379 to 2380'
check 'a mistake has its line' edited etcd 's/^  replicas: 3/& : x/' 64 ':15: '
check 'a comment or a message is no call' edited etcd \
    's/peer() {/echo "see kubectl logs; or not" >\&2 # kubectl get pods\n              &/' 0
check '... but a command in a message is' edited etcd 's/peer() {/& echo "$(kubectl get pods)";/' 64 'API server'
check '... and so is one that goes to a shell' edited etcd 's/peer() {/& echo kubectl get pods | sh;/' 64 'API server'
check 'an autoscaler has its minimum of pods' edited etcd "/^  replicas: 3/d
    $(object autoscaling/v2 HorizontalPodAutoscaler etcd 'minReplicas: 3, scaleTargetRef: {kind: StatefulSet, name: etcd}')" \
    0 '^system +etcd-0, etcd-1, etcd-2 '
check 'sysctls are dropped for their own reason' edited nats 's/runAsGroup: 1000/sysctls: [{name: a.b, value: c}]/' 0 \
    '^dropped securityContext.sysctls .bus.: .*kernel'

# pod IMAGE FILE SCRIPT [SECRET]: an init container runs the script, with the file as /in/$file, the
# Secret as $LOGIN and /secret/login, and a volume /out that the server has as /etc/db.
file=db.conf
pod() {
    cat >pod.yaml <<END
{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {login: "${4:-battery-staple}"}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {$file: '$2'}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  initContainers:
    - name: prepare
      image: example.invalid/$1
      command: [sh, -c, '$3']
      env: [{name: LOGIN, valueFrom: {secretKeyRef: {name: s, key: login}}}]
      volumeMounts: [{name: c, mountPath: /in}, {name: s, mountPath: /secret}, {name: e, mountPath: /out}]
  containers:
    - {name: server, image: example.invalid/$1, args: [/etc/db/$file], volumeMounts: [{name: e, mountPath: /etc/db}]}
  volumes: [{name: c, configMap: {name: c}}, {name: s, secret: {secretName: s}}, {name: e, emptyDir: {}}]
END
}
pod redis '' true short
check 'a Secret that is too short to mask is named' imports 0 '^warning Secret .SECRET_S_LOGIN.: .*only after a name' <pod.yaml
check 'a Secret in a path stays out of system.yaml' edited nats 's|mountPath: /data|&, subPathExpr: $(PASSWORD)|' 0 \
    '!battery' '^changed subPathExpr'
for script in 'sed s/BLANK/$LOGIN/' 'sed "s|BLANK|$(cat /secret/login)|"' \
    'SAFE=$(echo "${LOGIN}" | sed s/x/x/); sed "s/BLANK/${SAFE}/g"'; do
    pod redis 'requirepass BLANK' "$script /in/db.conf >/out/db.conf"
    check "a placeholder is no password: $script" imports 0 'password:.?secret:SECRET_S_LOGIN' <pod.yaml
done
pod redis 'requirepass BLANK' 'sed "s/BLANK/$(pwgen)/" /in/db.conf >/out/db.conf'
check '... even if only a run knows the real one' imports 0 '^warning .*cannot tell the password' '!password:' <pod.yaml
pod nats 'cluster {authorization {user: peer, password: other}}, "authorization": {"token": $LOGIN}' 'cp /in/* /out'
check 'the token of NATS is found, and not the login of its routes' imports 0 'token:.?secret:SECRET_S_LOGIN' \
    '!user:peer' <pod.yaml
file=start.sh
pod mongo 'mongod --replSet a & mongosh --eval "rs.initiate()"' 'cp /in/st*.sh /out # for --replSet'
check 'a script that is copied for the server is read' imports 0 '!nothing in the file calls' <pod.yaml
file=db.conf
pod rabbitmq 'cluster_formation.peer_discovery_backend = k8s' 'cp /in/* /out'
check 'a copied setting is refused for the container that reads it' imports 64 '^refused container server' \
    '!^refused container prepare' <pod.yaml
echo 'without: [prepare]' >ordeal.yaml
check '... also without the one that copies it' imports 64 '^refused container server' 'lacks /etc/db/db.conf' <pod.yaml
rm ordeal.yaml
check 'a sidecar that fails over is no monitoring' edited redis 's/- name: sentinel/- name: failover-monitor/
    s/^      containers:/&\n        - {name: first, image: example.invalid\/first}/' 0 'in-failover-monitor'
metrics='s/^      volumes:/        - {name: metrics, image: example.invalid\/etcd:3}\n&/'
check 'one that is dropped says how to keep it' edited etcd "$metrics" 0 '^dropped container metrics.*keep: ' '!in-metrics'
echo 'keep: [metrics]' >ordeal.yaml
check '... and that keeps it' edited etcd "$metrics" 0 in-metrics

printf 'without: [peers]\nroles: {etcd: {env: {EXTRA: x}}}\nrecovery_s: 7\n' >ordeal.yaml
check 'ordeal.yaml adds keys and leaves containers out' edited etcd 's/peer() {/& kubectl get pods;/' 0 \
    'recovery_s:7' 'POD:etcd-0.*EXTRA:x' '!in-peers'
echo 'images: {etdc: ./etcd.tar}' >ordeal.yaml
check 'a misspelt name in it is refused' imports 64 "no container has the image 'etdc'" <"$given/etcd.yaml"
rm ordeal.yaml

cat >grpc.yaml <<'END'
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: leases}, spec: {replicas: 3, template: {spec: {containers: [
  {name: server, image: example.invalid/leases, readinessProbe: {grpc: {port: 7000, service: leases}},
   ports: [{name: metrics, containerPort: 2112}, {name: api, containerPort: 7000}]}]}}}}
END
check 'a gRPC probe shows the protocol' imports 0 'port 7000 serves gRPC' <grpc.yaml
echo "protocol: {name: grpc, requests: {counter: {add: {method: Add, json: {n: '{value}'}}}}}" >ordeal.yaml
check '... the port of its requests, and their status' imports 0 'ports:.7000,2112' \
    'status:.?method:grpc.health.v1.Health/Check,?json:.?service:leases' <grpc.yaml
sed 's/readinessProbe.*//; s/name: api/name: grpc/' grpc.yaml >named.yaml
check 'so does the name of a port' imports 0 'ports:.7000,2112' '!Health' <named.yaml
rm ordeal.yaml

mkdir -p rendered/bus/templates
(cd rendered/bus/templates && csplit -s -b %d.yaml "$given/nats.yaml" /^---/ '{*}')
from=rendered
check 'a folder is read to its depth' imports 0 '^system +bus-0, bus-1, bus-2'
echo 'apiVersion: v2' >rendered/Chart.yaml
check_status 'a run asks to render a chart' 64 "$ordeal" run rendered
check '... with helm' grep 'helm template' err
done_testing
