"""The text of a request says what to do; see workers_test.go."""

import base64
import os
from urllib.parse import urlsplit

from ringmaster_client import Attempt, Canceled, Client, PermanentError, Worker

import api

client = Client(os.environ["NODES"].split(","), token=os.environ["TOKEN"])
worker = Worker([base64.b64encode(b"the secret of last year, 32 bytes").decode(), os.environ["WORKER_SECRET"]])
failed_tasks = set()


@worker.task(api.job.python_task)
def perform(request: api.Leaf, attempt: Attempt[int]) -> api.Leaf:
    if request.text == "permanent":
        raise PermanentError("never")
    if request.text == "reject":
        raise PermanentError("no money", "declined")
    while request.text == "call":
        client.call(api.counter.add, attempt.key, api.AddRequest(delta=request.number))
    if request.text == "resume":
        if attempt.last_report is None:
            failed_tasks.add(attempt.id)
            attempt.report(1)
            attempt.report(2)
            raise RuntimeError("this failure is part of the test")
        attempt.report(attempt.last_report + 1)
        return api.Leaf(text="same ID" if attempt.id in failed_tasks and attempt.number > 1 else "other ID", number=3)
    if request.text == "survive" and attempt.last_report:
        return api.Leaf(text="survived", number=attempt.last_report)
    if request.text in ("survive", "wait"):
        attempt.report(1)
        attempt.canceled.wait()
        try:
            attempt.report(2)
        except Canceled:
            client.call(api.counter.add, attempt.key, api.AddRequest(delta=1))
    return api.Leaf(text="incremented", number=request.number + 1)


worker.serve("127.0.0.1", urlsplit(os.environ["PYTHON_WORKER"]).port or 0)
