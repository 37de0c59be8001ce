/* An Iceberg table's rows as a relation. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_SCAN_H
#define SC_ICEBERG_SCAN_H

#include "roles/driver/tables/iceberg/table.h"

/* Extra columns that a statement can ask for, whatever columns the table has: _pos and the row lineage. */
#define SC_ICEBERG_LAST_UPDATED SC_STR("__sparkc_last_updated") /* beside SC_ROW_POSITION and SC_ROW_ID */

struct sc_iceberg_task {      /* a data file, with the deletes that may apply to it */
    struct sc_data_file file; /* first */
    const struct sc_iceberg_entry *entry;
    const struct sc_iceberg_spec *spec;
    struct sc_iceberg_entries positions; /* its position delete files, or its one deletion vector */
    /* Those of its partition and those of all partitions; only later ones apply. NULL if none does. */
    const struct sc_iceberg_entries *equalities[2];
    struct sc_str partition_key; /* set if it has the first of those */
};

static inline const struct sc_iceberg_task *sc_iceberg_task_of(const struct sc_data_file *file) {
    return (const struct sc_iceberg_task *)file;
}

static inline bool sc_iceberg_has_equalities(const struct sc_iceberg_task *task) {
    return task->equalities[0] || task->equalities[1];
}

/* ---- tasks.c ---- */

/* One task for each data file, in their order. */
struct sc_error *sc_iceberg_make_tasks(const struct sc_iceberg_table *t, struct sc_iceberg_files files,
                                       struct sc_data_files *ret);
/* Those of a snapshot, which may be NULL, each with its index as the label SC_ROW_FILE. */
struct sc_error *sc_iceberg_numbered_tasks(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                           struct sc_data_files *ret);
/* Replaces *task by a copy with one more constant: the text of an extra column. */
struct sc_error *sc_iceberg_label(struct sc_arena *a, struct sc_str name, struct sc_str text,
                                  const struct sc_data_file **task);
/* As a constant, with the type that sc_iceberg_shown_type gives; .p NULL: null. */
struct sc_error *sc_iceberg_partition_text(struct sc_arena *a, const struct sc_iceberg_partition_field *f,
                                           const struct sc_value *v, struct sc_str *ret);

static inline const struct sc_type *sc_iceberg_shown_type(const struct sc_iceberg_partition_field *f) {
    return f->is_of_uuid || f->is_of_time ? f->source->type : f->type;
}

/* ---- relation.c ---- */

struct sc_iceberg_partition_fields { /* as SC_VEC */
    const struct sc_iceberg_partition_field **v;
    size_t n, cap;
};

/* The fields of all specs by ID, each with its newest name, and the struct of their values. */
struct sc_error *sc_iceberg_partition_type(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                           struct sc_iceberg_partition_fields *ret_fields, const struct sc_type **ret);

/* May the files of this spec take the column from their partition? */
bool sc_iceberg_is_constant(const struct sc_iceberg_spec *spec, const struct sc_iceberg_field *column);
/* _file, _pos and their kin (hidden.c). */
struct sc_error *sc_iceberg_metadata_columns(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                             struct sc_schema *ret);

struct sc_iceberg_rows {
    const struct sc_iceberg_schema *schema;
    const struct sc_iceberg_snapshot *snapshot; /* whose manifests a scan reads as far as its filters need; or: */
    struct sc_data_files tasks;
    struct sc_schema extra; /* columns after the schema's: labels, or metadata columns */
    bool is_internal;       /* it has no metadata columns but those of `extra` */
};

struct sc_error *sc_iceberg_relation(const struct sc_iceberg_table *t, struct sc_iceberg_rows rows,
                                     struct sc_relation **ret);

/* The provider's methods for such relations. */
struct sc_error *sc_iceberg_estimate(struct sc_run *x, const struct sc_scan_request *request,
                                     const struct sc_relation **ret);
struct sc_error *sc_iceberg_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);
struct sc_error *sc_iceberg_list(struct sc_run *x, struct sc_hold *hold, const struct sc_relation *r,
                                 const struct sc_relation **ret);

#endif
