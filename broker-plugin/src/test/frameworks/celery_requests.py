"""A Celery worker that sends requests with a producer of its pool. request_scenario.py describes its handler."""
import os

import celery
import kombu
from celery.exceptions import Reject

from handler import ask_service

app = celery.Celery(broker=os.environ['BROKER'])
app.conf.task_queues = [kombu.Queue('jobs', queue_arguments={'x-queue-type': 'elastic', 'x-tenant-word': 1})]
app.conf.task_acks_late = True
app.conf.worker_prefetch_multiplier = 1
app.conf.broker_transport_options = {'confirm_publish': True}


def request(receipt, verb, ms):
    with app.producer_or_acquire() as producer:
        producer.publish(b'', exchange='amq.delivery', routing_key=verb, headers={'receipt': receipt, 'ms': ms}, retry=True)


@app.task(bind=True, name='work')
def work(self, job):
    receipt = self.request.get('x-receipt')
    headers = {'x-postponed-count': self.request.get('x-postponed-count', 0)}
    if wait := ask_service(job, headers, lambda ms: request(receipt, 'extend', ms)):
        try:
            request(receipt, *wait)
        finally:
            raise Reject(requeue=True)  # Celery acknowledges a task that raises anything else.
