"""An oslo.messaging RPC server and its client. Arguments: the AMQP ports, in the order of preference.

Makes a call and a fanout cast, prints "working", waits for a line of input, and does the same again.
"""
import os
import queue
import random
import sys
import time

import oslo_messaging
from oslo_config import cfg
from oslo_messaging import conffixture

TARGET = oslo_messaging.Target(topic='compute', server='one')


class Endpoint:
    casts = queue.Queue()

    def add(self, context, a, b):
        return a + b

    def note(self, context):
        self.casts.put(True)


def check(client):
    deadline = time.monotonic() + 90
    while time.monotonic() < deadline:
        try:
            assert client.call({}, 'add', a=2, b=3) == 5
            client.prepare(fanout=True).cast({}, 'note')
            Endpoint.casts.get(timeout=5)
            print('working', flush=True)
            return
        except (oslo_messaging.MessagingException, queue.Empty) as error:
            print('retrying after', repr(error), file=sys.stderr)
    os._exit(1)


def main():
    random.shuffle = lambda hosts: None  # oslo.messaging would start on a random node.
    conffixture.ConfFixture(cfg.CONF)  # Registers the driver's options.
    cfg.CONF.set_override('rabbit_quorum_queue', True, 'oslo_messaging_rabbit')
    url = 'rabbit://' + ','.join(f'guest:guest@127.0.0.1:{port}' for port in sys.argv[1:]) + '/'
    transport = oslo_messaging.get_rpc_transport(cfg.CONF, url)
    oslo_messaging.get_rpc_server(transport, TARGET, [Endpoint()], executor='threading').start()
    client = oslo_messaging.RPCClient(transport, TARGET, timeout=5)
    check(client)
    input()
    check(client)
    os._exit(0)  # The driver's threads take long to stop.


main()
