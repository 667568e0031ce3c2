"""Sends requests to one node, and moves on to the next when it fails."""

from __future__ import annotations

import contextlib
import email.utils
import http.client
import math
import random
import selectors
import signal
import socket
import ssl
import time
import traceback
import uuid
import weakref
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

from ._convert import load, resembles
from ._credentials import Credentials, Owner
from ._error import AttemptFailed, RingmasterError, validating
from ._process import PerProcess

# Nodes remember a key for an hour, and a request is in transit for at most five minutes.
_TIMEOUT_MAX = 30 * 60.0
# The time that a node gets for a first attempt, and what the network may add to it.
_FIRST_PATIENCE, _NETWORK_MARGIN = 5.0, 2.0
# Buffers hide the progress of an upload. So that gets a second for this many bytes, up to a node's limit of 20 s in all.
_UPLOAD_RATE, _UPLOAD_MARGIN_MAX = 16_000, 13.0
# A retry with less time would only turn a known outcome into an unknown one.
_ATTEMPT_MIN = 0.25
# Nodes close a connection that is idle for two minutes.
_IDLE_MAX = 60.0

_CONNECTION_ERRORS = (OSError, http.client.HTTPException)


class Countdown:
    """The time that is left. Only the wall clock counts a machine's sleep, and only the other never jumps back."""

    def __init__(self, seconds: float) -> None:
        self._wall, self._steady = time.time() + seconds, time.monotonic() + seconds

    def left(self) -> float:
        return min(self._wall - time.time(), self._steady - time.monotonic())


class Exchange(NamedTuple):
    """A response whose body is not read yet. The connection forgets its socket if that ends with the response."""

    connection: http.client.HTTPConnection
    socket: socket.socket
    response: http.client.HTTPResponse


class Node:
    """One node with its idle connections."""

    def __init__(self, url: str, tls: ssl.SSLContext | None) -> None:
        url = url.strip().rstrip("/")
        scheme = "https://" if tls else "http://"
        self.url = url if "://" in url else scheme + url
        self._parts = urlsplit(self.url)
        if self._parts.scheme not in ("http", "https") or not self._parts.hostname or self._parts.port == 0:
            raise ValueError(f"{url!r} is not the URL of a node, such as http://localhost:7420")
        if tls and self._parts.scheme == "http":
            raise ValueError(f"{url!r} is not encrypted, although tls is set; use https://")
        self.prefix = self._parts.path
        self._tls = tls or (ssl.create_default_context() if self._parts.scheme == "https" else None)
        # No lock guards these, because a signal handler may use the client.
        self._idle: PerProcess[list[tuple[http.client.HTTPConnection, Countdown]]] = PerProcess(list)
        self._reusable: weakref.WeakSet[http.client.HTTPConnection] = weakref.WeakSet()
        # Whether replies have had a node's headers. A gateway or a user's mock may omit them.
        self._has_receipts = False

    def connect(self, timeout: float) -> http.client.HTTPConnection:
        """Returns an open connection, which the caller closes or releases."""
        for connection, fresh in self._take_idle():
            if fresh.left() > 0 and not is_readable(connection.sock):
                connection.sock.settimeout(timeout)
                return connection
            connection.close()
        if self._parts.scheme == "https":
            connection = http.client.HTTPSConnection(self._parts.netloc, timeout=timeout, context=self._tls)
        else:
            connection = http.client.HTTPConnection(self._parts.netloc, timeout=timeout)
        self._reusable.add(connection)
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            raise self.unreachable(error, in_doubt=False) from error
        return connection

    def _take_idle(self) -> Iterator[tuple[http.client.HTTPConnection, Countdown]]:
        with contextlib.suppress(IndexError):
            while True:
                yield self._idle.get().pop()

    def read(self, exchange: Exchange) -> bytes:
        """Returns the body of a response, and releases or closes its connection."""
        try:
            text = exchange.response.read()
        except _CONNECTION_ERRORS as error:
            exchange.connection.close()
            raise self.unreachable(error) from error
        self.release(exchange.connection)
        return text

    def release(self, connection: http.client.HTTPConnection) -> None:
        if connection.sock is not None and connection in self._reusable:
            self._idle.get().append((connection, Countdown(_IDLE_MAX)))
        else:
            connection.close()

    def close(self) -> None:
        """Closes the idle connections now, and the others at their release."""
        self._reusable = weakref.WeakSet()
        for connection, _ in self._take_idle():
            connection.close()

    def is_reply(self, response: http.client.HTTPResponse, annotation: Any, value: Any) -> bool:
        """Reports whether the successful response to a call is a node's."""
        if "Actor-Partition" in response.headers:
            self._has_receipts = True
            return True
        return not self._has_receipts and response.status == 200 and resembles(annotation, value)

    def unreachable(self, error: Exception, in_doubt: bool = True) -> Exception:
        """Describes a broken connection. The error of a signal handler, such as an alarm's TimeoutError, stays as it is."""
        if _is_from_signal_handler(error):
            return error
        return AttemptFailed({"code": "unreachable", "message": f"no answer from {self.url}: {error}"}, in_doubt)

    def bad_response(self, response: http.client.HTTPResponse) -> AttemptFailed:
        """Describes the response of something other than a node. A proxy's error may pass."""
        status = response.status
        code = code_of(status)
        message = f"{self.url} answered with status {status}, but not as a node; check the URL and any proxy"
        return AttemptFailed({"code": code, "message": message, "retry_after_ms": 1000 * _retry_after(response)}, in_doubt=True)


def code_of(status: int) -> str:
    """Returns the error code for an unexpected status."""
    return "unreachable" if status >= 500 or status in (408, 429) else "bad_response"


def _is_from_signal_handler(error: Exception) -> bool:
    handlers = {getattr(signal.getsignal(number), "__code__", None) for number in signal.valid_signals()}
    return any(frame.f_code in handlers for frame, _ in traceback.walk_tb(error.__traceback__))


def _retry_after(response: http.client.HTTPResponse) -> float:
    """Returns the delay in the header Retry-After, which has seconds or a date. The server's clock may differ from ours."""
    text = response.headers.get("Retry-After", "").strip()
    if text.isdecimal():
        return min(float(text), _TIMEOUT_MAX)
    at = _parse_date(text) or 0
    now = _parse_date(response.headers.get("Date", "")) or time.time()
    return min(max(at - now, 0), _TIMEOUT_MAX)


def _parse_date(text: str) -> float | None:
    try:
        return email.utils.parsedate_to_datetime(text).timestamp()
    except (OverflowError, ValueError):
        return None


def is_readable(connection: socket.socket) -> bool:
    """Reports whether a socket has input. Between two messages, that means that its peer has closed it."""
    with selectors.DefaultSelector() as selector:
        selector.register(connection, selectors.EVENT_READ)
        return bool(selector.select(0))


def key_text(key: str | uuid.UUID) -> str:
    return str(key) if isinstance(key, uuid.UUID) else key


def actor_path(kind: str, key: str) -> str:
    key = key_text(key)
    with validating():
        if not isinstance(key, str) or not key:
            raise ValueError(f"{key!r} cannot be a key")
        return f"{kind}/{quote(key, safe='')}"


class Transport:
    """The nodes and the credentials of a client. It is safe for concurrent use."""

    def __init__(self, nodes: Sequence[str], credentials: Credentials, timeout: float, tls: ssl.SSLContext | None) -> None:
        if isinstance(nodes, str) or not nodes:
            raise ValueError('nodes must be a list of URLs, such as ["http://localhost:7420"]')
        self.nodes = [Node(url, tls) for url in nodes]
        self.node = random.choice(self.nodes)
        self.credentials, self._timeout = credentials, timeout

    def time_limit(self, timeout: float | None) -> float:
        """Returns how long a request is retried."""
        return min(self._timeout if timeout is None else timeout, _TIMEOUT_MAX)

    def request(
        self, path: str, body: bytes | None, timeout: float | None, idempotency_key: str | None = None, max_lag: float | None = None,
        reply: Any = None,
    ) -> Any:
        """Returns the JSON of a response. All attempts of a command have the same key, so it takes effect once.

        For the call of an actor, reply is the annotation of its reply.
        """
        countdown = Countdown(self.time_limit(timeout))
        headers = {"Idempotency-Key": idempotency_key} if idempotency_key else {}
        if max_lag:
            headers["Read"] = f"stale; max-lag={math.ceil(max_lag * 1000)}ms"
        retries, patience, owner = Retries(self), _FIRST_PATIENCE, Owner()
        while True:
            node, began = self.node, time.monotonic()
            try:
                return self._attempt(node, path, body, headers, patience, countdown, reply, owner)
            except AttemptFailed as failure:
                owner.in_doubt = owner.in_doubt or (failure.in_doubt and idempotency_key is not None)
                delay = retries.delay_after(failure, node)
                if delay + _ATTEMPT_MIN > countdown.left():
                    raise RingmasterError(failure.problem, idempotency_key, owner.in_doubt) from failure.__cause__
            patience = max(patience, 2 * (time.monotonic() - began))  # the handler may be slow
            time.sleep(delay)

    def _attempt(
        self, node: Node, path: str, body: bytes | None, headers: dict[str, str], patience: float, countdown: Countdown, reply: Any,
        owner: Owner,
    ) -> Any:
        headers = {**headers, "Request-Timeout": f"{math.ceil(1000 * min(patience, 0.9 * countdown.left()))}ms"}
        margin = _NETWORK_MARGIN + min(len(body or b"") / _UPLOAD_RATE, _UPLOAD_MARGIN_MAX)
        exchange = self.open(node, path, body, headers, patience + margin, countdown, owner)
        text = node.read(exchange)
        with contextlib.suppress(ValueError):
            value = load(text)
            if reply is None or node.is_reply(exchange.response, reply, value):
                return value
        raise node.bad_response(exchange.response)

    def open(
        self, node: Node, path: str, body: bytes | None, headers: dict[str, str], timeout: float, countdown: Countdown,
        owner: Owner | None = None,
    ) -> Exchange:
        """Sends one request, and returns a successful response."""
        token = self.credentials.get()
        if owner:
            owner.admit(token)
        if token:
            headers = {**headers, "Authorization": "Bearer " + token}
        if body is not None:
            headers = {**headers, "Content-Type": "application/json"}
        connection = node.connect(max(min(timeout, countdown.left()), 0.001))
        if countdown.left() <= 0:  # the machine may have slept
            node.release(connection)
            raise AttemptFailed({"code": "unavailable", "message": "the timeout ended before the request was sent"})
        try:
            # A node refuses a large request without reading it. Its response is readable after the write has failed.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                connection.request("GET" if body is None else "POST", node.prefix + path, body, headers)
            exchange = Exchange(connection, connection.sock, connection.getresponse())
        except _CONNECTION_ERRORS as error:
            connection.close()
            raise node.unreachable(error) from error
        if exchange.response.status // 100 == 2:
            return exchange
        text = node.read(exchange)
        try:
            problem = load(text)
        except ValueError:
            problem = None
        if not isinstance(problem, dict) or "explain" not in problem:
            raise node.bad_response(exchange.response)
        if problem["code"] == "unauthenticated":
            self.credentials.discard(token)
        raise AttemptFailed(problem, in_doubt=problem["code"] in ("outcome_unknown", "internal", "session_expired"))


class Retries:
    """Counts the failures of one request in a row."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._failures = self._refusals = 0

    def delay_after(self, failure: AttemptFailed, node: Node) -> float:
        """Leaves a node that has failed, and returns the delay before the next attempt; infinity if there is none."""
        transport, code = self._transport, failure.problem["code"]
        # During a rolling upgrade, only some nodes may accept a new token.
        if code == "unauthenticated" and transport.credentials.renews and self._refusals < len(transport.nodes):
            self._refusals += 1
        elif not failure.temporary:
            return math.inf
        if node is transport.node and code not in ("overloaded", "no_token"):
            transport.node = transport.nodes[(transport.nodes.index(node) + 1) % len(transport.nodes)]
        self._failures += 1
        delay: float = max(min(0.025 * 2 ** min(self._failures, 10), 2.0), failure.problem.get("retry_after_ms", 0) / 1000)
        return delay * random.uniform(1, 1.5)
