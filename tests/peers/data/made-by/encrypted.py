"""Writes the samples encrypted*.parquet into the folder named: with pyarrow, whose keys are wrapped here by writing them down."""
import base64, sys
import pyarrow as pa, pyarrow.parquet as pq, pyarrow.parquet.encryption as pe


class Keys(pe.KmsClient):
    def __init__(self, config): super().__init__()
    def wrap_key(self, key, master): return base64.b64encode(key)
    def unwrap_key(self, key, master): return base64.b64decode(key)


factory, rows = pe.CryptoFactory(Keys), pa.table({"a": [1, 2], "secret": ["x", "y"]})
for plain in (False, True):
    how = pe.EncryptionConfiguration(footer_key="f", column_keys={"c": ["secret"]}, plaintext_footer=plain)
    with pq.ParquetWriter(f"{sys.argv[1]}/encrypted{'-plain-footer' if plain else ''}.parquet", rows.schema,
                          encryption_properties=factory.file_encryption_properties(pe.KmsConnectionConfig(), how)) as w: w.write_table(rows)
