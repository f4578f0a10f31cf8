"""Consumes from an elastic queue until it is killed or loses its connection.

Arguments: pika or proton, the port, the queue, the consumer's name, the log file. It requeues 1 % of the deliveries, and appends
each of the others to the log before it acknowledges it.
"""
import contextlib
import os
import random
import sys

LIBRARY, PORT, QUEUE, NAME, LOG = sys.argv[1:]
PREFETCH = 20
log = os.open(LOG, os.O_WRONLY | os.O_APPEND)


def process(body):
    """Returns whether to acknowledge."""
    accepted = random.randrange(100) > 0
    os.write(log, f"{NAME} {'ack' if accepted else 'nack'} {bytes(body).decode()}\n".encode())
    return accepted


def consume_with_pika():
    import pika

    def on_message(channel, method, _properties, body):
        if process(body):
            channel.basic_ack(method.delivery_tag)
        else:
            channel.basic_nack(method.delivery_tag, requeue=True)

    channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", int(PORT))).channel()
    channel.basic_qos(prefetch_count=PREFETCH)
    channel.basic_consume(QUEUE, on_message)
    with contextlib.suppress(pika.exceptions.StreamLostError):
        channel.start_consuming()


def consume_with_proton():
    from proton.handlers import MessagingHandler
    from proton.reactor import Container

    class Receiver(MessagingHandler):
        def on_start(self, event):
            connection = event.container.connect(
                f"amqp://127.0.0.1:{PORT}", user="guest", password="guest", allowed_mechs="PLAIN",
                allow_insecure_mechs=True, reconnect=False)
            event.container.create_receiver(connection, f"/queues/{QUEUE}")

        def on_message(self, event):
            if process(event.message.body):
                self.accept(event.delivery)
            else:
                self.release(event.delivery, delivered=False)

    Container(Receiver(prefetch=PREFETCH, auto_accept=False)).run()


{"pika": consume_with_pika, "proton": consume_with_proton}[LIBRARY]()
