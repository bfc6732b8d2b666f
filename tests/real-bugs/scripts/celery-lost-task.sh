#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Celery loses a task despite acks_late, because its worker dies while BRPOP's
# response is on its way. It needs python3-celery and python3-redis.
# shellcheck source=tests/real-bugs/scripts/redis.sh
. "$(dirname "$0")/redis.sh"

cat >app.py <<END
from celery import Celery

app = Celery(broker="redis+socket://$work/socket")
app.conf.update(task_acks_late=True, task_reject_on_worker_lost=True)

@app.task(name="touch")
def touch(name):
    open(name, "w").close()
END
start_redis
/usr/bin/python3 - <<'END'
import os, signal, subprocess, sys, time
import redis
from app import touch

broker = redis.Redis(unix_socket_path="socket")
worker = subprocess.Popen([sys.executable, *"-m celery -q -A app worker -P solo".split()])
touch.delay("first")
while worker.poll() is None and (not os.path.exists("first") or broker.hlen("unacked")
                                 or not broker.info()["blocked_clients"]):
    time.sleep(0.01)
if worker.poll() is not None:
    sys.exit(2)
worker.send_signal(signal.SIGSTOP)
touch.delay("second")
worker.kill()
worker.wait()
fate = {"ran": os.path.exists("second"), "queued": broker.llen("celery"),
        "unacknowledged": broker.hlen("unacked")}
print("the second task:", fate)
sys.exit(not any(fate.values()))
END
