/* Private to the directory. A row is a C struct, and a column says where in it its value is. */
#ifndef SC_ICEBERG_INSPECT_PRIVATE_H
#define SC_ICEBERG_INSPECT_PRIVATE_H

#include <stddef.h>

#include "inspect.h"
#include "roles/driver/tables/iceberg/scan/scan.h"

enum sc_iceberg_cell {
    /* Of an int64_t; SC_ICEBERG_NONE is null. */
    SC_CELL_BOOLEAN,
    SC_CELL_INT,
    SC_CELL_LONG,
    SC_CELL_TIME_MS,
    /* Of a struct sc_str; .p NULL is null. The later ones are encoded as in sc_iceberg_entry. */
    SC_CELL_STRING,
    SC_CELL_UPPER_CASE,
    SC_CELL_BINARY,
    SC_CELL_INTS,
    SC_CELL_LONGS,
    SC_CELL_COUNTS,
    SC_CELL_BOUNDS,
    SC_CELL_COUNT_OF, /* the column's `field` in such a map, as the next */
    SC_CELL_BOUND_OF,
    /* Others. */
    SC_CELL_SUMMARY,         /* of a pointer to a snapshot's summary */
    SC_CELL_FIELD_SUMMARIES, /* of a manifest */
    SC_CELL_PARTITION_FIELD, /* of a pointer to an entry or, at SC_ROW_IS_ENTRY, of the row */
    SC_CELL_NULL,            /* of the type that the column is given */
    SC_CELL_STRUCT,          /* its children have offsets in the same row */
};

#define SC_ROW_IS_ENTRY UINT32_MAX /* as an offset: the row begins with one */

struct sc_iceberg_column_spec { /* lists of them end with one without a name */
    const char *name;
    enum sc_iceberg_cell cell;
    uint32_t offset;
    bool is_required;
};

struct sc_iceberg_column {
    struct sc_iceberg_column_spec spec;
    const struct sc_type *type; /* as of sc_iceberg_finish_column, unless it is that of a field */
    const struct sc_iceberg_field *field;
    const struct sc_iceberg_partition_field *partition_field;
    SC_VEC(struct sc_iceberg_column *) children;
};

enum sc_iceberg_inspection_flag {
    SC_INSPECT_SNAPSHOT = 1 << 0, /* it describes one, so time travel applies */
    SC_INSPECT_ALL = 1 << 1,      /* it describes the files of all */
    SC_INSPECT_DATA = 1 << 2,     /* which files it has, as the next */
    SC_INSPECT_DELETES = 1 << 3,
    SC_INSPECT_DELETED = 1 << 4, /* also those that a snapshot has removed */
};

struct sc_iceberg_inspection {
    struct sc_iceberg_table table;
    unsigned flags;
    const struct sc_iceberg_snapshot *snapshot; /* with SC_INSPECT_SNAPSHOT; may be NULL */
    SC_VEC(const void *) rows;
};

/* A table is a pair of these: one adds its columns to the root, and the other its rows to `in`. */
typedef struct sc_error *sc_iceberg_columns_of(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root);
typedef struct sc_error *sc_iceberg_list_rows(struct sc_iceberg_inspection *in);

sc_iceberg_columns_of sc_iceberg_snapshots_columns, sc_iceberg_history_columns, sc_iceberg_refs_columns,
    sc_iceberg_metadata_log_columns, sc_iceberg_manifests_columns, sc_iceberg_entries_columns, sc_iceberg_files_columns,
    sc_iceberg_partitions_columns, sc_iceberg_positions_columns;
sc_iceberg_list_rows sc_iceberg_snapshots_rows, sc_iceberg_history_rows, sc_iceberg_refs_rows,
    sc_iceberg_metadata_log_rows, sc_iceberg_manifests_rows, sc_iceberg_entries_rows, sc_iceberg_partitions_rows,
    sc_iceberg_positions_rows;

/* ---- columns.c ---- */

/* NULL without memory, also if `parent` is NULL. */
struct sc_iceberg_column *sc_iceberg_add_column(struct sc_arena *a, struct sc_iceberg_column *parent,
                                                struct sc_iceberg_column_spec spec);
struct sc_error *sc_iceberg_add_columns(struct sc_arena *a, struct sc_iceberg_column *parent,
                                        const struct sc_iceberg_column_spec *specs);
/* `partition`, of the entry at this offset; nothing if the table has never been partitioned. */
struct sc_error *sc_iceberg_add_partition_column(const struct sc_iceberg_table *t, struct sc_iceberg_column *parent,
                                                 uint32_t offset);
struct sc_error *sc_iceberg_finish_column(struct sc_arena *a, struct sc_iceberg_column *c);
/* c with only the nested fields that `type` has. */
struct sc_error *sc_iceberg_narrow_column(struct sc_arena *a, const struct sc_iceberg_column *c,
                                          const struct sc_type *type, struct sc_iceberg_column **ret);
/* *ret is zeroed before, and borrows from the row. */
struct sc_error *sc_iceberg_column_value(const struct sc_iceberg_table *t, const struct sc_iceberg_column *c,
                                         const void *row, struct sc_value *ret);
/* Appends a copy. */
struct sc_error *sc_iceberg_add_row(struct sc_iceberg_inspection *in, const void *row, size_t size);
/* An entry's value of the partition field with this ID; NULL if its spec lacks that. */
const struct sc_value *sc_iceberg_partition_value(const struct sc_iceberg_metadata *m, const struct sc_iceberg_entry *e,
                                                  int32_t id);

/* ---- plan.c ---- */

/* A plan that has in's rows and the output of `node`, for which `used` has one child each. */
struct sc_error *sc_iceberg_plan_rows(const struct sc_iceberg_inspection *in, const struct sc_iceberg_column *used,
                                      const struct sc_logical *node, const struct sc_logical **ret);

/* ---- manifests.c ---- */

/* The value of SC_CELL_FIELD_SUMMARIES, whose type may lack fields. */
struct sc_error *sc_iceberg_field_summaries(const struct sc_iceberg_table *t, const struct sc_type *type,
                                            const struct sc_iceberg_manifest *m, struct sc_value *ret);
struct sc_error *sc_iceberg_field_summaries_type(struct sc_arena *a, const struct sc_type **ret);

#endif
