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
    'grace_period:10s' '!--after' <"$given/etcd.yaml"
"$ordeal" plan ci --system . --provider local >rows 2>&1
check 'a gate restarts them at new addresses' grep -- -moved-n1 rows
"$ordeal" plan ci --system . --provider kubevirt >rows 2>&1
check '... and does without that where it cannot' sh -c 'grep -- -crash rows && ! grep "has address" rows'
cp system.yaml clean.yaml
check 'CRLF, a byte order mark and a repeated key change nothing' \
    edited etcd '1s/^/\xef\xbb\xbf/; s/^  replicas: 3/  replicas: 1\n&/; s/$/\r/' 0
check '... at all' cmp system.yaml clean.yaml
check 'the server is found beside its sidecar, and pods start in order' imports 0 \
    '^clients +cache-0:6379' 'sentinel:image' '--aftercache-1' '!failover:false' <"$given/redis.yaml"
check 'a Secret stays out of system.yaml' imports 0 'password:.?secret:SECRET_LOGIN_PASSWORD' \
    '!battery' <"$given/nats.yaml"
check '... and only its owner reads it' [ "$(stat -c %a ordeal-files/secrets.env)" = 600 ]

check 'an emptyDir for data is named' \
    edited etcd '/volumeClaimTemplates/,$d; s/{name: data, mountPath/{name: shared, mountPath/' 0 \
    '^warning volumes .etcd.: .*no claim'
check 'what is dropped is listed' edited etcd "s/^      initContainers:/      nodeName: a\n&/
    $(object policy/v1 PodDisruptionBudget most '')" 0 '^dropped nodeName' '!untested' \
    '^dropped PodDisruptionBudget .most.'
check 'an object without a kind is refused' edited etcd "$(object v1 '""' lost '')" 64 "lost needs a 'kind'"
check 'a probe without a handler is refused' edited etcd 's/^\( *\)readinessProbe:/\1livenessProbe: {periodSeconds: 3}\n&/' 64 \
    'livenessProbe .*no handler'
check 'an injected sidecar is not tested' edited etcd 's|metadata: {labels: {|&sidecar.istio.io/inject: "true", |' 0 \
    'sidecar.istio.io/inject.*no webhook'
check 'nor is a Service that leads to another port' edited etcd \
    "$(object v1 Service front 'selector: {app: etcd}, ports: [{port: 2379, targetPort: 2370}]')" 0 'no container declares 2370'
check 'peers in another namespace are refused' edited etcd 's/--listen-peer-urls/--join=peers.prod.svc &/' 64 \
    'Service peers: pods look for it in the namespace prod'
check 'a custom resource is refused' edited etcd "$(object db.example/v1 Cluster main '')" 64 \
    '^refused Cluster .main.: it is a custom resource of db.example'
check 'so is a call to the API server' edited etcd 's/peer() {/& kubectl get pods;/' 64 \
    '^refused container peers .etcd.: .*API server .kubectl'
check '... also for discovery' edited etcd 's/--listen-peer-urls/[kubernetes_discovery] &/' 64 'API server'
check 'and a missing Secret' edited nats 's/^metadata: {name: login}/metadata: {name: other}/' 64 \
    '^refused Secret login .bus.: it is not among'
front='selector: {app: etcd}, ports: [{port: 2379, targetPort'
check 'pods behind a Service that is in use keep their addresses' edited etcd \
    "$(object v1 Pod app "containers: [{name: app, image: app, args: ['front:2379']}]")
    $(object v1 Service front "$front: client}]")" 0 \
    '^untested pods .etcd.: they keep their addresses' '--guardetcd-2:2379' \
    'tolerates:.crash[a-z,]*,network.start'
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
check 'sysctls go into the verdict' edited nats 's/runAsGroup: 1000/sysctls: [{name: a.b, value: c}]/' 0 \
    '^untested securityContext.sysctls .bus.: .*kernel' 'untested:.?securityContext.sysctls'

# spec KEYS, server KEYS: scripts for sed that add them to etcd's pods, or to their server.
spec() { printf '%s\n' "s|^      initContainers:|      $1\\n&|"; }
server() { printf '%s\n' "s|^          readinessProbe|          $1\\n&|"; }
check 'so does an unknown field, at any depth' edited etcd "$(spec 'dnsPolicyy: None')
    s/path: .health/&, sheme: HTTPS/; s/publishNotReadyAddresses/&s/" 0 \
    '^untested publishNotReadyAddressess, readinessProbe.httpGet.sheme, dnsPolicyy .*does not know'
check 'False and no are false' edited etcd "$(server 'securityContext: {privileged: False}')
    $(spec 'hostNetwork: no')" 0 '!privileged|hostNetwork'
check 'a variable from a file is refused by name' edited etcd \
    's/fieldRef: {fieldPath: metadata.name}/fileKeyRef: {volumeName: shared, path: a, key: A}/' 64 \
    '^refused env.valueFrom.fileKeyRef' '!fieldRef'
check "a Service's variables are set" edited etcd "s/--name/\$(FRONT_SERVICE_PORT_API) &/
    $(object v1 Service 'front, namespace: lab' 'selector: {app: etcd}, ports: [{name: api, port: 2379}]')" 0 \
    'etcd2379--name' 'FRONT_PORT:tcp://front'
for words in '--discovery-srv peers' -disco-mode=dns-srv; do
    check "$words gets a DNS server" edited etcd "s/--listen-peer-urls/$words &/" 0 'packages:.dnsmasq-base'
done
check '... with its records' grep -x \
    'srv exists etcd-1 _peer._tcp.peers.lab.svc.cluster.local,etcd-1.peers.lab.svc.cluster.local,2380,0,100' \
    ordeal-files/names
check 'a Job is in no Service' edited etcd "$(object batch/v1 Job seed \
    'template: {metadata: {labels: {app: etcd}}, spec: {containers: [{name: a, image: a}]}}')" 0 '^jobs +seed'
check '... nor behind its name' not_found 'seed.*peers' ordeal-files/names
check 'runtimes see the memory limit' edited etcd "$(server 'resources: {limits: {memory: 1Gi}}')" 0 \
    'MaxRAM=1073741824' '1073741824:/sys/fs/cgroup:ro' '^untested resources.limits'
shared='s/{name: shared, emptyDir: {}}/{name: shared, persistentVolumeClaim: {claimName: files'
check 'a claim that pods share is refused' edited etcd "$shared}}/" 64 '^refused persistentVolumeClaim files .*3 pods'
check '... unless they only read' edited etcd "$shared, readOnly: true}}/" 0

unstated='s/, namespace: lab//'
check "a monitor's namespace moves no pod" edited nats \
    "$(object monitoring.coreos.com/v1 ServiceMonitor 'bus, namespace: monitoring' '')" 0 '^names .* default, because'
check 'nor does a foreign URL' edited nats 's|--user, app|&, http://collector.tracing.svc|' 0 '^names .* default,'
check "the names of the manifests' own Services do" edited etcd "$unstated" 0 \
    '^names .* lab, because the manifests name peers.lab.svc' '^why +etcd, because .*port 2379, because'
echo 'namespace: other' >ordeal.yaml
check 'and so does ordeal.yaml' edited nats '' 0 'bus-0.bus.other.svc'
rm ordeal.yaml
workload() { printf '%s\n' "--- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $1}, spec: {replicas: $2,
    template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: a, $3}]}}}}"; }
{
    workload store 2 'image: seaweedfs, command: [sh, -c, "exec weed volume"], ports: [{containerPort: 8080}]'
    workload gate 1 'image: seaweedfs, command: [sh, -ec, "exec /usr/bin/weed \\\n -v=1 \\\n s3"]'
} >wrapped.yaml
check 'a server is recognised behind a shell' imports 0 '^clients +gate-0:8333' <wrapped.yaml
workload db 3 'image: consul-enterprise' >edition.yaml
check '... and in another edition' imports 0 '^clients +db-0:8500' <edition.yaml
workload db 3 'image: graph, ports: [{containerPort: 7080}, {containerPort: 8080}]' >offered.yaml
echo '--- {apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 8080}]}}' >>offered.yaml
check 'clients get the port that a Service offers' imports 0 'port 8080, because a Service' <offered.yaml
workload db 3 'image: allocdb' >allocdb.yaml
check 'AllocDB gets its client' imports 0 'client:ordeal:allocdb' '!not complete' <allocdb.yaml
check_status '... and its workloads' 0 "$ordeal" plan . --provider local --workload reservation_contention

mkdir odd
from=odd
: >odd/all.yaml
check 'an empty rendering is named' imports 64 'all.yaml is empty'
iconv -t UTF-16 "$given/etcd.yaml" >odd/all.yaml
check 'so is UTF-16' imports 64 'all.yaml: it is UTF-16'
{ cat "$given/etcd.yaml"; head -c 17000000 /dev/zero | tr '\0' '#'; } >odd/all.yaml
check 'and one that is too large' imports 64 'at most 16 MiB'
{ cat "$given/etcd.yaml"; seq -f '--- {apiVersion: v1, kind: Role, metadata: {name: r%g}}' 10000; } >odd/all.yaml
check '10,000 documents take 5 s of CPU at most' eval '(ulimit -t 5; imports 0 "r8, and 9992 more")'
from=
doubling=$(for n in $(seq 30); do printf '{name: V%s, value: "$(V%s)$(V%s)x"}, ' "$n" $((n - 1)) $((n - 1)); done)
workload db 1 "image: redis, env: [$doubling]" >doubling.yaml
check 'variables that double are refused' imports 64 'may expand to 128 KiB' <doubling.yaml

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
check 'one that is dropped says how to keep it' edited etcd "$metrics" 0 '^untested container metrics.*keep: ' '!in-metrics'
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
