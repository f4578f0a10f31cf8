"""A TCP proxy on the loopback interface. Like a load balancer, it gives a client one address for all nodes."""
import socket
import threading
from contextlib import suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer


class Proxy(ThreadingTCPServer):
    """A new connection goes to `node`, and ends when either side ends it."""

    daemon_threads = True

    def __init__(self, node):
        super().__init__(('127.0.0.1', 0), Connection)
        self.node = node
        self.port = self.server_address[1]
        self.clients = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def break_connections(self):
        for client in list(self.clients):
            disconnect(client)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Connection(BaseRequestHandler):
    def handle(self):
        self.server.clients.add(self.request)
        with suppress(OSError), socket.create_connection(('127.0.0.1', self.server.node.port)) as node:
            replies = threading.Thread(target=forward, args=(node, self.request), daemon=True)
            replies.start()
            forward(self.request, node)
            replies.join()
        self.server.clients.remove(self.request)


def forward(source, target):
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    disconnect(source)
    disconnect(target)


def disconnect(connection):
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
