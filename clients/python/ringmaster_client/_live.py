"""Follows one query over server-sent events."""

from __future__ import annotations

import contextlib
import http.client
import math
import socket
import threading
from collections.abc import Callable
from typing import Any, Generic, TypeVar
from urllib.parse import urlencode

from ._convert import load
from ._error import AttemptFailed, RingmasterError
from ._process import PerProcess
from ._transport import Countdown, Node, Retries, Transport, actor_path

Reply = TypeVar("Reply")

# The seconds for a response to begin, and between two of the keepalives that a node sends every 15 s.
_OPEN_TIMEOUT, _SILENCE_TIMEOUT = 10.0, 40.0
_RECHECK_DELAY = 0.1


class Live(Generic[Reply]):
    """Iterates over the replies of a query: the current one, then one after each change.

    It reconnects to any node while the cluster is unreachable, and never returns to an older reply. At a rejection and
    at any other error, it raises RingmasterError; another loop over it then continues. Close it, or use it in a with statement.
    A forked process continues on its own connection.
    """

    def __init__(
        self, transport: Transport, kind: str, key: str, method: str, request: bytes | None, decode: Callable[[Any], Reply],
        timeout: float | None,
    ) -> None:
        query = "" if request is None else "?" + urlencode({"request": request})
        self._path = f"/v1/actors/{actor_path(kind, key)}/{method}/live{query}"
        self._transport, self._decode = transport, decode
        self._countdown = Countdown(math.inf if timeout is None else timeout)
        self._closed = False
        self._reader = PerProcess(_Reader)
        self._last_id = ""

    def __iter__(self) -> Live[Reply]:
        return self

    def __next__(self) -> Reply:
        retries, cause = Retries(self._transport), ""
        reader = self._reader.get()
        while not self._closed and self._countdown.left() > 0:
            stream = reader.stream
            node = stream.node if stream else self._transport.node
            try:
                if not stream:
                    reader.stream = self._open(node)
                    retries, cause = Retries(self._transport), ""
                    continue
                name, event_id, data = stream.next_event(self._countdown)
                if name == "problem":
                    raise AttemptFailed(data)
            except AttemptFailed as failure:
                if self._closed:
                    break
                was_open = reader.disconnect()
                # When the access rules change, only a new request tells whether the client has lost its rights.
                delay = _RECHECK_DELAY if was_open and failure.problem["code"] == "forbidden" else retries.delay_after(failure, node)
                if delay == math.inf:
                    raise RingmasterError(failure.problem) from None
                if not was_open and self._countdown.left() > 0:
                    cause = "; " + failure.problem["message"]
                reader.wake.wait(min(delay, self._countdown.left()))
                continue
            self._last_id = event_id
            if name == "rejected":
                raise RingmasterError(data)
            return self._decode(data)
        reader.disconnect()
        if self._closed:
            raise StopIteration
        raise RingmasterError({"code": "timeout", "message": "the timeout has ended" + cause})

    def __enter__(self) -> Live[Reply]:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends the iteration, also that of another thread."""
        self._closed = True
        reader = self._reader.get()
        reader.wake.set()
        reader.disconnect()

    def _open(self, node: Node) -> _Stream:
        headers = {"Last-Event-ID": self._last_id} if self._last_id else {}
        exchange = self._transport.open(node, self._path, None, headers, _OPEN_TIMEOUT, self._countdown)
        stream = _Stream(node, exchange.socket, exchange.response)
        if not exchange.response.headers.get("Content-Type", "").startswith("text/event-stream"):
            stream.close()
            raise node.bad_response(exchange.response)
        return stream


class _Reader:
    """The connection of a live query in one process."""

    def __init__(self) -> None:
        self.stream: _Stream | None = None
        # Ends the pause between two connections.
        self.wake = threading.Event()

    def disconnect(self) -> bool:
        """Closes the stream, and reports whether there was one."""
        stream, self.stream = self.stream, None
        if stream:
            stream.close()
        return stream is not None


class _Stream:
    """One response with server-sent events."""

    def __init__(self, node: Node, connection: socket.socket, response: http.client.HTTPResponse) -> None:
        self.node, self._socket, self._response = node, connection, response
        # A response must not be closed during a read.
        self._in_use = threading.Lock()
        self._closed = False

    def next_event(self, countdown: Countdown) -> tuple[str, str, Any]:
        """Returns the name, the ID and the data of the next event."""
        try:
            with self._in_use:
                return self._read_event(countdown)
        except BaseException:
            self._closed = True  # after an interruption, the next read would start within an event
            raise
        finally:
            if self._closed:
                self.close()

    def _read_event(self, countdown: Countdown) -> tuple[str, str, Any]:
        fields: dict[bytes, bytes] = {}
        try:
            while True:
                self._socket.settimeout(max(min(_SILENCE_TIMEOUT, countdown.left()), 0.001))
                line = self._response.readline()
                if not line.endswith(b"\n"):
                    raise EOFError("the stream ended")
                if line == b"\n" and b"data" in fields:
                    return fields.get(b"event", b"").decode(), fields.get(b"id", b"").decode(), load(fields[b"data"])
                name, _, value = line.rstrip().partition(b": ")
                fields[name] = value
        except (OSError, http.client.HTTPException, EOFError, ValueError) as error:
            raise self.node.unreachable(error) from error

    def close(self) -> None:
        """Ends a read in progress, whose thread then closes the response. It never waits, so a signal handler may call it."""
        self._closed = True
        with contextlib.suppress(OSError):
            socket.socket.shutdown(self._socket, socket.SHUT_RDWR)  # SSLSocket's method would take the TLS state from the reader
        if self._in_use.acquire(blocking=False):
            try:
                self._response.close()
                self._socket.close()
            finally:
                self._in_use.release()
