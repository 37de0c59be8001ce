"""Questions to the binary. roles/driver/check/check.h lists them."""

from __future__ import annotations

import contextlib
import functools
import json
import re
import struct
import subprocess
import threading
from typing import Any, NamedTuple

WAIT_S = 60
Answer = list[dict[str, Any]]


class EngineError(Exception):
    pass


class Option(NamedTuple):
    takes_value: bool
    help: str


def encode(text: str) -> bytes:
    return text.encode(errors="replace")


class Engine:
    def __init__(self, binary: str) -> None:
        self._binary = binary
        self._process = subprocess.Popen([binary, "check-engine"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._asked = 0  # odd while an answer is due
        self._closed = threading.Event()
        threading.Thread(target=self._watch, daemon=True).start()

    def __enter__(self) -> Engine:
        return self

    def __exit__(self, *error: object) -> None:
        self._closed.set()
        self._process.kill()
        self._process.wait(WAIT_S)

    def _watch(self) -> None:
        before = 0
        while not self._closed.wait(WAIT_S):
            if self._asked == before and before % 2:
                self._process.kill()
            before = self._asked

    def ask(self, *request: str) -> Answer:
        assert self._process.stdin and self._process.stdout
        fields = [struct.pack("<I", len(field)) + field for field in map(encode, request)]
        self._asked += 1
        with contextlib.suppress(BrokenPipeError):  # there will be no answer either
            self._process.stdin.write(struct.pack("<I", len(fields)) + b"".join(fields))
            self._process.stdin.flush()
        line = self._process.stdout.readline()
        self._asked += 1
        if not line.endswith(b"\n"):
            raise EngineError(f"the engine gave no answer about the {request[0]} {''.join(request[1:2])[:200]!a}")
        answer: Answer = json.loads(line)
        return answer

    @functools.cached_property
    def refused_calls(self) -> Answer:
        """Rows of roles/common/conf/refusals/refusals.def."""
        return [row for row in self.ask("refusals") if row["kind"] in ("call", "function")]

    @functools.cached_property
    def submit_options(self) -> dict[str, Option]:
        """From the help, which is the table of options, as the man page and the completion do."""
        try:
            result = subprocess.run([self._binary, "submit", "--help"], capture_output=True, timeout=WAIT_S, check=True)
        except subprocess.SubprocessError as e:
            raise EngineError(str(e)) from e
        rows = re.findall(r"^  (?:(-\w), |    )(--\S+)( \S+)? +(.*)", result.stdout.decode(), re.MULTILINE)
        return {name: Option(bool(value), text) for *names, value, text in rows for name in names if name}
