"""driver.py LAUNCHER [WORKER...]: runs real frameworks against one node, with the settings of docs/integrate/frameworks.md.

".ci/run frameworks" builds the workers and calls this. Each scenario has its own virtual host and worker process.
The worker declares the elastic queue "jobs", and its handler posts each job, "KEY:NUMBER", to a service in this
process. The service fails or hangs as the scenario demands, and keeps a ledger of the jobs that it has done.

A worker's environment has:

    BROKER    the AMQP URI, whose parts are also in PORT and VHOST
    SERVICE   the service's URL
    FAILURES  "manual" for the manual's failure settings, or "defaults" for those that reject without requeue
"""
import base64
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pika

KEYS = 30
DEADLINE_SECONDS = 90
CONSUMER_TIMEOUT_MILLIS = 5000
SCENARIOS_AT_ONCE = 3


class Failure(Exception):
    pass


def wait_until(what, condition):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise Failure(f'waited {DEADLINE_SECONDS} s until {what}')
        time.sleep(0.1)
    return result


@contextmanager
def process(command, log, **options):
    with log.open('a') as output:
        child = subprocess.Popen(command, stdout=output, stderr=output, text=True, **options)
    try:
        yield child
    finally:
        child.kill()
        child.wait()


class Node:
    def __init__(self, log):
        self.log = log
        ready = wait_until('the node is ready', lambda: re.search(r'is ready.*\n', log.read_text()))[0]
        self.port, self.http_port = re.findall(r'127\.0\.0\.1:(\d+)', ready)[:2]

    def api(self, method, path, body=None):
        login = 'Basic ' + base64.b64encode(b'guest:guest').decode()
        request = urllib.request.Request(
            f'http://127.0.0.1:{self.http_port}/api/{path}', None if body is None else json.dumps(body).encode(),
            {'Authorization': login, 'Content-Type': 'application/json'}, method=method)
        with urllib.request.urlopen(request, timeout=DEADLINE_SECONDS) as response:
            return json.loads(response.read() or 'null')


class Service(ThreadingHTTPServer):
    """What the handlers call. A call has one job, or those of a batch."""

    request_queue_size = 256

    def __init__(self):
        super().__init__(('127.0.0.1', 0), Call)
        self.lock = threading.Lock()
        self.ledger = []
        self.calls = self.most_calls = self.failures = 0
        self.is_down = False
        self.hang_at = None
        self.hang_ends = threading.Event()

    def perform(self, jobs):
        """Returns whether the handler is to see a success."""
        with self.lock:
            hangs = self.hang_at in jobs
            if hangs:
                self.hang_at = None
        if hangs:
            # The jobs stay undone, so the ledger lacks them if the broker accepts the late acknowledgement.
            return self.hang_ends.wait()
        with self.lock:
            self.calls += 1
            self.most_calls = max(self.most_calls, self.calls)
        time.sleep(random.uniform(0, 0.03))  # Uneven work, so that two concurrent jobs of a key would swap.
        with self.lock:
            self.calls -= 1
            if self.is_down:
                self.failures += 1
                return False
            self.ledger += jobs
            return True


class Call(BaseHTTPRequestHandler):
    def do_POST(self):
        jobs = self.rfile.read(int(self.headers['Content-Length'])).decode().split()
        self.send_response(200 if self.server.perform(jobs) else 503)
        self.send_header('Content-Length', '0')
        self.end_headers()

    def log_message(self, *_):
        pass


class Run:
    """One worker in one scenario."""

    def __init__(self, node, worker, vhost, log, cleanup):
        self.node, self.worker, self.vhost, self.log, self.cleanup = node, worker, vhost, log, cleanup
        self.uri = f'amqp://guest:guest@127.0.0.1:{node.port}/{vhost}'
        self.sent = []
        self.child = None
        self.service = cleanup.enter_context(Service())
        threading.Thread(target=self.service.serve_forever, daemon=True).start()
        cleanup.callback(self.service.shutdown)

    def start(self, failures='manual', policy=None):
        self.node.api('PUT', f'vhosts/{self.vhost}', {})
        self.node.api('PUT', f'permissions/{self.vhost}/guest', {'configure': '.*', 'write': '.*', 'read': '.*'})
        if policy:
            self.node.api('PUT', f'policies/{self.vhost}/jobs', {'pattern': '^jobs$', 'definition': policy})
        environment = dict(os.environ, BROKER=self.uri, PORT=self.node.port, VHOST=self.vhost, FAILURES=failures,
                           SERVICE=f'http://127.0.0.1:{self.service.server_port}/')
        self.child = self.cleanup.enter_context(process(
            self.worker.command.format(failures=failures).split(), self.log,
            cwd=Path(__file__).parent, env=environment, stdin=subprocess.PIPE))
        wait_until('the worker consumes', self.consumers)
        self.node.api('POST', f'bindings/{self.vhost}/e/amq.fanout/q/jobs', {})

    def consumers(self):
        if self.child.poll() is not None:
            raise Failure(f'the worker has exited with {self.child.returncode}')
        return self.node.api('GET', f'consumers/{self.vhost}')

    def send(self, count):
        """Sends so many further jobs. Three in a row have the same key, so that a prefetch could hold them all."""
        jobs = [f'k{number // 3 % KEYS}:{number}' for number in range(len(self.sent), len(self.sent) + count)]
        self.sent += jobs
        if self.worker.sends:
            print(*jobs, sep='\n', file=self.child.stdin, flush=True)
            return
        with pika.BlockingConnection(pika.URLParameters(self.uri)) as connection:
            channel = connection.channel()
            channel.tx_select()  # All jobs arrive at once, as a backlog.
            for job in jobs:
                channel.basic_publish('amq.fanout', job.split(':')[0], job,
                                      pika.BasicProperties(content_type='text/plain', delivery_mode=2))
            channel.tx_commit()

    def problems(self):
        return {row['kind'] for row in self.node.api('GET', 'problems')['problems'] if row.get('vhost') == self.vhost}

    def has_timed_out(self):
        return re.search(f"'{self.vhost}'.*within the consumer timeout", self.node.log.read_text())

    def finish(self):
        """Waits for all jobs, and checks that none came after a later one of its key."""
        wait_until('all jobs are done', lambda: set(self.service.ledger) == set(self.sent))
        wait_until('the queue is empty', lambda: self.node.api('GET', f'queues/{self.vhost}/jobs')['messages'] == 0)
        if self.reordered():
            raise Failure(f'out of order: {" ".join(self.reordered()[:10])}')

    def reordered(self):
        latest, late = {}, []
        for job in list(self.service.ledger):
            key, number = job.split(':')
            if int(number) < latest.get(key, 0):
                late.append(job)
            else:
                latest[key] = int(number)
        return late

    def summary(self):
        ledger = list(self.service.ledger)
        return (f'{len(set(ledger))} of {len(self.sent)} done, {len(self.reordered())} reordered, '
                f'{len(ledger) - len(set(ledger))} repeated, {self.service.failures} failed calls, '
                f'{self.service.most_calls} at once')


def order(run):
    run.start()
    run.send(900)
    run.finish()
    if run.worker.is_concurrent and run.service.most_calls < 2:
        raise Failure('no two handlers ran at once')


def outage(run, **settings):
    """The service fails amid the work, until the broker has reported the outage and has probed it."""
    run.start(**settings)
    run.send(150)
    wait_until('the work has begun', lambda: run.service.ledger)
    run.service.is_down = True
    run.send(150)
    wait_until('the broker reports a problem', lambda: run.problems() & {'outage', 'dropping'})
    failures = run.service.failures
    run.send(150)
    wait_until('further calls have failed', lambda: run.service.failures >= failures + 3)
    run.service.is_down = False
    run.finish()


def timeout(run, others=299, restart=False):
    """The first call hangs until the consumer timeout. The worker must then go on, also with new jobs."""
    policy = {'consumer-timeout': CONSUMER_TIMEOUT_MILLIS}
    run.start(policy=policy)
    run.service.hang_at = 'k0:0'
    run.send(1 + others)
    wait_until('the delivery has timed out', run.has_timed_out)
    run.service.hang_ends.set()
    if restart:
        run.child.kill()
        run.start(policy=policy)
    run.send(150)
    run.finish()


def idle_timeout(run):
    """The worker settles nothing during the hang, so the broker cancels its consumer."""
    timeout(run, others=0, restart=not run.worker.survives_cancel)


def on_reject(run):
    """The queue's setting replaces the framework's."""
    outage(run, failures='defaults', policy={'on-reject': 'retry'})


def unprotected(run):
    """With neither setting, an outage drops messages, and the broker must say so."""
    run.start(failures='defaults')
    run.service.is_down = True
    run.send(150)
    wait_until('the broker reports the dropped messages', lambda: 'dropping' in run.problems())


@dataclass
class Worker:
    name: str
    command: str
    rejects: bool = False  # By default, it rejects a failed message without requeue.
    sends: bool = False  # The manual says how it sends a key, so it publishes the jobs on its standard input.
    is_concurrent: bool = True
    survives_cancel: bool = True  # Otherwise the manual says to restart it.

    def scenarios(self):
        return [order, outage, timeout, idle_timeout] + ([on_reject, unprotected] if self.rejects else [])


JAVA = 'java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
SPRING = JAVA + ' -cp spring/target/classes:spring/target/dependency/* -Dspring.profiles.active={failures},'
WORKERS = [
    Worker('aio-pika', 'python aio_pika_worker.py', rejects=True),
    Worker('rascal', 'node rascal_worker.mjs', rejects=True),
    Worker('nestjs', 'node nestjs_worker.mjs', sends=True),
    Worker('go', './go_worker'),
    Worker('quarkus', JAVA + ' -Dquarkus.profile={failures} -jar quarkus/target/quarkus-app/quarkus-run.jar',
           rejects=True, survives_cancel=False),
    Worker('spring-stream', SPRING + 'stream workers.StreamWorker', rejects=True, sends=True),
    Worker('spring-batches', SPRING + 'batches workers.BatchWorker'),
    Worker('spring-bucket-batches', SPRING + 'bucket-batches workers.BatchWorker', is_concurrent=False),
]


def passes(node, worker, scenario, directory):
    name = f'{worker.name}.{scenario.__name__}'
    began = time.monotonic()
    with ExitStack() as cleanup:
        run = Run(node, worker, name, directory / f'{name}.log', cleanup)
        try:
            scenario(run)
            result = 'passed'
        except (Failure, OSError, pika.exceptions.AMQPError) as failure:
            result = f'FAILED ({failure})'
    print(f'{name:35} {result} in {time.monotonic() - began:.0f} s: {run.summary()}\n', end='', flush=True)
    if result != 'passed':
        (directory / f'{name}.ledger').write_text('\n'.join(run.service.ledger))
    return result == 'passed'


def main(launcher, *names):
    known = [worker.name for worker in WORKERS]
    if not set(names) <= set(known):
        sys.exit(f'unknown worker in {" ".join(names)}; choose from: {" ".join(known)}')
    cases = [(worker, scenario) for worker in WORKERS if worker.name in (names or known)
             for scenario in worker.scenarios()]
    subprocess.run([launcher, '--version'], check=True)  # This may build the jar, which has no deadline.
    directory = Path(tempfile.mkdtemp(prefix='frameworks-'))
    server = [launcher, 'server', '--host=127.0.0.1', '--port=0', '--management-port=0', '--prometheus-port=none',
              f'--data-dir={directory}/data']
    with process(server, directory / 'node.log'), ThreadPoolExecutor(SCENARIOS_AT_ONCE) as pool:
        node = Node(directory / 'node.log')
        results = list(pool.map(lambda case: passes(node, *case, directory), cases))
    if not all(results):
        sys.exit(f'{results.count(False)} of {len(results)} scenarios failed; the logs and ledgers are in {directory}')
    shutil.rmtree(directory)


if __name__ == '__main__':
    main(*sys.argv[1:])
