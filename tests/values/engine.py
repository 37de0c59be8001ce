"""sparkc's side of the comparison, through the C API: a query takes a tenth of the time that it takes over Connect."""

import ctypes
import os
import sys
from pathlib import Path

import columns
import pyarrow as pa
from calls import AS_INSTANT, AS_TEXT, ROOT, SETTINGS

sys.path.insert(0, str(ROOT / "tests"))
from support.harness import DISTRIBUTION_SEED, SEED_SETTING, usual_master

POINTER = ctypes.c_void_p
ArrowArrayStream = POINTER * 5


class QueryError(Exception):
    """Its text is `!` and the error condition."""


def nullability(field):
    """As ValuesOracle.java has it."""
    inner = [field.type.field(i) for i in range(field.type.num_fields)]
    if pa.types.is_map(field.type):
        inner = [field.type.item_field]
    return "".join(["?" if field.nullable else "!", *map(nullability, inner)])


class Engine:
    def __init__(self, directory):
        self.api = ctypes.CDLL(str(Path(os.environ.get("SC_BUILD", ROOT / "build")).resolve() / "libsparkc.so"))
        self.api.sparkc_open.restype = POINTER
        self.api.sparkc_sql.restype = ctypes.c_bool
        self.api.sparkc_error_class.restype = ctypes.c_char_p
        own = {"spark.master": usual_master(1), "spark.sql.warehouse.dir": str(directory)}
        own[SEED_SETTING] = str(DISTRIBUTION_SEED)
        words = [word.encode() for pair in (SETTINGS | own).items() for word in pair]
        self.session = POINTER(self.api.sparkc_open((ctypes.c_char_p * (len(words) + 1))(*words), None))
        assert self.session
        self.settings, self.tables = None, set()
        self.sql(f"CREATE TABLE edges USING parquet AS {columns.edges()}")

    def close(self):
        self.api.sparkc_close(self.session)

    def sql(self, statement):
        stream, error = ArrowArrayStream(), POINTER()
        if not self.api.sparkc_sql(self.session, statement.encode(), stream, ctypes.byref(error)):
            condition = self.api.sparkc_error_class(error).decode()
            self.api.sparkc_error_free(error)
            raise QueryError(f"!{condition}")
        try:
            with pa.RecordBatchReader._import_from_c(ctypes.addressof(stream)) as reader:
                return reader.read_all()
        except (OSError, pa.ArrowException) as failure:
            raise QueryError("!" + str(failure).partition("[")[2].partition("]")[0]) from failure

    def table_of(self, call):
        """Only its columns, since planning takes time for each."""
        names = ["id", *sorted(call.columns)]
        if (table := "_".join(names)) not in self.tables:
            self.sql(f"CREATE TABLE {table} USING parquet AS SELECT {', '.join(names)} FROM edges")
            self.tables.add(table)
        return table

    def type_of(self, call):
        """Also applies the call's settings, for the methods below."""
        if self.settings != call.settings():
            self.settings = call.settings()
            for name, value in self.settings.items():
                self.sql(f"SET {name}={value}")
        return self.sql(f"DESCRIBE QUERY {call.query(self.table_of(call))}")[1][1].as_py()

    def nullability(self, call):
        tables = [self.table_of(call), *([] if call.is_retyped else [columns.without_nulls(call.columns)])]
        return " ".join(nullability(self.sql(f"{call.query(table)} LIMIT 0").field(1)) for table in tables)

    def values(self, call, sql_type, rows=None):
        table = self.table_of(call) + (f" WHERE id IN ({', '.join(map(str, rows))})" if rows else "")
        result = self.sql(f"SELECT id, {AS_INSTANT if sql_type == 'timestamp' else AS_TEXT} FROM ({call.query(table)})")
        found = sorted(zip(result[0].to_pylist(), result[1].to_pylist(), strict=True), key=lambda pair: pair[0])
        return [None if value is None else "=" + value.decode("latin-1") for _, value in found]

    def each_row(self, call, sql_type, rows):
        """A value or an error for each."""
        try:
            return self.values(call, sql_type, rows) if rows else []
        except QueryError as error:
            if len(rows) == 1:
                return [str(error)]
        half = len(rows) // 2
        return self.each_row(call, sql_type, rows[:half]) + self.each_row(call, sql_type, rows[half:])
