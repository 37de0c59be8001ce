/* Private to the directory. */
#ifndef SC_ICEBERG_WRITE_PRIVATE_H
#define SC_ICEBERG_WRITE_PRIVATE_H

#include "transaction.h"

#define SC_ICEBERG_CONFLICT(t, reason) SC_ERR(WRITE_CONFLICT, {"table", (t)->table.name}, {"reason", (reason)})

/* Does WITH SCHEMA EVOLUTION apply to the table? */
static inline bool sc_iceberg_may_evolve(const struct sc_iceberg_transaction *t) {
    return sc_iceberg_is_on(&t->table.metadata, "write.spark.auto-schema-evolution.enabled", true);
}

/* conflicts.c: WRITE_CONFLICT unless `touched` and `reads` are the same at the branch's head as at the base. */
struct sc_error *sc_iceberg_check_conflicts(struct sc_iceberg_transaction *t);

/* ---- isolation.c ---- */

struct sc_iceberg_isolation {
    bool is_given, is_serializable;
    int64_t start_id; /* SC_ICEBERG_NONE: the table's creation */
};

/* From the writer's options. */
struct sc_error *sc_iceberg_read_isolation(const struct sc_iceberg_transaction *t, struct sc_iceberg_isolation *ret);
/* The data files that the branch has lost since the start and, if it is serializable, gained; compactions do not count.
 * WRITE_CONFLICT if one of t->removed has got deletes since. */
struct sc_error *sc_iceberg_changes_since(const struct sc_iceberg_transaction *t, struct sc_iceberg_isolation isolation,
                                          struct sc_iceberg_entries *ret);

/* errors.c: takes the error of a DELETE, UPDATE or MERGE, which may be NULL, and returns it with Spark's class. */
struct sc_error *sc_iceberg_modify_error(const char *table, struct sc_error *e);

/* snapshot.c: writes the manifests and their list, and adds the snapshot to table.metadata. */
struct sc_error *sc_iceberg_add_snapshot(struct sc_iceberg_transaction *t, int64_t now_ms);

/* summary.c: the member "summary". `removed` has the delete files that go with their data. */
void sc_iceberg_write_summary(struct sc_iceberg_transaction *t, const struct sc_iceberg_snapshot *parent,
                              struct sc_iceberg_entries removed, struct sc_buf *out);

/* ---- partitions.c ---- */

sc_sql sc_iceberg_transformed(struct sc_arena *a, struct sc_transform t, const struct sc_iceberg_field *source);
/* What names the directory of a row's value of f. It loses nothing, so that the next function can read it back. */
sc_sql sc_iceberg_directory_of(struct sc_arena *a, const struct sc_iceberg_partition_field *f);
/* From "a=1/b=2", which has the fields that are not void. */
struct sc_error *sc_iceberg_parse_partition(struct sc_arena *a, const struct sc_iceberg_spec *spec,
                                            struct sc_str directories, const struct sc_value **ret);

/* metrics.c: sets e's maps from what a writer has reported of the current schema's columns. */
struct sc_error *sc_iceberg_take_metrics(const struct sc_iceberg_table *t, struct sc_str reported,
                                         struct sc_iceberg_entry *e);

/* files.c: Parquet's options and hints, by the table's properties and the writer's options. */
struct sc_error *sc_iceberg_parquet_options(const struct sc_iceberg_transaction *t,
                                            const struct sc_column_mapping *mapping, struct sc_option **options,
                                            uint32_t *n_options, struct sc_writer_hints *hints);

#endif
