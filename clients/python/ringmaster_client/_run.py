"""Starts, signals and awaits the runs of workflows."""

from __future__ import annotations

import dataclasses
from typing import Any, Generic, NamedTuple, TypeVar

from . import _call
from ._convert import decode, encode
from ._error import RingmasterError
from ._live import Live
from ._tokens import Signal, Workflow
from ._transport import Transport

Input = TypeVar("Input")
Result = TypeVar("Result")
Message = TypeVar("Message")


class Failure(NamedTuple):
    """Why a run does not complete."""

    code: str
    message: str
    step: str


@dataclasses.dataclass(frozen=True)
class RunStatus(Generic[Result]):
    """status is "running", "parked" or "compensating", and in the end "completed", "failed", "canceled" or "timed_out"."""

    status: str
    ended: bool
    # The names of the first ten steps that the run waits for.
    waiting: list[str]
    attributes: dict[str, str]
    result: Result | None
    failure: Failure | None


class Run(Generic[Input, Result]):
    """One run of a workflow. Call its queries and commands with Client.call, and its ID as the key."""

    def __init__(self, transport: Transport, workflow: Workflow[Input, Result], id: str) -> None:
        self._transport, self._workflow, self.id = transport, workflow, id

    def start(self, input: Input, *, timeout: float | None = None) -> RunStatus[Result]:
        """Starts the run. A repeated start has no effect."""
        return self._command("Start", encode(self._workflow.types[0], input), None, timeout)

    def signal(
        self, signal: Signal[Message], message: Message, *, idempotency_key: str | None = None, timeout: float | None = None,
    ) -> RunStatus[Result]:
        """Sends a signal to the run, at most once."""
        return self._command(signal.name, encode(signal.types[0], message), idempotency_key, timeout)

    def cancel(self, reason: str = "", *, timeout: float | None = None) -> RunStatus[Result]:
        """Cancels the run, which then compensates its steps."""
        return self._command("Cancel", encode(dict[str, str], {"reason": reason}), None, timeout)

    def status(self, *, timeout: float | None = None) -> RunStatus[Result]:
        """Returns the run's status."""
        return self._decode(_call.query(self._transport, self._workflow.kind, self.id, "Status", b"{}", None, timeout))

    def follow(self, *, timeout: float | None = None) -> Live[RunStatus[Result]]:
        """Follows the run's status."""
        return Live(self._transport, self._workflow.kind, self.id, "Status", None, self._decode, timeout)

    def result(self, *, timeout: float | None = None) -> Result:
        """Waits for the run's result, by default without a time limit. Without a result, the error has the code "run_failed"."""
        with Live(self._transport, self._workflow.kind, self.id, "Status", b'{"endedOnly":true}', self._decode, timeout) as statuses:
            end = next(status for status in statuses if status.ended)
        if end.failure is None:
            return end.result  # type: ignore[return-value]  # a completed run has one
        raise RingmasterError({
            "code": "run_failed", "rejection": end.failure._asdict(),
            "message": f"the run {self._workflow.kind}/{self.id} has the status {end.status}: {end.failure.message}",
        })

    def _command(self, method: str, body: bytes, idempotency_key: str | None, timeout: float | None) -> RunStatus[Result]:
        return self._decode(_call.command(self._transport, self._workflow.kind, self.id, method, body, idempotency_key, timeout))

    def _decode(self, info: dict[str, Any]) -> RunStatus[Result]:
        result, failure, result_type = info["result"], info["failure"], self._workflow.types[1]
        # The result is an Any. That has the fields of an ordinary message, and any other value in one field.
        if result and not dataclasses.is_dataclass(result_type):
            result = result["value"]
        return RunStatus(
            info["status"], info["ended"], [step["name"] for step in info["waiting"]], info.get("attributes", {}),
            decode(result_type, result), failure and Failure(failure["code"], failure["message"], failure["step"]),
        )
