"""The scenario in which a worker extends, postpones and backs off through faults, on three nodes of its own.

A handler posts "JOB COUNT", where COUNT is the header x-postponed-count, or 0. It extends the delivery by 5 s each
second meanwhile. If the answer is empty, it acknowledges. If it is "VERB MS", it sends that request and requeues.
A worker has at least eight handlers, and declares its queue with x-tenant-word=1, so a back-off holds only one tenant.
"""
import threading
import time
from collections import defaultdict
from dataclasses import dataclass, field
from urllib.error import HTTPError

from proxy import Proxy
from run import Run
from service import Service
from support import Failure, wait_until

TIMEOUT_MILLIS = 5000
LONG_JOB_SECONDS = 1.5 * TIMEOUT_MILLIS / 1000
SHORT_WAIT_MILLIS = 2000
LONG_WAIT_MILLIS = 300_000  # It outlasts every fault. The scenario ends it as an operator would.
# A retry comes much sooner than a short wait ends, so a request without effect shows.
POLICY = {'consumer-timeout': TIMEOUT_MILLIS, 'delayed-retry-min': 100}


@dataclass
class Step:
    """What the service does in one call of a job. Without a verb, it does the job."""
    verb: str = ''
    millis: int = 0
    gate: threading.Event = None  # The call lasts until this is set,
    seconds: float = 0  # and then for so long.


@dataclass
class Call:
    postponed_count: int
    began: float = field(default_factory=time.monotonic)


class ScriptedService(Service):
    def __init__(self):
        super().__init__()
        self.steps = defaultdict(list)
        self.calls = defaultdict(list)
        self.requests = 0

    def answer(self, body):
        job, count = body.split()
        with self.lock:
            self.calls[job].append(Call(int(count)))
            step = self.steps[job].pop(0) if self.steps[job] else Step()
        if step.gate:
            step.gate.wait()
        time.sleep(step.seconds)
        with self.lock:
            if step.verb:
                self.requests += 1
                return 200, f'{step.verb} {step.millis}'
            self.ledger.append(job)
            return 200, ''

    def summary(self):
        return f'{self.requests} postponements and back-offs'


class RequestRun(Run):
    """`node` is the one that the worker is connected to, through the proxy."""

    def __init__(self, nodes, worker, vhost, log, cleanup):
        super().__init__(nodes[0], worker, vhost, log, cleanup, ScriptedService())
        self.nodes = nodes
        self.proxy = cleanup.enter_context(Proxy(self.node))
        self.queue_path = f'queues/{vhost}/jobs'

    def send(self, key, *steps):
        """Sends a job whose calls take these steps, and a further one that must wait for it. Returns the first."""
        job, follower = (f'{key}:{len(self.sent) + offset}' for offset in (0, 1))
        self.service.steps[job] = list(steps)
        self.publish([job, follower])
        return job

    def await_calls(self, job, count):
        self.wait_until(f'{job} has had {count} calls', lambda: len(self.service.calls[job]) >= count)

    def await_done(self, *jobs):
        self.wait_until(f'{" ".join(jobs)} are done', lambda: set(jobs) <= set(self.service.ledger))

    def expect_counts(self, job, *expected):
        """Checks the number of a job's calls, and the x-postponed-count of each."""
        counts = tuple(call.postponed_count for call in self.service.calls[job])
        if counts != expected:
            raise Failure(f'{job} was called with the postponed counts {counts} instead of {expected}')

    def expect_waits(self, job):
        calls = self.service.calls[job]
        for earlier, later in zip(calls, calls[1:]):
            if (millis := 1000 * (later.began - earlier.began)) < SHORT_WAIT_MILLIS:
                raise Failure(f'{job} was called again after only {millis:.0f} ms')

    def queue(self):
        return self.node.api('GET', self.queue_path)

    def other_node(self):
        return next(node for node in self.nodes if node is not self.node)

    def lead_on(self, node):
        """Waits until all replicas are online, and gives that node the queue's leader."""
        def leads():
            queue = self.queue()
            if len(queue.get('online', ())) < len(self.nodes):
                return False
            if queue.get('leader') != node.name:
                try:
                    self.node.api('PUT', f'queues/quorum/{self.vhost}/jobs/leader', {'node': node.name})
                except HTTPError:
                    pass  # The replica is still catching up.
                return False
            return True
        wait_until(f'{node.name} leads the queue', leads)

    def crash(self, node):
        if node is self.node:
            self.node = self.proxy.node = self.other_node()
        node.crash()
        survivors = [other.name for other in self.nodes if other is not node]
        wait_until('the queue has a leader', lambda: self.queue().get('leader') in survivors)


def requests_work(run):
    """New requests of each kind take effect, and none costs a further call."""
    long_job = run.send('long', Step(seconds=LONG_JOB_SECONDS))
    postponed = run.send('postponed', Step('postpone', SHORT_WAIT_MILLIS), Step('postpone', SHORT_WAIT_MILLIS))
    backed_off = run.send('backed-off', Step('back-off', SHORT_WAIT_MILLIS))
    run.await_done(long_job, postponed, backed_off)
    run.expect_counts(long_job, 0)
    run.expect_counts(postponed, 0, 1, 2)
    run.expect_counts(backed_off, 0, 1)
    run.expect_waits(postponed)
    run.expect_waits(backed_off)


def survive(run, fault, loses_connection):
    """The fault meets a postponed key, a tenant that backs off, and three running handlers."""
    resumed, released = threading.Event(), threading.Event()
    parked = run.send('parked', Step('postpone', LONG_WAIT_MILLIS))
    slowed = run.send('slowed.a', Step('back-off', LONG_WAIT_MILLIS))
    wait_until('the key is postponed', lambda: run.queue().get('postponed_keys'))
    wait_until('the tenant backs off', lambda: any(
        tenant.get('back_off_milliseconds') for tenant in run.node.api('GET', f'{run.queue_path}/tenants')['tenants']))
    neighbour = run.send('slowed.b')  # Its commit also shows that both requests are replicated.
    if loses_connection:
        running = run.send('running', Step(gate=resumed), Step(gate=released))
    else:
        running = run.send('running', Step(gate=released))
    late = [run.send(f'late-{verb}', Step(verb, SHORT_WAIT_MILLIS, resumed)) for verb in ('postpone', 'back-off')]
    for job in running, *late:
        run.await_calls(job, 1)

    fault()
    run.await_done(run.send('next'))
    if loses_connection:
        run.await_calls(running, 2)
    # After a lost connection, the old handlers now acknowledge and send requests. That must affect no new delivery.
    resumed.set()
    requests_work(run)  # The running job outlasts the consumer timeout meanwhile.
    released.set()
    run.await_done(running, *late)

    run.expect_counts(parked, 0)
    run.expect_counts(slowed, 0)
    run.expect_counts(neighbour)
    run.node.api('POST', f'{run.queue_path}/keys/retry', {'key': 'parked'})
    run.node.api('POST', f'{run.queue_path}/tenants/resume', {'tenant': 'slowed'})
    run.finish()
    run.expect_counts(parked, 0, 1)
    run.expect_counts(slowed, 0, 1)
    run.expect_counts(running, *([0, 0] if loses_connection else [0]))
    for job in late:
        run.expect_counts(job, 0, 0 if loses_connection else 1)
    for node in run.nodes:
        problems = node.api('GET', 'problems')['problems'] if node.child.poll() is None else []
        if any(row['kind'] == 'requests_refused' for row in problems):
            raise Failure(f'{node.name} reports refused requests')


def broken_connection(run):
    survive(run, run.proxy.break_connections, loses_connection=True)


def survive_crash(run, victim, leader):
    run.lead_on(leader)
    survive(run, lambda: run.crash(victim), loses_connection=victim is run.node)
    victim.start()


def leader_crash(run):
    survive_crash(run, victim=run.other_node(), leader=run.other_node())


def own_node_crash(run):
    survive_crash(run, victim=run.node, leader=run.other_node())


def own_leader_crash(run):
    survive_crash(run, victim=run.node, leader=run.node)


def requests(run):
    """One worker process meets all faults in turn."""
    run.start(policy=POLICY, port=run.proxy.port)
    for fault in broken_connection, leader_crash, own_node_crash, own_leader_crash:
        try:
            fault(run)
        except (Failure, OSError) as failure:
            raise Failure(f'{fault.__name__}: {failure}') from failure
