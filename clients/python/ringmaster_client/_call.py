"""Calls one method of an actor."""

from __future__ import annotations

import re
import uuid
from typing import Any

from ._error import validating
from ._transport import Transport, actor_path, key_text


def command(
    transport: Transport, kind: str, key: str, method: str, body: bytes, idempotency_key: str | None, timeout: float | None,
    reply: Any = Any,
) -> Any:
    """Returns the JSON of a command's reply."""
    with validating():
        idempotency_key = uuid.uuid4().hex if idempotency_key is None else key_text(idempotency_key)
        if not re.fullmatch("[!-~][ -~]*", idempotency_key):
            raise ValueError("an idempotency key is printable ASCII")
    return transport.request(f"/v1/actors/{actor_path(kind, key)}/{method}", body, timeout, idempotency_key, reply=reply)


def query(
    transport: Transport, kind: str, key: str, method: str, body: bytes, max_lag: float | None, timeout: float | None, reply: Any = Any,
) -> Any:
    """Returns the JSON of a query's reply."""
    return transport.request(f"/v1/actors/{actor_path(kind, key)}/{method}", body, timeout, max_lag=max_lag, reply=reply)
