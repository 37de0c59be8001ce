"""The accumulator updates of one job: for each accumulator a length and the pickle of its ID and value."""

from __future__ import annotations

from pyspark import cloudpickle
from pyspark.accumulators import _accumulatorRegistry

from .protocol import LENGTH, Channel, Kind

CHEAP_BYTES = 64 << 10


class Updates:
    """Create it before the job's functions are unpickled, which registers their accumulators."""

    def __init__(self, channel: Channel) -> None:
        _accumulatorRegistry.clear()
        self._channel = channel
        self._n_batches = 0
        self._is_cheap = True

    def pack(self) -> bytes:
        pickles = (cloudpickle.dumps((number, a._value)) for number, a in list(_accumulatorRegistry.items()))
        return b"".join(LENGTH.pack(len(data)) + data for data in pickles)

    def send_before_batch(self) -> None:
        """A limit may end the job after any batch. Large values go only before batches 1, 2, 4 and so on."""
        self._n_batches += 1
        if _accumulatorRegistry and (self._is_cheap or self._n_batches & (self._n_batches - 1) == 0):
            packed = self.pack()
            self._is_cheap = len(packed) <= CHEAP_BYTES
            self._channel.send(Kind.UPDATES, packed)
