"""The scenarios that check a framework's settings for order, failures and timeouts, on one node."""
import random
import re
import threading
import time

from run import Run
from service import Service
from support import Failure, wait_until

KEYS = 30
CONSUMER_TIMEOUT_MILLIS = 5000


class FailingService(Service):
    """It fails or hangs on demand. A call has one job, or those of a batch."""

    def __init__(self):
        super().__init__()
        self.calls = self.most_calls = self.failures = 0
        self.is_down = False
        self.hang_at = None
        self.hang_ends = threading.Event()

    def answer(self, body):
        return (200 if self.perform(body.split()) else 503), ''

    def summary(self):
        return f'{self.failures} failed calls, {self.most_calls} at once'

    def perform(self, jobs):
        """Returns whether the handler is to see a success."""
        with self.lock:
            hangs = self.hang_at in jobs
            if hangs:
                self.hang_at = None
        if hangs:
            # The jobs stay undone, so the ledger lacks them if the broker accepts the late acknowledgement.
            return self.hang_ends.wait()
        with self.lock:
            self.calls += 1
            self.most_calls = max(self.most_calls, self.calls)
        time.sleep(random.uniform(0, 0.03))  # Uneven work, so that two concurrent jobs of a key would swap.
        with self.lock:
            self.calls -= 1
            if self.is_down:
                self.failures += 1
                return False
            self.ledger += jobs
            return True


class SettingsRun(Run):
    def __init__(self, node, worker, vhost, log, cleanup):
        super().__init__(node, worker, vhost, log, cleanup, FailingService())

    def send(self, count):
        """Sends so many further jobs. Three in a row have the same key, so that a prefetch could hold them all."""
        self.publish([f'k{number // 3 % KEYS}:{number}' for number in range(len(self.sent), len(self.sent) + count)])

    def has_timed_out(self):
        return re.search(f"'{self.vhost}'.*within the consumer timeout", self.node.log.read_text())


def order(run):
    run.start()
    run.send(900)
    run.finish()
    if run.worker.is_concurrent and run.service.most_calls < 2:
        raise Failure('no two handlers ran at once')


def outage(run, **settings):
    """The service fails amid the work, until the broker has reported the outage and has probed it."""
    run.start(**settings)
    run.send(150)
    wait_until('the work has begun', lambda: run.service.ledger)
    run.service.is_down = True
    run.send(150)
    wait_until('the broker reports a problem', lambda: run.problems() & {'outage', 'dropping'})
    failures = run.service.failures
    run.send(150)
    wait_until('further calls have failed', lambda: run.service.failures >= failures + 3)
    run.service.is_down = False
    run.finish()


def timeout(run, others=299, restart=False):
    """The first call hangs until the consumer timeout. The worker must then go on, also with new jobs."""
    policy = {'consumer-timeout': CONSUMER_TIMEOUT_MILLIS}
    run.start(policy=policy)
    run.service.hang_at = 'k0:0'
    run.send(1 + others)
    wait_until('the delivery has timed out', run.has_timed_out)
    run.service.hang_ends.set()
    if restart:
        run.child.kill()
        run.start(policy=policy)
    run.send(150)
    run.finish()


def idle_timeout(run):
    """The worker settles nothing during the hang, so the broker cancels its consumer."""
    timeout(run, others=0, restart=not run.worker.survives_cancel)


def on_reject(run):
    """The queue's setting replaces the framework's."""
    outage(run, failures='defaults', policy={'on-reject': 'retry'})


def unprotected(run):
    """With neither setting, an outage drops messages, and the broker must say so."""
    run.start(failures='defaults')
    run.service.is_down = True
    run.send(150)
    wait_until('the broker reports the dropped messages', lambda: 'dropping' in run.problems())
