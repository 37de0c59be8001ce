"""A function is pickled once, when it is first applied. A large one travels as a broadcast variable."""

from __future__ import annotations

import hashlib
import pickle
from typing import Any

from pyspark.sql.connect.udf import _create_udf

from sparkc.connection.client import Client
from sparkc.state.broadcast import Command

from .. import dataframe
from .support import Method

INLINE_BYTES_MAX = 1 << 20


class _Call:
    """Is unpickled as the result of the call."""

    def __init__(self, function: Method, *arguments: Any) -> None:
        self._reduced = function, arguments

    def __reduce__(self) -> tuple[Any, ...]:
        return self._reduced


def _broadcast(client: Any, pickled: bytes) -> Command:
    commands, digest = client.application.commands, hashlib.blake2b(pickled).digest()
    command: Command = commands.get(digest) or commands.setdefault(digest, Command(client.application, pickled))
    return command


def _reference(command: Command) -> bytes:
    return pickle.dumps(_Call(pickle.loads, _Call(getattr, command, "value")))


def to_plan(stock: Method, function: Any, session: Any) -> Any:
    message = vars(function).get("_message") or stock(session)
    if not isinstance(session, Client) or len(pickled := message.command) <= INLINE_BYTES_MAX:
        return message
    command = _broadcast(session, pickled)
    dataframe.depends_on(command)
    small = type(message)(**{field.name: value for field, value in message.ListFields() if field.name != "command"})
    small.command = _reference(command)
    return small


def foreach(stock: Method, writer: Any, f: Any) -> Any:
    function = stock(f)._write_proto.foreach_writer.python_function
    if len(pickled := function.command) > INLINE_BYTES_MAX:
        writer._command = _broadcast(writer._session.client, pickled)  # until the query starts, and so pins it
        function.command = _reference(writer._command)
    return writer


class _Pickled:
    """Stays behind when the function that has it is pickled within another."""

    message: Any = None

    def __reduce__(self) -> tuple[Any, ...]:
        return type(None), ()


def apply(stock: Method, udf: Any, /, *args: Any, **kwargs: Any) -> Any:
    call = stock(*args, **kwargs)
    pickled = udf._pickled = vars(udf).get("_pickled") or _Pickled()
    call._function._message = pickled.message = pickled.message or call._function.to_plan(None)
    return call


def as_nondeterministic(stock: Method, udf: Any) -> Any:
    udf._pickled = None
    return stock()


def register(stock: Method, registration: Any, name: str, f: Any, returnType: Any = None) -> Any:
    udf = stock(name, f, returnType)
    named = _create_udf(udf.func, udf.returnType, udf.evalType, name, udf.deterministic)
    named()
    return named
