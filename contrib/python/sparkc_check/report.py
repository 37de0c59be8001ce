"""The findings as text or JSON."""

from __future__ import annotations

import json
import re
from collections import Counter

from .project import Finding, Project

MESSAGE_MAX = 500
CREDENTIALS = re.compile(r"(?<=://)[^/@\s]*:[^/@\s]*@")


def printable(text: str) -> str:
    """Names from a project must not be able to drive the terminal, or to forge a line."""
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in text)


def _message(finding: Finding) -> str:
    text = CREDENTIALS.sub("***@", finding.message[: 10 * MESSAGE_MAX])
    return text if len(text) <= MESSAGE_MAX else text[:MESSAGE_MAX] + "..."


def _counts(project: Project) -> dict[str, int]:
    found = Counter(finding.severity for finding in project.findings)
    return {
        "files": project.files_read,
        "blockers": found["blocker"],
        "warnings": found["warning"],
        "unchecked": found["unchecked"],
    }


def as_json(project: Project) -> str:
    findings = [
        {
            "path": f.place.path,
            "cell": f.place.cell or None,
            "line": f.place.line or None,
            "severity": f.severity,
            "rule": f.rule,
            "message": _message(f),
            "remedy": f.remedy or None,
        }
        for f in sorted(project.findings)
    ]
    return json.dumps({"findings": findings, "summary": _counts(project)}, indent=2) + "\n"


def _count(n: int, noun: str) -> str:
    return f"{n} {noun}{'' if n == 1 else 's'}"


def as_text(project: Project) -> str:
    """Blockers come last, where a terminal shows them."""
    lines = []
    for severity in "unchecked", "warning", "blocker":
        for f in sorted(finding for finding in project.findings if finding.severity == severity):
            path, cell, line = f.place
            place = path + (f":cell {cell}" if cell else "") + (f":{line}" if line else "")
            lines.append(printable(f"{place}: {severity}: {_message(f)} [{f.rule}]"))
            if f.remedy:
                lines.append(f"    {printable(f.remedy)}")
    n = _counts(project)
    lines.append(
        f"{_count(n['files'], 'file')} read: {_count(n['blockers'], 'blocker')}, "
        f"{_count(n['warnings'], 'warning')}, {n['unchecked']} unchecked"
    )
    return "\n".join(lines) + "\n"
