/* Taking over the files of a plain table. No file is copied. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_IMPORT_H
#define SC_ICEBERG_IMPORT_H

#include "roles/driver/tables/iceberg/write/transaction.h"

struct sc_iceberg_import {
    const char *operation;          /* for ICEBERG_OPERATION */
    const struct sc_table *source;  /* of Parquet, ORC or Avro files */
    const struct sc_option *filter; /* values of partition columns as directories spell them; .p NULL: null */
    uint32_t n_filter;
    bool ignores_missing_files; /* those that go while it runs */
    /* ---- results ---- */
    int64_t n_partitions; /* that get files */
};

/* Appends the source's files that have rows to t->added, in the spec that has exactly the source's partition columns.
 * Files whose columns the table would misread are an error. The caller gives the table a name mapping first, sets
 * t->operation, and commits; the files are never in t->written, so a failure leaves them. */
struct sc_error *sc_iceberg_import(struct sc_iceberg_transaction *t, struct sc_iceberg_import *import);

#endif
