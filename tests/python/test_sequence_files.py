"""Sequence files. tests/external/check_sequence_files.py exchanges them with Spark.

SC_SECONDS=600 damages files for that long, from the seed SC_SEED.
"""

import io
import os
import random
import sys
import time

import pytest
from programs import SESSION, output
from server import ROOT

sys.path.append(str(ROOT / "contrib/python"))

from sparkc_worker import sequence_files, writables

CODECS = [None, *(sequence_files.CODEC_PACKAGE + name for name in sequence_files.CODECS)]
# What Spark 4.3 wrote for [(1, {"a": 1.5}), (-200, {})].
SPARKS = bytes.fromhex(
    "53455106206f72672e6170616368652e6861646f6f702e696f2e496e745772697461626c65206f72672e6170616368652e6861646f6f702e"
    "696f2e4d61705772697461626c65000000000000955b95ac021a1c07ae3f938463fc81890000003b0000000400000001010100236f72672e"
    "6170616368652e6861646f6f702e696f2e446f75626c655772697461626c65000000018c0161013ff80000000000000000000900000004ff"
    "ffff380000000000"
)


def write(path, pairs, codec=None):
    path.write_bytes(b"".join(sequence_files.write(pairs[0], codec, pairs)))
    return path.stat().st_size


def read(path, *bounds):
    bounds = [0, *bounds, path.stat().st_size]
    splits = [(str(path), start, end) for start, end in zip(bounds, bounds[1:], strict=False)]
    return [pair for split in splits for pair in sequence_files.read(split)]


def test_a_file_of_spark(tmp_path):
    (tmp_path / "f").write_bytes(SPARKS)
    assert read(tmp_path / "f") == [(1, {"a": 1.5}), (-200, {})]


@pytest.mark.parametrize("codec", CODECS)
def test_each_record_is_in_one_split(tmp_path, monkeypatch, codec):
    monkeypatch.setattr(sequence_files, "BLOCK_BYTES", 60)
    monkeypatch.setattr(sequence_files, "SYNC_INTERVAL", 60)
    pairs = [(i, "x" * i) for i in range(20)]
    size = write(tmp_path / "f", pairs, codec)
    for cut in range(1, size, 1 if codec is None else 7):
        assert read(tmp_path / "f", cut, min(cut + 30, size)) == pairs, cut


def test_a_length_beyond_a_long():
    with pytest.raises(ValueError, match="more than 64 bits"):
        writables.read_text(io.BytesIO(b"\x88" + b"\xa9" * 8))


def test_a_damaged_file_gives_records_or_an_error_with_its_name(tmp_path):
    rng, path = random.Random(int(os.environ.get("SC_SEED", 1))), tmp_path / "f"
    samples = [[("é" * 200, {1: {2.5: None}, "a": b"b"})] * 3, [(None, None)] * 9, [(2**40, b"ab" * 99), (1, b"")]]
    files = [b"".join(sequence_files.write(pairs[0], codec, pairs)) for pairs in samples for codec in CODECS]
    end, rounds, refused = time.monotonic() + float(os.environ.get("SC_SECONDS", 0)), 0, 0
    while (rounds := rounds + 1) <= 1000 or time.monotonic() < end:
        data = bytearray(rng.choice(files))
        for _ in range(rng.randint(1, 3)):
            at = rng.randrange(len(data))
            data[at : at + rng.choice([0, 1, 1, 4])] = rng.choice(
                [b"", b"\xff" * 4, b"\x7f", b"\x88", rng.randbytes(1)]
            )
        path.write_bytes(data)
        try:
            read(path, rng.randrange(1, len(data)))
        except ValueError as error:
            assert str(path) in str(error)
            refused += 1
    assert refused > rounds / 2


@pytest.mark.nightly
def test_on_a_cluster_with_empty_partitions_and_mistakes(sandbox):
    program = """
        import os
        sc = spark.sparkContext
        pairs = [(str(i), i / 2) for i in range(5)]
        sc.parallelize(pairs, 8).saveAsSequenceFile("a", "org.apache.hadoop.io.compress.SnappyCodec")
        print(len(os.listdir("a")), sc.sequenceFile("a").collect() == pairs)
        for rows, codec in ([1], None), ([(1, [2])], None), ([(1, 2), ("a", 2)], None), ([(1, 2)], "my.Codec"):
            try:
                sc.parallelize(rows, 1).saveAsSequenceFile("b", codec)
            except Exception as error:
                phrases = "as a pair", "cannot hold [2]", "has a IntWritable in its place", "my.Codec would need a JVM"
                print([phrase in str(error) for phrase in phrases].index(True), os.path.exists("b/_SUCCESS"))
            __import__("shutil").rmtree("b", ignore_errors=True)
    """
    result = sandbox.submit(SESSION, program, options=["--master", "local-cluster[2,1,512]"])
    assert output(result) == ["9 True", "0 False", "1 False", "2 False", "3 False"]
