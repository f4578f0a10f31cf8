"""Subscribes to several queues with pika's defaults, and connects to the next node when it loses its connection.

Arguments: the nodes' addresses and the queues, each with commas between them; the worker's name; the milliseconds of a job; the log file.
"""
import itertools
import os
import sys
import time

import pika

ADDRESSES, QUEUES, NAME, JOB_MILLIS, LOG = sys.argv[1:]
log = os.open(LOG, os.O_WRONLY | os.O_APPEND)


def process(channel, delivery, _properties, body):
    time.sleep(int(JOB_MILLIS) / 1000)
    os.write(log, f"{NAME} {'redelivered' if delivery.redelivered else 'ack'} {body.decode()}\n".encode())
    channel.basic_ack(delivery.delivery_tag)


def consume(address):
    host, port = address.split(":")
    parameters = pika.ConnectionParameters(host, int(port), client_properties={"connection_name": NAME})
    with pika.BlockingConnection(parameters) as connection:
        channel = connection.channel()
        for queue in QUEUES.split(","):
            channel.basic_consume(queue, process)
        channel.start_consuming()


for each in itertools.cycle(ADDRESSES.split(",")):
    try:
        consume(each)
    except (pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException) as error:
        print(f"{NAME}: {error!r}", file=sys.stderr)
    time.sleep(0.2)
