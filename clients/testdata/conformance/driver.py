"""Makes calls or runs tasks for conformance_test.go. The first argument selects the role."""

import asyncio
import contextlib
import json
import math
import os
import sys
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime
from types import MappingProxyType
from typing import Any
from urllib.request import urlopen
from uuid import UUID

from ringmaster_client import Attempt, Canceled, Client, PermanentError, RingmasterError, Worker

import api

# Many of the values are mistakes that the type checker would find.
Kinds: Any = api.StateKinds
VALUES: dict[str, Any] = {
    "extreme integers": Kinds(plain_int64=-2**63, plain_uint64=2**64 - 1),
    "floats that are not finite": Kinds(plain_double=math.nan, repeated_float=[math.inf, -math.inf]),
    "unusual text": Kinds(plain_string="\0\n\u2028<é😀"),
    "optional zero": Kinds(optional_int32=0),
    "buffer": Kinds(plain_bytes=bytearray(b"\0\xff>")),
    "part of a buffer": Kinds(plain_bytes=memoryview(b"\0\xff>")[1:2]),
    "map type": Kinds(to_int32=MappingProxyType({"a": 1}), from_int64={7: api.Leaf(number=8)}),
    "set": Kinds(repeated_string={"a"}),
    "UUID": Kinds(plain_string=UUID(int=1)),
    "time": Kinds(plain_string=datetime.fromisoformat("2027-01-02T16:04:05+01:00")),
    "invalid time": Kinds(plain_string=datetime(2027, 1, 2)),
    "invalid text": Kinds(plain_string="\ud800"),
    "NaN as an integer": Kinds(plain_int32=math.nan),
    "NaN as text": Kinds(plain_string=math.nan),
    "inexact integer": Kinds(plain_int64=2.0**53),
    "text as bytes": Kinds(plain_bytes="text"),
    "text as bytes under the proto name": {"plain_bytes": "text"},
    "bytes as text": Kinds(plain_string=b"text"),
    "pending message": Kinds(plain_message=Future()),
    "too large": Kinds(plain_string="a" * (20 << 20)),
}
ERRORS = {
    "error": SystemExit("this failure is part of the test"),
    "permanent": PermanentError("never"),
    "long message": PermanentError("a" * (5 << 20)),
    "rejection": PermanentError("no money", "declined"),
    "numeric code": PermanentError("no money", 402),
}
threads = ThreadPoolExecutor(100)


def make_call(url: str, token: str, key: str, value: str) -> dict[str, object]:
    with Client([url], token=token, timeout=120) as client:
        client.call(api.store.get, key)  # the command reuses this connection
        try:
            client.call(api.store.set, key, VALUES[value])
        except RingmasterError as error:
            return {"outcome": error.outcome, "code": error.code, "message": error.message, "idempotencyKey": error.idempotency_key}
    return {"outcome": "ok"}


def next_order(attempt: Attempt[int]) -> str:
    with urlopen(f"{os.environ['CONTROL']}/order/{attempt.number}/{os.getpid()}/{attempt.key}") as response:
        return str(response.read().decode())


def finish(order: str) -> api.StateKinds:
    if order in ERRORS:
        raise ERRORS[order]
    result: api.StateKinds = VALUES[order]
    return result


def obey(request: api.Leaf, attempt: Attempt[int]) -> api.StateKinds:
    while (order := next_order(attempt)) == "await cancellation":
        attempt.canceled.wait()
        with contextlib.suppress(Canceled):
            attempt.report(1)
    return finish(order)


async def obey_async(request: api.Leaf, attempt: Attempt[int]) -> api.StateKinds:
    await attempt.report_async(1)
    while True:
        with contextlib.suppress(asyncio.CancelledError):
            order = await asyncio.wrap_future(threads.submit(next_order, attempt))
            if order != "await cancellation":
                return finish(order)
            await asyncio.Event().wait()


role, argument = sys.argv[1:]
if role == "client":
    print(json.dumps([make_call(**call) for call in json.loads(argument)]))
else:
    worker = Worker(os.environ["WORKER_SECRET"])
    for task in (api.probe.remote_task, api.probe.remote_limited_task):
        if role == "async worker":
            worker.task(task)(obey_async)
        else:
            worker.task(task)(obey)
    worker.serve("127.0.0.1", int(argument))
