"""Makes calls or runs tasks for conformance_test.go. The first argument selects the role."""

import array
import asyncio
import contextlib
import enum
import json
import math
import os
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime
from functools import partial
from types import MappingProxyType
from typing import Any
from urllib.request import urlopen
from uuid import UUID

from ringmaster_client import Attempt, Canceled, Client, PermanentError, RingmasterError, Worker

import api


class Mute(Exception):
    def __str__(self) -> str:
        raise ValueError("this failure is part of the test")


Color = enum.Enum("Color", ["COLOR_NEGATIVE", "COLOR_RED", "GREEN"])
# Many of the values are mistakes that the type checker would find.
Kinds: Any = api.StateKinds
VALUES: dict[str, Any] = {
    "extreme integers": Kinds(plain_int64=-2**63, plain_uint64=2**64 - 1),
    "floats that are not finite": Kinds(plain_double=math.nan, repeated_float=[math.inf, -math.inf]),
    "negative zero": Kinds(optional_double=-0.0),
    "unusual text": Kinds(plain_string="\0\n\u2028<é😀"),
    "optional zero": Kinds(optional_int32=0),
    "buffer": Kinds(plain_bytes=bytearray(b"\0\xff>")),
    "part of a buffer": Kinds(plain_bytes=memoryview(b"\0\xff>")[1:2]),
    "map type": Kinds(to_int32=MappingProxyType({"a": 1}), from_int64={7: api.Leaf(number=8)}),
    "set": Kinds(repeated_string={"a"}),
    "array of numbers": Kinds(repeated_float=array.array("f", [0.5]), repeated_int32=range(1, 3)),
    "keys of a map": Kinds(repeated_string={"a": 1}.keys()),
    "member of an enum": Kinds(plain_enum=Color.COLOR_RED),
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
    "member of another enum": Kinds(plain_enum=Color.GREEN),
    "equal keys": Kinds(to_int32={1: 1, "1": 2}),
    "inexact key": Kinds(from_int64={2.0**53: api.Leaf()}),
    "pending message": Kinds(plain_message=Future()),
    "too large": Kinds(plain_string="a" * (20 << 20)),
}
ERRORS = {
    "error": SystemExit("this failure is part of the test"),
    "error without text": Mute(),
    "permanent": PermanentError("never"),
    "long message": PermanentError("a" * (5 << 20)),
    "rejection": PermanentError("no money", "declined"),
    "rejection among errors": ExceptionGroup("as from a TaskGroup", [TimeoutError(), PermanentError("no money", "declined")]),
    "numeric code": PermanentError("no money", 402),
}
threads = ThreadPoolExecutor(100)


def result_of(call: Callable[[], object]) -> dict[str, object]:
    try:
        call()
    except RingmasterError as error:
        return {"outcome": error.outcome, "code": error.code, "message": error.message, "idempotencyKey": error.idempotency_key}
    return {"outcome": "ok"}


def make_call(url: str, token: str, key: str, value: str) -> dict[str, object]:
    with Client([url], token=token, timeout=120) as client:
        client.call(api.store.get, key)  # the command reuses this connection
        return result_of(partial(client.call, api.store.set, key, VALUES[value]))


def make_load(nodes: list[str], token: str, prefix: str, callers: int, timeout: int) -> dict[str, object]:
    results: dict[str, object] = {}
    closing = threading.Event()

    def loop(caller: int) -> None:
        n = 0
        while not closing.is_set():
            key = f"{prefix}{caller}/{n}"
            results[key] = result_of(partial(client.call, api.counter.add, key, api.AddRequest(delta=1)))
            n += 1

    with Client(nodes, token=token, timeout=timeout / 1000) as client:
        loops = threads.map(loop, range(callers))
        urlopen(f"{os.environ['CONTROL']}/order/0/0/{prefix}").close()
        closing.set()
    list(loops)
    return results


def make_list(url: str, token: str, all: bool, options: dict[str, Any]) -> dict[str, object]:
    options = {name.replace("orderBy", "order_by"): value for name, value in options.items()}
    with Client([url], token=token, timeout=120) as client:
        try:
            if all:
                return {"keys": [actor.key for actor in client.list(api.book.kind, **options)]}
            page = client.page(api.book.kind, **options)
        except RingmasterError as error:
            return {"code": error.code, "message": error.message}
    numbers = [actor.state.number for actor in page.actors if actor.state]
    return {"keys": [actor.key for actor in page.actors], "numbers": numbers, "next": page.next, "total": page.total}


def next_order(attempt: Attempt[int]) -> str:
    with urlopen(f"{os.environ['CONTROL']}/order/{attempt.number}/{os.getpid()}/{attempt.key}") as response:
        return str(response.read().decode())


def finish(request: api.StateKinds, order: str) -> api.StateKinds:
    if str(request.optional_double) != "-0.0":
        raise PermanentError("the request has lost the sign of its zero")
    if order in ERRORS:
        raise ERRORS[order]
    result: api.StateKinds = VALUES[order]
    return result


def obey(request: api.StateKinds, attempt: Attempt[int]) -> api.StateKinds:
    while (order := next_order(attempt)) == "await cancellation":
        attempt.canceled.wait()
        with contextlib.suppress(Canceled):
            attempt.report(1)
    return finish(request, order)


async def obey_async(request: api.StateKinds, attempt: Attempt[int]) -> api.StateKinds:
    await attempt.report_async(1)
    while True:
        with contextlib.suppress(asyncio.CancelledError):
            order = await asyncio.wrap_future(threads.submit(next_order, attempt))
            if order != "await cancellation":
                return finish(request, order)
            await asyncio.Event().wait()


role, argument = sys.argv[1:]
if role == "client":
    orders = json.loads(argument)
    if "lists" in orders:
        with open(orders["lists"]) as file:
            print(json.dumps([make_list(**order) for order in json.load(file)]))
    else:
        print(json.dumps(make_load(**orders["load"]) if "load" in orders else [make_call(**call) for call in orders["calls"]]))
else:
    worker = Worker(os.environ["WORKER_SECRET"])
    for task in (api.probe.remote_task, api.probe.remote_limited_task):
        if role == "async worker":
            worker.task(task)(obey_async)
        else:
            worker.task(task)(obey)
    worker.serve("127.0.0.1", int(argument))
