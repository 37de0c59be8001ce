"""Keeps tests independent of the machine's load and of any other sparkc installation on it."""

import functools
import itertools
import os
import threading
import time
from pathlib import Path

# The deadline of every wait. It only turns a hang into a failure, so it is far longer than any wait should take;
# time bounds that are properties of the product are asserted in virtual time, in tests/sim. wait.h has the C twin.
WAIT_S = int(os.environ.get("SC_TEST_WAIT", 60))
# The deadline of a whole test program, and how often a runner names those that still run.
DEADLINE_S = float(os.environ.get("SC_TEST_DEADLINE", 600))
PROGRESS_S = float(os.environ.get("SC_TEST_PROGRESS", 60))
# What make's CHECKED, SAN and SLOTS select. The slots are those of the engines that tests share.
IS_CHECKED = bool(os.environ.get("SC_TEST_CHECKED"))
IS_SANITIZED = bool(os.environ.get("SC_TEST_SANITIZERS"))
SLOTS = int(os.environ.get("SC_TEST_SLOTS") or 2)
# What make's DISTRIBUTED selects: the seed of forced distribution, or 0.
DISTRIBUTION_SEED = int(os.environ.get("SC_TEST_DISTRIBUTED") or 0)
# Of its slow tests, `make test` runs only a sample. FULL=1 runs all, and so does naming a program.
IS_SAMPLE = bool(os.environ.get("SC_TEST_SAMPLE"))
SEED_SETTING = "spark.sparkc.testing.distributionSeed"
THREE_EXECUTORS = "local-cluster[3,2,1024]"

# Variables through which the user's installation, or the systemd service that runs the tests, would reach sparkc.
INHERITED = ("SPARK", "NOTIFY_SOCKET", "WATCHDOG_", "LISTEN_", "JOURNAL_STREAM")
# Likewise the user's clouds and Hadoop cluster.
INHERITED += ("AWS_", "AZURE_", "GOOGLE_", "CLOUDSDK_", "GCE_", "STORAGE_EMULATOR_", "HADOOP_", "YARN_", "HIVE_")


def usual_master(slots=SLOTS):
    """For a test whose expectations hold wherever its queries run."""
    return THREE_EXECUTORS if DISTRIBUTION_SEED else f"local[{slots}]"


@functools.cache
def conf_directory():
    usual = Path(__file__).resolve().parent / "conf"
    if not DISTRIBUTION_SEED:
        return usual
    directory = Path(os.environ.get("SC_BUILD", "build")).resolve() / f"tests/conf-{DISTRIBUTION_SEED}"
    directory.mkdir(parents=True, exist_ok=True)
    draft = directory / str(threading.get_native_id())  # other tests may be reading the file
    more = f"spark.master {THREE_EXECUTORS}\n{SEED_SETTING} {DISTRIBUTION_SEED}\n"
    draft.write_text((usual / "spark-defaults.conf").read_text() + more)
    draft.replace(directory / "spark-defaults.conf")
    return directory


def environment(state_directory):
    """Returns an environment in which sparkc uses no default port and none of the user's files."""
    env = {k: v for k, v in os.environ.items() if not k.startswith(INHERITED) and k != "MASTER"}
    env["SPARK_CONF_DIR"] = str(conf_directory())
    env["SPARK_MASTER_PORT"] = "0"
    env["SPARK_DRIVER_MEMORY"] = "1g"  # what spills must not depend on the machine; any other setting overrides this
    env["OPENBLAS_NUM_THREADS"] = "1"  # its idle threads spin for a tenth of a second in each import of NumPy
    # XDG_STATE_HOME is not enough: root keeps its cluster key in /var/lib/sparkc regardless of it.
    env["STATE_DIRECTORY"] = str(state_directory)
    env.update(AWS_EC2_METADATA_DISABLED="true", NO_GCE_CHECK="true")  # no test may contact a metadata address
    env.update(AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_CONFIG_FILE=os.devnull, CLOUDSDK_CONFIG=str(state_directory))
    return env


def cache_directory(build):
    """What builds share (packaging/cache.mk). Without make, the build directory's link leads there."""
    return Path(os.environ.get("SC_CACHE") or Path(build, "cache")).resolve()


def until(what, check, interval_s=0.02):
    """Returns the first true result of check(). `what` describes it: a string, or a function called on failure."""
    deadline = time.monotonic() + WAIT_S
    while not (result := check()):
        if time.monotonic() > deadline:
            raise AssertionError(f"gave up after {WAIT_S} s waiting for {what() if callable(what) else what}")
        time.sleep(interval_s)
    return result


def sample(items, one_in):
    """All of them, or in `make test` one in so many."""
    return list(items)[:: one_in if IS_SAMPLE else 1]


def seeds(count):
    """Of a random test: from SC_SEED on, a sample of `count`, or as many as begin within SC_SECONDS."""
    first = int(os.environ.get("SC_SEED", "0"))
    if "SC_SECONDS" not in os.environ:
        return sample(range(first, first + count), 4)
    end = time.monotonic() + float(os.environ["SC_SECONDS"])
    return itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(first))
