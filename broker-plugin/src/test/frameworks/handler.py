"""The work of a Python handler that makes requests. request_scenario.py describes it."""
import os
import threading
import traceback
import urllib.request


def ask_service(job, headers, extend):
    """Returns the request to send, as [verb, ms], or [] if the job is done. Calls extend(ms) each second meanwhile."""
    ended = threading.Event()

    def keep_extending():
        while not ended.wait(1):
            try:
                extend(5000)
            except Exception:
                traceback.print_exc()

    threading.Thread(target=keep_extending).start()
    try:
        with urllib.request.urlopen(os.environ['SERVICE'], f'{job} {headers.get("x-postponed-count", 0)}'.encode()) as response:
            return response.read().decode().split()
    finally:
        ended.set()
