"""Exchanges JSON messages with one node over a WebSocket."""

from __future__ import annotations

import collections
import contextlib
import selectors
import socket
import ssl
from typing import Any

try:
    import websockets.client
    from websockets.frames import Frame, Opcode
    from websockets.uri import parse_uri
except ImportError as error:
    raise ImportError("presence needs the package websockets, 10.4 or later: python3 -m pip install websockets") from error

from ._convert import load
from ._error import AttemptFailed
from ._transport import Countdown, Node, code_of

# The library does no I/O here, so a socket connects like any request. Its version 11 renamed this class.
_Protocol = getattr(websockets.client, "ClientProtocol", None) or getattr(websockets.client, "ClientConnection")

# The seconds for connecting, for the handshake, and for one write.
_TIMEOUT = 5.0
# This exceeds a TLS record, so no decrypted bytes stay hidden from the selector.
_READ_BYTES = 64 << 10
# The first status ends the socket's memberships, and the second starts their grace period.
_LEAVING, _MOVING = 1000, 4000


class Wakeup:
    """Lets other threads interrupt the one that waits for a socket."""

    def __init__(self) -> None:
        self._reader, self._writer = socket.socketpair()
        self._writer.setblocking(False)

    def send(self) -> None:
        with contextlib.suppress(OSError):  # enough wakeups are pending, or nothing waits any more
            self._writer.send(b"!")

    def wait(self, connection: socket.socket, timeout: float) -> None:
        """Waits for a wakeup, or for input on a connection."""
        with selectors.DefaultSelector() as selector:
            selector.register(self._reader, selectors.EVENT_READ)
            selector.register(connection, selectors.EVENT_READ)
            if any(key.fileobj is self._reader for key, _ in selector.select(timeout)):
                self._reader.recv(_READ_BYTES)

    def close(self) -> None:
        self._writer.close()
        self._reader.close()


class Socket:
    """An open WebSocket, for one thread. Its failures are AttemptFailed."""

    def __init__(self, node: Node, wakeup: Wakeup) -> None:
        self._node, self._wakeup = node, wakeup
        self._protocol = _Protocol(parse_uri("ws" + node.url[len("http"):] + "/v1/socket"))
        self._events: collections.deque[Any] = collections.deque()
        self._fragments = b""
        self._connection = node.connect(_TIMEOUT).sock
        try:
            self._handshake()
        except BaseException:
            self._connection.close()
            raise

    def _handshake(self) -> None:
        self._protocol.send_request(self._protocol.connect())
        self._flush()
        countdown = Countdown(_TIMEOUT)
        while not self._events:
            self._read(countdown)
        status = self._events.popleft().status_code
        if self._protocol.handshake_exc:
            message = f"{self._node.url} refused a WebSocket with status {status}; check the URL, the node's version and any proxy"
            raise AttemptFailed({"code": code_of(status), "message": message})

    def send(self, text: bytes) -> None:
        """Sends a message, unless the socket is closing. receive then reports why."""
        if self._is_open():
            self._protocol.send_text(text)
            self._flush()

    def receive(self, countdown: Countdown) -> Any:
        """Answers pings, and returns a message. It returns None if something else ends the wait, such as a wakeup."""
        if not self._events:
            self._read(countdown)
        return self._message_of(self._events.popleft()) if self._events else None

    def close(self, leave: bool) -> None:
        if self._is_open():
            self._protocol.send_close(_LEAVING if leave else _MOVING)
            self._flush()
        self._connection.close()

    def _is_open(self) -> bool:
        return bool(self._protocol.state.name == "OPEN")

    def _message_of(self, frame: Frame) -> Any:
        if frame.opcode not in (Opcode.TEXT, Opcode.CONT):
            return None
        self._fragments += frame.data
        if not frame.fin:
            return None
        text, self._fragments = self._fragments, b""
        return load(text)

    def _read(self, countdown: Countdown) -> None:
        try:
            if self._protocol.close_expected():
                raise EOFError("the WebSocket was closed")
            self._wakeup.wait(self._connection, countdown.left())
            if countdown.left() <= 0:
                raise TimeoutError("timed out")
            self._connection.setblocking(False)
            data = self._connection.recv(_READ_BYTES)
            if not data:
                raise EOFError("the connection ended")
        except (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError):
            return
        except (OSError, EOFError) as error:
            raise self._node.unreachable(error) from error
        self._protocol.receive_data(data)
        self._events.extend(self._protocol.events_received())
        self._flush()

    def _flush(self) -> None:
        """Leaves a failure to the next read, because an unread message may have its cause."""
        try:
            self._connection.settimeout(_TIMEOUT)
            if data := b"".join(self._protocol.data_to_send()):
                self._connection.sendall(data)
        except OSError:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(self._connection, socket.SHUT_RDWR)  # SSLSocket's method would turn off the encryption
