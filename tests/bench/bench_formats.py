"""Milliseconds to write and to read each file format with each codec, for narrow, wide and nested rows.

usage: bench_formats.py SPARKC [REGEX OF SHAPE-FORMAT-CODEC]

The rows are cached before the clock starts, and reading includes hashing them. `files` is the narrow table in 500
files. Only the narrow table is tried with every codec.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from bench_functions import OPTIONS

NARROW = """SELECT xxhash64(id) id, timestamp_micros(1.7e15::long + id * 300007) ts, md5(string(id % 90001)) session,
    'https://example.org/' || hex(hash(id % 50021)) || '?ref=' || id % 977 url, 'C' || hash(id) % 30 country,
    exp(rand(1) * 5) amount, (rand(2) * 1000)::decimal(9, 2) price FROM range(500000)"""
WIDE = ", ".join(f"{f'rand({i})' if i % 2 else f'hash(id, {i}) % 1000'} m{i}" for i in range(300))
NESTED = """SELECT id, named_struct('os', 'os' || id % 5, 'width', int(id % 1900)) device,
    transform(sequence(0, int(id % 4)), k -> named_struct('sku', 'S' || hash(id, k) % 9000, 'price', id % 997 / 8))
    items FROM range(500000)"""
SHAPES = {"narrow": NARROW, "files": NARROW, "wide": f"SELECT {WIDE} FROM range(20000)", "nested": NESTED}
TEXT_CODECS = "none gzip deflate zstd snappy lz4 bzip2"
CODECS = {
    "parquet": "snappy none gzip zstd lz4_raw brotli",
    "orc": "zstd none zlib snappy lz4 lzo",
    "avro": "snappy uncompressed deflate zstandard bzip2 xz",
    "csv": TEXT_CODECS,
    "json": TEXT_CODECS,
    "xml": "none",
}


def measure(sparkc, shape, kind, codec):
    """Seconds to write and to read, the best of two, and the bytes written."""
    with tempfile.TemporaryDirectory() as scratch:
        options = f"compression '{codec}'" + ", rowTag 'r'" * (kind == "xml")
        write = f"INSERT OVERWRITE t SELECT /*+ {'REPARTITION(500)' if shape == 'files' else ''} */ * FROM source"
        read = "SELECT count(*) FROM t WHERE hash(*) % 7 = 0"
        create = f"CREATE TABLE t USING {kind} OPTIONS ({options}) AS SELECT * FROM source LIMIT 0"
        script = [f"CACHE TABLE source AS {SHAPES[shape]}", create, write, write, read, read]
        command = [Path(sparkc).resolve(), "sql", *OPTIONS, "--master", "local[*]", "-e", ";".join(script)]
        ran = subprocess.run(command, cwd=scratch, capture_output=True, text=True, timeout=600)
        if ran.returncode:
            sys.exit(ran.stderr)
        times = [float(s) for s in re.findall(r"Time taken: (\S+)", ran.stderr)]
        return min(times[-4:-2]), min(times[-2:]), sum(f.stat().st_size for f in Path(scratch).glob("*/t/part-*"))


def main(sparkc, only=""):
    print(f"{'':<28}{'write':>8}{'read':>8}{'MB':>8}")
    for shape in SHAPES:
        for kind, codecs in CODECS.items():
            for codec in codecs.split()[: None if shape == "narrow" else 1]:
                name = f"{shape}-{kind}-{codec}"
                if re.search(only, name) and (shape, kind) != ("nested", "csv"):
                    write, read, size = measure(sparkc, shape, kind, codec)
                    print(f"{name:<28}{write * 1000:8.0f}{read * 1000:8.0f}{size / 1e6:8.1f}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:]) if 2 <= len(sys.argv) <= 3 else sys.exit(__doc__)
