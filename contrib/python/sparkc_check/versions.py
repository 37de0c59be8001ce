"""The versions of PySpark that a project's requirements allow."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from .project import Place, Project

Release = tuple[int, int]
REQUIREMENT = re.compile(
    r"""(?ix) (?<![\w.-]) pyspark(?:[-_]client)? (?:\[[\w, -]*\])? ["']? [ ]*
    (?: =[ ]*(?:\{[ ]*version[ ]*=[ ]*)?["'] | \( )?   # Poetry and Pipfile; metadata
    (?P<clauses> (?: [ ]*(?:[<>=!~^]{1,3}[ ]*|(?<=["']))\d[\w.*]*[ ]*,? ){1,8} )"""
)
CLAUSE = re.compile(r"([<>=!~^]*) *(\d{1,4})(?:\.(\d{1,4}))?(?:\.(\d{1,4}))?")
RELEASES_MODULE = "sparkc_shared.releases"
RELEASES = [(major, minor) for major in range(1, 10) for minor in range(10)]


def _allows(release: Release, operator: str, major: str, minor: str, patch: str) -> bool:
    """Does the clause allow some version of that release?"""
    bound = int(major), int(minor or 0)
    if operator in (">", ">="):
        return release >= bound
    if operator in ("<", "<="):
        return release < bound or (release == bound and (operator == "<=" or int(patch or 0) > 0))
    if operator == "^" or (operator == "~=" and not patch) or not minor:
        return operator == "!=" or (release >= bound and release[0] == bound[0])
    return operator == "!=" or release == bound


class Pin(NamedTuple):
    place: Place
    text: str
    allowed: list[Release]


def _judge(project: Project, pins: list[Pin]) -> None:
    """All findings about a pinned version belong here. The pins are those of one file."""
    oldest, newest = (project.tables.get(RELEASES_MODULE, name) for name in ("OLDEST", "NEWEST"))
    supported = "sparkc supports PySpark {}.{} to {}.{}".format(*oldest, *newest)
    # Pins that exclude each other are for different environments, as in a matrix of tests.
    shared = [release for release in RELEASES if all(release in pin.allowed for pin in pins)]
    has_alternative = not shared and any(max(pin.allowed) >= oldest for pin in pins)
    for place, text, allowed in pins:
        if max(allowed) < oldest and has_alternative:
            project.add(
                place, "warning", "version", f"{supported}, not {text}.", "Use one of the file's other versions."
            )
        elif max(allowed) < oldest:
            project.add(place, "blocker", "version", f"{supported}, but this requires {text}.", "Upgrade PySpark.")
        elif min(allowed) > newest:
            project.add(place, "warning", "version", f"{supported}; {text} may not work.", "Allow one of those.")


def _pins(line: str, place: Place) -> Iterator[Pin]:
    for found in REQUIREMENT.finditer(line.partition("#")[0][:4096]):
        clauses = CLAUSE.findall(found["clauses"])
        if allowed := [release for release in RELEASES if all(_allows(release, *clause) for clause in clauses)]:
            yield Pin(place, f"pyspark {found['clauses'].strip(' ,')}", allowed)


def read_line(project: Project, line: str, place: Place) -> None:
    _judge(project, list(_pins(line, place)))


def read_requirements(project: Project, text: str, path: str) -> None:
    project.uses_dbt_spark |= bool(re.search(r"dbt-(spark|databricks)|\btype: *(spark|databricks)\b", text))
    _judge(project, [pin for n, line in enumerate(text.split("\n"), 1) for pin in _pins(line, Place(path, 0, n))])
