"""Keeps the broadcasts that a member has not read yet."""

from __future__ import annotations

import collections
import itertools
import threading
from collections.abc import Collection
from typing import Any

_UNREAD_MAX = 1024


class Inbox:
    """Keeps the newest broadcasts of each name, so those that nobody reads displace no others. Threads can share it."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._numbers = itertools.count()
        self._queues: dict[str, collections.deque[tuple[int, Any]]] = collections.defaultdict(lambda: collections.deque(maxlen=_UNREAD_MAX))
        self._closed = False

    def put(self, message: Any) -> None:
        with self._changed:
            self._queues[message["name"]].append((next(self._numbers), message))
            self._changed.notify_all()

    def take(self, names: Collection[str], timeout: float) -> Any:
        """Waits for the oldest broadcast with one of the names. It returns None if the timeout or close comes first."""
        with self._changed:
            queues = [self._queues[name] for name in names]
            self._changed.wait_for(lambda: self._closed or any(queues), min(timeout, threading.TIMEOUT_MAX))
            if not any(queues):
                return None
            oldest = min((queue for queue in queues if queue), key=lambda queue: queue[0][0])
            return oldest.popleft()[1]

    def close(self) -> None:
        with self._changed:
            self._closed = True
            self._changed.notify_all()
