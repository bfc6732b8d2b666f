#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A compose file is imported and runs on local nodes: what its containers see,
# and what the bundle says about them.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
need fuse
cd "$work" || exit 99

mkdir -p base/etc base/srv/state base/opt/old base/usr/bin top/opt/old shop/conf
image_add_shell base
printf 'root:x:0:0::/root:/bin/sh\napp:x:70:71::/srv:/bin/sh\n' >base/etc/passwd
echo seed >base/srv/state/seed
echo gone | tee base/opt/gone >base/opt/old/file
cat >base/usr/bin/entry <<'END'
#!/bin/sh
set -e
chown -R app /srv/state
[ "$(id -u)" != 0 ] || exec su app -c entry
exec "$@"
END
cat >base/usr/bin/serve <<'END'
#!/bin/sh
trap 'echo interrupted >/srv/state/stopped; exit' INT
echo start >>/etc/starts
httpd -p 80 -h /opt
while :; do sleep 1000 & wait; done
END
chmod +x base/usr/bin/*
touch top/opt/.wh.gone top/opt/old/.wh..wh..opq top/opt/old/Főtanú
tar -C base -cf base.tar . && tar -C top --format=pax -cf top.tar .
image_save shop/app.tar '{"Entrypoint":["entry"],"Cmd":["serve"],"WorkingDir":"/srv","StopSignal":"SIGINT",
    "Env":["PATH=/usr/bin:/bin","A=image","B=image"],"Volumes":{"/srv/state":{}}}' base.tar top.tar
gzip -1 shop/app.tar

echo setting >shop/conf/app.conf
echo 'LEVEL=1.10 # a comment' >shop/.env
cat >shop/compose.yaml <<'END'
services:
  DB_main:
    image: ./app.tar.gz
    hostname: store
    ports: ["8080:80"]
    environment:
      - B=${LEVEL}
      - 'dotted.name=it''s {node} $$HOME: #1'
      - DB_PASSWORD
    volumes: ["./conf/app.conf:/etc/app/app.conf:ro"]
    healthcheck: {test: "test -s /etc/starts"}
  migrate:
    image: ./app.tar.gz
    user: "5:6"
    entrypoint: [sh, -c]
    command: ["wget -qO- http://DB_main/old/Főtanú && echo $$(id -u):$$(id -g) >/srv/state/migrated"]
    depends_on: {DB_main: {condition: service_healthy}}
END
export DB_PASSWORD=correct-horse
check_status 'import' 0 "$ordeal" system import shop/compose.yaml
cat >>shop/system.yaml <<'END'
services:
  side: {image: ./app.tar.gz, entrypoint: sleep 1000, user: root, env: {A: side}, volumes: ['/data/log:/logs']}
END
check_status 'up' 0 "$ordeal" up ./shop

# sees NODE SERVICE EXPECTED SCRIPT
sees() {
    got=$("$ordeal" exec "$1" "/data/opt/.ordeal/in-$2" sh -c "$4" 2>&1)
    [ "$got" = "$3" ] || { echo "$got" && false; }
}
check 'the user is the one to whom the entrypoint switches' \
    sees n1 image '70 71 /srv /srv store' 'echo $(id -u) $(id -g) $HOME $PWD $(hostname)'
check "variables override the image's, and stay text" sees n1 db-main \
    "image 1.10 correct-horse" 'echo $A $B $DB_PASSWORD'
check '... also with any name' [ "$("$ordeal" exec n1 /data/opt/.ordeal/in-image env | grep ^dotted)" = \
    "dotted.name=it's {node} \$HOME: #1" ]
check 'whiteouts hide lower layers' sees n1 image '/opt/old /opt/old/Főtanú' 'echo $(find /opt/*)'
check "a volume begins with the image's files, on the data disk" \
    "$ordeal" exec n1 grep seed /data/db/db-main-srv-state/seed
check 'a file is mounted read-only' sees n1 image setting \
    '(: >/etc/app/app.conf) 2>/dev/null; cat /etc/app/app.conf'
check "a container opens its network's settings for writing, and not the host's" sees n1 side net \
    'cd /proc/sys; for f in net/core/somaxconn vm/max_map_count; do (: >>$f) 2>/dev/null && echo ${f%%/*}; done'
check 'a job ran after the service that it waits for' sees n2 image 5:6 'cat /srv/state/migrated'
check 'a further service has a container of its own' sees n1 side '0 side /logs/side.log' \
    'echo $(id -u) $A $(ls /etc/starts /logs/side.log 2>/dev/null)'
check_status 'a missing program is 127' 127 "$ordeal" exec n1 /data/opt/.ordeal/in-image nothing
"$ordeal" down >out 2>&1

cat >shop/client.py <<'END'
import json, sys
sys.stdin.readline()
print('{"protocol":1}', flush=True)
for line in sys.stdin:
    print(json.dumps({"id": json.loads(line)["id"], "outcome": "ok", "result": {"value": None}}), flush=True)
END
cat >one.yaml <<'END'
name: one
client: python3 shop/client.py
capabilities: [register]
nodes: 1
image: ./shop/app.tar.gz:image:1
ports: [80]
env: {DB_PASSWORD: {secret: DB_PASSWORD}}
version: in-image sh -c 'echo $(cat /etc/starts /srv/state/stopped)'
END
cat >faults.yaml <<'END'
id: faults
system: ./one.yaml
workload: {name: register, clients: 1, rate: 20}
window: 4s
nemesis:
  budget: {nodes_down: all}
  faults:
    - {fault: stop, target: all, at: 200ms, duration: 100ms}
    - {fault: power-cut, target: all, policy: keep, at: 1500ms, duration: 100ms}
END
"$ordeal" run faults.yaml --quiet >out 2>&1
id=sha256:$(tar -xOf shop/app.tar.gz ./config.json | sha256sum | cut -c1-64)
check 'STOPSIGNAL stops it, and files outside volumes survive a reboot' \
    json_is runs/latest/manifest.json 'j["host"]["system_version"] == "start start start interrupted"'
check '... which is no crash' json_is runs/latest/manifest.json '"unexpected_exit:" not in str(j)'
check 'the bundle has the digest' json_is runs/latest/manifest.json "'$id' in j['host']['system_images']"
check '... and names the files outside volumes' \
    grep 'one on n1 wrote outside its volumes.*: /etc/starts;' runs/latest/manifest.json
check '... but no secret' [ -z "$(grep -rl "$DB_PASSWORD" runs shop)" ]

refused() {
    sed "s|^image: .*|$2|" one.yaml >bad.yaml
    "$ordeal" up ./bad.yaml >out 2>&1
    check "refused: $1" grep -F "$1" out
}
refused "there is no" 'image: ./absent.tar'
refused "'docker save' instead of 'docker export'" 'image: ./base.tar'
refused 'with one of: test/image:1' 'image: ./shop/app.tar.gz:other'
refused "user 'bob' is not in" 'image: ./shop/app.tar.gz\nuser: bob'
refused "with 'files'" 'image: ./shop/app.tar.gz\nvolumes: [./conf:/conf]'
refused "'command' needs an 'image'" 'start: x\ncommand: y'
done_testing
