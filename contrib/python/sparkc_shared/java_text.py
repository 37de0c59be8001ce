"""Values as Java prints them."""

from __future__ import annotations

import decimal
import math


def java_double(v: float) -> str:
    if not math.isfinite(v):
        return str(decimal.Decimal(v))
    if not v or 1e-3 <= abs(v) < 1e7:
        return repr(v)
    digits, _, exponent = f"{decimal.Decimal(repr(v)).normalize(decimal.Context()):E}".partition("E")
    return f"{digits}{'' if '.' in digits else '.0'}E{int(exponent)}"
