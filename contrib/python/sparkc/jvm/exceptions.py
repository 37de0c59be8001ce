"""Python's errors of input and output as Java's."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any, TypeVar

from sparkc_shared.storage import StorageError

from sparkc.base.errors import java_error

T = TypeVar("T", bound=type)
BY_TYPE: dict[type, str] = {
    FileNotFoundError: "java.io.FileNotFoundException",
    IsADirectoryError: "java.io.FileNotFoundException",
    FileExistsError: "org.apache.hadoop.fs.FileAlreadyExistsException",
    NotADirectoryError: "org.apache.hadoop.fs.ParentNotDirectoryException",
    PermissionError: "java.nio.file.AccessDeniedException",
    EOFError: "java.io.EOFException",
}
BY_CONDITION = {"PATH_NOT_FOUND": FileNotFoundError, "STORAGE_ACCESS_DENIED": PermissionError}


def illegal_argument(message: str) -> Exception:
    return java_error("java.lang.IllegalArgumentException", message)


def _translating(function: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(function)
    def call(*arguments: Any, **keywords: Any) -> Any:
        try:
            return function(*arguments, **keywords)
        except (OSError, EOFError) as error:
            kind = BY_CONDITION.get(error.condition, OSError) if isinstance(error, StorageError) else type(error)
            raise java_error(BY_TYPE.get(kind, "java.io.IOException"), str(error)) from None

    return call


def throws_io(cls: T) -> T:
    """The constructor and the public methods of the class raise Java's exceptions in place of OSError."""
    for name, member in list(vars(cls).items()):
        if name.startswith("_") and name != "__init__":
            continue
        if isinstance(member, staticmethod):
            setattr(cls, name, staticmethod(_translating(member.__func__)))
        elif inspect.isfunction(member):
            setattr(cls, name, _translating(member))
    return cls
