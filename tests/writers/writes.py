"""The writes that are compared. Each has one value of every dimension, whose first value is the plain one."""

import itertools
from typing import NamedTuple

FORMATS = ("parquet", "delta", "iceberg")
# In a statement, {t} is the table with its options, {c} the names of the query's columns, and {q} the query.
STATEMENTS = {
    "into": "INSERT INTO {t} {q}",
    "into-by-name": "INSERT INTO {t} BY NAME {q}",
    "into-list": "INSERT INTO {t} ({c}) {q}",
    "into-static": "INSERT INTO {t} PARTITION (p = 1) {q}",
    "into-invalid": "INSERT INTO {t} PARTITION (p = 'one') {q}",
    "overwrite": "INSERT OVERWRITE {t} {q}",
    "overwrite-by-name": "INSERT OVERWRITE {t} BY NAME {q}",
    "overwrite-static": "INSERT OVERWRITE {t} PARTITION (p = 1) {q}",
    "overwrite-invalid": "INSERT OVERWRITE {t} PARTITION (p = 'one') {q}",
    "overwrite-fraction-invalid": "INSERT OVERWRITE {t} PARTITION (p = 1.5) {q}",
    "overwrite-where": "INSERT INTO {t} REPLACE WHERE p = 1 {q}",
    "overwrite-true": "INSERT INTO {t} REPLACE WHERE true {q}",
    "replace": "CREATE OR REPLACE TABLE {t} {q}",
}
MODES = {
    "sql": list(STATEMENTS),
    "save": ["append", "overwrite", "ignore", "error"],
    "saveAsTable": ["append", "overwrite", "ignore", "error"],
    "insertInto": ["append", "overwrite"],
    "writeTo": ["append", "overwrite-true", "overwrite-where", "overwritePartitions", "replace", "create"],
}
CALLS = [f"{api}.{mode}" for api, modes in MODES.items() for mode in modes]
PARTITIONINGS = {"pq": ["p", "q"], "none": [], "p": ["p"]}


def nested(fields):
    return {"s": f"named_struct({fields})", "l": f"array(named_struct({fields}))"}


DATA, KEYS = {"n": "8", "m": "9", **nested("'a', 6, 'b', 7")}, {"p": "1", "q": "1"}
ROW = DATA | KEYS
# The query's columns. The table has those of ROW.
COLUMNS = {
    "same": ROW,
    "swapped": {"m": "9"} | ROW,
    "keys-first": KEYS | DATA,
    "renamed": {{"m": "x"}.get(name, name): value for name, value in ROW.items()},
    "capitals": {name.upper(): value for name, value in (ROW | nested("'A', 6, 'B', 7")).items()},
    "missing": {name: value for name, value in ROW.items() if name != "m"},
    "extra": ROW | {"x": "5"},
    "fields-swapped": ROW | nested("'b', 7, 'a', 6"),
    "field-renamed": ROW | nested("'a', 6, 'x', 7"),
    "field-missing": ROW | nested("'b', 7"),
    "overflow": ROW | {"n": "4294967304"},
    "text": ROW | {"n": "'8'"},
    "no-rows": ROW,
}


class Write(NamedTuple):
    format: str
    call: str
    option: str = "none"  # partitionOverwriteMode or overwrite-mode; or Delta's replaceWhere
    setting: str = "static"  # spark.sql.sources.partitionOverwriteMode
    partitioning: str = "pq"
    columns: str = "same"
    ansi: str = "true"
    branch: str = "main"  # how another one is chosen
    evolution: str = "off"  # "any": the table accepts any schema; "merge": and the session merges schemas

    def __str__(self):
        unusual = (f"{k}={v}" for k, v in self._asdict().items() if self._field_defaults.get(k, v) != v)
        return " ".join([self.format, self.call, *unusual])


def dimensions(format):
    return {
        "call": CALLS,
        "columns": list(COLUMNS),
        "option": ["none", "dynamic", "static", *["where"] * (format == "delta")],
        "setting": ["static", "dynamic"],
        "partitioning": list(PARTITIONINGS),
        "ansi": ["true", "false"],
        "branch": ["main", *["name", "option", "wap"] * (format == "iceberg")],
    }


def product(format, **values):
    return [Write(format, **dict(zip(values, row, strict=True))) for row in itertools.product(*values.values())]


def pairs_of(values):
    """For the columns, calls are alike if they have the same API, and again if they have the same kind of mode."""
    pairs = {frozenset(pair) for pair in itertools.combinations(values.items(), 2)}
    if "call" in values and "columns" in values:
        pairs.remove(frozenset({("call", values["call"]), ("columns", values["columns"])}))
        pairs |= {(part, values["columns"]) for part in (values["call"].split(".")[0], kind_of(values["call"]))}
    return pairs


def kind_of(call):
    kinds = {"overwrite": "overwrite", "replace": "replace", "ignore": "create", "error": "create", "create": "create"}
    return next((kind for word, kind in kinds.items() if word in call), "append")


def with_all_pairs(format, writes):
    """Adds writes until any two values have met. A value stays plain unless another one adds a pair."""
    every = dimensions(format)
    met = set().union(*(pairs_of(write._asdict()) for write in writes))
    # Columns that are refused would hide what the other values do, so the pairs without columns come first.
    for names in sorted(itertools.combinations(every, 2), key=lambda names: "columns" in names):
        for pair in itertools.product(*(every[name] for name in names)):
            chosen = dict(zip(names, pair, strict=True))
            if pairs_of(chosen) <= met:
                continue
            chosen.setdefault("columns", "same")
            for name in [name for name in every if name not in chosen]:
                gains = {value: len(pairs_of(chosen | {name: value}) - met) for value in every[name]}
                chosen[name] = max(gains, key=gains.get)
            met |= pairs_of(chosen)
            writes.append(Write(format, **chosen))
    return writes


def all_writes(format):
    every = dimensions(format)
    deleting = [call for call in CALLS if kind_of(call) in ("overwrite", "replace") and "invalid" not in call]
    evolving = ["sql.into", "sql.into-by-name", "sql.into-list", "insertInto.append", "writeTo.append"]
    matching = [*evolving, "sql.overwrite-static", "sql.overwrite-by-name", "save.append", "saveAsTable.append"]
    evolutions = {"parquet": [], "delta": ["merge"], "iceberg": ["any", "merge"]}[format]
    writes = product(format, call=matching, columns=every["columns"])
    writes += product(
        format, partitioning=["pq", "none"], call=deleting, option=every["option"], setting=every["setting"]
    )
    writes += product(format, call=[call for call in CALLS if "invalid" in call], ansi=every["ansi"])
    writes += product(format, call=deleting, columns=["no-rows"], setting=["dynamic"])
    writes += product(format, evolution=evolutions, call=evolving, columns=every["columns"][:-1])
    return with_all_pairs(format, list(dict.fromkeys(writes)))
