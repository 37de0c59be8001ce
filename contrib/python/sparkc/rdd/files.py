"""The files of RDDs on the driver: lists and splits them as Hadoop does, and has the engine commit new ones."""

from __future__ import annotations

import contextlib
import glob
import math
import os
import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from sparkc_shared.storage import Output, Storage, StorageError, is_reference, name_of, path_of

from sparkc.base.binary import find_binary
from sparkc.base.paths import absolute
from sparkc.base.refusals import unsupported
from sparkc.base.storage import storage_settings
from sparkc.state import remote

from .errors import job_error

Split = tuple[str, int, int]  # a path or a reference (storage.py), a start and an end

BLOCK_BYTES = 32 << 20  # of Hadoop's local file system
SPLIT_SLACK = 1.1  # the last split may be so much larger
OPEN_COST_BYTES, PARTITION_BYTES_MAX = 4 << 20, 128 << 20
CODECS = {"org.apache.hadoop.io.compress.GzipCodec": ".gz", "org.apache.hadoop.io.compress.BZip2Codec": ".bz2"}
OTHER_EXTENSIONS = (".deflate", ".lz4", ".snappy", ".zst")
MARK_SUCCESS = "mapreduce.fileoutputcommitter.marksuccessfuljobs"
RECURSIVE, OLD_RECURSIVE = "mapreduce.input.fileinputformat.input.dir.recursive", "mapred.input.dir.recursive"
LOCK_TIMEOUT = "spark.sparkc.warehouse.lockTimeout"


@contextlib.contextmanager
def _as_job_errors() -> Iterator[None]:
    try:
        yield
    except StorageError as error:
        raise job_error(error.condition, error.message) from None


def output_directory(path: str) -> str:
    """A local path or a reference."""
    with _as_job_errors():
        return path if is_reference(path) else remote.directory(os.fspath(path)) or _local_path(path)


def _local_path(path: str) -> str:
    path = re.sub(r"^file:(//(localhost)?(?=/))?", "", os.fspath(path))
    if not path:
        raise job_error("INVALID_PARAMETER_VALUE", "Can not create a Path from an empty string")
    return absolute(path)


# ---- reading ----


def _alternatives(pattern: str) -> Iterator[str]:
    if choice := re.search(r"\{([^{}]*)\}", pattern):
        for word in choice[1].split(","):
            yield from _alternatives(pattern[: choice.start()] + word + pattern[choice.end() :])
    else:
        yield pattern.replace("[^", "[!")


def _is_visible(path: str) -> bool:
    return not os.path.basename(path).startswith(("_", "."))


class Input(NamedTuple):
    paths: str  # of files, directories and glob patterns, separated by commas
    is_recursive: bool


def _list_local(path: str, levels: float) -> Iterator[Split]:
    if not os.path.isdir(path):
        yield path, 0, os.path.getsize(path)
    elif not levels:
        yield path, 0, -1
    else:
        for name in filter(_is_visible, sorted(os.listdir(path))):
            yield from _list_local(os.path.join(path, name), levels - 1)


def _list(source: Input) -> Iterator[Split]:
    for given in re.split(r",(?![^{]*\})", os.fspath(source.paths)):
        with _as_job_errors():
            listed = remote.list_files(given, source.is_recursive)
        if listed is not None:
            yield from ((reference, 0, size) for reference, size in listed)
            continue
        pattern = _local_path(given)
        matches = sorted(filter(_is_visible, {path for each in _alternatives(pattern) for path in glob.glob(each)}))
        if not matches:
            raise job_error("PATH_NOT_FOUND", f"Input path does not exist: file:{pattern}")
        for match in matches:
            yield from _list_local(match, math.inf if source.is_recursive else 1)


def _files(source: Input, refuses_directories: bool) -> list[Split]:
    listed = list(_list(source))
    if refuses_directories and (directories := [path for path, _, size in listed if size < 0]):
        remedy = f"Use a glob pattern, or set spark.hadoop.{RECURSIVE} to true"
        raise job_error("INVALID_PARAMETER_VALUE", f"Not a file: {name_of(directories[0])}. {remedy}.")
    return [file for file in listed if file[2] >= 0]


def _check_codecs(files: list[Split]) -> list[Split]:
    for path, _, _ in files:
        if path.endswith(OTHER_EXTENSIONS):
            raise unsupported(
                f"the compression of {name_of(path)} in an RDD", "Use gzip or bzip2, or spark.read.text(...).rdd."
            )
    return files


def _cut(files: list[Split], split_bytes: int) -> list[list[Split]]:
    partitions = []
    for path, start, end in files:
        while end - start > split_bytes * SPLIT_SLACK and not path.endswith(tuple(CODECS.values())):
            partitions.append([(path, start, start + split_bytes)])
            start += split_bytes
        partitions.append([(path, start, end)])
    return partitions


def _combine(files: list[Split], partition_bytes: int) -> list[list[Split]]:
    partitions: list[list[Split]] = []
    size = 0
    for file in files:
        if not partitions or size >= max(partition_bytes, 1):
            partitions.append([])
            size = 0
        partitions[-1].append(file)
        size += file[2]
    return partitions


def _total(files: list[Split]) -> int:
    return sum(size for _, _, size in files)


def _cut_evenly(files: list[Split], least: int) -> list[list[Split]]:
    return _cut(files, max(1, min(_total(files) // max(least, 1), BLOCK_BYTES)))


def split(source: Input, least: int) -> list[list[Split]]:
    return _cut_evenly(_check_codecs(_files(source, refuses_directories=True)), least)


def split_sequences(source: Input, least: int) -> list[list[Split]]:
    """Their names say nothing of their codecs."""
    return _cut_evenly(_files(source, refuses_directories=True), least)


def split_records(source: Input, length: int) -> list[list[Split]]:
    if length <= 0:
        raise job_error("INVALID_PARAMETER_VALUE", f"The record length must be positive, but is {length}.")
    return _cut(_files(source, refuses_directories=True), max(BLOCK_BYTES // length, 1) * length)


def combine_texts(source: Input, least: int) -> list[list[Split]]:
    files = _check_codecs(_files(source, refuses_directories=False))
    return _combine(files, -(-_total(files) // max(least, 1)))


def combine_binaries(source: Input, parallelism: int) -> list[list[Split]]:
    files = _files(source, refuses_directories=False)
    per_core = (_total(files) + len(files) * OPEN_COST_BYTES) // parallelism
    return _combine(files, min(PARTITION_BYTES_MAX, max(OPEN_COST_BYTES, per_core)))


# ---- writing ----


def extension_of(codec: str | None) -> str:
    if codec and codec not in CODECS:
        raise unsupported(f"the codec {codec} for an RDD", f"Use {' or '.join(CODECS)}, or DataFrame.write.text.")
    return CODECS[codec] if codec else ""


def _claim(storage: Storage, directory: str) -> bool:
    """False if it exists. Only a local directory can be created exclusively."""
    if is_reference(directory):
        return storage.entries(path_of(directory)) is None
    storage.ask("mkdir", os.fsencode(os.path.dirname(os.path.abspath(directory))))  # under Hadoop's umask
    try:
        os.makedirs(directory)
    except FileExistsError:
        return False
    return True


def save(path: str, write: Callable[[str], list[bytes]], reader: str | None = None) -> None:
    """`write` runs a job that writes to a directory, and returns the name of each partition's file."""
    directory = output_directory(os.fspath(path))
    exists = StorageError("PATH_ALREADY_EXISTS", f"Output directory {name_of(directory)} already exists")
    with _as_job_errors(), contextlib.closing(Output(find_binary())) as output:
        settings = remote.application_settings()  # while the process starts
        output.configure(storage_settings(settings))
        output.ask("check", path_of(directory))
        if not _claim(output, directory):
            raise exists
        results = write(output.begin(directory, settings.get(LOCK_TIMEOUT)))
        try:
            marks_success = settings.get(f"spark.hadoop.{MARK_SUCCESS}", settings.get(MARK_SUCCESS, True))
            output.commit(results, str(marks_success), reader)
        except StorageError as error:
            raise (exists if error.condition == exists.condition else error) from None
