"""A publisher and a consumer on every node of a cluster, which come back when their node does, and keep a ledger.

Arguments: the queue type, then the nodes' ports. Each line of input, "progress" or "check", is answered by a line that begins with "ok" if all is well.
"""
import sys
import threading
import time

import pika

QUEUE_TYPE = sys.argv[1]
REPLICATED = QUEUE_TYPE == "quorum"
PORTS = [int(port) for port in sys.argv[2:]]
NODES = range(len(PORTS))
KEYS = 30
PATIENCE_SECONDS = 120
PERSISTENT = pika.BasicProperties(delivery_mode=2)

# A message is (the node that it was published through, its number there).
published = [0 for _ in NODES]
last_confirmed = [-1 for _ in NODES]
deliveries = [0 for _ in NODES]
confirmed, delivered, queue_of_key, wrong = set(), set(), {}, []
stopped = threading.Event()


def connect(node):
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORTS[node]))


def declare(node):
    with connect(node) as connection:
        channel = connection.channel()
        channel.exchange_declare("pika", "x-consistent-hash", durable=True)
        channel.queue_declare(f"pika{node}", durable=True, arguments={"x-queue-type": QUEUE_TYPE})
        channel.queue_bind(f"pika{node}", "pika", "10", {"x-await": "all"})


def publish(node, channel):
    channel.confirm_delivery()
    while not stopped.wait(0.04):
        number = published[node]
        published[node] += 1
        try:
            channel.basic_publish("pika", f"key-{number % KEYS}", f"{node} {number}", PERSISTENT)
        except pika.exceptions.NackError:
            if REPLICATED:
                wrong.append(f"nacked: {(node, number)}")
            continue  # Its queue's home is down.
        confirmed.add((node, number))
        last_confirmed[node] = number


def consume(node, channel):
    """The queue of the next node, until the broker cancels."""
    home = (node + 1) % len(NODES)
    last = {}
    channel.basic_qos(prefetch_count=50)
    for method, _, body in channel.consume(f"pika{home}"):
        source, number = message = tuple(map(int, body.split()))
        if number >= published[source]:
            wrong.append(f"nobody has published {message}")
        if message in delivered and not method.redelivered:
            wrong.append(f"not marked as redelivered: {message}")
        if not (REPLICATED and method.redelivered):  # A failover returns messages to a consumer that stays subscribed.
            if number <= last.get(source, -1):
                wrong.append(f"{message} after {last[source]}")
            last[source] = number
        if queue_of_key.setdefault(method.routing_key, home) != home:
            wrong.append(f"{method.routing_key} has changed its queue")
        delivered.add(message)
        deliveries[home] += 1
        channel.basic_ack(method.delivery_tag)
    if REPLICATED:
        wrong.append(f"the consumer of pika{home} was cancelled")


def keep_at(work, node, goes_on):
    def run():
        while goes_on():
            try:
                with connect(node) as connection:
                    work(node, connection.channel())
            except Exception:  # pika has many for a node that is gone. Any other shows as a lack of progress.
                time.sleep(0.2)

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def wait_for(what, condition):
    for _ in range(PATIENCE_SECONDS * 50):
        if condition():
            return
        time.sleep(0.02)
    wrong.append(f"not in time: {what}")


def progress():
    sent, received = list(published), list(deliveries)
    wait_for("confirms through all nodes", lambda: all(last_confirmed[n] >= sent[n] for n in NODES))
    wait_for("deliveries from all queues", lambda: all(deliveries[n] > received[n] for n in NODES))


def check():
    stopped.set()
    wait_for("the last confirms", lambda: not any(thread.is_alive() for thread in publishers))
    wait_for("all that was confirmed", lambda: confirmed <= delivered)
    wrong.extend(f"confirmed and lost: {message}" for message in sorted(confirmed - delivered))


for each in NODES:
    declare(each)
publishers = [keep_at(publish, each, lambda: not stopped.is_set()) for each in NODES]
for each in NODES:
    keep_at(consume, each, lambda: True)
for line in sys.stdin:
    {"progress": progress, "check": check}[line.strip()]()
    print("; ".join(wrong[:20]) or f"ok: {len(confirmed):,} of {sum(published):,} messages confirmed", flush=True)
