"""Converts between generated dataclasses and protobuf's JSON format, by their annotations."""

from __future__ import annotations

import base64
import dataclasses
import datetime
import decimal
import enum
import functools
import json
import math
import types
import uuid
from collections.abc import Mapping, Sequence, Set
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints

from ._error import validating


@functools.cache
def _fields(message: type) -> list[tuple[str, str, Any]]:
    """Returns the attribute, the JSON name and the annotation of each field."""
    hints = get_type_hints(message)
    return [(f.name, f.metadata.get("json", f.name), hints[f.name]) for f in dataclasses.fields(message)]


@functools.cache
def _unset_values(message: Any) -> dict[str, Any]:
    """Returns the JSON form that means unset, for each field whose annotation does not allow None."""
    zeros: dict[str, Any] = {}
    for _, key, hint in _fields(message):
        origin = get_origin(hint)
        if origin is Literal:
            zeros[key] = get_args(hint)[0]
        elif (origin or hint) in (bool, int, float, str, list, dict):
            zeros[key] = (origin or hint)()
        elif hint is bytes:
            zeros[key] = ""
    return zeros


def _without_unset(message: Any, fields: dict[str, Any]) -> dict[str, Any]:
    """Leaves out the fields with their default, because a node of another release refuses any field that it lacks."""
    zeros = _unset_values(message)
    # Equality alone would also drop -0.0, and False in a field for numbers.
    return {key: v for key, v in fields.items() if not (key in zeros and v == zeros[key] and repr(v) == repr(zeros[key]))}


def load(text: bytes) -> Any:
    """Returns the JSON form in a text. Nodes write a float's negative zero like an integer."""
    return json.loads(text, parse_int=_number if b"-0" in text else None)


def _number(text: str) -> float:
    return -0.0 if text == "-0" else int(text)


def resembles(annotation: Any, value: Any) -> bool:
    """Reports whether a JSON form may be that of a message. A newer program may have further fields."""
    if not dataclasses.is_dataclass(annotation):
        return True
    names = {key for _, key, _ in _fields(annotation)}
    return isinstance(value, dict) and not (names and value and names.isdisjoint(value))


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


def to_json(annotation: Any, value: Any) -> Any:
    """Converts a value to its JSON form, and refuses one that a node would misread. The annotation is None if it is unknown."""
    origin, arguments = get_origin(annotation), get_args(annotation)
    if origin in (Union, types.UnionType):
        return to_json(arguments[0], value)
    if dataclasses.is_dataclass(value):
        fields = ((key, hint, getattr(value, name)) for name, key, hint in _fields(value.__class__))
        converted = {key: to_json(hint, field) for key, hint, field in fields if field is not None}
        # In a Struct, a zero is a value.
        return _without_unset(annotation, converted) if dataclasses.is_dataclass(annotation) else converted
    if isinstance(value, (str, bytes, bytearray, memoryview)):
        return _scalar(annotation, value)
    if annotation is not bytes and hasattr(value, "tolist"):  # NumPy's arrays and numbers
        value = value.tolist()
    if isinstance(value, (Sequence, Set)):
        return [to_json(arguments[0] if origin is list else annotation, element) for element in value]
    if isinstance(value, Mapping):
        return _object(annotation, value)
    return _scalar(annotation, value)


def _object(annotation: Any, entries: Mapping[Any, Any]) -> dict[str, Any]:
    if "@type" in entries and not dataclasses.is_dataclass(annotation) and Any in (annotation, *get_args(annotation)):
        annotation = None  # protobuf's Any has the fields of an unknown message
    converted = {_key(key): to_json(_annotation_at(annotation, key), element) for key, element in entries.items()}
    if len(converted) < len(entries):
        raise ValueError("two keys of a map have the same text")
    return converted


def _key(key: object) -> str:
    key = _scalar(str, key)
    if not isinstance(key, (str, int)):
        raise TypeError(f"{key!r} cannot be the key of a map")
    return key if isinstance(key, str) else json.dumps(key)


def _annotation_at(annotation: Any, key: object) -> Any:
    """Returns the annotation of an entry in a dict, which may stand for a message."""
    if get_origin(annotation) is dict:
        return get_args(annotation)[1]
    if dataclasses.is_dataclass(annotation):
        return next((hint for name, json_name, hint in _fields(annotation) if key in (name, json_name)), None)
    return annotation


def _scalar(annotation: Any, value: Any) -> Any:
    if isinstance(value, enum.Enum):
        value = _member(annotation, value)
    if isinstance(value, (bytes, bytearray, memoryview)):
        if annotation in (str, int, float):
            raise TypeError("got bytes for a field of another type; decode them")
        return base64.b64encode(bytes(value)).decode()
    if annotation is bytes and value is not None:
        raise TypeError(f"got {type(value).__name__} for a field of the type bytes; encode it")
    if isinstance(value, float):
        return _float(annotation, value)
    if annotation is Any and isinstance(value, int) and float(value) != value:
        raise ValueError(f"protobuf's Value and Struct would round {value}; use a string")
    if isinstance(value, datetime.datetime):
        if value.utcoffset() is None:
            raise ValueError("a datetime has no time zone; give it one, for example with astimezone()")
        return value.astimezone(datetime.timezone.utc).isoformat().replace("+00:00", "Z")
    if isinstance(value, datetime.timedelta):
        seconds, rest = divmod(abs(value), datetime.timedelta(seconds=1))
        sign = "-" if value.days < 0 else ""
        return f"{sign}{seconds}.{rest.microseconds:06}s"
    if isinstance(value, (datetime.date, decimal.Decimal, uuid.UUID)):
        return str(value)
    return value  # nodes read integers of any size exactly


def _member(annotation: Any, member: enum.Enum) -> Any:
    """Returns what a member stands for. Python numbers the members of an enum differently from protobuf."""
    if get_origin(annotation) is not Literal or member.value in get_args(annotation):
        return member.value
    if member.name in get_args(annotation):
        return member.name
    if isinstance(member, (int, str)):
        return member.value
    raise ValueError(f"{member!r} is none of {', '.join(get_args(annotation))}")


def _float(annotation: Any, value: float) -> float | str:
    if annotation is int and not (value.is_integer() and abs(value) < 2**53):
        raise ValueError(f"the float {value} is not an exact integer; use an int")
    if math.isfinite(value):
        return value
    if annotation in (str, Any):
        raise ValueError(f"only a field of the type float can hold {value}")
    return json.dumps(value)


def message_json(annotation: Any, message: object) -> Any:
    """Returns the JSON form of a message. None is the empty message."""
    return {} if message is None else to_json(annotation, message)


def dump(value: object) -> bytes:
    """Returns the text of a JSON form."""
    # Without escapes, a lone surrogate fails here. A node would read it as another character.
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()


def encode(annotation: Any, request: object) -> bytes:
    """Returns the JSON text of a request, or raises the error of an invalid call."""
    with validating():
        return dump(message_json(annotation, request))
