"""The statements of iceberg_scenarios.txt, with the answers of Spark and Iceberg's library below each.

A scenario has a namespace of its own in the catalog `ice`. An answer is the sorted rows, or "error".
If the title begins with "error classes", the error's class follows.
"""

from pathlib import Path

FILE = Path(__file__).with_suffix(".txt")
INDENT = "    "


def settings(warehouse):
    return {
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
        "spark.sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.catalog.ice.type": "hadoop",
        "spark.sql.catalog.ice.cache-enabled": "false",
        "spark.sql.catalog.ice.warehouse": str(warehouse),
    }


def load(path=FILE):
    """For each title, pairs of a statement and its answer."""
    scenarios = {}
    for line in path.read_text().splitlines():
        if line.startswith("# "):
            steps = scenarios[line[2:]] = []
        elif line.startswith(INDENT):
            steps[-1][1].append(line.removeprefix(INDENT))
        else:
            steps.append((line, []))
    return scenarios


def store(scenarios, path=FILE):
    with path.open("w") as file:
        for title, steps in scenarios.items():
            print("#", title, file=file)
            for statement, answer in steps:
                print(statement, *answer, sep=f"\n{INDENT}", file=file)


def rows_of(df):
    if not df.columns:
        return []
    numbered = df.toDF(*(f"c{i}" for i in range(len(df.columns))))
    texts = (bytes(row[0]) for row in numbered.selectExpr("binary(string(struct(*)))").collect())
    return sorted(text.decode(errors="backslashreplace").replace("\0", "\\0") for text in texts)


def play(spark, title, steps, errors=None):
    """Returns the steps with this engine's answers. `errors` gets each failed statement's exception."""
    namespace, played = f"ice.{title.replace(' ', '_')}", []
    spark.sql(f"CREATE NAMESPACE {namespace}")
    spark.sql(f"USE {namespace}")
    for statement, _ in steps:
        try:
            # Spark takes t.files for a table in the namespace t.
            qualified = " ".join(f"{namespace}.{word}" if is_selected(word) else word for word in statement.split(" "))
            played.append((statement, rows_of(spark.sql(qualified))))
        except Exception as error:
            has_class = title.startswith("error classes")
            played.append((statement, [f"error {error.getCondition()}" if has_class else "error"]))
            if errors is not None:
                errors[statement] = error
    return played


def is_selected(word):
    table, _, selector = word.partition(".")
    return len(table) == 1 and selector.startswith(("files", "partitions", "snapshots", "refs", "branch_", "tag_"))
