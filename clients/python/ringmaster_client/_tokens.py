"""The tokens with which a generated file names kinds, methods and tasks."""

from __future__ import annotations

import dataclasses
from typing import Any, Generic, TypeVar, get_args

Request = TypeVar("Request")
Reply = TypeVar("Reply")
Report = TypeVar("Report")
State = TypeVar("State")


class Token:
    """Names a kind, and maybe one of its methods or tasks."""

    def __init__(self, kind: str, name: str = "") -> None:
        self.kind, self.name = kind, name

    @property
    def types(self) -> tuple[Any, ...]:
        """The type arguments, as in Command[Request, Reply](...)."""
        return get_args(getattr(self, "__orig_class__"))

    def __repr__(self) -> str:
        return f"{self.kind}.{self.name}" if self.name else self.kind


class Kind(Token, Generic[State]):
    """A kind of actors, for lists."""


class Command(Token, Generic[Request, Reply]):
    """A method that may change its actor."""


class Query(Token, Generic[Request, Reply]):
    """A method that only reads."""

    def of(self, key: str, request: Request | None = None) -> Read[Reply]:
        """Describes the query of one actor, for Client.read_together."""
        return Read(self, key, request)


@dataclasses.dataclass(frozen=True)
class Read(Generic[Reply]):
    """A query of one actor with its request."""

    query: Query[Any, Reply]
    key: str
    request: object


class Workflow(Token, Generic[Request, Reply]):
    """A workflow with its input and its result."""


class Signal(Token, Generic[Request]):
    """A signal of a workflow."""


class Task(Token, Generic[Request, Reply, Report]):
    """A task with its request, its result and its reports."""


class Presence(Token, Generic[Request]):
    """A kind whose actors have members, with the request of a join."""


class Broadcast(Token, Generic[Request]):
    """A message to the members of an actor. It is not stored."""
