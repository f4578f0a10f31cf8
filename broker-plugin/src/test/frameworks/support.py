"""Bounded waits and child processes."""
import subprocess
import time
from contextlib import contextmanager

DEADLINE_SECONDS = 90


class Failure(Exception):
    pass


def wait_until(what, condition):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise Failure(f'waited {DEADLINE_SECONDS} s until {what}')
        time.sleep(0.1)
    return result


@contextmanager
def process(command, log, **options):
    with log.open('a') as output:
        child = subprocess.Popen(command, stdout=output, stderr=output, text=True, **options)
    try:
        yield child
    finally:
        child.kill()
        child.wait()
