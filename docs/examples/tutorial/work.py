"""Consumes from the elastic queue "jobs" until it is stopped. The event "broken" always fails."""
import os
import sys
import time

import pika

if len(sys.argv) not in (2, 3):
    sys.exit("usage: work.py NAME [MILLISECONDS_PER_MESSAGE]")
name = sys.argv[1]
work_seconds = int(sys.argv[2]) / 1000 if len(sys.argv) == 3 else 0


def process(channel, delivery, _properties, body):
    time.sleep(work_seconds)
    event = body.decode(errors="replace")
    if event == "broken":
        print(f"{name}: {delivery.routing_key} failed", flush=True)
        channel.basic_reject(delivery.delivery_tag, requeue=True)
    else:
        print(f"{name}: {delivery.routing_key} {event}", flush=True)
        channel.basic_ack(delivery.delivery_tag)  # Only now is the key's next message delivered.


uri = os.environ.get("AMQP_URI", "amqp://localhost").split(",")[0]
with pika.BlockingConnection(pika.URLParameters(uri)) as connection:
    channel = connection.channel()
    channel.exchange_declare("jobs", "fanout", durable=True)
    channel.queue_declare("jobs", durable=True, arguments={"x-queue-type": "elastic", "x-tenant-word": 1})
    channel.queue_bind("jobs", "jobs", "")
    channel.basic_qos(prefetch_count=20)
    channel.basic_consume("jobs", process, arguments={"x-member-id": name})
    print(f"{name} is ready", flush=True)
    channel.start_consuming()
