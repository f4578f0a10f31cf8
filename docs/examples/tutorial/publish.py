# publish.py
import itertools, os, socket, sys, time, uuid
import pika

PATIENCE_SECONDS = 240  # Less than the five minutes for which the queue remembers an id.


class Publisher:
    def __init__(self, uris):
        self.uris = itertools.cycle(uris)
        self.connection = None

    def publish(self, exchange, key, body):
        """Returns once a queue has the message. If it raises an error, the message may have arrived all the same."""
        properties = pika.BasicProperties(delivery_mode=2, headers={'x-deduplication-header': str(uuid.uuid4())})
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                if self.connection is None:
                    self.connect()
                return self.channel.basic_publish(exchange, key, body, properties, mandatory=True)
            except (pika.exceptions.AMQPError, OSError) as error:
                self.close()
                is_mistake = isinstance(error, (pika.exceptions.UnroutableError, pika.exceptions.ChannelClosedByBroker))
                if is_mistake or time.monotonic() > deadline:
                    raise
                print(f'{error!r}; sending again in 1 s', file=sys.stderr)
                time.sleep(1)

    def connect(self):
        node = pika.URLParameters(next(self.uris))
        node.heartbeat, node.blocked_connection_timeout = 15, 30  # These end the wait for a silent or full node.
        node.client_properties = {'connection_name': f'publisher {os.getpid()}@{socket.gethostname()}'}
        self.connection = pika.BlockingConnection(node)
        self.channel = self.connection.channel()
        self.channel.confirm_delivery()

    def close(self):
        connection, self.connection = self.connection, None
        try:
            if connection and connection.is_open:
                connection.close()
        except (pika.exceptions.AMQPError, OSError):
            pass  # It has broken meanwhile.


if __name__ == '__main__':
    if len(sys.argv) < 4:
        sys.exit('usage: publish.py EXCHANGE EVENT KEY...')
    exchange, event, *keys = sys.argv[1:]
    publisher = Publisher(os.environ.get('AMQP_URI', 'amqp://localhost').split(','))
    for key in keys:
        publisher.publish(exchange, key, event)
    publisher.close()
    print(f'{len(keys)} confirmed')
