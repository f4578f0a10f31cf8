"""driver.py LAUNCHER [WORKER...]: runs real frameworks, with the settings of docs/integrate/frameworks.md.

".ci/run frameworks" builds the workers and calls this. Each scenario has its own virtual host and worker process.
The worker declares the elastic queue "jobs", and its handler posts each job, "KEY:NUMBER", to a service in this
process. The service answers as the scenario demands, and keeps a ledger of the jobs that it has done.
The scenarios are in settings_scenarios.py and request_scenario.py.

A worker's environment has:

    BROKER    the AMQP URI, whose parts are also in PORT and VHOST
    SERVICE   the service's URL
    FAILURES  "manual" for the manual's failure settings, or "defaults" for those that reject without requeue
"""
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pika

from nodes import Node, start_cluster
from request_scenario import RequestRun, requests
from settings_scenarios import SettingsRun, idle_timeout, on_reject, order, outage, timeout, unprotected
from support import Failure

SCENARIOS_AT_ONCE = 3


@dataclass
class Worker:
    name: str
    command: str
    rejects: bool = False  # By default, it rejects a failed message without requeue.
    sends: bool = False  # The manual says how it sends a key, so it publishes the jobs on its standard input.
    is_concurrent: bool = True
    survives_cancel: bool = True  # Otherwise the manual says to restart it.
    makes_requests: bool = False
    celery_task: str = ''  # It takes its jobs as calls of this task.

    def scenarios(self):
        if self.makes_requests:
            return [requests]
        return [order, outage, timeout, idle_timeout] + ([on_reject, unprotected] if self.rejects else [])


JAVA = 'java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
SPRING = JAVA + ' -cp spring/target/classes:spring/target/dependency/* -Dspring.profiles.active={failures},'
QUARKUS = JAVA + ' -Dquarkus.profile={failures} -jar quarkus/target/quarkus-app/quarkus-run.jar'
CELERY = sys.executable + ' -m celery --app celery_requests worker --pool threads --concurrency 8 --without-mingle'
WORKERS = [
    Worker('aio-pika', 'python aio_pika_worker.py', rejects=True),
    Worker('rascal', 'node rascal_worker.mjs', rejects=True),
    Worker('nestjs', 'node nestjs_worker.mjs', sends=True),
    Worker('go', './go_worker'),
    Worker('quarkus', QUARKUS, rejects=True, survives_cancel=False),
    Worker('spring-stream', SPRING + 'stream workers.StreamWorker', rejects=True, sends=True),
    Worker('spring-batches', SPRING + 'batches workers.BatchWorker'),
    Worker('spring-bucket-batches', SPRING + 'bucket-batches workers.BatchWorker', is_concurrent=False),
    Worker('java-requests', SPRING + ' workers.JavaClientRequests', makes_requests=True),
    Worker('spring-requests', SPRING + 'requests workers.SpringRequests', makes_requests=True),
    Worker('pika-requests', sys.executable + ' pika_requests.py', makes_requests=True),
    Worker('celery-requests', CELERY, makes_requests=True, celery_task='work'),
    Worker('amqplib-requests', 'node amqplib_requests.mjs', makes_requests=True),
    Worker('rascal-requests', 'node rascal_requests.mjs', makes_requests=True),
    Worker('quarkus-requests', QUARKUS.format(failures='requests'), makes_requests=True),
]


def passes(launcher, shared_node, directory, worker, scenario):
    name = f'{worker.name}.{scenario.__name__}'
    log = directory / f'{name}.log'
    began = time.monotonic()
    with ExitStack() as cleanup:
        if worker.makes_requests:
            run = RequestRun(start_cluster(launcher, directory / name, cleanup), worker, name, log, cleanup)
        else:
            run = SettingsRun(shared_node, worker, name, log, cleanup)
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
    with ExitStack() as cleanup, ThreadPoolExecutor(SCENARIOS_AT_ONCE) as pool:
        node = Node(launcher, directory, 'node', cleanup)
        results = list(pool.map(lambda case: passes(launcher, node, directory, *case), cases))
    if not all(results):
        sys.exit(f'{results.count(False)} of {len(results)} scenarios failed; the logs and ledgers are in {directory}')
    shutil.rmtree(directory)


if __name__ == '__main__':
    main(*sys.argv[1:])
