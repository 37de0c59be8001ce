"""The context that PySpark's RDD class talks to, and the methods that need a socket."""

from __future__ import annotations

import io
import pickle
import struct
import types
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pyspark
from pyspark import RDD, Accumulator, Broadcast, StorageLevel, cloudpickle
from pyspark.serializers import AutoBatchedSerializer, BatchedSerializer, CPickleSerializer, NoOpSerializer
from pyspark.sql.connect.session import SparkSession
from sparkc_shared.optimizations import RDD_LOOPS
from sparkc_shared.python39 import pairwise

from sparkc.base.refusals import HADOOP_REMEDY, driver_only, no_jvm, unsupported
from sparkc.jvm.hadoop.configuration import HadoopConfiguration
from sparkc.sql.context import SparkContext
from sparkc.sql.parity.support import is_allowed
from sparkc.state.broadcast import Command

from . import files
from .errors import job_error
from .files import Split
from .functions import is_by_element, quicker
from .jobs import Scheduler
from .lineage import Collection, Node, Transform, union_of
from .members import STOCK_METHODS
from .plans import Call, in_worker

INLINE_COMMAND_BYTES_MAX = 1 << 20
REFUSED = {
    "saveAsHadoopDataset": HADOOP_REMEDY,
    "saveAsHadoopFile": HADOOP_REMEDY,
    "saveAsNewAPIHadoopDataset": HADOOP_REMEDY,
    "saveAsNewAPIHadoopFile": HADOOP_REMEDY,
}


class _CommandPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Leaves shared variables out. They are pickled with the stage's function, where they are looked for."""

    def __init__(self, file: io.BytesIO, has_own_loops: bool) -> None:
        super().__init__(file)
        self._has_own_loops = has_own_loops
        self.shared: list[Any] = []

    def persistent_id(self, value: Any) -> int | Call | None:
        if type(value) in (types.FunctionType, types.MethodType):
            return quicker(value) if self._has_own_loops else None
        if isinstance(value, SparkSession):
            raise driver_only()
        if not isinstance(value, (Broadcast, Accumulator)):
            return None
        self.shared.append(value)
        return len(self.shared) - 1


def wrap_function(context: Any, function: Any, deserializer: Any, serializer: Any, profiler: None = None) -> Call:
    """As in Spark, the closure is captured now, and not when a job runs."""
    file = io.BytesIO()
    pickler = _CommandPickler(file, is_allowed(context._application.session, RDD_LOOPS))
    try:
        pickler.dump((function, profiler, deserializer, serializer))
    except pickle.PickleError:
        raise
    except Exception as error:
        raise pickle.PicklingError(f"Could not serialize object: {type(error).__name__}: {error}") from error
    command = file.getvalue()
    return (
        "command",
        command if len(command) <= INLINE_COMMAND_BYTES_MAX else Command(context._application, command),
        pickler.shared,
        is_by_element(function),
    )


def _dumps(values: Iterable[Any], serializer: Any) -> bytes:
    file = io.BytesIO()
    serializer.dump_stream(values, file)
    return file.getvalue()


def _slices(frames: bytes, count: int) -> list[bytes]:
    if count < 1:
        raise job_error("INVALID_PARAMETER_VALUE", "Positive number of partitions required")
    starts = [0]
    while starts[-1] < len(frames):
        starts.append(starts[-1] + 4 + struct.unpack_from("!i", frames, starts[-1])[0])
    bounds = [starts[i * (len(starts) - 1) // count] for i in range(count + 1)]
    return [frames[start:end] for start, end in pairwise(bounds)]


class _Jvm:
    """The classes that stock code reaches through `_jvm`."""

    class PythonRDD:
        def __new__(cls, parent: Node, step: Call, preserves_partitioning: bool, is_barrier: bool) -> Any:
            return Transform(parent, step, preserves_partitioning, is_barrier)

        @staticmethod
        def valueOfPair(node: Node) -> Node:
            return node

        @staticmethod
        def readRDDFromFile(scheduler: Scheduler, frames: bytes, count: int) -> Node:
            partitions = _slices(frames, count)
            return Collection(scheduler, lambda: partitions)

    def PairwiseRDD(self, node: Node) -> Node:
        return node

    def PythonPartitioner(self, count: int, function_id: int) -> tuple[int, int]:
        return count, function_id

    def BytesToString(self) -> None:
        return None

    def __getattr__(self, name: str) -> Any:
        java_class = types.SimpleNamespace(forName=str)
        if name == "java":  # 3.5 asks for one part at a time
            return types.SimpleNamespace(lang=types.SimpleNamespace(Class=java_class))
        if name != "java.lang.Class":
            raise no_jvm(f"_jvm.{name}")
        return java_class


class RddContext:
    """What an RDD has as its `ctx`."""

    _jvm = _Jvm()
    profiler_collector = None
    parallelize, range = STOCK_METHODS["parallelize"], STOCK_METHODS["range"]

    def __init__(self, context: SparkContext, batch_size: int, serializer: Any) -> None:
        self.context = context
        self.scheduler = self._jsc = Scheduler(context._application)
        self._batchSize = batch_size
        self._unbatched_serializer = inner = serializer or CPickleSerializer()
        self.serializer = BatchedSerializer(inner, batch_size) if batch_size else AutoBatchedSerializer(inner)
        self._conf = types.SimpleNamespace(
            get=lambda key, default=None: context._conf.get(key) or context._setting(key) or default,
            contains=lambda key: context._setting(key) is not None,
        )

    def __getattr__(self, name: str) -> Any:
        return getattr(self.context, name)

    def _serialize_to_jvm(self, data: Any, serializer: Any, read: Callable[[bytes], Node], serve: object) -> Node:
        return read(_dumps(data, serializer))

    def _getJavaStorageLevel(self, level: Any) -> Any:
        if not isinstance(level, StorageLevel):
            raise TypeError("storageLevel must be of type pyspark.StorageLevel")
        return level

    def _read(
        self,
        name: str,
        split: Callable[[files.Input], list[list[Split]]],
        reader: str,
        *arguments: Any,
        module: str = "rdd_files",
    ) -> Any:
        """The files are listed when the partitions are first needed."""
        serializer, hadoop = CPickleSerializer(), HadoopConfiguration(self.scheduler.application)
        recursive = hadoop.get(files.RECURSIVE) or hadoop.get(files.OLD_RECURSIVE) or ""
        source = files.Input(name, recursive.strip().lower() == "true")
        splits = Collection(
            self.scheduler, lambda: [_dumps(partition, serializer) for partition in split(source)], is_inline=True
        )
        splits.kind, splits.label = "HadoopRDD", str(name)
        return RDD(splits, self, serializer).flatMap(in_worker(module, reader, *arguments)).setName(str(name))

    # ---- members of SparkContext ----

    def emptyRDD(self) -> Any:
        node = Collection(self.scheduler, list)
        node.kind = "EmptyRDD"
        return RDD(node, self, NoOpSerializer())

    def union(self, rdds: Sequence[Any]) -> Any:
        if any(rdd._jrdd_deserializer != rdds[0]._jrdd_deserializer for rdd in rdds):
            rdds = [rdd._reserialize() for rdd in rdds]
        return RDD(union_of([rdd._jrdd for rdd in rdds]), self, rdds[0]._jrdd_deserializer)

    def textFile(self, name: str, minPartitions: int | None = None, use_unicode: bool = True) -> Any:
        least = minPartitions or self.defaultMinPartitions
        delimiter = HadoopConfiguration(self.scheduler.application).get("textinputformat.record.delimiter")
        reader = ("read_delimited", delimiter.encode()) if delimiter else ("read_lines",)
        return self._read(name, lambda source: files.split(source, least), *reader, use_unicode)

    def pickleFile(self, name: str, minPartitions: int | None = None) -> Any:
        least = minPartitions or self.defaultMinPartitions
        return self._read(name, lambda source: files.split(source, least), "read_pickles", CPickleSerializer().loads)

    def sequenceFile(
        self,
        path: str,
        keyClass: str | None = None,
        valueClass: str | None = None,
        keyConverter: str | None = None,
        valueConverter: str | None = None,
        minSplits: int | None = None,
        batchSize: int = 0,
    ) -> Any:
        """As in Spark, the file's own classes count, whichever the caller names."""
        if keyConverter or valueConverter:
            raise no_jvm(str(keyConverter or valueConverter), "Convert the pairs with map().")
        least = minSplits or self.defaultMinPartitions
        return self._read(path, lambda source: files.split_sequences(source, least), "read", module="sequence_files")

    def wholeTextFiles(self, path: str, minPartitions: int | None = None, use_unicode: bool = True) -> Any:
        least = minPartitions or self.defaultMinPartitions
        return self._read(path, lambda source: files.combine_texts(source, least), "read_whole_text", use_unicode)

    def binaryFiles(self, path: str, minPartitions: int | None = None) -> Any:
        parallelism = max(minPartitions or 0, self.defaultParallelism)
        return self._read(path, lambda source: files.combine_binaries(source, parallelism), "read_whole_binary")

    def binaryRecords(self, path: str, recordLength: int) -> Any:
        return self._read(path, lambda source: files.split_records(source, recordLength), "read_records", recordLength)

    def runJob(
        self, rdd: Any, partitionFunc: Any, partitions: Sequence[int] | None = None, allowLocal: bool = False
    ) -> list[Any]:
        return collect(rdd.mapPartitions(partitionFunc), partitions)

    def statusTracker(self) -> Any:
        return self.scheduler.jobs


def collect(rdd: Any, partitions: Sequence[int] | None = None) -> list[Any]:
    node = rdd._jrdd
    results = node.scheduler.run(node, range(node.count) if partitions is None else list(partitions))
    return [value for frames in results for value in rdd._jrdd_deserializer.load_stream(io.BytesIO(frames))]


def save_as_sequence_file(rdd: Any, path: str, compressionCodecClass: str | None = None) -> None:
    first = rdd.first()
    if not isinstance(first, (tuple, list)) or len(first) != 2:
        raise job_error(
            "INVALID_PARAMETER_VALUE", f"RDD element of type {type(first).__name__} cannot be used as a pair"
        )
    pieces = rdd.mapPartitions(in_worker("sequence_files", "write", first, compressionCodecClass))
    pieces._bypass_serializer = True
    pieces._jrdd.save(path, "bytes", "")


def collect_with_job_group(rdd: Any, groupId: str, description: str, interruptOnCancel: bool = False) -> list[Any]:
    rdd.context.setJobGroup(groupId, description, interruptOnCancel)
    return collect(rdd)


def to_local_iterator(rdd: Any, prefetchPartitions: bool = False) -> Iterator[Any]:
    count = rdd._jrdd.count
    if not prefetchPartitions or not count:
        for partition in range(count):
            yield from collect(rdd, [partition])
        return
    fetch = pyspark.inheritable_thread_target(collect)
    with ThreadPoolExecutor(1) as pool:
        coming = pool.submit(fetch, rdd, [0])
        for following in range(1, count + 1):
            values = coming.result()
            if following < count:
                coming = pool.submit(fetch, rdd, [following])
            yield from values


def refusal(name: str) -> Callable[..., None]:
    def refuse(*args: object, **kwargs: object) -> None:
        raise unsupported(f"RDD.{name}", REFUSED[name])

    return refuse
