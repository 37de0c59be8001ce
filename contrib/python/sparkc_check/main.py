"""Reads the files, judges what they use, and prints the report."""

from __future__ import annotations

import os
import signal
import sys
import threading
import traceback
import warnings
from collections.abc import Sequence

from . import files, report
from .engine import Engine, EngineError
from .judge import Judge
from .project import Project
from .tables import Tables

# Python's parser recurses in C once for each term of a + b + …, and old versions do not count.
STACK_BYTES = 256 << 20
FRAMES_MAX = 20_000
FAILED = 2


def _check(sources: dict[str, str], binary: str, as_json: bool, excluded: Sequence[str], paths: Sequence[str]) -> int:
    for path in paths:
        if not os.path.exists(path):
            print(f"sparkc check: '{report.printable(path)}' does not exist", file=sys.stderr)
            return FAILED
    with Engine(binary) as engine:
        project = Project(Tables(sources), engine)
        files.read_all(project, paths, excluded)
        Judge(project).run()
    text = report.as_json(project) if as_json else report.as_text(project)
    sys.stdout.buffer.write(text.encode(sys.stdout.encoding, "backslashreplace"))
    sys.stdout.buffer.flush()
    return int(any(finding.severity == "blocker" for finding in project.findings))


def main(sources: dict[str, str], binary: str, as_json: bool, excluded: Sequence[str], paths: Sequence[str]) -> int:
    status = [FAILED]

    def run() -> None:
        try:
            status[0] = _check(sources, binary, as_json, excluded, paths)
        except BrokenPipeError:  # as after `| head`; exiting as usual would try to write again
            os._exit(FAILED)
        except (EngineError, OSError) as e:
            print(f"sparkc check: {e}", file=sys.stderr)
        except Exception:  # Python's own status would be that of a blocker
            traceback.print_exc()

    signal.signal(signal.SIGINT, signal.SIG_DFL)
    warnings.simplefilter("ignore")  # the parser's, about the project's escapes
    sys.setrecursionlimit(FRAMES_MAX)
    threading.stack_size(STACK_BYTES)
    thread = threading.Thread(target=run)
    thread.start()
    thread.join()
    return status[0]
