"""Hooks of MkDocs, which make a site of pages that are written to be read in the repository."""

import logging
import re
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File

DOCS = Path(__file__).resolve().parents[1]
ROOT = DOCS.parent
CHANGELOG = "changelog.md"
LINK_OUT_OF_DOCS = re.compile(r"\[([^\]]*)\]\(\.\./([^)#]+)(#[^)]*)?\)")
log = logging.getLogger("mkdocs.hooks")


def on_config(config: Any) -> None:
    """The navigation has the sections and links of the index."""
    sections: list[dict[str, Any]] = [{"Contents": "index.md"}]
    for section in (DOCS / "index.md").read_text().split("\n## ")[1:]:
        links = re.findall(r"^- \[(.+?)\]\((.+?)\)", section, re.MULTILINE)
        sections.append({section.partition("\n")[0]: [{title: page} for title, page in links]})
    config.nav = [*sections, {"Changelog": CHANGELOG}]


def on_files(files: Any, config: Any) -> None:
    text = re.sub(r"\]\((?!#|\w+:)", "](../", (ROOT / "CHANGELOG.md").read_text()).replace("](../docs/", "](")
    files.append(File.generated(config, CHANGELOG, content=text))


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """The site has no source files, so a link to one becomes its path."""

    def replace(link: re.Match[str]) -> str:
        text, path, anchor = link.groups("")
        if not (ROOT / path).exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, path)
        if path == "CHANGELOG.md":
            return f"[{text}]({CHANGELOG}{anchor})"
        return f"`{path}`" if text.strip("`") in path else f"{text} (`{path}`)"

    return LINK_OUT_OF_DOCS.sub(replace, markdown)
