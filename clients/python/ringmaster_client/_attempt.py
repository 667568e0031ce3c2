"""Runs the function of one attempt, and turns its reports and its end into the lines of a response."""

from __future__ import annotations

import asyncio
import contextlib
import enum
import inspect
import json
import logging
import queue
import threading
from collections.abc import Awaitable, Callable
from typing import Any, Generic, TypeVar

from ._convert import decode, dump, message_json
from ._error import RingmasterError
from ._process import PerProcess, current_process
from ._tokens import Task

Report = TypeVar("Report")

# The seconds between the checks for an attempt's cancellation.
CHECK_INTERVAL = 0.1
# Nodes store less, and refuse a very long line.
_MESSAGE_LENGTH_MAX = 16 << 10

log = logging.getLogger("ringmaster_client")


class PermanentError(Exception):
    """Ends a task without further attempts. With a code, it is a rejection."""

    code: str | int = ""

    def __init__(self, message: str, code: str | int = "") -> None:
        super().__init__(message)
        self.code = code


class Canceled(Exception):
    """The node has ended the attempt."""


class Attempt(Generic[Report]):
    """One attempt of a task."""

    def __init__(self, body: dict[str, Any], report_type: Any) -> None:
        # All attempts have the same ID. Pass it to other systems as an idempotency key.
        self.id: str = body["id"]
        # The actor that started the task, and the task's label.
        self.kind: str = body["kind"]
        self.key: str = body["key"]
        self.label: str = body["label"]
        # Counts from 1.
        self.number: int = body["attempt"]
        # The last report that took effect in an earlier attempt.
        self.last_report: Report | None = decode(report_type, body.get("last_report"))
        # Set when the attempt times out, is canceled or is replaced. Return then.
        self.canceled = threading.Event()
        self._report_type = report_type
        self._process = current_process()
        # The lines of the response, each with whether it is the last.
        self._lines: queue.Queue[tuple[bytes, bool]] = queue.Queue(maxsize=1)
        # Set when nothing reads the lines any more.
        self._disconnected = threading.Event()

    def report(self, progress: Report) -> None:
        """Sends progress. Reports take effect once, in order, and before the result. Raises Canceled once the attempt has ended."""
        if self._process != current_process():
            raise RuntimeError("a forked process cannot report; pass its progress to the worker's process")
        self._send(dump({"report": message_json(self._report_type, progress)}), last=False)

    async def report_async(self, progress: Report) -> None:
        """Sends progress from an async function. Unlike report, it does not block the event loop while the node is behind."""
        await asyncio.to_thread(self.report, progress)

    def _send(self, line: bytes, last: bool) -> None:
        # After a cancellation, the last line tells the node that the function has returned.
        while not self._disconnected.is_set() and (last or not self.canceled.is_set()):
            with contextlib.suppress(queue.Full):
                return self._lines.put((line + b"\n", last), timeout=CHECK_INTERVAL)
        raise Canceled("the attempt has ended")


def perform(task: Task[Any, Any, Any], function: Callable[[Any, Attempt[Any]], Any], request: Any, attempt: Attempt[Any]) -> None:
    """Runs a function to its end, and sends the last line."""
    try:
        result = function(request, attempt)
        if inspect.isawaitable(result):
            result = _event_loop.get().run(result, attempt.canceled)
        line = _result_line(task, result)
    except BaseException as error:  # also SystemExit: without a last line, the attempt would never end
        described = _describe(error)
        if not attempt.canceled.is_set() and not described.get("permanent"):
            log.exception("attempt %d of task %r failed", attempt.number, task)
        line = json.dumps({"error": described}).encode()
    with contextlib.suppress(Canceled):
        attempt._send(line, last=True)


def _result_line(task: Task[Any, Any, Any], result: object) -> bytes:
    try:
        return dump({"result": message_json(task.types[1], result)})
    except Exception as error:  # another attempt would repeat the function's effects, and fail again
        raise PermanentError(f"the result does not encode: {error}") from error


def _describe(error: BaseException) -> dict[str, Any]:
    """As in Go, the rejection of a called actor ends the task."""
    # asyncio.TaskGroup wraps the errors of its tasks. Python 3.10 has groups only from other packages.
    if type(error).__name__.endswith("ExceptionGroup"):
        for described in map(_describe, getattr(error, "exceptions", ())):
            if described.get("permanent"):
                return described
    if isinstance(error, RingmasterError) and error.rejection and error.code == "rejected":
        return {**error.rejection._asdict(), "permanent": True}
    message = "the error has no text"
    with contextlib.suppress(Exception):
        message = str(error)[:_MESSAGE_LENGTH_MAX]
    if isinstance(error, PermanentError):
        code = error.code.value if isinstance(error.code, enum.Enum) else error.code
        return {"message": message, "code": "" if code is None else str(code), "permanent": True}
    return {"message": f"{type(error).__name__}: {message}"}


class _EventLoop:
    """Runs all async functions of a process, so that they can share connections and locks."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None

    def run(self, awaitable: Awaitable[Any], canceled: threading.Event) -> Any:
        """Blocks until the awaitable has ended, also after its cancellation."""
        with self._lock:
            if self._loop is None:
                self._loop = asyncio.new_event_loop()
                threading.Thread(target=_run_forever, args=(self._loop,), daemon=True).start()
        task = asyncio.run_coroutine_threadsafe(_supervise(awaitable, canceled), self._loop).result()
        return task.result()


def _run_forever(loop: asyncio.AbstractEventLoop) -> None:
    while True:
        with contextlib.suppress(SystemExit, KeyboardInterrupt):  # these fail only the task that raised them
            loop.run_forever()


async def _supervise(awaitable: Awaitable[Any], canceled: threading.Event) -> asyncio.Future[Any]:
    task = asyncio.ensure_future(awaitable)
    while not task.done() and not canceled.is_set():
        await asyncio.wait([task], timeout=CHECK_INTERVAL)
    task.cancel()
    await asyncio.wait([task])
    return task


_event_loop = PerProcess(_EventLoop)
