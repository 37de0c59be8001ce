"""What a person sees in a shell or a notebook."""

from __future__ import annotations

import time
from typing import Any


def with_elapsed_time(draw_bar: Any) -> Any:
    """On a single executor a query is one task, whose bar would stay at 0 % until the end."""

    def output(self: Any) -> None:
        if self._ticks != 1 or not self._enabled:
            draw_bar(self)
            return
        text = f"\rRunning for {int(time.time() - self._started)} s"
        self._max_printed = max(len(text), self._max_printed)
        print(text, end="", flush=True, file=self._out)

    return output
