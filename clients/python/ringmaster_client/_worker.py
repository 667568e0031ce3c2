"""Runs tasks for nodes, as an HTTP server."""

from __future__ import annotations

import base64
import binascii
import contextlib
import hmac
import json
import logging
import queue
import signal
import threading
import time
from collections.abc import Callable, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Generic, TypeVar

from ._convert import decode, encode
from ._error import RingmasterError
from ._tokens import Task
from ._transport import is_readable

Request = TypeVar("Request")
Result = TypeVar("Result")
Report = TypeVar("Report")

# A recorded request is useless after this many seconds.
_TOLERANCE = 5 * 60
_BODY_BYTES_MAX = 64 << 20
# The seconds between the keepalives of a slow attempt, and between the checks for its cancellation.
_KEEPALIVE_INTERVAL, _CHECK_INTERVAL = 10.0, 0.1

_log = logging.getLogger("ringmaster_client")


class PermanentError(Exception):
    """Ends a task without further attempts. With a code, it is a rejection."""

    def __init__(self, message: str, code: str = "") -> None:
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
        # The lines of the response, each with whether it is the last.
        self._lines: queue.Queue[tuple[bytes, bool]] = queue.Queue(maxsize=1)

    def report(self, progress: Report) -> None:
        """Sends progress. Reports take effect once, in order, and before the result. Raises Canceled once the attempt has ended."""
        self._send(encode({"report": progress}), last=False)

    def _send(self, line: bytes, last: bool) -> None:
        while not self.canceled.is_set():
            with contextlib.suppress(queue.Full):
                return self._lines.put((line + b"\n", last), timeout=_CHECK_INTERVAL)
        raise Canceled("the node has ended the attempt")


class Worker:
    """Runs tasks, each attempt in a thread of its own.

    secret is that of the behavior's webhook.Worker. While you change it, pass the old and the new one.
    """

    def __init__(self, secret: str | Sequence[str]) -> None:
        self._keys = [_parse_secret(text) for text in ([secret] if isinstance(secret, str) else secret or [""])]
        self._tasks: dict[tuple[str, str], tuple[Task[Any, Any, Any], Callable[[Any, Attempt[Any]], Any]]] = {}

    def task(
        self, task: Task[Request, Result, Report],
    ) -> Callable[[Callable[[Request, Attempt[Report]], Result]], Callable[[Request, Attempt[Report]], Result]]:
        """Returns a decorator for the function of a task."""

        def register(function: Callable[[Request, Attempt[Report]], Result]) -> Callable[[Request, Attempt[Report]], Result]:
            self._tasks[task.kind, task.name] = task, function
            return function

        return register

    def server(self, host: str, port: int) -> ThreadingHTTPServer:
        """Returns a server that listens already. Its server_close waits for the running attempts."""
        return _Server((host, port), self)

    def serve(self, host: str, port: int) -> None:
        """Serves until SIGINT or SIGTERM, and then lets the running attempts finish. Call it in the main thread."""
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        with self.server(host, port) as server, contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()

    def _verify(self, message_id: str, timestamp: str, signatures: str, body: bytes) -> str | None:
        """Checks a signature of Standard Webhooks, and returns what is wrong."""
        if not (timestamp.isdecimal() and len(timestamp) < 20 and abs(time.time() - int(timestamp)) <= _TOLERANCE):
            return "the timestamp is missing, or differs from the worker's clock by more than 5 minutes"
        for key in self._keys:
            want = b"v1," + base64.b64encode(hmac.digest(key, f"{message_id}.{timestamp}.".encode() + body, "sha256"))
            if any(hmac.compare_digest(got.encode(), want) for got in signatures.split()):
                return None
        return "the signature does not match the worker's secret"


def _parse_secret(text: str) -> bytes:
    with contextlib.suppress(binascii.Error, ValueError):
        key = base64.b64decode(text.strip().removeprefix("whsec_"), validate=True)
        if 24 <= len(key) <= 64:
            return key
    raise ValueError("the worker's secret is missing or invalid; 'openssl rand -base64 32' creates one")


class _Server(ThreadingHTTPServer):
    daemon_threads = False
    # Nodes open a connection for each concurrent attempt.
    request_queue_size = 1024

    def __init__(self, address: tuple[str, int], worker: Worker) -> None:
        self.worker, self.closing = worker, False
        super().__init__(address, _Handler)

    def server_close(self) -> None:
        self.closing = True
        super().server_close()


class _Handler(BaseHTTPRequestHandler):
    server: _Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    # Limits an idle connection, and a node that neither sends nor reads.
    timeout = 60

    def log_message(self, format: str, *args: Any) -> None:
        _log.debug(format, *args)

    def do_GET(self) -> None:
        self._respond(200, "text/plain", b"This is a worker for Ringmaster's tasks.\n")

    def do_POST(self) -> None:
        length, worker = self.headers.get("Content-Length", ""), self.server.worker
        if not (length.isdecimal() and len(length) < 20 and int(length) <= _BODY_BYTES_MAX):
            return self._refuse(413, "the request has no Content-Length, or is too large")
        text = self.rfile.read(int(length))
        message_id, timestamp, signatures = (self.headers.get("Webhook-" + name, "") for name in ("Id", "Timestamp", "Signature"))
        if mistake := worker._verify(message_id, timestamp, signatures, text):
            return self._refuse(401, mistake)
        try:
            body = json.loads(text)
            if (body["kind"], body["task"]) not in worker._tasks:
                return self._refuse(404, f"the worker has no task {body['kind']}.{body['task']}")
            task, function = worker._tasks[body["kind"], body["task"]]
            request, attempt = decode(task.types[0], body["request"]), Attempt[Any](body, task.types[2])
        except (LookupError, TypeError, ValueError) as error:
            return self._refuse(400, f"the request is not that of a task: {error!r}")
        threading.Thread(target=_perform, args=(task, function, request, attempt)).start()
        try:
            self._stream(attempt)
        except OSError:
            self.close_connection = True
            attempt.canceled.set()

    def _stream(self, attempt: Attempt[Any]) -> None:
        """Sends the lines of an attempt. The node cancels it by closing the connection."""
        self._begin(200, "application/x-ndjson", {"Transfer-Encoding": "chunked", "X-Accel-Buffering": "no"})
        last, written = False, time.monotonic()
        while not last:
            try:
                line, last = attempt._lines.get(timeout=_CHECK_INTERVAL)
            except queue.Empty:
                if is_readable(self.connection):
                    raise ConnectionAbortedError from None
                if time.monotonic() - written < _KEEPALIVE_INTERVAL:
                    continue
                line = b"\n"
            self.wfile.write(b"%x\r\n%b\r\n%b" % (len(line), line, b"0\r\n\r\n" if last else b""))
            written = time.monotonic()

    def _refuse(self, status: int, message: str) -> None:
        self.close_connection = True
        self._respond(status, "application/x-ndjson", json.dumps({"error": {"message": message}}).encode() + b"\n")

    def _respond(self, status: int, content_type: str, body: bytes) -> None:
        self._begin(status, content_type, {"Content-Length": str(len(body))})
        self.wfile.write(body)

    def _begin(self, status: int, content_type: str, headers: dict[str, str]) -> None:
        self.send_response(status)
        if self.close_connection or self.server.closing:
            self.send_header("Connection", "close")
        for name, value in {"Content-Type": content_type, **headers}.items():
            self.send_header(name, value)
        self.end_headers()


def _perform(task: Task[Any, Any, Any], function: Callable[[Any, Attempt[Any]], Any], request: Any, attempt: Attempt[Any]) -> None:
    try:
        result = function(request, attempt)
        line = encode({"result": {} if result is None else result})
    except BaseException as error:  # also SystemExit: without a last line, the attempt would never end
        described = _describe(error)
        if not attempt.canceled.is_set() and not described.get("permanent"):
            _log.exception("attempt %d of task %r failed", attempt.number, task)
        line = json.dumps({"error": described}).encode()
    with contextlib.suppress(Canceled):
        attempt._send(line, last=True)


def _describe(error: BaseException) -> dict[str, Any]:
    """As in Go, the rejection of a called actor ends the task."""
    if isinstance(error, RingmasterError) and error.rejection and error.code == "rejected":
        return {**error.rejection._asdict(), "permanent": True}
    if isinstance(error, PermanentError):
        return {"message": str(error), "code": error.code, "permanent": True}
    return {"message": f"{type(error).__name__}: {error}"}
