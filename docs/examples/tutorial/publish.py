"""Publishes one event for each customer, with the customer as the routing key."""
import os
import sys

import pika

if len(sys.argv) < 4:
    sys.exit("usage: publish.py EXCHANGE EVENT CUSTOMER...")
exchange, event, *customers = sys.argv[1:]

uri = os.environ.get("AMQP_URI", "amqp://localhost")
with pika.BlockingConnection(pika.URLParameters(uri)) as connection:
    channel = connection.channel()
    channel.confirm_delivery()  # basic_publish now raises an error unless a queue has the message.
    persistent = pika.BasicProperties(delivery_mode=2)
    for customer in customers:
        channel.basic_publish(exchange, customer, event, persistent, mandatory=True)
    print(f"{len(customers)} confirmed")
