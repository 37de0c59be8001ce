"""The ways to install a member."""

from __future__ import annotations

import functools
import inspect
import sys
from collections.abc import Callable, Iterator
from typing import Any

from sparkc_shared import versions
from sparkc_shared.patching import feature, replace

from sparkc.base import call_site

Method = Callable[..., Any]


def decorate(owner: Any, name: str, decorator: Callable[[Method], Method]) -> None:
    """`decorator` gets the stock function. A static method or a class method stays one."""
    member = inspect.getattr_static(owner, name, None)
    stock: Any = getattr(member, "__func__", member)
    function = functools.wraps(stock)(decorator(stock))
    replace(owner, name, function if stock is member else type(member)(function))


def wrap(owner: Any, function: Method, *names: str) -> None:
    """`function` gets the stock one, and then that one's arguments."""
    for name in names:
        decorate(owner, name, functools.partial(_passing_to, function, name))


def _passing_to(function: Method, name: str, stock: Method) -> Method:
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        return function(stock, *args, **kwargs)

    call_site.name_wrapper(wrapper, name)
    return wrapper


def override(cls: type, function: Method, *names: str) -> None:
    """In sparkc's own sessions, `function` gets the stock method, bound, and then that method's arguments.

    Each method is a feature of its own.
    """
    from sparkc.sql.parity.support import is_of_remote_server

    def overriding(name: str, stock: Method) -> Method:
        def method(self: Any, /, *args: Any, **kwargs: Any) -> Any:
            if is_of_remote_server(self):
                return stock(self, *args, **kwargs)
            return function(stock.__get__(self), self, *args, **kwargs)

        call_site.name_wrapper(method, name)
        return method

    for name in filter(versions.has, names):
        with feature(f"the classic behaviour of {cls.__name__}.{name}"):
            decorate(cls, name, functools.partial(overriding, name))


def members_of(cls: type) -> Iterator[tuple[str, Any]]:
    """Those that its body defines."""
    return ((name, member) for name, member in vars(cls).items() if callable(member) or not name.startswith("__"))


def add_members(owner: Any, source: type) -> None:
    for name, member in members_of(source):
        replace(owner, name, member, or_add=True)


def replace_everywhere(prefixes: tuple[str, ...], name: str, stock: Any, value: Any) -> None:
    """Also in the modules that have imported it. Those that are imported later find the new one."""
    for module_name, module in list(sys.modules.items()):
        if f"{module_name}.".startswith(prefixes) and module and vars(module).get(name) is stock:
            replace(module, name, value)
