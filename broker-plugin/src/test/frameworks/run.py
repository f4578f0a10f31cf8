"""One worker in one scenario: its process, its jobs, and the check of the service's ledger."""
import json
import os
import subprocess
import threading
from pathlib import Path

import pika

from support import Failure, process, wait_until


class Run:
    def __init__(self, node, worker, vhost, log, cleanup, service):
        self.node, self.worker, self.vhost, self.log, self.cleanup = node, worker, vhost, log, cleanup
        self.sent = []
        self.child = None
        self.service = cleanup.enter_context(service)
        threading.Thread(target=self.service.serve_forever, daemon=True).start()
        cleanup.callback(self.service.shutdown)

    def uri(self, port):
        return f'amqp://guest:guest@127.0.0.1:{port}/{self.vhost}'

    def start(self, failures='manual', policy=None, port=None):
        """The worker connects to that port, or else to the node."""
        port = port or self.node.port
        self.node.api('PUT', f'vhosts/{self.vhost}', {})
        self.node.api('PUT', f'permissions/{self.vhost}/guest', {'configure': '.*', 'write': '.*', 'read': '.*'})
        if policy:
            self.node.api('PUT', f'policies/{self.vhost}/jobs', {'pattern': '^jobs$', 'definition': policy})
        environment = dict(os.environ, BROKER=self.uri(port), PORT=str(port), VHOST=self.vhost, FAILURES=failures,
                           SERVICE=f'http://127.0.0.1:{self.service.server_port}/')
        self.child = self.cleanup.enter_context(process(
            self.worker.command.format(failures=failures).split(), self.log,
            cwd=Path(__file__).parent, env=environment, stdin=subprocess.PIPE))
        self.wait_until('the worker consumes', self.consumers)
        self.node.api('POST', f'bindings/{self.vhost}/e/amq.fanout/q/jobs', {})

    def consumers(self):
        return [row for row in self.node.api('GET', f'consumers/{self.vhost}') if row['queue']['name'] == 'jobs']

    def wait_until(self, what, condition):
        """Fails at once if the worker exits."""
        wait_until(what, lambda: self.child.poll() is not None or condition())
        if self.child.returncode is not None:
            raise Failure(f'the worker has exited with {self.child.returncode}')

    def publish(self, jobs):
        self.sent += jobs
        if self.worker.sends:
            print(*jobs, sep='\n', file=self.child.stdin, flush=True)
            return
        with pika.BlockingConnection(pika.URLParameters(self.uri(self.node.port))) as connection:
            channel = connection.channel()
            channel.tx_select()  # All jobs arrive at once, as a backlog.
            for job in jobs:
                channel.basic_publish('amq.fanout', job.split(':')[0], *self.message(job))
            channel.tx_commit()

    def message(self, job):
        if self.worker.celery_task:
            headers = {'task': self.worker.celery_task, 'id': job}
            return json.dumps([[job], {}, {}]), pika.BasicProperties('application/json', 'utf-8', headers, delivery_mode=2)
        return job, pika.BasicProperties(content_type='text/plain', delivery_mode=2)

    def problems(self):
        return {row['kind'] for row in self.node.api('GET', 'problems')['problems'] if row.get('vhost') == self.vhost}

    def finish(self):
        """Waits for all jobs, and checks that none came after a later one of its key."""
        self.wait_until('all jobs are done', lambda: set(self.service.ledger) == set(self.sent))
        self.wait_until('the queue is empty', lambda: self.node.api('GET', f'queues/{self.vhost}/jobs')['messages'] == 0)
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
                f'{len(ledger) - len(set(ledger))} repeated, {self.service.summary()}')
