"""The checks that are too slow for `make test`. Long ones are divided, so that each fits a short night."""

from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FUZZ_TARGETS_TOGETHER = 8
RANDOM_SECONDS = 120
SLOW_SIMULATION_SEEDS = {"gossip": 200, "streaming": 10}
PARTS = {
    "jvm": ["datasets", "rdds", "state", "ml", "oldest", "libraries", "applications"],
    "delta_beside": ["local", "local-delayed", "s3", "s3-delayed"],
    "connectors": ["interfaces", "faults", "mongodb", "cassandra", "postgresql"],
    "thriftserver": ["scenarios", "beeline", "jdbc", "tokens_and_tls", "permissions", "kerberos"],
    "projects": sorted(path.stem for path in ROOT.glob("tests/external/projects/not_passed_by_spark/*.txt")),
    "pipelines": ["parquet", "delta", "iceberg", "changes"],
    "pyspark35": ["doctests", "sql", "ml", "programs"],
}


@dataclass
class Check:
    name: str
    command: list
    needs_root: bool = False


def make(name, *arguments, needs_root=False):
    return Check(name, ["make", *(arguments or [name])], needs_root)


def sharded(name, count, *arguments):
    return [make(f"{name}-{k}", *arguments, f"SHARD={k}/{count}") for k in range(1, count + 1)]


def names_of(pattern):
    return sorted(path.stem.partition("_")[2] for path in ROOT.glob(pattern))


def all_checks(seed):
    """The random ones use the seed, so that each night tries other inputs."""
    yield from sharded("checked", 4, "test", "CHECKED=1")
    yield from sharded("full", 6, "test", "FULL=1")
    yield from sharded("checked-64-slots", 4, "test", "CHECKED=1", "SLOTS=64")
    yield from sharded("checked-asan", 8, "test", "CHECKED=1", "SAN=address,undefined")
    yield from sharded("tsan", 3, "tsan")
    for name in "expressions", "merging", "equivalence", "diff_random", "placement":
        variables = [f"ONLY=test_{name}.", f"SC_SEED={seed}", f"SC_SECONDS={RANDOM_SECONDS}"]
        yield make(f"random-{name}", "test", *variables)
        yield make(f"random-{name}-checked", "test", "CHECKED=1", *variables)
    yield make("distributed", "test", f"DISTRIBUTED={seed + 1}")
    yield make("distributed-checked", "test", "CHECKED=1", f"DISTRIBUTED={seed + 1}", "ONLY=sql/test_golden")
    yield make("distributed-doctests", "pyspark", "ONLY=doctests", f"DISTRIBUTED={seed + 1}")
    yield make("trial-scenarios", "test", "ONLY=test_trial_scenarios", "SC_TRIAL_TURNS=2")
    yield make("random-queries", "random", f"SEED={seed}", f"SECONDS={RANDOM_SECONDS}")
    for name in names_of("tests/external/check_*.py"):
        if name in PARTS:
            yield from (
                make(f"interop-{name}-{part}", "interop", f"ONLY={name}", f"PART={part}") for part in PARTS[name]
            )
        else:
            yield make(f"interop-{name}", "interop", f"ONLY={name}", needs_root=name == "wheel")
    for suite in "doctests", "parity", "pandas", "core", "ml", "pipelines", "examples":
        yield make(f"pyspark-{suite}", "pyspark", f"ONLY={suite}")
    targets = names_of("tests/fuzz/fuzz_*.c")
    for at in range(0, len(targets), FUZZ_TARGETS_TOGETHER):
        group = targets[at : at + FUZZ_TARGETS_TOGETHER]
        yield make(f"fuzz-{group[0]}-to-{group[-1]}", "fuzz", f"FUZZ={' '.join(group)}")
    for part in "files", "delta", "iceberg", "catalogs":
        yield make(f"sweep-{part}", "sweep", f"ONLY={part}", f"SWEEP_SECONDS={RANDOM_SECONDS}", f"SEED={seed}")
    yield from map(make, ["asan", "mutations", "scale", "check-tpcds", "bench-width", "bench-shuffle"])
    yield make("request-chains")
    yield make("losses", "test", "ONLY=python/test_losses", "SC_LOSSES=all")
    others = " ".join(name for name in names_of("tests/sim/test_*.c") if name not in SLOW_SIMULATION_SEEDS)
    yield make("sim", "sim", f"ONLY={others}", "SEEDS=1000")
    for name, seeds in SLOW_SIMULATION_SEEDS.items():
        yield make(f"sim-{name}", "sim", f"ONLY={name}", f"SEEDS={seeds}")
    yield make("soak", "soak", "MINUTES=5", f"SEED={seed}")
    for name in "connect", "connect-cluster", "thrift", "thrift-http", "delta", "iceberg", "applications":
        yield make(f"longevity-{name}", "longevity", f"ONLY={name}")
    yield from (make(f"package-{name}", name) for name in ("deb", "wheel"))
    yield from (make(f"package-{name}", name, needs_root=True) for name in ("deb-test", "systemd-test", "release"))
    yield make("analyzer", "lint", "SC_ANALYZE=all")
    yield make("docs")
