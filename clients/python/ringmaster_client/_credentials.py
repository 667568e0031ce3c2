"""Keeps and renews a token or a ticket."""

from __future__ import annotations

import base64
import json
import math
import re
import threading
import time
from collections.abc import Callable
from typing import Any

from ._error import AttemptFailed
from ._process import PerProcess

# After a failed renewal, the old token stays in use for this many seconds.
_RENEWAL_PAUSE = 5.0


class Credentials:
    """Keeps a token until 80% of its lifetime has passed, or a node has refused it."""

    def __init__(self, source: str | Callable[[], str] | None) -> None:
        self._source = source
        self._lock = PerProcess(threading.RLock)  # a signal handler may use the client
        self._text = None if callable(source) else _checked(source or "")
        self._renew_at = math.inf
        self.renews = callable(source)

    def get(self) -> str:
        """Returns the token, or "" if there is none. Concurrent requests share one renewal."""
        with self._lock.get():
            if callable(self._source) and (self._text is None or time.time() >= self._renew_at):
                try:
                    self._text = _checked(self._source())
                    self._renew_at = time.time() + 0.8 * _lifetime(self._text)
                except Exception as error:
                    if self._text is None:
                        raise AttemptFailed({"code": "no_token", "message": f"the function for the token failed: {error!r}"}) from error
                    self._renew_at = time.time() + _RENEWAL_PAUSE
            return self._text or ""

    def peek(self) -> str:
        """Returns the token or "", without waiting for a renewal."""
        return self._text or ""

    def until_renewal(self) -> float:
        """Returns the seconds until the token is due for renewal; infinity without a token."""
        return self._renew_at - time.time() if self._text else math.inf

    def discard(self, text: str) -> None:
        """Forgets a token that a node has refused."""
        with self._lock.get():
            if self.renews and text == self._text:
                self._text = None


class Owner:
    """Keeps all attempts of a request with one user. Each user has separate idempotency keys, so a command would run again."""

    def __init__(self) -> None:
        # Whether an attempt of a command may have run.
        self.in_doubt = False
        self._used: str | None = None

    def admit(self, token: str) -> None:
        """Notes the token of an attempt, or raises why the request must end."""
        if not self._allows(token):
            raise AttemptFailed({"code": "canceled", "message": "the client's token no longer names the same user"})
        self._used = token

    def _allows(self, token: str) -> bool:
        if self._used is None or self._used == token:
            return True
        if subject := _subject(self._used):
            return subject == _subject(token)
        # The successor of a token without a subject usually belongs to the same user, but nothing proves that.
        return not self.in_doubt


def _checked(token: str) -> str:
    token = token.strip().lstrip("\ufeff")
    if not re.fullmatch("[!-~]*", token):
        raise ValueError("the token has spaces or characters outside of ASCII")
    return token


def _claims(token: str) -> dict[str, Any]:
    """Returns the claims of a JWT. Other tokens have none."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "==")))
    except (LookupError, TypeError, ValueError):
        return {}


def _subject(token: str) -> tuple[object, object] | None:
    claims = _claims(token)
    return (claims.get("iss"), claims["sub"]) if claims.get("sub") else None


def _lifetime(token: str) -> float:
    """Returns the lifetime of a JWT. The expiry itself would need a correct clock on this machine."""
    try:
        claims = _claims(token)
        return float(claims["exp"] - claims["iat"])
    except (LookupError, TypeError, ValueError):
        return math.inf  # other tokens are renewed when a node refuses them
