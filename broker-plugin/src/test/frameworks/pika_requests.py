"""A pika worker that sends requests on its consumer's channel. request_scenario.py describes its handler."""
import os
import threading
import time
import traceback

import pika

from handler import ask_service


def handle(channel, method, properties, body):
    def request(verb, ms):
        # A handler from before a reconnect uses the new channel, so that its requests reach the broker.
        sender = latest_channel
        headers = {'receipt': properties.headers['x-receipt'], 'ms': ms}
        sender.connection.add_callback_threadsafe(
            lambda: sender.basic_publish('amq.delivery', verb, b'', pika.BasicProperties(headers=headers)))

    if wait := ask_service(body.decode(), properties.headers, lambda ms: request('extend', ms)):
        request(*wait)
        channel.connection.add_callback_threadsafe(lambda: channel.basic_nack(method.delivery_tag))
    else:
        channel.connection.add_callback_threadsafe(lambda: channel.basic_ack(method.delivery_tag))


while True:  # pika does not reconnect.
    try:
        latest_channel = pika.BlockingConnection(pika.URLParameters(os.environ['BROKER'])).channel()
        latest_channel.queue_declare('jobs', durable=True, arguments={'x-queue-type': 'elastic', 'x-tenant-word': 1})
        latest_channel.basic_qos(prefetch_count=8)
        latest_channel.basic_consume('jobs', lambda *delivery: threading.Thread(target=handle, args=delivery).start())
        latest_channel.start_consuming()
    except pika.exceptions.AMQPConnectionError:
        traceback.print_exc()
        time.sleep(1)
