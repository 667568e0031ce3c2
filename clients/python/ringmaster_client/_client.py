"""The client of a cluster."""

from __future__ import annotations

import dataclasses
import functools
import ssl
from collections.abc import Callable, Iterator, Sequence
from typing import Generic, TypeVar, cast
from urllib.parse import urlencode

from . import _call
from ._convert import decode, dump, encode, message_json
from ._credentials import Credentials
from ._error import RingmasterError, validating
from ._live import Live
from ._member import Member
from ._run import Run
from ._tokens import Command, Kind, Presence, Query, Read, Workflow
from ._transport import Transport, key_text

Request = TypeVar("Request")
Reply = TypeVar("Reply")
State = TypeVar("State")

# Leaves room for the other headers within a node's limit. Beyond that limit, a node refuses a request without naming the filter.
_QUERY_LENGTH_MAX = 60 << 10


@dataclasses.dataclass(frozen=True)
class Listed(Generic[State]):
    """An actor in a list. version counts the turns that have changed it."""

    key: str
    version: int
    state: State | None


@dataclasses.dataclass(frozen=True)
class Page(Generic[State]):
    """One page of a list. next is the after of the next page, and empty only on the last one. total is None unless it was requested."""

    actors: Sequence[Listed[State]]
    next: str
    total: int | None


class Client:
    """Calls one cluster, and retries on any node. Threads can share it, and a forked process opens its own connections.

    nodes are the URLs of some nodes, or of a load balancer. token is a token or a ticket. A function is called again before
    a ticket expires, and when a node refuses it. timeout is how long a request is retried, in seconds, and at most 30 minutes.
    With tls, all connections are encrypted: an address without a scheme means HTTPS, and http:// is an error.
    The client uses no proxy, and each live query has its own connection.

    Besides the generated types, a request may contain datetime, timedelta, date, UUID (also as a key), Decimal, Enum, memoryview,
    arrays, sequences, sets and mappings. These values are invalid: a datetime without a time zone, an Enum whose name and value
    are not the field's, text for bytes, bytes for text, an inexact integer, map keys with the same text, and NaN or an infinity
    outside of a float field.
    """

    def __init__(
        self, nodes: Sequence[str], *, token: str | Callable[[], str] | None = None, timeout: float = 30, tls: ssl.SSLContext | None = None,
    ) -> None:
        self._transport = Transport(nodes, Credentials(token), timeout, tls)

    def call(
        self, method: Command[Request, Reply] | Query[Request, Reply], key: str, request: Request | None = None, *,
        idempotency_key: str | None = None, max_lag: float | None = None, timeout: float | None = None,
    ) -> Reply:
        """Calls a command or a query of an actor. A command takes effect at most once.

        Commands with the same idempotency_key take effect once, within an hour. By default, each gets a random key.
        With max_lag, any replica may answer a query, with a state that is at most that many seconds old.
        """
        request_type, reply_type = method.types
        body = encode(request_type, request)
        if isinstance(method, Query):
            reply = _call.query(self._transport, method.kind, key, method.name, body, max_lag, timeout, reply_type)
        else:
            reply = _call.command(self._transport, method.kind, key, method.name, body, idempotency_key, timeout, reply_type)
        return cast(Reply, decode(reply_type, reply))

    def follow(
        self, query: Query[Request, Reply], key: str, request: Request | None = None, *, timeout: float | None = None,
    ) -> Live[Reply]:
        """Follows a query, by default without a time limit. After timeout seconds, the error has the code "timeout"."""
        body = None if request is None else encode(query.types[0], request)
        return Live(self._transport, query.kind, key, query.name, body, functools.partial(decode, query.types[1]), timeout)

    def join(self, presence: Presence[Request], key: str, request: Request | None = None, *, timeout: float | None = None) -> Member:
        """Joins an actor as a new member, with its own WebSocket. It needs the package websockets.

        timeout limits only the join. If the join takes effect despite an error, its departure follows.
        """
        return Member(self._transport, presence.kind, key, encode(presence.types[0], request), timeout)

    def workflow(self, workflow: Workflow[Request, Reply], id: str) -> Run[Request, Reply]:
        """Returns a run of a workflow, whether or not it has started."""
        return Run(self._transport, workflow, id)

    def read_together(self, reads: Sequence[Read[Reply]], *, timeout: float | None = None) -> Sequence[Reply]:
        """Returns the replies of up to 100 queries as of one moment. If one rejects, it raises that rejection."""
        if not reads:
            return []
        with validating():
            body = dump({"calls": [_call_of(read) for read in reads]})
        results = self._transport.request("/v1/read-together", body, timeout)["results"]
        for result in results:
            if "error" in result:
                raise RingmasterError(result["error"])
        return [decode(read.query.types[1], result["reply"]) for read, result in zip(reads, results)]

    def list(
        self, kind: Kind[State], *, prefix: str = "", first: str = "", last: str = "", where: str | None = None, order_by: str = "",
        descending: bool = False, states: bool = False, offset: int = 0, timeout: float | None = None,
    ) -> Iterator[Listed[State]]:
        """Yields the stored actors of all pages, with the options of page. The timeout applies to each page."""
        after = ""
        while True:
            page = self.page(
                kind, prefix=prefix, first=first, last=last, where=where, order_by=order_by, descending=descending, states=states,
                offset=offset, after=after, timeout=timeout,
            )
            yield from page.actors
            if not page.next:
                return
            offset, after = 0, page.next

    def page(
        self, kind: Kind[State], *, prefix: str = "", first: str = "", last: str = "", where: str | None = None, order_by: str = "",
        descending: bool = False, states: bool = False, offset: int = 0, after: str = "", limit: int = 100, total: bool = False,
        timeout: float | None = None,
    ) -> Page[State]:
        """Returns one page of the stored actors, with up to 1,000 of them. End users get only their own.

        prefix, first and last select keys; first is the lowest and last the highest, also in descending order.
        Instead, where can filter by indexed fields, and order_by can sort by them, such as "status,placed".
        The page starts at an offset, or after the next of the previous page. With total, it also counts the actors on all pages.
        """
        optional = {
            "prefix": prefix, "first": first, "last": last, "order_by": order_by, "order": descending and "desc",
            "states": states and "true", "offset": offset, "after": after, "total": total and "true",
        }
        # Older nodes reject some parameters, even with their default values.
        parameters = {name: value for name, value in optional.items() if value} | {"limit": limit}
        if where is not None:
            parameters["where"] = where
        with validating():
            query = urlencode(parameters)
            if len(query) > _QUERY_LENGTH_MAX:
                raise ValueError(
                    f"the filter and options take {len(query)} bytes in the URL, and the limit is {_QUERY_LENGTH_MAX}; use fewer values")
        page = self._transport.request(f"/v1/actors/{kind.kind}?{query}", None, timeout)
        actors: list[Listed[State]] = [
            Listed(actor["key"], actor["version"], decode(kind.types[0], actor.get("state"))) for actor in page["actors"]
        ]
        return Page(actors, page["next"], page.get("total"))

    def close(self) -> None:
        """Closes the idle connections, and those of calls in flight when they end. Calls, live queries and memberships continue."""
        for node in self._transport.nodes:
            node.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _call_of(read: Read[Reply]) -> dict[str, object]:
    query = read.query
    return {"kind": query.kind, "key": key_text(read.key), "method": query.name, "request": message_json(query.types[0], read.request)}
