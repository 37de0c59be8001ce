"""The answers of Spark that `make test` replays."""

import json
import lzma
import zlib
from pathlib import Path

import columns

PATH = Path(__file__).with_name("answers.json.xz")


def fingerprint():
    return zlib.crc32(columns.edges().encode())


def save(answers):
    # Sorted, so that a call's answers under other settings are adjacent and take almost no space.
    replayed = {str(call): answers[call] for call in sorted(answers, key=str) if call.is_replayed}
    text = json.dumps({"columns": fingerprint(), "answers": replayed}, ensure_ascii=False, separators=",:")
    PATH.write_bytes(lzma.compress(text.encode(), preset=9 | lzma.PRESET_EXTREME))


def load(calls):
    """{call: answer} for those that have one."""
    recording = json.loads(lzma.decompress(PATH.read_bytes()))
    answers = recording["answers"] if recording["columns"] == fingerprint() else {}
    return {call: answers[str(call)] for call in calls if str(call) in answers}
