"""Rows between the engine and a Python program, and shuffles of RDDs, in sparkc and Spark. They run program_jobs.py.

usage: bench_programs.py SPARKC SCALE RUNS ENGINE,… [STEP,…]   (ENGINE: sparkc spark)
"""

import decimal
import sys

import numpy
import pyarrow
from bench_python import compare, joined, run_program, write_lines
from program_jobs import STEPS
from pyarrow import compute, parquet
from python_jobs import CORES

ENGINES = ("sparkc", "spark")
# At scale 1. Each step reads the size that takes Spark a few seconds.
ORDERS = {"tiny": 20_000, "small": 50_000, "medium": 100_000, "large": 1_000_000}
VISITS = {"few": 500_000, "many": 1_500_000}
CUSTOMERS = 100_000
CITIES = ["Lisbon", "São Paulo", "Zürich", "Kraków", "東京", "Nairobi", "Toronto", "Αθήνα", "Mumbai", "Perth"]
TAGS = ["gift", "express", "fragile", "bulk", "returned", "réduit"]
FIRST_DAY, DAYS = 19_000, 1000  # since 1970


def orders(first, n, random):
    def sometimes():
        return random.random(n) < 0.05

    def choice(words, size):
        return pyarrow.array(words).take(random.integers(len(words), size=size))

    offsets = numpy.concatenate(([0], random.integers(4, size=n).cumsum())).astype("int32")
    cents = pyarrow.array(random.integers(1_000_000, size=n, dtype="int32")).cast(pyarrow.decimal128(10, 0))
    microseconds = random.integers(FIRST_DAY * 86_400 * 10**6, (FIRST_DAY + DAYS) * 86_400 * 10**6, size=n)
    address = joined(random.integers(2000, size=n), " Harbour Road"), random.integers(10**5, size=n, dtype="int32")
    return {
        "id": numpy.arange(first, first + n),
        "customer": joined("customer-", random.integers(CUSTOMERS, size=n)),
        "city": compute.if_else(sometimes(), None, choice(CITIES, n)),
        "quantity": pyarrow.array(random.integers(1, 20, size=n, dtype="int32"), mask=sometimes()),
        "weight": pyarrow.array(random.gamma(2, 3, size=n), mask=sometimes()),
        "price": compute.multiply(cents, decimal.Decimal("0.01")).cast(pyarrow.decimal128(12, 2)),
        "day": pyarrow.array(random.integers(FIRST_DAY, FIRST_DAY + DAYS, size=n, dtype="int32"), pyarrow.date32()),
        "placed": pyarrow.array(microseconds, pyarrow.timestamp("us", "UTC")),
        "tags": pyarrow.ListArray.from_arrays(offsets, choice(TAGS, offsets[-1]), mask=pyarrow.array(sometimes())),
        "address": pyarrow.StructArray.from_arrays(address, ["street", "zip"], mask=pyarrow.array(sometimes())),
    }


def generate(directory, scale):
    directory.mkdir()
    random = numpy.random.default_rng(0)
    for size, rows in ORDERS.items():
        (directory / size).mkdir()
        n = int(rows * scale) // (2 * CORES)
        for i in range(2 * CORES):
            parquet.write_table(pyarrow.table(orders(i * n, n, random)), directory / size / f"{i}.parquet")
    customers = int(CUSTOMERS * scale)
    keys = {size: random.integers(customers, size=int(rows * scale)) for size, rows in VISITS.items()}
    for size, own in (keys | {"customers": numpy.arange(customers)}).items():
        write_lines(directory / f"{size}.txt", joined("customer-", own, ",", random.integers(10, size=len(own))))


def measure(engine, binary, scratch, runs, steps):
    results = run_program(engine, binary, scratch, runs, steps, "program_jobs.py")
    return {result["query"]: result for result in results}


if __name__ == "__main__":
    sys.exit(compare(ENGINES, STEPS, generate, measure, *sys.argv[1:]))
