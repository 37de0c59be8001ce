"""Unpacks the archives of --archives and addArchive, on the driver and in workers: both packages have this file.

An executor also runs it as a program, for an archive that holds the interpreter.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import sys
import tarfile
import zipfile


def _inside(root: str, name: str) -> str:
    """Links that have been unpacked are followed, so that a later member cannot leave through one."""
    path = os.path.realpath(os.path.join(root, name))
    if os.path.commonpath([root, path]) != root:
        raise ValueError(f"its member {name} lies outside of it")
    return path


def _unpack_tar(path: str, root: str) -> None:
    """Members keep only their permission to execute. Symbolic links may point anywhere, as those of a venv do."""
    with tarfile.open(path) as archive:
        for member in archive:
            target = _inside(root, member.name)
            os.makedirs(target if member.isdir() else os.path.dirname(target), exist_ok=True)
            if member.issym():
                os.symlink(member.linkname, target)
            elif member.islnk():
                os.link(_inside(root, member.linkname), target)
            elif member.isfile() and (source := archive.extractfile(member)):
                with source, open(target, "wb") as file:
                    shutil.copyfileobj(source, file)
                os.chmod(target, 0o644 | member.mode & 0o111)
                os.utime(target, (member.mtime, member.mtime))  # compiled modules refer to it
            elif not member.isdir():
                raise ValueError(f"its member {member.name} is not a file, a directory or a link")


def _unpack_zip(path: str, root: str) -> None:
    with zipfile.ZipFile(path) as archive:
        for member in archive.infolist():
            _inside(root, member.filename)
            target = archive.extract(member, root)
            if not member.is_dir():
                os.chmod(target, 0o644 | member.external_attr >> 16 & 0o111)


def _unpack_atomically(path: str, directory: str) -> None:
    temporary = os.path.join(os.path.realpath(os.path.dirname(directory)), ".sparkc-unpacking")
    shutil.rmtree(temporary, ignore_errors=True)  # of a process that was killed
    os.mkdir(temporary)
    try:
        (_unpack_tar if tarfile.is_tarfile(path) else _unpack_zip)(path, temporary)
        os.rename(temporary, directory)
    except (ValueError, EOFError, tarfile.TarError, zipfile.BadZipFile) as error:
        name = os.path.basename(directory)
        raise ValueError(f"Cannot unpack the archive {name}: {error}. Add an intact tar or zip file.") from None
    finally:
        shutil.rmtree(temporary, ignore_errors=True)


def unpack(path: str, directory: str) -> None:
    """Unless the directory exists. It appears complete or not at all; other processes that want it wait meanwhile."""
    os.makedirs(os.path.dirname(directory), exist_ok=True)
    lock = os.open(os.path.dirname(directory), os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.lexists(directory):
            _unpack_atomically(path, directory)
    finally:
        os.close(lock)


if __name__ == "__main__":
    try:
        unpack(*sys.argv[1:])
    except (OSError, ValueError) as failure:
        os.write(sys.stderr.fileno(), os.fsencode(str(failure).rstrip(".")))
        sys.exit(1)
