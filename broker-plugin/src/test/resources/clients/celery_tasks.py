"""A Celery application with default settings. Run as a script, it starts a worker and checks it.

CELERY_BROKER_URL names the broker.
"""
import os
import signal
import subprocess
import sys

import celery

TIMEOUT_SECONDS = 90

app = celery.Celery("celery_tasks", backend="rpc://")


@app.task
def add(a, b):
    return a + b


@app.task(bind=True)
def retry_twice(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.1)
    return self.request.retries


def check():
    print("call", add.delay(1, 2).get(TIMEOUT_SECONDS))
    print("chain", (add.s(1, 2) | add.s(4))().get(TIMEOUT_SECONDS))
    print("retry", retry_twice.delay().get(TIMEOUT_SECONDS))
    # The worker holds these unacknowledged, and starts with a prefetch limit of 4.
    for _ in range(10):
        add.apply_async((0, 0), countdown=600)
    print("behind countdowns", add.delay(2, 3).get(TIMEOUT_SECONDS))
    (scheduled,) = app.control.inspect(timeout=TIMEOUT_SECONDS, limit=1).scheduled().values()
    print("scheduled", len(scheduled))


if __name__ == "__main__":
    command = [sys.executable, "-B", "-m", "celery", "-A", "celery_tasks", "worker", "--concurrency=1"]
    worker = subprocess.Popen(command, cwd=os.path.dirname(os.path.abspath(__file__)), start_new_session=True)
    try:
        check()
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
