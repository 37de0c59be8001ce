"""The share done and the time left in PySpark's progress bar, which by itself only counts finished tasks."""

from __future__ import annotations

import struct
import time
from collections.abc import Callable
from typing import Any

# Fields of ExecutionProgress that PySpark's messages lack (roles/common/proto/connect/base.proto).
SHARE_DONE, TIME_LEFT_MS = 1000, 1001
BAR_WIDTH = 30


class Stages(list[Any]):
    """What progress handlers get as `stages`. Both attributes are None if the server has not said."""

    share_done: float | None = None
    seconds_left: float | None = None


def with_estimate(from_proto: Callable[[Any], tuple[Any, int]]) -> Callable[[Any], tuple[Stages, int]]:
    from google.protobuf.unknown_fields import UnknownFieldSet

    def read(message: Any) -> tuple[Stages, int]:
        listed, running = from_proto(message)
        stages = Stages(listed)
        for field in UnknownFieldSet(message):
            if field.field_number == SHARE_DONE and isinstance(field.data, int):
                (share,) = struct.unpack("<d", struct.pack("<Q", field.data))
                stages.share_done = share if 0 <= share <= 1 else None
            elif field.field_number == TIME_LEFT_MS and isinstance(field.data, int):
                stages.seconds_left = field.data / 1000
        return stages, running

    return read


def with_latest_stages(update_ticks: Callable[..., None]) -> Callable[..., None]:
    """PySpark draws before it keeps them."""

    def update(self: Any, stages: Any, *args: Any, **kwargs: Any) -> None:
        self._stages = stages
        update_ticks(self, stages, *args, **kwargs)

    return update


def _duration(seconds: int) -> str:
    if seconds < 60:
        return f"{seconds} s"
    minutes = seconds // 60
    return f"{minutes} min {seconds % 60} s" if minutes < 60 else f"{minutes // 60} h {minutes % 60} min"


def _line(stages: Stages, elapsed_s: float) -> str:
    line = f"Running for {_duration(int(elapsed_s))}"
    if not stages.share_done:
        return line
    full = int(stages.share_done * BAR_WIDTH)
    line = f"[{'*' * full}{'-' * (BAR_WIDTH - full)}] {line}, {int(100 * stages.share_done)}%"
    return line if stages.seconds_left is None else f"{line}, {_duration(int(stages.seconds_left) + 1)} left"


def with_time_left(draw_bar: Callable[[Any], None]) -> Callable[[Any], None]:
    """The bar stays PySpark's for a server that sends no estimate."""

    def output(self: Any) -> None:
        if not self._enabled or getattr(self._stages, "share_done", None) is None:
            draw_bar(self)
            return
        text = "\r" + _line(self._stages, time.time() - self._started)
        self._max_printed = max(len(text), self._max_printed)
        print(text.ljust(self._max_printed), end="", flush=True, file=self._out)

    return output


def with_quiet_end(finish: Callable[[Any], None]) -> Callable[[Any], None]:
    """Clearing a line that was never drawn would leave an empty output below every cell of a notebook."""

    def end(self: Any) -> None:
        self._enabled = self._enabled and self._max_printed > 0
        finish(self)

    return end
