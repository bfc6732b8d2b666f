#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Secrets, kept as projects keep them, reach no bundle, saved state, archive or issue. With the
# argument 'image': nor a layer that 'kubevirt jobs' pushes, and the services run from that image.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need git
need_local_nodes
cd "$work" || exit 99
export ORDEAL="$ordeal" API_TOKEN=PLANTED-declared GIT_CONFIG_GLOBAL=/dev/null
mkdir -p home/.aws
printf '[default]\nkey = PLANTED-behind-a-link\n' >home/.aws/credentials

# plant: fills the working directory with secrets.
plant() {
    mkdir -p config infra log
    echo 'STRIPE=PLANTED-env' >.env
    echo '//registry.example/:_authToken=PLANTED-npmrc' >.npmrc
    echo 'STRIPE=PLANTED-ignored' >production.env
    echo 'STRIPE = "PLANTED-ignored-module"' >local_settings.py
    printf 'url: postgres://app:PLANTED-url@db/app\nsecret_key_base: PLANTED-base\n' >database.yml
    echo '{"smtp": {"password": "PLANTED-json"}}' >config/mail.json
    echo PLANTED-master >config/master.key
    echo '{"outputs": {"db": {"value": "PLANTED-state"}}}' >infra/terraform.tfstate
    printf -- '-----BEGIN %s KEY-----\nPLANTEDkeyMIIEvQIBADANBgkqhkiG9w0BAQEFAASC\n' PRIVATE >deploy
    echo 'connecting to amqp://app:PLANTED-old-log@mq' >log/development.log
    echo 'INSERT PLANTED-dump' >customers.dump
    echo 'export DB_PASSWORD=PLANTED-exported' >setenv.sh
    echo 'DB_PASSWORD ?= PLANTED-make' | tee Makefile >rules.mk
    echo 'ENV DB_PASSWORD PLANTED-docker' >Dockerfile
    printf -- '- name: DB_PASSWORD\n  value: PLANTED-listed\n' >config/pod.yaml
    echo '<add key="DbPassword" value="PLANTED-attribute"/>' >config/web.config
    echo 'Authorization: Bearer PLANTED-header' >config/headers.yml
    echo '{"password": "PLANTED-wide"}' | iconv -t utf-16 >config/windows.json
    echo '{"kty": "OKP", "d": "PLANTED-jwk"}' >config/jwk.json
    echo 'dsn = "app:PLANTED-dsn@tcp(db)/app"' >config/go.toml
    echo "CREATE USER app WITH PASSWORD 'PLANTED-sql';" >config/init.sql
    echo 'AGE-SECRET-KEY-1PLANTED-age' >age.txt
    echo 'db:5432:app:app:PLANTED-pgpass' >pgpass
    echo PLANTED-rows | tee dump.sql >users.csv
    echo 'CREATE TABLE users (password text);' >users-schema.sql
    echo "$API_TOKEN" >notes.txt
    ln -s "$work/home/.aws/credentials" aws.txt
    ln -s .env settings.txt
    printf '%s\n' .env production.env local_settings.py node_modules/ .venv/ target/ dist/ libs/ >.gitignore
}
# commit: makes it a repository, whose remote has a token.
commit() {
    git init -q . && git remote add origin https://bot:PLANTED-remote@git.example/shop.git &&
        git add config database.yml infra
}
# lacks PATTERN PATH...: no file has it, also if it is compressed.
lacks() {
    pattern=$1
    shift
    find -H "$@" -type f -exec gzip -dcf {} + >"$work/unpacked" &&
        LC_ALL=C not_found -aoP "(?:$pattern).{0,40}" "$work/unpacked"
}
is_clean() {
    lacks 'PLANTED[-k]|P\0L\0A\0N\0T' "$@"
}

# ---- images ----

# runs_from_image DIRECTORY: pushes the system, and tests it with only the image and its Secret.
runs_from_image() {
    cd "$work/$1" || exit 99
    check_status "$1 is pushed" 0 "$ordeal" kubevirt jobs . "$registry/lab/$1"
    cp "$work/err" "$work/$1.said"
    name=$(grep -om1 "$registry/lab/$1@sha256:[0-9a-f]*" "$work/out")
    pulled=$work/$1.pulled
    skopeo copy --quiet --src-tls-verify=false "docker://$name" "dir:$pulled"
    check 'with no secret in a layer, the manifests or the messages' \
        is_clean "$pulled" "$work/out" "$work/err"
    mkdir "$pulled/root"
    for layer in $(json "$pulled/manifest.json" '" ".join(l["digest"][7:] for l in j["layers"])'); do
        tar -xzf "$pulled/$layer" -C "$pulled/root"
    done
    grep -o "=$PWD/[^ ]*" "$work/err" | cut -c2- | xargs cp --parents -t "$pulled/root"
    check 'and runs from the image' bwrap --die-with-parent --bind "$pulled/root" / --bind /proc /proc \
        --dev /dev --chdir "$PWD" --clearenv --setenv HOME /root \
        --setenv PATH /ordeal/bin:/usr/sbin:/usr/bin --setenv API_TOKEN "$API_TOKEN" \
        ordeal system test . --provider local
    cd "$work" || exit 99
}

images() {
    need docker-registry skopeo node package:postgresql package:python3-psycopg2
    registry=127.0.0.1:$(python3 -c 'import socket
print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
    printf '%s\n' 'version: 0.1' "http: {addr: '$registry'}" \
        "storage: {filesystem: {rootdirectory: '$work/registry'}}" >registry.yml
    setpriv --pdeathsig KILL docker-registry serve registry.yml >registry.log 2>&1 &
    printf 'namespace: lab\nimage: registry.example/lab/guest\n' >settings.yaml
    export ORDEAL_KUBEVIRT="$work/settings.yaml"
    secret='env: {TOKEN: {secret: API_TOKEN}, '

    "$ordeal" system new wallet --example wallet >/dev/null
    sed -n '/^cat >>*system.yaml/,/^END/p' "$ORDEAL_SRCDIR/docs/TUTORIAL.md" |
        awk '/^cat/ { n++ } n <= 2 && !/^(cat|END)/' | sed "s/^env: {/$secret/" >wallet/system.yaml
    (cd wallet && plant && commit)
    runs_from_image wallet
    for line in '  app.py' '  .env (hidden)' '  .git (hidden)' '  production.env (ignored by git)' \
        '  aws.txt (the target of this link)'; do
        check "it has listed:$line" grep -xF "$line" wallet.said
    done

    mkdir -p shop/node_modules/.bin shop/node_modules/serve shop/node_modules/store shop/dist
    cd shop || exit 99
    printf '#!/usr/bin/env node\nrequire(process.cwd() + "/dist/main.js")\n' >node_modules/serve/cli.js
    chmod +x node_modules/serve/cli.js
    ln -s ../serve/cli.js node_modules/.bin/serve
    echo 'exports.values = {}' >node_modules/store/index.js
    cat >dist/main.js <<'END'
const {values} = require('store'), fs = require('fs'), file = process.argv[2] + '/values'
fs.statSync('database.yml')
if (fs.existsSync(file)) Object.assign(values, JSON.parse(fs.readFileSync(file)))
require('http').createServer((request, response) => {
  const [, key, value] = request.url.split('/')
  if (value) values[key] = Number(value)
  fs.writeFileSync(file, JSON.stringify(values))
  response.end(JSON.stringify({value: values[key] ?? null}))
}).listen(8080)
END
    cat >system.yaml <<END
name: shop
nodes: 1
binary: .
packages: [nodejs]
${secret}PW: {secret: STRIPE, file: .env}, SESSION_SECRET: PLANTED-literal}
start: cd /data/opt/binary && exec node_modules/.bin/serve {data}
ports: [8080]
protocol:
  name: http
  status: {path: /health}
  requests:
    register:
      read: {path: '/{key}', value: /value}
      write: {method: PUT, path: '/{key}/{value}'}
END
    plant
    mkdir "$work/shims" && cp /bin/true "$work/shims/unused" && PATH=$PATH:$work/shims
    echo '#!/usr/bin/env unused' >node_modules/store/module.js
    echo 'password: PLANTED-latin' >"$(printf '\377').yml"
    runs_from_image shop
    check 'a name that is not UTF-8 is listed' grep -F '?.yml (private, and' shop.said
    check_status 'a module brings no interpreter' 1 grep shims/unused shop.said
    check_status 'a secret in a file needs no variable' 1 grep -F '$STRIPE' shop.said
    kill $!
    done_testing
}
[ "${1-}" != image ] || images

# ---- a service that logs its settings, headers and parsed URLs ----

"$ordeal" system new talker >/dev/null
cd talker || exit 99
cat >settings.py <<'END'
import base64, html, json, os, urllib.parse
env = dict(line.strip().split("=", 1) for line in open(os.path.dirname(__file__) + "/.env"))
url = urllib.parse.urlsplit(os.environ["DATABASE_URL"])
password = urllib.parse.unquote(url.password)
print("settings:", env)
print("connecting with", {"host": url.hostname, "user": url.username, "password": password})
print("parts:", os.environ["DSN"].split()[2][9:], *json.loads(os.environ["ACCOUNT"]).values())
print("mail:", *json.load(open(os.path.dirname(__file__) + "/config/mail.json"))["smtp"].values())
for secret in password, env["STRIPE"], os.environ["API_TOKEN"], os.environ["DB_PASSWORD"]:
    print("forms:", urllib.parse.quote_plus(secret), html.escape(secret), json.dumps(secret))
    for user in "a", "ab", "abc":
        for encode in base64.b64encode, base64.urlsafe_b64encode:
            print("send: Authorization: Basic", encode(f"{user}:{secret}".encode()).decode())
print("postgres is ready on port 8080", flush=True)
END
plant
printf '%s\n' PAYMENT_SECRET_KEY=PLANTED-payment PORT=8080 DEBUG=true NODE_ENV=production \
    POSTGRES_PASSWORD=postgres API=https://api.example.org/v1 >>.env
sed -i '/^ADDRESS, /a import settings' server.py
sed -i '/^files:/,+1d; /^start:/,$d' system.yaml
cat >>system.yaml <<'END'
nodes: 1
binary: .
start: exec python3 -B /data/opt/binary/server.py {address} {client_port} {data}/log {address}
env: {DATABASE_URL: {secret: DATABASE_URL}, DSN: {secret: DSN}, ACCOUNT: {secret: ACCOUNT},
      API_TOKEN: {secret: API_TOKEN}, DB_PASSWORD: 'PLANTED-a<b>?"~', ADMIN_PASSWORD: hunter2}
END
cd .. || exit 99
export DATABASE_URL='postgres://app:PLANTED-%3F%3E@n1/app' DSN='host=n1 user=app password=PLANTED-k port=1' \
    ACCOUNT='{"type": "service", "id": "PLANTED-17"}'

check_status 'a service that logs its secrets passes' 0 \
    "$ordeal" run ./talker --workload register --nemesis none --time 1s
check 'no secret, part of one or literal is in its results' is_clean runs out err
check 'nor in base64, at any alignment' lacks 'UExBTlRFRC|BMQU5URUQt|QTEFOVEVEL' runs
check 'nor a short password' lacks hunter2 runs
check 'a plain word is masked as a password' grep "'POSTGRES_PASSWORD': '\*\*" runs/latest/nodes.log
check 'and nowhere else' grep 'postgres is ready on port 8080' runs/latest/nodes.log
check 'ordinary settings stay' grep "'8080', 'DEBUG': 'true', 'NODE_ENV': 'production'.*example.org/v1" \
    runs/latest/nodes.log
check_status 'its repro.sh works' 0 runs/latest/repro.sh
rm -r runs

# ---- a bundle with a saved state, and its bug report ----

"$ordeal" system new kv >/dev/null
cd kv || exit 99
plant
mkdir -p node_modules/.bin node_modules/tool .venv/bin target/release libs dist
echo 'home = /usr/bin' >.venv/pyvenv.cfg
ln -s /usr/bin/python3 .venv/bin/python
echo '// tool' | tee node_modules/tool/cli.js >dist/main.js
cp .npmrc node_modules/tool/
ln -s ../tool/cli.js node_modules/.bin/tool
cp /bin/true target/release/app
cp /bin/true libs/libplugin.so.1
mkdir secrets vault
echo PLANTED-bare >secrets/pw
echo PLANTED-in-a-directory >vault/pw
printf '%s\n' secrets/ vault/ >>.gitignore
mkdir ../share
cp .env target/release/app.env
sed -i '/os.fsync(/d; /^ADDRESS, /a print("mail: smtp://app:" + "planted".upper() + "-logged@mx", flush=True)' server.py
sed -i '/^files:/,+1d; /^start:/,$d; /^tolerates:/d' system.yaml
cat >>system.yaml <<'END'
nodes: 1
binary: .
files: {/data/opt/database.yml: database.yml, /data/opt/app: config, /data/opt/kv.conf: kv.conf,
        /data/opt/pw: secrets/pw, /data/opt/vault: vault}
uses: [../share]
install: cp /data/opt/database.yml {data}/live.yml; true --password PLANTED-option
start: test -s /data/opt/database.yml && exec python3 /data/opt/binary/server.py {address} {client_port} {data}/log {address}
tolerates: [crash, power]
env: {TOKEN: {secret: API_TOKEN}, BROKER: 'amqp://app:PLANTED-described@mq', DSN: 'app:PLANTED-go@tcp(db)/app',
      SESSION_SECRET: PLANTED-variable}
END
echo 'workers = 4711' >kv.conf
cat >../cut.yaml <<'END'
id: cut
provider: local
system: ./kv
window: 30s
workload: {name: register, clients: 2, rate: 40}
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: power-cut, label: cut, policy: drop, duration: 100ms, on: {event: ok, nth: 30}}
    - {fault: end-window, on: {fault: cut, step: healed}}
END
cd .. || exit 99

need fuse
check_status 'a run loses writes' 1 "$ordeal" run ./cut.yaml
check 'its bundle and its output have no secret' is_clean runs/latest out err
check 'a URL in a log has stars' grep 'smtp://app:\*\**@mx' runs/latest/nodes.log
check 'configuration is there as a hash' grep "$(sha256sum <kv/kv.conf | cut -c1-64)" \
    runs/latest/nodes/n1/configuration.sha256
check_status 'its repro.sh works' 1 runs/latest/repro.sh --record-disks
check 'also a recording of its disks has no secret' is_clean runs/latest/nodes/n1/disk.log
check 'its state is saved' "$ordeal" crash-states runs/latest --save
check 'without a secret' is_clean runs/latest/state
check 'or configuration' lacks 'workers = 4711' runs/latest/state/data.tar.gz
check_status 'and still shows the loss' 1 sh runs/latest/state/restart.sh

bundle=$(realpath runs/latest)

# report NAME: the issue and its archive have no secret, but all programs.
report() {
    check "a bug report $1" "$ordeal" report "$bundle" --issue --output "$1"
    tar xf "$1.tar.gz"
    check 'has no secret' is_clean "$1.md" "$1.tar.gz" "$1"
    check 'and the programs, with their dependencies' env -C "$1/system" ls -L server.py kv.conf users-schema.sql \
        node_modules/.bin/tool .venv/bin/python target/release/app libs/libplugin.so.1 dist/main.js
}
report without-git
(cd kv && commit)
# As an older release has written it.
cat kv/database.yml >"$bundle/nodes/n1/configuration.txt"
report with-git
check 'it says what the reader must supply' grep 'system/database.yml is left out.*put yours' with-git.md
check 'and what it uses elsewhere' grep 'share is left out' with-git.md
check_status 'as its repro.sh does' 64 with-git/repro.sh
check 'by name' grep database.yml err
mkdir -p with-git/system/secrets
echo theirs >with-git/system/secrets/pw
echo 'url: theirs' >with-git/system/database.yml
check_status 'with that, it repeats the run' 1 with-git/repro.sh

# ---- a scenario that spells out the password, which its system needs ----

sum=$(echo PLANTED-inline | cksum)
sed "s/^id: .*/id: inline/; s|^system: .*|system:\\
  name: ./kv\\
  env: {SESSION_SECRET: PLANTED-inline}\\
  start: test \"\$(echo \"\$SESSION_SECRET\" \| cksum)\" = '$sum' \&\&\\
    exec python3 /data/opt/binary/server.py {address} {client_port} {data}/log {address}|" cut.yaml >inline.yaml
check_status 'a scenario with a password loses writes' 1 "$ordeal" run ./inline.yaml
check_status 'its repro.sh has the password' 1 runs/latest/repro.sh --record-disks
check 'and so has a sweep' "$ordeal" crash-states runs/latest --save
check_status 'and the script of its state' 1 sh runs/latest/state/restart.sh
check 'but no result' is_clean runs/inline
mv inline.yaml moved.yaml
check_status 'without the file, repro.sh does not run' 64 runs/latest/repro.sh
check 'and names it' grep "stars for passwords.*inline.yaml" err

# ---- and one whose faults need theirs: two commands that differ only in it ----

fault="    - {fault: command, target: n1, duration: 100ms, proof: 'cat /tmp/in',"
fault="$fault heal: 'rm -f /tmp/in; true --password PLANTED-cut-by-a-page', act:"
sed "s/^id: .*/id: acts/; s/event: ok, nth: 30/fault: two, step: healed/; /^  faults:/a\\
$fault 'PGPASSWORD=PLANTED-one printenv PGPASSWORD | cksum >/tmp/in', at: 0s}\\
$fault 'PGPASSWORD=PLANTED-two printenv PGPASSWORD | cksum >/tmp/in', at: 1s, label: two}" cut.yaml >acts.yaml
# logged_in: the proofs show that each command has got its own password.
logged_in() {
    tr -d '\n' <runs/latest/faults.jsonl |
        grep -q "$(echo PLANTED-one | cksum).*$(echo PLANTED-two | cksum)"
}
check_status 'a scenario with passwords in its faults loses writes' 1 "$ordeal" run ./acts.yaml
check 'its commands get them' logged_in
acts=$(realpath runs/latest)
check 'no result has them' is_clean runs/acts out err
check_status 'its repro.sh works with the plan' 1 "$acts/repro.sh" --plan "$acts/plan.json"
check 'and gets them back' logged_in
check 'its bug report' "$ordeal" report "$acts" --issue --output acts-issue
check 'has none' is_clean runs/acts acts-issue.md acts-issue.tar.gz
check_status 'another scenario refuses the plan' 64 "$ordeal" run ./cut.yaml --plan "$acts/plan.json"
check 'for its stars' grep 'stars for passwords' err
mv acts.yaml moved.yaml
check_status 'without the file, repro.sh refuses' 64 "$acts/repro.sh"
check 'and names that file' grep "stars for passwords.*acts.yaml" err

# ---- a declared secret that a fault spells out, and a password in an operation ----

sed "s/^id: .*/id: spelled/; s/event: ok, nth: 30/fault: one, step: healed/; /^  faults:/a\\
${fault%%heal:*} heal: 'rm -f /tmp/in', act: 'echo $API_TOKEN | cksum >/tmp/in', at: 1s, label: one}" cut.yaml >spelled.yaml
got_token() { grep -q "$(echo "$API_TOKEN" | cksum)" runs/latest/faults.jsonl; }
check_status 'a scenario that spells out a declared secret loses writes' 1 "$ordeal" run ./spelled.yaml
check 'its command gets it' got_token
check 'no result has it' is_clean runs/spelled out err
check_status 'its repro.sh works' 1 runs/latest/repro.sh --plan runs/latest/plan.json
check 'and gets it back' got_token
{ printf 'id: spelled\nruns:\n- scenario:\n'; sed 's/^/    /' spelled.yaml; } >suite.yaml
check_status 'a suite that spells it out loses writes' 1 "$ordeal" gate ./suite.yaml --output gated
check 'no result has it' is_clean gated out err
cp kv/system.yaml kv.yaml
cat >>kv/system.yaml <<'END'
workloads:
  logins: {model: none, operations: {read: {mutation: false, args: {key: 1, password: PLANTED-argument}}}}
END
check_status 'a workload has a password among its arguments' 0 "$ordeal" run ./kv --provider local \
    --workload logins --nemesis none --time 1s --output logins
check 'no result has it' is_clean logins out err
mv kv.yaml kv/system.yaml

sed -i 's|^install: .*|install: echo "id 1 $(cat /data/opt/pw)" >{data}/derived.conf|' kv/system.yaml
check_status 'a node writes a private line into its data' 1 "$ordeal" run ./cut.yaml --record-disks
check 'the state is saved' "$ordeal" crash-states runs/latest --save
check 'without that file' is_clean runs/latest/state
check 'and says so' grep 'It lacks.*derived.conf' runs/latest/state/README.txt

echo 'broken' >kv/.git/HEAD
check_status 'nothing is packed if git cannot answer' 3 "$ordeal" report "$bundle" --issue --output no
check 'not even in part' sh -c '! ls no.*'
done_testing
