#!/usr/bin/env python3
"""Runs programs in the unpacked container images: not as root, without a network, on a read-only file system.

Requires root, for the namespaces. The arguments name the cases to run.
"""

import functools
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

import images
from servers import BUILD, ROOT, WAIT_S, image_wheels

SCRATCH = tempfile.TemporaryDirectory()
VERSION = (ROOT / "VERSION").read_text().strip()
SMALL, PYTHON = "sparkc", "sparkc-python"
OPENSHIFT_USER = "1000620000:0"
JOB = """
import numpy.testing, pandas as pd, pyspark.pandas
from pyspark.sql import SparkSession, functions as F

spark = SparkSession.builder.getOrCreate()
triple = F.udf(lambda x: 3 * x, "long")

@F.pandas_udf("long")
def increment(x: pd.Series) -> pd.Series:
    return x + 1

rows = spark.range(0, 100, 1, 4).groupBy((F.col("id") % 2).alias("k")).agg(F.sum(increment(triple("id"))).alias("s"))
rows.write.saveAsTable("sums")
print(spark.table("sums").orderBy("k").toPandas().s.tolist())
print(spark.sparkContext.parallelize(range(10), 2).map(lambda x: x * x).sum(), spark.sparkContext.sparkUser())
"""


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, timeout=2 * WAIT_S, check=False, **options)
    assert result.returncode == 0, (command[-1], result.stdout, result.stderr)
    return result.stdout


def archive(name, build=BUILD):
    return build / f"image/{name}.tar"


@functools.cache
def unpacked(name):
    """Returns the root directory, the configuration and the layers' digests."""
    root = Path(SCRATCH.name, name)
    return root, *images.unpack(archive(name), root)


def container(name, *arguments, entrypoint=None, user=None, stdin=""):
    root, config, _ = unpacked(name)
    return run(*images.command(root, config, entrypoint, user), *arguments, input=stdin).splitlines()


def sql_with_libraries_loaded_on_first_use():
    answers = {
        "SELECT from_utc_timestamp('2024-07-01 12:00:00', 'America/Sao_Paulo')": "2024-07-01 09:00:00",
        "SELECT from_utc_timestamp('2024-07-01 12:00:00', 'US/Pacific')": "2024-07-01 05:00:00",
        "SELECT 'Ä' COLLATE UNICODE_CI_AI = 'a', upper('straße')": "true\tSTRASSE",
        "SELECT 'abc' RLIKE '(?=b)b.', xpath_string('<a>b</a>', 'a'), md5('')": "true\tb\t" + hashlib.md5().hexdigest(),
        "INSERT OVERWRITE DIRECTORY 'c' USING csv OPTIONS (encoding 'Shift_JIS', compression 'bzip2') SELECT '日本';"
        "CREATE TEMPORARY VIEW c USING csv OPTIONS (path 'c', encoding 'Shift_JIS'); SELECT * FROM c": "日本",
    }
    for user in (None, OPENSHIFT_USER):
        assert container(SMALL, "sql", "-S", "-e", ";".join(answers), user=user) == list(answers.values())


def every_library_loads():
    """Only the Python image can call dlopen on request, and its first layer is the small image's."""
    root = unpacked(SMALL)[0]
    names = re.findall(r'SC_SONAME_\w+ "(.*)"', (BUILD / "gen/sonames.h").read_text())
    program = "import ctypes, sys; [ctypes.CDLL(n) for n in sys.argv[1:]]; print(open('/proc/self/maps').read())"
    before, after = (
        {word for line in container(PYTHON, "-c", program, *n, entrypoint=["python3"]) for word in line.split()[5:]}
        for n in ([], names)
    )
    assert len(after - before) > len(names)
    assert not [path for path in after - before if path.startswith("/") and not Path(f"{root}{path}").exists()]


def pyspark_job():
    (unpacked(PYTHON)[0] / "opt/job.py").write_text(JOB)
    for user in (None, OPENSHIFT_USER):
        assert container(PYTHON, "submit", "/opt/job.py", user=user) == ["[7400, 7550]", "285 spark"]


def python_is_compiled_and_complete():
    program = """if 1:
        import importlib.util, os, sys, bz2, ctypes, lzma, sqlite3, ssl, zoneinfo, pyspark.sql.connect.session
        sources = [f for m in list(sys.modules.values()) if (f := vars(m).get("__file__") or "").endswith(".py")]
        print(len(sources) > 500, [f for f in sources if not os.path.exists(importlib.util.cache_from_source(f))])
        print(ssl.create_default_context().cert_store_stats()["x509_ca"] > 100, os.system("exit 0"))
    """
    assert container(PYTHON, "-c", program, entrypoint=["python3"]) == ["True []", "True 0"]


def contents():
    root, config, layers = unpacked(SMALL)
    python_root, python_config, python_layers = unpacked(PYTHON)
    assert config == python_config and config["User"] == "185:185" and set(layers) < set(python_layers)
    assert not list(python_root.rglob("*.jar"))
    assert all(Path(f"{root}{path}").stat().st_mode & 0o7777 == 0o1777 for path in ("/tmp", config["WorkingDir"]))
    for package in ("sparkc", "libc6", "libcurl4", "libssl3", "tzdata", "ca-certificates"):
        assert (root / "usr/share/doc" / package / "copyright").exists(), package
    bundle = (root / "etc/ssl/certs/ca-certificates.crt").read_text()
    public = list(Path("/usr/share/ca-certificates/mozilla").iterdir())
    assert bundle.count("BEGIN CERTIFICATE") == len(public), "an authority of this machine is in the image"
    assert len(list(root.glob("etc/ssl/certs/????????.[0-9]"))) > 100


def skopeo_reads_both_formats():
    for name in (SMALL, PYTHON):
        for transport in ("oci-archive", "docker-archive"):
            source = f"{transport}:{archive(name)}:localhost/{name}:{VERSION}"
            with tempfile.TemporaryDirectory() as directory:
                run("skopeo", "--insecure-policy", "--tmpdir", directory, "copy", source, f"dir:{directory}/copy")
                manifest = json.loads(Path(directory, "copy/manifest.json").read_text())
            assert [layer["digest"] for layer in manifest["layers"]] == unpacked(name)[2]


def reproducible_and_incremental():
    build = Path(SCRATCH.name, "build")
    build.mkdir()
    run("cp", *(BUILD / name for name in ("sparkc", "libsparkc.so", "lazy.so")), build)
    command = ["/usr/bin/python3", "-B", ROOT / "packaging/image/build.py", build]
    names = [f"localhost/{SMALL}:{VERSION}", "--python", f"localhost/{PYTHON}:{VERSION}"]
    run(*command, *names, umask=0o077, env=os.environ | {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(image_wheels())})
    for name in (SMALL, PYTHON):
        run("cmp", archive(name), archive(name, build))
    (build / "sparkc").touch()
    assert re.findall(r"LAYER (\w+)", run(*command, *names)) == ["sparkc"]
    assert "docker.io/library/mine:latest" in run(*command, "mine")
    refused = subprocess.run([*command, "Not A Name"], capture_output=True, text=True, check=False)
    assert refused.returncode and "not a valid image name" in refused.stderr


def main():
    subprocess.run(["make", "-s", "-C", ROOT, f"BUILD={os.path.relpath(BUILD, ROOT)}", "image"], check=True)
    cases = [sql_with_libraries_loaded_on_first_use, every_library_loads, pyspark_job, python_is_compiled_and_complete]
    cases += [contents, skopeo_reads_both_formats, reproducible_and_incremental]
    failed = False
    for case in cases:
        if sys.argv[1:] and case.__name__ not in sys.argv[1:]:
            continue
        try:
            case()
            print("ok", case.__name__, flush=True)
        except Exception:
            failed = True
            print("not ok", case.__name__, traceback.format_exc(), flush=True)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
