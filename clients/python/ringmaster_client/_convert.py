"""Converts between generated dataclasses and protobuf's JSON format, by their annotations."""

from __future__ import annotations

import base64
import dataclasses
import functools
import json
import math
import types
from typing import Any, Union, get_args, get_origin, get_type_hints


@functools.cache
def _fields(message: type) -> list[tuple[str, str, Any]]:
    """Returns the attribute, the JSON name and the annotation of each field."""
    hints = get_type_hints(message)
    return [(f.name, f.metadata.get("json", f.name), hints[f.name]) for f in dataclasses.fields(message)]


def decode(annotation: Any, value: Any) -> Any:
    """Converts a value from its JSON form. It ignores the fields of a newer program."""
    origin, arguments = get_origin(annotation), get_args(annotation)
    if value is None:
        return None
    if origin in (Union, types.UnionType):
        return decode(arguments[0], value)
    if origin is list:
        return [decode(arguments[0], element) for element in value]
    if origin is dict:
        return {decode(arguments[0], key): decode(arguments[1], element) for key, element in value.items()}
    if annotation is int or annotation is float:
        return annotation(value)
    if annotation is bool:
        return value in (True, "true")  # the key of a map is a string
    if annotation is bytes:
        return base64.b64decode(value)
    if dataclasses.is_dataclass(annotation):
        return annotation(**{name: decode(hint, value[key]) for name, key, hint in _fields(annotation) if key in value})
    return value


def to_json(value: Any) -> Any:
    """Converts a value to its JSON form. Nodes read integers of any size exactly."""
    if dataclasses.is_dataclass(value):
        fields = ((key, getattr(value, name)) for name, key, _ in _fields(value.__class__))
        return {key: to_json(field) for key, field in fields if field is not None}
    if isinstance(value, (list, tuple)):
        return [to_json(element) for element in value]
    if isinstance(value, dict):
        return {key: to_json(element) for key, element in value.items()}
    if isinstance(value, (bytes, bytearray)):
        return base64.b64encode(value).decode()
    if isinstance(value, float) and not math.isfinite(value):
        return json.dumps(value)
    return value


def encode(message: Any) -> bytes:
    """Returns the JSON text of a message. None is the empty message."""
    # Without escapes, a lone surrogate fails here. A node would read it as another character.
    return json.dumps({} if message is None else to_json(message), ensure_ascii=False, separators=(",", ":")).encode()
