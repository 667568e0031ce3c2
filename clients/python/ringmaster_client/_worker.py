"""Runs tasks for nodes, as an HTTP server."""

from __future__ import annotations

import base64
import binascii
import contextlib
import functools
import hmac
import inspect
import json
import os
import queue
import signal
import socket
import threading
import time
import uuid
from collections.abc import Awaitable, Callable, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, TypeVar

from ._attempt import CHECK_INTERVAL, Attempt, log, perform
from ._convert import decode, load
from ._tokens import Task
from ._transport import is_readable

Request = TypeVar("Request")
Result = TypeVar("Result")
Report = TypeVar("Report")

# A recorded request is useless after this many seconds.
_TOLERANCE = 5 * 60
_BODY_BYTES_MAX = 64 << 20
# The seconds between the keepalives of a slow attempt.
_KEEPALIVE_INTERVAL = 10.0


class Worker:
    """Runs tasks, each attempt in a thread of its own. Async functions share one event loop.

    secret is that of the behavior's webhook.Worker. While you change it, pass the old and the new one.
    """

    def __init__(self, secret: str | Sequence[str]) -> None:
        self._keys = [_parse_secret(text) for text in ([secret] if isinstance(secret, str) else secret or [""])]
        self._tasks: dict[tuple[str, str], tuple[Task[Any, Any, Any], Callable[[Any, Attempt[Any]], Any]]] = {}

    def task(
        self, task: Task[Request, Result, Report],
    ) -> Callable[[Callable[[Request, Attempt[Report]], Result | Awaitable[Result]]], Callable[[Request, Attempt[Report]], Any]]:
        """Returns a decorator for the function of a task, which may be async."""

        def register(function: Callable[[Request, Attempt[Report]], Any]) -> Callable[[Request, Attempt[Report]], Any]:
            if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
                raise TypeError(f"the function of task {task!r} is a generator; return the result, and report the progress")
            self._tasks[task.kind, task.name] = task, function
            return function

        return register

    def server(self, host: str, port: int) -> ThreadingHTTPServer:
        """Returns a server that listens already. Its server_close waits for the running attempts."""
        return _Server((host, port), self)

    def serve(self, host: str, port: int) -> None:
        """Serves until SIGINT or SIGTERM, and then lets the running attempts finish. Call it in the main thread."""
        # The first signal may arrive at any step of the start. A second one interrupts the cleanup.
        with contextlib.ExitStack() as cleanup, contextlib.suppress(KeyboardInterrupt):
            signal.signal(signal.SIGTERM, _interrupt)
            server = cleanup.enter_context(self.server(host, port))
            if hasattr(os, "register_at_fork"):
                os.register_at_fork(after_in_child=functools.partial(_leave, server.socket))
            # In this thread, the signal's exception could break a connection that the server is accepting.
            acceptor = _Acceptor(server)
            cleanup.callback(acceptor.stop)
            acceptor.start()
            while True:
                time.sleep(CHECK_INTERVAL)  # a signal that another thread receives does not end a sleep

    def _verify(self, message_id: str, timestamp: str, signatures: str, body: bytes) -> str | None:
        """Checks a signature of Standard Webhooks, and returns what is wrong."""
        if not (timestamp.isdecimal() and len(timestamp) < 20 and abs(time.time() - int(timestamp)) <= _TOLERANCE):
            return "the timestamp is missing, or differs from the worker's clock by more than 5 minutes"
        for key in self._keys:
            want = b"v1," + base64.b64encode(hmac.digest(key, f"{message_id}.{timestamp}.".encode() + body, "sha256"))
            if any(hmac.compare_digest(got.encode(), want) for got in signatures.split()):
                return None
        return "the signature does not match the worker's secret"


class _Acceptor(threading.Thread):
    """Accepts a server's connections. Stopping is safe even if a signal has interrupted start."""

    def __init__(self, server: ThreadingHTTPServer) -> None:
        super().__init__(daemon=True)
        self._server = server
        # The first of run and stop takes this lock, because shutdown blocks forever if the server never runs.
        self._first = threading.Lock()

    def run(self) -> None:
        if self._first.acquire(blocking=False):
            self._server.serve_forever(CHECK_INTERVAL)

    def stop(self) -> None:
        if not self._first.acquire(blocking=False):
            self._server.shutdown()


def _interrupt(*_: object) -> None:
    raise KeyboardInterrupt


def _leave(listener: socket.socket) -> None:
    """Keeps a forked process, such as one of a pool, from holding the worker's port and from surviving SIGTERM."""
    listener.close()
    if signal.getsignal(signal.SIGTERM) is _interrupt:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def _parse_secret(text: str) -> bytes:
    with contextlib.suppress(binascii.Error, ValueError):
        key = base64.b64decode(text.strip().removeprefix("whsec_"), validate=True)
        if 24 <= len(key) <= 64:
            return key
    raise ValueError("the worker's secret is missing or invalid; 'openssl rand -base64 32' creates one")


class _Server(ThreadingHTTPServer):
    # server_close waits for attempts, but not for the threads of idle connections.
    daemon_threads = True
    # Nodes open a connection for each concurrent attempt.
    request_queue_size = 1024

    def __init__(self, address: tuple[str, int], worker: Worker) -> None:
        self.worker, self.closing = worker, False
        # The attempts whose functions run, by the tokens that cancel them.
        self.running: dict[str, Attempt[Any]] = {}
        self._changed = threading.Condition()
        host, port = address
        if ":" in host:
            self.address_family = socket.AF_INET6
        super().__init__((host.strip("[]"), port), _Handler)

    def admit(self, token: str, attempt: Attempt[Any]) -> bool:
        with self._changed:
            if not self.closing:
                self.running[token] = attempt
            return not self.closing

    def release(self, token: str) -> None:
        with self._changed:
            del self.running[token]
            self._changed.notify_all()

    def server_close(self) -> None:
        with self._changed:
            self.closing = True
            super().server_close()
            self._changed.wait_for(lambda: not self.running)


class _Handler(BaseHTTPRequestHandler):
    server: _Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    # Limits an idle connection, and a node that neither sends nor reads.
    timeout = 60

    def log_message(self, format: str, *args: Any) -> None:
        log.debug(format, *args)

    def do_GET(self) -> None:
        if self.server.closing:
            return self._refuse(503, "the worker is stopping")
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
            body = load(text)
            if "cancel" in body:
                return self._cancel(body["cancel"])
            if (body["kind"], body["task"]) not in worker._tasks:
                return self._refuse(404, f"the worker has no task {body['kind']}.{body['task']}")
            task, function = worker._tasks[body["kind"], body["task"]]
            request, attempt = decode(task.types[0], body["request"]), Attempt[Any](body, task.types[2])
        except (LookupError, TypeError, ValueError) as error:
            return self._refuse(400, f"the request is not that of a task: {error!r}")
        token = uuid.uuid4().hex
        if not self.server.admit(token, attempt):
            return self._refuse(503, "the worker is stopping")
        try:
            self._run(token, attempt, threading.Thread(target=perform, args=(task, function, request, attempt)))
        finally:
            self.server.release(token)

    def _cancel(self, token: str) -> None:
        attempt = self.server.running.get(token)
        if attempt is None:
            return self._refuse(404, "the attempt does not run in this process")
        attempt.canceled.set()
        self._respond(202, "text/plain", b"")

    def _run(self, token: str, attempt: Attempt[Any], function: threading.Thread) -> None:
        """Returns after the function. A broken connection cancels the attempt."""
        try:
            self._begin(200, "application/x-ndjson", {"Transfer-Encoding": "chunked", "X-Accel-Buffering": "no", "Worker-Cancel": token})
            function.start()
            self._stream(attempt)
        except OSError:
            self.close_connection = True
            attempt.canceled.set()
        attempt._disconnected.set()
        if function.is_alive():
            function.join()

    def _stream(self, attempt: Attempt[Any]) -> None:
        last, written = False, time.monotonic()
        while not last:
            try:
                line, last = attempt._lines.get(timeout=CHECK_INTERVAL)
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
        if status == 503:
            self.send_header("Worker-Stopping", "true")
        for name, value in {"Content-Type": content_type, **headers}.items():
            self.send_header(name, value)
        self.end_headers()
