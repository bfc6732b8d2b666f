#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Exits with 1 if a Celery worker takes no more tasks after Redis lost power during a request.

An argument sets 'socket_timeout' in seconds, which avoids that. It needs python3-celery,
python3-redis, redis-tools and iproute2.
"""
import os
import signal
import sys
import time
from multiprocessing import Event, Process
from subprocess import DEVNULL, Popen, call, check_call

from celery import Celery

# It takes the loopback link down, so it runs as the init of its own namespaces.
if os.environ.get("ISOLATED") != __file__:
    os.environ["ISOLATED"] = __file__
    os.execvp("unshare", ["unshare", "-rnp", "--kill-child", sys.executable, *sys.argv])

ran = Event()
app = Celery(broker="redis://127.0.0.1")
app.conf.broker_transport_options = {"socket_timeout": float(word) for word in sys.argv[1:]}


@app.task(name="run")
def run() -> None:
    ran.set()


def start_redis() -> Popen[bytes]:
    check_call("ip link set lo up".split())
    server = Popen(["redis-server", "--save", ""], executable="redis-check-rdb", stdout=DEVNULL)
    while call(["redis-cli", "ping"], stdout=DEVNULL, stderr=DEVNULL) and server.poll() is None:
        time.sleep(0.1)
    return server


def runs_a_task() -> bool:
    ran.clear()
    run.delay()
    return ran.wait(60)


redis = start_redis()
Process(target=app.worker_main, args=("-q worker -P solo".split(),)).start()
if not runs_a_task():
    os._exit(2)
redis.send_signal(signal.SIGSTOP)
time.sleep(3)  # until the worker waits for the response to its heartbeat
check_call("ip link set lo down".split())  # a host without power sends no reset
redis.kill()
redis.wait()
start_redis()
recovered = runs_a_task()
print("the second task ran" if recovered else "the second task has not run after 60 s", flush=True)
os._exit(not recovered)
