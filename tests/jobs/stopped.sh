#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Under at_most_once, a fault excuses the jobs near it, but not a worker that never resumes.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse python3
cd "$work" && mkdir mailer || exit 99

cat >mailer/mailer.py <<'END'
import os, sys, time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

deaf_until = time.time() + int(sys.argv[1]) * os.path.exists("/data/started")
open("/data/started", "w").close()

class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        if time.time() >= deaf_until:
            provider = HTTPConnection(sys.argv[2])
            provider.request("POST", self.path)
            provider.getresponse()
        self.send_response_only(202)
        self.end_headers()

ThreadingHTTPServer(("", 8080), Handler).serve_forever()
END
cat >mailer/system.yaml <<'END'
name: mailer
nodes: 1
recovery_s: 10
knobs: {deaf_s: 5}
files: {/data/opt/mailer.py: mailer.py}
start: exec python3 /data/opt/mailer.py {deaf_s} {downstream.address}:{downstream.port}
ports: [8080]
downstream: {job: 'path:1', promise: at_most_once, lease: 1s}
protocol: {name: http, requests: {jobs: {submit: {method: PUT, path: '/mail-{job}'}}}}
END
cat >kill.yaml <<'END'
id: kill
system: ./mailer
provider: local
window: 7s
workload: {name: jobs, clients: 2, rate: 10}
nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, target: all, at: 4s, duration: 100ms}]}
END
set -- "$ordeal" run kill.yaml --seed "$ORDEAL_SEED"
check 'a worker that resumes late passes' "$@"
check_status 'one that never does is a violation' 1 "$@" --knob deaf_s=9999
check 'with its signature' grep -q 'lost_job: workers stopped' runs/latest/analysis.json
check 'nothing is left' nothing_left
done_testing
