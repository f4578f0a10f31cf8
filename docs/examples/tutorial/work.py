"""Consumes from the named queues, or else from the elastic queue "jobs", until it is stopped. The event "broken" always fails."""
import os
import sys
import time

import pika

if len(sys.argv) < 2:
    sys.exit("usage: work.py NAME [MILLISECONDS_PER_MESSAGE [QUEUE...]]")
name = sys.argv[1]
work_seconds = int(sys.argv[2]) / 1000 if len(sys.argv) > 2 else 0
queues = sys.argv[3:]


def process(channel, delivery, _properties, body):
    time.sleep(work_seconds)
    event = body.decode(errors="replace")
    if event == "broken":
        print(f"{name}: {delivery.routing_key} failed", flush=True)
        channel.basic_reject(delivery.delivery_tag, requeue=True)
    else:
        source = f" ({delivery.consumer_tag})" if queues else ""
        print(f"{name}: {delivery.routing_key} {event}{source}", flush=True)
        channel.basic_ack(delivery.delivery_tag)  # Only now does an elastic queue deliver the key's next message.


uri = os.environ.get("AMQP_URI", "amqp://localhost").split(",")[0]
with pika.BlockingConnection(pika.URLParameters(uri)) as connection:
    channel = connection.channel()
    channel.basic_qos(prefetch_count=20)
    if not queues:
        channel.exchange_declare("jobs", "fanout", durable=True)
        channel.queue_declare("jobs", durable=True, arguments={"x-queue-type": "elastic", "x-tenant-word": 1})
        channel.queue_bind("jobs", "jobs", "")
        channel.basic_consume("jobs", process, arguments={"x-member-id": name})
    for queue in queues:
        channel.basic_consume(queue, process, consumer_tag=queue)
    print(f"{name} is ready", flush=True)
    channel.start_consuming()
