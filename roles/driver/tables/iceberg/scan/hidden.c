/* The metadata columns, as expressions over constants, positions and what a rewritten file stores. */
#include <stddef.h>

#include "private.h"
#include "roles/driver/tables/snapshot/row_change.h"

enum column { SPEC_ID, PARTITION, FILE_PATH, POSITION, IS_DELETED, ROW_ID, LAST_UPDATED, COLUMNS };

static const struct {
    const char *name;
    enum sc_type_id type;
    bool is_nullable;
} columns[COLUMNS] = {{"_spec_id", SC_T_INT, true},
                      {"_partition", SC_T_STRUCT, true},
                      {"_file", SC_T_STRING},
                      {"_pos", SC_T_LONG},
                      {"_deleted", SC_T_BOOLEAN},
                      {"_row_id", SC_T_LONG, true},
                      {"_last_updated_sequence_number", SC_T_LONG, true}};

static enum column find(struct sc_str name) {
    enum column c = 0;
    while (c < COLUMNS && !sc_str_eqc(name, columns[c].name))
        c++;
    return sc_str_eq(name, SC_ROW_POSITION)           ? POSITION
           : sc_str_eq(name, SC_ROW_ID)               ? ROW_ID
           : sc_str_eq(name, SC_ICEBERG_LAST_UPDATED) ? LAST_UPDATED
                                                      : c;
}

bool sc_iceberg_is_computed(struct sc_str extra_column) {
    return find(extra_column) != COLUMNS;
}

struct sc_error *sc_iceberg_metadata_columns(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                             struct sc_schema *ret) {
    struct sc_iceberg_partition_fields fields;
    *ret = (struct sc_schema){m->version >= 3 ? COLUMNS : ROW_ID, SC_NEW_N(a, struct sc_field, COLUMNS)};
    SC_TRY_ALLOC(ret->fields);
    for (enum column c = 0; c < COLUMNS; c++)
        ret->fields[c] =
            (struct sc_field){sc_str_c(columns[c].name), sc_type_of(columns[c].type), columns[c].is_nullable};
    return sc_iceberg_partition_type(a, m, &fields, &ret->fields[PARTITION].type);
}

/* ---- constants ---- */

static struct sc_error *spell_path(struct sc_arena *a, const struct sc_iceberg_task *task, const void *arg,
                                   struct sc_str *ret) {
    (void)a, (void)arg;
    *ret = task->entry->path;
    return NULL;
}

static struct sc_error *spell_spec(struct sc_arena *a, const struct sc_iceberg_task *task, const void *arg,
                                   struct sc_str *ret) {
    (void)arg;
    SC_TRY_ALLOC((*ret = sc_str_c(sc_arena_printf(a, "%d", task->spec->id))).p);
    return NULL;
}

static struct sc_error *spell_partition(struct sc_arena *a, const struct sc_iceberg_task *task, const void *field,
                                        struct sc_str *ret) {
    for (size_t i = 0; i < task->spec->fields.n; i++)
        if (task->spec->fields.v[i].id == ((const struct sc_iceberg_partition_field *)field)->id)
            return sc_iceberg_partition_text(a, &task->spec->fields.v[i], &task->entry->partition[i], ret);
    return NULL;
}

/* A file from before version 3 has no lineage. */
static struct sc_error *spell_last_updated(struct sc_arena *a, const struct sc_iceberg_task *task, const void *arg,
                                           struct sc_str *ret) {
    (void)arg;
    if (task->entry->first_row_id != SC_ICEBERG_NONE)
        SC_TRY_ALLOC((*ret = sc_str_c(sc_arena_printf(a, "%" PRId64, task->entry->sequence))).p);
    return NULL;
}

/* ---- expressions ---- */

static const struct sc_expr *call(struct sc_iceberg_builder *b, enum sc_fn fn, const struct sc_expr *l,
                                  const struct sc_expr *r) {
    return l && r ? sc_expr_call2(b->opt->a, fn, l->type, l, r) : NULL;
}

/* `type` may have only some of the fields. */
static const struct sc_expr *partition(struct sc_iceberg_builder *b, const struct sc_type *type) {
    const struct sc_expr **values = SC_NEW_N(b->opt->a, const struct sc_expr *, type->n_fields);
    struct sc_iceberg_partition_fields fields;
    const struct sc_type *all;
    if (!values || (b->error = sc_iceberg_partition_type(b->opt->a, &b->source->table.metadata, &fields, &all)))
        return NULL;
    for (uint32_t i = 0, at = 0; i < type->n_fields; i++, at++) {
        while (at < fields.n && !sc_str_eq(fields.v[at]->name, type->fields[i].name))
            at++;
        if (at == fields.n ||
            !(values[i] = sc_iceberg_scan_constant(b, type->fields[i].type, spell_partition, fields.v[at])))
            return NULL;
    }
    return fields.n ? sc_expr_call(b->opt->a, SC_F_NAMED_STRUCT, type, values, type->n_fields)
                    : sc_opt_null(b->opt->a, type);
}

static const struct sc_expr *stored(struct sc_iceberg_builder *b, int32_t id, enum column c) {
    struct sc_iceberg_field root = {0};
    return sc_iceberg_scan_field(b,
                                 &(struct sc_iceberg_field){id, sc_str_c(columns[c].name), .type_name = SC_STR("long"),
                                                            .type = sc_type_of(SC_T_LONG), .parent = &root});
}

/* Spark returns the deleted rows too when a query names _deleted. */
static const struct sc_expr *is_deleted(struct sc_iceberg_builder *b) {
    for (size_t i = 0; i < b->tasks.n; i++)
        if (sc_iceberg_task_of(b->tasks.v[i])->positions.n ||
            sc_iceberg_has_equalities(sc_iceberg_task_of(b->tasks.v[i]))) {
            b->error = SC_ICEBERG_LACKS(&b->source->table, "the column _deleted together with delete files");
            return NULL;
        }
    return sc_expr_bool(b->opt->a, false);
}

const struct sc_expr *sc_iceberg_compute(struct sc_iceberg_builder *b, struct sc_str name, const struct sc_type *type) {
    const enum column c = find(name);
    if (c >= ROW_ID && b->source->table.metadata.version < 3)
        return sc_opt_null(b->opt->a, type);
    const struct sc_expr *own =
        c >= ROW_ID ? stored(b, c == ROW_ID ? SC_ICEBERG_ROW_ID_ID : SC_ICEBERG_LAST_UPDATED_ID, c) : NULL;
    const struct sc_expr *first =
        c == ROW_ID ? sc_iceberg_scan_number(b, offsetof(struct sc_iceberg_entry, first_row_id)) : NULL;
    switch (c) {
    case SPEC_ID:
        return sc_iceberg_scan_constant(b, type, spell_spec, NULL);
    case PARTITION:
        return partition(b, type);
    case FILE_PATH:
        return sc_iceberg_scan_constant(b, type, spell_path, NULL);
    case POSITION:
        return sc_iceberg_scan_position(b);
    case IS_DELETED:
        return is_deleted(b);
    case ROW_ID:
        return call(b, SC_F_COALESCE, own, call(b, SC_F_ADD, first, sc_iceberg_scan_position(b)));
    default:
        return call(b, SC_F_COALESCE, own, sc_iceberg_scan_constant(b, type, spell_last_updated, NULL));
    }
}
