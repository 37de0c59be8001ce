"""Strings, boxed numbers and character sets. py4j turns the first two into Python's values."""

from __future__ import annotations

import codecs
import sys
from typing import Any

from sparkc.base.errors import java_error
from sparkc.base.java_object import JavaObject

from .values import Value, text_of


class Charset(Value):
    _java_name = "java.nio.charset.Charset"

    def __init__(self, name: str) -> None:
        self._name = name

    @staticmethod
    def forName(name: str) -> Charset:
        return Charset(name.upper() if codec_of(name) != "utf-8" else "UTF-8")

    @staticmethod
    def defaultCharset() -> Charset:
        return StandardCharsets.UTF_8

    def toString(self) -> str:
        return self._name

    name = toString


class StandardCharsets(JavaObject):
    UTF_8, US_ASCII, ISO_8859_1 = Charset("UTF-8"), Charset("US-ASCII"), Charset("ISO-8859-1")
    UTF_16, UTF_16BE, UTF_16LE = Charset("UTF-16"), Charset("UTF-16BE"), Charset("UTF-16LE")


def codec_of(charset: Charset | str | None) -> str:
    try:
        return codecs.lookup(str(charset or "utf-8")).name
    except LookupError:
        raise java_error("java.io.UnsupportedEncodingException", str(charset)) from None


class String(JavaObject):
    _java_name = "java.lang.String"
    valueOf = staticmethod(text_of)

    def __new__(cls, value: str | bytes = "", charset: Charset | str | None = None) -> Any:
        return value if isinstance(value, str) else value.decode(codec_of(charset), "replace")


class _Number(JavaObject):
    _convert: type = int

    def __new__(cls, value: object) -> Any:
        return cls.valueOf(value)

    @classmethod
    def valueOf(cls, value: object) -> Any:
        try:
            return cls._convert(value)
        except ValueError:
            raise java_error("java.lang.NumberFormatException", f'For input string: "{value}"') from None


class Integer(_Number):
    MIN_VALUE, MAX_VALUE = -(2**31), 2**31 - 1


class Long(_Number):
    MIN_VALUE, MAX_VALUE = -(2**63), 2**63 - 1


class Double(_Number):
    _convert = float
    MAX_VALUE = sys.float_info.max
