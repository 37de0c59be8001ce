"""Parses SQL of which parts are unknown, by putting in what the grammar accepts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from .engine import Answer, Engine, encode
from .project import HOLE

NAME = "sparkc_hole_"
FILLERS = (NAME, "1", "", f"'{NAME}'", f"SELECT {NAME}", "INT", f"{NAME} INT", f"{NAME} = 1")
TRIES_MAX = 40
VARIABLE = re.compile(r"\$\{[^}\s]{1,200}\}")
TEMPLATE_MARKS = {"{{": "}}", "{%": "%}", "{#": "#}"}
HEADER = re.compile(r"\{\{-?\s*config\s*\(")


# Strings and comments, which stay; or a field of str.format, of the % operator or of string.Template.
PLACEHOLDER = re.compile(
    r"""('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|--[^\n]*|/\*.*?\*/)"""
    r"|(?<!\$)\{[\w.\[\]]*(?:![rs])?(?::[^{}\n]*)?\}|%\(\w+\)[sd]|%s\b|(?<!\$)\$[A-Za-z_]\w*",
    re.DOTALL,
)
OF_PIPELINE = re.compile(
    r"(?im)^[ \t]*(CREATE\s+(OR\s+REFRESH|PRIVATE|(TEMPORARY\s+)?(STREAMING\s+)?LIVE)|APPLY\s+CHANGES\s+INTO)\b"
    r"|\bCONSTRAINT\s+\w+\s+EXPECT\b"
)


class Statement(NamedTuple):
    has_holes: bool
    items: Answer  # each has a "line" from 0, and HOLE in its words and its message
    is_of_pipeline: bool = False


def without_placeholders(text: str) -> str:
    """Of a file that a program fills in before it runs it."""
    return PLACEHOLDER.sub(lambda found: found[1] or HOLE, text)


def without_templates(text: str) -> str:
    """Jinja's expressions become holes, and of its conditions the first branch stays. Lines keep their numbers."""
    parts, at = [], 0
    skipping: list[bool] = []  # for each open block
    for mark in re.finditer(r"\{[{%#]", text):
        if mark.start() < at:
            continue
        end = text.find(TEMPLATE_MARKS[mark[0]], mark.end())
        if end < 0:
            break
        before, tag = text[at : mark.start()], text[mark.start() : end + 2]
        is_hidden = bool(skipping) and skipping[-1]
        parts.append("\n" * before.count("\n") if is_hidden else before)
        word = (re.findall(r"\w+", tag[:100]) or [""])[0] if mark[0] == "{%" else ""
        if word.startswith("end"):
            del skipping[-1:]
        elif word in ("else", "elif"):
            skipping[-1:] = [True]
        elif word in ("if", "for", "snapshot"):
            skipping.append(is_hidden)
        elif word in ("macro", "test", "materialization", "call") or (word == "set" and "=" not in tag):
            skipping.append(True)
        # Where a block was, the rest may not be a statement; a comment with a hole says so.
        stand_in = f"/*{HOLE}*/" if word else HOLE if mark[0] == "{{" and not HEADER.match(tag) else ""
        parts.append(("" if is_hidden else stand_in) + "\n" * tag.count("\n"))
        at = end + 2
    return "".join(parts) + text[at:]


def _fill(pieces: list[str], choices: list[int]) -> tuple[str, list[int]]:
    """The text, and the byte at which each hole begins."""
    parts, starts, size = [pieces[0]], [], len(encode(pieces[0]))
    for i, choice in enumerate(choices):
        starts.append(size)
        parts += [FILLERS[choice], pieces[i + 1]]
        size += len(FILLERS[choice]) + len(encode(pieces[i + 1]))
    return "".join(parts), starts


def _error_at(answer: Answer) -> int:
    return next((item["at"] for item in answer if item["kind"] == "error"), -1)


def _parse(engine: Engine, kind: str, text: str) -> Answer:
    """While there is an error, the last hole before it gets the first filler with which the parser comes further."""
    pieces = text.split(HOLE)
    choices = [0] * (len(pieces) - 1)
    filled, starts = _fill(pieces, choices)
    answer = engine.ask(kind, filled)
    tries = TRIES_MAX if len(text) < 100_000 else 0
    while (at := _error_at(answer)) >= 0 and starts and starts[0] <= at and tries > 0:
        hole = max(i for i, start in enumerate(starts) if start <= at)
        left = len(encode(filled)) - max(at, starts[hole] + len(FILLERS[choices[hole]]))
        for choice in range(choices[hole] + 1, len(FILLERS)):
            tries -= 1
            other = [*choices[:hole], choice, *choices[hole + 1 :]]
            attempt, attempt_starts = _fill(pieces, other)
            result = engine.ask(kind, attempt)
            if _error_at(result) < 0 or len(encode(attempt)) - _error_at(result) < left:
                choices, filled, starts, answer = other, attempt, attempt_starts, result
                break
        else:
            break
    data, line, before = encode(filled), 0, 0
    for item in sorted(answer, key=lambda item: int(item["at"])):
        line += data.count(b"\n", before, item["at"])
        item["line"], before = line, item["at"]
        item["words"] = [re.sub(f"(?i){NAME}", HOLE, word) for word in item.get("words", ())]
        item["message"] = re.sub(f"(?i){NAME}", HOLE, item.get("message", ""))
        # What a filler other than a name has made of a setting's value is not the project's.
        if item["kind"] == "setting" and any(choices):
            item["words"][1] = HOLE
    return answer


def expression(engine: Engine, text: str) -> Statement:
    return Statement(HOLE in text, _parse(engine, "expression", text))


def statements(engine: Engine, text: str) -> Iterator[Statement]:
    text = VARIABLE.sub(HOLE, text)
    data, start, line = encode(text), 0, 0
    for end in engine.ask("split", text):
        own = data[start : end["at"]].decode(errors="replace")
        items = _parse(engine, "statement", own)
        if own.lstrip().startswith(HOLE):  # it could be any kind of statement
            first = own.count("\n", 0, own.index(HOLE))
            items = [item for item in items if item["kind"] != "error"]
            items.append({"kind": "error", "class": "", "message": HOLE, "words": [], "line": first})
        for item in items:
            item["line"] += line
        yield Statement(HOLE in own, items, bool(OF_PIPELINE.search(own)))
        start, line = end["at"], line + own.count("\n")
