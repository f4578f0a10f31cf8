"""A py-amqp worker of an elastic queue retries jobs by publishing them again on a second connection.

The argument is the broker's port.
"""
import sys

import amqp

TIMEOUT_SECONDS = 60


def connect():
    connection = amqp.Connection(f"127.0.0.1:{sys.argv[1]}", confirm_publish=True)
    connection.connect()
    return connection


worker = connect()
consuming, publishing = worker.channel(), connect().channel()
consuming.queue_declare("jobs", durable=True, auto_delete=False, arguments={"x-queue-type": "elastic"})
deliveries = []
consuming.basic_consume("jobs", callback=deliveries.append)


def publish(body, headers):
    publishing.basic_publish(amqp.Message(body, application_headers=headers, delivery_mode=2), routing_key="jobs")


def receive():
    while not deliveries:
        worker.drain_events(TIMEOUT_SECONDS)
    delivery = deliveries.pop(0)
    print(delivery.body, delivery.headers.get("balance"), flush=True)
    return delivery


publish("job", {"x-deduplication-header": "17", "balance": [-(2**40)]})
job = receive()
publish("copy", job.headers)
consuming.basic_ack(job.delivery_tag)

copy = receive()
publish("duplicate", {"x-deduplication-header": "17"})
publish("last", {})
consuming.basic_ack(copy.delivery_tag)

receive()
