"""Keeps a forked process away from its parent's connections, locks and threads."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Generic, TypeVar

Value = TypeVar("Value")

_forks = 0


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


def current_process() -> tuple[int, int]:
    """Identifies this process. It may have the ID of a dead ancestor, and a fork in C code may skip Python's hooks."""
    return os.getpid(), _forks


class PerProcess(Generic[Value]):
    """A value that each process creates for itself.

    A child leaves its parent's value alone. To close it, the child could need a lock that another thread held at the fork.
    """

    def __init__(self, create: Callable[[], Value]) -> None:
        self._create = create
        self._values: dict[tuple[int, int], Value] = {}

    def get(self) -> Value:
        process = current_process()
        if process not in self._values:
            self._values.setdefault(process, self._create())  # of concurrent threads, the first one wins
        return self._values[process]
