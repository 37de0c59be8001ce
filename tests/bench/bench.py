#!/usr/bin/env python3
"""Benchmarks, printed as tables. A query that fails, or whose answers differ, fails the run; no time does.

usage: bench.py --build DIR [--suite tpch] [--scale 1] [--runs 3] [--engines sparkc,cluster,duckdb,polars,clickhouse,datafusion,sail,spark] [--queries 1,6] [--small]

--suite: tpch, shuffled, tpcds, h2o, clickbench, sort, csv, json, parquet (suites.py), etl, events, analyst, clicks, payments. MEMORY=512m in the environment limits sparkc and DuckDB. The engine
"cluster" is sparkc on EXECUTORS workers (2) of one core: --engines cluster,sparkc tells what that costs. --small: start-up, a cluster's first answer, latency, idle memory, size. Engines take turns, each in a process of its own, on the
same files and cores (CORES=2 takes the first two); peak memory is that of the engine's largest process.
"""
import argparse, json, os, re, shutil, statistics, subprocess, sys, time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "contrib/demo"))


def largest_mb(root):
    """Resident memory of the largest process below `root`, now."""
    parents, size = {}, {}
    for p in Path("/proc").glob("[0-9]*"):
        try:
            status = dict(line.split(":", 1) for line in (p / "status").read_text().splitlines() if ":" in line)
            parents[int(p.name)], size[int(p.name)] = int(status["PPid"]), int(status.get("VmHWM", "0 kB").split()[0]) / 1024
        except (OSError, ValueError):
            pass
    below = lambda pid: pid == root or (pid in parents and below(parents[pid]))
    return max((mb for pid, mb in size.items() if below(pid)), default=0)


def run_engine(engine, a, data):
    p = subprocess.Popen([sys.executable, Path(__file__).parent / "engines.py", engine, a.build / "sparkc", a.suite, data, a.build / "bench-scratch", str(a.runs), *a.queries],
                         stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    peak = 0
    while True:
        peak = max(peak, largest_mb(p.pid))
        try:
            out, err = p.communicate(timeout=0.05)  # an engine would wait for a full pipe
            break
        except subprocess.TimeoutExpired:
            pass
    for line in err.splitlines()[-24:]:
        if re.match(r"\w+: ", line):
            print(f"  {engine} {line}", file=sys.stderr)
    lines = [line for line in out.splitlines() if line.startswith("{")]
    if not lines:
        print(f"  {engine} did not run: {err[-500:]}", file=sys.stderr)
        return None
    return {**json.loads(lines[-1]), "peak": peak}


def run_in_turns(a, data):
    """The engines take ROUNDS turns, so that a drift of the machine's speed does not favour one of them."""
    rounds = [[run_engine(e, a, data) for e in a.engines.split(",")] for _ in range(int(os.environ.get("ROUNDS") or 1))]
    return [best_of(turns) if all(turns) else None for turns in zip(*rounds)]


def best_of(turns):
    by_query = {q: [turn["times"][q] for turn in turns] for q in turns[0]["times"]}
    return {**turns[0], "times": {q: None if None in took else min(took) for q, took in by_query.items()},
            "cpu_s": sum(turn["cpu_s"] for turn in turns), "peak": max(turn["peak"] for turn in turns)}


def gigabytes(path):
    return path.stat().st_size / 1e9 if path.is_file() else sum(f.stat().st_size for f in path.rglob("*") if f.is_file()) / 1e9


def faults(results, scratch):
    """A line for each query that an engine has failed, or has answered otherwise than DuckDB or else the last engine."""
    import answers
    judge = next((r for r in results if r["engine"] == "duckdb"), results[-1])
    for r in results:
        for q, took in r["times"].items():
            if took is None:
                yield f"{r['engine']} failed {q}"
            elif r is not judge and judge["times"][q] is not None:
                why = answers.difference(scratch / r["engine"] / q, scratch / judge["engine"] / q, r["tolerances"][q])
                if why:
                    yield f"{r['engine']} differs from {judge['engine']} in {q}: {why}"


def table(a):
    data = a.build / (f"tpch-{a.scale}" if a.suite in ("tpch", "analyst") else f"bench-{a.suite}-{a.scale}")
    try:
        results = run_in_turns(a, data)
        wrong = list(faults(results, a.build / "bench-scratch")) if all(results) else ["an engine did not run"]
    finally:
        shutil.rmtree(a.build / "bench-scratch", ignore_errors=True)
    if wrong:
        sys.exit("\n".join(wrong))
    names, queries = [r["engine"] for r in results], list(results[0]["times"])
    show, width = lambda t: f"{t:9.3f}", max(7, *map(len, queries))
    print(f"\n{a.suite} at scale {a.scale}, {gigabytes(data):.2f} GB, best of {a.runs}, seconds, {len(os.sched_getaffinity(0))} cores"
          f"{', memory limited to ' + os.environ['MEMORY'] if 'MEMORY' in os.environ else ''}\n\n" + "query".ljust(width) + "".join(f"{n[:9]:>10}" for n in names) + "   ratio to the best other")
    for q in queries:
        row = [r["times"][q] for r in results]
        others = [(t, n) for t, n in zip(row[1:], names[1:]) if t]
        fastest = f" {min(others)[1]}" if others[1:] else ""
        print(q.ljust(width) + "".join(" " + show(t) for t in row) + (f"   {row[0] / min(others)[0]:5.2f}{fastest}" if others and row[0] else ""))
    totals = [sum(r["times"].values()) for r in results]
    print("total".ljust(width) + "".join(" " + show(t) for t in totals) + (f"   {totals[0] / min(totals[1:]):5.2f}" if totals[1:] else ""))
    if results[1:]:
        ratios = [max(results[0]["times"][q], 0.001) / min(r["times"][q] for r in results[1:]) for q in queries]
        print("geometric mean of the ratios".ljust(width + 10 * len(results)) + f"   {statistics.geometric_mean(ratios):5.2f}")
    if a.suite in ("csv", "json", "parquet"):
        print("GB/s   " + "".join(f" {gigabytes(data) / r['times']['all'] if r['times'].get('all') else 0:9.2f}" for r in results) + "   (all columns)")
    print("CPU s".ljust(width) + "".join(f" {r['cpu_s']:9.1f}" for r in results) + "\n" + "MB".ljust(width) + "".join(f" {r['peak']:9.0f}" for r in results))


def median_ms(command, n=20, **kw):
    times = []
    for _ in range(n):
        begun = time.perf_counter()
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **kw)
        times.append((time.perf_counter() - begun) * 1000)
    return f"{statistics.median(times):.1f} ms (least {min(times):.1f})"


def small_figures(a):
    from cluster import Cluster
    sparkc = a.build / "sparkc"
    print("\nstart-up, sparkc sql -e 'select 1':   ", median_ms([sparkc, "sql", "-S", "-e", "select 1"]))
    print("start-up, duckdb in Python:           ", median_ms([sys.executable, "-c", "import duckdb; duckdb.sql('select 1').fetchall()"], 5))
    begun = time.perf_counter()
    c = Cluster(sparkc, workers=2)
    try:
        c.run("sql", "-S", "--master", c.url, "--executor-memory", "512m", "-e", "select 1", check=True, stdout=subprocess.DEVNULL)
        print(f"from nothing to a cluster's answer:    {(time.perf_counter() - begun) * 1000:.0f} ms")
        begun = time.perf_counter()
        c.run("sql", "-S", "--master", c.url, "--executor-memory", "512m", "-e", "select 1;" * 1201, check=True, stdout=subprocess.DEVNULL)
        long = time.perf_counter() - begun
        begun = time.perf_counter()
        c.run("sql", "-S", "--master", c.url, "--executor-memory", "512m", "-e", "select 1;" * 201, check=True, stdout=subprocess.DEVNULL)
        print(f"a trivial query on a running cluster:  {long - (time.perf_counter() - begun):.3f} ms")  # 1,000 queries more
        time.sleep(1)
        for name, p in c.processes.items():
            rss = re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{p.pid}/status").read_text()).group(1)
            print(f"idle memory of {name + ':':<23} {int(rss) / 1024:.1f} MB")
    finally:
        c.stop()
    stripped = a.build / "libsparkc.stripped"
    subprocess.run(["strip", "-o", stripped, a.build / "libsparkc.so"], check=True)
    print(f"stripped library:                      {os.path.getsize(stripped) / 1e6:.1f} MB")


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--build", type=Path, required=True)
    p.add_argument("--suite", default="tpch")
    p.add_argument("--scale", default="1")
    p.add_argument("--runs", type=int, default=3)
    p.add_argument("--engines", default="sparkc,duckdb,polars,sail,spark")
    p.add_argument("--queries", default="", type=lambda s: s.replace(",", " ").split())
    p.add_argument("--small", action="store_true")
    a = p.parse_args()
    a.build = a.build.resolve()
    if os.environ.get("CORES"):
        os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:int(os.environ["CORES"])])
    small_figures(a) if a.small else table(a)


main()
