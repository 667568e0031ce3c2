"""Keeps one membership alive, at any node. docs/reference/socket.md describes the messages."""

from __future__ import annotations

import collections
import contextlib
import logging
import math
import random
import secrets
import threading
from typing import Any

from ._convert import dump
from ._error import AttemptFailed, RingmasterError
from ._inbox import Inbox
from ._socket import Socket, Wakeup
from ._transport import Countdown, Node, Retries, Transport

# Each socket has only one request.
_ID = 1
# The seconds that a node has to confirm a join and a departure.
_JOIN_TIMEOUT, _LEAVE_TIMEOUT = 10.0, 5.0
# With longer pauses between attempts, a membership may not outlast an outage.
_PAUSE_MAX = 3.0
_SILENT_HEARTBEATS_MAX = 2
# The bounds of the seconds between two checks of the token, which another request may have replaced.
_TOKEN_CHECK_MIN, _TOKEN_CHECK_MAX = 0.1, 5.0
# A node accepts no more broadcasts at once.
_UNSENT_MAX = 240

log = logging.getLogger("ringmaster_client")


class Keeper:
    """Its own thread uses the sockets and sets the public attributes. Any thread may call its public methods."""

    def __init__(self, transport: Transport, kind: str, key: str, request: Any) -> None:
        # Empty until the first join has succeeded.
        self.id = ""
        self.connected = False
        self.may_send: list[str] = []
        self.inbox = Inbox()
        self.ended = threading.Event()
        self.error: Exception | None = None
        self._transport, self._kind, self._key, self._request = transport, kind, key, request
        self._session = secrets.token_hex(16)
        self._attempts = 0
        self._retries = Retries(transport)
        self._last_problem = {"code": "timeout", "message": "the timeout ended before a node confirmed the join"}
        # The token of the newest hello, and the node's answer.
        self._token = ""
        self._hello: dict[str, Any] = {}
        self._unsent: collections.deque[bytes] = collections.deque(maxlen=_UNSENT_MAX)
        self._logged_codes: set[str] = set()
        self._joined_or_ended = threading.Event()
        self._leaving = threading.Event()
        self._wakeup = Wakeup()

    def join(self, timeout: float) -> None:
        """Returns once the client is a member."""
        try:
            threading.Thread(target=self._run, daemon=True).start()
            if not self._joined_or_ended.wait(timeout):
                raise RingmasterError(self._last_problem, in_doubt=self._attempts > 0)
            if self.error and not self.id:
                raise self.error
            if self._transport.credentials.renews:
                threading.Thread(target=self._renew, daemon=True).start()
        except BaseException:
            self.leave(timeout=0)
            raise

    def broadcast(self, name: str, data: Any) -> None:
        self._unsent.append(dump({"type": "broadcast", "id": _ID, "name": name, "data": data}))
        self._wakeup.send()

    def leave(self, timeout: float = _LEAVE_TIMEOUT) -> None:
        self._leaving.set()
        self._wakeup.send()
        self.ended.wait(timeout)

    def _renew(self) -> None:
        """Runs in a second thread, so that a slow function for the token delays no answer to a ping."""
        credentials = self._transport.credentials
        while not self.ended.wait(min(max(credentials.until_renewal(), _TOKEN_CHECK_MIN), _TOKEN_CHECK_MAX)):
            with contextlib.suppress(AttemptFailed):
                credentials.get()
            self._wakeup.send()

    def _run(self) -> None:
        try:
            while not self._leaving.is_set():
                node = self._transport.node
                try:
                    self._attempt(node)
                except AttemptFailed as failure:
                    self._pause(failure, node)
        except Exception as error:
            self.error = None if self._leaving.is_set() else error
        finally:
            self._wakeup.close()
            self.ended.set()
            self.inbox.close()
            self._joined_or_ended.set()

    def _pause(self, failure: AttemptFailed, node: Node) -> None:
        """Waits for the next attempt, or raises the error that ends the membership."""
        self._last_problem = failure.problem
        if failure.problem["code"] == "unauthenticated":
            self._transport.credentials.discard(self._token)
        delay = self._retries.delay_after(failure, node)
        if failure.problem["code"] == "failed" and failure.problem.get("retry_after_ms"):
            delay = failure.problem["retry_after_ms"] / 1000  # the actor backs off, after the panics of any request
        if delay == math.inf:
            raise RingmasterError(failure.problem) from None
        self._leaving.wait(min(delay, random.uniform(_PAUSE_MAX / 2, _PAUSE_MAX)))

    def _attempt(self, node: Node) -> None:
        token = self._transport.credentials.get()
        socket = Socket(node, self._wakeup)
        try:
            if self._leaving.is_set() and not self._attempts:
                return
            self._send_hello(socket, token)
            self._send_join(socket)
            self._serve(socket)
            self._cancel(socket)
        finally:
            self.connected = False
            self._unsent.clear()
            socket.close(leave=self._leaving.is_set())

    def _send_hello(self, socket: Socket, token: str) -> None:
        self._token = token
        socket.send(dump({"type": "hello", "token": token, "session": self._session}))

    def _send_join(self, socket: Socket) -> None:
        self._attempts += 1
        how = {"resume": True} if self.id else {"request": self._request}
        socket.send(dump({"type": "join", "id": _ID, "kind": self._kind, "key": self._key, "attempt": self._attempts, **how}))

    def _send_broadcasts(self, socket: Socket) -> None:
        for _ in range(len(self._unsent)):
            socket.send(self._unsent.popleft())

    def _serve(self, socket: Socket) -> None:
        """Returns when the member wants to leave."""
        countdown = Countdown(_JOIN_TIMEOUT)
        while not self._leaving.is_set():
            token = self._transport.credentials.peek()
            if token and token != self._token:
                self._send_hello(socket, token)
            self._send_broadcasts(socket)
            message = socket.receive(countdown)
            if message:
                self._handle(message)
            if message and self.connected:
                countdown = Countdown(_SILENT_HEARTBEATS_MAX * self._hello["heartbeat_ms"] / 1000)

    def _handle(self, message: dict[str, Any]) -> None:
        match message["type"]:
            case "hello":
                self._hello = message
            case "joined":
                self.id, self.may_send = self._hello["client"], message.get("send", [])
                self.connected = True
                self._retries = Retries(self._transport)
                self._joined_or_ended.set()
            case "broadcast":
                self.inbox.put(message)
            case "refused" if message["error"]["code"] not in self._logged_codes:
                self._logged_codes.add(message["error"]["code"])
                log.warning("a node dropped a broadcast to %s/%s: %s", self._kind, self._key, message["error"]["message"])
            case "end" | "close":
                raise AttemptFailed(message["error"])

    def _cancel(self, socket: Socket) -> None:
        self.connected = False
        self._send_broadcasts(socket)
        socket.send(dump({"type": "cancel", "id": _ID}))
        countdown = Countdown(_LEAVE_TIMEOUT)
        while True:
            message = socket.receive(countdown)
            if message and message["type"] == "end":
                return
