"""A membership in an actor, with its broadcasts."""

from __future__ import annotations

import dataclasses
import math
import threading
from collections.abc import Iterator
from typing import Any, Generic, TypeVar, overload

from ._convert import decode, encode, load
from ._error import RingmasterError
from ._process import current_process
from ._tokens import Broadcast
from ._transport import Countdown, Transport, actor_path, key_text

Data = TypeVar("Data")

# A node refuses a larger broadcast, and closes the socket for a huge one.
_BROADCAST_BYTES_MAX = 4 << 10


@dataclasses.dataclass(frozen=True)
class Received(Generic[Data]):
    """A broadcast. client is the sender's Member.id, or None for the actor. caller names the sender's user, if it has one."""

    name: str
    data: Data
    client: str | None
    caller: str


class Member:
    """A membership in an actor. Close it, or use it in a with statement. Threads can share it.

    A background thread resumes it at any node. It never joins again once the membership is over.
    The membership stays with the process that joined: a forked process can neither use it nor end it.
    """

    def __init__(self, transport: Transport, kind: str, key: str, request: bytes, timeout: float | None) -> None:
        from ._keeper import Keeper  # it needs the optional package websockets

        self._actor = actor_path(kind, key)
        self._process = current_process()
        self._keeper = Keeper(transport, kind, key_text(key), load(request))
        self._keeper.join(transport.time_limit(timeout))

    @property
    def id(self) -> str:
        """The ID that the actor and other members see. It is the same at every node."""
        return self._keeper.id

    @property
    def connected(self) -> bool:
        """Whether a node holds the membership, as far as this process knows. Without one, the grace period may end unnoticed."""
        return self._keeper.connected and self._process == current_process()

    def wait(self, timeout: float | None = None) -> bool:
        """Waits for the end of the membership. It returns True after close, and False after timeout seconds.

        Any other end raises RingmasterError. Its code is "not_member" after a dismissal, the actor's deletion or the grace period.
        """
        self._check_process()
        ended = self._keeper.ended.wait(None if timeout is None else min(timeout, threading.TIMEOUT_MAX))
        if self._keeper.error:
            raise self._keeper.error.with_traceback(None)
        return ended

    def broadcast(self, broadcast: Broadcast[Data], data: Data) -> None:
        """Sends a broadcast without waiting, or drops it while the member is not connected. It also raises the errors of wait.

        If a node drops broadcasts, such as those above its rate limit, the logger "ringmaster_client" gets one warning for each cause.
        """
        text = encode(broadcast.types[0], data)
        if len(text) > _BROADCAST_BYTES_MAX:
            message = f"the broadcast has {len(text)} bytes; the limit is {_BROADCAST_BYTES_MAX}"
            raise RingmasterError({"code": "too_large", "message": message})
        if self.wait(0) or not self.connected:
            return
        if broadcast.name not in self._keeper.may_send:
            raise RingmasterError({"code": "forbidden", "message": f"{self._actor} does not let this member send {broadcast.name}"})
        self._keeper.broadcast(broadcast.name, load(text))

    @overload
    def broadcasts(self, first: Broadcast[Data], /, *, timeout: float | None = None) -> Iterator[Received[Data]]:
        ...

    @overload
    def broadcasts(self, first: Broadcast[Any], /, *more: Broadcast[Any], timeout: float | None = None) -> Iterator[Received[Any]]:
        ...

    def broadcasts(self, first: Broadcast[Any], /, *more: Broadcast[Any], timeout: float | None = None) -> Iterator[Received[Any]]:
        """Yields the unread broadcasts of these types, including the member's own. The newest 1,024 of each type are kept.

        It ends after close, and raises the errors of wait. After timeout seconds, the error has the code "timeout".
        """
        types = {broadcast.name: broadcast.types[0] for broadcast in (first, *more)}
        countdown = Countdown(math.inf if timeout is None else timeout)
        while countdown.left() > 0:
            self._check_process()
            message = self._keeper.inbox.take(types, countdown.left())
            if message:
                data = decode(types[message["name"]], message.get("data"))
                yield Received(message["name"], data, message.get("client"), message.get("caller", ""))
            elif self.wait(0):
                return
        raise RingmasterError({"code": "timeout", "message": "the timeout has ended"})

    def close(self) -> None:
        """Leaves the actor, and waits up to five seconds for its answer. Without a connection, the member leaves after the grace period."""
        if self._process == current_process():
            self._keeper.leave()

    def __enter__(self) -> Member:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _check_process(self) -> None:
        if self._process != current_process():
            raise RuntimeError("a forked process cannot use its parent's membership; join the actor again")
