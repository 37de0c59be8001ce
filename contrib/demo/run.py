#!/usr/bin/env python3
"""A cluster on this machine that answers SQL and a PySpark program over Parquet, and leaves nothing behind: `make run`.

usage: run.py SPARKC DATA-DIRECTORY PYTHON-WITH-PYSPARK
"""
import os, re, sys, time, urllib.request
from pathlib import Path

from cluster import TIMEOUT_S, Cluster

SPARKC, DATA = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve()
PYTHON = os.path.abspath(sys.argv[3])
BOLD, PLAIN = ("\033[1m", "\033[0m") if sys.stdout.isatty() else ("", "")


def table(lines):
    """Tab-separated rows, the first one names, as a table."""
    rows = [line.split("\t") for line in lines]
    width = [max(len(r[i]) for r in rows) for i in range(len(rows[0]))]
    right = [all(re.fullmatch(r"-?[\d.]+|NULL", r[i]) for r in rows[1:]) for i in range(len(rows[0]))]
    for n, r in enumerate(rows):
        text = "  ".join(c.rjust(w) if a else c.ljust(w) for c, w, a in zip(r, width, right)).rstrip()
        print(f"  {BOLD}{text}{PLAIN}" if n == 0 else f"  {text}")
    print()


def run_pyspark(cluster):
    program = os.path.relpath(Path(__file__).parents[1] / "examples/top_nations.py")
    print(f"\n{BOLD}sparkc submit --master {cluster.url} {program}{PLAIN}", flush=True)
    cluster.env["PYSPARK_PYTHON"] = PYTHON
    begun = time.monotonic()
    if cluster.run("submit", "--master", cluster.url, "--executor-memory", "512m", program, str(DATA)).returncode:
        raise SystemExit("the PySpark program failed")
    print(f"{BOLD}The PySpark program finished in {time.monotonic() - begun:.2f} s{PLAIN}")


def main():
    started = time.monotonic()
    cluster = Cluster(SPARKC, workers=2)
    try:
        print(f"{BOLD}Started a master at {cluster.url} and two workers{PLAIN} in {time.monotonic() - started:.2f} s\n")
        app = cluster.folder / "app.sql"
        app.write_text((Path(__file__).parent / "app.sql").read_text().replace("${DATA}", str(DATA)).replace("${SCRATCH}", str(cluster.folder)))
        begun = time.monotonic()
        r = cluster.run("submit", "--master", cluster.url, "--conf", "spark.sql.cli.print.header=true", "--executor-memory", "512m", str(app),
                        capture_output=True, text=True)
        took = time.monotonic() - begun
        if r.returncode:
            raise SystemExit(f"the application failed:\n{r.stdout}{r.stderr}")
        answers, times = r.stdout.splitlines(), re.findall(r"Time taken: (\S+) seconds, Fetched (\d+)", r.stderr)
        for seconds, rows in times:
            print(f"MERGE INTO a Delta table in {seconds} s" if answers[0].startswith("num_affected_rows") else f"{rows} rows in {seconds} s")
            table(answers[:int(rows) + 1])
            answers = answers[int(rows) + 1:]
        print(f"{BOLD}The application finished in {took:.2f} s{PLAIN}\n", flush=True)
        cluster.run("members", "--master", cluster.url)
        print()
        for name, page in cluster.pages.items():
            text = urllib.request.urlopen(f"{page}/metrics", timeout=TIMEOUT_S).read().decode()
            print(f"{name}: {page}/metrics exports {sum(not line.startswith('#') for line in text.splitlines())} samples")
        run_pyspark(cluster)
    finally:
        cluster.stop()
    print(f"\nThe cluster is stopped. To open a SQL shell, run: {os.path.relpath(SPARKC)} sql")
    print(f"For a PySpark shell: PYSPARK_PYTHON={os.path.relpath(PYTHON)} {os.path.relpath(SPARKC)} shell")


main()
