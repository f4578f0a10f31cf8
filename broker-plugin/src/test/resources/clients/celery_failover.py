"""A Celery worker and its client, both with a list of URLs. Arguments: the AMQP ports, in the order of preference.

Runs a task and pings the worker, prints "working", waits for a line of input, and does the same again.
Results go to the working directory.
"""
import os
import subprocess
import sys
import time

from celery import Celery

PORTS = os.environ.setdefault('AMQP_PORTS', ' '.join(sys.argv[1:])).split()

app = Celery('celery_failover', broker=[f'amqp://127.0.0.1:{port}' for port in PORTS], backend='file://' + os.getcwd())


@app.task(name='add')
def add(a, b):
    return a + b


def check(worker):
    deadline = time.monotonic() + 90
    while worker.poll() is None and time.monotonic() < deadline:
        try:
            if app.control.ping(timeout=2, limit=1) and add.delay(2, 3).get(timeout=5) == 5:
                print('working', flush=True)
                return
        except Exception as error:
            print('retrying after', repr(error), file=sys.stderr)
    sys.exit(f'no task has run; exit code of the worker: {worker.poll()}')


def main():
    command = [sys.executable, '-B', '-m', 'celery', '-A', 'celery_failover', 'worker', '--concurrency=1']
    environment = {**os.environ, 'PYTHONPATH': os.path.dirname(__file__)}
    with subprocess.Popen(command, env=environment, stdout=sys.stderr) as worker:
        try:
            check(worker)
            input()
            check(worker)
        finally:
            worker.terminate()


if __name__ == '__main__':
    main()
