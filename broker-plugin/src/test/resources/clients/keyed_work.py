"""The pika clients of KeyedWorkIT and ElasticTypeIT, which describe their behaviour.

Arguments: the role, the test's folder, the number of keys, and the nodes' ports in order of preference.
"""
import itertools
import os
import pathlib
import sys
import time

import pika

ROLE, FOLDER, KEYS, *PORTS = sys.argv[1:]
FAILING = pathlib.Path(FOLDER, "failing")
BATCH = 20


def channels():
    """Yields a channel on a new connection each time."""
    while True:
        yield pika.BlockingConnection([pika.ConnectionParameters("127.0.0.1", int(port)) for port in PORTS]).channel()


def send(channel, batch, copy):
    for index in range(batch * BATCH, (batch + 1) * BATCH):
        number, key = divmod(2 * index + 1, int(KEYS))
        properties = pika.BasicProperties(delivery_mode=2, headers={"x-deduplication-header": f"{key} {number}"})
        channel.basic_publish("amq.fanout", f"order-{key}", f"{key} {number} {copy}", properties)


def publish():
    batch = 0
    for channel in itertools.islice(channels(), 10):
        try:
            channel.tx_select()  # With confirms, this client would wait for each message.
            while FAILING.exists():
                if batch > 0:
                    send(channel, batch - 1, "confirmed")
                send(channel, batch, "new")
                channel.tx_commit()
                batch += 1
            print(batch * BATCH)
            return
        except pika.exceptions.AMQPError:
            time.sleep(0.1)
    sys.exit("too many failed connections")


def consume(prefetch=None):
    log = os.open(pathlib.Path(FOLDER, "processed"), os.O_WRONLY | os.O_APPEND)
    for channel in itertools.islice(channels(), 10):
        try:
            if prefetch:
                channel.basic_qos(prefetch_count=prefetch)
            for method, _properties, body in channel.consume("orders"):
                fails = int(body.split()[0]) < int(KEYS) // 100 and FAILING.exists()
                os.write(log, b"pika %s %s\n" % (b"nack" if fails else b"ack", body))
                (channel.basic_reject if fails else channel.basic_ack)(method.delivery_tag)
        except pika.exceptions.AMQPError:
            time.sleep(0.1)


{"publish": publish, "consume": lambda: consume(20), "consume-with-defaults": consume}[ROLE]()
