"""The error of all requests."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any, Literal, NamedTuple

Outcome = Literal["rejected", "not_run", "unknown", "committed"]

_TEMPORARY = {"unavailable", "not_ready", "overloaded", "outcome_unknown", "unreachable", "no_token"}


class Rejection(NamedTuple):
    """The code and the message of a behavior."""

    code: str
    message: str


class RingmasterError(Exception):
    """A call, list, run or live query has failed.

    code is a node's code, such as "rejected" or "forbidden", or "unreachable", "no_token", "bad_response", "canceled" or "timeout".
    outcome says what has become of the call, over all its attempts:

    - "rejected": The behavior rejected it, and changed nothing. See rejection.
    - "not_run": It had no effect, and never will.
    - "unknown": It may have taken effect, or still may. Repeat it with idempotency_key, within an hour.
    - "committed": It took effect, but its reply is missing.
    """

    def __init__(self, problem: dict[str, Any], idempotency_key: str | None = None, in_doubt: bool = False) -> None:
        super().__init__(problem, idempotency_key, in_doubt)
        self.code: str = problem["code"]
        self.message: str = problem["message"]
        self.idempotency_key = idempotency_key
        rejection = problem.get("rejection")
        self.rejection = Rejection(rejection["code"], rejection["message"]) if rejection else None
        self.outcome: Outcome = "not_run"
        if problem.get("committed"):
            self.outcome = "committed"
        elif self.code == "rejected":
            self.outcome = "rejected"
        elif in_doubt and self.code != "fenced":
            self.outcome = "unknown"

    def __str__(self) -> str:
        return self.message + (" (the command may have taken effect)" if self.outcome == "unknown" else "")


class AttemptFailed(Exception):
    """One attempt has failed. in_doubt means that a command may have run."""

    def __init__(self, problem: dict[str, Any], in_doubt: bool = False) -> None:
        self.problem, self.in_doubt = problem, in_doubt

    @property
    def temporary(self) -> bool:
        """Whether another attempt can succeed, without a change by the caller."""
        return self.problem["code"] in _TEMPORARY and not self.problem.get("committed")


@contextlib.contextmanager
def validating() -> Iterator[None]:
    """Reports the errors in preparing a request as those of an invalid call."""
    try:
        yield
    except (OverflowError, RecursionError, TypeError, ValueError) as error:
        raise RingmasterError({"code": "invalid", "message": str(error)}) from error
