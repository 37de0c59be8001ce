"""Two files whose columns have the same ids, and each other's names."""
import os, pyarrow as pa, pyarrow.parquet as pq

os.makedirs("renamed", exist_ok=True)
for n, names in ((1, "ab"), (2, "ba")):
    schema = pa.schema([pa.field(name, pa.int32(), metadata={"PARQUET:field_id": str(i + 1)}) for i, name in enumerate(names)])
    pq.write_table(pa.table([[n], [10 * n]], schema=schema), f"renamed/{n}.parquet", store_schema=False)
