#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Masking changes no verdict, and covers 'save', 'logs' and a gate's files.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse git
cd "$work" || exit 99
export SHOP_SECRET=Zq81-not-for-files
mkdir shop
cat >shop/app.py <<'END'
import json, time, uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Shop(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        name = "session" if self.path == "/login" else "cart"
        value = f"{name}-{uuid.uuid4().hex}"
        print("issued", value, flush=True)
        if name == "session":
            time.sleep(0.7)  # Ordeal reads the line before the cookie.
        self.send_response(200)
        self.send_header("Set-Cookie", f"{name}={value}; Path=/")
        self.end_headers()
        self.wfile.write(json.dumps({"id": value}).encode())

ThreadingHTTPServer(("", 8080), Shop).serve_forever()
END
cat >shop/system.yaml <<'END'
name: shop
nodes: 1
ports: [8080]
files: {/data/opt/app.py: app.py}
env: {API_SECRET: {secret: SHOP_SECRET}}
start: exec /usr/bin/python3 /data/opt/app.py
protocol:
  name: http
  login: {path: /login, json: {user: demo}}
  requests:
    unique_ids:
      generate: {method: POST, path: /carts, value: /id}
END
lacks() {
    grep -rE -- "$@"
    [ $? = 1 ]
}

cat >shop/carts.yaml <<END
id: carts
provider: local
system: $PWD/shop
window: 2s
workload: {name: unique_ids, clients: 2, rate: 50}
END
git init -q shop
git -C shop add .
git -C shop -c user.name=test -c user.email=test@localhost commit -qm "Rotate $SHOP_SECRET"
"$ordeal" gate shop/carts.yaml --lanes 1 2>&1 | sed 's/^/# /'
check 'ids that are also cookies stay different' json_is \
    "$(find runs -name analysis.json | head -n 1)" 'j["verdict"] == "valid" and j["operations"]["ok"] > 16'
check "the gate's page has the commit" grep -rq 'Rotate \*\*\*' --include='*.html' runs
check 'and no file has its secret' lacks "$SHOP_SECRET" runs

check 'a session starts' "$ordeal" up ./shop --provider local
check 'and logs in' "$ordeal" ask generate
check 'a fault has the secret' "$ordeal" fault inject command --target n1 \
    "act=touch /tmp/$SHOP_SECRET" "proof=test -e /tmp/$SHOP_SECRET" "heal=rm /tmp/$SHOP_SECRET"
check_status 'it is saved' 0 "$ordeal" save saved.yaml
check 'with a warning' grep 'secret in the steps is masked' err
check 'and without the secret' lacks "$SHOP_SECRET" saved.yaml
"$ordeal" logs >said
check 'the logs have the login' grep 'issued \*\*\*' said
check 'but not its token' lacks 'session-[0-9a-f]' said
check 'the session ends' "$ordeal" down
done_testing
