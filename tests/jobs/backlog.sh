#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A default run fills the queues: a full one may refuse a job, but not drop it.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse python3
cd "$work" && mkdir inbox || exit 99

cat >inbox/inbox.py <<'END'
import queue, sys, threading, time, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

waiting = queue.Queue(300)

def work():
    while True:
        path = waiting.get()
        while True:
            try:
                urllib.request.urlopen(sys.argv[2] + path, b"").read()
                break
            except OSError:
                time.sleep(0.1)

class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        try:
            waiting.put_nowait(self.path)
            self.send_response_only(202)
        except queue.Full:
            self.send_response_only(int(sys.argv[1]))
        self.send_header("Content-Length", "0")
        self.end_headers()

threading.Thread(target=work).start()
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
END
cat >inbox/system.yaml <<'END'
name: inbox
nodes: 1
recovery_s: 5
tolerates: [downstream]
knobs: {when_full: 429}
files: {/data/opt/inbox.py: inbox.py}
start: exec python3 /data/opt/inbox.py {when_full} {downstream.url}
ports: [8080]
downstream: {job: 'path:1', promise: at_least_once, lease: 1s, dead_letters: false}
protocol: {name: http, requests: {jobs: {submit: {method: PUT, path: '/mail-{job}', refused: [429]}}}}
END
set -- "$ordeal" run ./inbox --time 45s --seed "$ORDEAL_SEED"
check 'a full queue that refuses passes' "$@"
check_status 'one that acknowledges and drops is a violation' 1 "$@" --knob when_full=202
check 'with its signature' grep -q 'lost_job' runs/latest/analysis.json
check 'nothing is left' nothing_left
done_testing
