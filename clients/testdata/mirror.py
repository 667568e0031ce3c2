"""Sends back what it reads, first as a client and then as a worker; see generated_messages_test.go."""

import os
import sys
from typing import Any, NoReturn
from urllib.parse import urlsplit

from ringmaster_client import Attempt, Client, RingmasterError, Worker

import api

prefix, count = sys.argv[1:]
client = Client(os.environ["NODES"].split(","), token=os.environ["TOKEN"])
added: Any = {"addedPlainString": "set"}
if hasattr(api.Specimen, "added_plain_string"):
    added = api.Specimen()
    added.added_plain_string = "set"

for i in range(int(count)):
    client.call(api.mirror.set, f"{prefix}/{i}", client.call(api.mirror.get, str(i)))
try:
    client.call(api.mirror.set, "refused", added)
    sys.exit("a node has accepted a field that it lacks")
except RingmasterError as error:
    assert error.code == "invalid" and "has no field" in str(error), error

worker = Worker(os.environ["WORKER_SECRET"])


@worker.task(api.relay.python_task)
def relay(specimen: api.Specimen, attempt: Attempt[NoReturn]) -> Any:
    return added if attempt.key.endswith("/refused") else specimen


worker.serve("127.0.0.1", urlsplit(os.environ["PYTHON_WORKER"]).port or 0)
