# worker.py
import os, signal, socket, sys, time, urllib.error, urllib.request
from concurrent.futures import ThreadPoolExecutor
import pika

HANDLERS = 20
LONGEST_JOB_SECONDS = 600
LEASE_MS = int(os.environ.get('LEASE_MS', 30_000))
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))


def handle(body):
    """Your code. Returns the milliseconds for which the service asks to wait, or None if the job is done."""
    try:
        urllib.request.urlopen(os.environ['SERVICE_URL'], body, timeout=LONGEST_JOB_SECONDS).close()
    except urllib.error.HTTPError as error:
        if error.code != 429:
            raise
        seconds = error.headers.get('Retry-After', '')
        return 1000 * max(1, int(seconds) if seconds.isdigit() else 0)


def work(connection, pool):
    channel = connection.channel()
    channel.exchange_declare('jobs', 'fanout', durable=True)
    channel.queue_declare('jobs', durable=True, arguments={'x-queue-type': 'elastic', 'x-tenant-word': 1})
    channel.queue_bind('jobs', 'jobs', '')
    channel.basic_qos(prefetch_count=HANDLERS)
    running = {}  # For each delivery tag, its receipt, and the times of its start and of its next extension.

    def request(verb, receipt, ms):
        channel.basic_publish('amq.delivery', verb, b'', pika.BasicProperties(headers={'receipt': receipt, 'ms': ms}))

    def finish(tag, job):
        receipt, _, _ = running.pop(tag)
        if job.exception():
            print('failed:', job.exception(), file=sys.stderr)
            channel.basic_nack(tag)  # The queue retries it after a delay.
        elif job.result() is None:
            channel.basic_ack(tag)
        else:
            request('back-off', receipt, job.result())
            channel.basic_nack(tag)  # Never acknowledge a job that is not done.

    def start(_channel, method, properties, body):
        tag = method.delivery_tag
        running[tag] = (properties.headers or {}).get('x-receipt'), time.monotonic(), time.monotonic() + LEASE_MS / 3000
        job = pool.submit(handle, body)
        # Only the connection's thread may use the channel.
        job.add_done_callback(lambda _: connection.add_callback_threadsafe(lambda: finish(tag, job)))

    consumer = channel.basic_consume('jobs', start, arguments={'x-concurrency': HANDLERS})
    while channel.is_open and (channel.consumer_tags or running):  # The broker may cancel the consumer, too.
        connection.process_data_events(time_limit=0.2)
        if stopping and channel.consumer_tags:
            channel.basic_cancel(consumer)
        for tag, (receipt, started, due) in running.items():
            if due <= time.monotonic() < started + LONGEST_JOB_SECONDS:  # A handler that hangs must time out.
                running[tag] = receipt, started, time.monotonic() + LEASE_MS / 3000
                request('extend', receipt, LEASE_MS)


nodes = [pika.URLParameters(uri) for uri in os.environ.get('AMQP_URI', 'amqp://localhost').split(',')]
for node in nodes:
    node.client_properties = {'connection_name': f'worker {os.getpid()}@{socket.gethostname()}'}
while not stopping:
    try:
        with pika.BlockingConnection(nodes) as connection:
            work(connection, ThreadPoolExecutor(HANDLERS))  # A new pool, because a handler of the last one may hang.
    except (pika.exceptions.AMQPError, OSError) as error:
        print(f'{error!r}; connecting again in 1 s', file=sys.stderr)
        time.sleep(1)
