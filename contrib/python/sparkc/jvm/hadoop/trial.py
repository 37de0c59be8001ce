"""Local files under --trial, with the rules of LocalStore."""

from __future__ import annotations

from collections.abc import Mapping

from .path import Path
from .remote import RemoteStore
from .status import FileStatus


class TrialStore(RemoteStore):
    def __init__(self, settings: Mapping[str, str], hides_checksums: bool = True) -> None:
        super().__init__(settings)
        self.hides_checksums = hides_checksums

    def children(self, directory: Path) -> list[FileStatus]:
        def is_checksum(name: str) -> bool:
            return self.hides_checksums and name.startswith(".") and name.endswith(".crc")

        return [status for status in super().children(directory) if not is_checksum(status.getPath().getName())]

    def rename(self, source: Path, target: Path) -> bool:
        status = self.require(source)
        if (existing := self.status(target)) and existing.isFile():
            return False
        if existing and status.isDirectory() and not self._has_entries(target):
            self._remove(existing, recursive=False)
        elif existing:
            target = target._child(source.getName())
        if source == target:
            return True
        if source._contains(target) or target._contains(source):
            raise OSError(f"Cannot move {source} to {target}: one contains the other")
        self._merge(status, target)
        return True

    def _merge(self, source: FileStatus, target: Path) -> None:
        existing = self.status(target)
        if not existing or existing.isFile():
            self.delete(target, recursive=False)
            self._move(source, target)
        elif source.isFile():
            raise FileExistsError(f"Cannot move {source.getPath()} onto the directory {target}")
        else:
            for child in super().children(source.getPath()):
                self._merge(child, target._child(child.getPath().getName()))
            self._remove(source, recursive=False)
