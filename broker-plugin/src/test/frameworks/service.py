"""The HTTP service that the workers' handlers call."""
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Service(ThreadingHTTPServer):
    """Its ledger lists the jobs that it has done, in that order."""

    request_queue_size = 256

    def __init__(self):
        super().__init__(('127.0.0.1', 0), Post)
        self.lock = threading.Lock()
        self.ledger = []

    def answer(self, body):
        """Returns the status and the text of the response."""
        raise NotImplementedError

    def summary(self):
        raise NotImplementedError


class Post(BaseHTTPRequestHandler):
    def do_POST(self):
        status, text = self.server.answer(self.rfile.read(int(self.headers['Content-Length'])).decode())
        with suppress(ConnectionError):  # The handler may have been killed meanwhile.
            self.send_response(status)
            self.send_header('Content-Length', str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, *_):
        pass
